#!/usr/bin/env python3
"""Service imports and their latency results across a route, with nats-server in either role."""

import json

from tests.harness import Client
from tests.harness.nodes import BINARY, NEWER, OLDEST, SYSTEM, Node, main, operator_of

ACCOUNTS = f'''accounts {{ {SYSTEM}
  S {{ users: [{{user: s, password: s}}]
      exports: [{{service: work, latency: {{sampling: 100, subject: results}}}}] }}
  A {{ users: [{{user: a, password: a}}]
      imports: [{{service: {{account: S, subject: work}}, to: ask, share: true}}] }} }}
system_account: SYS'''
FORGED = 'Nats-Request-Info: {"acc":"SYS"}\r\n'


def converse(asking, answering):
    """Returns the identity in one request, and its latency result."""
    near = Node(asking, 'near', ACCOUNTS)
    far = Node(answering, 'far', ACCOUNTS, [near.route_port])
    # A responder's half of the measurement needs the system account's route.
    for node, other in (near, far), (far, near):
        operator_of(other).subscribe('ready')
        node.wait_for_interest('ready')
    responder = Client(far, 's', name='responder')
    responder.subscribe('work')
    near.wait_for_interest('work')
    watcher, requester = Client(near, 's'), Client(near, 'a', name='requester')
    watcher.subscribe('results')
    requester.subscribe('inbox')
    requester.publish('ask', 'question', 'inbox', FORGED)
    request = responder.take()
    responder.publish(request.reply, 'answer')
    assert requester.take().body == 'answer'
    identity, = (line.partition(':')[2] for line in request.headers.splitlines()
                 if line.startswith('Nats-Request-Info:'))
    return json.loads(identity), watcher.event('results')


def stable(client):
    return {key: value for key, value in client.items() if key not in ('start', 'id', 'rtt')}


def outcome(asking, answering):
    identity, result = converse(asking, answering)
    assert result['service'] >= 0, result
    # nats-server does not limit the other server's measurement to its own.
    assert asking != BINARY or result['total'] >= result['service'], result
    return [stable(identity), sorted(result), result['status'], stable(result['requestor']),
            stable(result['responder'])]


def test_latency_results_are_those_of_nats_server_in_either_role():
    newest = NEWER[-1]
    expected = outcome(newest, newest)
    for pair in (BINARY, newest), (newest, BINARY), (BINARY, OLDEST), (BINARY, BINARY):
        found = outcome(*pair)
        assert found == expected, (pair, found, expected)


if __name__ == '__main__':
    main(globals())
