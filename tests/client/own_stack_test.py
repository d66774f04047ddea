#!/usr/bin/env python3
"""libwirebird-nic: the own stack on a TAP device and on AF_XDP, against nats-server."""

import os
import subprocess

from tests.client.driving import LONG, Library
from tests.harness import Server, Skipped, certificates, cleanup, free_port, main, newest

HOST, OWN = certificates.TAP_ADDRESS, '10.222.0.9/24'


def command(line):
    subprocess.run(line.split(), check=True, stdout=subprocess.DEVNULL)


def require_root():
    if os.geteuid() != 0:
        raise Skipped('important: network devices need root')


def check_stack(nic, kernel_side, **options):
    nats = Library(**options)
    assert 'ADDRESS/LENGTH' in nats('use_nic', nic, 'none', gives='invalid')[0]
    nats('use_nic', nic, OWN)
    assert 'another NIC' in nats('use_nic', nic, '10.222.0.8/24', gives='invalid')[0]
    command(f'ip address add {HOST}/24 dev {kernel_side}')
    command(f'ip link set {kernel_side} up')
    how = {'host': HOST, 'port': free_port(), 'wait': 'ready',
           'config': certificates.block() if options else ''}
    url = f'{HOST}:{how["port"]}'
    assert 'no server at' in nats('connect', url, gives='failed')[0]
    server = Server(newest(), **how)
    nats('connect', url)
    nats.subscribe('stream')
    nats('stream', 'block', 6, 1_000_000, 3)
    server.kill()
    nats('next', LONG, gives='disconnected')
    Server(newest(), **how)
    nats('next', LONG, gives='reconnected')
    allocations, = nats('stream', 'descriptor', 400, 64, 4)
    assert options or int(allocations) < 40, allocations  # the queues of a new connection grow
    nats('drain')
    nats('next', LONG, gives='closed')
    nats.close()


def test_tap_with_tls():
    require_root()
    check_stack('tap:client0', 'client0', tlsca=certificates.pair('ca')[0])


def test_af_xdp():
    require_root()
    command('ip link add client1 type veth peer name server1')
    cleanup.callback(command, 'ip link delete client1')
    command('ethtool -K server1 tx off')
    # The kernel would also answer for the server's address on the client's interface.
    with open('/proc/sys/net/ipv4/conf/client1/arp_ignore', 'w', encoding='ascii') as setting:
        setting.write('1')
    for name in 'client1', 'server1':
        command(f'ip link set {name} up')
    check_stack('af_xdp:client1', 'server1')


if __name__ == '__main__':
    # DPDK keeps some of its memory to the end.
    os.environ['ASAN_OPTIONS'] = 'detect_leaks=0'
    main(globals())
