"""The order between publishers, with real threads (docs/architecture.md#order-between-publishers).

Publishers on all workers send numbered steps in turn. Each waits for the PONG of the one before it,
or for a later message of that one."""

import contextlib
import random
import threading

from tests.harness import WIREBIRD, Server, cluster, expect, main, settle
from tests.harness.client import drain
from tests.links.pairs import linked
from tests.mqtt.brokers import Broker

WORKERS = 3
STEPS = 120
LIMITS = 'write_deadline: "10m", max_pending: 200MB, authorization { timeout: 60 }\n'


class Writers:
    """Each step follows a burst for `busy`, which keeps the worker of a reader behind."""

    def __init__(self, server, login=None):
        self.clients = [server.client(login).subscribe(f'turn.{number}')
                        for number in range(WORKERS)]

    def run(self):
        choices, now = random.Random(1), 0
        burst = 'PUB busy.a 0\r\n\r\nPUB busy.b 0\r\n\r\n' * 300
        for step in range(STEPS):
            following = (now + choices.randrange(1, WORKERS)) % WORKERS
            size = choices.choice((8, 8, 8, 9000))
            text = f'{burst}PUB step {size}\r\n{step:{size}}\r\n'
            if step % 2:
                expect(self.clients[now].errors_of(text), [])
            else:
                self.clients[now].send(f'{text}PUB turn.{following} 0\r\n\r\n')
                self.clients[following].take()
            now = following


def discard_input(socket):
    with contextlib.suppress(OSError):
        while socket.recv(1 << 20):
            pass


def readers_of(server, login=None, subject='step'):
    """There is one on each worker, and one subscriber of the bursts."""
    readers = [server.client(login).subscribe(subject) for _ in range(WORKERS)]
    sink = server.client(login)
    sink.errors_of(''.join(f'SUB busy.* {sid}\r\n' for sid in range(8)))
    threading.Thread(target=discard_input, args=[sink.socket], daemon=True).start()
    return readers


def expect_steps(readers):
    for reader in readers:
        expect([int(reader.take().body) for _ in range(STEPS)], list(range(STEPS)))


def expect_order_between(near, far):
    writers, readers = Writers(near), readers_of(far)
    settle(writers.clients, readers)
    writers.run()
    expect_steps(readers)


def test_one_node():
    with Server(workers=WORKERS, config=LIMITS) as server:
        expect_order_between(server, server)


def test_a_route():
    near, far = cluster([WIREBIRD] * 2, LIMITS, workers=WORKERS)
    expect_order_between(near, far)
    expect(near.samples('route_connections'), [1])


def test_a_gateway_and_both_directions_of_a_leaf_connection():
    for kind in 'gateway', 'hub', 'leaf':
        near, far = (Server(workers=WORKERS, config=LIMITS + each) for each in linked(kind))
        with near, far:
            settle([near.client()], [far.client()])
            expect_order_between(near, far)


def test_the_members_of_a_queue_group():
    server = Server(workers=WORKERS, config=LIMITS)
    members = readers_of(server, subject='step group')
    Writers(server).run()
    shares = [[int(each.body) for each in drain(member.flush())] for member in members]
    expect(shares, [sorted(each) for each in shares])
    expect(sorted(sum(shares, [])), list(range(STEPS)))


def test_imports_of_streams_and_services():
    server = Server(workers=WORKERS, config=LIMITS + '''accounts {
        A { users: [{user: a, password: a}], exports: [{stream: ">"}]
            imports: [{service: {account: C, subject: step}}] }
        B { users: [{user: b, password: b}], imports: [{stream: {account: A, subject: ">"}}] }
        C { users: [{user: c, password: c}], exports: [{service: step}] } }''')
    readers = readers_of(server, 'b') + readers_of(server, 'c')
    Writers(server, 'a').run()
    expect_steps(readers)


def test_mqtt_publishers_and_subscribers():
    server = Broker(more=LIMITS, workers=WORKERS)
    readers = readers_of(server)
    devices = [server.device(f'reader{number}').subscribe('step') for number in range(WORKERS)]
    Writers(server).run()
    expect_steps(readers + devices)
    writers = [server.device(f'writer{number}') for number in range(WORKERS)]
    for step in range(STEPS):
        writers[-step % WORKERS].publish('step', str(step))
        writers[-step % WORKERS].flush()
    expect_steps(readers + devices)


if __name__ == '__main__':
    main(globals())
