"""ICMP errors and the path's MTU. Each situation that changes the MTU uses a host of its own."""

from tests.conformance.packets import IPV4, IPV6
from tests.conformance.peer import TRIP
from tests.conformance.situation import situation
from tests.harness import expect


def sending_full_segments(net, host=None):
    return net.sending(5000, mss=1440, host=host or net.wire.new_host())


@situation()
def black_hole(net):  # RFC 2923 2.1
    peer, first, _ = sending_full_segments(net)
    peer.until(lambda one: one.seq == first and len(one.packet) <= 1280, 8)


@situation([1400, 1280])
def packet_too_big(net, mtu):  # RFC 1191, RFC 8201
    peer, first, flight = sending_full_segments(net)
    peer.too_big(mtu, flight[0].packet)
    again = [peer.next(TRIP)] + peer.hear()
    expect((again[0].seq, max(len(one.packet) for one in again)), (first, mtu))


@situation()
def next_connection_knows_the_mtu(net):  # RFC 1191 6.2
    peer, _, flight = sending_full_segments(net)
    peer.too_big(1300, flight[0].packet)
    _, _, flight = sending_full_segments(net, peer.host)
    expect(len(flight[0].packet), 1300)


@situation()
def error_about_old_data(net):  # RFC 5927 4.1
    peer, first, flight = sending_full_segments(net)
    peer.ack = first + 5000
    peer.send('A')
    peer.too_big(1300, flight[0].packet)
    peer.cause_output(5000)
    expect(len(peer.flight()[0].data), 1440)


@situation([(3, 1), (3, 3), (3, 13), (11, 0), (4, 0)], families=[IPV4])
@situation([(1, 0), (1, 1), (1, 4), (3, 0)], families=[IPV6])
def connection_survives_icmp(net, error):  # RFC 5927 5
    peer, first, flight = net.sending(500)
    peer.icmp(*error, 0, flight[0].packet)
    peer.ack = first + 500
    peer.ping()
