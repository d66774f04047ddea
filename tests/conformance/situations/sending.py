"""The congestion window and the peer's window, without loss."""

import time

from tests.conformance.packets import size_of
from tests.conformance.peer import MSS, TRIP
from tests.conformance.situation import situation
from tests.harness import expect


@situation(['an update', 'the answer to a probe'])
def closed_window_opens_by(net, way):  # RFC 9293 3.8.6.1
    peer = net.subscriber()
    peer.send('A', window=0)
    time.sleep(TRIP)
    peer.cause_output(3000)
    times = []
    for _ in range(3):
        probe = peer.next(5)
        assert len(probe.data) <= 1
        times.append(probe.at)
        peer.send('A', window=0 if way == 'an update' or len(times) < 3 else None)
    assert times[2] - times[1] > 1.5 * (times[1] - times[0]), 'the probes do not back off'
    peer.send('A')
    expect(peer.flight()[-1].end, peer.ack + 3000)


@situation()
def restart_after_a_pause(net):  # RFC 5681 4.1
    peer, first, flight = net.sending(30000)
    while True:
        peer.ack = flight[-1].end
        peer.send('A')
        if peer.ack == first + 30000:
            break
        flight = peer.flight()
    time.sleep(2.5)
    peer.cause_output(40000)
    expect(size_of(peer.flight()), 10 * MSS)


@situation([1, 2, 10])
def slow_start_with_an_ack_for_segments(net, count):  # RFC 6928, RFC 5681 3.1
    peer, _, flight = net.sending()
    expect(size_of(flight), 10 * MSS)
    for one in flight[count - 1::count]:
        peer.send('A', ack=one.end)
    assert 12 * MSS <= size_of(peer.flight()) <= 20 * MSS


@situation([10, 700, 1500, 0x8000])
def window_is_respected(net, window):
    peer = net.client()
    peer.window = window
    first = peer.subscribe().cause_output(9000)
    assert first < max(one.end for one in peer.flight()) <= first + window


@situation()
def small_window_takes_two_segments(net):  # else each one waits for a delayed ACK
    _, _, flight = net.sending(9000, mss=1440, window=2048)
    assert len(flight) >= 2


@situation([0, 2000])
def window_shrinks_to(net, window):  # RFC 9293 3.8.6
    peer, first, flight = net.sending(20000)
    peer.ack = first + 2000
    peer.send('A', window=window)
    assert all(one.end <= flight[-1].end for one in peer.hear(1))
    peer.send('A')
    peer.read(b'x\r\n')


@situation(['probed', 'shrunk'])
def ack_is_acceptable_to_a_window_that_was(net, what):  # RFC 9293 3.10.7.4, first
    peer, _, flight = net.sending(20000)
    peer.ack = flight[-1].end if what == 'probed' else flight[0].seq + 2 * MSS
    peer.send('A', window=0)
    peer.next(3)
    peer.send('PA', b'PUB nothing 0\r\n\r\n', window=0)
    beyond = peer.until(lambda one: one.ack == peer.seq).seq - peer.ack
    assert beyond == 0, f'its number is {beyond} beyond the closed window'


@situation()
def last_segment_is_pushed(net):  # RFC 9293 3.9.1.2
    _, _, flight = net.sending(2500)
    assert 'P' in flight[-1].flags
