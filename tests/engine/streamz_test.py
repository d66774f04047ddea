#!/usr/bin/env python3
"""Streams and consumers in /streamz and /metrics, and the engine in the server's statistics."""

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, Node, add_stream, call, store_message
from tests.engine.options_test import start
from tests.harness import expect, nodes, on_both, wait_for
from tests.harness.processes import status_of

ACCOUNTS = f"""accounts {{ A {{ users: [{{user: a, password: a}}], jetstream: true }}
    B {{ users: [{{user: b, password: b}}], jetstream {{ max_file: 2500 }} }}
    {nodes.SYSTEM} }}
system_account: SYS
"""


def states(node, query=''):
    return {(each['account'], each['stream']): (each['state'], each['details'].get('reached_limit'))
            for each in node.json_of('/streamz' + query)['streams']}


def fill(client):
    for name, limits in (('COUNT', {'max_msgs': 2, 'discard': 'new'}), ('RING', {'max_msgs': 2}),
                         ('SIZE', {'max_bytes': 2500, 'discard': 'new'})):
        add_stream(client, name, **limits)
        for _ in range(2):
            store_message(client, name, 'x' * 1000)
    call(client, 'CONSUMER.CREATE.RING', stream_name='RING',
         config={'ack_policy': 'none', 'inactive_threshold': 10**12})
    call(client, 'CONSUMER.DURABLE.CREATE.RING.C', stream_name='RING',
         config={'durable_name': 'C', 'ack_policy': 'explicit'})
    client.subscribe('inbox')
    for _ in range(2):
        client.publish('$JS.API.CONSUMER.MSG.NEXT.RING.C', '1', 'inbox')
        client.request(client.take('RING').reply, '-NAK')


def test_limits_and_redeliveries_show_with_bounded_labels():
    both = [Node('', engine) for engine in (OLDEST, NEWEST)]
    for node in both:
        fill(node.client())
    for node in both:
        wait_for('the redelivery', lambda: node.samples('consumer_redelivered_msgs') == [1])
        expect(states(node), {('$G', 'COUNT'): ('full', 'max_msgs'), ('$G', 'RING'): ('ok', None),
                              ('$G', 'SIZE'): ('full', 'max_bytes')})
        expect(node.samples('consumer_pending_msgs', 'stream="RING",consumer="C"'), [1])
        expect(node.samples('jetstream_consumers', 'state="ok"'), [2])
        expect(node.samples('stream_limit_ratio', 'RING'), [1])
        expect(set(states(node, '?limit=2')), {('$G', 'COUNT'), ('$G', 'SIZE')})
        bounded = node.text_of('/metrics?streams=2')
        expect(bounded.count('\nwirebird_stream_full{'), 2)
        consumer, = node.json_of('/streamz?stream=RING&consumer=C')['consumers']
        expect(consumer['history'][-1]['delivered'], 2)
        expect(node.get('/streamz?limit=x').status, 400)


def test_accounts_stay_apart_and_a_long_list_is_not_requested():
    node = Node(ACCOUNTS + 'max_payload: 64KB, max_pending: 64KB')
    first, second = node.client('a'), node.client('b')
    for client in first, second:
        add_stream(client, 'S')
        for _ in range(2):
            store_message(client, 'S', 'x' * 1000)
    for number in range(15):
        call(first, f'CONSUMER.DURABLE.CREATE.S.C{number}', stream_name='S',
             config={'durable_name': f'C{number}', 'ack_policy': 'explicit'})
    wait_for('the limit', lambda: node.json_of('/streamz')['partial'])
    expect(node.json_of('/streamz')['consumers'], [])
    expect(states(node, '?acc=A'), {('A', 'S'): ('ok', None)})
    expect(states(node, '?acc=B'), {('B', 'S'): ('full', 'account')})
    expect(states(node, '?acc=C'), {})
    assert first.request('$SYS.REQ.SERVER.PING.STREAMZ').is_no_responders
    expect(node.client('sys').ask('SERVER.PING.STREAMZ', account='B')['data']['total_streams'], 1)


def test_a_response_that_is_too_large_leaves_the_link_open():
    node = Node(ACCOUNTS + 'dataplane { memory_limit: 128MB }', workers=1)
    client, operator = node.client('a'), nodes.operator_of(node)
    for number in range(15):  # in JSON, each `<` takes six bytes
        add_stream(client, f'S{number}', storage='memory', metadata={'large': '<' * 120000})
    operator.send_request('$SYS.REQ.SERVER.PING.JSZ', '{"streams":true,"config":true}')
    wait_for('the drop', lambda: any(node.samples('broker_deliveries_no_memory_total')))
    expect(node.json_of('/jsz')['streams'], 15)
    assert 'Maximum Payload' not in node.read_log()


@on_both
def test_a_ping_has_the_statistics_of_jetstream(binary):
    server = start(binary, 'max_file_store: 7000000', ACCOUNTS)
    client, operator = server.client('a'), nodes.operator_of(server)
    add_stream(client, 'S')
    store_message(client, 'S', 'x' * 1000)
    shown = wait_for('the engine', lambda: operator.ask('SERVER.PING')['statsz'].get('jetstream'))
    expect(set(shown), {'config', 'stats', 'limits'})
    expect((shown['config']['max_storage'], shown['config'].get('store_dir')), (7000000, None))
    expect(shown['stats']['storage'], 1031)


def test_memory_includes_the_engine():
    node = Node(ACCOUNTS)
    operator = nodes.operator_of(node)

    def is_sum(shown):
        own, engine = (1024 * int(status_of(pid)['VmRSS'][0])
                       for pid in (node.child.pid, node.engine()))
        return abs(shown - own - engine) < engine / 2
    wait_for('/varz', lambda: is_sum(node.json_of('/varz')['mem']))
    wait_for('/metrics', lambda: is_sum(node.samples('resident_memory_bytes')[0]))
    wait_for('STATSZ', lambda: is_sum(operator.ask('SERVER.PING')['statsz']['mem']))


def test_acknowledgements_count_as_one_subject():
    node = Node()
    client = node.client()
    for number in range(50):
        client.publish(f'$JS.ACK.S.C.1.{number}.{number}.1700000000.0')
        client.publish(f'$JS.FC.S.C.{number}')
    client.flush()
    wait_for('the subjects', lambda: {'$JS.ACK.>': 50, '$JS.FC.>': 50} == {
        each['subject']: each['msgs'] for each in node.json_of('/trafficz')['no_subscriber']})


if __name__ == '__main__':
    engines.main(globals())
