#!/usr/bin/env python3
"""`--ip dhcp` on a TAP device, against dnsmasq and a scripted server in the test's own network."""

import contextlib
import http.client
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.net.addresses_test import Addressed, Network, echo, shell

ROUTER, LEASED = '10.222.0.1', '10.222.0.50'
LOST_DEVICE = 69


@contextlib.contextmanager
def waiting_server(*flags):
    """Yields a server that asks for its address, in a network whose end is this machine's."""
    if not server.is_privileged():
        raise server.Skipped('important: a TAP device needs root')
    with Network():
        shell(f'''ip tuntap add wire mode tap multi_queue; ip address add {ROUTER}/24 dev wire
                  ip link set wire up''')
        one = Addressed('tap', flags or ('--ip', 'dhcp', '-m', '8222'))
        try:
            yield one
        finally:
            one.close()


@contextlib.contextmanager
def dnsmasq(*options):
    """Leases one address. Yields the process."""
    program = shutil.which('dnsmasq', path=os.environ['PATH'] + ':/usr/sbin')
    if not program:
        raise server.Skipped('important: dnsmasq is not installed')
    with subprocess.Popen(
            [program, '--no-daemon', '--conf-file=/dev/null', '--port=0', '--interface=wire',
             '--leasefile-ro', '--no-ping', '--dhcp-authoritative',
             f'--dhcp-range={LEASED},{LEASED},255.255.255.0,2m', *options],
            stderr=subprocess.DEVNULL) as child:
        try:
            yield child
        finally:
            child.close()


def page(path):
    return server.ask(http.client.HTTPConnection(LEASED, 8222, server.PATIENCE), 'GET', path)[1]


def counted(name):
    return sum(map(int, re.findall(rf'^\w+_{name}_total\S* (\d+)$', page('/metrics'), re.M)))


def expect_log(one, text):
    server.wait_for(repr(text), lambda: text in one.read_log())


def test_gateway_and_mtu_of_the_lease_are_used_and_its_address_is_advertised():
    with tempfile.NamedTemporaryFile('w', suffix='.conf') as file:
        file.write('dataplane { ip: [dhcp, "fd00:222::2/64"] }\ncluster { name: c, port: 6222 }\n')
        file.flush()
        with waiting_server('-c', file.name) as one, \
                dnsmasq('--dhcp-option=option:mtu,1400',
                        '--dhcp-option=option:dns-server,10.222.0.53'):
            server.wait_for('the server to be ready', one.is_ready)
            assert (f'DHCP lease of {LEASED}/24 from {ROUTER} for 120 s, gateway {ROUTER}, '
                    'MTU 1400, DNS 10.222.0.53') in one.log, one.log
            shell('''ip address add 10.224.0.1/32 dev lo
                     ip address add fd00:222::1/64 dev wire nodad''')
            echo(LEASED)
            echo('fd00:222::2')
            one.child.send_signal(signal.SIGHUP)
            expect_log(one, 'Reloaded server configuration')
            # Only the gateway leads back to this source.
            with socket.create_connection((LEASED, 4222), server.PATIENCE,
                                          ('10.224.0.1', 0)) as far:
                assert 1300 < far.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG) <= 1360
            peer = server.Server(os.environ['WIREBIRD_BINARY'], '--cluster_name', 'c', '--cluster',
                                 'nats://127.0.0.1:6222', '--routes', f'nats://{LEASED}:6222')
            try:
                server.wait_for('the advertised address', lambda: f'{LEASED}:4222'
                                in peer.get('/varz').json.get('connect_urls', []))
            finally:
                peer.close()
            assert one.stop() == 0, one.log


def test_renews_and_rebinds_without_losing_a_connection_until_a_nak():
    with waiting_server() as one, tempfile.NamedTemporaryFile('w') as hosts, \
            dnsmasq('--dhcp-option=option:T1,3', '--dhcp-option=option:T2,4',
                    f'--dhcp-hostsfile={hosts.name}') as leases:
        server.wait_for('the server to be ready', one.is_ready)
        shell('ip address add 10.222.0.200/32 dev lo; '
              f'ip route add {LEASED} dev wire src 10.222.0.200')
        client = server.connect((LEASED, 4222))
        server.wait_for('a renewal', lambda: counted('dhcp_accepted') > 0)

        # Only a broadcast finds dnsmasq at its new address, which is also the new gateway.
        shell(f'ip address add 10.222.0.3/23 dev wire; ip address del {ROUTER}/24 dev wire')
        expect_log(one, 'now has another prefix, gateway or MTU')
        client.command('')

        print(re.search(r'MAC (\S+)', one.log)[1] + ',10.222.0.51', file=hosts, flush=True)
        leases.send_signal(signal.SIGHUP)
        assert one.child.wait(server.PATIENCE) == LOST_DEVICE
        expect_log(one, f'the DHCP lease of {LEASED} was withdrawn (NAK)')


def reply_to(request, kind, address=LEASED, seconds=4):
    fixed = b'\2' + request[1:16] + socket.inet_aton(address) + request[20:240]
    return fixed + struct.pack('!BBB BB4s BBI BB4s B', 53, 1, kind, 54, 4, socket.inet_aton(ROUTER),
                               51, 4, seconds, 1, 4, b'\xff\xff\xff\0', 255)


def test_survives_bad_replies_and_exits_when_the_lease_expires():
    offer, ack, discover = 2, 5, b'\x35\x01\x01'
    with waiting_server() as one, socket.socket(type=socket.SOCK_DGRAM) as scripted:
        scripted.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        scripted.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'wire')
        scripted.bind(('', 67))
        scripted.settimeout(server.PATIENCE)
        kind = offer
        while kind == offer:
            request = scripted.recv(2048)
            kind = offer if request[240:243] == discover else ack
            good = reply_to(request, kind)
            for reply in (b'', good[:100], good[:-3], reply_to(request, kind, '127.0.0.1'),
                          reply_to(request, kind, '10.222.0.66', seconds=0), good):
                scripted.sendto(reply, ('255.255.255.255', 68))
        assert one.child.wait(server.PATIENCE) == LOST_DEVICE
        expect_log(one, f'the DHCP lease of {LEASED} has expired')


def test_a_signal_ends_the_wait_for_a_lease():
    with waiting_server() as one:
        expect_log(one, 'Requesting an address by DHCP on wire')
        one.child.terminate()
        assert one.child.wait(server.PATIENCE) == 1
        expect_log(one, 'stopped by a signal while waiting for a DHCP lease')


def test_refuses_what_cannot_work():
    for flags, message in (('--ip dhcp', '--ip needs --nic'),
                           ('--nic af_xdp:wire --ip dhcp', 'let the kernel obtain the lease'),
                           ('--nic tap:wire --ip 10.0.0.2/24,dhcp', 'only the first address')):
        ended = subprocess.run([os.environ['WIREBIRD_BINARY'], *flags.split()], check=False,
                               capture_output=True, text=True, timeout=server.PATIENCE)
        assert ended.returncode == 1 and message in ended.stderr, ended


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
