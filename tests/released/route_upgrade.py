"""A rolling upgrade of three nodes of eight workers under load, for `tools/soak released`:

    WIREBIRD_RELEASE=OLD_BINARY python3 -m tests.released.route_upgrade

While one node is replaced, the other two exchange messages and requests in both directions. The new
node joins that load as soon as it has its routes."""

import contextlib
import itertools
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

from tests.harness import WIREBIRD, Server, expect, foreign_address, free_port, main, settle, wait_for

SUBJECTS = (f'steps.{number}' for number in itertools.count())
CLIENT_LOGIN = 'authorization { user: app, password: app, timeout: 60 }'
ROUTE_LOGIN = 'authorization { user: route, password: "SECRET", timeout: 60 }'


class Traffic:
    """Publishers of several workers take turns. Each turn ends with a request to a new inbox."""

    def __init__(self, source, target, keeps_order):
        self.subject, self.keeps_order, self.turns = next(SUBJECTS), keeps_order, 0
        self.publishers = [source.client('app') for _ in range(4)]
        self.reader = target.client('app').subscribe(self.subject)
        self.responder = target.client('app').subscribe(f'{self.subject}.service q')
        settle(self.publishers, [self.reader, self.responder])

    def run(self, stop):
        while not stop.is_set():
            self.take_turn()
            self.turns += 1
        for each in *self.publishers, self.reader, self.responder:
            each.close()

    def take_turn(self):
        sent = []
        for index, publisher in enumerate(self.publishers):
            for number in range(20):
                sent.append(f'{index} {self.turns} {number}'.ljust(400 * number))
                publisher.publish(self.subject, sent[-1])
            publisher.flush()
        requester = self.publishers[self.turns % len(self.publishers)]
        inbox = requester.send_request(f'{self.subject}.service')
        self.responder.publish(self.responder.take().reply, 'answer')
        expect(requester.take(inbox).body, 'answer')
        received = [self.reader.take().body for _ in sent]
        expect(received if self.keeps_order else sorted(received, key=lambda body: body[0]), sent)


@contextlib.contextmanager
def load(pairs, keeps_order):
    flows = [Traffic(*way, keeps_order) for pair in pairs for way in (pair, pair[::-1])]
    stop = threading.Event()
    with ThreadPoolExecutor(len(flows)) as pool:
        results = [pool.submit(each.run, stop) for each in flows]
        try:
            yield
            goals = [each.turns + 10 for each in flows]
            wait_for('further turns', lambda: any(each.done() for each in results) or all(
                each.turns >= goal for each, goal in zip(flows, goals)))
        finally:
            stop.set()
    for each in results:
        each.result()


def connections_of(node):
    return {route['remote_name']: len(route['wirebird'].get('connections', []))
            for route in node.routes()}


def upgrade(option, connections, keeps_order, adds_login=False):
    """`connections` is their number between two upgraded nodes. With `adds_login`, clients need a
    login, and the route port is open until its node is upgraded."""
    ports = [free_port() for _ in range(3)]
    host = foreign_address() if adds_login else '127.0.0.1'

    def start(binary, index):
        has_login = adds_login and binary == WIREBIRD
        url = f'nats://route:SECRET@{host}' if has_login else f'nats://{host}'
        routes = ', '.join(f'"{url}:{each}"' for each in ports)
        return Server(binary, workers=8, config=f'''server_name: n{index}
            lame_duck_grace_period: "100ms"
            {CLIENT_LOGIN if adds_login else ''}
            cluster {{ name: c, listen: "{host}:{ports[index]}", routes: [{routes}]
                      {ROUTE_LOGIN if has_login else ''}
                      {option} }}''')

    def wait_for_routes():
        wait_for('the routes', lambda: all(len(connections_of(each)) == 2 for each in nodes))

    nodes = [start(os.environ['WIREBIRD_RELEASE'], index) for index in range(3)]
    wait_for_routes()
    for index in range(3):
        others = nodes[:index] + nodes[index + 1:]
        with load([others], keeps_order):
            nodes[index].signal(signal.SIGUSR2)
            expect(nodes[index].wait_for_end(), 0)
            nodes[index] = start(WIREBIRD, index)
            wait_for_routes()
            with load([(nodes[index], each) for each in others], keeps_order):
                wait_for('the data connections', lambda: all(
                    connections_of(nodes[index])[f'n{peer}'] == connections
                    for peer in range(index)))


def test_a_rolling_upgrade_with_the_defaults():
    upgrade('', 2, keeps_order=True)


def test_a_rolling_upgrade_with_three_connections():
    upgrade('connections_per_peer: 3', 3, keeps_order=False)


def test_a_rolling_upgrade_that_closes_an_open_route_port():
    upgrade('', 2, keeps_order=True, adds_login=True)


if __name__ == '__main__':
    main(globals())
