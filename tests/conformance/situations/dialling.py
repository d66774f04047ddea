"""Active opens: the server dials a route, and sends its CONNECT first.

A dial ends after a second, so only tests/tcp/scripts can show how a SYN is retransmitted."""

import struct
import time

from tests.conformance.packets import option, size_of
from tests.conformance.peer import TRIP
from tests.conformance.situation import situation
from tests.harness import expect


def dialled(net, **offer):
    """Returns a peer whose server is in SYN-SENT, and the SYN."""
    peer = net.peer(**offer)
    return peer, peer.await_dial()


def accept(peer, **fields):
    """Sends the SYN-ACK. Returns the server's answer."""
    peer.seq = 0
    peer.send('SA', options=peer.offer, **fields)
    return peer.until(lambda one: 'S' not in one.flags)


def expect_route(peer):
    """Completes the handshake, and reads the server's first line."""
    peer.seq = 0
    peer.send('SA', options=peer.offer)
    assert peer.read(b'\r\n').startswith(b'CONNECT')


def expect_end(peer):
    expect(accept(peer).flags, 'R')


@situation()
def syn_offers_the_usual_options(net):
    _, syn = dialled(net)
    expect(syn.options[2], struct.pack('!H', 1480 - net.family.header_bytes))
    assert {3, 4, 8} <= set(syn.options) and syn.stamps[1] == 0 and not syn.data, syn.options


@situation([True, False], [True, False], [None, 8])
def only_accepted_options_are_used(net, sack, stamps, scale):
    peer, _ = dialled(net, sack=sack, stamps=stamps, scale=scale)
    expect_route(peer)
    peer.send('A', b'PING\r\n', seq=peer.seq + 100)
    answer = peer.until(lambda one: not one.data)
    expect((answer.ack, bool(answer.sack), bool(answer.stamps)), (1, sack, stamps))
    assert scale is not None or answer.window > 8000, 'the window is still scaled'


@situation([False, True])
def segments_fit_the_mss(net, stamps):  # RFC 9293 3.7.1
    peer, _ = dialled(net, mss=100, stamps=stamps)
    peer.send('SA', options=peer.offer)
    expect(max(len(one.data) for one in peer.flight()), 100 - 12 * stamps)


@situation()
def window_of_the_syn_ack_is_not_scaled(net):  # RFC 7323 2.2
    peer, _ = dialled(net, scale=7, window=50)
    peer.send('SA', options=peer.offer)
    assert max(one.end for one in peer.flight()) <= 1 + 50


@situation()
def syn_ack_with_a_closed_window(net):
    peer, _ = dialled(net)
    assert size_of([accept(peer, window=0), *peer.hear()]) <= 1
    peer.send('A')
    assert peer.read(b'\r\n').startswith(b'CONNECT')


@situation(['an unknown option', 'data', 'ECN that was not offered'])
def syn_ack_with(net, what):  # RFC 9293 3.10.7.3
    peer, _ = dialled(net)
    peer.send('SAE' if 'ECN' in what else 'SA', b'PING\r\n' * (what == 'data'),
              options=peer.offer + option(76, bytes(8)) * (what == 'an unknown option'))
    assert peer.read(b'\r\n').startswith(b'CONNECT')


@situation(['SA', 'A'], [0, 2, 1 << 24])
def wrong_ack_gets_a_reset(net, flags, number):  # RFC 9293 3.10.7.3, first
    peer, _ = dialled(net)
    peer.send(flags, ack=number)
    peer.until(lambda one: (one.flags, one.seq) == ('R', number))
    expect_route(peer)


@situation([('R', 1), ('RA', 0), ('RA', 2), ('A', 1), ('FA', 1), ('F', 1)])
def segment_is_ignored(net, segment):  # RFC 9293 3.10.7.3, second and fifth
    peer, _ = dialled(net)
    peer.send(segment[0], ack=segment[1])
    expect([one for one in peer.hear() if one.flags != 'S'], [])
    expect_route(peer)


@situation()
def reset_refuses_the_connection(net):
    peer, _ = dialled(net)
    peer.send('RA')
    expect(peer.hear(), [])
    expect_end(peer)


@situation(['this SYN', 'another number'])
def port_unreachable_about(net, what):  # RFC 1122 4.2.3.9, RFC 5927 4.1
    peer, syn = dialled(net)
    quoted = bytearray(syn.packet)
    quoted[net.family.header_bytes + 4] ^= what == 'another number'
    peer.icmp(*((1, 4) if net.family.is_v6 else (3, 3)), 0, bytes(quoted))
    time.sleep(TRIP)
    (expect_end if what == 'this SYN' else expect_route)(peer)


@situation(['A', 'SA'])
def simultaneous_open_ends_with(net, flags):  # RFC 9293 3.5, figure 7
    peer, _ = dialled(net)
    peer.send('S', options=peer.offer)
    peer.until(lambda one: (one.flags, one.seq, one.ack) == ('SA', 0, 1))
    peer.send(flags, seq=0 if flags == 'SA' else 1)
    assert peer.read(b'\r\n').startswith(b'CONNECT')


@situation()
def repeated_syn_ack_is_acknowledged(net):
    peer, _ = dialled(net)
    expect_route(peer)
    peer.hear()
    peer.send('SA', seq=0, ack=1, options=peer.offer)
    peer.until(lambda one: (one.flags, one.ack) == ('A', 1))
    assert peer.is_known()


@situation()
def first_data_is_retransmitted(net):
    peer, _ = dialled(net)
    peer.send('SA', options=peer.offer)
    for _ in range(2):
        peer.until(lambda one: one.data and one.seq == 1)


@situation()
def fin_of_the_peer_closes_the_route(net):
    peer, _ = dialled(net)
    expect_route(peer)
    peer.send('FA')
    fin = peer.until(lambda one: 'F' in one.flags)
    expect(fin.ack, peer.seq)
    peer.ack = fin.end
    peer.send('A')
    time.sleep(TRIP)
    assert not peer.is_known()
