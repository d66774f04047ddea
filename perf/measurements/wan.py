# mypy: allow-untyped-calls
"""Goodput of Wirebird's own TCP over long paths, beside nats-server on Linux's CUBIC.

    far client -- cable -- bridge -- near client, and nats-server or Wirebird's TAP device

The cable (tests/sim/cable.cc) delays, loses and queues packets, with the same seeds for each
server. It needs root. The exit code is 1 if Wirebird reaches less than 0.8 of nats-server's rate.
"""

import collections
import functools
import os
import select
import socket
import subprocess
import time

from common import go_threads, processes, servers
from common.namespaces import Namespace
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.servers import Server
from common.tables import Output
from comparison import paths

MEGABIT = 125_000  # bytes
MESSAGE = b'PUB bulk 16384\r\n' + 16384 * b'x' + b'\r\n'
AHEAD_BYTES_MAX = 8_000_000  # below every limit for slow consumers
SUBNET = paths.SERVER_IP.rpartition('.')[0]
UPLOAD = '100 ms, upload'
USUAL = {'delay': 10_000, 'bytes_per_second': 100 * MEGABIT, 'queue': 1_000_000}
CABLES = {  # in microseconds for one direction, thousandths and bytes
    '20 ms, 1 % loss': USUAL | {'loss': 10},
    '20 ms, 0.5 % reordered': USUAL | {'late': 5, 'late_by': 3000},
    UPLOAD: {'delay': 50_000, 'bytes_per_second': 200 * MEGABIT, 'queue': 4_000_000},
    '50 ms, 50 Mbit/s, 64 KiB queue':
        {'delay': 25_000, 'bytes_per_second': 50 * MEGABIT, 'queue': 65_536},
}


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--cable', 'tests/sim/cable')
    parser.rounds()
    parser.number('--seconds', 8.0, 0.5, 'of each run')
    parser.rows(CABLES)


class Network:
    def __init__(self, cable: str, settings: dict[str, int]) -> None:
        self.middle = Namespace()
        self.hosts: list[Namespace] = []
        self.middle.run('ip link add name switch up type bridge')
        self.middle.connect('left', self.middle, 'right')
        self.far = self.add_host('far', f'{SUBNET}.10')
        self.near = self.add_host('near', f'{SUBNET}.20')
        self.bridge('right', 'near')
        words = [f'{key}={value}' for key, value in settings.items()]
        with self.middle.entered():
            processes.Background(cable, 'far', 'left', *words, stdout=subprocess.DEVNULL)

    def add_host(self, device: str, address: str) -> Namespace:
        self.hosts.append(host := Namespace())
        self.middle.connect(device, host, 'eth0')
        # Only the first namespace of a machine may change the default, so a route selects CUBIC.
        host.run(f'ip address add {address}/24 dev eth0 noprefixroute',
                 f'ip route add {SUBNET}.0/24 dev eth0 congctl cubic',
                 'sysctl -qw net.ipv4.tcp_no_metrics_save=1')
        return host

    def bridge(self, *devices: str) -> None:
        self.middle.run(*(f'ip link set {device} master switch up' for device in devices))

    def start(self, program: str, uses_sockets: bool) -> Server:
        side = self.add_host('server', paths.SERVER_IP) if uses_sockets else self.middle
        with side.entered():
            flags = () if uses_sockets else paths.Tap.server_flags
            server = Server(program, *flags, host=paths.SERVER_IP, wait=None)
            if not uses_sockets:
                paths.wait_for_tap(server)
        self.bridge('server' if uses_sockets else paths.TAP_DEVICE)
        with self.near.entered():
            servers.wait_for_greeting(server)
        return server

    def require_cubic(self) -> None:
        lines = [line for host in self.hosts for line in host.run('ss -tinH').splitlines()]
        if any('rto:' in line and 'cubic' not in line.split() for line in lines):
            raise Failure('a connection does not use CUBIC')


def transfer(publisher: socket.socket, subscriber: socket.socket, seconds: float) -> int:
    """Returns the bytes that arrive in this time."""
    received, sent, buffer, end = 0, 0, bytearray(1 << 20), time.monotonic() + seconds
    while time.monotonic() < end:
        writers = [publisher] if sent - received < AHEAD_BYTES_MAX else []
        readable, writable, _ = select.select([subscriber], writers, [], 0.05)
        if readable:
            if not (count := subscriber.recv_into(buffer)):
                raise Failure('the server has closed the subscriber')
            received += count
        if writable:
            sent += publisher.send(MESSAGE[sent % len(MESSAGE):])
    return received


@processes.scope()
def goodput(name: str, seeds: collections.Counter[str], options: Options, program: str) -> Figures:
    column = program + os.environ.get(go_threads.VARIABLE, '')
    seeds[column] += 1
    network = Network(options.path_of('cable'), CABLES[name] | {'seed': seeds[column]})
    server = network.start(program, uses_sockets=program == options.peer())
    source, sink = (network.far, network.near) if name == UPLOAD else (network.near, network.far)
    with source.entered():
        publisher = server.client()
    with sink.entered():
        subscriber = server.client().subscribe('bulk', 1)
    received = transfer(publisher.socket, subscriber.socket, options.seconds)
    network.require_cubic()
    return {Metric(name, 'Mbit/s', peer_target=0.8, more_is_better=True):
            received / MEGABIT / options.seconds}


def measure(options: Options) -> Output:
    yield side_by_side(options, [functools.partial(goodput, name, collections.Counter())
                                 for name in options.select(CABLES, brief=['loss'])])
