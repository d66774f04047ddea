#!/usr/bin/env python3
"""Nothing that was acknowledged is lost, whoever opens the store and whatever is killed."""

import contextlib
import math
import os
import pathlib
import pwd
import signal
import subprocess
import tempfile

from tests import harness as server
from tests.engine import engines
from tests.engine.engines import (NEWEST, OLDEST, Node, add_stream, api, call, plain_server,
                                  read_stream, refusal, settings, store_message)
from tests.harness import Client, folder, nodes
from tests.harness.processes import status_of

WRITE_FAILED = 10077  # on a full disk, and afterwards until the engine has restarted


def files_of(store):
    return {each: each.read_bytes() for each in store.rglob('*') if each.is_file()}


def test_a_store_passes_from_nats_server_to_wirebird_and_back():
    for program, inside in (OLDEST, ''), (NEWEST, 'key: "a key", cipher: aes'):
        store = folder()
        written = []
        for start in (lambda: plain_server(program, store, inside),
                      lambda: Node('', program, store, inside),
                      lambda: plain_server(program, store, inside)):
            node = start()
            session = Client(node)
            if not written:
                add_stream(session, 'S')
                call(session, 'CONSUMER.DURABLE.CREATE.S.reader', stream_name='S',
                     config={'durable_name': 'reader', 'ack_policy': 'explicit'})
            turn = len(written) // 20
            for number in range(len(written), len(written) + 20):
                written.append(f'message {number}')
                assert store_message(session, 'S', written[-1]) == number + 1
            assert read_stream(session, 'S') == written
            session.subscribe('next', 'next')
            session.publish('$JS.API.CONSUMER.MSG.NEXT.S.reader', '1', 'next')
            message = session.take(lambda each: each.sid == 'next')
            assert message.body == written[turn]
            session.request(message.reply, '+ACK')
            node.stop()
            assert 'JetStream Shutdown' in node.log, node.log


def test_an_engine_that_is_too_old_does_not_open_the_store():
    middle = nodes.NEWER[0]
    for writer, config, reader in (middle, {'compression': 's2'}, OLDEST), \
            (NEWEST, {'allow_msg_ttl': True}, middle):
        store = folder()
        node = plain_server(writer, store)
        session = Client(node)
        add_stream(session, 'S', **config)
        store_message(session, 'S')
        node.stop()
        for _ in 'with its index', 'as after a crash':
            before = files_of(store)
            assert 'is too old for this store' in refusal(settings(store, reader))
            assert files_of(store) == before
            (store / 'jetstream/$G/streams/S/msgs/index.db').unlink(missing_ok=True)


def test_a_standalone_store_is_not_given_to_a_clustered_engine():
    node = Node()
    add_stream(Client(node), 'S')
    node.stop()
    cluster = 'server_name: n1\ncluster { name: c, listen: "127.0.0.1:-1" }'
    assert 'would delete it as an orphan' in refusal(settings(node.store) + cluster)


def test_two_engines_never_open_one_store():
    node = Node()
    assert 'in use by another Wirebird' in refusal(settings(node.store))
    node.stop()
    session = Client(plain_server(NEWEST, node.store))
    add_stream(session, 'S')
    store_message(session, 'S')
    assert 'in use by nats-server' in refusal(settings(node.store))


def test_an_idle_nats_server_keeps_its_store():
    """It has no file of the store open."""
    store = folder()
    (store / 'main.conf').write_text('include "part.conf"')
    (store / 'part.conf').write_text('jetstream { store_dir: $PLACE }')
    for name, flags in (('flag', ['-js', '-sd', str(store / 'flag')]),
                        ('file', ['-c', 'main.conf']), ('nats', ['-js'])):
        idle = server.Server(NEWEST, *flags, cwd=store, env={'PLACE': 'file', 'TMPDIR': store})
        assert f'nats-server, process {idle.child.pid}' in refusal(settings(store / name))
    server.Server(NEWEST, '-sd', str(store / 'other'))
    assert Node(store=store / 'other').state()['ready']


def test_a_nats_server_with_other_mounts_may_have_its_own_store_at_the_same_path():
    engines.require_root()
    store, wrapper = folder(), folder() / 'nats-server'
    wrapper.write_text(f'#!/bin/sh\nexec unshare --mount sh -c \'mount --bind {folder()} {store} '
                       f'&& exec {NEWEST} "$@"\' - "$@"\n')
    wrapper.chmod(0o755)
    session = Client(server.Server(str(wrapper), '-js', '-sd', str(store)))
    add_stream(session, 'S')
    store_message(session, 'S')
    assert Node(store=store).state()['ready']


def test_a_link_of_a_user_does_not_choose_the_engines_identity():
    engines.require_root()
    owner = pwd.getpwnam('daemon')
    home, of_root = folder(), folder()
    for name in 'own', 'last', 'fine':
        (home / name).mkdir()
    for link, target in ('last/jetstream', of_root), ('middle', of_root), \
            ('fine/jetstream', '../own'), ('loop', 'loop'):
        (home / link).symlink_to(target)
    subprocess.run(['chown', '-hR', f'{owner.pw_uid}:{owner.pw_gid}', home], check=True)
    for name in 'last', 'middle':
        assert 'belongs to daemon, but leads to a directory of root' in refusal(
            settings(home / name, OLDEST))
    assert not list(of_root.iterdir())
    assert 'levels of symbolic links' in refusal(settings(home / 'loop', OLDEST))
    by_root = folder() / 'link'
    by_root.symlink_to(home / 'fine')
    by_root.parent.chmod(0o755)
    assert set(status_of(Node('', OLDEST, by_root).engine())['Uid']) == {str(owner.pw_uid)}


def test_killed_keepers_regain_a_store_that_the_servers_user_cannot_open():
    engines.require_root()
    owner = pwd.getpwnam('daemon')
    store = folder()
    os.chown(store, owner.pw_uid, owner.pw_gid)
    node = Node('user: nobody', OLDEST, store)
    session = Client(node)
    add_stream(session, 'S')

    def spare_of(pid, other_than=None):
        return server.wait_for('a spare keeper', lambda: (
            (found := node.child_named('wirebird-spare', pid)) != other_than and found))
    keeper = node.keeper()
    first = spare_of(keeper)
    node.kill_child(first)
    for count in 1, 2:
        spare = spare_of(keeper, first)
        node.kill_child(keeper)
        node.wait_for_restart(count)
        assert store_message(session, 'S') == count
        keeper = spare
    assert set(status_of(keeper)['Uid']) == {str(owner.pw_uid)}
    left = [keeper, *engines.children_of(keeper)]
    assert node.stop() == 0 and 'engine: JetStream Shutdown' in node.log
    server.wait_for('the end of all processes', lambda: not any(map(status_of, left)))


def publish_while_killing(session, pid, first):
    """Kills with publishes under way. Returns the payloads that were acknowledged."""
    session.subscribe('acks.*', 'acks')
    for number in range(first, first + 2000):
        session.publish('S', str(number), f'acks.{number}')
    session.wait(lambda: len(session.messages) >= 200)
    server.kill_on_purpose(pid)
    for number in range(first + 2000, first + 2200):
        session.publish('S', str(number), f'acks.{number}')
    session.flush()
    return {each.subject[5:] for each in session.messages if '"seq"' in each.body}


def is_healthy(node):
    with contextlib.suppress(ConnectionError):  # passed to a control that was ending
        return node.get('/healthz').status == 200
    return False


def test_sigkill_of_any_process_loses_no_acknowledged_message():
    for engine in OLDEST, NEWEST:
        node = Node('', engine)
        add_stream(Client(node), 'S')
        acknowledged = publish_while_killing(Client(node), node.engine(), 0)
        node.wait_for_restart(1)

        session = Client(node)
        acknowledged |= publish_while_killing(session, node.child_named('wirebird-contro'), 10_000)
        assert session.wait(lambda: len(session.messages) == 2200), 'control is not on the path'
        server.wait_for('control', lambda: is_healthy(node))

        if engine == NEWEST:
            running = node.engine()
            acknowledged |= publish_while_killing(Client(node), node.keeper(), 20_000)
            node.wait_for_restart(2)
            assert not status_of(running)

        others = node.keeper(), node.engine()
        acknowledged |= publish_while_killing(Client(node), node.child.pid, 30_000)
        server.wait_for('the end of the engine', lambda: not any(map(status_of, others)))
        stored = read_stream(Client(Node('', engine, node.store)), 'S')
        assert len(acknowledged) >= 600 and acknowledged <= set(stored)
        assert len(stored) == len(set(stored))


def test_signals_for_the_server_do_not_end_the_engine():
    node = Node()
    before = node.keeper(), node.engine()
    for each in signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2:
        os.kill(before[0], each)
    node.reload('')
    assert (node.keeper(), node.engine()) == before


def test_a_client_cannot_make_the_store_look_too_new():
    forged = {'A"_nats.req.level': '99', '_nats.req.level': '99', 'allow_msg_ttl': 'true',
              'pause_until': '2100-01-01T00:00:00Z'}
    for engine in nodes.NEWER:
        node = Node('', engine)
        session = Client(node)
        add_stream(session, 'S', metadata=forged)
        call(session, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S',
             config={'durable_name': 'C', 'metadata': forged})
        node.stop()
        assert store_message(Client(Node('', engine, node.store)), 'S') == 1


def test_each_format_names_the_release_that_introduced_it():
    def level(number, field):
        return b'{%s,"metadata":{"_nats.req.level":"%d"}}' % (field, number)
    stream, paused = b'"allow_msg_ttl":false', b'"pause_until":"2100-01-01T00:00:00Z"'
    cases = [('msgs/index.db', bytes([11, number]), release) for number, release in enumerate(
        ['2.10.0', '2.11.0', '2.12.0', '2.14.0', '2.15.2'], 1)]
    cases += [('meta.inf', level(number, stream), release) for number, release in enumerate(
        ['2.11.0', '2.12.0', '2.12.5', '2.14.0', '2.15.0'], 1)]
    cases += [('obs/C/meta.inf', level(1, paused), '2.11.0'),
              ('obs/C/meta.inf', level(4, b'"ack_policy":"flow_control"'), '2.14.0')]
    for name, content, release in cases:
        store = folder()
        file = store / 'jetstream/$G/streams/S' / name
        file.parent.mkdir(parents=True)
        file.write_bytes(content)
        assert f'needs {release} or later' in refusal(settings(store, OLDEST)), (name, content)


def assert_core_traffic_flows(session):
    session.subscribe('core', 'core')
    session.publish('core', 'hello')
    assert session.take(lambda each: each.sid == 'core').body == 'hello'


def test_while_the_engine_is_down_core_traffic_flows_and_calls_fail_at_once():
    flag = folder() / 'broken'
    engine = engines.script(f'[ "$1" = --config -a -e {flag} ] && exit 3\nexec {NEWEST} "$@"')
    node = Node('', engine)
    session = Client(node)
    add_stream(session, 'S')
    flag.touch()
    server.expect_end('wirebird-engine', math.inf)  # each start fails now
    node.kill_child(node.engine())
    node.wait_for_line('has ended (exit code 3)')
    assert_core_traffic_flows(session)
    # The worker that had the link may notice its end later than the log does.
    engines.repeat(session, 'S', lambda answer: answer.headers.startswith('NATS/1.0 503'))
    assert api(session, 'STREAM.INFO.S') is None
    assert session.request('S', 'x').headers.startswith('NATS/1.0 503')
    server.wait_for('control to know', lambda: not node.state()['ready'])
    for path in '/healthz', '/healthz?js-enabled-only=true', '/jsz':
        answer = node.get(path)
        assert (answer.status, answer.json['error']) == (503, 'the storage engine is not ready')
    assert node.metrics() == {'up': 0, 'restarts_total': 1, 'disk_full': 0}
    flag.unlink()
    node.wait_for_restart()
    assert store_message(session, 'S') == 1


def node_on_tmpfs(options):
    """Returns the node, and the path at which the test reaches its file system."""
    if not engines.is_root():
        raise server.Skipped('important: a small file system needs root')
    store = folder()
    wirebird = engines.script(
        f'exec unshare -m sh -c \'mount -t tmpfs -o {options} none {store} && exec "$0" "$@"\' '
        f'{nodes.BINARY} "$@"')
    node = Node('', NEWEST, store, 'max_file: 1GB', binary=wirebird)
    return node, pathlib.Path(f'/proc/{node.child.pid}/root{store}')


def test_a_full_disk_fails_publishes_and_nothing_else():
    node, disk = node_on_tmpfs('size=1m')
    session = Client(node)
    add_stream(session, 'S')
    assert store_message(session, 'S', 'before') == 1
    filler = disk / 'filler'
    with contextlib.suppress(OSError):  # no space left
        filler.write_bytes(bytes(2 << 20))
    session.publish('S', 'x' * 100_000)  # fails in the engine, unless it is refused already
    node.wait_for_line('publishes to streams are refused')
    engines.repeat(session, 'S', lambda answer: answer.is_no_responders, despite=[WRITE_FAILED])
    assert_core_traffic_flows(session)
    engines.insist(session, 'STREAM.NAMES')
    assert session.request('S', 'x').headers.startswith('NATS/1.0 503')
    server.wait_for('the metric of a full disk', lambda: node.metrics()['disk_full'] == 1)
    filler.unlink()
    node.wait_for_line('has room again')
    server.wait_for('the metric of a free disk', lambda: node.metrics()['disk_full'] == 0)
    engines.repeat(session, 'S', lambda answer: '"seq"' in answer.body
                   and '"error"' not in answer.body, despite=[WRITE_FAILED])
    engines.repeat(session, '$JS.API.STREAM.MSG.GET.S', lambda answer: '"YmVmb3Jl"' in answer.body,
                   '{"seq": 1}')  # the engine's restart may still be ahead


def test_a_disk_without_inodes_counts_as_full():
    node, disk = node_on_tmpfs('size=64m,nr_inodes=100')
    session = Client(node)
    add_stream(session, 'KEPT')
    assert store_message(session, 'KEPT', 'before') == 1
    with contextlib.suppress(OSError):  # no inode is left
        while True:
            tempfile.NamedTemporaryFile(dir=disk, prefix='filler', delete=False).close()
    node.wait_for_line('publishes to streams are refused')
    engines.repeat(session, 'KEPT', lambda answer: answer.is_no_responders, despite=[WRITE_FAILED])
    engines.repeat(session, '$JS.API.STREAM.MSG.GET.KEPT',
                   lambda answer: '"YmVmb3Jl"' in answer.body, '{"seq": 1}')
    for each in disk.glob('filler*'):
        each.unlink()
    engines.store_when_heard(session, 'KEPT')
    assert node.state()['restarts'] == 0


def test_lame_duck_mode_keeps_the_engine_until_the_last_client_has_left():
    node = Node()
    session = Client(node)
    add_stream(session, 'S')
    engine = node.engine()
    node.child.send_signal(signal.SIGUSR2)
    session.wait(lambda: session.infos[-1].get('ldm'))
    assert store_message(session, 'S') == 1
    session.close()
    assert node.child.wait(server.PATIENCE) == 0 and not status_of(engine)
    assert 'engine: JetStream Shutdown' in node.read_log()


if __name__ == '__main__':
    engines.main(globals())
