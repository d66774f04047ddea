"""The receive windows that Linux publishers get at any distance and MTU. Needs root.

    distant client --- delay line --- router, local clients (this namespace) --- TAP device

The delay line always takes ROUND_TRIP, and the server's clock is slowed until that time looks like
the round trip under test. The device has no offloads, so the windows are those of a NIC.
"""

import collections
import contextlib
import fcntl
import mmap
import os
import select
import socket
import struct
import threading
import time

from tests.harness import WIREBIRD, Server, connect, folder, main, wait_for
from tests.net.addresses_test import Network, shell
from tests.nics.bench import IPV4, OUR_IPV4, prepare_wire

ROUND_TRIP = 0.04
KIB = 1024
TUNSETIFF, TUNSETOFFLOAD, TUN_WITH_VIRTIO_HEADER, CHECKSUMS_AND_TSO = (0x400454CA, 0x400454D0,
                                                                       0x5001, 3)
MESSAGES = (b'PUB load 8176\r\n' + b'x' * 8176 + b'\r\n') * 4


class SlowClock:
    """The file that slow_clock.cc reads."""

    def __init__(self, divisor):
        path = folder() / 'clock'
        path.write_bytes(struct.pack('qqq', divisor, 10**15, 2**62))
        with path.open('r+b') as file:
            self.words = memoryview(mmap.mmap(file.fileno(), 0)).cast('q')
        self.environment = os.environ | {
            'SLOW_CLOCK': str(path),
            'LD_PRELOAD': os.path.abspath(os.environ['WIREBIRD_SLOW_CLOCK'])}

    def advance(self, milliseconds):
        self.words[1] += milliseconds * 10**6

    def run_at_full_speed(self):
        self.words[2] = time.monotonic_ns()


class DelayLine(threading.Thread):
    """Two TUN devices that join this namespace to `far`."""

    def __init__(self, far):
        super().__init__()
        self.round_trip, self.is_over = ROUND_TRIP, False
        self.ends = [self.open_end('10.228.0.1', '10.228.0.2')]
        with far:
            self.ends.append(self.open_end('10.228.0.2', '10.228.0.1'))
            shell('ip route add default dev path')

    @staticmethod
    def open_end(ours, theirs):
        end = os.open('/dev/net/tun', os.O_RDWR)
        fcntl.ioctl(end, TUNSETIFF, struct.pack('16sH22x', b'path', TUN_WITH_VIRTIO_HEADER))
        fcntl.ioctl(end, TUNSETOFFLOAD, CHECKSUMS_AND_TSO)
        shell(f'ip address add {ours} peer {theirs} dev path; ip link set path up txqueuelen 10000')
        return end

    def run(self):
        packets = collections.deque()
        while not self.is_over:
            timeout = max(0, packets[0][0] - time.monotonic()) if packets else 0.05
            for end in select.select(self.ends, [], [], timeout)[0]:
                packets.append((time.monotonic() + self.round_trip / 2, sum(self.ends) - end,
                                os.read(end, 70_000)))
            while packets and packets[0][0] <= time.monotonic():
                os.write(*packets.popleft()[1:])

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        self.join()
        for end in self.ends:
            os.close(end)


def start(mtu=1500, **how):
    prepare_wire(mtu, 'multi_queue')
    return Server(WIREBIRD, '--nic', f'tap:wire,no_offloads,mtu={mtu}', '--ip', f'{IPV4}/24',
                  '--gateway', OUR_IPV4, '--no-huge', '--cores', 'any', workers=1, wait='ready',
                  listen=False, host=IPV4, port=4222, **how)


def window_of(client):
    info = client.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256)
    return struct.unpack_from('I', info, 228)[0]  # tcpi_snd_wnd


@contextlib.contextmanager
def zones(round_trip_us, timestamps=1):
    """Yields a distant and a local client, the clock and the delay line."""
    clock = SlowClock(round(ROUND_TRIP * 1e6 / round_trip_us))
    with start(env=clock.environment) as server, contextlib.ExitStack() as before_stop:
        before_stop.callback(clock.run_at_full_speed)
        far = Network()
        shell('echo 1 >/proc/sys/net/ipv4/ip_forward')
        with DelayLine(far) as line:
            with far:
                shell(f'cd /proc/sys/net/ipv4; echo {timestamps} >tcp_timestamps\n'
                      'echo reno >tcp_congestion_control; echo 4096 8000000 8000000 >tcp_wmem')
                distant = server.client()
            # Several ACKs for one reply bring round trips from timestamps, in whole milliseconds.
            distant.command('SUB echo 1\r\n')
            for _ in range(4):
                distant.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
                distant.command('PUB echo 7000\r\n' + 'x' * 7000 + '\r\n')
            yield distant, server.client(), clock, line


def publish_until(window, distant, local, quiet=None):
    """The local client publishes a part of what the distant one does."""
    def has_window():
        for _ in range(8):
            if window_of(distant) >= window:
                return True
            distant.send(MESSAGES * 4)
            local.send(MESSAGES)
        if quiet:
            quiet.command('')
        return False

    wait_for(f'a window of {window // KIB} KiB', has_window)


def outlast_replies(clock, *publishers):
    """The client that has awaited replies counts as a quiet one for another 250 ms."""
    for _ in range(5):
        for each in publishers:
            each.command(MESSAGES * 8)
        clock.advance(60)


def test_a_distant_window_outgrows_the_credit():
    for round_trip_us, timestamps in (200, 1), (600, 1), (600, 0), (4000, 1), (20_000, 0):
        with zones(round_trip_us, timestamps) as (distant, local, clock, _):
            outlast_replies(clock, distant, local)
            publish_until(1024 * KIB, distant, local)


def test_a_distant_window_outgrows_the_credit_beside_a_quiet_client():
    for round_trip_us, timestamps in (200, 0), (600, 1):
        with zones(round_trip_us, timestamps) as (distant, local, _, _):
            quiet = connect((IPV4, 4222))
            for _ in range(10):
                quiet.command('')
            # This credit is 121 KiB. A loaded machine lengthens the path, which limits the window.
            # tests/simulator/scenarios/link_test.cc requires 1,024 KiB in virtual time.
            publish_until(192 * KIB, distant, local, quiet)


def test_the_window_follows_a_path_that_has_become_longer():
    with zones(600) as (distant, local, clock, line):
        outlast_replies(clock, distant, local)
        line.round_trip *= 2.5
        publish_until(2048 * KIB, distant, local)


def test_a_near_publisher_gets_most_of_the_credit():
    with zones(20) as (distant, local, clock, _):
        outlast_replies(clock, distant, local)
        publish_until(384 * KIB, distant, local)


def test_the_smallest_window_has_two_jumbo_segments():
    with start(mtu=9000) as server:
        client = server.client()
        assert 17_000 < window_of(client) < 19_000, window_of(client)
        client.command(MESSAGES * 32)


if __name__ == '__main__':
    main(globals())
