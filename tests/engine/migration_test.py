"""`js_cluster_migrate` of a leaf remote, beside nats-server."""

import json

from tests.engine import engines
from tests.harness import (OLDEST, WIREBIRD, Server, cluster, expect, folder, free_port, newest,
                           on_both, repeat, wait_for)
from tests.harness.nodes import SYSTEM

MIGRATION = {'at_once': 'true', 'soon': '{leader_migrate_delay: "1s"}',
             'late': '{leader_migrate_delay: "1h"}', 'never': 'false'}
ACCOUNTS = f'system_account: SYS, authorization {{timeout: 60}}, accounts {{ {SYSTEM}\n' + ''.join(
    f'{name} {{ jetstream: true, users: [{{user: {name}, password: {name}}}] }}\n'
    for name in MIGRATION) + '}\n'


def start_hub(port):
    return Server(newest(), config=ACCOUNTS + f'leafnodes {{ listen: "127.0.0.1:{port}" }}')


def edge_settings(binary, port):
    remotes = ', '.join(f'{{url: "nats://{name}:{name}@127.0.0.1:{port}", account: {name}, '
                        f'js_cluster_migrate: {value}}}' for name, value in MIGRATION.items())
    return (ACCOUNTS + (f'jetstream_engine: "{newest()}"\n' if binary == WIREBIRD else '')
            + f'jetstream {{ store_dir: "{folder()}" }}\n'
            + f'leafnodes {{ reconnect: "100ms", remotes: [{remotes}] }}')


def raft_states(system, server, account):
    """The states of the account's stream and consumer there. An observer cannot become a leader."""
    def groups(answer):
        if not answer.body or answer.json['server']['name'] != server:
            return []
        return answer.json.get('data', {}).get(account, {}).values()
    found = repeat(system, '$SYS.REQ.SERVER.PING.RAFTZ', lambda each: len(groups(each)) == 2,
                   json.dumps({'account': account}))
    system.messages.clear()
    return {'OBSERVER' if each.get('observer') and each['state'] != 'LEADER' else each['state']
            for each in groups(found)}


def move_leaders(session, server):
    for kind, name in ('STREAM', 'S'), ('CONSUMER', 'S.C'):
        def has_moved():
            info = repeat(session, f'$JS.API.{kind}.INFO.{name}',
                          lambda each: '"leader"' in each.body)
            if info.json['cluster']['leader'] == server:
                return True
            session.send_request(f'$JS.API.{kind}.LEADER.STEPDOWN.{name}',
                                 json.dumps({'placement': {'preferred': server}}))
            return False
        wait_for(f'the leader of {name} on {server}', has_moved, 90)


@on_both
def test_a_server_without_its_remote_leads_nothing(binary):
    ports = [free_port(), free_port()]
    hubs = [start_hub(port) for port in ports]
    edges = cluster([binary] * 2, lambda index: edge_settings(binary, ports[index]), workers=1)
    system, sessions = edges[0].client('sys'), {name: edges[1].client(name) for name in MIGRATION}

    def wait_for_state(server, state, accounts=('at_once', 'soon')):
        for name in accounts:
            wait_for(f'{state} in {name} on {server}',
                     lambda: raft_states(system, server, name) == {state}, 90)

    for each in sessions.values():
        engines.insist(each, 'STREAM.CREATE.S', name='S', num_replicas=2)
        engines.insist(each, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S',
                       config={'durable_name': 'C', 'ack_policy': 'explicit'})
    move_leaders(sessions['at_once'], 'c1')
    hubs[0].kill()
    wait_for_state('c1', 'OBSERVER')
    wait_for_state('c2', 'LEADER')
    expect(engines.store_when_heard(sessions['at_once'], 'S'), 1)
    for name in 'late', 'never':
        assert 'OBSERVER' not in raft_states(system, 'c1', name), name

    hubs[1].kill()  # with no candidate left, the leaders do not go back and forth
    wait_for_state('c2', 'OBSERVER')
    wait_for_state('c1', 'OBSERVER')
    start_hub(ports[0])
    wait_for_state('c1', 'LEADER')
    expect(engines.store_when_heard(sessions['at_once'], 'S'), 2)
    if binary == WIREBIRD:
        assert edges[1].reload_with('js_cluster_migrate: true', 'js_cluster_migrate: false')
        wait_for_state('c2', 'FOLLOWER', ['at_once'])
        assert not any(each.has_logged('needs a restart') for each in edges)


def test_an_old_engine_and_a_wrong_delay_cause_warnings():
    node = engines.Node(f'''leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{free_port()}"
        js_cluster_migrate {{ leader_migrate_delay: soon }} }}] }}''', OLDEST, cluster='c',
                        routes=[free_port()], is_healthy=False)
    node.wait_for_line('js_cluster_migrate has no effect: the storage engine')
    node.wait_for_line('using the default')


if __name__ == '__main__':
    engines.main(globals())
