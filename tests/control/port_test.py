#!/usr/bin/env python3
"""A server on its own network device: a deleted device, lost frames, address conflicts. Runs in
a network namespace of its own."""

import collections
import os
import pathlib
import re
import signal
import socket
import struct
import subprocess
import sys

from tests import harness as server

OURS, THEIRS, PORT, PAGES = '10.222.0.2', '10.222.0.1', 4222, 8222
DEVICE, PEER = 'wbdev', 'wbpeer'
LOST_DEVICE = 69


def ip(*words):
    subprocess.run(['ip', *words], check=True)


class PortServer(server.Server):
    """wirebird on the TAP device or, as `af_xdp`, the veth interface DEVICE."""

    def __init__(self, kind='tap', *more):
        self.ours = DEVICE if kind == 'tap' else PEER
        if kind == 'af_xdp':
            ip('link', 'add', DEVICE, 'type', 'veth', 'peer', 'name', PEER)
            subprocess.run(['ethtool', '-K', PEER, 'tx', 'off'], check=True,
                           stdout=subprocess.DEVNULL)
            ip('link', 'set', DEVICE, 'up')
        super().__init__(server.WIREBIRD, '--nic', f'{kind}:{DEVICE}', '--ip', OURS + '/24',
                         '--no-huge', '-p', str(PORT), '-m', str(PAGES), *more, wait='ready',
                         listen=False, host=OURS, port=PORT, http_port=PAGES)
        ip('address', 'add', THEIRS + '/24', 'dev', self.ours)
        ip('link', 'set', self.ours, 'up')
        server.wait_for('the first page', lambda: self.metrics('worker_busy_ratio'))

    def metrics(self, name):
        """A counter or gauge of each worker."""
        return self.samples(name, 'worker=')

    def logs(self, pattern):
        return server.wait_for(f'{pattern!r} in the log',
                               lambda: re.findall(pattern, self.read_log()))

    def cpu_seconds(self):
        fields = pathlib.Path(f'/proc/{self.child.pid}/stat').read_text(encoding='ascii').split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf('SC_CLK_TCK')


def ends_for_want_of_its_device(one):
    code = one.child.wait(server.PATIENCE)
    log = one.read_log()
    assert code == LOST_DEVICE, (code, log)
    assert len(re.findall(r'\[FTL\].*' + DEVICE + ' is gone', log)) == 1, log


def test_deleted_device_ends_the_server_with_a_log_line_and_exit_code():
    for kind in 'tap', 'tap', 'af_xdp':
        one = PortServer(kind, '--workers', '2')
        with socket.create_connection((OURS, PORT), server.PATIENCE):
            ip('link', 'delete', one.ours)
            ends_for_want_of_its_device(one)


def test_clients_survive_a_link_that_goes_down():
    one = PortServer()
    with socket.create_connection((OURS, PORT), server.PATIENCE) as client:
        client.sendall(b'CONNECT {"verbose":false}\r\nSUB a 1\r\nPING\r\n')
        received = b''
        while b'PONG' not in received:
            received += client.recv(4096)
        client.sendall(b'PUB a 5\r\nhello\r\n')  # its answer may find the link down
        ip('link', 'set', DEVICE, 'down')
        before = one.cpu_seconds()
        try:
            one.child.wait(1.5)
            raise server.Failure('the server has ended')
        except subprocess.TimeoutExpired:
            pass
        used = one.cpu_seconds() - before
        assert used < 0.75, f'{used} s of processor time in 1.5 s'
        ip('link', 'set', DEVICE, 'up')
        while b'MSG a 1 5\r\nhello' not in received:
            received += client.recv(4096)
    assert one.stop() == 0, one.log


def test_pages_are_served_by_every_worker():
    one = PortServer('tap', '--workers', '3')

    def shares():
        return [share for share in one.metrics('relay_connections_total') if share > 0]

    server.wait_for('pages from each of three workers', lambda: len(shares()) == 3)
    assert one.stop() == 0, one.log


def test_address_conflict_is_logged_and_counted():
    one = PortServer()
    stranger = bytes.fromhex('020000000009')
    claim = (b'\xff' * 6 + stranger + struct.pack('>HHHBBH', 0x0806, 1, 0x0800, 6, 4, 2) +
             stranger + socket.inet_aton(OURS) + b'\xff' * 6 + socket.inet_aton(OURS))
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
        wire.bind((DEVICE, 0))
        for _ in range(3):
            wire.send(claim)
        one.logs(r'\[WRN\].*another host, 02:00:00:00:00:09, claims our address ' + OURS)
    assert one.metrics('net_arp_conflicts_total') == [3], one.metrics('net_arp_conflicts_total')
    assert one.stop() == 0, one.log
    assert one.log.count('claims our address') == 1, one.log


def test_frames_lost_by_the_device_are_logged_and_counted():
    one = PortServer()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as flood:
        one.child.send_signal(signal.SIGSTOP)
        for _ in range(12_000):
            flood.sendto(b'x', (OURS, 9))
        one.child.send_signal(signal.SIGCONT)
    one.logs(r'\[WRN\].*' + DEVICE + r' lost \d+ frames: \d+ missed')
    assert one.metrics('port_missed_total')[0] > 0
    drops = collections.Counter()
    for worker in one.json_of('/workerz')['workers']:
        drops.update(worker['drops'])
    assert drops['frame.receive_queue_full'] > 0, drops
    assert one.stop() == 0, one.log


if __name__ == '__main__':
    if not server.is_privileged() or not os.path.exists('/dev/net/tun'):
        print('important: a TAP device needs root')
        sys.exit(77)
    sys.exit(server.run(dict(globals()), sys.argv[1:]))
