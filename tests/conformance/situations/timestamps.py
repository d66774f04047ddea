"""Timestamps and PAWS (RFC 7323)."""

import time

from tests.conformance.situation import situation
from tests.harness import expect


@situation()
def echo_around_a_gap(net):  # 4.3
    peer = net.in_a_message(stamps=True)
    now = peer.stamp()
    for offset, stamp, echo in [(0, 10, 10), (200, 20, 10), (100, 30, 30)]:
        peer.send('A', bytes(100), seq=peer.seq + offset, stamp=now + stamp)
        expect(peer.next().stamps[1], (now + echo) % (1 << 32))


@situation(['old', 'missing', 'from the future with an impossible ACK'])
def stamp_is(net, kind):  # 5.3
    peer = net.client(stamps=True)
    if kind == 'missing':
        peer.send('PA', b'PING\r\n', stamp=False)
        peer.read(b'PONG\r\n')
        return
    peer.send('PA', b'WHAT\r\n', seq=peer.seq, ack=peer.ack + 999 * (kind != 'old'),
              stamp=peer.stamp() + (-9999 if kind == 'old' else 999999))
    expect(peer.next().ack, peer.seq)
    expect(peer.ping(), b'PONG\r\n')


@situation()
def reset_with_an_old_stamp(net):  # 5.2
    peer = net.client(stamps=True)
    peer.send('R', stamp=peer.stamp() - 9999)
    assert not peer.is_known()


@situation()
def fin_has_the_present_time(net):
    peer = net.client(stamps=True)
    before = peer.echo
    time.sleep(1)
    peer.send('FA')
    assert 1000 <= (peer.until(lambda one: 'F' in one.flags).stamps[0] - before) % (1 << 32) < 2000
