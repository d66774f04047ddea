#!/usr/bin/env python3
"""In operator mode the storage engine applies private copies of the account tokens."""

import json

from tests.engine.engines import (NOT_ENABLED, add_stream, api, call, insist, store_message,
                                  store_when_heard, wait_for_leader)
from tests.harness import (WIREBIRD, Server, expect, folder, free_port, main, minting, newest,
                           wait_for)
from tests.resolver.operators import UPDATE, Operator
from tests.resolver.url_test import AccountServer


def storage(megabytes):
    return {'mem_storage': -1, 'disk_storage': megabytes << 20, 'streams': -1, 'consumer': -1}


class Site:
    """What a server keeps from one start to the next. `ports`: those of all routes."""

    def __init__(self, op, preload=(), url=None, ports=(), index=0):
        self.directory, self.store, self.node = folder(), folder(), None
        resolver = f'URL({url})' if url else f'{{type: full, dir: "{self.directory}"}}'
        self.trust = op.configuration(resolver, None if url else preload)
        self.own = (f'server_name: n{index}\n'
                    f'jetstream {{store_dir: "{self.store}", max_file_store: 100MB}}\n')
        if ports:
            routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
            self.own += (f'cluster {{name: C, listen: "127.0.0.1:{ports[index]}"\n'
                         f'routes: [{routes}]}}\n')

    def start(self, binary=WIREBIRD, trust=None):
        if self.node:
            self.node.stop()
        engine = '' if binary == newest() else f'jetstream_engine: "{newest()}"\n'
        self.node = Server(binary, config=(trust or self.trust) + self.own + engine, workers=2,
                           wait='monitoring')
        return self.node

    def streams_directory(self, account):
        return self.store / 'jetstream' / account.public / 'streams'

    def protect_first_streams(self, *accounts):
        """For a running nats-server: see control/keeper/stream_directories.hh."""
        for each in accounts:
            self.streams_directory(each).mkdir(parents=True, exist_ok=True)

    def replicas(self):
        accounts = self.node.json_of('/jsz?streams=1').get('account_details', [])
        return [one for each in accounts for one in each.get('stream_detail', [])]

    def replica(self):
        return next(iter(self.replicas()), None)

    def wait_for_messages(self, count):
        wait_for(f'{count} messages in a replica', lambda: (
            (found := self.replica()) and found['state']['messages'] == count), 60)


def cluster_of(op, count, **how):
    ports = [free_port() for _ in range(count)]
    return [Site(op, ports=ports, index=index, **how) for index in range(count)]


def test_an_account_that_does_not_fit_harms_no_other():
    with Operator() as op:
        first, second = op.account(limits=storage(60)), op.account(limits=storage(60))
        site = Site(op)
        admin = op.administrator(site.start())
        admin.push(first.token)
        client = first.log_in(site.node)
        add_stream(client, 'S')
        add_stream(client, 'MEMORY', storage='memory')
        for token in second.token, first.issue(limits=storage(200)):
            assert 'insufficient storage' in admin.result(UPDATE, token)['error']['description']
        expect(call(client, 'INFO')['limits']['max_storage'], 60 << 20)
        admin.push(first.issue(limits=storage(60)))
        expect(store_message(client, 'MEMORY'), 1)

        admin = op.administrator(site.start())
        client, refused = first.log_in(site.node), second.log_in(site.node)
        expect(store_message(client, 'S'), 1)
        expect(api(refused, 'INFO')['error']['err_code'], NOT_ENABLED)
        assert f'limits of account {second.public} do not fit' in site.node.read_log()
        admin.push(first.issue(limits=storage(30)))
        add_stream(refused, 'B', subjects=['$KV.B.>'], storage='memory')
        admin.push(first.issue())
        expect(api(client, 'INFO')['error']['err_code'], NOT_ENABLED)
        expect(store_message(refused, '$KV.B.key'), 1)
        assert 'needs a restart' not in site.node.read_log()
        expect(site.node.stop(), 0)


def test_a_reload_applies_a_preloaded_token_without_a_system_account():
    with Operator() as op:
        account = op.account(limits=storage(1))
        trust = (f'operator: "{minting.operator(op.key)}"\nresolver: MEMORY\n'
                 f'resolver_preload {{{account.public}: "{account.token}"}}\n')
        node = Site(op).start(trust=trust)
        client = account.log_in_soon(node)
        assert node.reload_with(account.token, account.issue(limits=storage(2)))
        expect(call(client, 'INFO')['limits']['max_storage'], 2 << 20)
        assert not node.reload_with(account.token, account.issue(limits=storage(200)))


def test_no_clustered_engine_applies_tokens_without_a_system_account():
    with Operator() as op:
        site = cluster_of(op, 2)[0]
        trust = f'operator: "{minting.operator(op.key)}"\nresolver: MEMORY\n'
        stock = Server(newest(), config=trust + site.own, wait=None)
        assert stock.wait_for_end() != 0 and 'system account not setup' in stock.log, stock.log
        site.start(trust=trust).wait_for_line('a cluster adds up the JetStream tiers')


def test_a_url_resolver_serves_the_first_call_and_the_recovery():
    with Operator() as op:
        accounts = [op.account(limits=storage(1)) for _ in range(5)]
        site = Site(op, url=AccountServer(op, *accounts).url)
        site.start()
        for account in accounts:
            client = account.log_in_soon(site.node)
            add_stream(client, 'S', subjects=['$KV.S.>'])
            expect(store_message(client, '$KV.S.key'), 1)
        site.start()
        wait_for('the messages', lambda: site.node.get('/jsz').json.get('messages') == 5, 60)


def test_concurrent_first_calls_of_an_account_succeed():
    """Each call makes the engine fetch the token: see control/server/engine/account_loads.hh."""
    with Operator() as op:
        accounts = [op.account(limits=storage(1)) for _ in range(10)]
        site = Site(op, url=AccountServer(op, *accounts).url)
        admin = op.system.log_in_soon(site.start(newest()))
        request = f'SERVER.{admin.info["server_id"]}.ACCOUNTZ'
        for _ in range(2):
            assert 'error' in admin.ask(request, account=accounts[0].public)
        accounts[0].log_in_soon(site.node)
        detail = admin.ask(request, account=accounts[0].public)['data']['account_detail']
        assert detail['jetstream_enabled']

        site.start()
        for account in accounts:
            client = account.log_in_soon(site.node)
            calls = [client.send_request(f'$JS.API.STREAM.CREATE.{name}', f'{{"name": "{name}"}}')
                     for name in 'ABC']
            expect([client.take(each).json.get('error') for each in calls], [None] * 3)


def start_all(sites):
    wait_for_leader([each.start() for each in sites])


def test_concurrent_first_calls_of_an_account_succeed_in_a_cluster():
    """Interest must not reach an engine before it has loaded the account."""
    with Operator() as op:
        probe, *accounts = (op.account(limits=storage(1)) for _ in range(21))
        sites = cluster_of(op, 2, url=AccountServer(op, probe, *accounts).url)
        start_all(sites)
        insist(probe.log_in_soon(sites[0].node), 'STREAM.CREATE.S', name='S', num_replicas=2)
        for number, account in enumerate(accounts):
            client = account.log_in_soon(sites[number % 2].node)
            calls = [client.send_request(f'$JS.API.STREAM.CREATE.{name}', json.dumps(
                {'name': name, 'storage': 'memory'})) for name in 'ABC']
            expect([client.take(each).json.get('error') for each in calls], [None] * 3)


def test_the_first_stream_of_an_account_keeps_its_files():
    """The request and the assignment both make an engine load the account. Without the directory,
    the first of them removes what the second has created."""
    with Operator() as op:
        unused, *accounts = (op.account(limits=storage(1)) for _ in range(21))
        tokens = AccountServer(op, unused, *accounts)
        first, _ = sites = cluster_of(op, 2, url=tokens.url)
        start_all(sites)
        for account in accounts:
            insist(account.log_in_soon(first.node), 'STREAM.CREATE.S', name='S', num_replicas=2)
        for each in sites:
            wait_for('the files of all streams', lambda site=each: all(
                (site.streams_directory(one) / 'S/meta.inf').exists() for one in accounts))

        unused.log_in_soon(first.node)
        wait_for('the directory of an unused account', first.streams_directory(unused).is_dir)
        del tokens.tokens[unused.public]  # or a peer could make the server load the account again
        first.start().wait_for_line('The storage engine is ready')
        assert not first.streams_directory(unused).exists()


def test_replicas_recover_with_a_url_resolver_even_if_it_answers_late():
    with Operator() as op:
        account = op.account(limits=storage(1))
        tokens = AccountServer(op, account)
        first, second = sites = cluster_of(op, 2, url=tokens.url)
        start_all(sites)
        insist(account.log_in_soon(first.node), 'STREAM.CREATE.S', name='S', num_replicas=2)
        store_when_heard(account.log_in(first.node), 'S')
        second.wait_for_messages(1)
        first.start()
        first.wait_for_messages(1)
        del tokens.tokens[account.public]
        second.start().wait_for_line('lookup for stream create failed')
        tokens.tokens[account.public] = account.token
        client = account.log_in_soon(second.node)
        second.node.wait_for_line('it has missed streams of account')
        expect(store_when_heard(client, 'S'), 2)
        second.wait_for_messages(2)


def test_a_stock_neighbour_shares_the_owners_traffic_and_gets_no_copy():
    with Operator() as op:
        account = op.account(limits=storage(1), cluster_traffic='owner')
        ours, stock = cluster_of(op, 2, preload=[account])
        ours.start()
        stock.start(newest())
        stock.protect_first_streams(account)
        wait_for_leader([ours.node, stock.node])
        admin = op.administrator(stock.node, 2)
        spy = op.system.log_in(stock.node).subscribe('$SYS.REQ.>')
        account.load_on(stock.node)
        client = account.log_in(ours.node)
        insist(client, 'STREAM.CREATE.S', name='S', num_replicas=2)
        token = account.issue(limits=storage(2), cluster_traffic='owner')
        inbox = admin.send_request(f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.UPDATE', token)
        expect([admin.take(inbox).json['data']['code'] for _ in range(2)], [200, 200])
        store_when_heard(client, 'S')
        for each in ours, stock:
            each.wait_for_messages(1)
            expect({file.read_text() for file in each.directory.glob('*.jwt')},
                   {op.system.token, token})
        seen = {each.body for each in spy.flush().messages if each.body.startswith('eyJ')}
        expect(seen - {op.system.token}, {token})
        assert not admin.flush().messages


def wait_for_traffic_in(account, sites, streams):
    wait_for(f'all replicas to use the account {account.public}', lambda: [
        one.get('cluster', {}).get('traffic_account') for each in sites
        for one in each.replicas()] == [account.public] * streams * len(sites), 60)


def test_replicas_that_start_during_a_change_of_cluster_traffic_follow_it():
    """nats-server overlooks a Raft group that is starting, which then stays cut off."""
    with Operator() as op:
        account = op.account(limits=storage(1), cluster_traffic='owner')
        sites = cluster_of(op, 3, preload=[account])
        wait_for_leader([each.start() for each in sites])
        admin, client = op.administrator(sites[0].node, 3), account.log_in(sites[0].node)
        names = [f'S{number}' for number in range(30)]
        insist(client, 'STREAM.CREATE.S0', name='S0', num_replicas=3)
        wait_for_traffic_in(account, sites, 1)
        token = account.issue(limits=storage(1))
        for name in names[1:]:
            client.publish('$JS.API.STREAM.CREATE.' + name,
                           json.dumps({'name': name, 'num_replicas': 3}), 'unused')
        wait_for('a second replica', lambda: len(sites[0].replicas()) > 1)
        admin.send_request(f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.UPDATE', token)
        for name in names:
            insist(client, 'STREAM.CREATE.' + name, name=name, num_replicas=3)
        wait_for_traffic_in(op.system, sites, len(names))
        expect([store_when_heard(client, name) for name in names], [1] * len(names))


if __name__ == '__main__':
    main(globals())
