"""The addresses that hubs and gateways announce, and what their peers dial."""

import types

from tests.harness import (NEWER, OLDEST, WIREBIRD, Connection, Server, expect, free_port, newest,
                           settle, wait_for)
from tests.harness.nodes import Node, main
from tests.links.cable import Cable
from tests.links.edge import Edge
from tests.websocket.peer import Peer


def urls_in(info):
    return [*info.get('leafnode_urls', []), *info.get('ws_connect_urls', [])]


def test_a_hub_with_no_advertise_announces_no_address():
    def start(name, **how):
        port = free_port()
        made = Edge(WIREBIRD, name, in_leaf='no_advertise: false', cluster='hub', **how,
                    more=f'websocket {{ listen: "127.0.0.1:{port}", no_tls: true }}')
        made.web = types.SimpleNamespace(address=('127.0.0.1', port), is_secure=False, is_ours=True)
        return made

    def announced():
        return [len(urls_in(Connection(hub.leaf_port).greeted().info)),
                len(urls_in(Peer(hub.web, line='GET /leafnode HTTP/1.1').info))]
    hub = start('hub')
    start('neighbour', routes=[hub.route_port])
    wait_for('the addresses of both hubs', lambda: announced() == [2, 4])
    assert hub.reload_with('no_advertise: false', 'no_advertise: true')
    expect(announced(), [0, 0])
    assert hub.reload_with('no_advertise: true', 'no_advertise: true, advertise: "hub.example:1"')
    expect(announced(), [0, 0])
    assert hub.reload_with('no_advertise: true, advertise: "hub.example:1"', '')
    wait_for('the addresses again', lambda: announced() == [2, 4])


def test_leaf_nodes_of_each_release_return_through_the_balancer():
    hub = Edge(WIREBIRD, 'hub', in_leaf='no_advertise: true', more='')
    balancer, binaries = Cable(hub.leaf_port), (WIREBIRD, OLDEST, *NEWER)
    for number, binary in enumerate(binaries):
        Edge(binary, f'spoke{number}', [f'url: "nats://127.0.0.1:{balancer.port}"'], more='')

    def ports_except(earlier):
        found = {each['port'] for each in hub.leaves()}
        return len(found - earlier) == len(binaries) and found - earlier
    ports = wait_for('the leaf nodes', lambda: ports_except(set()))
    balancer.cut()
    ports = wait_for('their return', lambda: ports_except(ports))
    balanced = {each.getsockname()[1] for each in balancer.sockets}
    assert ports <= balanced, (ports, balanced)


# The network namespace of these tests has only a loopback interface, so a listener on all addresses
# is announced as 0.0.0.0 or ::.

def gateway_block(name, port, knows=None, host='0.0.0.0'):
    remotes = ', '.join(f'{{name: {other}, url: "nats://127.0.0.1:{its_port}"}}'
                        for other, its_port in (knows or {}).items())
    return (f'gateway {{ name: {name}, host: "{host}", port: {port}, connect_retries: 1000\n'
            f'gateways: [{remotes}] }}\n')


def exchange_messages(*servers):
    clients = [each.client() for each in servers]
    settle(clients, clients)


def test_gateways_on_all_addresses_are_dialled_back_and_found_by_gossip():
    port = free_port()
    first = Server(config=gateway_block('A', port), workers=1)
    exchange_messages(first, *(
        Server(binary, config=gateway_block(name, free_port(), {'A': port}, host), workers=1)
        for binary, name, host in ((WIREBIRD, 'B', '::'), (newest(), 'C', '0.0.0.0'),
                                   (WIREBIRD, 'D', '0.0.0.0'))))


def test_a_gateway_on_all_addresses_is_found_through_a_route():
    port = free_port()
    neighbour = Node(newest(), 'neighbour', gateway_block('A', port), cluster='A')
    far = Server(newest(), config=gateway_block('B', free_port(), {'A': port}))
    wait_for('the gateway', lambda: neighbour.json_of('/gatewayz')['outbound_gateways'])
    ours = Node(WIREBIRD, 'ours', gateway_block('A', free_port()), [neighbour.route_port], 'A')
    exchange_messages(far, ours)


def test_a_leaf_node_fails_over_to_a_hub_on_all_addresses():
    ports = free_port(), free_port()
    second = Node(WIREBIRD, 'second', f'leafnodes {{ port: {ports[1]} }}')
    first = Node(WIREBIRD, 'first', f'leafnodes {{ port: {ports[0]} }}', [second.route_port])
    wait_for('both addresses', lambda: len(urls_in(Connection(ports[0]).greeted().info)) == 2)
    spoke = Edge(WIREBIRD, 'spoke', [f'url: "nats://127.0.0.1:{ports[0]}"'], more='')
    exchange_messages(first, spoke)
    expect(first.stop(), 0)
    exchange_messages(second, spoke)


if __name__ == '__main__':
    main(globals())
