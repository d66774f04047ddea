"""Long paths between real clients and servers: a cable in namespaces of our own.

    far client -- cable -- bridge -- near client, nats-server, and Wirebird's TAP device

Every kernel on the way uses CUBIC, whatever the machine prefers, and cuts its own segments.
"""

import dataclasses
import subprocess

from comparison import networks

OFFLOADS = [word for name in networks.OFFLOADS for word in (name, 'off')]
TAP = 'wirebird0'
MEGABIT = 125_000  # bytes


@dataclasses.dataclass(frozen=True)
class Row:
    """What one row of the table does to a connection, and what it measures there."""

    name: str
    mode: str  # a mode of wan_load
    cable: dict  # settings of tests/sim/cable.cc: microseconds, 1/1000, bytes
    unit: str = 'Mbit/s'
    bar: float = 0.8  # what Wirebird is to reach of nats-server's figure; latencies: at most

    def is_latency(self):
        return self.unit == 'ms'


USUAL = {'bytes_per_second': 100 * MEGABIT, 'queue': 1_000_000}
ROWS = (
    Row('20 ms, 1 % lost', 'down', USUAL | {'delay': 10_000, 'loss': 10}),
    Row('20 ms, 0.5 % up to 3 ms late', 'down',
        USUAL | {'delay': 10_000, 'late': 5, 'late_by': 3_000}),
    Row('100 ms, upload', 'up',
        {'delay': 50_000, 'bytes_per_second': 200 * MEGABIT, 'queue': 4_000_000}),
    Row('50 ms, 5 ms dark about each second', 'down',
        USUAL | {'delay': 25_000, 'dark_every': 1_000_000, 'dark_for': 5_000}),
    Row('50 ms, 50 Mbit/s, queue of 64 KiB', 'down',
        {'delay': 25_000, 'bytes_per_second': 50 * MEGABIT, 'queue': 65_536}),
    Row('40 ms, 10 Mbit/s, queue of 1 MB', 'down',
        {'delay': 20_000, 'bytes_per_second': 10 * MEGABIT, 'queue': 1_000_000}),
    Row('LAN, queue of 64 KiB', 'down',
        {'delay': 50, 'bytes_per_second': 100 * MEGABIT, 'queue': 65_536}),
    Row('echoes, 50 ms, 1 % lost: 99 %', 'echo', USUAL | {'delay': 25_000, 'loss': 10}, 'ms', 1.2),
    Row('30 kB on a new connection, 30 ms, 2 % lost: 90 %', 'fresh',
        USUAL | {'delay': 15_000, 'loss': 20}, 'ms', 1.2),
)


class Network:
    """The namespaces, for one run of one server."""

    hosts = {'far': 10, 'near': 20, 'nats-server': 3, 'wirebird': 2}

    def __init__(self, ipv6):
        self.ipv6 = ipv6
        self.stem, self.bits = ('fd00:222::', 64) if ipv6 else ('10.222.0.', 24)
        self.addresses = {name: f'{self.stem}{host}' for name, host in self.hosts.items()}
        self.middle = networks.Namespace()
        self.sides = {}
        try:
            self.build()
        except BaseException:
            self.end()
            raise

    def build(self):
        self.middle.run('ip', 'link', 'add', 'bridge', 'type', 'bridge')
        self.middle.run('ip', 'link', 'set', 'bridge', 'up')
        for name in ('far', 'near', 'nats-server'):
            self.attach(name, name[:4] + '_end')
        self.middle.run('ip', 'link', 'add', 'left', 'type', 'veth', 'peer', 'name', 'right')
        for device in ('left', 'right'):
            self.middle.run('ethtool', '-K', device, *OFFLOADS)
            self.middle.run('ip', 'link', 'set', device, 'up')
        for device in ('right', 'near_end', 'nats_end'):
            self.join(device)

    def attach(self, name, device):
        side = self.sides[name] = networks.Namespace()
        self.middle.run('ip', 'link', 'add', 'name', device, 'type', 'veth',
                        'peer', 'name', 'eth0', 'netns', str(side.holder.pid))
        side.run('ip', 'address', 'add', f'{self.addresses[name]}/{self.bits}', 'dev', 'eth0',
                 'noprefixroute', *(['nodad'] if self.ipv6 else []))
        side.run('ip', 'link', 'set', 'eth0', 'up')
        side.run('ethtool', '-K', 'eth0', *OFFLOADS)
        self.middle.run('ip', 'link', 'set', device, 'up')
        self.middle.run('ethtool', '-K', device, *OFFLOADS)
        side.run('sysctl', '-qw', 'net.ipv4.tcp_no_metrics_save=1')
        # Only the first namespace of a machine may choose CUBIC as its default; wan_load checks.
        side.run('ip', 'route', 'add', f'{self.stem}0/{self.bits}', 'dev', 'eth0',
                 'congctl', 'cubic')

    def join(self, device):
        self.middle.run('ip', 'link', 'set', device, 'master', 'bridge', 'up')

    def lay_cable(self, program, settings):
        """Starts the cable towards the far client. returns: its process."""
        words = [f'{name}={value}' for name, value in settings.items()]
        return subprocess.Popen(
            self.middle.command(*networks.DIE_WITH_US, str(program), 'far_end', 'left', *words),
            stderr=subprocess.DEVNULL)

    def end(self):
        for side in (*self.sides.values(), self.middle):
            side.end()


def server_command(name, programs, network):
    """(namespace, words) of a server."""
    if name == 'nats-server':
        return network.sides[name], [str(programs[name]), '-a', network.addresses[name]]
    prefix = f'{network.addresses["wirebird"]}/{network.bits}'
    return network.middle, [str(programs[name]), '--nic', f'tap:{TAP}',
                            '--ip', prefix]
