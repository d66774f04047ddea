"""Passive opens."""

from tests.conformance.packets import option, size_of
from tests.conformance.situation import situation
from tests.harness import expect

SYNS = {'ECN': dict(flags='SEW'), 'accurate ECN': dict(flags='SEW', reserved=1),
        'reserved bits': dict(reserved=14), 'multipath': dict(extra=option(30, b'\1\1')),
        'a Fast Open request': dict(extra=option(34)),
        'Fast Open data': dict(extra=option(34, bytes(8)), data=b'PING\r\n'),
        'an unknown option': dict(extra=option(76, bytes(8))), 'a closed window': dict(window=0)}


@situation(['TIME-WAIT', 'ESTABLISHED', 'SYN-RECEIVED', 'LAST-ACK'], ['higher', 'lower'],
           ['stamps', 'none'])
def another_host_gets_the_port(net, state, numbers, stamps):  # behind a NAT; RFC 6191
    peer = net.in_state(state, stamps=stamps == 'stamps')
    step = 1 << 26 if numbers == 'higher' else -(1 << 26)
    peer.first, peer.clock, peer.seq = peer.first + step, peer.clock + step, 0
    peer.send('S', options=peer.offer)
    answer = peer.until(lambda one: 'F' not in one.flags)
    if answer.ack != 1:
        peer.send('R', seq=answer.ack, stamp=False)
        peer.hear()
        peer.syn()
    peer.ack = 1
    peer.send('A')
    peer.read(b'\r\n')


@situation([True, False], [True, False], [None, 0, 8])
def only_offered_options_return(net, sack, stamps, scale):
    answer = net.peer(sack=sack, stamps=stamps, scale=scale).syn()
    expect([kind in answer.options for kind in (2, 4, 8, 3)],
           [True, sack, stamps, scale is not None])


@situation([None, 128, 536, 1240, 8960], [False, True])
def segments_fit_the_mss(net, mss, stamps):  # RFC 9293 3.7.1, RFC 6691
    _, _, flight = net.sending(4000, mss=mss, stamps=stamps)
    most = min(mss or (1220 if net.family.is_v6 else 536), 1480 - net.family.header_bytes)
    expect(max(len(one.data) for one in flight), most - 12 * stamps)


@situation(SYNS)
def syn_with(net, what):
    peer = net.peer()
    peer.syn(**SYNS[what])
    peer.send('A')
    peer.ping()


@situation(['timer', 'our SYN'])
def syn_ack_is_repeated_after(net, cause):
    peer = net.in_state('SYN-RECEIVED')
    first = peer.server_first
    if cause == 'our SYN':
        peer.syn()
    else:
        peer.until(lambda one: 'S' in one.flags)
    expect(peer.server_first, first)


@situation(['data', 'later data', 'FIN'])
def last_ack_is_lost_before(net, what):
    peer = net.in_state('SYN-RECEIVED')
    if what == 'FIN':
        peer.send('FA')
        peer.until(lambda one: one.ack == 2)
        return
    if what == 'later data':
        peer.send('PA', b'PING\r\n', seq=7)
    peer.ping()


@situation([0, 2])
def wrong_last_ack(net, number):
    peer = net.in_state('SYN-RECEIVED')
    peer.send('A', ack=number)
    peer.until(lambda one: (one.flags, one.seq) == ('R', number))
    peer.ping()


@situation()
def window_scale_above_14(net):  # RFC 7323 2.3
    peer, first, flight = net.sending(40000, scale=15, window=1)
    peer.ack = first + size_of(flight)
    peer.send('A')
    assert size_of(peer.flight()) <= 1 << 14
