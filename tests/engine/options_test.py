#!/usr/bin/env python3
"""The options that reach the storage engine, and what `wirebird -t` says about the engine."""

import os
import subprocess

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, Node, add_stream, api, call, pretending, settings
from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, expect, folder, is_privileged,
                           nodes, on_both)

FLAGS = 'feature_flags { js_ack_fc_v2: true }\n'


def start(binary, inside='', more=''):
    engine = f'jetstream_engine: "{NEWEST}"\n' if binary == WIREBIRD else ''
    return Server(binary, workers=1,
                  config=f'jetstream {{ store_dir: "{folder()}"\n{inside} }}\n{engine}{more}')


def check(text, code, part, *flags, **how):
    done = subprocess.run([WIREBIRD, '-t', '-c', nodes.configuration(text), *flags], text=True,
                          capture_output=True, timeout=PATIENCE, check=False, **how)
    assert done.returncode == code and part in done.stderr, done
    expect(done.stderr.endswith(' is valid\n'), code == 0)
    return done.stderr


def test_the_engine_accepts_a_reload_with_another_spelling():
    store = folder()
    config = f'jetstream_engine: "{NEWEST}", jetstream {{ store_dir: "{store}%s", %s }}'
    server = Server(workers=1, config=config % (
        '', 'limits { max_ack_pending: 5, duplicate_window: "1m" }'))
    assert server.reload(config % ('/', 'cipher: chacha, '
                                   'limits { duplicate_window: "60s", max_ack_pending: 5 }'))
    expect(server.log.count('The storage engine is ready'), 1)


def store_of_level(level):
    store = folder()
    file = store / 'jetstream/OTHER/streams/S/meta.inf'
    file.parent.mkdir(parents=True)
    file.write_text('{"allow_msg_ttl":false,"metadata":{"_nats.req.level":"%d"}}' % level)
    return store


@on_both
def test_a_reload_changes_the_compaction_of_metadata(binary):
    server = start(binary, 'meta_compact: 5')
    assert server.reload_with(
        'meta_compact: 5', 'meta_compact: 6, meta_compact_size: 1MB, meta_compact_sync: true')
    assert not server.has_logged('needs a restart')
    assert not server.reload_with('meta_compact: 6', 'unique_tag: zone')


@on_both
def test_a_reload_changes_the_limits_beside_a_memory_stream(binary):
    server = start(binary, 'limits { default_max_consumers: 1 }')
    add_stream(client := server.client(), 'S', storage='memory')

    def add_consumer(name):
        return api(client, f'CONSUMER.CREATE.S.{name}', stream_name='S',
                   config={'durable_name': name, 'ack_policy': 'explicit'})

    assert 'error' not in add_consumer('A') and 'error' in add_consumer('B')
    assert server.reload_with('consumers: 1', 'consumers: 2, max_ack_pending: 7')
    expect(add_consumer('B')['config']['max_ack_pending'], 7)
    assert 'error' in add_consumer('C') and not server.has_logged('needs a restart')


def test_an_older_engine_is_not_restarted_for_other_limits():
    node = Node('', OLDEST, inside='limits { max_ack_pending: 5 }')
    node.own_settings = node.own_settings.replace(': 5', ': 6')
    node.reload('', 'is older than 2.15')
    expect(node.state()['restarts'], 0)


@on_both
def test_limits_with_variables_and_feature_flags_take_effect(binary):
    server = start(
        binary, 'limits { MOST: 7, max_ack_pending: $MOST, max_request_batch: $max_ack_pending }',
        FLAGS + """accounts { A { users: [{user: a, password: a}]
                                  jetstream { store_max_stream_bytes: 5000 } } }""")
    client = server.client('a')
    expect(api(client, 'STREAM.CREATE.S', name='S', max_bytes=5001)['error']['err_code'], 10122)
    add_stream(client, 'S', max_bytes=5000)
    config = call(client, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S',
                  config={'durable_name': 'C', 'ack_policy': 'explicit'})['config']
    expect((config['max_ack_pending'], config['max_batch']), (7, 7))
    engines.store_message(client, 'S')
    client.subscribe('inbox')
    client.publish('$JS.API.CONSUMER.MSG.NEXT.S.C', '1', 'inbox')
    reply = client.take('S').reply
    assert reply.startswith('$JS.ACK._.'), reply
    assert not client.request(reply, '+ACK').is_no_responders
    assert not server.reload_with('v2: true', 'v2: false')


@on_both
def test_beside_a_memory_stream_a_reload_may_only_raise_a_limit_of_the_store(binary):
    server = start(binary, 'max_file_store: 9MB')
    add_stream(client := server.client(), 'S', storage='memory')
    config = server.file.read_text()
    for limits in 'max_file_store: 8MB', '', 'max_file_store: 9MB, max_memory_store: 1MB':
        assert not server.reload(config.replace('max_file_store: 9MB', limits)), limits
    assert server.reload(config.replace('9MB', '10MB'))
    engines.store_when_heard(client, 'S')


def test_the_check_refuses_what_the_start_would():
    store = folder()
    assert 'warning' not in check(settings(store) + FLAGS, 0, '', '-a', '127.0.0.1')
    too_new = settings(store, OLDEST, 'sync_interval: always')
    check(too_new, 1, 'unknown field "sync_interval"')
    check(too_new, 0, 'jetstream and mqtt are ignored', '--ignore_unsupported')
    check(settings(store, engines.script('echo nats-server: v2.8.4')), 1, '2.9.0 or later')
    check(settings(store, OLDEST) + 'accounts { A { jetstream: true }, B { jetstream: true } }', 1,
          'may not serve several accounts')
    check(settings(store_of_level(2), OLDEST), 1, 'needs 2.12.0 or later')
    expect(list(store.iterdir()), [])


def test_the_check_warns_of_an_absent_engine_and_of_options_without_effect():
    check(settings(folder(), folder() / 'absent'), 0, 'warning: on this machine, JetStream needs')
    check(settings(folder(), OLDEST) + FLAGS, 0, 'warning: feature_flags has no effect')
    check('store_dir: here', 0, 'warning: store_dir has no effect')


def test_the_note_on_pool_size_gives_the_rule_for_connections_per_peer():
    cluster = 'cluster {{ name: c, listen: "127.0.0.1:6222", {} }}'
    check(cluster.format('pool_size: 3'), 0, 'set connections_per_peer to the number of workers')
    assert 'connections_per_peer' not in check(cluster.format('accounts: [A]'), 0, 'not pooled')


def test_the_check_names_the_image_with_an_engine_if_none_is_installed():
    if not is_privileged():
        raise Skipped('needs root to hide the installed engine')
    hide = 'mount -t tmpfs tmpfs /usr/sbin; PATH=/absent exec "$0" -t -c "$1"'
    file = nodes.configuration(f'jetstream {{ store_dir: "{folder()}" }}')
    done = subprocess.run(['unshare', '--mount', 'sh', '-ec', hide, WIREBIRD, file], text=True,
                          capture_output=True, timeout=PATIENCE, check=False)
    assert 'the image whose tag ends in -jetstream' in done.stderr, done


def test_the_check_says_that_the_limits_of_accounts_do_not_fit():
    def config(limits, inside=''):
        return settings(folder(), inside=inside) + 'accounts { A { jetstream { %s } } }' % limits

    failure = 'warning: on this machine, the start would fail: insufficient '
    check(config('max_mem: 2MB', 'max_mem: 1MB'), 1, 'insufficient memory')
    check(config('max_mem: 2MB', 'max_mem: 0'), 0, failure + 'memory')
    check(config('max_mem: 9000TB'), 0, failure + 'memory')
    check(config('max_file: 9000TB'), 0, failure + 'storage')
    small_heap = os.environ | {'GOMEMLIMIT': '400MiB'}
    check(config('max_mem: 301MB'), 0, failure + 'memory', env=small_heap)
    assert 'would fail' not in check(config('max_mem: 300MB'), 0, '', env=small_heap)
    assert 'would fail' not in check(config('max_mem: 9000TB', 'max_mem: 9000TB'), 0, '')


def test_the_engine_is_asked_for_its_api_level():
    """Even a patch release may raise it."""
    patched = pretending(NEWEST, '2.14.99')
    expect(Node('', patched).client().info['api_lvl'], 5)
    check(settings(store_of_level(5), patched), 0, '')
    later = engines.script(f"""case "$1" in
        --version) echo nats-server: v2.15.99;;
        -js) echo '[1] [INF]   API Level:       6';;
        *) exec {NEWEST} "$@";;
    esac""")
    check(settings(store_of_level(6), later), 0, '')
    check(settings(store_of_level(7), later), 1, 'needs API level 7')
    check(settings(store_of_level(6)), 1, 'too old for this store')


def test_the_store_records_the_release_that_wrote_it():
    try:
        os.setxattr(folder(), 'user.probe', b'1')
    except OSError as error:
        raise Skipped('the temporary directory has no extended attributes') from error
    node = Node()
    node.stop()
    warning = 'nats-server 2.15.1 wrote this store'
    assert warning not in check(settings(node.store), 0, '')
    check(settings(node.store, OLDEST), 0, warning)
    Node('', OLDEST, node.store).wait_for_line(warning)


if __name__ == '__main__':
    engines.main(globals())
