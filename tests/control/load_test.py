#!/usr/bin/env python3
"""Pages that nats-server lacks: figures of workers, latency and TCP of clients."""

import os
import re
import resource
import socket
import sys
import time

from tests import harness as server

MESSAGES = 500
CROWD = 1500


def with_load(test):
    """A server with two workers through which MESSAGES were delivered, each to two clients."""
    def run():
        under_test = server.Server(os.environ['WIREBIRD_BINARY'], '--workers', '2')
        clients = [under_test.client(name='reader <b>1'), under_test.client(name='reader 2')]
        for each in clients:
            each.command('SUB flow.* 1\r\n')
        publisher = under_test.client(name='writer')
        publisher.command('PUB flow.a 2\r\nhi\r\n' * MESSAGES)
        server.wait_for('what was published', lambda: sum(
            one['out_msgs'] for one in workers(under_test)) == 2 * MESSAGES)
        test(under_test)
    return run


def workers(under_test, parameters=''):
    return under_test.get('/workerz' + parameters).json['workers']


@with_load
def test_every_delivery_has_a_latency(under_test):
    rows = workers(under_test, '?buckets=1')
    assert [one['id'] for one in rows] == [0, 1], rows
    assert sum(one['latency']['count'] for one in rows) == 2 * MESSAGES, rows
    for one in rows:
        seen = one['latency']
        assert sum(seen['buckets'].values()) == seen['count'], seen
        in_order = [seen[key] for key in ('p50_ns', 'p99_ns', 'p999_ns', 'p9999_ns')]
        assert in_order == sorted(in_order), seen
        # Real latencies lie between a tenth of a microsecond and a minute.
        assert not seen['count'] or 100 < in_order[0] < in_order[3] + 1 < 60e9, seen
        assert one['loop']['count'] > 0 and 0 < one['loop_max_ns'], one
        assert 0 <= one['busy'] <= 1 and one['arena']['used_bytes'] < one['arena']['limit_bytes']
    cached = under_test.get('/subsz').json  # of both workers, each of which knows the subject
    assert 1 <= cached['num_cache'] <= 2 and 1 <= cached['max_fanout'] <= 2, cached
    assert cached['max_fanout'] / 2 <= cached['avg_fanout'] <= cached['max_fanout'], cached
    latency = under_test.get('/varz').json['wirebird']['latency']
    assert latency['count'] == 2 * MESSAGES and latency['p50_ns'] > 0, latency
    assert sum(one['connections'] for one in rows) == 3, rows
    assert under_test.get('/varz').json['connections'] == 3


@with_load
def test_metrics_have_histograms_and_drops(under_test):
    text = under_test.get('/metrics').body
    latency = 'wirebird_message_latency_seconds'
    counts = re.findall(rf'^{latency}_count{{worker="\d"}} (\d+)$', text, re.M)
    assert sum(map(int, counts)) == 2 * MESSAGES, counts
    for worker in '01':
        buckets = [int(count) for count in re.findall(
            rf'^{latency}_bucket{{worker="{worker}",le="[^"]+"}} (\d+)$', text, re.M)]
        assert buckets == sorted(buckets) and buckets[-1] == int(counts[int(worker)]), buckets
    for line in ('wirebird_worker_busy_ratio{worker="1"} ',
                 'wirebird_arena_used_bytes{worker="0"} ',
                 'wirebird_drops_total{worker="0",what="client",reason="max_pending"} 0'):
        assert line in text, line


@with_load
def test_connz_shows_tcp_figures(under_test):
    for one in under_test.get('/connz').json['connections']:
        tcp = one['wirebird']['tcp']
        assert {'ssthresh_bytes', 'false_alarms', 'window_closed_us'} <= tcp.keys(), tcp
        assert tcp['mss'] > 0 and tcp['cwnd_bytes'] >= tcp['mss'] and tcp['rto_us'] > 0, tcp
    for one in under_test.get('/connz?state=closed').json['connections']:
        assert 'wirebird' not in one, one


@with_load
def test_varz_counts_connections_without_listing_them(under_test):
    """/varz copies no rows of connections, and still counts those that came and went."""
    more = [under_test.client() for _ in range(3)]
    server.wait_for('six', lambda: under_test.get('/varz').json['connections'] == 6)
    assert len(under_test.get('/connz').json['connections']) == 6
    for each in more:
        each.close()
    server.wait_for('three', lambda: under_test.get('/varz').json['connections'] == 3)
    assert under_test.get('/connz').json['num_connections'] == 3


def test_each_of_1500_connections_is_on_one_page():
    """Every client is on exactly one page, also of a list that rests and of one just written."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    under_test = server.Server(os.environ['WIREBIRD_BINARY'])
    clients = [under_test.client() for _ in range(CROWD)]
    for i, one in enumerate(clients):
        one.command(f'SUB held.{i % 7} 1\r\nSUB other.{i} 2\r\n')
    clients[0].command(''.join(f'PUB held.{i} 2\r\nhi\r\n' * i for i in range(7)))
    all_ids = server.wait_for('all rows', lambda: ids(under_test, CROWD))
    for options in ('', '&sort=msgs_to', '&sort=pending', '&sort=idle', '&subs=1'):
        rows = []
        for offset in range(0, CROWD, 400):
            page = under_test.get(f'/connz?limit=400&offset={offset}{options}').json
            assert page['total'] == CROWD, page['total']
            rows += page['connections']
        assert sorted(row['cid'] for row in rows) == all_ids, options
        if options == '&sort=msgs_to':
            sent = [row['out_msgs'] for row in rows]
            assert sent == sorted(sent, reverse=True) and sent[0] == 6, sent[:10]
        if options == '&subs=1':
            assert {len(row['subscriptions_list']) for row in rows} == {2}
    for one in clients[CROWD // 2:]:
        one.close()
    server.wait_for('the end of half of them', lambda: ids(under_test, CROWD - CROWD // 2))
    rows = under_test.get(f'/connz?state=all&limit={CROWD}').json['connections']
    assert sorted(row['cid'] for row in rows) == all_ids, len(rows)


def ids(under_test, wanted):
    """Of all clients in order; nothing unless there are as many as wanted."""
    page = under_test.get(f'/connz?limit={2 * CROWD}').json
    assert page['num_connections'] == len(page['connections']), page['num_connections']
    return page['total'] == wanted and sorted(row['cid'] for row in page['connections'])


@with_load
def test_slow_client_gets_all_of_a_long_page_before_the_end(under_test):
    client = under_test.client()
    client.command(''.join(f'SUB some.long.subject.{i} {i}\r\n' for i in range(CROWD * 10)))
    reader = socket.socket()
    reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    reader.settimeout(server.PATIENCE)
    with reader:
        reader.connect(('127.0.0.1', under_test.http_port))
        reader.sendall(b'GET /subsz?subs=1&limit=%d HTTP/1.1\r\nHost: a\r\n'
                       b'Connection: close\r\n\r\n' % (CROWD * 10))
        page = b''
        while piece := reader.recv(16384):
            page += piece
            time.sleep(0.001)  # a slow client
    assert page.endswith(b'\r\n0\r\n\r\n'), (len(page), page[-100:])


@with_load
def test_root_page_loads_files_from_this_server_only(under_test):
    answer = under_test.get('/')
    assert "default-src 'self'" in answer.headers['content-security-policy']
    for page in (answer, under_test.get('/live.css'), under_test.get('/live.js')):
        assert page.status == 200
        text = page.body.replace('http://www.w3.org/2000/svg', '')  # a name, not an address
        assert not re.search(r'https?:|//[a-z]+\.|@\w+@', text), text[:200]


def main():
    return server.run(globals(), sys.argv[1:])


if __name__ == '__main__':
    sys.exit(main())
