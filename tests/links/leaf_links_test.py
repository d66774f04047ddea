#!/usr/bin/env python3
"""Leaf connections between Wirebird, nats-server 2.9.10 and the newest nats-server."""

import json
import os
import socket
import tempfile

from tests import harness as server
from tests.harness import Client, drain, expect, newest, nodes, settle
from tests.harness.nodes import BINARY, OLDEST, main, operator_of
from tests.links.cable import Cable
from tests.links.edge import Edge, joined, pairs
from tests.links.supercluster import ACCOUNTS, document_of

SEED = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY'
KEY = 'UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4'
# Usually only the first failure is logged, which on a busy machine may be a timeout.
LOGS_EACH_FAILURE = ACCOUNTS + 'connect_error_reports: 1\n'


def crossing(publisher, subscriber, subjects):
    """Returns those of the subjects whose messages arrive."""
    settle([publisher], [subscriber])
    drain(subscriber)
    for each in subjects:
        publisher.publish(each, 'x')
    settle([publisher], [subscriber])
    return [each.subject for each in drain(subscriber) if not each.subject.startswith('mark.')]


def check_messages(publisher, subscriber):
    subscriber.subscribe('m.*', 'm')
    settle([publisher], [subscriber])
    sent = [(str(i) * (1 if i % 50 else 30_000), f'r.{i}' if i % 3 == 0 else '',
             f'N: {i}\r\n' if i % 7 == 0 else '') for i in range(200)]
    for body, reply, headers in sent:
        publisher.publish('m.x', body, reply, headers)
    settle([publisher], [subscriber])
    got = [(each.body, each.reply, each.headers[10:-2]) for each in drain(subscriber)]
    assert got == sent, next((one for one in zip(got, sent) if one[0] != one[1]), len(got))
    subscriber.send('UNSUB m\r\n')


def test_messages_cross_in_both_directions_and_stay_in_their_account():
    for binaries in pairs():
        hub, spoke, sessions = joined(*binaries)
        bystanders = [Client(each, 'edge') for each in (hub, spoke)]
        for each in bystanders:
            each.subscribe('>')
        check_messages(*sessions)
        check_messages(*sessions[::-1])
        for each in bystanders:
            each.flush()
            expect(each.messages, [])
        for each in (hub, spoke):
            server.wait_for('the end of the interest', lambda: 'm.*' not in each.wanted())


def test_imports_of_the_hub_serve_the_leaf_node():
    for binaries in pairs():
        hub = Edge(binaries[0], 'hub')
        spoke = Edge(binaries[1], 'spoke', [hub.remote('b', 'EDGE')])
        exporter, importer, near = Client(hub, 'a'), Client(spoke, 'edge'), Client(hub, 'b')
        exporter.subscribe('help.me', 'h')
        importer.subscribe('from.news.>', 'n')
        importer.subscribe('inbox', 'i')
        settle([near, importer], [near, importer])
        importer.publish('help.me', 'please', 'inbox')
        request = exporter.take()
        assert request.reply.startswith('_R_.') and '"acc":"B"' in request.headers, request
        exporter.publish(request.reply, 'here')
        expect(importer.take().body, 'here')
        exporter.publish('news.today', 'rain')
        expect(importer.take()[::4], ('from.news.today', 'rain'))


def test_queue_groups_prefer_their_own_server():
    for binaries in pairs():
        _, _, sessions = joined(*binaries)
        for each in sessions:
            each.send('SUB work q w\r\n')
        for near, far in (sessions, sessions[::-1]):
            settle(sessions, sessions)
            for _ in range(20):
                near.publish('work', 'x')
            settle(sessions, sessions)
            expect((len(drain(near)), len(drain(far))), (20, 0))
        sessions[0].send('UNSUB w\r\n')
        expect(crossing(*sessions, ['work'] * 20), ['work'] * 20)


def test_deny_lists_of_a_remote():
    for binaries in pairs():
        _, _, sessions = joined(*binaries, 'deny_imports: "s.down", deny_exports: ["s.up.>"]')
        for each in sessions:
            each.subscribe('s.>', 'all')
        subjects = ['s.down', 's.up.x', 's.other']
        expect(crossing(*sessions, subjects), ['s.up.x', 's.other'])
        # A nats-server as the spoke may hold back what it must not import, too.
        expect(crossing(*sessions[::-1], subjects[binaries[1] != BINARY:]),
               ['s.down', 's.other'][binaries[1] != BINARY:])


def test_permissions_of_the_user_apply_to_the_leaf_node():
    user = ('{user: few, password: few, permissions: { publish: ["mark.>", "s.up"], '
            'subscribe: { allow: ["mark.>", "s.>"], deny: "s.secret" } }}')
    for binaries in pairs():
        hub = Edge(binaries[0], 'hub',
                   more=f'accounts {{ A {{ users: [{{user: a, password: a}}, {user}] }} }}')
        spoke = Edge(binaries[1], 'spoke', [hub.remote('few')])
        sessions = [Client(each, 'a') for each in (hub, spoke)]
        sessions[0].send('SUB s.up 1\r\nSUB s.other 2\r\n')
        sessions[1].send('SUB s.* 1\r\nSUB s.secret 2\r\nSUB t 3\r\n')
        expect(crossing(*sessions, ['s.secret', 's.open', 't']), ['s.open'])
        expect(crossing(*sessions[::-1], ['s.up', 's.other']), ['s.up'])
        assert 'Violation' not in hub.read_log(), hub.log


def test_logins_of_leaf_nodes():
    own = ('authorization { users: [{user: l, password: l, account: A}, '
           f'{{nkey: {KEY}, account: B}}] }}')
    hub = Edge(BINARY, 'hub', in_leaf=own)
    for number, binary in enumerate((BINARY, newest())):
        spoke = Edge(binary, f'spoke{number}', [
            hub.remote('l'), hub.remote('', 'B', f'nkey: {SEED}'), hub.remote('a', 'EDGE')],
            more=LOGS_EACH_FAILURE)
        spoke.wait_for_line('Authorization Violation')  # a client's user is none of the listener
        expect(sorted(each['account'] for each in hub.wait_for_leaves(2)), ['A', 'B'])
        spoke.kill()
        hub.wait_for_leaves(0)
    assert Client(hub, 'l').errors, 'a user of leaf nodes is not for clients'
    theirs = Edge(newest(), 'theirs', in_leaf=f'authorization {{ nkey: {KEY}, account: B }}')
    Edge(BINARY, 'ours', [theirs.remote('', 'A', f'nkey: {SEED}')])
    expect(theirs.wait_for_leaves(1)[0]['account'], 'B')


def test_a_loop_is_found_and_broken():
    for binary in (BINARY, OLDEST, newest()):
        port = server.free_port()
        first = Edge(BINARY, 'first', [f'url: "nats://a:a@127.0.0.1:{port}", account: A'],
                     'reconnect: "50ms"')
        second = Edge(binary, 'second', [first.remote()])
        third = Edge(BINARY, 'third', [second.remote()], port=port)
        ring = (first, second, third)
        server.wait_for('a loop', lambda: any('Loop detected' in each.read_log() for each in ring))
        server.wait_for('a gap', lambda: sum(len(each.leaves()) for each in ring) < 6)


def test_a_message_does_not_return_to_its_cluster_of_leaf_nodes():
    for one, other in ((BINARY, BINARY), (BINARY, newest()), (newest(), BINARY)):
        how = {'cluster': 'hub', 'in_leaf': 'no_advertise: true'}  # each spoke stays with its hub
        hubs = [Edge(one, 'h1', **how)]
        hubs.append(Edge(other, 'h2', routes=[hubs[0].route_port], **how))
        spokes = [Edge(other, 's1', [hubs[0].remote()], cluster='edge')]
        spokes.append(Edge(one, 's2', [hubs[1].remote()], cluster='edge',
                           routes=[spokes[0].route_port]))
        for each in hubs + spokes:
            each.wait_for_route()
            each.wait_for_leaves(1)
        sessions = [Client(each, 'a') for each in hubs + spokes]
        for each in sessions:
            each.subscribe('all', 'all')
        settle(sessions, sessions)
        for number, each in enumerate(sessions):
            each.publish('all', str(number))
        settle(sessions, sessions)
        for each in sessions:
            expect(sorted(one.body for one in drain(each)), list('0123'))
        # The route keeps the interest of the hub's own client when that of the leaf nodes ends.
        for each in (sessions[0], *sessions[2:]):
            each.send('UNSUB all\r\n')
        settle(sessions, sessions)
        expect(crossing(sessions[0], sessions[1], ['all']), ['all'])


def announces(hub, other):
    with socket.create_connection(('127.0.0.1', hub.leaf_port), server.PATIENCE) as link:
        with link.makefile(encoding='utf-8') as lines:
            return f':{other.leaf_port}"' in lines.readline()


def test_a_spoke_moves_to_a_server_that_the_hub_has_announced():
    for hub_binary, spoke_binary in ((BINARY, BINARY), (BINARY, OLDEST), (newest(), BINARY)):
        first = Edge(hub_binary, 'first', cluster='hub')
        spoke = Edge(spoke_binary, 'spoke', [first.remote()], 'reconnect: 1')
        first.wait_for_leaves(1)
        second = Edge(hub_binary, 'second', cluster='hub', routes=[first.route_port])
        sessions = [Client(each, 'a') for each in (second, spoke)]
        sessions[1].subscribe('kept')
        server.wait_for('the URL of the second hub', lambda: announces(first, second))
        first.leaves()  # passes all workers, so that of the spoke's connection has the URL too
        settle(sessions, sessions)
        first.kill()
        second.wait_for_leaves(1)
        expect(crossing(*sessions, ['kept']), ['kept'])


def test_killing_control_loses_nothing():
    hub, spoke, sessions = joined(BINARY, BINARY)
    before = [each.leaves()[0]['id'] for each in (hub, spoke)]
    for each in (hub, spoke):
        each.kill_child('wirebird-control')
    check_messages(*sessions)
    check_messages(*sessions[::-1])

    def connections():
        documents = [document_of(each, '/leafz') for each in (hub, spoke)]
        return all(documents) and [one['id'] for each in documents for one in each['leafs']]

    expect(server.wait_for('both controls', connections), before)
    hub.kill()
    Edge(BINARY, 'hub', port=hub.leaf_port).wait_for_leaves(1)


def test_a_dead_link_does_not_stall_local_traffic():
    hub = Edge(BINARY, 'hub', more=ACCOUNTS + 'max_pending: 2MB')
    cable = Cable(hub.leaf_port)
    spoke = Edge(BINARY, 'spoke', [f'url: "nats://a:a@127.0.0.1:{cable.port}", account: A'])
    publisher, near, far = Client(hub, 'a'), Client(hub, 'a'), Client(spoke, 'a')
    far.subscribe('flood')
    near.subscribe('flood')
    settle([publisher], [far])
    cable.answers_pass.clear()
    while 'Slow Consumer' not in hub.read_log():
        publisher.publish('flood', 'x' * 200_000)
        near.take()
    server.wait_for('the count', lambda: hub.get('/varz').json['slow_consumer_stats']['leafs'] == 1)
    cable.answers_pass.set()
    settle([publisher], [far])


def test_reload_changes_remotes_users_and_mappings():
    hub = Edge(BINARY, 'hub', in_leaf='authorization { users: [{user: l, password: l, account: A}, '
               '{user: m, password: m, account: B}] }')
    spoke = Edge(BINARY, 'spoke', [hub.remote('l')], 'reconnect: "50ms"', more=LOGS_EACH_FAILURE)
    kept = hub.wait_for_leaves(1)[0]['id']
    added = '{' + hub.remote('m', 'B') + '}, '
    assert spoke.reload_with('remotes: [', 'remotes: [' + added)
    assert kept in [each['id'] for each in hub.wait_for_leaves(2)]
    assert hub.reload_with('password: m,', 'password: other,')
    spoke.wait_for_line('Authorization Violation')
    expect([each['id'] for each in hub.wait_for_leaves(1)], [kept])
    assert hub.reload_with('password: other,', 'password: m,')
    hub.wait_for_leaves(2)
    assert spoke.reload_with(added, '')
    expect([each['id'] for each in hub.wait_for_leaves(1)], [kept])
    assert hub.reload_with('exports: [', 'mappings { old: new }, exports: [')
    sessions = [Client(each, 'a') for each in (spoke, hub)]
    sessions[1].subscribe('new')
    server.wait_for('interest in the source of the mapping', lambda: 'old' in spoke.wanted())
    expect(crossing(*sessions, ['old']), ['new'])
    assert not hub.reload_with(str(hub.leaf_port), str(server.free_port()))


def test_jetstream_domains_pass_through():
    hub = Edge(BINARY, 'hub')
    store = nodes.cleanup.enter_context(tempfile.TemporaryDirectory())
    Edge(newest(), 'store', [hub.remote(account='$G')],
         more=f'jetstream {{ domain: far, store_dir: "{store}" }}')
    spoke = Edge(BINARY, 'spoke', [hub.remote()])
    server.wait_for('the domain', lambda: spoke.wanted() >= {
        '$JS.far.API.STREAM.>', '$JS.far.API.CONSUMER.>'})
    client = Client(spoke, 'a')
    assert client.request('$JS.API.INFO').headers.startswith('NATS/1.0 503')
    made = client.request('$JS.far.API.STREAM.CREATE.S', '{"name":"S","subjects":["kept"]}')
    assert 'error' not in json.loads(made.body), made
    server.wait_for('the stream', lambda: 'kept' in spoke.wanted())
    client.flush()  # its worker may be another one
    expect(json.loads(client.request('kept', 'x').body)['seq'], 1)
    client.request('$JS.far.API.CONSUMER.DURABLE.CREATE.S.C',
                   '{"stream_name":"S","config":{"durable_name":"C","ack_policy":"explicit"}}')
    client.subscribe('pulled', 'p')
    client.publish('$JS.far.API.CONSUMER.MSG.NEXT.S.C', '1', 'pulled')
    pulled = client.take()
    expect((pulled.subject, pulled.body), ('kept', 'x'))
    expect(client.request(pulled.reply, '+ACK').headers, '')


def test_leaf_nodes_reach_the_storage_engine_by_its_domain():
    # The engine outlives a killed server for a moment, and may still write.
    store = nodes.cleanup.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
    hub = Edge(BINARY, 'hub', more=f'jetstream {{ domain: hub, store_dir: "{store}" }}\n'
                                   f'jetstream_engine: "{newest()}"')
    near = Client(hub)
    server.wait_for('the engine', lambda: '"domain"' in near.request('$JS.hub.API.INFO').body)
    for binary in (BINARY, newest()):
        spoke = Edge(binary, os.path.basename(binary), [hub.remote('', '$G')], more='')
        server.wait_for('the domain', lambda: '$JS.hub.API.INFO' in spoke.wanted())
        expect(json.loads(Client(spoke).request('$JS.hub.API.INFO').body)['domain'], 'hub')
        assert not any(each.startswith('$JS.API.') for each in spoke.wanted())


def test_max_leafnodes_holds_for_the_cluster():
    limited = ACCOUNTS.replace('max_connections: 2', 'max_leafnodes: 1')
    first = Edge(BINARY, 'first', more=limited, in_leaf='no_advertise: true', cluster='hub')
    second = Edge(BINARY, 'second', more=limited, in_leaf='no_advertise: true', cluster='hub',
                  routes=[first.route_port])
    early = Edge(BINARY, 'early', [first.remote('few')], more=LOGS_EACH_FAILURE)
    first.wait_for_leaves(1)
    refusal = 'maximum account active connections exceeded'
    late = Edge(BINARY, 'late', [first.remote('few')], more=LOGS_EACH_FAILURE)
    late.wait_for_line(refusal)
    late.kill()
    assert refusal not in early.read_log()
    # If the second server has not heard of the first connection yet, either may be closed.
    other = Edge(BINARY, 'other', [second.remote('few')], more=LOGS_EACH_FAILURE)
    server.wait_for('a refusal', lambda: refusal in other.read_log() + early.read_log())


def test_monitoring_events_and_kick():
    shown = []
    for binary in (BINARY, newest()):
        hub = Edge(binary, 'hub')
        operator = operator_of(hub)
        operator.subscribe('$SYS.ACCOUNT.A.*')
        spoke = Edge(BINARY, 'spoke', [hub.remote()])
        expect(operator.event('$SYS.ACCOUNT.A.CONNECT')['client']['kind'], 'Leafnode')
        sessions = [Client(each, 'a') for each in (hub, spoke)]
        sessions[1].subscribe('far')
        settle(sessions, sessions)
        leaf = hub.leaves()[0]
        assert 'far' in leaf['subscriptions_list'] and leaf['in_msgs'] and leaf['out_msgs'], leaf
        varz, stats = hub.get('/varz').json, operator.ask('ACCOUNT.A.STATZ')['data']
        shown.append((set(leaf) - {'rtt', 'wirebird', 'is_isolated'}, leaf['name'], leaf['account'],
                      leaf['is_spoke'], varz['leafnodes'], varz['connections'], set(varz['leaf']),
                      stats['account_statz'][0]['leafnodes'], hub.leaves('acc=B')))
        assert spoke.leaves()[0]['is_spoke']
        assert 'wirebird_leafnodes 1' in spoke.get('/metrics').body
        assert 'error' not in operator.ask(f'SERVER.{hub.id}.KICK', cid=leaf['id'])
        operator.take(lambda one: one.subject.endswith('DISCONNECT') and 'Kicked' in one.body)
    expect(*shown)


def test_a_trace_crosses_the_link():
    for binaries in ((BINARY, BINARY), (BINARY, newest()), (newest(), BINARY)):
        _, _, sessions = joined(*binaries)
        for near, far in (sessions, sessions[::-1]):
            far.subscribe('traced', 't')
            near.subscribe('trace', 'e')
            settle(sessions, sessions)
            near.publish('traced', 'x', headers='Nats-Trace-Dest: trace\r\n')
            steps = sorted([one['kind'] for one in near.event('trace')['events']] for _ in range(2))
            expect(steps, [[0, 4], [4, 0]])  # in and out; 0 is a client, 4 a leaf connection
            expect(far.take().body, 'x')
            far.send('UNSUB t\r\n')
            near.send('UNSUB e\r\n')


if __name__ == '__main__':
    main(globals())
