"""Loss of the server's segments, and its recovery."""

import itertools
import time

from tests.conformance.packets import size_of
from tests.conformance.peer import MSS, TRIP
from tests.conformance.situation import situation
from tests.harness import expect


def prompt_flight(peer):
    """A flight that begins within a round trip, and so before any timeout."""
    return [peer.until(lambda one: one.data, TRIP)] + peer.hear()


@situation()
def timeouts_double(net):  # RFC 6298 5.5
    peer, first, _ = net.sending(5000, sack=False)
    again = [peer.next(8) for _ in range(4)]
    expect([one.seq for one in again], [first] * 4)
    pauses = [round(later.at - earlier.at, 1) for earlier, later in zip(again, again[1:])]
    assert pauses[1] > 1.6 * pauses[0] and pauses[2] > 1.6 * pauses[1], pauses


@situation([True, False])
def limited_transmit(net, sack):  # RFC 3042
    peer, first, _ = net.sending(sack=sack)
    peer.send('A', sack=[(first + MSS, first + 2 * MSS)] * sack)
    expect(peer.next(TRIP).seq, first + 10 * MSS)


@situation([True, False], [(0,), (0, 3), (1, 2, 3), (0, 2, 4, 6)])
def repair_without_a_timeout(net, sack, lost):  # RFC 6582, RFC 6675
    peer, first, flight = net.sending(10 * MSS, sack=sack)
    have, repeated = set(), []
    flight = [one for number, one in enumerate(flight) if number not in lost]
    while True:
        for one in flight:
            have.add(one.seq)
            while peer.ack in have:
                peer.ack += MSS
            blocks = [(begin, next(end for end in itertools.count(begin, MSS) if end not in have))
                      for begin in sorted(have, reverse=True)
                      if begin > peer.ack and begin - MSS not in have]
            peer.send('A', sack=blocks[:3] * sack)
        if peer.ack == first + 10 * MSS:
            break
        flight = prompt_flight(peer)
        repeated += [(one.seq - first) // MSS for one in flight]
    expect(repeated, list(lost))


@situation()
def window_after_a_recovery(net):  # RFC 9438 4.6, RFC 6937
    peer, first, _ = net.sending(10 * MSS)
    for count in range(2, 11):
        peer.send('A', sack=[(first + MSS, first + count * MSS)])
    peer.flight()
    peer.ack = first + 10 * MSS
    peer.send('A')
    time.sleep(0.02)
    peer.cause_output(30000)
    assert 2 * MSS <= size_of(peer.flight()) <= 7 * MSS


@situation([4000, 20000])
def tail_probe(net, size):  # RFC 8985 7
    peer, first, flight = net.sending(size)
    probe = peer.next()
    expect(probe.seq, first + (3000 if size == 4000 else 10000))
    assert probe.at - flight[0].at < 3 * TRIP, 'it comes late'


@situation()
def one_sack_block_starts_a_timer(net):  # RFC 8985 6.3
    peer, first, _ = net.sending(2000)
    peer.send('A', sack=[(first + MSS, first + 2 * MSS)])
    peer.until(lambda one: one.seq == first, TRIP)


@situation()
def brief_reordering_is_no_loss(net):
    peer, first, _ = net.sending(3000)
    peer.send('A', sack=[(first + MSS, first + 2 * MSS)])
    peer.send('A', ack=first + 3000)
    expect(peer.hear(1), [])


@situation()
def lost_retransmission(net):  # RFC 8985 9.1
    peer, first, flight = net.sending()
    highest, retransmissions = first + MSS, 0
    for _ in range(3):
        for one in flight:
            highest = max(highest, one.end)
            if one.seq > first:
                peer.send('A', sack=[(first + MSS, highest)])
        flight = prompt_flight(peer)
        retransmissions += sum(one.seq == first for one in flight)
        if retransmissions == 2:
            return
    raise AssertionError(f'{retransmissions} retransmissions')


@situation()
def peer_drops_what_it_reported(net):  # RFC 2018 8
    peer, first, _ = net.sending(5000)
    peer.send('A', sack=[(first + MSS, first + 5000)])
    peer.read(b'x\r\n')


@situation(['timestamps', 'SACK'])
def needless_timeout_is_undone_with(net, means):  # RFC 3522, RFC 5682
    peer, first, flight = net.sending(stamps=means == 'timestamps')
    echo = peer.echo
    peer.until(lambda one: one.seq == first, 3)
    peer.echo = echo
    for one in flight[1::2]:
        peer.send('A', ack=one.end)
        time.sleep(0.01)
    assert all(one.seq >= flight[-1].end for one in peer.flight())
