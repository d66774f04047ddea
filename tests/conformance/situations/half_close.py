"""CLOSE-WAIT: a peer that has sent its FIN still gets the output that was waiting for it."""

import time

from tests.conformance.peer import MSS, TRIP
from tests.conformance.situation import situation
from tests.harness import expect


def expect_output_and_fin(peer, end):
    """Opens the window, and acknowledges data up to `end` and then the FIN."""
    peer.window = 60000
    peer.send('A')
    while peer.ack <= end:
        one = peer.next()
        assert 'R' not in one.flags, one
        if one.seq <= peer.ack < one.end:
            expect('F' in one.flags, one.end > end)
            peer.ack = one.end
        peer.send('A')
    expect(peer.ack, end + 1)
    time.sleep(TRIP)
    assert not peer.is_known(), 'survives its last ACK'


@situation([3000, 30000])
def output_behind_a_closed_window_arrives(net, size):  # RFC 9293 3.6.1
    peer = net.half_closed(size)
    expect_output_and_fin(peer, peer.ack + size)


@situation()
def closed_window_is_probed_for_seconds(net):  # RFC 9293 3.8.6.1
    peer = net.half_closed()
    end = time.monotonic() + 3
    while time.monotonic() < end:
        probe = peer.next(8)
        assert probe.flags in ('A', 'PA') and len(probe.data) <= 1, probe
        peer.send('A')
    expect_output_and_fin(peer, peer.ack + 3000)


@situation()
def output_beyond_the_congestion_window_arrives(net):
    peer, first, flight = net.sending(25000)
    peer.ack = flight[-1].end
    peer.send('FA')
    expect_output_and_fin(peer, first + 25000)


@situation([True, False])
def lost_output_is_retransmitted(net, sack):
    peer, first, _ = net.sending(15000, sack=sack)
    peer.ack = first + MSS
    peer.send('FA')
    peer.until(lambda one: one.data and one.seq == peer.ack, 3)
    peer.ack += MSS
    expect_output_and_fin(peer, first + 15000)


@situation()
def data_behind_the_fin_is_not_accepted(net):  # RFC 9293 3.10.7.4, seventh
    peer = net.half_closed()
    peer.send('PA', b'PING\r\n', seq=peer.seq)
    assert all(one.ack <= peer.seq or 'R' in one.flags for one in peer.hear())


@situation()
def request_with_a_fin_is_answered(net):
    peer = net.client()
    peer.send('FPA', b'PING\r\n')
    expect(peer.read(b'\r\n'), b'PONG\r\n')
