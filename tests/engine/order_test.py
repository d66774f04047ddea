#!/usr/bin/env python3
"""An API request does not overtake its client's earlier SUB or UNSUB."""

import json

from tests.engine import engines
from tests.engine.engines import Node, add_stream, call, store_message
from tests.harness import expect

ACCOUNTS = """accounts {
  A { jetstream: true, users: [{user: a, password: a}] }
  B { jetstream: true, users: [{user: b, password: b}] }
}
"""


def request(subject, **body):
    text = json.dumps(body) if body else ''
    return f'PUB $JS.API.{subject} answers {len(text)}\r\n{text}\r\n'


def clients():
    """Yields clients of a stream each, on the worker with the engine's links and on others."""
    for workers, count in (1, 1), (4, 3):
        node = Node(ACCOUNTS, workers=workers)
        for number in range(count):
            client, name = node.client('ab'[number % 2]).subscribe('answers'), f'S{number}'
            add_stream(client, name, storage='memory')
            yield client, name


def test_a_request_follows_each_change_of_interest():
    for client, stream in clients():
        for number in range(60):
            inbox = f'{stream}.inbox.{number}'
            client.send(f'UNSUB n{number - 1}\r\nSUB {inbox} n{number}\r\n' + request(
                f'CONSUMER.CREATE.{stream}.C', stream_name=stream,
                config={'durable_name': 'C', 'deliver_subject': inbox}))
            expect(client.take('answers').json.get('error'), None)
            # The engine sends an advisory only if it knows of interest.
            name = f'N{number}'
            advisory = f'$JS.EVENT.ADVISORY.CONSUMER.CREATED.{stream}.{name}'
            client.send(f'SUB {advisory} {name}\r\n' + request(
                f'CONSUMER.CREATE.{stream}.{name}', stream_name=stream, config={'name': name}))
            expect(client.take('answers').json['name'], name)
            expect(client.take(advisory).json['consumer'], name)


def test_requests_between_changes_of_interest_are_all_answered():
    """They exceed the memory that one account's requests may wait in."""
    client = Node(ACCOUNTS).client('a').subscribe('answers')
    add_stream(client, 'S')
    store_message(client, 'S')
    padded = request('STREAM.INFO.S', subjects_filter='x' * 4000)
    client.send(''.join(f'SUB subject.{number} n{number}\r\n{padded}' for number in range(600)))
    for _ in range(600):
        expect(client.take('answers').json['state']['messages'], 1)
    expect(call(client, 'STREAM.INFO.S')['state']['messages'], 1)


if __name__ == '__main__':
    engines.main(globals())
