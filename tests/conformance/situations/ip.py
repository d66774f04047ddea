"""Fragments, options, tags, echo requests and ICMP errors."""

import random
import struct

from tests.conformance.packets import TCP, UDP
from tests.conformance.situation import situation
from tests.harness import expect

PRIORITY_TAG = b'\x81\0\x60\0'


@situation([(0, 1, 2), (2, 1, 0), (0, 2, 2, 1)])
def fragments_in_the_order(net, order):
    peer = net.client()
    segment = peer.segment('PA', b'PUB nothing 1300\r\n' + bytes(1300) + b'\r\nPING\r\n')
    pieces = net.family.fragments(peer.host, TCP, segment, 512)
    for number in order:
        net.wire.send(pieces[number])
    peer.read(b'PONG\r\n')


@situation(['options', 'padding', 'a priority tag'])
def segment_with(net, what):  # RFC 1122 3.2.1.8, RFC 8200 4.2, IEEE 802.1Q 9.6
    peer = net.client()
    segment = peer.segment('PA', b'PING\r\n')
    if what != 'options':
        packet = net.family.packet(peer.host, TCP, segment) + b'\xaa' * 9 * (what == 'padding')
    elif net.family.is_v6:
        packet = net.family.packet(peer.host, 60, b'\6\0\1\4\0\0\0\0' + segment)
    else:
        packet = net.family.packet(peer.host, TCP, segment, options=b'\1\1\1\0')
    net.wire.send(packet, tag=PRIORITY_TAG * (what == 'a priority tag'))
    peer.read(b'PONG\r\n')


@situation([56, 1400, 3000, 65000])
def echo_of_bytes(net, size):
    family, host = net.family, net.wire.new_host()
    request = bytes([128 if family.is_v6 else 8, 0, 0, 0]) + random.randbytes(4 + size)
    summed = family.with_checksum(request, 2, family.icmp, host)
    for packet in (family.fragments(host, family.icmp, summed, 1440) if size > 1400
                   else [family.packet(host, family.icmp, summed)]):
        net.wire.send(packet)
    reply, has_more = b'', True
    while has_more:
        offset, has_more, payload = family.parse_fragment(net.wire.other(host))
        expect(offset, len(reply))
        reply += payload
    wanted = bytes([129 if family.is_v6 else 0]) + request[1:]
    assert reply == family.with_checksum(wanted, 2, family.icmp, host), 'the reply differs'


@situation(['UDP', 'an unknown protocol'])
def error_answers(net, what):  # RFC 1122 3.2.2.1, RFC 8200 4
    family, host = net.family, net.wire.new_host()
    datagram = family.with_checksum(struct.pack('!4H', 9, 33434, 8, 0), 6, UDP, host)
    net.wire.send(family.packet(host, UDP if what == 'UDP' else 253, datagram))
    of_ipv4, of_ipv6 = ((3, 3), (1, 4)) if what == 'UDP' else ((3, 2), (4, 1))
    expect(tuple(net.wire.other(host)[family.header_bytes:][:2]),
           of_ipv6 if family.is_v6 else of_ipv4)
