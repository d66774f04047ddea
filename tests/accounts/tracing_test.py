#!/usr/bin/env python3
"""Message tracing. Each expectation also holds for the newest nats-server."""

import json

from tests.accounts.named_client import Client
from tests.harness import expect, newest, nodes, wait_for
from tests.harness.nodes import BINARY, Node

ACCOUNTS = '''accounts {
  S {
    users: [{user: s, password: p}]
    exports: [{stream: "feed.>"}, {service: open, allow_trace: true}, {service: closed}]
  }
  A {
    users: [{user: a, password: p}
            {user: limited, password: p,
             permissions: {publish: [t, allowed], subscribe: {deny: "t.secret"}}}]
    imports: [{stream: {account: S, subject: "feed.open"}, prefix: in, allow_trace: true}
              {stream: {account: S, subject: "feed.closed"}, prefix: in}
              {service: {account: S, subject: open}, to: call.open}
              {service: {account: S, subject: closed}, to: call.closed}]
    mappings: {"old.*": "t.{{wildcard(1)}}"}
    msg_trace: sampled
  }
}'''
SAMPLED = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
ONLY = {'Nats-Trace-Only': 'true'}
NO_SUPPORT = 'remote does not support message tracing'


def steps(event):
    """The entries of an event without times and connection ids, in an order of their own."""
    assert event['events'][0]['type'] == 'in' and all(each['ts'] for each in event['events'])
    return sorted(' '.join(str(value) for key, value in each.items() if key not in ('ts', 'cid'))
                  for each in event['events'])


def single_servers():
    return [Node(binary, 'n', ACCOUNTS, cluster=None) for binary in (newest(), BINARY)]


def pairs(*binaries, text=ACCOUNTS):
    """Yields clusters of two servers, `near` and `far`."""
    for first, second in binaries:
        near = Node(first, 'near', text)
        yield near, Node(second, 'far', text, [near.route_port])


def test_one_event_lists_the_deliveries_of_all_workers():
    for node in single_servers():
        plain = [Client(node, 'a', f'c{n}', 't.*') for n in range(6)]
        member = Client(node, 'a', 'member', 't.a q')
        sender = Client(node, 'a', 'sender', 'trace')
        wanted = sorted(['in 0 sender A old.a', 'sm t.a', 'eg 0 member t.a q',
                         *(f'eg 0 c{n} t.*' for n in range(6))])
        expect(steps(sender.trace('old.a', ONLY, payload='not delivered')['n']), wanted)
        for payload in 'x', 'x' * 100_000:
            event = sender.trace('old.a', {'Other': 'a"b'}, payload=payload)['n']
            expect(steps(event), wanted)
            expect(event['request'], {'header': {'Nats-Trace-Dest': ['trace'], 'Other': ['a"b']},
                                      'msgsize': 48 + len(payload)})
            for client in *plain, member:
                expect(client.take().body, payload)


def test_traced_messages_keep_their_place_among_others():
    for node in single_servers():
        readers = [Client(node, 'a', f'c{n}', 't') for n in range(4)]
        sender = Client(node, 'a', 'sender', 'trace')
        heads = [f'NATS/1.0\r\nNats-Trace-{name}: trace\r\n\r\n'
                 for name in ('Dest', 'None', 'None')]
        sender.execute(''.join(f'HPUB t {len(heads[n % 3])} {len(heads[n % 3]) + 3}\r\n'
                               f'{heads[n % 3]}{n:03}\r\n' for n in range(1, 901)))
        for reader in readers:
            expect([int(reader.take().body) for _ in range(900)], list(range(1, 901)))
        expect({len(json.loads(sender.take().body)['events']) for _ in range(300)}, {5})


def test_the_event_of_a_fan_out_over_several_iterations_has_a_bounded_size():
    node = Node(BINARY, 'n', ACCOUNTS, cluster=None)
    reader = Client(node, 'a', 'reader', *['t'] * 20_000)
    sender = Client(node, 'a', 'sender', 'trace')
    event = sender.trace('t', ONLY)['n']
    expect(set(steps(event)), {'in 0 sender A t', 'eg 0 reader t'})
    assert 500_000 < len(json.dumps(event)) < 1 << 20
    wait_for('the count', lambda: sum(node.samples('broker_traces_cut_total')) == 1)
    reader.execute('')
    expect(reader.messages, [])


def test_a_trace_does_not_follow_a_response_into_the_account_of_the_requester():
    node = Node(BINARY, 'n', ACCOUNTS, cluster=None)
    responder = Client(node, 's', 'responder', 'closed', 'trace')
    requester = Client(node, 'a', 'requester', 'inbox')
    requester.execute('PUB call.closed inbox 0\r\n\r\n')
    reply = responder.take().reply
    expect(steps(responder.trace(reply)['n']), [f'in 0 responder S {reply}'])
    expect(requester.take().fields, {'Nats-Trace-Dest': 'trace disabled'})


def test_an_event_says_why_a_subscriber_got_nothing():
    for node in single_servers():
        Client(node, 'limited', 'denied', 't.*')
        sender = Client(node, 'a', 'sender', 'trace')
        expect(steps(sender.trace('t.secret')['n']), [
            'eg 0 denied t.* Not delivered because subscription denies this subject',
            'in 0 sender A t.secret'])
        silent = Client(node, 'a', 'silent', 'own', echo=False)
        silent.publish_with('own', {'Nats-Trace-Dest': 'trace'})
        expect(steps(json.loads(sender.take().body)),
               ['eg 0 silent own Not delivered because of no echo', 'in 0 silent A own'])


def test_a_trace_obeys_the_permissions_of_its_publisher():
    for node in single_servers():
        watcher = Client(node, 'a', 'watcher', '>')
        sender = Client(node, 'limited', 'sender')
        sender.publish_with('t', {'Nats-Trace-Dest': 'forbidden'})
        sender.publish_with('t', {'Nats-Trace-Dest': 'no.*.subject'} | ONLY)
        sender.publish_with('other', {'Nats-Trace-Dest': 'allowed'})
        message = watcher.take()
        expect(message.subject, 'allowed')
        expect(steps(json.loads(message.body)),
               ['in 0 sender A other Permissions Violation for Publish to "other"'])
        expect([error.split('"')[1] for error in sender.errors], ['forbidden', 'other'])


def test_only_headers_ask_for_a_trace_and_traceparent_is_not_rewritten():
    for node in single_servers():
        reader = Client(node, 'a', 'reader', 't')
        sender = Client(node, 'a', 'sender', 'trace', 'sampled')
        sender.publish_with('t', {'Other': 'Nats-Trace-Dest: trace'},
                            'Nats-Trace-Dest: trace\r\n\r\n')
        sender.publish_with('t', {'traceparent': SAMPLED[:-1] + '0'})
        sender.publish_with('t', {'TraceParent': SAMPLED} | ONLY)
        message = sender.take()
        expect((message.subject, json.loads(message.body)['request']['header']),
               ('sampled', {'TraceParent': [SAMPLED], 'Nats-Trace-Only': ['true']}))
        expect([reader.take() for _ in range(3)][-1].fields, {'TraceParent': SAMPLED} | ONLY)


def test_a_stream_import_is_traced_only_with_allow_trace():
    for node in single_servers():
        reader = Client(node, 'a', 'reader', 'in.>')
        sender = Client(node, 's', 'sender', 'trace')
        for more in ONLY, {}:
            expect(steps(sender.trace('feed.open', more)['n']),
                   ['eg 0 reader A feed.open', 'in 0 sender S feed.open', 'se A in.feed.open'])
            expect(steps(sender.trace('feed.closed', more)['n']),
                   ['in 0 sender S feed.closed', 'se A in.feed.closed'])
        expect([(each.subject, len(each.fields)) for each in (reader.take(), reader.take())],
               [('in.feed.open', 1), ('in.feed.closed', 1)])


def test_a_service_import_is_traced_only_with_allow_trace():
    for node in single_servers():
        responder = Client(node, 's', 'responder', '*')
        sender = Client(node, 'a', 'sender', 'trace')
        for more in ONLY, {}:
            expect(steps(sender.trace('call.open', more)['n']),
                   ['eg 0 responder S *', 'in 0 sender A call.open', 'si S call.open open'])
            expect(steps(sender.trace('call.closed', more)['n']),
                   ['in 0 sender A call.closed', 'si S call.closed closed'])
        assert responder.take().fields['Nats-Trace-Dest'].startswith('_R_.')
        expect(responder.take().fields['Nats-Trace-Dest'], 'trace disabled')


def test_a_trace_crosses_routes_and_imports_in_a_mixed_cluster():
    for near, far in pairs((BINARY, newest()), (newest(), BINARY), (BINARY, BINARY)):
        reader = Client(far, 'a', 'reader', 't')
        responder = Client(far, 's', 'responder', 'open q')
        sender = Client(near, 'a', 'sender', 'trace')
        near.wait_for_interest('t')
        near.wait_for_interest('open')
        far.wait_for_interest('trace')
        for more in ONLY, {}:
            events = sender.trace('t', more, servers=2)
            expect(steps(events['near']), ['eg 1 far 1', 'in 0 sender A t'])
            expect(steps(events['far']), ['eg 0 reader t', 'in 1 near A t'])
            expect((events['near']['hops'], events['far']['request']['header']['Nats-Trace-Hop']),
                   (1, ['1']))
            events = sender.trace('call.open', more, servers=2)
            expect(steps(events['far']), ['eg 0 responder open q', 'in 1 near S open'])
        for client in reader, responder:
            assert 'Nats-Trace-Only' not in client.take().fields


def test_an_old_server_gets_no_message_that_is_only_traced():
    text = 'accounts {A {users: [{user: a, password: p}]}}'
    for near, far in pairs((BINARY, nodes.OLDEST), (newest(), nodes.OLDEST), text=text):
        reader = Client(far, 'a', 'reader', 't')
        sender = Client(near, 'a', 'sender', 'trace')
        near.wait_for_interest('t')
        for more, outcome in (ONLY, 'Not delivered'), ({}, 'Message delivered'):
            error = sender.trace('t', more, payload=outcome)['near']['events'][1]['error']
            assert error.startswith(outcome) and NO_SUPPORT in error, error
        expect(reader.take().body, 'Message delivered')


def test_a_malformed_header_block_publishes_no_event_in_the_exporter():
    for near, far in pairs((BINARY, BINARY), (BINARY, newest())):
        responder = Client(far, 's', 'responder', '*')
        sender = Client(near, 'a', 'sender')
        near.wait_for_interest('*')
        for first in 'X', 'NATS/1.0 Nats-Request-Info':
            head = f'{first}\r\nNats-Trace-Dest: private\r\n\r\n'
            sender.execute(f'HPUB call.closed {len(head)} {len(head)}\r\n{head}\r\n')
            message = responder.take()
            expect((message.subject, list(message.fields)), ('closed', ['Nats-Request-Info']))


def test_a_message_that_names_an_account_for_its_events_is_not_traced():
    node = Node(BINARY, 'n', ACCOUNTS, cluster=None)
    sender = Client(node, 'a', 'sender', 't', 'trace')
    sender.publish_with('t', {'Nats-Trace-Dest': 'trace', 'Nats-Trace-Origin-Account': 'S'})
    expect([(each.subject, each.fields.get('Nats-Trace-Dest')) for each in sender.messages],
           [('t', 'trace disabled')])


def test_a_destination_that_an_old_server_passes_on_is_not_used():
    text = '''accounts {
      S {users: [{user: s, password: p}], exports: [{service: closed}]}
      A {users: [{user: a, password: p}], imports: [{service: {account: S, subject: closed}}]}
    }'''
    for near, far in pairs((nodes.NEWER[0], BINARY), text=text):
        responder = Client(far, 's', 'responder', '*')
        sender = Client(near, 'a', 'sender')
        near.wait_for_interest('*')
        for _ in range(2):
            sender.publish_with('closed', {'Nats-Trace-Dest': 'private'})
            message = responder.take()
            expect((message.subject, message.fields.get('Nats-Trace-Dest')),
                   ('closed', 'trace disabled'))


if __name__ == '__main__':
    nodes.main(dict(globals()))
