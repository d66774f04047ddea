"""Three nodes of nats-server become Wirebird nodes one by one, and the last one changes back."""

import signal

from lab.lab import wait_for, wait_for_mesh
from lab.nats import Client, responder


def play(lab):
    nodes = lab.hosts('node', 3)

    def say_hi():
        wait_for_mesh(nodes)
        wait_for('three answers', lambda: len(client.request('hello', 'hi', 3)) == 3)
        lab.show(f'client at {client.node}: "hi" -> '
                 + ', '.join(f'{each.name} at {each.node}' for each in responders))

    def replace(host, program):
        lab.say(f'{host.name} goes into lame duck mode, and {program} takes its place')
        host.stop_node(signal.SIGUSR2)
        host.start_node('-c node.conf', program=program)
        say_hi()

    lab.say('three nodes of nats-server, a responder on each, and a client')
    for each in nodes:
        each.start_node('-c node.conf', program='nats-server')
    responders = [responder(each.address, f'responder{each.name[-1]}') for each in nodes]
    client = Client(nodes[0].address, 'client')
    say_hi()
    for each in nodes:
        replace(each, 'wirebird')
    replace(nodes[2], 'nats-server')
    lab.screenshot(nodes[0])
