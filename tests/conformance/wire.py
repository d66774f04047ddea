"""The test's end of the Ethernet link, on a raw socket."""

import collections
import itertools
import queue
import socket
import struct
import threading

from tests.conformance.packets import ICMPV6, PEER_HOST, ROUTE_HOST, TCP, Segment
from tests.harness import cleanup, wait_for

PEER_MAC, OTHER_MAC, BROADCAST = b'\2\0\0\0\0\3', b'\2\0\0\0\0\4', b'\xff' * 6
ALL_NODES = socket.inet_pton(socket.AF_INET6, 'ff02::1')
SERVER_GROUP = socket.inet_pton(socket.AF_INET6, 'ff02::1:ff00:2')
ETH_P_ALL, ETH_P_ARP, SO_RCVBUFFORCE = 3, 0x806, 33
SOLICITATION, ADVERTISEMENT = 135, 136


def take(waiting, seconds):
    """Returns the next item of a queue, or None."""
    try:
        return waiting.get(timeout=max(seconds, 0))
    except queue.Empty:
        return None


class Wire:
    """Answers ARP and neighbour discovery for all hosts from PEER_HOST on, and sorts the server's
    packets by their destination. A thread reads until the end of the test."""

    def __init__(self, device, family):
        self.family, self.server_mac, self.macs = family, None, {}
        self.socket = cleanup.enter_context(
            socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
        self.socket.bind((device, 0))
        self.segments = {}  # a queue for each connection, by our address and both ports
        self.others = collections.defaultdict(queue.SimpleQueue)  # other packets, by our address
        self.awaiting_dial = collections.deque()  # queues that want the server's next connection
        self.ports, self.hosts = itertools.count(10000), itertools.count()
        self.is_open = True
        reader = threading.Thread(target=self.read, daemon=True)
        reader.start()
        cleanup.callback(self.close, reader)
        wait_for("the server's Ethernet address",
                 lambda: self.server_mac or self.ask(family.address(PEER_HOST)), pause=0.1)

    def close(self, reader):
        self.is_open = False
        wait_for('the end of the reader',  # which needs a frame to wake up
                 lambda: self.ask(self.family.address(PEER_HOST)) or not reader.is_alive())

    def send(self, packet, kind=None, to=None, mac=PEER_MAC, tag=b''):
        header = (to or self.server_mac) + mac + tag
        self.socket.send(header + struct.pack('!H', kind or self.family.ether_type) + packet)

    def arp(self, operation, sender, target, mac=PEER_MAC, to=BROADCAST):
        fixed = struct.pack('!HHBBH', 1, 0x800, 6, 4, operation)
        self.send(fixed + mac + sender + bytes(6) + target, ETH_P_ARP, to, mac)

    def discovery(self, kind, flags, target, source, destination, mac=PEER_MAC):
        body = bytes([kind, 0, 0, 0, flags, 0, 0, 0]) + target
        if any(source):
            body += bytes([1 if kind == SOLICITATION else 2, 1]) + mac
        body = self.family.with_checksum(body, 2, ICMPV6, source, destination)
        to = b'\x33\x33' + destination[-4:] if destination[0] == 0xFF else None
        self.send(self.family.packet(source, ICMPV6, body, destination), to=to, mac=mac)

    def ask(self, source, mac=PEER_MAC):
        """Asks for the server's address."""
        if self.family.is_v6:
            self.discovery(SOLICITATION, 0, self.family.server, source, SERVER_GROUP, mac)
        else:
            self.arp(1, source, self.family.server, mac)

    def announce(self, host, mac):
        if self.family.is_v6:
            self.discovery(ADVERTISEMENT, 0x20, host, host, ALL_NODES, mac)
        else:
            self.arp(1, host, host, mac)

    def read(self):
        while self.is_open:
            frame, origin = self.socket.recvfrom(1 << 16)
            kind, packet = int.from_bytes(frame[12:14], 'big'), frame[14:]
            if origin[2] == socket.PACKET_OUTGOING:
                continue
            if kind == ETH_P_ARP and not self.family.is_v6:
                self.on_neighbour(frame[6:12], packet[7] == 1, packet[14:18], packet[24:28], packet)
            elif kind == self.family.ether_type:
                self.on_packet(packet, frame[:6], frame[6:12])

    def on_neighbour(self, mac, is_question, sender, target, packet):
        self.server_mac = mac
        own_mac = self.macs.get(target, PEER_MAC)
        if not is_question:
            self.others[target].put(packet)
        elif target[-1] >= PEER_HOST and target[:3] == self.family.server[:3]:
            if self.family.is_v6:
                self.discovery(ADVERTISEMENT, 0x60, target, target, sender, own_mac)
            else:
                self.arp(2, target, sender, own_mac, mac)

    def on_packet(self, packet, to, mac):
        packet, protocol, source, ours = self.family.parse(packet)
        body = packet[self.family.header_bytes:]
        if protocol == ICMPV6 and body[0] in (SOLICITATION, ADVERTISEMENT):
            is_question = body[0] == SOLICITATION
            self.on_neighbour(mac, is_question, source, body[8:24] if is_question else ours, packet)
        elif protocol == TCP:
            self.on_segment(ours, Segment.parse(body, packet, to))
        else:
            self.others[ours].put(packet)

    def on_segment(self, ours, segment):
        key = ours, segment.destination_port, segment.source_port
        if key not in self.segments and segment.flags == 'S' and ours[-1] == ROUTE_HOST:
            # A dial that no situation awaits is ignored with its retransmissions.
            self.segments[key] = self.awaiting_dial.popleft() if self.awaiting_dial else None
        if waiting := self.segments.get(key):
            waiting.put(segment)

    def new_host(self):
        """An address about which the server knows nothing, unless 240 were taken before."""
        return self.family.address(10 + next(self.hosts) % 240)

    def other(self, host, seconds=1):
        """Returns the next packet for that address that is no TCP segment."""
        packet = take(self.others[host], seconds)
        assert packet, 'no answer came'
        return packet
