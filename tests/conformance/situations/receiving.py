"""Acknowledgements, reassembly and the receive window."""

import itertools
import random
import time

from tests.conformance.packets import TCP
from tests.conformance.peer import MSS, TRIP
from tests.conformance.situation import situation
from tests.harness import expect


@situation()
def ack_waits_less_than_half_a_second(net):  # RFC 9293 3.8.6.3
    peer = net.in_a_message()
    peer.send('A', b'x')
    peer.until(lambda one: one.ack == peer.seq, 0.5)


@situation([True, False])
def each_segment_behind_a_gap_is_answered(net, sack):  # RFC 5681 4.2
    peer = net.in_a_message(sack=sack)
    for number in (1, 2, 3):
        peer.send('A', bytes(MSS), seq=peer.seq + number * MSS)
        time.sleep(0.02)
    heard = peer.hear()
    expect([one.ack for one in heard], [peer.seq] * 3)
    assert len({one.window for one in heard}) == 1, heard


@situation()
def duplicate_is_reported(net):  # RFC 2883
    peer = net.in_a_message()
    peer.send('A', bytes(100), seq=peer.seq - 100)
    expect(peer.next().sack, [(peer.seq - 100, peer.seq)])


@situation()
def window_edge_does_not_move_back(net):  # RFC 9293 3.8.6, within the rounding of RFC 7323 2.4
    peer, edge = net.in_a_message(scale=7), 0
    for _ in range(30):
        peer.send('A', bytes(77))
        now = peer.until(lambda one: one.ack == peer.seq).ack + peer.server_window
        assert now > edge - (1 << peer.shift), (edge, now)
        edge = max(edge, now)


@situation(list(itertools.combinations(range(50, 500, 50), 2)))
def overlap_with_two_islands(net, piece):  # RFC 2018 4
    peer = net.subscriber()
    payload = random.randbytes(250).hex().encode()
    text, base = b'PUB s%d 500\r\n%s\r\n' % (peer.port, payload), peer.seq
    for begin, end in [(100, 200), (300, 400), piece]:
        peer.send('A', text[begin:end], seq=base + begin)
        blocks = peer.until(lambda one: one.ack == base).sack
    reported = {number - base for block in blocks for number in range(*block)}
    assert reported == {*range(100, 200), *range(300, 400), *range(*piece)}, blocks
    assert any(begin <= base + piece[0] and base + piece[1] <= end
               for begin, end in blocks[:2]), blocks
    for begin, end in [(0, 100), (200, 300), (400, len(text))]:
        peer.send('PA', text[begin:end], seq=base + begin)
    peer.seq += len(text)
    peer.read(payload + b'\r\n')


@situation()
def data_carries_sack_blocks(net):  # RFC 2018 4
    peer = net.subscriber()
    peer.send('A', b'PING\r\n', seq=peer.seq + 100)
    peer.cause_output(200)
    assert peer.until(lambda one: one.data).sack


@situation(['empty', 'with a byte', 'without timestamps'])
def keepalive_is_answered(net, kind):
    peer = net.client(stamps=True)
    peer.send('A', b'\0' * (kind == 'with a byte'), seq=peer.seq - 1,
              stamp=False if kind == 'without timestamps' else None)
    expect(peer.next().ack, peer.seq)
    expect(peer.ping(), b'PONG\r\n')


@situation(['no ACK flag', 'a wrong checksum', 'an impossible ACK'])
def data_is_dropped_with(net, fault):
    peer = net.client()
    segment = peer.segment('P' if fault == 'no ACK flag' else 'PA', b'WHAT\r\n', seq=peer.seq,
                           ack=peer.ack + 999 * (fault == 'an impossible ACK'))
    if fault == 'a wrong checksum':
        segment = segment[:-1] + b'?'
    net.wire.send(net.family.packet(peer.host, TCP, segment))
    expect(peer.ping(), b'PONG\r\n')


@situation()
def data_with_an_old_ack(net):
    peer = net.client()
    peer.send('PA', b'PING\r\n', ack=peer.ack - 20)
    peer.read(b'PONG\r\n')


@situation()
def fin_before_its_data(net):
    peer = net.client()
    peer.send('FA', seq=peer.seq + 6)
    expect(peer.next().ack, peer.seq)
    peer.send('PA', b'PING\r\n')
    peer.until(lambda one: one.ack == peer.seq + 1)


@situation([1 << 31, 1 << 32])
def numbers_wrap_at(net, number):
    peer = net.peer(first=number - 10, stamps=True)
    peer.clock = number - 500 - int(time.monotonic() * 1000)
    peer.open()
    for _ in range(4):
        peer.ping()
        time.sleep(TRIP)
