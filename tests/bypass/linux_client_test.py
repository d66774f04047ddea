#!/usr/bin/env python3
"""Linux clients exchange large segments with the server over a cable that loses and reorders.

    clients --- cable --- bridge --- TAP device, veth with AF_XDP, or QEMU's virtio NIC --- server

Everything lies in one network namespace of the test's own. The bridge segments TSO packets and
completes their checksums, and the clients' kernel verifies them.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile

from tests import harness as server

TESTS = pathlib.Path(__file__).resolve().parents[1]

NETWORKS = (('10.227.0.', 24), ('fd00:227::', 64))
ADDRESSES = ','.join(f'{stem}2/{bits}' for stem, bits in NETWORKS)
FAULTS = ('loss=10', 'late=20', 'late_by=500', 'duplicated=5')
SIZES = (0, 16, 16, 128, 1000, 1448, 5000, 40_000, 65_536, 300_000)
CONSOLE_PORT = '7007'


def shell(lines):
    subprocess.run(['sh', '-ec', lines], check=True, stdout=subprocess.DEVNULL)


class Program:
    """A child whose output goes to a file."""

    def __init__(self, stack, *words):
        self.output = stack.enter_context(tempfile.NamedTemporaryFile())
        self.child = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=self.output,
                                      stderr=subprocess.STDOUT)
        stack.callback(self.child.close)

    def log(self):
        return pathlib.Path(self.output.name).read_text(encoding='utf-8', errors='replace')

    def wait_for(self, text):
        server.wait_for(text, lambda: text in self.log() or self.child.poll() is not None, 180)
        assert text in self.log(), self.log()

    def stop(self):
        self.child.send_signal(signal.SIGINT)
        assert self.child.wait(server.PATIENCE) == 0, self.log()

    def counters(self, title):
        line = self.log().rsplit(f'] {title}:', 1)[1].splitlines()[0]
        return {name: int(value) for name, value in re.findall(r'(\w+)=(\d+)', line)}


def lay_cable(stack, device, faults):
    stack.callback(shell, 'ip link del name switch; ip link del name near; ip link del name far')
    shell(f'''
        sysctl net.ipv4.conf.all.arp_ignore=1
        ip link add name switch up type bridge mcast_snooping 0
        ip link add name near up type veth peer name near_end
        ip link add name far up type veth peer name far_end
        for end in near far; do
          ethtool -K $end tx off rx off
          ethtool -K ${{end}}_end rx off
          ip link set dev ${{end}}_end up
        done
        # Nothing answers until the cable runs, and by default Linux gives up after 3 s.
        sysctl net.ipv4.neigh.far.mcast_solicit=30 net.ipv6.neigh.far.mcast_solicit=30
        ip link set dev near master switch
        ip link set dev {device} master switch up
        ip address add {NETWORKS[0][0]}1/24 dev far
        ip address add {NETWORKS[1][0]}1/64 dev far nodad''')
    return Program(stack, os.environ['WIREBIRD_CABLE'], 'near_end', 'far_end', *faults)


def receive(client, size):
    """So many bytes, without the PING that the server sends 2 s after CONNECT."""
    received = bytearray(client.received)
    while len(received) < size:
        piece = client.socket.recv(size - len(received))
        assert piece, 'the server closed the connection'
        received += piece
        if b'PING\r\n' in received[-len(piece) - 5:]:
            received = received.replace(b'PING\r\n', b'')
    return received


def exchange(host):
    """Two subscribers, who share the server's blocks, get every byte of one publisher."""
    dice = random.Random(1)
    tails = [b'%d\r\n%s\r\n' % (size, dice.randbytes(size)) for size in SIZES * 4]
    dice.shuffle(tails)
    wanted = b''.join(b'MSG news 1 ' + tail for tail in tails)
    publisher, *subscribers = clients = [server.connect((host, 4222)) for _ in range(3)]
    for subscriber in subscribers:
        subscriber.command('SUB news 1\r\n')
    with concurrent.futures.ThreadPoolExecutor() as threads:
        readers = [threads.submit(receive, each, len(wanted)) for each in subscribers]
        publisher.socket.sendall(b''.join(b'PUB news ' + tail for tail in tails))
        assert all(reader.result() == wanted for reader in readers), 'a byte is wrong'
    for client in clients:
        client.socket.shutdown(socket.SHUT_WR)
        while client.socket.recv(4096):
            pass
        client.close()


def counters_after_traffic(program, nic, device, *more):
    """Runs the server over IPv4 and IPv6. Returns the counters of its port."""
    with contextlib.ExitStack() as stack:
        wirebird = Program(stack, program, '--nic', nic, '--ip', ADDRESSES, '--no-huge', '-D',
                           *more)
        wirebird.wait_for('Server is ready')
        cable = lay_cable(stack, device, FAULTS)
        try:
            for stem, _ in NETWORKS:
                exchange(stem + '2')
        except Exception:
            print(wirebird.log())
            raise
        wirebird.stop()
        cable.stop()
        lost = [int(count) for count in re.findall(r'(\d+) lost', cable.log())]
        assert len(lost) == 2 and all(lost), cable.log()
        assert not any(wirebird.counters('Leftovers').values()), wirebird.log()
        port = wirebird.counters('Port')
        assert port.get('received_coalesced', 0) > 0, port
        return {name for name, value in port.items() if value > 0}


def with_own_device(nic, device, *more):
    if not server.is_privileged():
        raise server.Skipped('important: it takes root to make network devices')
    return counters_after_traffic(os.environ['WIREBIRD_BINARY'], nic, device, *more)


def test_tap_with_tso():
    assert 'sent_large' in with_own_device('tap:wire', 'wire', '--workers', '1')


def test_tap_without_offloads():
    counted = with_own_device('tap:wire,no_offloads', 'wire', '--workers', '2')
    assert 'sent_segmented' in counted and 'sent_large' not in counted, counted


def test_af_xdp():
    if server.is_privileged():
        shell('''ip link add name xdp up type veth peer name xdp_end
                 ethtool -K xdp_end tx off''')
    assert 'sent_segmented' in with_own_device('af_xdp:xdp', 'xdp_end', '--workers', '2')


def test_virtio_with_tso_from_the_arena():
    if not server.is_privileged():
        raise server.Skipped('important: it takes root to make network devices')
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        machine = Program(stack, TESTS / 'machine/boot', os.environ['WIREBIRD_BINARY'], folder,
                          CONSOLE_PORT)
        machine.wait_for('The machine is ready')
        os.environ['WIREBIRD_CONSOLE'] = CONSOLE_PORT
        counted = counters_after_traffic(TESTS / 'machine/inside', 'pci:0000:00:04.0', 'virtio1',
                                         '--workers', '1')
    assert {'sent_large', 'sent_zero_copy_bytes'} <= counted, counted


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
