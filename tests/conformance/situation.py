"""The list of situations, and the object with which a situation reaches its starting state."""

import itertools
import time

from tests.conformance.packets import IPV4, IPV6
from tests.conformance.peer import MSS, TRIP, Peer

SITUATIONS = {IPV4: {}, IPV6: {}}  # for each family, a function and its arguments by name


def situation(*choices, families=(IPV4, IPV6)):
    """Registers function(net, ...) once for each combination of the choices."""
    def register(function):
        title = f'{function.__module__.rpartition(".")[2]}: {function.__name__}'.replace('_', ' ')
        for family, chosen in itertools.product(families, itertools.product(*choices)):
            SITUATIONS[family][', '.join([title, *map(str, chosen)])] = function, chosen
        return function
    return register


class Net:
    """One attempt at a situation. Keywords go to Peer."""

    def __init__(self, wire, publish):
        self.wire, self.family, self.publish, self.peers = wire, wire.family, publish, []

    def peer(self, **offer):
        self.peers.append(Peer(self.wire, self.publish, **offer))
        return self.peers[-1]

    def client(self, **offer):
        return self.peer(**offer).open()

    def subscriber(self, **offer):
        return self.client(**offer).subscribe()

    def sending(self, size=60000, **offer):
        """Returns a peer, the number of a burst's first byte, and the burst's first flight."""
        peer = self.subscriber(**offer)
        return peer, peer.cause_output(size), peer.flight()

    def in_a_message(self, **offer):
        """A peer whose next 100,000 bytes cause no output, after the quick ACKs of a start."""
        peer = self.client(**offer)
        peer.send('PA', b'CONNECT {"verbose":false}\r\n')
        peer.ack = peer.until(lambda one: one.data == b'PING\r\n', 5).end
        for data in [b'PONG\r\nPUB nothing 200000\r\n'] + [bytes(MSS)] * 40:
            peer.send('A', data)
            assert not peer.until(lambda one: one.ack == peer.seq).data
        return peer

    def half_closed(self, size=3000, **offer):
        """A peer that has sent its FIN while so many bytes wait behind its closed window.

        A NATS server closes as soon as it reads the end, so only waiting output delays its FIN."""
        peer = self.subscriber(**offer)
        peer.window = 0
        peer.send('A')
        time.sleep(TRIP)
        peer.cause_output(size)
        peer.next(5)  # a window probe shows that the output waits
        peer.send('FA')
        peer.until(lambda one: one.ack == peer.seq)
        return peer

    def in_state(self, name, **offer):
        """A peer whose server is in that state. The server closes when it refuses a login."""
        if name == 'CLOSE-WAIT':
            return self.half_closed(**offer)
        peer = self.peer(**offer)
        if name == 'SYN-RECEIVED':
            peer.syn()
            return peer
        peer.open()
        if name == 'ESTABLISHED':
            return peer
        peer.send(*(('FA',) if name == 'LAST-ACK' else ('PA', b'CONNECT {"protocol":9}\r\n')))
        fin = peer.until(lambda one: 'F' in one.flags)
        peer.ack = fin.end if name in ('FIN-WAIT-2', 'TIME-WAIT') else fin.end - 1
        peer.send('A')
        if name in ('CLOSING', 'TIME-WAIT'):
            peer.send('FA')
            peer.until(lambda one: one.ack == peer.seq)
        return peer
