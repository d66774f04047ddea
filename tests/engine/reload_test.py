"""Reloads that wait for the storage engine, or that need its restart."""

import os
import signal

from tests.engine import engines
from tests.engine.engines import NEWEST, add_stream, call, store_message
from tests.engine.link_test import Site, accounts, add_bucket, check_bucket
from tests.harness import Server, expect, folder, main, wait_for
from tests.harness.processes import children_of, status_of


def test_the_server_goes_on_while_a_reload_waits_for_the_engine():
    site = Site(accounts(a='true'))
    keeper = site.child_named('wirebird-keeper')
    operator = site.client('sys')
    prefix = f'$SYS.REQ.SERVER.{operator.info["server_id"]}.'
    engines.repeat(operator, prefix + 'IDZ', lambda each: each.body)
    os.kill(keeper, signal.SIGSTOP)
    try:
        for size in 2000, 3000:
            site.file.write_text(site.fixed + accounts(a='true') + f'max_payload: {size}')
            site.signal(signal.SIGHUP)
            site.wait_for_line(f'max_payload = {size}')
        assert 'server configuration' not in site.log
    finally:
        os.kill(keeper, signal.SIGCONT)
    site.wait_for_line('Reloaded server configuration', 2)
    site.file.write_text(site.fixed + accounts(a='{max_streams: 7}'))
    engines.repeat(operator, prefix + 'RELOAD', lambda each: each.body and 'error' not in each.json)
    expect(call(site.client('a'), 'INFO')['limits']['max_streams'], 7)


def test_a_script_may_run_the_engine_as_its_child():
    site = Site(accounts(a='true'), engine=engines.script(f'{NEWEST} "$@"\nexit $?'))
    add_bucket(client := site.client('a'))
    assert site.change(accounts(a='true', b='true'))
    check_bucket(client, 'kept')
    script = site.child_named('script', site.child_named('wirebird-keeper'))
    engine, = children_of(script)
    expect(site.stop(), 0)
    assert 'JetStream Shutdown' in site.log and not status_of(engine)


def test_a_lower_limit_of_the_store_restarts_the_engine_unless_that_loses_something():
    site = Site(accounts(a='{max_file: 5MB}'), inside='max_file_store: 9MB')
    client, config = site.client('a'), site.file.read_text()
    add_stream(client, 'FILE', max_bytes=3 << 20)
    add_stream(client, 'MEMORY', storage='memory')

    def refuses(text, cause):
        return not site.reload(text) and cause in site.log and 'Reloaded' not in site.log

    assert refuses(config.replace('9MB', '8MB'), 'would lose its memory streams')
    call(client, 'STREAM.DELETE.MEMORY')
    assert refuses(config.replace('9MB', '4MB'), 'limits of all accounts exceed')
    assert refuses(config.replace('9MB', '2MB').replace('5MB', '1MB'), 'that streams reserve')
    assert site.reload(config.replace('9MB', '8MB'))
    expect(store_message(client, 'FILE'), 1)
    expect(site.json_of('/jsz')['config']['max_storage'], 8 << 20)


def test_the_engine_cannot_give_jetstream_to_the_global_account_by_a_reload():
    """All other accounts would have to go, but the frozen `default_js_domain` names them."""
    store = f'jetstream {{store_dir: "{folder()}"}}\n'
    domains = 'default_js_domain {a: ""}\n'
    engine = Server(NEWEST, config=store + domains + accounts(a='true'))
    for text in domains + accounts(), accounts(), domains + 'accounts {a {}, "$G" {jetstream: on}}':
        assert not engine.reload(store + text), text


def test_each_node_of_a_cluster_confirms_its_own_reload_without_a_leader():
    cluster = 'cluster {name: c, listen: "127.0.0.1:-1"}\n'
    site = Site(cluster + accounts(), wait='monitoring')
    for limits, wanted in (({'a': '{max_file: 5000}'}, {'a': 5000}),
                           ({'a': 'false', 'b': '{max_file: 6000}'}, {'b': 6000}),
                           ({}, {'$G': 2 ** 64 - 1})):
        assert site.change(cluster + accounts(**limits))
        shown = wait_for('/jsz', lambda: site.json_of('/jsz?accounts=1').get('account_details'))
        expect({each['id']: each['reserved_storage'] for each in shown}, wanted)
    assert site.restarts() <= 1  # for `$G`, which a running engine never disables


if __name__ == '__main__':
    main(globals())
