"""Nodes that find each other by a DNS name, as the tasks of a service in Docker Swarm do."""

import pathlib
import signal

from lab.lab import wait_for
from lab.nats import Client, responder


def play(lab):
    nodes, dns = lab.hosts('node', 3), lab.host('dns', 2)
    tasks = pathlib.Path('tasks').resolve()

    def scale(count):
        """What Swarm does: it starts tasks, and gives the service's name the address of each."""
        for each in nodes[:count]:
            if not each.node:
                each.start_node('-c node.conf')
        tasks.write_text(''.join(f'{each.address} tasks.nats\n' for each in nodes[:count]))
        dnsmasq.send_signal(signal.SIGHUP)

    def say_hi(servers, answers):
        names = [f'responder{number + 1}' for number in range(answers)]
        wait_for(f'{servers} servers', lambda: client.node and len(client.servers) == servers)
        wait_for(f'{answers} answers', lambda: client.request('hello', 'hi', answers) == names)
        lab.show(f'client: connection {client.connections}, to {client.node}; '
                 f'knows {" ".join(client.servers)}', f'client: "hi" -> {", ".join(names)}')

    lab.say('one node, one responder, and a client that says "hi" on the subject hello')
    tasks.touch()
    dnsmasq = dns.start('dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts '
                        f'--local=/nats/ --local-ttl=1 --addn-hosts={tasks}', shown=False)
    wait_for('dnsmasq', lambda: str(tasks) in dns.log.read_text())
    scale(1)
    responder(nodes[0].address, 'responder1')
    client = Client(nodes[0].address, 'client')
    say_hi(servers=1, answers=1)

    lab.say('tasks.nats grows to three nodes; the client learns of them on the same connection')
    scale(3)
    say_hi(servers=3, answers=1)

    lab.say('the responders grow to three, one on each node')
    for number in 2, 3:
        responder(nodes[number - 1].address, f'responder{number}')
    say_hi(servers=3, answers=3)
    assert client.connections == 1
    lab.screenshot(nodes[0])

    lab.say('the first node is killed; its clients move on')
    nodes[0].stop_node(signal.SIGKILL)
    say_hi(servers=2, answers=3)
