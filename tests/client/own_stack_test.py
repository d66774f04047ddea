#!/usr/bin/env python3
"""libwirebird-nic: the own stack on TAP and AF_XDP against nats-server, and on memif."""

import os
import pathlib
import re
import subprocess
import sys

from tests.client.driving import LONG, Library
from tests.harness import (WIREBIRD, Server, Skipped, certificates, cleanup, expect,
                           free_port, is_privileged, main, newest)

HOST, OWN = certificates.TAP_ADDRESS, '10.222.0.9/24'
MEMIF = f'vdev:net_memif0,socket=/wirebird-test-{os.getpid()},role='


def command(line):
    subprocess.run(line.split(), check=True, stdout=subprocess.DEVNULL)


def require_root():
    if not is_privileged():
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


def test_the_stack_starts_with_real_time_priority_on_one_cpu():
    require_root()
    if subprocess.call(['chrt', '--fifo', '1', 'true']):
        raise Skipped('important: needs real-time priority')
    # The kernel kills the program if it spins for 20 s.
    nats = Library(prefix=['prlimit', '--rttime=20000000', 'taskset', '-c',
                           str(max(os.sched_getaffinity(0))), 'chrt', '--fifo', '1'])
    nats('use_nic', 'tap:client2', OWN)
    expect(os.sched_getscheduler(nats.child.pid), os.SCHED_FIFO)
    nats.close()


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


def expect_memif_guard(pid):
    """A crash without the guard depends on timing, so this reads the import of the driver."""
    files = [(int(start, 16), int(end, 16), path) for start, end, path in re.findall(
        r'(?m)^(\w+)-(\w+) .*? (/.*)', pathlib.Path(f'/proc/{pid}/maps').read_text())]
    base, _, driver = next(each for each in files if 'librte_net_memif' in each[2])
    offset = re.search(r'(?m)^(\w+) .*callback_unregister_pending',
                       subprocess.check_output(['readelf', '-rW', driver], text=True))[1]
    with open(f'/proc/{pid}/mem', 'rb') as memory:
        target = int.from_bytes(os.pread(memory.fileno(), 8, base + int(offset, 16)), sys.byteorder)
    expect([os.path.basename(path).split('.')[0] for start, end, path in files
            if start <= target < end], ['libwirebird-nic'])


def test_a_program_survives_its_memif_peer():
    require_root()
    nats = Library()
    server = Server(WIREBIRD, '--nic', MEMIF + 'server', '--ip', HOST + '/24', '--no-huge',
                    workers=1, listen=False, wait='ready')
    nats('use_nic', MEMIF + 'client', OWN)
    nats('connect', HOST)
    expect_memif_guard(nats.child.pid)
    nats.start('next', 1000)
    server.kill()
    nats.finish('timeout')


def test_memif_in_a_library_that_is_loaded_at_run_time():
    require_root()
    library = pathlib.Path(os.environ['WIREBIRD_NIC_LIBRARY'])
    if b'san_init' in library.read_bytes():
        raise Skipped('Python cannot load a library that was built with a sanitizer')

    for before in '', 'CDLL("librte_eal.so", RTLD_GLOBAL)':
        program = f'''from ctypes import *
{before}
base, nic = CDLL("{library.with_name('libwirebird.so.1')}"), CDLL("{library}")
base.wirebird_new.restype, base.wirebird_error.restype = c_void_p, c_char_p
client = c_void_p(base.wirebird_new())
status = nic.wirebird_use_nic(client, b"{MEMIF}server", b"{OWN}", None)
print(status and base.wirebird_error(client), flush=True)
open(0).read()'''
        with subprocess.Popen([sys.executable, '-c', program], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as child:
            expect(child.stdout.readline(), b'0\n')
            expect_memif_guard(child.pid)


if __name__ == '__main__':
    # DPDK keeps some of its memory to the end.
    os.environ['ASAN_OPTIONS'] = 'detect_leaks=0'
    main(globals())
