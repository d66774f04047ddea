"""ARP and neighbour discovery."""

import time

from tests.conformance.packets import IPV4, ROUTER_HOST
from tests.conformance.peer import TRIP
from tests.conformance.situation import situation
from tests.conformance.wire import ALL_NODES, OTHER_MAC
from tests.harness import expect


@situation(['a question', 'a probe'])
def address_is_announced_after(net, what):  # RFC 826, RFC 5227 2.1.1, RFC 4861 7.2.4
    source = net.wire.new_host() if what == 'a question' else bytes(len(net.family.server))
    answered = ALL_NODES if net.family.is_v6 and what == 'a probe' else source
    net.wire.others.pop(answered, None)  # the announcements of the start
    net.wire.ask(source)
    net.wire.other(answered)


@situation(['a question for another host'], families=[IPV4])
@situation(['an announcement', 'a question'])
def new_mac_is_learned_from(net, what):
    peer = net.client(host=net.wire.new_host())
    time.sleep(1)  # Linux keeps an address for so long
    net.wire.macs[peer.host] = OTHER_MAC
    if what == 'an announcement':
        net.wire.announce(peer.host, OTHER_MAC)
    elif what == 'a question':
        net.wire.ask(peer.host, OTHER_MAC)
    else:
        net.wire.arp(1, peer.host, net.family.address(ROUTER_HOST), OTHER_MAC)
    time.sleep(TRIP)
    peer.send('PA', b'PING\r\n')
    expect(peer.next().mac, OTHER_MAC)
