"""Connections that write or read in bulk until `is_over` is set. Each has a bounded amount in
flight, so that a server which makes calls wait for the load still answers them."""

import contextlib

from tests.engine.ordering.application import Application
from tests.harness import Failure

WRITTEN, READ = 'written', 'read'  # the streams
READ_COUNT, READ_BYTES = 600, 16 * 1024
MARK = b'~'  # occurs once in each stored message, and nowhere else in what the reader gets


def add_load_streams(app, **common):
    app.call('STREAM.CREATE.' + WRITTEN, name=WRITTEN, max_bytes=20_000_000, **common)
    app.call('STREAM.CREATE.' + READ, name=READ, storage='memory', **common)
    app.store([READ] * READ_COUNT, MARK.ljust(READ_BYTES, b'x'))


def write(server, random, is_over):
    """Publishes bursts of which only the last message is acknowledged."""
    with contextlib.closing(Application(server)) as app:
        while not is_over.wait(random.uniform(0, 0.02)):
            count, size = random.choice([(500, 256), (3000, 1000), (12_000, 100), (40, 128 * 1024)])
            app.send(f'PUB {WRITTEN} {size}\r\n{"x" * size}\r\n'.encode() * count)
            app.take(app.begin_request(WRITTEN))


def read(server, random, is_over):
    """Replays a stream again and again. To keep up with the server, it parses no delivery."""
    with contextlib.closing(Application(server)) as app:
        while not is_over.is_set():
            consumer = f'{READ}.' + app.call('CONSUMER.CREATE.' + READ, stream_name=READ, config={
                'ack_policy': 'none', 'inactive_threshold': 300 * 10**9})['name']
            with contextlib.closing(Application(server)) as reader:
                inbox, batch = reader.listen(), random.choice([100, 300, READ_COUNT])
                for _ in range(READ_COUNT // batch):
                    fetch(reader, consumer, inbox, batch)
                    is_over.wait(random.uniform(0, 0.01))
            app.call('CONSUMER.DELETE.' + consumer)


def fetch(reader, consumer, inbox, count):
    """In a cluster, the interest of a new consumer may arrive after the response that names it."""
    def pull():
        reader.publish('$JS.API.CONSUMER.MSG.NEXT.' + consumer, str(count), inbox)

    pull()
    while count > 0:
        if not (piece := reader.socket.recv(1 << 20)):
            raise Failure('the server has closed the connection of the reader')
        count -= piece.count(MARK)
        if b'NATS/1.0 503' in piece:
            pull()


LOADS = {'writes': [write], 'reads': [read], 'writes and reads': [write, read]}
