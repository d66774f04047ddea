#!/usr/bin/env python3
"""`wirebird bench stream`, `consume` and `kv`, and `compare --loads jetstream`, on real servers."""

import contextlib
import json
import signal

from tests.control.commands.bench_compare_test import BRIEF, compare, results_in
from tests.control.commands.bench_test import bench, url_of
from tests.control.commands.invoking import FAILED, USAGE, finish, start
from tests.control.insight.browser import Browser
from tests.engine import engines
from tests.harness import (OLDEST, WIREBIRD, Server, certificates, expect, folder,
                           free_port, main, newest, on_both, wait_for)

MODES = ('stream',), ('consume', '--batch', 7), ('kv', '--keys', 20)
LOADS = ['publish-1', 'publish-16', 'publish-100', 'publish-bulk', 'pull-bulk', 'get-1', 'get-100']


def storage_for(binary, inside='', store=None):
    store = store or folder()
    if binary == WIREBIRD:
        return engines.settings(store, inside=inside)
    return f'jetstream {{ store_dir: "{store}"\n{inside} }}\n'


def storing(binary, more='', inside=''):
    return Server(binary, config=storage_for(binary, inside) + more)


def three_nodes(binary):
    ports = [free_port() for _ in range(3)]
    nodes = [engines.nodes.Node(binary, f'n{i}', storage_for(binary), ports, route_port=port,
                                is_healthy=False) for i, port in enumerate(ports)]
    for each in nodes:
        each.wait_for_status('/healthz')
    return nodes


def streams_of(client):
    return engines.call(client, 'STREAM.NAMES')['streams'] or []


def run_modes(*words, count=300):
    reports = [bench(*mode, '--count', count, *words) for mode in MODES]
    for report in reports:
        expect((report['measured_messages'], report['faults']), (count, []))
        assert report['messages_per_second'] > 0 and report['latency_p50_us'] > 0, report
    stream, consume, kv = reports
    expect((stream['verified_messages'], consume['verified_messages']), (count, count))
    expect(kv['verified_messages'], kv['keys'] * kv['history'] + kv['measured_puts'])
    return reports


def test_the_modes_verify_their_messages_and_leave_other_streams_alone():
    for binary in WIREBIRD, newest(), OLDEST:
        server = storing(binary)
        client = server.client()
        engines.add_stream(client, 'OWN', subjects=['bench', 'bench.>'])
        engines.store_message(client, 'bench')
        run_modes('-s', url_of(server), '--clients', 5, '--pending', 3, '--threads', 2)
        expect(streams_of(client), ['OWN'])
        expect(engines.read_stream(client, 'OWN'), ['x'])


@on_both
def test_a_full_stream_stops_the_clock_and_is_purged(binary):
    server = storing(binary)
    words = '-s', url_of(server), '--storage', 'memory', '--size', '100KiB', '--max-bytes', '1MiB'
    for mode in ('stream', '--pending', 4), ('consume',), ('kv', '--puts', 100):
        report = bench(*mode, *words, '--count', 35, '--server-pid', server.child.pid)
        assert report['max_bytes'] <= 1 << 20 and report['clock_stops'] >= 3, report
        assert report['verified_messages'] >= 35 and report['server_cpu_ns_per_message'] > 0, report


def test_runs_go_by_time_by_rate_and_with_several_consumers():
    words = '-s', url_of(storing(WIREBIRD)), '--seconds', '50ms', '--warm-up', '20ms'
    for mode in *MODES, ('consume', '--clients', 3, '--consumers', 2, '--threads', 2):
        report = bench(*mode, *words)
        assert report['measured_messages'] > 0 and report['verified_messages'] > 0, report
    report = bench('stream', '--rate', 1000, '--clients', 3, '--max-bytes', 4096, *words)
    expect(report['measured_messages'], 50)
    assert report['clock_stops'] >= 2 and 'sent_late_p50_us' in report, report
    report = bench('kv', '--rate', 1000, '--puts', 20, '--keys', 10, *words[:2], '--count', 50)
    expect((report['measured_puts'], report['measured_gets']), (10, 40))


@on_both
def test_three_replicas_and_the_clients_on_the_leaders_node(binary):
    nodes = three_nodes(binary)
    words = '-s', url_of(*nodes), '--replicas', 3, '--clients', 4
    for report in run_modes(*words, '--spread'):
        expect(report['clients_on_leader'], 2)
        assert report['leader'] + ': 2' in report['clients_by_node'], report
    expect(bench('stream', *words, '--on-leader', '--count', 10)['clients_on_leader'], 4)
    out, _, _ = compare(url_of(*nodes), url_of(storing(binary)), *BRIEF, '--loads', 'jetstream',
                        '--replicas', 3, '--storage', 'memory', code=FAILED)
    assert '1 of 1, 6 of 16 and 34 of 100 clients were on the leader' in out, out
    assert 'B has failed: too few nodes' in out and 'A has failed' not in out, out
    expect(streams_of(nodes[0].client()), [])


@on_both
def test_a_run_with_tls_fits_its_permissions_and_the_limits_of_account_and_server(binary):
    server = storing(binary, certificates.block() + '''authorization { timeout: 30 }
        accounts { A {
          users: [{user: a, password: a, permissions: {
            publish: ["$JS.>", "$KV.>", "wbench.*"], subscribe: "_INBOX.>"}}]
          jetstream: {max_file: 1MB, max_streams: 1, max_consumers: 1, max_ack_pending: 10,
                      max_bytes_required: true} } }''',
                     'max_mem: 4MB, limits { max_request_batch: 50 }')
    words = '-s', 'a:a@' + url_of(server), '--tlsca', certificates.pair('ca')[0]
    for report in run_modes(*words):
        assert report['max_bytes'] <= 1 << 19, report
    assert bench('stream', '--count', 10, '--storage', 'memory', *words)['max_bytes'] <= 4 << 20
    expect(bench('consume', '--count', 60, *words)['batch'], 50)
    assert bench('kv', '--count', 10, *words)['keys'] < 10_000


def test_a_run_leaves_half_of_what_the_server_has_free_to_other_streams():
    users = '''authorization { timeout: 30, users: [{user: a, password: a},
        {user: b, password: b, permissions: {publish: {deny: "$JS.API.STREAM.UPDATE.*"}}}] }'''
    for binary in WIREBIRD, newest(), OLDEST:
        server = storing(binary, users, 'max_file: 4MB, max_mem: 4MB')
        client, url = server.client('a'), url_of(server)
        for storage in 'file', 'memory':
            engines.add_stream(client, storage, subjects=[storage], storage=storage)
            for _ in range(6):
                engines.store_message(client, storage, 'x' * (1 << 19))
            words = '--storage', storage, '--size', '16KiB'
            for user in 'a:a@', 'b:b@':
                report = bench('stream', *words, '--count', 100, '-s', user + url)
                assert 1 << 17 < report['max_bytes'] <= 1 << 19, report
            _, notes = finish(start('bench', 'kv', *words, '--keys', 20, '--puts', 0,
                                    '-s', 'a:a@' + url), USAGE)
            assert 'leave as much to other streams' in notes, notes
        expect(sorted(streams_of(client)), ['file', 'memory'])
        # What a stream stores within its reservation counts only once.
        engines.call(client, 'STREAM.DELETE.file')
        engines.add_stream(client, 'file', max_bytes=3 << 20)
        for _ in range(5):
            engines.store_message(client, 'file', 'x' * (1 << 19))
        report = bench('stream', '--count', 1, '-s', 'a:a@' + url)
        assert 1 << 17 < report['max_bytes'] <= 1 << 19, report


def test_a_domain_is_reached_through_a_leaf_node():
    port = free_port()
    hub = storing(WIREBIRD, f'server_name: hub\nleafnodes {{ listen: "127.0.0.1:{port}" }}',
                  'domain: hub')
    leaf = storing(newest(), f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}',
                   'domain: edge')
    client = leaf.client()
    wait_for('the hub', lambda: engines.api(client, 'INFO', prefix='$JS.hub.API'))
    for report in run_modes('-s', url_of(leaf), '--domain', 'hub'):
        expect(report['clients_on_leader'], 0)
    expect(streams_of(hub.client()), [])


def start_endless(server, *words):
    """Returns the process and the name of its stream, when the load has begun."""
    def loaded_streams():
        accounts = server.json_of('/jsz?streams=true').get('account_details', [])
        return [stream['name'] for each in accounts for stream in each.get('stream_detail', [])
                if stream['state']['messages'] > 5]

    # Under nohup, the tool would keep ignoring SIGHUP.
    child = start('bench', *words, '--seconds', 600, cwd=folder(),
                  preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL))
    [name] = wait_for('the load', loaded_streams)
    return child, name


def test_a_signal_deletes_the_stream_and_the_next_run_names_what_sigkill_leaves():
    server = storing(WIREBIRD)
    client, url = server.client(), url_of(server)
    for words, number in ((('stream', '--clients', 2, '--threads', 2, '-s', url), signal.SIGINT),
                          (('consume', '-s', url), signal.SIGTERM),
                          (('kv', '-s', url), signal.SIGHUP),
                          (('compare', url, url, '--loads', 'jetstream'), signal.SIGINT)):
        child, _ = start_endless(server, *words)
        child.send_signal(number)
        assert 'interrupted' in ''.join(finish(child, FAILED))
        expect(streams_of(client), [])
    child, name = start_endless(server, 'stream', '--rate', 100, '-s', url)
    child.kill()
    config = engines.call(client, 'STREAM.INFO.' + name)['config']
    expect((config['max_age'], config['max_bytes']), (600 * 10**9, 256 << 20))
    out, notes = finish(start('bench', 'kv', '--keys', 1, '--count', 1, '-s', url, '--json'))
    assert f"wirebird req '$JS.API.STREAM.DELETE.{name}'" in notes, notes
    expect((json.loads(out)['streams_of_other_runs'], streams_of(client)), (name, [name]))


def test_a_comparison_has_rate_and_latency_and_a_server_without_jetstream_keeps_its_other_rows():
    servers = storing(WIREBIRD), storing(newest()), Server()
    _, _, directory = compare(*map(url_of, servers), *BRIEF, '--loads', 'request,jetstream',
                              code=FAILED)
    results = results_in(directory)
    expect(results['jetstream'], {'replicas': 1, 'storage': 'file', 'domain': ''})
    request, *rows = results['rows']
    expect([each['state'] for each in request['results']], 3 * ['measured'])
    expect([(row['load'], row['figure']) for row in rows],
           [(load, figure) for load in LOADS
            for figure in ('per_second', 'latency_p50_us', 'latency_p99_us')])
    for row in rows[::3]:
        *measured, without = row['results']
        assert all(each['median'] > 0 and each['clients_on_leader'] == [each['clients']]
                   for each in measured), row
        assert 'has no JetStream' in without['failure'], row
    with contextlib.closing(Browser()) as browser:
        browser.call('Page.navigate', url=(directory / 'report.html').as_uri())
        browser.wait_for_text('body', 'bulk pulls, p99', '1 replica, file storage', 'sync_interval')
        charts = browser.value('all("svg").filter(one => one.clientHeight > 50).map(one => one.id)')
        assert 'jetstream-latency' in charts and len(set(charts)) == len(charts), charts


if __name__ == '__main__':
    main(globals())
