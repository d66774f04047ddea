"""Unexpected segments in each state of RFC 9293."""

import time

from tests.conformance.peer import CLOSED_PORT, PORT, TRIP
from tests.conformance.situation import situation
from tests.harness import expect

STATES = ['SYN-RECEIVED', 'ESTABLISHED', 'FIN-WAIT-1', 'FIN-WAIT-2', 'CLOSE-WAIT', 'CLOSING',
          'LAST-ACK', 'TIME-WAIT']
PLACES = {'before the window': -2, 'at the next number': 0, 'in the window': 500,
          'beyond the window': 1 << 24}


def expect_challenge(peer):
    expect(peer.bare_acks(), [peer.seq])
    assert peer.is_known()


@situation(['closed', 'listening'], ['A', 'F', 'FA', 'R', 'RA', 'SA'], [0, 10])
def no_connection(net, port, flags, size):  # RFC 9293 3.10.7.1 and 3.10.7.2
    peer = net.peer(port=PORT if port == 'listening' else CLOSED_PORT)
    peer.send(flags, bytes(size), ack=77)
    heard = [(one.flags, one.seq if 'A' in flags else one.ack) for one in peer.hear(0.4)]
    is_silent = 'R' in flags or (flags == 'F' and port == 'listening')
    expect(heard, [] if is_silent else [('R', 77)] if 'A' in flags else [('RA', peer.seq)])


@situation([0, 10])
def syn_to_a_closed_port(net, size):
    peer = net.peer(port=CLOSED_PORT)
    peer.send('S', bytes(size))
    peer.until(lambda one: (one.flags, one.seq, one.ack) == ('RA', 0, 1 + size))


@situation(STATES, PLACES)
def reset(net, state, place):  # RFC 5961 3.2
    peer = net.in_state(state)
    peer.send('R', seq=peer.seq + PLACES[place])
    challenges = peer.bare_acks()
    if state != 'TIME-WAIT':
        assert bool(challenges) == (place == 'in the window'), challenges
    if state == 'SYN-RECEIVED':
        peer.send('A')
        is_known = 'R' not in peer.until(lambda one: 'S' not in one.flags).flags
    else:
        is_known = peer.is_known()
    assert is_known == (place != 'at the next number'), 'survives' if is_known else 'is gone'


@situation(STATES[1:-1], PLACES)
def syn_on_a_connection(net, state, place):  # RFC 5961 4.2
    peer = net.in_state(state)
    peer.send('S', seq=peer.seq + PLACES[place])
    expect_challenge(peer)


@situation(STATES[1:], [-1000, 1 << 24])
def data_outside_the_window(net, state, distance):
    peer = net.in_state(state)
    peer.send('A', b'PING\r\n', seq=peer.seq + distance)
    expect_challenge(peer)


@situation(['ESTABLISHED', 'FIN-WAIT-1', 'CLOSE-WAIT', 'CLOSING', 'LAST-ACK'], [1000, -(1 << 24)])
def impossible_ack(net, state, distance):  # RFC 9293 3.10.7.4, RFC 5961 5.2
    peer = net.in_state(state)
    peer.send('A', ack=peer.ack + distance)
    expect_challenge(peer)


@situation(['FIN-WAIT-1', 'CLOSING', 'LAST-ACK'])
def fin_is_repeated(net, state):
    net.in_state(state).until(lambda one: 'F' in one.flags, 3)


@situation(['CLOSE-WAIT', 'CLOSING', 'LAST-ACK', 'TIME-WAIT'])
def repeated_fin_is_acknowledged(net, state):
    peer = net.in_state(state)
    peer.send('FA', seq=peer.seq - 1)
    expect(peer.bare_acks()[:1], [peer.seq])


@situation()
def data_after_the_close_is_refused(net):  # RFC 2525 2.17
    peer = net.in_state('FIN-WAIT-2')
    peer.send('PA', b'PING\r\n')
    peer.until(lambda one: 'R' in one.flags)


@situation(['CLOSE-WAIT', 'CLOSING', 'LAST-ACK'])
def reset_with_the_number_of_the_fin(net, state):  # as macOS sends it
    peer = net.in_state(state)
    peer.send('RA', seq=peer.seq - 1)
    time.sleep(TRIP)
    assert not peer.is_known(), 'survives'
