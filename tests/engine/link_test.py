#!/usr/bin/env python3
"""A standalone engine behaves like a part of the server, and follows reloads without a restart.

These cases check the assumptions of control/keeper/README.md."""

import contextlib
import signal

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, add_stream, api, call, pretending, store_message
from tests.harness import (WIREBIRD, Client, Server, expect, folder, free_port, on_both,
                           wait_for)
from tests.harness.nodes import SYSTEM

NOT_ENABLED = 10039
NEXT = '$JS.API.CONSUMER.MSG.NEXT.'


def accounts(**limits):
    blocks = ''.join(f'{name} {{users: [{{user: {name}, password: {name}}}], jetstream: {text}}}\n'
                     for name, text in limits.items())
    return (f'accounts {{\n{blocks}{SYSTEM}\n}}\nsystem_account: SYS\n'
            'authorization {timeout: 60}\n')


class Site(Server):
    def __init__(self, more='', binary=WIREBIRD, engine=NEWEST, inside='', **how):
        self.fixed = f'server_name: n1\njetstream {{store_dir: "{folder()}"\n{inside}}}\n'
        if binary == WIREBIRD:
            self.fixed += f'jetstream_engine: "{engine}"\n'
        super().__init__(binary, config=self.fixed + more, workers=2, **how)

    def change(self, more):
        return self.reload(self.fixed + more)

    def restarts(self):
        return self.read_log().count('The storage engine is ready') - 1


def add_consumer(client, stream, name, **config):
    call(client, f'CONSUMER.DURABLE.CREATE.{stream}.{name}', stream_name=stream,
         config={'durable_name': name, 'ack_policy': 'explicit'} | config)


def add_bucket(client, name='B'):
    add_stream(client, name, subjects=[f'$KV.{name}.>'], allow_direct=True, storage='memory')
    add_consumer(client, name, 'C')


def check_bucket(client, value, name='B'):
    store_message(client, f'$KV.{name}.key', value)
    expect(client.request(f'$JS.API.DIRECT.GET.{name}.$KV.{name}.key').body, value)
    client.send_request(f'{NEXT}{name}.C', '1')
    pulled = client.take(f'$KV.{name}.key')
    expect(pulled.body, value)
    client.request(pulled.reply)


def check_deletion(client, name='B'):
    call(client, f'CONSUMER.DELETE.{name}.C')
    assert client.request(f'{NEXT}{name}.C', '1').is_no_responders
    call(client, 'STREAM.DELETE.' + name)
    assert client.request('$JS.API.DIRECT.GET.' + name, '{"seq":1}').is_no_responders
    assert client.request(f'$KV.{name}.key').is_no_responders


def error_of(client, subject='INFO'):
    return api(client, subject)['error']['err_code']


@on_both
def test_answers_and_audit_events(binary):
    site = Site(accounts(a='true', plain='false'), binary)
    client, system = site.client('a', name='tool'), site.client('sys')
    auditor = site.client('a').subscribe('$JS.EVENT.ADVISORY.API')
    add_bucket(client)
    check_bucket(client, 'one')
    call(client, 'CONSUMER.RESET.B.C')
    check_deletion(client)
    caller = auditor.take().json['client']
    expect([caller[key] for key in ('acc', 'user', 'name', 'kind', 'id')],
           ['a', 'a', 'tool', 'Client', client.cid])
    for subject in 'INFO', 'STREAM.NAMES':
        expect(error_of(site.client('plain'), subject), NOT_ENABLED)
        expect(error_of(system, subject), NOT_ENABLED)
    add_stream(client, 'S')
    assert call(system, 'ACCOUNT.PURGE.a')['initiated']
    expect(call(client, 'INFO')['streams'], 0)


def test_interest_precedes_each_answer():
    for engine in OLDEST, NEWEST:
        site = Site(engine=engine)
        for client in [site.client(), site.client()] * 10:
            add_bucket(client)
            check_bucket(client, 'x')
            check_deletion(client)


def test_a_stream_of_all_subjects_does_not_double_a_request():
    client = Site().client()
    add_stream(client, 'ALL', subjects=['>'], no_ack=True, storage='memory')
    before = call(client, 'INFO')['api']['total']
    add_consumer(client, 'ALL', 'C')
    assert call(client, 'INFO')['api']['total'] <= 3 and before <= 1


@on_both
def test_a_stream_stores_imported_system_events(binary):
    site = Site('''authorization {timeout: 60}, system_account: SYS, accounts {
        SYS {users: [{user: sys, password: sys}], exports: [{stream: "$SYS.ACCOUNT.>"}]}
        a {users: [{user: a, password: a}], jetstream: true
           imports: [{stream: {account: SYS, subject: "$SYS.ACCOUNT.>"}}]}}''', binary)
    client = site.client('a')
    add_stream(client, 'AUDIT', subjects=['$SYS.ACCOUNT.*.CONNECT'])
    wait_for('an event', lambda: call(site.client('a'), 'STREAM.INFO.AUDIT')['state']['messages'])


@on_both
def test_an_abandoned_pull_gets_no_message(binary):
    client = Site(binary=binary).client()
    add_stream(client, 'S')
    add_consumer(client, 'S', 'C', max_deliver=1)
    client.subscribe('gone', 'gone').publish(NEXT + 'S.C', '10', 'gone')
    wait_for('the pull', lambda: call(client, 'CONSUMER.INFO.S.C')['num_waiting'])
    client.send('UNSUB gone\r\n')
    for body in 'abc':
        store_message(client, 'S', body)
    client.send_request(NEXT + 'S.C', '3')
    expect([client.take('S').reply.split('.')[-5:-2] for _ in 'abc'],
           [['1', number, number] for number in '123'])


def test_accounts_come_and_go_beside_a_busy_one():
    site = Site(accounts(a='true'))
    client = site.client('a')
    add_bucket(client)
    add_stream(client, 'PLAIN')
    sent = 0

    def change(text):
        def is_reloaded():
            nonlocal sent
            client.publish('PLAIN')
            sent += 1
            check_bucket(client, str(sent))
            return call(client, 'INFO') and site.has_logged('Reloaded server config', before + 1)
        before = site.read_log().count('Reloaded server config')
        site.file.write_text(site.fixed + text)
        site.signal(signal.SIGHUP)
        wait_for('the reload', is_reloaded)

    change(accounts(a='true') + 'max_payload: 2MB')
    change(accounts(a='true', b='{max_streams: 7}'))
    later = site.client('b')
    expect(call(later, 'INFO')['limits']['max_streams'], 7)
    add_stream(later, 'KEPT', subjects=['$KV.kept.>'])
    store_message(later, '$KV.kept.key')
    add_bucket(later)
    check_bucket(later, 'one')
    change(accounts(a='true', b='false'))
    expect(error_of(later), NOT_ENABLED)
    change(accounts(a='true'))
    change(accounts(a='true', b='true'))
    expect(store_message(site.client('b'), '$KV.kept.key'), 2)
    expect((store_message(client, 'PLAIN'), site.restarts()), (sent + 1, 0))


def test_the_link_of_a_later_account_reconnects():
    """A higher max_payload also applies to the link of an account that a reload has added."""
    mqtt = f'mqtt {{listen: "127.0.0.1:{free_port()}"}}\nmax_payload: 1000\n'
    site = Site(mqtt + accounts(a='true'))
    assert site.change(mqtt + accounts(a='true', b='true'))
    client = site.client('b')
    add_bucket(client)
    add_bucket(client, 'odd}"')
    add_stream(client, 'LONG', description='x' * 900)  # with the caller, this exceeds max_payload
    assert site.reload_with('max_payload: 1000', 'max_payload: 5000')
    check_bucket(client, 'x' * 4000)
    check_deletion(client)
    check_bucket(client, 'kept', 'odd}"')
    add_bucket(client)
    check_bucket(client, 'again')
    expect(site.restarts(), 0)


def test_a_higher_max_payload_loses_no_message():
    for engine in OLDEST, NEWEST:
        site = Site('max_payload: 1000', engine=engine)
        client = site.client()
        add_stream(client, 'S')
        assert site.change('max_payload: 500000')
        expect(store_message(client, 'S', 'x' * 400_000), 1)


def test_limits_are_checked_before_the_engine_sees_them():
    def sizes(**megabytes):
        return accounts(**{name: f'{{max_file: {size}MB}}' for name, size in megabytes.items()})

    site = Site(sizes(a=60), inside='max_file_store: 100MB')
    client = site.client('a')
    add_bucket(client)
    assert not site.change(sizes(a=60, b=60))
    assert 'exceed the max_file_store of 104857600 bytes' in site.log
    assert not site.change(accounts(a='{max_memory: 1000TB}'))
    for moved in {'a': 10, 'b': 90}, {'a': 90, 'b': 10}, {'a': 10, 'b': 90}, {'a': 10, 'c': 90}:
        assert site.change(sizes(**moved))
        for name, size in moved.items():
            expect(call(site.client(name), 'INFO')['limits']['max_storage'], size << 20)
    assert site.change(accounts(a='true'))
    add_stream(client, 'RESERVED', max_bytes=80 << 20)
    assert not site.change(accounts(a='true', b='{max_file: 30MB}'))
    assert 'but streams reserve' in site.log
    check_bucket(client, 'alive')
    expect(site.restarts(), 0)
    assert 'insufficient storage resources' in engines.refusal(
        engines.settings(folder(), inside='max_file_store: 100MB') + sizes(a=60, b=60))


def test_an_older_engine_is_restarted_unless_it_has_memory_streams():
    site = Site(accounts(a='true'), engine=pretending(NEWEST, '2.12.12'))
    client = site.client('a')
    assert site.change(accounts(a='true', b='true'))
    assert 'needs a restart: it cannot add or remove an account' in site.log
    add_bucket(client)
    assert not site.change(accounts(a='{max_streams: 7}', b='true', c='true'))
    assert 'would lose its memory streams' in site.log
    expect(call(client, 'INFO')['limits']['max_streams'], 7)
    check_bucket(client, 'kept')
    call(client, 'STREAM.DELETE.B')
    assert site.change(accounts(a='true', b='true', c='true'))
    add_bucket(later := site.client('c'))
    check_bucket(later, 'one')
    expect(site.restarts(), 2)


def test_a_change_that_the_engine_does_not_confirm_restarts_it():
    site = Site(accounts(a='true'))
    add_bucket(site.client('a'))  # this memory stream ends with its account
    assert site.change(accounts())
    assert 'The storage engine needs a restart' in site.log
    wait_for('JetStream in $G', lambda: 'account_details' in site.json_of('/jsz?acc=$G'))
    assert site.change(accounts(a='true'))
    add_bucket(client := site.client('a'))
    check_bucket(client, 'one')


def test_a_reload_adds_and_removes_jetstream():
    site = Server(config='', workers=2)
    client, store = site.client(), folder()
    assert not site.reload(engines.settings(store, '/no/such/engine'))
    for number in 1, 2:
        assert site.reload(engines.settings(store))
        assert site.client().info['jetstream']
        add_stream(client, 'S')
        expect(store_message(client, 'S'), number)
        wait_for('the stream in /jsz', lambda: site.json_of('/jsz').get('streams') == 1)
        assert site.reload('')
        assert not site.client().info.get('jetstream') and not site.child_named('wirebird-keeper')
        wait_for('no engine in /jsz', lambda: site.json_of('/jsz').get('disabled'))
        site.wait_for_status('/healthz')
    expect(site.stop(), 0)


def test_the_first_client_finds_jetstream():
    def connect():
        with contextlib.suppress(ConnectionRefusedError):
            return Client(site, wait=False)

    for _ in range(3):
        site = Site(wait=None)
        expect(call(wait_for('a connection', connect, pause=0.001), 'INFO')['streams'], 0)


def test_a_leaf_node_without_jetstream_uses_that_of_its_hub():
    port, shared = free_port(), 'default_js_domain {"$G": ""}\n'
    Site(f'{shared}leafnodes {{listen: "127.0.0.1:{port}"}}')
    remote = f'leafnodes {{remotes: [{{url: "nats://127.0.0.1:{port}"}}]}}'
    client = Server(NEWEST, config=shared + remote).client()
    for call_name in 'INFO', 'STREAM.NAMES':  # the leaf node may answer until it is connected
        engines.insist(client, call_name, despite=[engines.NOT_ENABLED])
    add_bucket(client)
    check_bucket(client, 'one')
    check_deletion(client)


if __name__ == '__main__':
    engines.main(globals())
