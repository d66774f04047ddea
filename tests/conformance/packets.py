"""Builds IP packets of either family, and parses the server's TCP segments."""

import dataclasses
import random
import socket
import struct
import time

FLAG_LETTERS = 'FSRPAUEW'
TCP, UDP, IPV6_FRAGMENT, ICMPV6 = 6, 17, 44, 58
KERNEL_HOST, SERVER_HOST, PEER_HOST, ROUTE_HOST, ROUTER_HOST = 1, 2, 3, 4, 9


def checksum(data):
    total = int.from_bytes(data + b'\0' * (len(data) % 2), 'big') % 0xFFFF
    return struct.pack('!H', 0xFFFF - total if total else 0)


def option(kind, body=b''):
    return bytes([kind, len(body) + 2]) + body


class Family:
    """IPv4 or IPv6, with one network in which hosts have numbers. Packets go to the server."""

    def __init__(self, version):
        self.name, self.is_v6 = f'IPv{version}', version == 6
        self.network, self.prefix = ('2001:db8::', 64) if self.is_v6 else ('192.0.2.', 24)
        self.ether_type = 0x86DD if self.is_v6 else 0x0800
        self.icmp, self.header_bytes = (ICMPV6, 40) if self.is_v6 else (1, 20)
        self.server = self.address(SERVER_HOST)

    def text(self, host):
        return f'{self.network}{host}'

    def with_port(self, host, port):
        return f'[{self.text(host)}]:{port}' if self.is_v6 else f'{self.text(host)}:{port}'

    def address(self, host):
        return socket.inet_pton(socket.AF_INET6 if self.is_v6 else socket.AF_INET, self.text(host))

    def with_checksum(self, message, at, protocol, source, destination=None):
        pseudo = source + (destination or self.server) + struct.pack('!HH', protocol, len(message))
        summed = message if protocol == 1 else pseudo + message
        return message[:at] + checksum(summed) + message[at + 2:]

    def packet(self, source, protocol, payload, destination=None, options=b'', fragment=0x4000,
               number=0):
        addresses = source + (destination or self.server)
        if self.is_v6:
            return struct.pack('!IHBB', 6 << 28, len(payload), protocol, 255) + addresses + payload
        header = struct.pack('!BBHHHBBH', 0x45 + len(options) // 4, 0,
                             20 + len(options) + len(payload), number, fragment, 64, protocol, 0)
        header += addresses + options
        return header[:10] + checksum(header) + header[12:] + payload

    def fragments(self, source, protocol, payload, size):
        number = random.randrange(1 << 16)

        def fragment(at):
            piece, more = payload[at:at + size], at + size < len(payload)
            if self.is_v6:
                header = struct.pack('!BBHI', protocol, 0, at | more, number)
                return self.packet(source, IPV6_FRAGMENT, header + piece)
            return self.packet(source, protocol, piece, fragment=at // 8 | more << 13,
                               number=number)

        return [fragment(at) for at in range(0, len(payload), size)]

    def parse(self, packet):
        """Returns the packet without padding, its protocol, its source and its destination."""
        if self.is_v6:
            size = int.from_bytes(packet[4:6], 'big') + 40
            return packet[:size], packet[6], packet[8:24], packet[24:40]
        return packet[:int.from_bytes(packet[2:4], 'big')], packet[9], packet[12:16], packet[16:20]

    def parse_fragment(self, packet):
        """Returns the offset, whether more fragments follow, and the payload of any packet."""
        if not self.is_v6:
            field = int.from_bytes(packet[6:8], 'big')
            return (field & 0x1FFF) * 8, bool(field & 0x2000), packet[20:]
        if packet[6] != IPV6_FRAGMENT:
            return 0, False, packet[40:]
        field = int.from_bytes(packet[42:44], 'big')
        return field & ~7, bool(field & 1), packet[48:]


IPV4, IPV6 = Family(4), Family(6)


@dataclasses.dataclass
class Segment:
    """A segment of the server. A Peer makes its numbers relative to the two SYNs."""

    source_port: int
    destination_port: int
    flags: str
    seq: int
    ack: int
    window: int
    options: dict
    data: bytes
    packet: bytes
    mac: bytes  # the frame's destination
    at: float = dataclasses.field(default_factory=time.monotonic)
    sack: list = ()

    @classmethod
    def parse(cls, tcp, packet, mac):
        *ports, seq, ack, words, bits, window = struct.unpack('!HHIIBBH', tcp[:16])
        header_bytes = words // 16 * 4
        rest, options = tcp[20:header_bytes], {}
        while rest and rest[0]:
            size = 1 if rest[0] == 1 else rest[1]
            options[rest[0]], rest = rest[2:size], rest[size:]
        flags = ''.join(letter for i, letter in enumerate(FLAG_LETTERS) if bits >> i & 1)
        return cls(*ports, flags, seq, ack, window, options, tcp[header_bytes:], packet, mac)

    @property
    def end(self):
        return self.seq + len(self.data) + ('S' in self.flags) + ('F' in self.flags)

    @property
    def stamps(self):
        return struct.unpack('!II', self.options[8]) if 8 in self.options else None

    def __repr__(self):
        return (f'<{self.flags} {self.seq}+{len(self.data)} ack {self.ack} win {self.window} '
                f'{self.sack or ""}>')


def size_of(segments):
    return sum(len(one.data) for one in segments)
