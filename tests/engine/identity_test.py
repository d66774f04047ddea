#!/usr/bin/env python3
"""A node with a storage engine is one server to the tools of NATS operators. The requests are
those of `nats server`, `nats audit gather` and nats-surveyor."""

import base64
import json
import os
import signal

from tests.engine import engines
from tests.engine.engines import Node, add_stream, insist
from tests.harness import (NEWER, Client, expect, folder, free_port, newest, nodes, repeat, settle,
                           wait_for)

ACCOUNTS = f'''system_account: SYS, server_tags: [ssd]
    accounts {{ {nodes.SYSTEM}, A {{ jetstream: true, users: [{{user: a, password: a}}] }} }}
    '''
LISTING = {'accounts': True, 'streams': True, 'consumer': True, 'config': True, 'raft': True,
           'limit': 1024}
REQUESTS = [('SERVER.PING', {}), ('SERVER.PING.JSZ', LISTING),
            ('SERVER.PING.RAFTZ', {'account': 'A'}), ('SERVER.PING.IPQUEUESZ', {'all': True}),
            ('ACCOUNT.PING.STATZ', {'include_unused': True}), ('ACCOUNT.A.JSZ', LISTING),
            ('ACCOUNT.SYS.JSZ', {}), ('ACCOUNT.NOPE.JSZ', {}), ('SERVER.PING.EXPVARZ', {}),
            ('SERVER.PING.PROFILEZ', {'name': 'heap'})]
REQUESTS += [('SERVER.PING.' + each, {}) for each in (
    'STATSZ IDZ VARZ CONNZ SUBSZ ROUTEZ GATEWAYZ LEAFZ ACCOUNTZ JSZ HEALTHZ').split()]
REQUESTS += [('ACCOUNT.A.' + each, {}) for each in 'CONNZ SUBSZ LEAFZ INFO'.split()]


def ask_all(operator, subject, count, **options):
    """Returns the answers by server name."""
    inbox = operator.send_request('$SYS.REQ.' + subject, json.dumps(options))
    answers = [operator.event(inbox) for _ in range(count)]
    by_name = {each.get('server', each)['name']: each for each in answers}
    expect(len(by_name), count)
    return by_name


def expect_no_further_answer(operator, count):
    """Each server and engine handles requests in order, so any other answer precedes these."""
    ask_all(operator, 'SERVER.PING.JSZ', count)
    expect(operator.flush().messages, [])


def check_answers(operator, ids):
    """`ids`: the server IDs by name. Returns the answers by subject and server name."""
    seen = {}
    for subject, options in REQUESTS:
        answers = ask_all(operator, subject, len(ids), **options)
        senders = [each.get('server', each) for each in answers.values()]
        expect({each['name']: each['id'] for each in senders}, ids)
        assert all(each.get('tags', ['ssd']) == ['ssd'] for each in senders), senders
        seen.setdefault(subject, answers)
    # `nats audit gather` pages through these lists, and stops if one is missing.
    for kind, key in ('SUBSZ', 'subscriptions_list'), ('CONNZ', 'connections'):
        answers = ask_all(operator, 'SERVER.PING.' + kind, len(ids), subscriptions=True, limit=1024)
        assert all(isinstance(each['data'][key], list) for each in answers.values())
    expect_no_further_answer(operator, len(ids))
    return seen


def check_engine_runtime(operator, seen):
    """The node n2 and the nats-server n3 run the same release."""
    for name in 'n1', 'n2':
        assert seen['SERVER.PING.PROFILEZ'][name]['data']['profile']
        assert seen['SERVER.PING.EXPVARZ'][name]['data']['memstats']['HeapAlloc'] > 0
    flags = seen['SERVER.PING']['n3']['server']['feature_flags']
    # Wirebird turns off the one feature that crashes older engines.
    assert flags['js_raft_delete_range']
    flags = flags | {'js_raft_delete_range': False}
    expect(seen['SERVER.PING.VARZ']['n2']['data']['feature_flags'], flags)
    for subject in seen.keys() - {'SERVER.PING.IDZ'}:
        expect(seen[subject]['n2']['server']['feature_flags'], flags)

    def profile(server, **options):
        answers = ask_all(operator, 'SERVER.PING.PROFILEZ', 1, server_name=server, **options)
        return answers[server]['data']
    text = base64.b64decode(profile('n2', name='goroutine', debug=1)['profile'])
    assert text.startswith(b'goroutine profile:'), text[:100]
    assert profile('n2', name='cpu', duration=100_000_000)['profile']
    for wrong in {'name': 'unknown'}, {'name': 'cpu', 'duration': 2**63 - 1}, {}:
        expect(profile('n2', **wrong), profile('n3', **wrong))


def check_commands(node, operator, name):
    """RELOAD, KICK and LDM reach Wirebird, whichever ID and name the request has."""
    own_id, engine_id = node.json_of('/varz')['server_id'], node.state()['server_id']
    wait_for('the interest', lambda: operator.ask(f'SERVER.{engine_id}.IDZ'))
    for size, target in enumerate((own_id, engine_id), 2000):
        prefix, client = f'SERVER.{target}.', node.client('a')
        assert 'error' not in operator.ask(prefix + 'LDM', cid=client.cid, server_name=name)
        assert client.wait(lambda client=client: client.info.get('ldm'))
        assert 'error' not in operator.ask(prefix + 'KICK', cid=client.cid)
        client.ending()
        text = node.file.read_text().partition('max_payload')[0]
        node.file.write_text(f'{text}max_payload: {size}\n')
        assert 'error' not in operator.ask(prefix + 'RELOAD')
        varz = operator.ask(prefix + 'VARZ')['data']
        expect((varz['server_id'], varz['max_payload']), (own_id, size))


def take_events(watcher, names):
    """Returns a new STATSZ event of each server, and checks those that come meanwhile."""
    watcher.subscribe('$SYS.SERVER.*.STATSZ', 'events')
    watcher.publish('$SYS.REQ.SERVER.PING.STATSZ')
    events = {}
    while events.keys() != set(names):
        message = watcher.take()
        sender = message.json['server']
        expect((message.subject.split('.')[2], sender['tags']), (names[sender['name']], ['ssd']))
        events[sender['name']] = message.json
    return events


def ids_of(servers):
    return {(varz := each.json_of('/varz'))['server_name']: varz['server_id'] for each in servers}


def test_a_mixed_cluster_answers_once_for_each_node():
    ports = [free_port() for _ in range(3)]
    how = {'cluster': 'c', 'routes': ports, 'is_healthy': False, 'workers': 2}
    ours = [Node(ACCOUNTS, engine, name=f'n{number + 1}', route_port=ports[number], **how)
            for number, engine in enumerate((NEWER[0], newest()))]
    stock = nodes.Node(newest(), 'n3', ACCOUNTS + f'jetstream {{ store_dir: "{folder()}" }}',
                       route_port=ports[2], **how)
    servers = [*ours, stock]
    engines.wait_for_leader(servers)
    clients = [each.client('a') for each in servers]
    insist(clients[0], 'STREAM.CREATE.S', name='S', num_replicas=3)
    ids, operators = ids_of(servers), [each.client('sys') for each in servers]
    settle(operators, operators)
    for each in servers:
        wait_for('the stream', lambda each=each: each.json_of('/jsz')['streams'])

    for operator in operators[0], operators[2]:
        seen = check_answers(operator, ids)
    for name in ids:
        statsz = seen['SERVER.PING'][name]['statsz']
        expect((statsz['active_servers'], statsz['connections']), (3, 2))
        expect(statsz['jetstream']['meta']['cluster_size'], 3)
        expect(seen['SERVER.PING.JSZ'][name]['data']['server_id'], ids[name])
        expect(seen['ACCOUNT.A.JSZ'][name]['data']['stream_detail'][0]['name'], 'S')
        expect(len(seen['SERVER.PING.RAFTZ'][name]['data']['A']), 1)
        assert seen['SERVER.PING.IPQUEUESZ'][name]['data']
        for subject in 'ACCOUNT.SYS.JSZ', 'ACCOUNT.NOPE.JSZ':
            expect(seen[subject][name]['error'], seen[subject]['n3']['error'])
    check_engine_runtime(operators[2], seen)

    for name in 'n2', 'n2-wirebird':
        answer = ask_all(operators[2], 'SERVER.PING.VARZ', 1, server_name=name, exact_match=True)
        expect(answer['n2']['data']['connections'], 2)
    operators[2].send_request('$SYS.REQ.SERVER.PING', '{"tags":["wirebird-engine"]}')
    (leader, answer), = ask_all(operators[0], 'SERVER.PING.JSZ', 1, leader_only=True,
                                streams=True).items()
    assert answer['data']['meta_cluster']['leader'] == leader and answer['data']['account_details']
    for name, each in zip(ids, servers):
        expect(each.get('/jsz?leader-only=true').status, 200 if name == leader else 400)
    check_commands(ours[1], operators[2], 'n2-wirebird')
    for operator in operators[0], operators[2]:
        expect_no_further_answer(operator, 3)
        for event in take_events(operator, ids).values():
            assert event['statsz']['jetstream']['config'] and event['statsz']['connections'], event
    expect(sorted(each['name'] for each in ours[0].json_of('/tierz')['nodes']), list(ids))
    assert 'out of order' not in stock.read_log()


def is_offline(session, name):
    replicas = repeat(session, '$JS.API.STREAM.INFO.PROBE',
                      lambda each: '"replicas"' in each.body).json['cluster']['replicas']
    return any(each['name'] == name and each.get('offline') for each in replicas)


def test_a_node_answers_while_its_engine_is_down():
    gate = folder() / 'closed'
    engine = engines.script(
        f'[ "$1" != --config ] || [ ! -p {gate} ] || read -r _ < {gate}\nexec {newest()} "$@"')
    first, second, third = servers = engines.cluster(3, ACCOUNTS, engine, 'a', workers=1)
    ids, session, operator = ids_of(servers), first.client('a'), first.client('sys')
    engine_id = third.state()['server_id']
    watchers = [each.client('sys').subscribe(subject) for each in (first, third)
                for subject in ('$SYS.SERVER.*.SHUTDOWN', '$SYS.SERVER.>', '$SYS._ENGINE.*')]
    first.file.write_text(first.file.read_text().replace(
        'password: a}', 'password: a}, {user: b, password: b}'))
    assert 'error' not in operator.ask(f'SERVER.{ids["n1"]}.RELOAD')  # it reviews subscriptions
    os.mkfifo(gate)
    third.kill_child(third.engine(), signal.SIGKILL)
    wait_for('the end of the engine', lambda: not third.state()['ready'])

    seen = check_answers(operator, ids)
    assert seen['SERVER.PING']['n3']['server']['jetstream']
    for kind in 'JSZ', 'PROFILEZ', 'EXPVARZ':
        error = seen['SERVER.PING.' + kind]['n3']['data']['error']
        expect(error, 'the storage engine is not ready')
    expect(seen['SERVER.PING.JSZ']['n3']['data']['account_details'], [])
    expect(seen['SERVER.PING.HEALTHZ']['n3']['data']['status_code'], 503)
    expect(operator.ask(f'SERVER.{engine_id}.IDZ')['id'], ids['n3'])
    assert 'jetstream' not in take_events(first.client('sys'), ids)['n3']['statsz']
    wait_for('the other engines to know', lambda: is_offline(session, 'n3'))
    expect([message.subject for each in watchers for message in each.flush().messages
            if message.subject.endswith('.SHUTDOWN')], [])

    gate.write_text('go\n')
    third.wait_for_restart()
    wait_for('the replica', lambda: not is_offline(session, 'n3'))
    # Streams may be placed by the tag that clients do not see.
    insist(session, 'STREAM.CREATE.S', name='S', num_replicas=3,
           placement={'tags': ['wirebird-engine']})
    check_commands(third, operator, 'n3')
    expect({each['statsz']['active_servers']
            for each in ask_all(second.client('sys'), 'SERVER.PING', 3).values()}, {3})
    second.stop()
    expect([each.flush().messages for each in watchers[2::3]], [[], []])
    expect(watchers[0].take().subject, f'$SYS.SERVER.{ids["n2"]}.SHUTDOWN')


def test_a_single_server_answers_once_also_with_a_long_list():
    for engine in NEWER:
        node = Node(ACCOUNTS, engine, workers=1)
        operator, client = nodes.operator_of(node), Client(node, 'a')
        seen = check_answers(operator, {'n1': node.id})
        expect(seen['ACCOUNT.A.JSZ']['n1']['data']['id'], 'A')
        expect(node.get('/jsz?leader-only=true&streams=true').status, 200)
        for number in range(25):
            add_stream(client, f'S{number}', storage='memory', metadata={'large': 'x' * 100_000})
        listed = operator.ask('SERVER.PING.JSZ', **LISTING)['data']['account_details']
        expect(len(listed[0]['stream_detail']), 25)
        check_commands(node, operator, 'n1')
        expect_no_further_answer(operator, 1)


def test_a_server_without_storage_is_no_leader():
    node = nodes.Node(nodes.BINARY, 'n1', ACCOUNTS.replace('jetstream: true, ', ''), cluster=None)
    operator = nodes.operator_of(node)
    operator.send_request('$SYS.REQ.SERVER.PING.JSZ', '{"leader_only":true}')
    seen = check_answers(operator, {'n1': node.id})
    expect(seen['SERVER.PING.RAFTZ']['n1']['data'], {})
    for kind in 'PROFILEZ', 'EXPVARZ':
        answer, text = seen['SERVER.PING.' + kind]['n1'], kind + ' is not implemented by Wirebird'
        expect((answer['error'], answer['data']),
               ({'code': 501, 'description': text}, {'error': text}))
    for number in range(700):
        operator.send(f'SUB {number}.{"x" * 3500} long{number}\r\n')
    listed, = operator.ask('SERVER.PING.CONNZ', subscriptions=True)['data']['connections']
    assert len(listed['subscriptions_list']) >= 700


if __name__ == '__main__':
    engines.main(globals())
