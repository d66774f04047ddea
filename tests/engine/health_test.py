#!/usr/bin/env python3
"""What /healthz and /jsz report about the engine's streams."""

import contextlib
import os
import signal
import socket

from tests.engine.engines import Node, add_stream, insist, settings, store_message, store_when_heard
from tests.harness import (PATIENCE, WIREBIRD, Server, cluster, expect, folder, main, minting,
                           newest, on_both, wait_for)
from tests.resolver.engine_test import storage
from tests.resolver.operators import Operator, now

ACCOUNTS = '''accounts {
  A { jetstream: true, users: [{user: a, password: a}] }
  B { jetstream: true, users: [{user: b, password: b}] }
  C { jetstream: true, users: [{user: c, password: c}] }
}'''


def trust_with_deletion(op, directory):
    return op.configuration(f'{{type: full, dir: "{directory}", allow_delete: true}}')


def delete(op, admin, account):
    admin.request('$SYS.REQ.CLAIMS.DELETE',
                  minting.generic(op.key, op.key, accounts=[account.public]))


def wait_for_streams(node, count):
    wait_for(f'{count} streams', lambda: node.json_of('/jsz')['streams'] == count)


def expect_health(node):
    for target in '/healthz', '/healthz?details=true':
        expect(node.json_of(target)['status'], 'ok')


def test_a_stream_whose_creation_was_cut_short_is_removed_unless_it_has_messages():
    with Node(workers=1) as node:
        client = node.client()
        for name in 'NO_INF', 'NO_SUM', 'EMPTY_INF', 'IDLE', 'USED':
            add_stream(client, name)
        store_message(client, 'USED')
    streams = node.store / 'jetstream/$G/streams'
    (streams / 'NO_INF/meta.inf').unlink()
    (streams / 'NO_SUM/meta.sum').unlink()
    (streams / 'EMPTY_INF/meta.inf').write_text('')
    (streams / 'BARE').mkdir()
    with Node(store=node.store, workers=1) as again:
        expect_health(again)
        expect(again.read_log().count('Removed the unfinished stream'), 4)
    (streams / 'USED/meta.sum').unlink()
    (streams / 'LINKED').symlink_to(folder())
    Node(store=node.store, workers=1, is_healthy=False).close()
    expect(sorted(each.name for each in streams.iterdir()), ['IDLE', 'LINKED', 'USED'])


def test_a_token_that_ends_jetstream_leaves_the_server_healthy():
    with Operator() as op:
        deleted, reduced, expired, lost = accounts = [
            op.account(limits=storage(1)) for _ in range(4)]
        config = trust_with_deletion(op, directory := folder()) + settings(folder())
        with Server(config=config, workers=2) as node:
            admin = op.administrator(node)
            for each in accounts:
                admin.push(each.token)
                add_stream(client := each.log_in(node), 'S')
                store_message(client, 'S')
            delete(op, admin, deleted)
            admin.push(reduced.issue())
            wait_for_streams(node, 2)
            expect_health(node)
            expect(admin.ask(f'SERVER.{admin.info["server_id"]}.HEALTHZ')['data']['status'], 'ok')
            expect(node.get('/healthz?account=' + deleted.public).status, 503)

        # A token that is merely missing remains an error.
        (directory / f'{lost.public}.jwt').unlink()
        (directory / f'{expired.public}.jwt').write_text(
            expired.issue({'exp': now() - 10}, limits=storage(1)))
        node = Server(config=config, workers=2, wait='monitoring')
        errors = wait_for('errors', lambda: node.get('/healthz?details=true').json.get('errors'))
        expect([each['account'] for each in errors], [lost.public])
        admin = op.administrator(node)
        admin.push(lost.token)
        expect_health(node)
        for each in accounts:
            admin.push(each.issue(limits=storage(1)))
            expect(store_message(each.log_in(node), 'S'), 2)


def test_a_cluster_is_healthy_after_a_deletion():
    with Operator() as op:
        account = op.account(limits=storage(1))
        nodes = cluster(2 * [WIREBIRD], workers=1,
                        config=lambda _: trust_with_deletion(op, folder()) + settings(folder()))
        admin = op.administrator(nodes[0], 2)
        admin.push(account.token)
        client, _ = (account.log_in_soon(each) for each in nodes)
        insist(client, 'STREAM.CREATE.S', name='S', num_replicas=2)
        store_when_heard(client, 'S')
        delete(op, admin, account)
        for each in nodes:
            wait_for_streams(each, 0)
            expect_health(each)


def test_an_account_that_a_reload_closes_hides_no_other_error():
    node = Server(config=settings(store := folder()) + ACCOUNTS, workers=2)
    for user in 'abc':
        add_stream(node.client(user), 'S')
    assert node.reload_with('A {', '# A {') and node.reload_with('B { jetstream: true,', 'B {')
    wait_for_streams(node, 1)
    expect_health(node)
    (store / 'jetstream/C/streams/DAMAGED').mkdir()
    expect(node.wait_for_status('/healthz', 503).json, {
        'status': 'unavailable', 'error': "JetStream stream 'C > DAMAGED' could not be recovered"})
    expect([each['stream'] for each in node.get('/healthz?details=1').json['errors']], ['DAMAGED'])


@on_both
def test_an_unnamed_server_leads_its_streams(binary):
    own = [] if binary == newest() else ['--jetstream_engine', newest()]
    node = Server(binary, '-js', '-sd', folder(), *own, workers=1)
    client, name = node.client(), node.json_of('/varz')['server_name']
    add_stream(client, 'S')
    stream, = node.json_of('/jsz?streams=1')['account_details'][0]['stream_detail']
    expect(stream['cluster']['leader'], name)
    expect(client.request('$JS.API.STREAM.INFO.S').json['cluster']['leader'], name)
    if node.is_ours:
        sampled, = wait_for('a sample', lambda: node.json_of('/streamz')['streams'])
        expect(sampled['details']['leader'], name)


def test_tierz_queries_the_engine_of_its_own_node():
    node = Node(workers=1)
    add_stream(node.client(), 'S')
    server_id = node.json_of('/varz')['server_id']
    expect(node.json_of(f'/tierz?node={server_id}&endpoint=jsz')['streams'], 1)


def test_requests_that_wait_for_the_engine_delay_no_other_endpoint():
    """If /connz waited behind them, they would time out before the engine continues. A stalled
    machine has the same effect, so one successful attempt is enough."""
    node = Node(workers=1)

    def all_get_a_response():
        node.wait_for_status('/jsz')
        engine = node.engine()
        with contextlib.ExitStack() as stack:
            waiting = [
                stack.enter_context(socket.create_connection((node.host, node.http_port), PATIENCE))
                for _ in range(100)]
            os.kill(engine, signal.SIGSTOP)
            try:
                for each in waiting:
                    each.sendall(b'GET /jsz HTTP/1.0\r\n\r\n')
                for _ in range(3):  # The first request can overtake those for /jsz.
                    node.wait_for_status('/connz')
            finally:
                os.kill(engine, signal.SIGCONT)
            return all(b' 200 ' in each.makefile('rb').readline() for each in waiting)
    wait_for('responses without a timeout', all_get_a_response)


if __name__ == '__main__':
    main(globals())
