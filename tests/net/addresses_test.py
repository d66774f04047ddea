#!/usr/bin/env python3
"""A server on its own device with Linux as neighbour, router and balancer: several addresses, IPv6,
fragments, path MTU. Runs in network namespaces of its own.

    far client --- router (this namespace) --- server
"""

import contextlib
import ctypes
import json
import os
import re
import socket
import struct
import subprocess
import sys

from tests import harness as server

FIRST, SECOND, SIX = '10.222.0.2', '10.223.0.2', 'fd00:222::2'
BALANCED, BALANCED_SIX = '10.222.0.99', 'fd00:222::99'
ALL = ('--ip', f'{FIRST}/24,{SECOND}/24,{SIX}/64', '--gateway', '10.222.0.1',
       '--virtual_ip', f'{BALANCED},{BALANCED_SIX}')
CLONE_NEWNET, IP_MTU_DISCOVER, IP_PMTUDISC_DONT = 0x40000000, 10, 0
libc = ctypes.CDLL(None)


def shell(lines):
    return subprocess.check_output(['sh', '-ec', lines], text=True)


class Network:
    """A network namespace; sockets and programs that a `with` block makes are in it."""

    def __init__(self):
        self.outer = self.present()
        assert libc.unshare(CLONE_NEWNET) == 0
        self.own = self.present()
        self.path = f'/proc/{os.getpid()}/fd/{self.own}'
        shell('ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad')
        self.__exit__()

    @staticmethod
    def present():
        return os.open('/proc/self/ns/net', os.O_RDONLY)

    def __enter__(self):
        assert libc.setns(self.own, CLONE_NEWNET) == 0

    def __exit__(self, *_):
        assert libc.setns(self.outer, CLONE_NEWNET) == 0

    def plug(self, name):
        """A cable to here; both of its ends have this name, and no offload."""
        bring_up = f'ethtool -K {name} tx off; ip link set {name} up'
        shell(f'ip link add {name} type veth peer name {name} netns {self.path}; {bring_up}')
        with self:
            shell(bring_up)


class Addressed(server.Server):
    """Two workers behind the device `wire`."""

    def __init__(self, kind, flags, options=''):
        super().__init__(server.WIREBIRD, '--nic', kind + ':wire' + options, '--no-huge',
                         '--cores', 'any', *flags, workers=2, wait=None, listen=False)


@contextlib.contextmanager
def site(kind, flags=ALL, options=''):
    """Yields the server and the far network. With AF_XDP its kernel has the first address, too."""
    with Network():
        far, host = Network(), Network()
        far.plug('up0')
        with far:
            shell('''ip address add 10.224.0.2/24 dev up0
                     ip address add fd00:224::2/64 dev up0 nodad
                     ip route add default via 10.224.0.1; ip route add default via fd00:224::1''')
        if kind == 'tap':
            one = Addressed(kind, flags, options)
        else:
            host.plug('wire')
            with host:
                shell(f'ip address add {FIRST}/24 dev wire; ip route add default via 10.222.0.1')
                one = Addressed(kind, flags, options)
        try:
            server.wait_for('the server to be ready', one.is_ready)
            shell('''cd /proc/sys/net; echo 1 | tee ipv4/ip_forward ipv6/conf/all/forwarding
                     ip link set wire up
                     ip address add 10.224.0.1/24 dev up0
                     ip address add fd00:224::1/64 dev up0 nodad
                     ip address add 10.222.0.1/24 dev wire; ip address add 10.223.0.1/24 dev wire
                     ip address add fd00:222::1/64 dev wire nodad
                     ip address add fe80::1/64 dev wire nodad''')
            yield one, far
            assert one.stop() == 0, one.log
        finally:
            one.close()


def echo(address):
    """Large messages to the server and back, on enough connections to meet each worker."""
    payload = ''.join(f'{i:>9},' for i in range(3000))
    for number in range(8):
        client = server.connect((address, 4222))
        if ':' not in address:
            client.socket.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
        got = client.command(f'SUB s{number} 1\r\nPUB s{number} {len(payload)}\r\n{payload}\r\n')
        assert payload.encode() in got, address
        client.close()


def tell_all_nodes(message):
    """Sends ICMPv6 as the router."""
    wire = socket.if_nametoindex('wire')
    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as raw:
        raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        raw.sendto(message, ('ff02::1', 0, 0, wire))


def kernel_count(name):
    return json.loads(shell('nstat -asz --json ' + name))['kernel'][name]


def test_every_address_serves_neighbours_and_refuses_udp():
    for kind in ('tap', 'af_xdp'):
        with site(kind) as (one, _):
            for address in (FIRST, SECOND, SIX):
                echo(address)
                family = socket.AF_INET6 if address == SIX else socket.AF_INET
                with socket.socket(family, socket.SOCK_DGRAM) as udp:
                    udp.settimeout(server.PATIENCE)
                    udp.connect((address, 53))
                    udp.send(b'?')
                    with contextlib.suppress(ConnectionRefusedError):
                        raise server.Failure(f'UDP has an answer: {udp.recv(100)!r}')
            claim = struct.pack('!BxxxBxxx', 136, 0x20) + socket.inet_pton(socket.AF_INET6, SIX)
            tell_all_nodes(claim)
            server.wait_for('a warning', lambda: 'claims our address ' + SIX in one.read_log())


def test_far_clients_come_through_a_balancer_and_a_router_with_a_small_mtu():
    for kind in ('tap', 'af_xdp'):
        with site(kind) as (_, far):
            echo(SIX)
            tell_all_nodes(struct.pack('!B5xH8x', 134, 600))
            shell(f'''ip route add {FIRST} dev wire mtu lock 600
                      ip route add {BALANCED} via {SECOND} mtu lock 1000
                      ip route add {BALANCED_SIX} via {SIX}
                      ip route add fd00:224::2 dev up0 mtu lock 1280''')
            with far:
                for address in (FIRST, BALANCED, SIX, BALANCED_SIX):
                    echo(address)
            assert kernel_count('IpFragOKs') > 100 and kernel_count('Icmp6OutPktTooBigs') > 0
            assert not re.search(r'^\S+[.:]99 ', shell('ip neighbour show dev wire'), re.M)


def test_a_route_is_dialled_over_ipv6():
    flags = ('--cluster', 'nats://[::]:6222', '--cluster_name', 'birds',
             '--routes', 'nats://[fd00:222::1]:6222')
    with site('tap', ALL + flags), socket.create_server(('::', 6222),
                                                        family=socket.AF_INET6) as listener:
        listener.settimeout(server.PATIENCE)
        route, source = listener.accept()
        with route:
            route.settimeout(server.PATIENCE)
            assert source[0] == SIX and route.recv(8) == b'CONNECT '


def test_static_routes_carry_clients_and_dials_past_a_dead_default_gateway():
    routes = (',route=10.0.0.0/8@10.222.0.77,route=10.224.0.0/24@10.223.0.1'
              ',route=fd00:224::/48@fe80::1')
    flags = (*ALL[:2], '--gateway', '10.222.0.77', '--cluster', 'nats://[::]:6222',
             '--cluster_name', 'birds', '--routes', 'nats://10.224.0.2:6222')
    with site('af_xdp', flags, routes) as (_, far), far:
        with socket.create_server(('10.224.0.2', 6222)) as listener:
            echo(FIRST)
            echo(SIX)
            listener.settimeout(server.PATIENCE)
            route, source = listener.accept()
            route.close()
            server.expect(source[0], SECOND)


def test_a_static_route_needs_a_gateway_on_the_link():
    one = Addressed('tap', ALL, ',route=10.224.0.0/24@10.225.0.1')
    assert one.wait_for_end() == 1 and 'the gateway of each route=' in one.log, one.log


def test_af_xdp_takes_the_address_and_the_gateway_of_its_interface():
    with site('af_xdp', flags=()) as (one, far), far:
        echo(FIRST)
        assert f'client connections on {FIRST}:4222' in one.log, one.log


if __name__ == '__main__':
    if not server.is_privileged():
        print('important: needs root for network namespaces')
        sys.exit(77)
    sys.exit(server.run(globals(), sys.argv[1:]))
