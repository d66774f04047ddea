#!/usr/bin/env python3
"""A neighbour's clients and its leaf nodes begin and end their interest independently."""

import itertools

from tests import harness as server
from tests.harness.nodes import BINARY, NEWER, OLDEST, Node, main


class Hub:
    """A nats-server with a route to wirebird and two leaf nodes, of which one names its cluster.
    `clients`: one at the hub, then one at each leaf node."""

    def __init__(self, binary):
        self.ours = Node(BINARY, 'ours')
        port = server.free_port()
        hub = Node(binary, 'hub', f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
                   [self.ours.route_port])
        remote = f'leafnodes {{ remotes: [{{ url: "nats://127.0.0.1:{port}" }}] }}'
        leaves = [Node(binary, 'named', remote, cluster='edge'),
                  Node(OLDEST, 'unnamed', remote, cluster=None)]
        self.clients = [each.client() for each in (hub, *leaves)]
        self.publisher = self.ours.client()
        self.marks = itertools.count()
        for number, client in enumerate(self.clients):
            self.apply(client, f'SUB end{number} 0\r\n')

    def apply(self, client, lines):
        """Returns when wirebird knows of these lines: a later subscription has arrived."""
        mark = f'mark{next(self.marks)}'
        client.command(f'{lines}SUB {mark} {mark}\r\n')
        self.ours.wait_for_interest(mark)

    def deliveries(self, subject):
        """Publishes ten messages on wirebird. Returns how many each client gets."""
        counts = []
        self.publisher.command('')  # its worker may be another one than the route's
        self.publisher.command(f'PUB {subject} 0\r\n\r\n' * 10)
        for number, client in enumerate(self.clients):
            self.publisher.command(f'PUB end{number} 0\r\n\r\n')
            received = client.read_through(f'MSG end{number} '.encode())
            counts.append(received.count(f'MSG {subject} '.encode()))
        return counts


def check_every_order(hub, queue):
    for number, (first, second) in enumerate(itertools.permutations(range(3), 2)):
        for leaving, staying in ((first, second), (second, first)):
            subject = f's{queue}{number}{leaving}'
            for each in (first, second):
                hub.apply(hub.clients[each], f'SUB {subject} {queue} {subject}\r\n')
            hub.apply(hub.clients[leaving], f'UNSUB {subject}\r\n')
            counts = hub.deliveries(subject)
            assert counts == [10 * (each == staying) for each in range(3)], (subject, counts)
            hub.apply(hub.clients[staying], f'UNSUB {subject}\r\n')
            assert subject not in hub.ours.routes()[0]['subscriptions_list'], subject


def test_interest_lasts_until_the_last_origin_has_left():
    for binary in (OLDEST, *NEWER):
        hub = Hub(binary)
        for queue in ('', 'q'):
            check_every_order(hub, queue)


def test_requests_of_leaf_nodes_are_answered():
    for binary in (OLDEST, *NEWER):
        hub = Hub(binary)
        responder = hub.ours.client()
        responder.command('SUB ask q 1\r\n')
        for number, client in enumerate(hub.clients):
            hub.apply(client, f'SUB reply{number} r\r\n')
            request = f'HPUB ask reply{number} 18 20\r\nNATS/1.0\r\nA: b\r\n\r\nhi\r\n'
            server.wait_for('a responder', lambda client=client, request=request:
                            b' 503' not in client.command(request))
            responder.read_through(f'ask 1 reply{number} 18 20\r\nNATS/1.0\r\nA: b\r\n'.encode())
            responder.send(f'PUB reply{number} 2\r\nok\r\n')
            client.read_through(f'MSG reply{number} r 2\r\nok\r\n'.encode())


if __name__ == '__main__':
    main(globals())
