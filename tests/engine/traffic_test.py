"""Mappings, imports and traces on the way to streams and from them."""

import base64
import os
import pathlib
import signal
import subprocess

from tests.engine import engines
from tests.engine.engines import add_stream, call, store_when_heard
from tests.harness import (WIREBIRD, Server, expect, folder, free_port, main, newest, on_both,
                           repeat, wait_for)

ACCOUNTS = '''accounts {
  A { jetstream: true, users: [{user: a, password: a}]
      mappings: {"orders.>": "stored.orders.>", pushed: elsewhere}, msg_trace: events
      exports: [{service: "$JS.API.>", response_type: stream}, {service: S, response_type: stream}]
  }
  B { users: [{user: b, password: b}]
      exports: [{service: "a.>", response_type: stream}, {service: S, response_type: stream}]
      imports: [{service: {account: A, subject: "$JS.API.>"}, to: "a.>"}
                {service: {account: A, subject: S}}] }
  C { users: [{user: c, password: c}]
      imports: [{service: {account: B, subject: "a.>"}}, {service: {account: B, subject: S}}] }
}
authorization { timeout: 60 }
'''


def start(binary, more=''):
    if binary == WIREBIRD:
        return engines.Node(ACCOUNTS + more, newest())
    return engines.plain_server(binary, folder(), more=ACCOUNTS + more)


def add_consumer(client, name, **config):
    return call(client, f'CONSUMER.CREATE.S.{name}', stream_name='S',
                config={'durable_name': name, 'ack_policy': 'explicit'} | config)


def add_republisher(client):
    client.subscribe('orders.>')
    add_stream(client, 'S', subjects=['stored.>'],
               republish={'src': 'stored.orders.>', 'dest': 'orders.>'})
    store_when_heard(client, 'orders.1')
    expect(client.take('orders.1').fields['Nats-Sequence'], '1')


@on_both
def test_the_output_of_a_stream_is_not_mapped(binary):
    node = start(binary)
    client = node.client('a')
    add_republisher(client)
    add_consumer(client.subscribe('pushed'), 'PUSH', deliver_subject='pushed')
    assert client.take('stored.orders.1').reply.startswith('$JS.ACK.')
    expect(engines.store_message(client, 'orders.2'), 2)
    client.close()
    client = node.client('a')  # the source of a mapping is no subscriber
    wait_for('the end of the interest',
             lambda: not call(client, 'CONSUMER.INFO.S.PUSH').get('push_bound'))


@on_both
def test_a_subject_with_an_at_sign_is_delivered_and_acknowledged(binary):
    client = start(binary).client('a').subscribe('pushed')
    add_stream(client, 'S', subjects=['mail.>'])
    store_when_heard(client, 'mail.alice@example.com')
    add_consumer(client, 'PUSH', deliver_subject='pushed')
    repeat(client, client.take('mail.alice@example.com').reply, lambda each: not each.headers)
    expect(call(client, 'CONSUMER.INFO.S.PUSH')['num_ack_pending'], 0)


@on_both
def test_a_pull_through_imports_ends_with_its_subscription(binary):
    port = free_port()
    node = start(binary, f'leafnodes {{ listen: "127.0.0.1:{port}" }}')
    leaf, lost_leaf = (Server(newest(), config=(
        f'leafnodes {{ remotes: [{{url: "nats://b:b@127.0.0.1:{port}"}}] }}')) for _ in range(2))
    owner, fetch = node.client('a'), 'a.CONSUMER.MSG.NEXT.S.C'
    add_stream(owner, 'S')
    add_consumer(owner, 'C', max_deliver=1)

    def wait_for_pulls(count):
        wait_for(f'{count} pulls',
                 lambda: call(owner, 'CONSUMER.INFO.S.C')['num_waiting'] == count)

    workers = [*map(node.client, 'bbc'), leaf.client(), lost_leaf.client(), node.client('c')]
    for number, worker in enumerate(workers):
        repeat(worker, fetch, lambda each: ' 400 ' in each.headers, '{')
        worker.subscribe(f'work.{number}.*', 'work').publish(fetch, '5', f'work.{number}.x')
    wait_for_pulls(len(workers))
    workers[0].send('UNSUB work\r\n')
    for worker in workers[1:4]:
        worker.close()
    lost_leaf.kill()
    wait_for_pulls(1)
    for body in 'abcde':
        store_when_heard(owner, 'S', body)
        expect(workers[-1].take(lambda each: each.sid == 'work').body, body)


def test_a_pull_through_imports_ends_in_a_cluster_with_a_gateway():
    more = ACCOUNTS + 'gateway { name: c, listen: "127.0.0.1:-1" }'
    nodes = engines.cluster(2, more, newest(), user='a')
    owner, fetch = nodes[0].client('a'), 'a.CONSUMER.MSG.NEXT.PROBE.C'
    engines.insist(owner, 'CONSUMER.CREATE.PROBE.C', stream_name='PROBE',
                   config={'durable_name': 'C', 'ack_policy': 'explicit', 'num_replicas': 1})

    def wait_for_pulls(count):
        repeat(owner, '$JS.API.CONSUMER.INFO.PROBE.C',
               lambda each: f'"num_waiting":{count}' in each.body)

    workers = [node.client(user) for node in nodes for user in 'bc']
    for number, worker in enumerate(workers):
        repeat(worker, fetch, lambda each: ' 400 ' in each.headers, '{')
        worker.subscribe(f'work.{number}').publish(fetch, '5', f'work.{number}')
    wait_for_pulls(len(workers))
    for worker in workers:
        worker.close()
    wait_for_pulls(0)


def test_direct_gets_are_shared_with_the_replica_on_the_own_node():
    node, _ = nodes = engines.cluster(2, engine=newest(), workers=2)
    clients, value, count = [node.client() for _ in range(2)], 20_000 * 'x', 100
    engines.insist(clients[0], 'STREAM.CREATE.S', name='S', num_replicas=2, storage='memory',
                   allow_direct=True)
    store_when_heard(clients[0], 'S', value)
    engines.wait_for_direct_gets(nodes, 'S')
    for each in nodes:
        wait_for('the message on each replica', lambda: each.json_of('/jsz')['messages'] == 1)

    def values_from_the_route():
        return sum(route['in_bytes'] for route in node.routes()) // len(value)

    for client in clients:  # only one of their workers has the link to the engine
        before = values_from_the_route()
        for _ in range(count):
            assert client.request('$JS.API.DIRECT.GET.S.S').body == value
        # Half are expected, and the bounds are seven standard deviations away.
        wait_for('answers of the other node', lambda: values_from_the_route() - before > 15)
        assert values_from_the_route() - before < count - 15


@on_both
def test_a_fast_batch_crosses_imports(binary):
    node = start(binary)
    add_stream(node.client('a'), 'S', allow_batched=True)
    for user in 'bc':
        client = node.client(user).subscribe('batch.>')
        stored = store_when_heard(client, 'S')
        client.send(''.join(f'PUB S batch.{user}.10.fail.{number}.{operation}.$FI 1\r\nx\r\n'
                            for number, operation in ((1, 0), (2, 1), (3, 2))))
        answer = client.take(lambda each: '"count"' in each.body).json
        expect(answer, {'stream': 'S', 'seq': stored + 3, 'batch': user, 'count': 3})


ONLY = {'Nats-Trace-Dest': 'events', 'Nats-Trace-Only': 'true'}
SAMPLED = {'traceparent': '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'}


def take_steps(client):
    """Returns the steps of the next event, which has no further hop, behind the arrival."""
    event = client.event('events')
    expect((event['server']['id'], event.get('hops')), (client.info['server_id'], None))
    return [{key: value for key, value in each.items() if key != 'ts'}
            for each in event['events'][1:]]


def stored_in(stream, subject=None):
    return [{'type': 'js', 'stream': stream, 'subject': subject or stream}]


def freeze_engine(node):
    engine = node.kill_child(node.engine(), signal.SIGSTOP)
    wait_for('the stop', lambda: all('(stopped)' in each.read_text() for each in
                                     pathlib.Path(f'/proc/{engine}/task').glob('*/status')))
    return engine


@on_both
def test_a_trace_reaches_the_stream(binary):
    client = start(binary).client('a').subscribe('events')
    add_stream(client, 'S', max_msg_size=1000)
    store_when_heard(client, 'S')
    client.publish('S', 'x', headers=ONLY)
    expect(take_steps(client), stored_in('S'))
    expect(client.request('S', 'y', {'Nats-Trace-Dest': 'events'}).json['seq'], 2)
    expect(take_steps(client), stored_in('S'))
    client.publish('S', 'x' * 2000, headers=ONLY)
    expect(take_steps(client),
           [{'type': 'js', 'stream': 'S', 'error': 'maximum payload exceeded'}])
    add_stream(client, 'I', retention='interest')
    store_when_heard(client, 'I')
    client.publish('I', 'x', headers=ONLY)
    expect(take_steps(client), [stored_in('I')[0] | {'nointerest': True}])

    # Only a header with the destination gives Nats-Trace-Only an effect.
    expect(client.request('S', 'z', SAMPLED).json['seq'], 3)
    expect(take_steps(client), stored_in('S'))
    expect(client.request('S', '!', SAMPLED | {'Nats-Trace-Only': 'true'}).json['seq'], 4)
    expect([each['type'] for each in take_steps(client)], ['js'])
    expect(engines.read_stream(client, 'S'), ['x', 'y', 'z', '!'])
    expect([each for each in client.flush().messages if each.subject == 'events'], [])


def test_a_trace_has_one_event_whatever_the_worker_encoding_or_state_of_the_engine():
    node = engines.Node(engine=newest(), workers=2)
    clients = [node.client() for _ in range(4)]
    add_stream(clients[0], 'S')
    store_when_heard(clients[0], 'S')
    for client, encoding in zip(clients, ('snappy', 'gzip', 'br', 's2')):
        headers = {'Nats-Trace-Dest': 'events', 'Accept-Encoding': encoding,
                   'events': '"events":[{"type":"js"}]}', 'Long': 'abc' * 15_000}
        sequence = client.subscribe('events', 'e').request('S', 'x', headers).json['seq']
        expect(take_steps(client), stored_in('S'))
        client.send('UNSUB e\r\n')
        stored = call(client, 'STREAM.MSG.GET.S', seq=sequence)['message']['hdrs']
        assert f'Accept-Encoding: {encoding}\r\n'.encode() in base64.b64decode(stored)
        expect([each for each in client.flush().messages if each.subject == 'events'], [])

    client = clients[0].subscribe('events')
    silent = [{'type': 'js', 'stream': '', 'error': 'The storage engine has not reported'}]
    engine = freeze_engine(node)
    try:
        client.publish('S', headers=ONLY)
        done = subprocess.run([WIREBIRD, 'trace', '-s', f'127.0.0.1:{node.port}', '-t', '60s', 'S'],
                              capture_output=True, text=True, check=False)
        assert done.returncode == 4 and 'engine has not reported' in done.stdout, done
        expect(take_steps(client), silent)
    finally:
        os.kill(engine, signal.SIGCONT)
    client.publish('S', headers=ONLY)
    expect(take_steps(client), stored_in('S'))  # and the late events have been dropped

    freeze_engine(node)
    client.publish('S', headers=ONLY)
    client.flush()
    node.kill_child(engine, signal.SIGKILL)
    expect(take_steps(client), silent)


def test_a_trace_reaches_the_stream_in_a_cluster():
    nodes = engines.cluster(2, ACCOUNTS, newest(), user='a')
    ids = {each.json_of('/varz')['server_id'] for each in nodes}
    for node in nodes:
        client = node.client('a').subscribe('events')
        stored = store_when_heard(client, 'PROBE')
        client.publish('PROBE', 'x', headers=ONLY)
        expect(client.request('PROBE', 'y', {'Nats-Trace-Dest': 'events'}).json['seq'], stored + 1)
        events = [client.event('events') for _ in range(2)]
        if events[0]['events'][0]['kind'] != 0 or 'hops' in events[0]:  # the other node leads
            events += [client.event('events') for _ in range(2)]
        assert {each['server']['id'] for each in events} <= ids, events
        steps = [step for each in events for step in each['events'] if step['type'] != 'in']
        expect([(each['stream'], each.get('error')) for each in steps if each['type'] == 'js'],
               2 * [('PROBE', None)])
        expect(len(steps), len(events))  # the other steps are on the route between the nodes
        client.close()
    text = subprocess.check_output(
        [WIREBIRD, 'trace', '-s', f'a:a@127.0.0.1:{node.port}', '-t', '60s', 'PROBE'], text=True)
    assert 'stream PROBE' in text and 'engine' not in text, text


def test_an_engine_without_tracing_stores_no_trace():
    client = engines.Node(engine=engines.OLDEST).client().subscribe('events')
    add_stream(client, 'S')
    store_when_heard(client, 'S')
    client.publish('S', 'x', headers=ONLY)
    step, = take_steps(client)
    assert step['type'] == 'js' and 'does not support' in step['error'], step
    expect(engines.store_message(client, 'S'), 2)


if __name__ == '__main__':
    main(globals())
