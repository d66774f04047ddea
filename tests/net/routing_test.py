"""The own stack uses the routes of the kernel and of a DHCP lease. Needs root.

    clients at 10.8.0.5 and others --- router (this namespace) --- wire --- server

The router answers ARP only for its addresses on the wire, and no host has the address DEAD.
"""

import contextlib
import re
import socket

from tests.harness import PATIENCE, Skipped, cleanup, expect, is_privileged, main, wait_for
from tests.net.addresses_test import Addressed, Network, shell
from tests.net.dhcp_test import LEASED, dnsmasq, waiting_server

SERVER, ROUTER, DEAD = '10.222.0.2', '10.222.0.1', '10.222.0.77'
OUTSIDE = '192.0.2.1'  # on the wire, but outside the server's prefix
SERVER_SIX, CLIENT_SIX = 'fd00:222::2', 'fd00:8::5'
WARNING = 'cannot follow these routes'


def set_up_router():
    shell(f'''echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; ip link set wire up
              ip address replace {ROUTER}/24 dev wire; ip address add {OUTSIDE}/32 dev wire
              ip address add fd00:222::1/64 dev wire nodad; ip address add {CLIENT_SIX} dev lo nodad
              ip route add local 10.8.0.0/13 dev lo''')


@contextlib.contextmanager
def routed(commands, *flags, options='', address=SERVER + '/24'):
    """Yields a server on AF_XDP, whose machine also has the interface `other`."""
    if not is_privileged():
        raise Skipped('important: needs root for network namespaces')
    with Network():
        host = Network()
        host.plug('wire')
        host.plug('other')
        set_up_router()
        shell('ip address add 10.223.0.1/24 dev other')
        with host:
            shell(f'''ip address add {address} dev wire; ip address add 10.223.0.2/24 dev other
                      ip address add fd00:222::3/64 dev wire nodad\n{commands}''')
            server = Addressed('af_xdp', flags, options)
        with server:
            wait_for('the server to be ready', server.is_ready)
            yield server


def expect_greeted(*sources, server=SERVER):
    for source in sources:
        with socket.create_connection((server, 4222), PATIENCE, (source, 0)) as client:
            expect(client.recv(4), b'INFO')


def unfollowed(server):
    return [line for line in server.read_log().splitlines() if WARNING in line]


def test_static_routes_of_every_form():
    routes = f'''ip route add default via {DEAD}
        ip route add 10.8.0.0/16 via {ROUTER}
        ip route add 10.9.0.0/16 via {DEAD} metric 20
        ip route add 10.9.0.0/16 via {ROUTER} metric 9
        ip route add 10.10.0.0/16 via {OUTSIDE} dev wire onlink
        ip route add {OUTSIDE}/32 dev wire
        ip route add 10.11.0.0/16 nexthop via 10.223.0.1 weight 200 nexthop via {ROUTER}
        ip nexthop add id 7 via {ROUTER} dev wire; ip route add 10.12.0.0/16 nhid 7
        ip route add 10.13.0.0/16 via {ROUTER}; ip route add 10.13.0.0/17 via {DEAD}
        ip route add 10.13.0.0/24 via {ROUTER}
        ip -6 route add unreachable ::ffff:0:0/96
        ip route add fd00:8::/32 via fd00:222::1'''
    with routed(routes, '--ip', f'{SERVER}/24,{SERVER_SIX}/64') as server:
        expect_greeted(OUTSIDE, '10.13.200.5', *(f'10.{n}.0.5' for n in range(8, 14)))
        expect_greeted(CLIENT_SIX, server=SERVER_SIX)
        expect(unfollowed(server), [])


def test_the_table_that_a_rule_selects_for_the_address():
    routes = f'''ip route add default via 10.223.0.1; ip route add 10.8.0.0/16 via {DEAD}
        ip route add default via {ROUTER} table 7; ip rule add from {SERVER} table 7
        ip route add 10.9.0.0/16 via {DEAD} table 8; ip rule add from 10.223.0.2 table 8'''
    with routed(routes) as server:
        expect_greeted('10.8.0.5', '10.9.0.5')
        expect(unfollowed(server), [])


def test_an_address_without_a_network():
    routes = f'ip route add {ROUTER} dev wire; ip route add 10.8.0.0/16 via {ROUTER}'
    with routed(routes, address=SERVER + '/32', options=f',route=10.9.0.0/16@{OUTSIDE}'):
        expect_greeted(ROUTER, '10.8.0.5', '10.9.0.5')


def test_explicit_settings_keep_precedence():
    routes = f'''ip route add default via {DEAD}; ip route add 10.8.0.0/24 via {DEAD}
        ip route add 10.9.0.0/16 via 10.223.0.1'''
    with routed(routes, '--gateway', ROUTER, options=f',route=10.8.0.0/15@{ROUTER}') as server:
        expect_greeted('10.8.0.5', '10.9.0.5', '10.10.0.5')
        expect(unfollowed(server), [])
    with routed(f'ip route add 10.8.0.0/16 via {ROUTER}', '--gateway', DEAD):
        expect_greeted('10.8.0.5')


def test_a_black_hole_stays_one():
    routes = f'ip route add default via {ROUTER}; ip route add blackhole 10.8.0.0/16'
    with routed(routes, '-m', '8222') as server, socket.socket() as client:
        server.host, server.http_port = SERVER, 8222
        client.setblocking(False)
        client.bind(('10.8.0.5', 0))
        client.connect_ex((SERVER, 4222))
        wait_for('a dropped SYN-ACK', lambda: sum(server.samples('net_output_no_route_total')))
        server.wait_for_line('because a route makes their destination unreachable')
        expect_greeted('10.9.0.5')


def test_without_a_gateway_packets_count_as_drops_and_the_log_names_the_cause_once():
    for routes, flags, source, address, cause in (
            ('', [], '10.8.0.5', SERVER, 'it has no IPv4 gateway: set one with --gateway'),
            (f'ip route add default via {ROUTER}', ['--ip', f'{SERVER}/24,{SERVER_SIX}/64'],
             CLIENT_SIX, SERVER_SIX, 'it has no IPv6 gateway')):
        with routed(routes, '-m', '8222', *flags) as server:
            server.host, server.http_port = SERVER, 8222

            def drops():
                return sum(server.samples('drops_total', 'what="frame",reason="no_route"'))

            expect(drops(), 0)
            for _ in range(2):
                before = drops()
                with socket.socket(socket.AF_INET6 if ':' in source else socket.AF_INET) as client:
                    client.setblocking(False)
                    client.bind((source, 0))
                    client.connect_ex((address, 4222))
                    wait_for('a dropped SYN-ACK', lambda: drops() > before)
                server.wait_for_line('wire drops packets for other networks, because ' + cause)
        expect(server.log.count('drops packets for other networks'), 1)


def test_a_warning_names_the_routes_that_the_stack_cannot_follow():
    routes = f'''ip route add default via 10.223.0.1; ip route add 10.8.0.0/16 via {ROUTER} mtu 1300
        ip route add 10.9.0.0/16 via inet6 fd00:222::1 dev wire'''
    with routed(routes) as server:
        [warning] = unfollowed(server)
        expect(re.findall(r'(\S+) \((.*?)\)', warning),
               [('0.0.0.0/0', 'it leaves through other'),
                ('10.8.0.0/16', 'its MTU of 1300 is ignored'),
                ('10.9.0.0/16', 'its gateway has another address family')])
        expect_greeted('10.8.0.5')


def test_a_dial_leaves_through_the_interface_that_the_kernel_would_use():
    routes = f'''ip route add 10.8.0.0/16 via {ROUTER}; ip route add 10.9.0.0/16 via 10.223.0.1
        ip route add 10.9.0.0/16 via {ROUTER} metric 9'''
    with routed(routes, '--cluster', 'nats://0.0.0.0:6222', '--cluster_name', 'c', '--routes',
                'nats://10.8.0.5:6222,nats://10.9.0.5:6222'):
        for peer, source in ('10.8.0.5', SERVER), ('10.9.0.5', '10.223.0.2'):
            listener = cleanup.enter_context(socket.create_server((peer, 6222)))
            listener.settimeout(PATIENCE)
            route, (host, port) = listener.accept()
            route.close()
            is_own_stack = port >= 61_000
            expect((host, is_own_stack), (source, source == SERVER))


def test_classless_routes_of_a_lease():
    routes = (f'{OUTSIDE}/32,0.0.0.0,10.8.0.0/16,{OUTSIDE},10.9.0.0/17,{ROUTER},'
              f'10.10.0.0/16,224.0.0.1,0.0.0.0/0,{DEAD}')
    with waiting_server() as server, dnsmasq('--dhcp-option=121,' + routes):
        set_up_router()
        wait_for('the server to be ready', server.is_ready)
        expect_greeted(OUTSIDE, '10.8.0.5', '10.9.0.5', server=LEASED)
        assert ', 3 routes' in server.log and 'cannot follow these routes' in server.log, server.log
        expect(server.stop(), 0)


if __name__ == '__main__':
    main(globals())
