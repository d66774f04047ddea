#!/usr/bin/env python3
"""JetStream for accounts whose tokens have storage limits."""

import json

from tests import harness as server
from tests.engine.engines import NO_PEERS, insist, store_when_heard, wait_for_leader
from tests.harness.client import UNAVAILABLE
from tests.resolver import operators
from tests.resolver.operators import Operator
from tests.tls import lab

STORAGE = {'mem_storage': 0, 'disk_storage': 1 << 20, 'streams': 1, 'consumer': -1}


def start(op, binary, store, directory, domain='', more='', preload=()):
    more += f'jetstream {{store_dir: "{store}", {domain}}}\n'
    if binary == lab.ours():
        more += f'jetstream_engine: "{server.newest()}"\n'
    return op.start_with(binary, 'full', preload=preload, more=more, directory=directory)


def call(client, subject, prefix='$JS.API.', **body):
    """Repeats the request until it has a responder that is ready: one may be lost while the engine
    restarts, and a cluster first needs its leader and all its peers."""
    return server.repeat(client, prefix + subject, lambda answer: (
        answer.body and answer.error_code not in (*UNAVAILABLE, NO_PEERS)),
        json.dumps(body) if body else '', despite=[NO_PEERS]).json


def wait_for_limit(client, name, value):
    server.wait_for(f'{name} to be {value}',
                    lambda: call(client, 'INFO').get('limits', {}).get(name) == value)


def test_limits_of_tokens_apply_and_both_servers_open_the_store():
    with Operator() as op:
        store, directory = operators.new_directory(), operators.new_directory()
        account, other = op.account(limits=STORAGE), op.account(limits=STORAGE)
        node = start(op, server.newest(), store, directory)
        op.administrator(node).push(account.token)
        client = account.log_in(node)
        wait_for_limit(client, 'max_streams', 1)
        assert 'error' not in call(client, 'STREAM.CREATE.S', name='S', subjects=['s'])
        lab.expect(json.loads(client.data_of('s', 'first'))['seq'], 1)
        op.close()

        node = start(op, lab.ours(), store, directory)
        client, admin = account.log_in(node), op.administrator(node)
        lab.expect(call(client, 'STREAM.INFO.S')['state']['messages'], 1)
        lab.expect(json.loads(client.data_of('s', 'second'))['seq'], 2)
        assert 'maximum number of streams' in str(call(client, 'STREAM.CREATE.T', name='T'))
        admin.push(account.issue(limits=STORAGE | {'streams': 2}))
        wait_for_limit(client, 'max_streams', 2)
        admin.push(other.token)
        lab.expect(call(other.log_in(node), 'INFO')['streams'], 0)
        without = op.account()
        admin.push(without.token)
        answer = without.log_in(node).data_of('$JS.API.STREAM.INFO.S')
        assert answer is None or 'error' in json.loads(answer), answer
        op.close()

        client = account.log_in(start(op, server.newest(), store, directory))
        lab.expect(call(client, 'STREAM.INFO.S')['state']['messages'], 2)


def test_tiers_apply_and_the_domain_is_mapped():
    with Operator() as op:
        account = op.account(limits={'tiered_limits': {'R1': STORAGE,
                                                       'R3': STORAGE | {'disk_storage': 8 << 20}}})
        node = start(op, lab.ours(), operators.new_directory(), None, 'domain: hub')
        op.administrator(node).push(account.token)
        client = account.log_in(node)
        tiers = call(client, 'INFO', '$JS.hub.API.')['tiers']
        lab.expect([tiers[each]['limits']['max_storage'] for each in ('R1', 'R3')],
                   [1 << 20, 8 << 20])
        assert 'insufficient' in str(call(client, 'STREAM.CREATE.S', name='S', max_bytes=2 << 20))


def check_a_pushed_account(op, nodes):
    late = op.account(limits=STORAGE)
    op.administrator(nodes[0]).push(late.token)
    late.load_on(nodes[1])
    client = late.log_in(nodes[0])
    insist(client, 'STREAM.CREATE.LATE', name='LATE', subjects=['late'], num_replicas=2)
    lab.expect(store_when_heard(client, 'late'), 1)


def test_mixed_cluster_replicates_streams_within_the_limits_of_tokens():
    with Operator() as op:
        flat = op.account(limits=STORAGE)
        tiered = op.account(limits={'tiered_limits': {'R2': STORAGE}})
        ports = [server.free_port() for _ in range(2)]
        routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
        nodes = []
        for binary, port in zip((lab.ours(), server.newest()), ports):
            more = (f'server_name: n{port}\n'
                    f'cluster {{name: C, listen: "127.0.0.1:{port}", routes: [{routes}]}}\n')
            store = operators.new_directory()
            nodes.append(start(op, binary, store, None, 'domain: hub', more, [flat, tiered]))
        wait_for_leader(nodes)
        for account in flat, tiered:
            account.load_on(nodes[1])
            clients = [account.log_in(each) for each in nodes]
            for client in clients:
                insist(client, 'INFO')
            insist(clients[0], 'STREAM.CREATE.S', name='S', subjects=['s'], num_replicas=2)
            for number, client in enumerate(clients, 1):
                lab.expect(store_when_heard(client, 's'), number)
                assert 'maximum number of streams' in str(
                    call(client, 'STREAM.CREATE.T', name='T', num_replicas=2))

            def copies():
                return [stream['state']['messages'] for node in nodes
                        for found in node.page('/jsz?streams=1').get('account_details', [])
                        if found['id'] == account.public
                        for stream in found.get('stream_detail', [])]
            server.wait_for('both replicas', lambda: copies() == [2, 2])
            server.wait_for('JetStream in /accountz', lambda: nodes[0].page(
                f'/accountz?acc={account.public}')['account_detail']['jetstream_enabled'])
        check_a_pushed_account(op, nodes)
        # The system account has the domain's API too.
        answer = call(op.administrator(nodes[0]), 'SERVER.REMOVE', '$JS.hub.API.', peer='nobody')
        lab.expect(answer['error']['description'], 'server is not a member of the cluster')


if __name__ == '__main__':
    server.main(globals())
