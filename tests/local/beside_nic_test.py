"""Listeners and links on the kernel's addresses, beside a NIC with its own address. Needs root."""

import json
import socket
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Server, cleanup, expect, folder, free_port, main,
                           settle)
from tests.harness.client import connect
from tests.harness.local import Rings, unix
from tests.local.lab import LocalServer
from tests.nics.bench import IPV4, OUR_IPV4, prepare_wire

NIC = '--nic', 'tap:wire', '--ip', f'{IPV4}/24'


def ip(words):
    subprocess.run(['ip', *words.split()], check=True)


def is_refused(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) != 0


def test_monitoring_routes_and_local_clients_use_the_kernel():
    prepare_wire(1500, 'multi_queue')
    for idle in ('adaptive', 'spin'):
        http, routes, ports = free_port(), free_port(), folder()
        config = f"""http: "127.0.0.1:{http}", ports_file_dir: "{ports}"
                     cluster {{ name: c, listen: "127.0.0.1:{routes}" }}"""
        with LocalServer('group: 4711', config, *NIC, '--idle', idle, listen=False,
                         http_port=http) as server:
            other = Server(config=f"""cluster {{ name: c, listen: "127.0.0.1:-1"
                                                routes: ["nats://127.0.0.1:{routes}"] }}""")
            clients = [connect((IPV4, 4222)), connect(unix(server.path)),
                       connect(Rings(server.path)), other.client()]
            for each in clients:
                each.subscribe('all')
            settle(clients[::3], clients[::3])
            for number, publisher in enumerate(clients):
                publisher.publish('all', str(number))
                expect([each.take('all').body for each in clients], [str(number)] * 4)
            assert is_refused('127.0.0.1', 4222), 'a wildcard means the NIC alone'
            assert is_refused(IPV4, http) and is_refused(IPV4, routes)
            expect(json.loads(next(ports.iterdir()).read_text()),
                   {'nats': [f'nats://{IPV4}:4222'], 'monitoring': [f'http://127.0.0.1:{http}'],
                    'cluster': [f'nats://127.0.0.1:{routes}']})


def test_the_client_port_may_use_the_kernel_but_no_foreign_address():
    prepare_wire(1500, 'multi_queue')
    with Server(WIREBIRD, *NIC, workers=1) as server:
        server.client()
        assert 'Clients do not use the NIC' in server.log
    server = Server(WIREBIRD, *NIC, config='http: "192.0.2.1:8222"', listen=False, wait=None)
    expect(server.wait_for_end(), 1)
    assert 'cannot assign requested address' in server.log


def transports_of_links(hosts, route_listener, *flags):
    """Returns which transport sends the first SYN to each host."""
    capture = cleanup.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM,
                                                  socket.htons(3)))
    capture.settimeout(PATIENCE)
    port, found = free_port(), {}
    urls = ', '.join(f'"nats://{host}:{port}"' for host in hosts)
    config = f'cluster {{ name: c, listen: "{route_listener}:6222", routes: [{urls}] }}'
    with Server(WIREBIRD, *NIC, *flags, config=config, workers=2, listen=False, wait='ready'):
        for _ in range(1000):
            packet = capture.recv(100)
            if packet[0] == 0x45 and packet[22:24] == port.to_bytes(2, 'big'):
                source, destination = map(socket.inet_ntoa, (packet[12:16], packet[16:20]))
                found.setdefault(destination, 'nic' if source == IPV4 else 'kernel')
            if len(found) == len(hosts):
                break
    return [found.get(host) for host in hosts]


def test_links_follow_their_destination():
    prepare_wire(1500, 'multi_queue')
    ip('link add second arp off up type veth peer name second_peer')
    cleanup.callback(ip, 'link del second')
    ip('link set second_peer up')
    ip('address add 192.0.2.1/24 dev second')
    ip('route add 198.51.100.0/24 via 192.0.2.9')
    # The NIC's network, this machine, the kernel's network, and one behind the kernel's router.
    hosts = OUR_IPV4, '127.0.0.1', '192.0.2.2', '198.51.100.1'
    near, gateway = ['nic', 'kernel', 'kernel'], ('--gateway', OUR_IPV4)
    expect(transports_of_links(hosts, '0.0.0.0'), [*near, 'kernel'])
    expect(transports_of_links(hosts, '0.0.0.0', *gateway), [*near, 'nic'])
    expect(transports_of_links(hosts, '192.0.2.1', *gateway), [*near, 'kernel'])


def test_a_leaf_node_reaches_a_hub_on_the_ipv6_loopback():
    prepare_wire(1500, 'multi_queue')
    port = free_port()
    hub = Server(config=f'leafnodes {{ listen: "[::1]:{port}" }}')
    with Server(WIREBIRD, *NIC, workers=1, listen=False, wait='ready',
                config=f'leafnodes {{ remotes: [{{url: "nats://[::1]:{port}"}}] }}'):
        subscriber, publisher = hub.client().subscribe('up'), connect((IPV4, 4222))
        settle([publisher], [subscriber])
        publisher.publish('up', 'hello')
        expect(subscriber.take('up').body, 'hello')


if __name__ == '__main__':
    main(globals())
