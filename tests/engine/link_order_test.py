"""What waits for a PING of an account's link, and what passes the backlog of that link."""

import contextlib
import itertools
import json
import re
import signal

from tests.engine import engines
from tests.engine.scripted_engine import ScriptedEngine, frozen_engine
from tests.harness import Server, expect, free_port, settle
from tests.harness.waits import wait_for

ACCOUNTS = '''accounts {
  A { jetstream: true, users: [{user: a, password: a}], exports: [{service: "$JS.ACK.>"}] }
  B { jetstream: true, users: [{user: b, password: b}] }
  I { users: [{user: i, password: i}], imports: [{service: {account: A, subject: "$JS.ACK.>"}}] }
}
'''
FLOODED = 40_000  # ten times the window


@contextlib.contextmanager
def scripted(workers, more=''):
    """Yields the node, the engine, and the link of account A, which wants `flood` and the ACKs."""
    node = engines.Node(ACCOUNTS + more, inside='domain: hub', workers=workers)
    with frozen_engine(node) as pid:
        engine = ScriptedEngine(pid)
        engine.other = node.client('b')
        ask(engine.other, 'INFO')  # it follows the first list of interest
        engine.links['B'].unanswered_through(b'PING\r\n')
        engine.links['B'].send('PONG\r\n')
        engine.next_call()
        link = engine.links['A']
        link.lines_after('LS+ flood\r\nLS+ $JS.ACK.>\r\n')
        yield node, engine, link


def ask(client, *calls):
    for call in calls:
        client.publish('$JS.hub.API.' + call, '', 'answers')
    client.flush()


def arrived_requests(engine):
    """Returns the new calls with their reply subjects. A call of account B marks their end."""
    ask(engine.other, 'STREAM.INFO.END')
    return list(itertools.takewhile(lambda each: each[0] != 'STREAM.INFO.END',
                                    iter(engine.next_call, None)))


def arrived_calls(engine):
    return [call for call, _ in arrived_requests(engine)]


def next_requests(engine):
    """Answers the PINGs of account A until requests arrive, and returns those."""
    def arrived():
        engine.links['A'].catch_up()
        return arrived_requests(engine)
    return wait_for('a request', arrived)


def expect_to_wait(engine, client, *calls):
    ask(client, *calls)
    expect(arrived_calls(engine), [])
    engine.links['A'].catch_up()
    expect([engine.next_call()[0] for _ in calls], list(calls))


def expect_no_wait(engine, client, *calls):
    ask(client, *calls)
    expect(arrived_calls(engine), list(calls))


def flood(client):
    client.send(b'PUB flood 1\r\nx\r\n' * FLOODED + b'PUB flood 4\r\nlast\r\n')
    client.flush()


def test_a_request_follows_each_change_of_its_accounts_interest():
    with scripted(workers=3) as (node, engine, _):
        clients = [node.client('a') for _ in range(3)]
        for changer, other in zip(clients, clients[1:] + clients[:1]):
            for client in changer, other:
                for change in 'SUB inbox 1\r\n', 'UNSUB 1\r\n':
                    expect(changer.errors_of(change), [])
                    expect_to_wait(engine, client, 'STREAM.INFO.S', 'CONSUMER.INFO.S.C', 'INFO')
                    expect_no_wait(engine, client, 'STREAM.INFO.S', 'CONSUMER.INFO.S.C')


def test_a_request_follows_the_unsub_of_its_leaf_connection():
    port = free_port()
    with scripted(2, f'leafnodes {{ listen: "127.0.0.1:{port}" }}') as (node, engine, link):
        site = Server(config=f'leafnodes {{ remotes: [{{url: "nats://a:a@127.0.0.1:{port}"}}] }}')
        mover, local = site.client().subscribe('answers'), node.client('a')
        settle([local, mover], [local, mover.subscribe('old', 'old')])
        mover.send('UNSUB old\r\n')
        ask(mover, 'CONSUMER.CREATE.S.C')
        link.unanswered_through(b'LS- old\r\nPING\r\n')
        expect(arrived_calls(engine), [])
        link.send('PONG\r\n')
        expect(engine.next_call()[0], 'CONSUMER.CREATE.S.C')


def test_a_consumer_call_follows_acknowledgements():
    with scripted(workers=2) as (node, engine, _):
        client = node.client('a').subscribe('answers')
        expect_to_wait(engine, client, 'INFO')
        client.publish('$JS.ACK.S.C.1')
        expect_no_wait(engine, client, 'STREAM.INFO.S')
        expect_to_wait(engine, client, 'CONSUMER.DELETE.S.C')
        client.publish('flood')
        expect_no_wait(engine, client, 'CONSUMER.INFO.S.C')


def test_the_response_to_a_consumer_call_follows_the_deliveries():
    with scripted(workers=2) as (node, engine, link):
        client = node.client('a').subscribe('answers').subscribe('inbox')
        expect_to_wait(engine, client, 'INFO')
        for call in 'CONSUMER.CREATE.S.C', 'CONSUMER.INFO.S.C', 'CONSUMER.LIST.S':
            ask(client, call, 'STREAM.INFO.S')
            for body in 'count', 'other':
                engine.system.send(f'LMSG {engine.next_call()[1]} 5\r\n{body}\r\n')
            expect(client.take().body, 'other')
            link.send('LMSG inbox 8\r\ndelivery\r\n')
            link.catch_up()
            expect([client.take().body for _ in range(2)], ['delivery', 'count'])


def test_a_request_waits_for_interest_and_acknowledgements_but_not_for_the_backlog():
    """The acknowledgements of account I come through an import."""
    for workers, user in (1, 'a'), (3, 'i'):
        with scripted(workers) as (node, engine, link):
            client, reader = node.client('a'), node.client(user)
            flood(client)
            client.subscribe('inbox', 'inbox')
            reader.publish('$JS.ACK.S.C.1')
            reader.flush()
            client.send('UNSUB inbox\r\n')
            ask(client, 'CONSUMER.DELETE.S.C')
            unread = link.unanswered_through(b'LS- inbox\r\nPING\r\n')
            assert unread.index(b'LS+ inbox') < unread.index(b'$JS.ACK.S.C.1')
            assert unread.count(b'LMSG flood') < FLOODED * 3 / 4
            link.send('PONG\r\n' * (unread.count(b'PING\r\n') - 1))
            expect(arrived_calls(engine), [])
            link.send('PONG\r\n')
            expect(engine.next_call()[0], 'CONSUMER.DELETE.S.C')
            expect((unread + link.read_through(b'last\r\n')).count(b'LMSG flood'), FLOODED + 1)


def send_create(client, name, inbox):
    body = json.dumps({'config': {'deliver_subject': inbox}})
    client.publish('$JS.hub.API.CONSUMER.CREATE.S.' + name, body, 'answers')
    client.flush()


def describe(engine, client, name, **config):
    """The client, which subscribes to `answers`, gets the description of a consumer."""
    link = engine.links['A']
    ask(client, 'CONSUMER.INFO.S.' + name)
    link.catch_up()
    body = json.dumps({'stream_name': 'S', 'name': name, 'config': config})
    engine.system.send(f'LMSG {engine.next_call()[1]} {len(body)}\r\n{body}\r\n')
    link.unanswered_through(b'PING\r\n')
    link.send('PONG\r\n')
    client.take('answers')


def test_an_acknowledgement_follows_its_result_and_precedes_a_move_or_deletion():
    ack = '$JS.ACK.S.C.1.1.1.0.0'
    with scripted(workers=3) as (node, engine, link):
        shipper, admin, *clients = (node.client('a') for _ in range(5))
        describe(engine, admin.subscribe('answers'), 'C', durable_name='C', deliver_subject='old')
        # The caller is the worker itself, or its successor.
        for worker, caller, is_move in zip(clients, clients[:2] + clients[:1], (True, False, True)):
            flood(shipper)
            worker.publish('flood', 'result')
            worker.publish(ack)
            worker.flush()
            send_create(caller, 'C', 'old')  # an update that is no move
            if is_move:
                send_create(caller, 'C', 'new')
            else:
                ask(caller, 'CONSUMER.DELETE.S.C')
            ask(caller, 'CONSUMER.INFO.S.C', 'CONSUMER.DELETE.S.OTHER')
            ask(admin, 'CONSUMER.INFO.S.C')
            passing = ['CONSUMER.CREATE.S.C', 'CONSUMER.DELETE.S.OTHER']
            following = ['CONSUMER.INFO.S.C']
            (passing if is_move else following).append('CONSUMER.INFO.S.C')  # that of the admin
            unread, calls = b'', []
            while ack.encode() not in unread:
                unread += link.unanswered_through(b'PING\r\n')
                calls += arrived_calls(engine)
                link.send('PONG\r\n')
            expect(calls, passing)
            assert unread.index(b'last') < unread.index(b'result') < unread.index(ack.encode())
            [(delayed, reply)] = next_requests(engine)
            expect(delayed, f'CONSUMER.{"CREATE" if is_move else "DELETE"}.S.C')
            for _ in range(3):
                link.catch_up()
                expect(arrived_calls(engine), [])
            engine.system.send(f'LMSG {reply} 2\r\n{{}}\r\n')
            expect([call for call, _ in next_requests(engine)], following)


def test_an_inbox_is_withdrawn_behind_acknowledgements_only_if_their_consumer_could_expire():
    configs = {'ephemeral': {}, 'group workers': {'deliver_group': 'workers'}, 'resumed': {},
               'brief': {'durable_name': 'b', 'inactive_threshold': 5 * 10**9},
               'durable': {'durable_name': 'd'}, 'watcher': {'ack_policy': 'none'}, 'idle': {}}
    with scripted(workers=2) as (node, engine, link):
        client = node.client('a').subscribe('answers')
        client.send(''.join(f'SUB {inbox} {inbox[0]}\r\n' for inbox in configs))
        for inbox, config in configs.items():
            describe(engine, client, inbox[0], deliver_subject=inbox.split()[0], **config)
        client.send('UNSUB e\r\n')  # as in a reconnect
        link.read_through(b'LS- ephemeral\r\n')
        client.send('SUB ephemeral e\r\n')
        flood(client)
        for name in 'egrbdw':
            client.publish(f'$JS.ACK.S.{name}.1')
        client.send(''.join(f'UNSUB {inbox[0]}\r\n' for inbox in configs) + 'SUB resumed r\r\n')
        client.flush()
        client.publish('flood', 'later job')
        client.flush()
        expect(re.findall(rb'LS- (\w+)', link.read_through(b'$JS.ACK.S.w.1')),
               [b'durable', b'watcher', b'idle'])
        expect(re.findall(rb'LS- (\w+)', link.read_through(b'later job')),
               [b'ephemeral', b'group', b'brief'])


def test_a_consumer_is_described_as_unbound_while_its_withdrawal_is_in_the_backlog():
    with scripted(workers=2) as (node, engine, link):
        client = node.client('a').subscribe('answers')
        describe(engine, client.subscribe('inbox', 'inbox'), 'C', deliver_subject='inbox')
        flood(client)
        client.publish('$JS.ACK.S.C.1')
        client.send('UNSUB inbox\r\n')
        ask(client, 'CONSUMER.INFO.S.C')
        unread, requests = b'', []
        while not requests:
            unread += link.unanswered_through(b'PING\r\n')
            link.send('PONG\r\n')
            requests = arrived_requests(engine)
        assert b'last' not in unread and b'LS- inbox' not in unread
        unbound = '{"stream_name":"S","name":"C","config":{"deliver_subject":"inbox"}'
        response = unbound + ',"push_bound":true}'
        engine.system.send(f'LMSG {requests[0][1]} {len(response)}\r\n{response}\r\n')
        arrived_calls(engine)
        assert b'$JS.ACK.S.C.1' in link.read_through(b'LS- inbox\r\n')
        link.catch_up()
        expect(client.take('answers').body, unbound + '}')


def test_a_stopping_server_sends_its_backlog_before_the_last_ping():
    for number in signal.SIGINT, signal.SIGTERM:
        with scripted(workers=2) as (node, _, link):
            flood(node.client('a'))
            node.signal(number)
            expect(link.unanswered_through(b'last\r\n').count(b'LMSG flood'), FLOODED + 1)
            link.unanswered_through(b'PING\r\n')
        node.wait_for_end()


if __name__ == '__main__':
    engines.main(globals())
