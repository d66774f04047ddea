# mypy: allow-untyped-calls
"""Streams, consumers, buckets and object stores. Wirebird's figures include its storage engine."""

import itertools

from common import servers
from features.trial import EQUAL, LARGE, SMALL, UNSYNCED, Cost, Row, Trial, Turn, require
from tests import harness
from tests.engine import engines

OBJECT = range(200 << 10, 300 << 10)  # bytes


def durability(trial: Trial, is_durable: bool) -> str:
    """Returns the setting with which both servers give the same guarantee."""
    return UNSYNCED if not is_durable else '' if trial.is_ours else 'sync_interval: always'


def load(trial: Trial, sizes: range, arguments: tuple[object, ...], is_durable: bool,
         replicas: int) -> Turn:
    """The load tool reads the servers' clocks, and stops them while it checks all messages."""
    def turn(count: int) -> Cost:
        report = trial.bench(*arguments, '--size', size, '--replicas', replicas, '--on-leader',
                             '--count', count, '--server', servers.address_of(*nodes),
                             '--server-pid', ','.join(str(each.child.pid) for each in nodes))
        return Cost(report['server_cpu_ns_per_message'] * report['measured_messages'] / 1e9, count)

    size, setting = trial.size(sizes), durability(trial, is_durable)
    nodes = servers.cluster(trial.program, replicas, *trial.flags(),
                            config=lambda: trial.jetstream(setting))
    trial.processes += nodes
    return turn


def with_stream(trial: Trial, **config: object) -> tuple[harness.Client, str]:
    """Returns a client and the subject of the stream S. With several workers, the client is not on
    the first one, as most clients are not."""
    server, subject = trial.start(trial.jetstream()), trial.subject()
    server.client()
    client = server.client()
    engines.add_stream(client, 'S', subjects=[subject], **config)
    return client, subject


def stream_info(trial: Trial) -> Turn:
    client, _ = with_stream(trial)
    return trial.repeated(lambda: engines.call(client, 'STREAM.INFO.S'))


def new_stream(trial: Trial) -> Turn:
    (client, subject), numbers = with_stream(trial), itertools.count()
    return trial.repeated(lambda: engines.add_stream(
        client, f'S{(number := next(numbers))}', subjects=[f'{subject}.{number}.>']))


def push_consumer(trial: Trial) -> Turn:
    """Creates a consumer that replays the stream, as a watcher of a bucket does, and deletes it."""
    def replay() -> None:
        inbox = client.new_inbox()
        client.send(f'SUB {inbox} push\r\n')
        name = engines.call(client, 'CONSUMER.CREATE.S', stream_name='S', config={
            'deliver_subject': inbox, 'ack_policy': 'none', 'mem_storage': True})['name']
        client.wait(lambda: len(client.messages) >= len(payloads))
        require([each.data for each in harness.drain(client)] == payloads, 'a wrong replay')
        client.send('UNSUB push\r\n')
        engines.call(client, f'CONSUMER.DELETE.S.{name}')

    (client, subject), payloads = with_stream(trial), trial.payloads(trial.population, SMALL)
    for each in payloads[:-1]:
        client.publish(subject, each)
    harness.expect(client.request(subject, payloads[-1]).json['seq'], len(payloads))
    return trial.repeated(replay, len(payloads))


def row(name: str, count: int, *arguments: object, sizes: range = SMALL, is_durable: bool = False,
        replicas: int = 1) -> Row:
    return Row(f'JetStream: {name}, {"durable" if is_durable else "unsynced"}', load,
               (sizes, arguments, is_durable, replicas), count, EQUAL)


ROWS = [
    row('publish, lone', 400, 'stream'),
    row('publish, 100 clients', 2000, 'stream', '--clients', 100),
    row('publish, bulk', 6000, 'stream', '--pending', 1000),
    row('publish, lone, large', 200, 'stream', sizes=LARGE),
    row('publish, bulk, large', 500, 'stream', '--pending', 100, sizes=LARGE),
    row('publish to memory, bulk', 8000, 'stream', '--pending', 1000, '--storage', 'memory'),
    row('publish, lone', 60, 'stream', is_durable=True),
    row('publish, bulk', 250, 'stream', '--pending', 250, is_durable=True),
    row('publish to 3 replicas, lone', 150, 'stream', replicas=3),
    row('publish to 3 replicas, bulk', 3000, 'stream', '--pending', 1000, replicas=3),
    row('pull, lone', 300, 'consume', '--batch', 1),
    row('pull, bulk', 6000, 'consume', '--pending', 2),
    row('pull, bulk, large', 500, 'consume', '--pending', 2, sizes=LARGE),
    row('key-value put, lone', 300, 'kv', '--puts', 100, '--keys', 100),
    row('key-value get, lone', 400, 'kv', '--puts', 0, '--keys', 100),
    row('key-value get, 100 clients', 2000, 'kv', '--puts', 0, '--keys', 100, '--clients', 100),
    row('object put and get', 40, 'object', '--keys', 4, sizes=OBJECT),
    Row('JetStream: stream info, lone', stream_info, (), 200, EQUAL),
    Row('JetStream: new stream, unsynced', new_stream, (), 20, EQUAL, holds=True),
    Row('JetStream: push consumer of 10 messages', push_consumer, (), 40, EQUAL, population=10),
    Row('JetStream: push consumer of 2,000 messages', push_consumer, (), 3, EQUAL, population=2000),
]
