"""A TCP peer that sends whatever a situation asks for."""

import queue
import random
import struct
import time

from tests.conformance.packets import FLAG_LETTERS, PEER_HOST, ROUTE_HOST, ROUTER_HOST, TCP, option
from tests.conformance.wire import take
from tests.harness import PATIENCE

PORT, CLOSED_PORT = 4222, 4223
TRIP = 0.15  # the round trip that a peer pretends to have, in seconds
MSS = 1000


def distance(number, origin):
    return (number - origin + (1 << 31)) % (1 << 32) - (1 << 31)


class Peer:
    """One connection. `seq` is our next number and `ack` the server's, both relative to the SYNs.

    `publish(subject, payload)` sends a message through another client."""

    def __init__(self, wire, publish, host=None, port=PORT, mss=MSS, sack=True, stamps=False,
                 scale=None, window=60000, first=None):
        self.wire, self.family, self.publish = wire, wire.family, publish
        self.host = host or self.family.address(PEER_HOST)
        self.port, self.server_port = next(wire.ports), port
        self.first, self.server_first = first or random.randrange(1 << 32), 0
        self.seq = self.ack = self.shift = self.server_window = self.echo = 0
        self.window, self.stamps, self.clock = window, stamps, random.randrange(1 << 30)
        self.offer = ((option(2, struct.pack('!H', mss)) if mss else b'') +
                      (option(4) if sack else b'') +
                      (b'' if scale is None else option(3, bytes([scale]))))
        self.waiting = wire.segments[self.host, self.port, port] = queue.SimpleQueue()
        self.log = []

    def stamp(self):
        return (self.clock + int(time.monotonic() * 1000)) % (1 << 32)

    def segment(self, flags, data=b'', seq=None, ack=None, window=None, sack=(), options=b'',
                stamp=None, reserved=0):
        """Without `seq`, the segment continues our stream. `stamp=False` omits timestamps."""
        if seq is None:
            seq, self.seq = self.seq, self.seq + len(data) + ('S' in flags) + ('F' in flags)
        ack = self.ack if ack is None else ack
        if self.stamps and stamp is not False:
            stamps = struct.pack('!II', (stamp or self.stamp()) % (1 << 32), self.echo)
            options = b'\1\1' + option(8, stamps) + options
        if sack:
            edges = [(self.server_first + edge) % (1 << 32) for block in sack for edge in block]
            options += b'\1\1' + option(5, struct.pack(f'!{len(edges)}I', *edges))
        options += bytes(-len(options) % 4)
        self.log.append(f'{time.monotonic() % 100:.3f} peer   '
                        f'<{flags} {seq}+{len(data)} ack {ack} {sack or ""}>')
        header = struct.pack(
            '!HHIIBBHHH', self.port, self.server_port, (self.first + seq) % (1 << 32),
            (self.server_first + ack) % (1 << 32) if 'A' in flags else 0,
            (5 + len(options) // 4) << 4 | reserved,
            sum(1 << FLAG_LETTERS.index(each) for each in flags),
            self.window if window is None else window, 0, 0)
        return self.family.with_checksum(header + options + data, 16, TCP, self.host)

    def send(self, *words, **fields):
        self.wire.send(self.family.packet(self.host, TCP, self.segment(*words, **fields)))

    def receive(self, seconds):
        """Returns the server's next segment, or None."""
        one = take(self.waiting, seconds)
        if one is None:
            return None
        if 'S' in one.flags:
            self.server_first, self.shift = one.seq, one.options.get(3, b'\0')[0]
        one.seq, one.ack = distance(one.seq, self.server_first), distance(one.ack, self.first)
        one.sack = [tuple(distance(edge, self.first) for edge in block)
                    for block in struct.iter_unpack('!II', one.options.get(5, b''))]
        self.server_window = one.window << (0 if 'S' in one.flags else self.shift)
        self.echo = one.stamps[0] if one.stamps else self.echo
        self.log.append(f'{one.at % 100:.3f} server {one}')
        return one

    def hear(self, seconds=TRIP):
        """Returns all segments of that time."""
        end = time.monotonic() + seconds
        return list(iter(lambda: self.receive(end - time.monotonic()), None))

    def until(self, condition, seconds=2):
        end = time.monotonic() + seconds
        while one := self.receive(end - time.monotonic()):
            if condition(one):
                return one
        raise AssertionError('the expected segment did not come')

    def next(self, seconds=2):
        return self.until(lambda one: True, seconds)

    def bare_acks(self):
        """The acknowledgement numbers of one round trip, without data and window probes."""
        return [one.ack for one in self.hear()
                if one.flags == 'A' and not one.data and one.seq >= self.ack]

    def flight(self):
        """The data that comes in one round trip, counted from its first segment."""
        return [self.until(lambda one: one.data)] + [one for one in self.hear() if one.data]

    def read(self, ending, pause=0):
        """Acknowledges data in order until it has that ending, and returns it."""
        text = b''
        while not text.endswith(ending):
            one = self.until(lambda one: one.seq <= self.ack < one.seq + len(one.data))
            text, self.ack = text + one.data[self.ack - one.seq:], one.end
            time.sleep(pause)
            self.send('A')
        return text

    def syn(self, flags='S', extra=b'', **fields):
        self.seq = 0
        self.send(flags, options=self.offer + extra, **fields)
        answer = self.next()
        assert answer.flags.startswith('SA'), answer
        self.seq, self.ack = answer.ack, 1
        return answer

    def open(self):
        """Connects and reads the INFO."""
        self.syn()
        time.sleep(TRIP)
        self.send('A')
        self.read(b'\r\n', TRIP)
        return self

    def await_dial(self):
        """Becomes the peer of the next route that the server dials. Returns the server's SYN."""
        self.wire.awaiting_dial.append(self.waiting)
        syn = self.next(PATIENCE)
        self.host, self.ack = self.family.address(ROUTE_HOST), 1
        self.port, self.server_port = syn.destination_port, syn.source_port
        return syn

    def ping(self):
        """Returns what the server has sent up to its PONG."""
        self.send('PA', b'PING\r\n')
        return self.read(b'PONG\r\n')

    def is_known(self):
        """Whether the server still has the connection: it then acknowledges an old byte."""
        self.hear(0)
        self.send('A', b'x', seq=self.seq - 3)
        return 'R' not in self.next().flags

    def subscribe(self):
        self.send('PA', b'SUB s%d 1\r\n' % self.port)
        self.read(b'+OK\r\n', TRIP)
        return self

    def cause_output(self, size):
        """Makes the server write so many bytes. Returns the number of the first."""
        length = next(length for length in range(size - 30, size)
                      if length + len(f'MSG s{self.port} 1 {length}\r\n\r\n') == size)
        self.publish(f's{self.port}', b'x' * length)
        return self.ack

    def icmp(self, kind, code, rest, packet):
        """A router reports an error about a packet of the server."""
        family, router = self.family, self.family.address(ROUTER_HOST)
        message = struct.pack('!BBHI', kind, code, 0, rest) + packet[:500]
        self.wire.send(family.packet(router, family.icmp,
                                     family.with_checksum(message, 2, family.icmp, router)))

    def too_big(self, mtu, packet):
        self.icmp(*((2, 0) if self.family.is_v6 else (3, 4)), mtu, packet)
