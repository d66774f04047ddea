"""One server with its network. Both transports get the same one:

    peers --- TUN --- relay --- TUN --- router, partners --- TAP device or veth --- server

The TUN devices have no offloads, so the relay delays and drops packets of at most 1,500 bytes.
"""

import asyncio
import collections
import contextlib
import fcntl
import functools
import ipaddress
import itertools
import os
import struct

from tests.harness import WIREBIRD, Server, certificates, cleanup, folder, newest
from tests.net.addresses_test import Network, shell

PORTS = {'client': 4222, 'websocket': 8080, 'mqtt': 1883, 'route': 6222, 'leaf': 7422}
TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
PEER_ADDRESS = {('-4', 'up'): slice(12, 16), ('-4', 'down'): slice(16, 20),
                ('-6', 'up'): slice(8, 24), ('-6', 'down'): slice(24, 40)}
# Linux hosts get the usual congestion control, whatever this machine prefers.
CUBIC = 'congctl cubic'
# The peers of all sites may share one lwIP, so their addresses differ.
site_numbers = itertools.cycle(range(256))


def new_network():
    network = Network()
    cleanup.callback(os.close, network.own)
    cleanup.callback(os.close, network.outer)
    return network


class Line:
    """The path of one peer. It keeps the order of packets when its round trip changes."""

    def __init__(self, round_trip):
        self.round_trip, self.outage = round_trip, ''
        self.queues = {'down': collections.deque(), 'up': collections.deque()}

    def carry(self, direction, packet, outlet):
        if self.outage in (direction, 'both'):
            return
        loop, queue = asyncio.get_running_loop(), self.queues[direction]
        queue.append((loop.time() + self.round_trip / 2, packet))
        if len(queue) == 1:
            loop.call_at(queue[0][0], self.deliver, queue, outlet)

    def deliver(self, queue, outlet):
        loop = asyncio.get_running_loop()
        now = max(loop.time(), queue[0][0])
        while queue and queue[0][0] <= now:
            outlet(queue.popleft()[1])
        if queue:
            loop.call_at(queue[0][0], self.deliver, queue, outlet)


class Site:
    """`transport` is 'sockets' or 'tap'. `lines` has the Line of each script, by its number."""

    def __init__(self, story, transport):
        self.story, self.transport, self.server = story, transport, None
        self.number = next(site_numbers)
        self.family, self.prefix = ('-6', 64) if story.is_ipv6 else ('-4', 24)
        self.address, self.gateway = self.host(0, 2), self.host(0, 1)
        self.lines = {each.number: Line(each.round_trip) for each in story.scripts}
        self.by_address = {ipaddress.ip_address(self.host(number)).packed: line
                           for number, line in self.lines.items()}
        self.router, self.outlets = new_network(), {}
        self.attach(self.router, 'down', 'up')

    def host(self, number, last=2):
        """An address in the network of a script. Network 0 is that of the server."""
        if self.story.is_ipv6:
            return f'fd00:{self.number}:{number}::{last}'
        return f'10.{self.number}.{number}.{last}'

    def endpoint(self, number, port):
        host = self.host(number)
        return f'[{host}]:{port}' if self.story.is_ipv6 else f'{host}:{port}'

    def attach(self, network, sends, receives):
        """Makes the lines the default route of a network. The other arguments are directions."""
        with network:
            device = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
            cleanup.callback(os.close, device)
            fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', b'line', TUN_WITHOUT_HEADER))
            shell('cd /proc/sys/net; echo 1 >ipv4/ip_forward; echo 1 >ipv6/conf/all/forwarding\n'
                  'ip link set line up txqueuelen 20000\n'
                  f'ip {self.family} route add default dev line {CUBIC}')
        self.outlets[receives] = functools.partial(os.write, device)
        asyncio.get_running_loop().add_reader(device, self.read, device, sends)

    def read(self, device, direction):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.relay(direction, os.read(device, 2000))

    def relay(self, direction, packet):
        if line := self.by_address.get(packet[PEER_ADDRESS[self.family, direction]]):
            line.carry(direction, packet, self.outlets[direction])

    def urls(self, kind):
        return [f'"nats://{self.endpoint(each.number, PORTS[kind])}"'
                for each in self.story.scripts if each.kind == 'dialled ' + kind]

    def config(self):
        """No handshake times out, and no link ends for lack of PONGs: TCP alone decides."""
        def listen(kind):
            return f'listen: "{self.endpoint(0, PORTS[kind])}"'

        patient = 'authorization { timeout: 60 }'
        deadline = f'write_deadline: "{self.story.write_deadline}s"'
        remotes = ', '.join(f'{{ url: {url}, first_info_timeout: "60s", '
                            'ignore_discovered_servers: true }'
                            for url in self.urls('leaf'))
        text = (f'server_name: compared\n{listen("client")}\n{patient}\n{deadline}\nping_max: 100\n'
                f'{certificates.block()}allow_non_tls: true\n'
                f'websocket {{ {listen("websocket")}, no_tls: true, handshake_timeout: "60s" }}\n'
                f'leafnodes {{ {listen("leaf")}, {patient}, {deadline}, remotes: [{remotes}] }}\n')
        if self.story.has_mqtt:
            return text + (f'mqtt {{ {listen("mqtt")}, {patient}, js_api_timeout: "60s" }}\n'
                           f'jetstream {{ store_dir: "{folder()}" }}\n'
                           f'jetstream_engine: "{newest()}"\n')
        return text + (f'cluster {{ name: c, {listen("route")}, {patient}, {deadline}\n'
                       f'routes: [{", ".join(self.urls("route"))}] }}\n')

    def boot(self):
        """Connects a new host to the router, and starts the server on it."""
        own, flags = f'{self.address}/{self.prefix}', ['--idle', 'sleep']
        if self.transport == 'tap':
            host, device = self.router, 'ip tuntap add wire mode tap multi_queue'
            flags += ['--nic', 'tap:wire' + ('' if self.story.has_offloads else ',no_offloads'),
                      '--ip', own, '--gateway', self.gateway, '--no-huge', '--cores', 'any']
        else:
            host = new_network()
            device = f'ip link add wire type veth peer name wire netns {host.path}'
        with self.router:
            shell(f'{device}; ip address add {self.gateway}/{self.prefix} dev wire\n'
                  'ip link set wire up')
        with host:
            if self.transport == 'sockets':
                # Otherwise the history of a socket would decide how much of its 128 KiB it takes.
                shell('echo 4096 1048576 4194304 >/proc/sys/net/ipv4/tcp_wmem\n'
                      f'ip address add {own} dev wire; ip link set wire up\n'
                      f'ip {self.family} route add default via {self.gateway} {CUBIC}')
            self.server = Server(WIREBIRD, *flags, config=self.config(), workers=self.story.workers,
                                 wait=None, listen=False, port=PORTS['client'], http_port=8222)

    def set_outage(self, direction):
        for line in self.lines.values():
            line.outage = direction

    def crash(self):
        """The whole host fails, so no kernel says goodbye for the server."""
        self.set_outage('both')
        self.server.kill()
        with self.router:
            shell('ip link delete wire')
