#!/usr/bin/env python3
"""Streams and consumers that an account's tiers do not allow keep working after an upgrade.

Release c6165be stored them because it added the tiers up. WIREBIRD_C6165BE may name that program.
Otherwise nats-server writes the same store, with a token that has no tiers."""

import json
import os
import signal

from tests.engine.engines import (add_stream, api, call, insist, read_stream, store_message,
                                  store_when_heard)
from tests.harness import expect, main, newest, repeat, wait_for
from tests.resolver.engine_test import Site, cluster_of, storage
from tests.resolver.operators import Operator

TOO_MANY_STREAMS, NEEDS_MAX_BYTES, NO_TIER = 10027, 10113, 10120
C6165BE = os.environ.get('WIREBIRD_C6165BE')


def tiered_account(op, **tiers):
    account = op.account(limits=storage(10))
    account.flat_token = account.token
    account.issue(limits={'tiered_limits': tiers})
    return account


def start_before_tiers(site, op, *accounts):
    trust = op.configuration('MEMORY', accounts)
    for each in () if C6165BE else accounts:
        trust = trust.replace(each.token, each.flat_token)
    node = site.start(C6165BE or newest(), trust)
    site.protect_first_streams(*accounts)
    return node


def add_consumer(client, stream, name, **config):
    insist(client, f'CONSUMER.CREATE.{stream}.{name}', stream_name=stream,
           config={'durable_name': name, 'ack_policy': 'explicit'} | config)


def refusal_of_stream(client, **config):
    return api(client, 'STREAM.CREATE.NEW', name='NEW', **config)['error']['err_code']


def wait_for_tiers(client, *names):
    repeat(client, '$JS.API.INFO',
           lambda each: each.body and set(each.json.get('tiers', [])) == set(names))


def signal_engine(node, number):
    keeper = node.child_named('wirebird-keeper')
    os.kill(node.child_named('storage-engine', keeper), number)


def kill_engine(node):
    node.kill_child('wirebird-engine')
    node.wait_for_line('The storage engine is ready', 2)


def check_missed_update(sites, account):
    """A restarted engine applies the update while it opens the account."""
    def lists(node, text):
        return text in node.text_of('/jsz?streams=1&config=1')

    def update():
        client.publish('$JS.API.STREAM.UPDATE.MEMORY', json.dumps(
            {'name': 'MEMORY', 'storage': 'memory', 'num_replicas': 2, 'max_bytes': 123456}), 'r')
        return lists(other, '"max_bytes": 123456')
    leader = sites[0].node.json_of('/jsz')['meta_cluster'].get('leader')
    node, other = sorted((each.node for each in sites if lists(each.node, '"MEMORY"')),
                         key=lambda each: each.json_of('/varz')['server_name'] == leader)
    client = account.log_in(other)
    signal_engine(node, signal.SIGSTOP)
    wait_for('the update', update)
    kill_engine(node)
    wait_for('the missed update', lambda: lists(node, '"max_bytes": 123456'))
    for each in sites:
        each.node.wait_for_status('/healthz')


def test_a_single_server_opens_what_the_tiers_refuse():
    with Operator() as op:
        # The sum of 78 MB fits into the store only if R3 is not reserved a second time.
        lacking = tiered_account(op, R3=storage(26))
        strict = tiered_account(op, R3=storage(1), R1=storage(1) | {
            'max_bytes_required': True, 'max_ack_pending': 5})
        site = Site(op, [lacking, strict])
        site.own = site.own.replace('jetstream {', 'jetstream {key: secret, ')
        start_before_tiers(site, op, lacking, strict)
        for client in lacking.log_in_soon(site.node), strict.log_in_soon(site.node):
            # Such a stream loses its messages if its consumer does not open.
            insist(client, 'STREAM.CREATE.S', name='S', retention='interest')
            add_consumer(client, 'S', 'C', max_ack_pending=100)
            store_when_heard(client, 'S', '1')

        def check(count):
            for account, refusal in (lacking, TOO_MANY_STREAMS), (strict, NEEDS_MAX_BYTES):
                client = account.log_in(node)
                expect(refusal_of_stream(client), refusal)
                expect(store_message(client, 'S', str(count)), count)
                expect(call(client, 'CONSUMER.INFO.S.C')['config']['max_ack_pending'], 100)
                expect(read_stream(client, 'S'), [str(each + 1) for each in range(count)])
            node.wait_for_status('/healthz')
        node = site.start()
        check(2)
        node.wait_for_line(f'{lacking.public} lacks the JetStream tier R1, which stream S uses')
        kill_engine(node)
        check(3)

        client = lacking.log_in(node)
        call(client, 'STREAM.DELETE.S')
        wait_for_tiers(client, 'R3')
        expect(refusal_of_stream(client), NO_TIER)
        admin = op.administrator(node)
        admin.push(lacking.issue(limits={'tiered_limits': {'R1': storage(1)}}))
        for name in 'AB':
            add_stream(client, name)
        admin.push(lacking.issue(limits={'tiered_limits': {'R3': storage(1)}}))
        expect(client.request('A').json['error']['err_code'], NO_TIER)
        assert 'needs a restart' not in node.read_log()


def test_a_rolling_upgrade_keeps_streams_and_consumers_of_other_tiers():
    with Operator() as op:
        streams, consumers = (tiered_account(op, R3=storage(2)) for _ in range(2))
        sites = cluster_of(op, 3, preload=[streams, consumers])
        for each in sites:
            start_before_tiers(each, op, streams, consumers)
        for each in () if C6165BE else sites:
            streams.load_on(each.node)
            consumers.load_on(each.node)
        first, second = (each.log_in_soon(sites[0].node) for each in (streams, consumers))
        insist(second, 'STREAM.CREATE.S', name='S', num_replicas=3)
        add_consumer(second, 'S', 'C', num_replicas=1)
        insist(first, 'STREAM.CREATE.FILE', name='FILE')
        insist(first, 'STREAM.CREATE.MEMORY', name='MEMORY', storage='memory', num_replicas=2)
        for number, site in enumerate(sites, 1):
            first = streams.log_in_soon(site.start())
            expect([store_when_heard(first, name) for name in ('FILE', 'MEMORY')], 2 * [number])
            for each in sites:
                each.node.wait_for_status('/healthz')

        second = consumers.log_in(sites[0].node)
        # Each server needs the tiers when it leads, also one that has no replica.
        for site in sites:
            for account, tier in (streams, 'R1'), (streams, 'R2'), (consumers, 'R1'):
                site.node.wait_for_line(f'{account.public} lacks the JetStream tier {tier}')
        wait_for_tiers(first, 'R1', 'R2', 'R3')
        wait_for_tiers(second, 'R1', 'R3')
        add_consumer(first, 'FILE', 'LATER')
        insist(second, 'CONSUMER.INFO.S.C')
        expect([refusal_of_stream(first, num_replicas=each) for each in (1, 2)],
               2 * [TOO_MANY_STREAMS])
        assert refusal_of_stream(second)
        expect(refusal_of_stream(second, num_replicas=2), NO_TIER)
        check_missed_update(sites, streams)
        insist(first, 'STREAM.UPDATE.FILE', name='FILE', num_replicas=3)
        wait_for('the end of R1', lambda: not call(first, 'INFO')['tiers'].get(
            'R1', {}).get('limits', {}).get('max_streams'))
        expect(store_when_heard(first, 'FILE'), 4)


if __name__ == '__main__':
    main(globals())
