#!/usr/bin/env python3
"""What the log, the dashboard, the metrics and a balancer make of engines and streams in trouble.

The watchdog needs half a minute, so its scenario runs while the cluster is examined."""

import contextlib
import os
import re
import signal
import subprocess
import sys

from tests.control.insight.browser import Browser
from tests.engine import engines
from tests.engine.engines import NEWEST, Node, add_stream, insist, script, store_message
from tests.harness import (PATIENCE, WIREBIRD, Server, cleanup, expect, folder, free_port, nodes,
                           repeat, settle, wait_for)
from tests.harness.processes import children_of

ACCOUNTS = f"""accounts {{ SHOP {{ users: [{{user: shop, password: shop}}], jetstream: true }}
    {nodes.SYSTEM} }}
system_account: SYS
"""
MARKUP = '<img/src=x/onerror=errors.push(1)>'


def thaw(pid):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGCONT)


def freeze(*pids):
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
        cleanup.callback(thaw, pid)


def engine_behind(command):
    return script(f'[ "$1" != --config ] || {command}\nexec {NEWEST} "$@"')


@contextlib.contextmanager
def only_the_hung_engine_is_restarted():
    gate = folder() / 'gate'
    os.mkfifo(gate)
    recovering = Server(config=engines.settings(folder(), engine_behind(f'read -r _ < {gate}')),
                        workers=1, wait=None)
    wrapper = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'busy_engine.py')
    busy = Node('', engine_behind(f'exec {sys.executable} {wrapper} {NEWEST} "$@"'), workers=1)
    hung = Node(workers=1)
    client = hung.client()
    add_stream(client, 'S')
    store_message(client, 'S')
    wait_for('the stream', lambda: hung.json_of('/streamz')['streams'])
    silent, = children_of(busy.engine())
    hung.kill_child(hung.engine(), signal.SIGSTOP)
    freeze(silent)
    yield
    wait_for('the verdicts', lambda: hung.has_logged('The storage engine hangs, and is killed')
             and busy.has_logged('is not restarted yet'), 3 * PATIENCE)
    assert 'The storage engine does not answer' in hung.log
    hung.wait_for_restart()
    assert 'answers again' not in hung.read_log()
    expect(engines.store_when_heard(hung.client(), 'S'), 2)
    wait_for('fresh statistics', lambda: not hung.json_of('/streamz')['stale'])
    thaw(silent)
    gate.write_text('go\n')
    busy.wait_for_line('The storage engine answers again')
    recovering.wait_for_line('Server is ready')
    assert 'is killed' not in busy.read_log() + recovering.read_log()


def start_cluster():
    """Two Wirebird nodes and a nats-server. n2 admits only the viewer 127.0.0.1."""
    ports = [free_port() for _ in range(3)]
    how = {'cluster': 'c', 'routes': ports, 'is_healthy': False, 'workers': 1}
    first = Node(ACCOUNTS, route_port=ports[0], **how)
    second = Node(ACCOUNTS + 'monitor_allow: ["127.0.0.1"]', name='n2', route_port=ports[1], **how)
    stock = nodes.Node(NEWEST, 'n3', ACCOUNTS + 'server_tags: [stock]\n'
                       f'jetstream {{ store_dir: "{folder()}" }}', route_port=ports[2], **how)
    return first, second, stock


def add_assets(client):
    insist(client, 'STREAM.CREATE.ORDERS', name='ORDERS', subjects=['orders', MARKUP],
           num_replicas=3)
    insist(client, 'CONSUMER.DURABLE.CREATE.ORDERS.slow', stream_name='ORDERS',
           config={'durable_name': 'slow', 'ack_policy': 'explicit'})

    def last_sequence():
        for _ in range(1000):
            client.publish('orders', 'x')
        return engines.store_when_heard(client, 'orders')
    wait_for('a backlog', lambda: last_sequence() > 1000)
    insist(client, 'STREAM.CREATE.KV_flags', name='KV_flags', subjects=['$KV.flags.>'],
           max_msgs=1, discard='new', placement={'tags': ['stock']})
    engines.store_when_heard(client, '$KV.flags.dark')


def check_requests(first, second):
    operator = nodes.operator_of(second)
    ping = repeat(operator, f'$SYS.REQ.SERVER.{second.id}.STATSZ',
                  lambda each: '"cluster_size":3' in each.body).json
    assert ping['server']['jetstream']
    for endpoint in 'jsz', 'streamz':
        target = f'/tierz?node={second.id}&endpoint={endpoint}'
        wait_for(endpoint, lambda: first.json_of(target)['streams'])
        with contextlib.closing(first.monitoring_connection()) as unlisted:
            unlisted.source_address = '127.0.0.2', 0
            unlisted.request('GET', target)
            expect(unlisted.getresponse().status, 403)


def check_followers_and_traces(first, second):
    client = first.client('shop')
    insist(client, 'CONSUMER.DURABLE.CREATE.ORDERS.picky', stream_name='ORDERS',
           config={'durable_name': 'picky', 'filter_subject': MARKUP})

    def has_right_backlogs(node):
        page = node.json_of('/streamz?stream=ORDERS')
        rows = {each['consumer']: each for each in page['consumers']}
        return (len(rows) == 2 and rows['slow']['pending'] == page['streams'][0]['messages']
                and rows['picky']['is_leader'] != ('pending_unknown' in rows['picky']['details']))
    for node in first, second:
        wait_for('the backlogs', lambda: has_right_backlogs(node))

    settle([client], [second.client('shop').subscribe('traced')])
    text = subprocess.check_output(
        [WIREBIRD, 'trace', '-s', f'shop:shop@127.0.0.1:{first.port}', '-t', '60s', 'traced'],
        text=True, timeout=PATIENCE)
    assert 'to route n2\n' in text and 'from route n1 ' in text, text


def check_views(page):
    for name, step in (('orders', 'orders in SHOP'), ('$KV.flags.a.b', 'KV_flags'),
                       ('$KV.flags', 'No subscription matches')):
        page.open(f'subject?name={name}&account=SHOP', 'Subject')
        page.wait_for_text('.tree', step)
    page.open('streams', 'Streams')
    page.wait_for_rows('Streams', lambda rows: [row[:3] + row[-1:] for row in rows]
                       == [['ORDERS', 'SHOP', 'ok', '3 of 3']])
    page.wait_for_rows('Buckets', lambda rows: [row[:4] for row in rows]
                       == [['flags', 'SHOP', 'full', 'key-value']])
    page.click('td a', 'ORDERS')
    page.wait_for_text('dd', MARKUP)
    page.wait_for_rows('Replicas', lambda rows: sorted(row[1] for row in rows)
                       == ['follower', 'follower', 'leader'])
    page.click('td a', 'slow')
    page.wait_for_text('dd', 'durable, pull')
    page.wait('Object.values(Chart.instances)[0].data.datasets[0].data'
              '.filter(point => point.y >= 1000).length > 1')
    page.open('overview', 'Overview')
    page.wait_for_text('#findings', 'Stream KV_flags in SHOP is full',
                       'Consumer slow of ORDERS in SHOP is falling behind')


def check_lost_quorum(page, first, second, stock):
    # A frozen keeper restarts nothing, so the state lasts.
    freeze(second.keeper(), second.engine(), stock.child.pid)
    page.wait_for_text('#findings', 'JetStream has lost its quorum',
                       'Stream ORDERS in SHOP has lost its quorum',
                       'Stream KV_flags in SHOP is unavailable',
                       'The storage engine of n2 does not answer')
    wait_for('the metrics', lambda: first.samples('stream_no_quorum', 'ORDERS') == [1]
             and first.samples('jetstream_no_quorum') == [1])
    expect((second.samples('engine_up'), second.samples('jetstream_streams')), ([0], []))
    for node, name in (first, 'n1'), (second, 'n2'):
        text = subprocess.check_output(
            [WIREBIRD, 'lb', 'render', 'haproxy', '--server', f'127.0.0.1:{node.http_port}'],
            text=True, timeout=PATIENCE)
        assert f'server {name} ' in text, text
        node.wait_for_status(re.search(r'httpchk GET (\S+)', text)[1])


def test_operators_see_the_trouble_and_a_hung_engine_is_restarted():
    first, second, stock = start_cluster()
    with only_the_hung_engine_is_restarted(), contextlib.closing(Browser()) as page:
        add_assets(first.client('shop'))
        page.visit(f'http://127.0.0.1:{first.http_port}/')
        check_requests(first, second)
        check_followers_and_traces(first, second)
        check_views(page)
        check_lost_quorum(page, first, second, stock)
        expect(page.value('errors'), [])


def test_replicas_on_nodes_with_a_login_do_not_count_as_missing():
    ports = [free_port() for _ in range(3)]
    members = [Node(ACCOUNTS, name=f'n{number}', cluster='c', routes=ports, route_port=port,
                    is_healthy=False, workers=1) for number, port in enumerate(ports)]
    insist(members[0].client('shop'), 'STREAM.CREATE.S', name='S', num_replicas=3)
    viewed = wait_for('a follower', lambda: next((each for each in members if any(
        row['state'] == 'ok' and not row['is_leader']
        for row in each.json_of('/streamz')['streams'])), None))
    for each in members:
        if each is not viewed:
            assert Server.reload(each, each.file.read_text() + 'monitor_authorization {token: t}')
    with contextlib.closing(Browser()) as page:
        page.visit(f'http://127.0.0.1:{viewed.http_port}/#/streams')
        # The viewed node sees all replicas only if an election has made it the leader since.
        page.wait_for_rows('Streams', lambda rows: [row[2:5:2] + row[-1:] for row in rows] in [
            [['ok', f'n{number}', '3 of 3' if each is viewed else '3 (2 not visible)']]
            for number, each in enumerate(members)])


if __name__ == '__main__':
    engines.main(globals())
