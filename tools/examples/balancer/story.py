"""Nodes behind HAProxy, whose configuration follows them."""

import signal
import time

from lab.lab import lines_of, wait_for, wait_for_mesh
from lab.nats import Client, responder


def start(host, seed=None):
    routes = f' -routes nats://{seed.address}:5222' if seed else ''
    host.start_node(f'--cluster_name tier --no_advertise -cluster nats://0.0.0.0:5222{routes}')


def show_turns(lab, balancer, hosts):
    """Waits until /varz comes from just these hosts, in turn."""
    def turns():
        names = [balancer.page('/varz')['server_name'] for _ in hosts * 2]
        return sorted(names) == sorted(each.name for each in hosts * 2) and names
    lab.show('/varz through the balancer: ' + ' '.join(wait_for('each node in turn', turns)))


def servers_in_file():
    return lines_of('haproxy.cfg', 'server .*:4222')


def wait_for_loads(balancer, count):
    """HAProxy ignores a signal that comes while it loads its file."""
    wait_for('HAProxy', lambda: len(lines_of(balancer.log, 'Loading success')) >= count)


def play(lab):
    nodes, balancer = lab.hosts('node', 3), lab.host('lb', 2)
    render = (f'wirebird lb render haproxy -s {nodes[0].address}:8222 --round_robin --check /varz '
              '--monitor_allow 10.99.0.0/24 -o haproxy.cfg')
    responders = []

    def add_responder():
        responders.append(responder(balancer.address, f'responder{len(responders) + 1}'))
        return wait_for('its connection', lambda: responders[-1].node)

    def say_hi():
        count = len(responders)
        wait_for('all answers', lambda: len(client.request('hello', 'hi', count)) == count)
        lab.show(f'client at {client.node}: "hi" -> '
                 + ', '.join(f'{each.name} at {each.node}' for each in responders))

    lab.say('two nodes; HAProxy forwards ports 4222 and 8222 to them in turn')
    start(nodes[0])
    start(nodes[1], seed=nodes[0])
    wait_for_mesh(nodes[:2])
    balancer.run(render)
    lab.show(*servers_in_file())
    haproxy = balancer.start('haproxy -W -db -f haproxy.cfg')
    wait_for_loads(balancer, 1)
    show_turns(lab, balancer, nodes[:2])
    balancer.start(f"{render} --watch --exec 'kill -USR2 {haproxy.pid}'")

    lab.say('clients know only the balancer, and land on different nodes')
    client = Client(balancer.address, 'client')
    for each in nodes[:2]:
        wait_for('a responder at ' + each.name, lambda: (
            any(one.node == each.name for one in responders) or add_responder() == each.name))
    say_hi()
    for each in nodes[:2]:
        names = [one.get('name', '') for one in each.page('/connz')['connections']]
        found = wait_for('/subsz', lambda: each.page('/subsz?subs=1&test=hello')['total'])
        lab.show(f'{each.name}: /connz has {" ".join(names)}; /subsz has {found} for hello; '
                 f'/routez has {each.page("/routez")["num_routes"]}')

    lab.say('a third node joins')
    before = {each: each.connections for each in [client, *responders]}
    start(nodes[2], seed=nodes[0])
    begin = time.monotonic()
    wait_for('node3 in the file', lambda: len(servers_in_file()) == 3)
    lab.show(f'in the file after {time.monotonic() - begin:.1f} s')
    wait_for_loads(balancer, 2)
    show_turns(lab, balancer, nodes)
    say_hi()
    assert all(each.connections == before[each] and len(each.servers) == 1 for each in before)
    lab.show('the reload has dropped no connection')
    lab.screenshot(nodes[0])

    lab.say('node1 is taken down')
    nodes[0].stop_node(signal.SIGINT)
    wait_for('its removal from the file', lambda: len(servers_in_file()) == 2)
    wait_for_loads(balancer, 3)
    show_turns(lab, balancer, nodes[1:])
    say_hi()

    lab.say('and brought back')
    start(nodes[0], seed=nodes[1])
    show_turns(lab, balancer, nodes)
