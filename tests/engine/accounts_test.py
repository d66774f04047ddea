#!/usr/bin/env python3
"""Accounts, permissions and limits hold for JetStream, alone, in a cluster and after reloads."""

import json
import os
import signal

from tests import harness as server
from tests.engine import engines
from tests.engine.engines import (NEWEST, Node, add_stream, api, call, read_stream, store_message,
                                  store_when_heard)
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM

ACCOUNTS = f'''accounts {{
  A {{ jetstream: true
      users: [{{user: a, password: a}}
              {{user: reader, password: reader, permissions: {{publish: "$JS.API.STREAM.INFO.*"}}}}]
      exports: [{{stream: "news.>"}}, {{service: "orders"}}, {{service: "$JS.API.STREAM.NAMES"}}]
      mappings: {{ old: renamed }} }}
  B {{ jetstream: {{ max_streams: 2, max_file: 1MB, max_memory: 1MB }}
      users: [{{user: b, password: b}}]
      imports: [{{stream: {{account: A, subject: "news.>"}}}}
                {{service: {{account: A, subject: orders}}}}
                {{service: {{account: A, subject: "$JS.API.STREAM.NAMES"}}, to: names_of_a}}] }}
  C {{ users: [{{user: c, password: c}}] }}
  {SYSTEM}
}}
system_account: SYS
'''


def without_probe(response):
    return [each for each in response['streams'] or [] if each != 'PROBE']


def names(session, headers=''):
    return without_probe(call(session, 'STREAM.NAMES', headers=headers))


def wait_for_messages(session, stream, count):
    server.wait_for(f'{count} messages in {stream}', lambda: call(
        session, 'STREAM.INFO.' + stream)['state']['messages'] >= count)


def check_isolation(a, b, c, reader):
    # In a cluster, the leader that lists streams may learn of them after their own server.
    server.wait_for('both streams', lambda: names(a) and names(b))
    assert names(a) == ['OF_A'] and names(b) == ['OF_B']
    for claim in {'acc': 'A'}, {'acc': 'B', 'svc': 'A'}, {'acc': 'SYS'}:
        for name in 'Nats-Request-Info', 'nats-request-info', 'X-Nats-Request-Info':
            forged = f'{name}: {json.dumps(claim)}\r\n'
            assert names(b, forged * 2) == ['OF_B']
            assert api(b, 'STREAM.DELETE.OF_A', forged)['error']['code'] == 404
            assert 'error' in (api(c, 'STREAM.INFO.OF_A', forged) or ['error'])
    b.publish('$JS.API.ACCOUNT.PURGE.A', '', 'nowhere')
    b.publish('$JS.API.ACCOUNT.PURGE.A', '', 'nowhere', 'Nats-Request-Info: {"acc":"SYS"}\r\n')
    assert names(b) == ['OF_B']
    assert call(reader, 'STREAM.INFO.OF_A')
    reader.publish('$JS.API.STREAM.DELETE.OF_A', '', 'nowhere')
    reader.publish('orders', 'forbidden')
    reader.flush()
    assert len(reader.errors) == 2 and 'Permissions Violation' in reader.errors[0]
    assert names(a) == ['OF_A']


def check_accounts(first, second):
    a, b = Client(first, 'a'), Client(second, 'b')
    add_stream(a, 'OF_A', subjects=['orders', 'renamed', 'in.>'],
               republish={'src': 'in.>', 'dest': 'news.>'})
    add_stream(b, 'OF_B', subjects=['news.>'])
    check_isolation(a, b, Client(second, 'c'), Client(second, 'reader'))

    assert without_probe(json.loads(b.request('names_of_a').body)) == ['OF_A']
    store_when_heard(b, 'orders', 'imported')
    store_when_heard(a, 'old', 'mapped')
    assert read_stream(a, 'OF_A') == ['imported', 'mapped']
    a.publish('news.1', 'from a client')
    wait_for_messages(b, 'OF_B', 1)
    store_message(a, 'in.2', 'from the engine')
    wait_for_messages(b, 'OF_B', 2)
    assert read_stream(b, 'OF_B') == ['from a client', 'from the engine']

    # The engine's own API calls must be made once, also if a client listens to them.
    Client(second, 'a').subscribe('>')
    add_stream(a, 'MIRROR', mirror={'name': 'OF_A'})
    wait_for_messages(a, 'MIRROR', 3)
    assert read_stream(a, 'MIRROR') == ['imported', 'mapped', 'from the engine']

    assert call(b, 'INFO', prefix='$JS.here.API')['limits']['max_streams'] == 2
    assert 'error' in api(b, 'STREAM.CREATE.BIG', name='BIG', max_bytes=2 << 20)
    add_stream(b, 'KV_bucket', subjects=['$KV.bucket.>'])
    stored = store_when_heard(b, '$KV.bucket.key')
    assert store_message(b, '$JS.here.API.$KV.bucket.key') == stored + 1
    server.wait_for('the leader to count the bucket', lambda: len(names(b)) == 2)
    assert 'maximum number of streams' in str(api(b, 'STREAM.CREATE.THIRD', name='THIRD'))


def test_accounts_of_one_server():
    node = Node(ACCOUNTS, inside='domain: here')
    check_accounts(node, node)

    def is_enabled(account):
        return node.get('/accountz?acc=' + account).json['account_detail']['jetstream_enabled']
    server.wait_for('JetStream in /accountz', lambda: is_enabled('A'))
    assert not is_enabled('C')


def check_a_subscription_that_precedes_the_engines_reload(*both):
    for node in both:
        os.kill(node.keeper(), signal.SIGSTOP)
        nodes.cleanup.callback(os.kill, node.keeper(), signal.SIGCONT)
        node.file.write_text(node.file.read_text().replace(
            '  C {', '  D { jetstream: true, users: [{user: d, password: d}] }\n  C {'))
        node.child.send_signal(signal.SIGHUP)
        node.wait_for_line('Reloaded: accounts')
    early = Client(both[0], 'd')
    early.subscribe('early')
    for node in both:
        os.kill(node.keeper(), signal.SIGCONT)
        node.wait_for_line('Reloaded the storage engine')
    engines.insist(early, 'STREAM.CREATE.OF_D', name='OF_D', storage='memory')

    def is_answered():
        """The API answers in the system account, but a stream needs the interest in its own."""
        early.publish('OF_D', '', 'early')
        early.flush()
        return any('"seq"' in each.body for each in early.messages)
    server.wait_for('an answer', is_answered)
    assert not any('Unknown account' in node.read_log() for node in both)


def test_accounts_of_a_cluster():
    first, second = engines.cluster(2, ACCOUNTS, NEWEST, 'a', inside='domain: here')
    check_accounts(first, second)
    meta = first.get('/jsz').json['meta_cluster']
    assert meta['cluster_size'] == 2 and meta['leader'] in ('n1', 'n2')
    assert [each['remote_name'] for each in first.routes()] == ['n2-wirebird']
    info = Client(first, 'a').infos[0]
    assert info['server_name'] == 'n1'
    assert set(info['connect_urls']) == {f'127.0.0.1:{each.port}' for each in (first, second)}
    check_a_subscription_that_precedes_the_engines_reload(first, second)


def test_a_reload_cannot_move_the_store():
    node = Node()
    node.own_settings = engines.settings(engines.folder())
    node.reload('', 'config reload not supported for JetStream store_dir')


if __name__ == '__main__':
    engines.main(globals())
