#!/usr/bin/env python3
"""`wirebird bench compare`. tests/perf/comparison_test.cc has the verdicts, on given figures."""

import contextlib
import itertools
import json
import os
import signal
import socket
import threading

from tests.control.commands.balancer_options_test import FRONT, running
from tests.control.commands.invoking import DONE, FAILED, USAGE, finish, run, start
from tests.control.insight.browser import Browser
from tests.harness import (PATIENCE, WIREBIRD, Server, certificates, cleanup, cluster, connect,
                           expect, folder, free_port, main, newest, on_both, wait_for)
from tests.links.relay import Relay

BRIEF = '--seconds', '30ms', '--warm-up', 0, '--rounds', 1
MARKUP = '</text></svg><img src=x>&amp;'


def url_of(*servers):
    return ','.join(f'127.0.0.1:{each.port}' for each in servers)


def compare(*words, code=DONE):
    """Returns the output, the progress, and the directory of the results."""
    place = folder()
    child = start('bench', 'compare', *words, cwd=place)
    child.wait(4 * PATIENCE)  # for many runs in a row
    out, progress = finish(child, code)
    [directory] = place.iterdir()
    return out, progress, directory


def results_in(directory):
    return json.loads((directory / 'results.json').read_text())


def states_of(results, server):
    return {row['results'][server]['state'] for row in results['rows']}


class RudeServer:
    """Has markup in its name, and answers each SUB with an error that repeats the login."""

    def __init__(self):
        self.port, self.logins = free_port(), []
        self.listener = socket.create_server(('127.0.0.1', self.port))
        cleanup.callback(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1],
                                 daemon=True).start()

    def serve(self, client):
        info = {'server_id': 'rude', 'server_name': MARKUP + '\x1b[2J', 'version': '9<b>'}
        with client, client.makefile('rb') as lines, contextlib.suppress(OSError):
            client.sendall(f'INFO {json.dumps(info)}\r\n'.encode())
            for line in lines:
                if line.startswith(b'CONNECT'):
                    self.logins.append(login := json.loads(line[8:]))
                elif line.startswith(b'SUB'):
                    client.sendall(f"-ERR '<i>{login.get('auth_token')}'\r\n".encode())
                elif line.startswith(b'PING'):
                    client.sendall(b'PONG\r\n')


class Balancer(Relay):
    """Gives each connection to the next server."""

    def __init__(self, servers):
        self.ports = itertools.cycle([each.port for each in servers])
        super().__init__(None)

    target_port = property(lambda self: next(self.ports), lambda self, _: None)


def test_all_loads_run_on_both_kinds_of_server():
    out, progress, directory = compare(url_of(Server()), url_of(Server(newest())), *BRIEF,
                                       '--threads', 2, '--drain', 60)
    assert 'saturates the servers' in progress and progress.count('round') == 1, progress
    assert f'{directory.name}/report.html' in out and 'payload of 64 KiB' in out, out
    results = results_in(directory)
    expect([each['program'].split()[0] for each in results['servers']], ['Wirebird', 'nats-server'])
    loads = [row['load'] for row in results['rows']]
    expect(loads[:5], ['ticks', 'jobs', 'replies', 'request', 'payload-16'])
    assert 'latency-10000' in loads or 'saturated' in states_of(results, 0), loads
    assert results['complete'] and (directory / 'B-latency-1000.hgrm').exists()
    assert out.endswith('\n\n' + '\n'.join(results['summary']) + '\n'), out
    for server in 0, 1:
        first, median, last = (row['results'][server]['median'] for row in results['rows'][-3:])
        assert 0 < first <= median <= last and first < last, out


def test_a_terminal_gets_the_verdict_in_place_of_the_ratios():
    url = url_of(Server())
    words = url, url, *BRIEF, '--loads', 'request'
    out, progress, _ = compare(*words)
    assert 'B relative to A' in out and 'Verdict' in out and 'Warning' not in out + progress, out
    ours, theirs = os.openpty()
    with open(ours, 'rb', buffering=0) as screen, open(theirs, 'wb') as terminal:
        finish(start('bench', 'compare', *words, cwd=folder(), stdout=terminal))
        shown = b''
        while b'Not ranked' not in shown:
            shown += screen.read(4096)
    assert b'Verdict' in shown and b'relative' not in shown, shown


@on_both
def test_the_messages_of_each_load_cross_the_routes_of_a_list(binary):
    def routed():
        return [sum(route['in_bytes'] for route in each.routes()) for each in nodes]

    nodes, single = cluster([binary] * 3, workers=2), Server()
    for load in 'request', 'payload', 'mixed':
        before = routed()
        out, _, directory = compare(url_of(*nodes), url_of(single), *BRIEF, '--loads', load,
                                    '--threads', 2, '--json')
        wait_for(f'{load} on all routes', lambda: all(
            now > then + 3000 for now, then in zip(routed(), before)))
    results = json.loads(out)
    expect([each['name'] for each in results['servers'][0]['nodes']], ['c1', 'c2', 'c3'])
    expect(results['warnings'], ['A has 3 nodes and B has 1 node'])
    page = (directory / 'report.html').read_text()
    assert all(f'{url_of(each)}, named c{i + 1}' in page for i, each in enumerate(nodes)), page


def test_loads_wait_for_a_slow_route_also_behind_a_load_balancer():
    port = free_port()
    block = 'cluster {{ name: c, listen: "127.0.0.1:{}", no_advertise: true, routes: [{}] }}'
    # The check of the routes needs no permission beyond those of the loads.
    block += '''\nno_auth_user: u, authorization {{ users: [{{ user: u, password: u, permissions {{
        publish: [bench, "bench.>", "_INBOX.>"]
        subscribe: [bench, "bench.>", "_INBOX.>"] }} }}] }}'''
    first = Server(config=block.format(port, ''))
    second = Server(config=block.format(
        free_port(), f'"nats://127.0.0.1:{Relay(port, delay=0.02).port}"'))
    wait_for('the route', lambda: first.routes() and second.routes())
    out, _, directory = compare(url_of(first, second), url_of(Balancer([first, second])),
                                url_of(first), *BRIEF, '--loads', 'request', '--drain', 60)
    servers = results_in(directory)['servers']
    expect([(len(each['nodes']), each['measured_alone']) for each in servers],
           [(2, False), (2, False), (1, True)])
    assert 'only B is behind a load balancer' in out, out
    assert 'this node of the cluster c is measured alone' in (directory / 'report.html').read_text()


def test_all_nodes_are_found_behind_haproxy_beside_other_clients():
    """HAProxy offers the first node only when the others have as many connections."""
    nodes, port = cluster([WIREBIRD] * 3, workers=1), free_port()
    text = run('lb', 'render', 'haproxy', '--bind', FRONT, '--port', port,
               *(f'--node={url_of(each)}' for each in nodes))
    assert 'leastconn' in text, text
    with running('haproxy', text, port), contextlib.ExitStack() as others:
        clients = [connect(others.enter_context(socket.create_connection((FRONT, port), PATIENCE)))
                   for _ in range(180)]
        for each in clients:
            if each.info['server_name'] != 'c1':
                each.close()
        wait_for('uneven nodes', lambda: [
            each.json_of('/varz')['connections'] >= 30 for each in nodes] == [True, False, False])
        out, _, _ = compare(f'{FRONT}:{port}', url_of(Server()), *BRIEF[:4], '--rounds', 3,
                            '--loads', 'request', '--drain', 60, '--json')
    found = json.loads(out)['servers'][0]['nodes']
    expect(sorted(each['name'] for each in found), ['c1', 'c2', 'c3'])


def test_a_node_that_is_named_by_its_host_is_not_taken_for_a_balancer():
    node, _ = cluster([WIREBIRD] * 2, workers=1)
    compare(f'localhost:{node.port}', url_of(Server()), *BRIEF, '--loads', 'request', '--drain', 60)
    assert node.json_of('/varz')['total_connections'] < 500


def test_a_list_whose_nodes_exchange_no_messages_is_not_measured():
    one, other, nowhere = Server(), Server(), f'127.0.0.1:{free_port()}'
    _, progress, directory = compare(
        url_of(one, other), url_of(one, one), f'{url_of(one)},{nowhere}', url_of(one), *BRIEF,
        '--loads', 'request', '--drain', '2s', code=FAILED)
    failures = [each.get('failure', '') for each in results_in(directory)['servers']]
    expect(failures[0], f'no message comes over a route from {url_of(one)} to {url_of(other)}')
    assert 'the same node' in failures[1] and failures[2].startswith(nowhere), failures
    assert not failures[3] and 'round 1 of 1, without A, B and C' in progress, progress


def test_a_limit_on_clients_skips_only_the_fanout():
    limit = 'max_connections: 120'
    out, _, directory = compare(url_of(Server(config=limit)),
                                url_of(Server(newest(), config=limit)), *BRIEF[:4], '--rounds', 2,
                                '--loads', 'request,fanout', '--drain', 60)
    results = results_in(directory)
    expect([[each['state'] for each in row['results']] for row in results['rows']],
           [['measured'] * 2] + [['skipped'] * 2] * 3)
    assert results['complete'] and len(results['rows'][0]['results'][0]['rounds']) == 2
    assert 'Skipped for A: only 1' in out and 'maximum connections exceeded' in out, out


def test_the_fanout_notices_a_loss():
    lossy = url_of(Server(config='mappings { bench: elsewhere }'))
    guarded = url_of(Server(config='authorization { token: sesame, timeout: 30 }'))
    out, _, _ = compare(lossy, guarded, *BRIEF, '--loads', 'fanout', '--drain', '100ms',
                        code=FAILED)
    assert 'A has failed: 1000 messages lost' in out or 'logins took' in out, out


def test_clear_text_is_compared_with_a_private_ca_and_the_difference_is_named():
    plain, secure = url_of(Server()), url_of(Server(config=certificates.block()))
    optional = url_of(Server(config=certificates.block() + 'allow_non_tls: true'))
    words = *BRIEF, '--loads', 'request', '--tlsca', certificates.pair('ca')[0]
    out, progress, directory = compare(plain, secure, optional, *words)
    expect([each['tls'] for each in results_in(directory)['servers']], [False, True, True])
    for text in out, progress, (directory / 'report.html').read_text():
        assert 'only B and C use TLS' in text, text
    assert f'{plain}, without TLS' in out and f'{secure}, with TLS' in out, out

    _, _, directory = compare('tls://' + plain, plain, 'nats://' + plain, secure, *words,
                              '--token', 'sesame', code=FAILED)
    failures = [each.get('failure', '') for each in results_in(directory)['servers']]
    assert 'does not offer TLS' in failures[0] and 'nats://' in failures[1], failures
    expect(failures[2:], ['', ''])
    assert 'handshake has failed' in compare(plain, secure, *words[:-1], certificates.pair(
        'other_ca')[0], code=FAILED)[0]


def test_a_refused_login_is_headed_as_one():
    guarded = url_of(Server(config='authorization { token: sesame, timeout: 30 }'))
    nowhere = f'127.0.0.1:{free_port()}'
    out, _, _ = compare('sesame@' + guarded, guarded, nowhere, *BRIEF, '--loads', 'request',
                        code=FAILED)
    assert f'login refused at {guarded}' in out and f'no answer at {nowhere}' in out, out


def test_the_page_shows_texts_as_text_and_no_output_has_a_secret():
    guarded = Server(config='authorization { user: ann, password: "ses@me1", timeout: 30 }')
    rude = RudeServer()
    out, progress, directory = compare(
        f'nats://ann:ses%40me1@{url_of(guarded)}', url_of(rude),
        f'ann:ses%40me1@{url_of(guarded)}', '--token=hunter22', *BRIEF,
        '--loads', 'request,latency', code=FAILED)
    expect({(each.get('user'), each.get('pass'), each['auth_token']) for each in rude.logins},
           {(None, None, 'hunter22')})
    for text in out, progress, *(each.read_text() for each in directory.iterdir()):
        assert not any(secret in text for secret in ('ses@me1', 'ses%40me1', 'hunter22', '\x1b'))
    results = results_in(directory)
    assert 'failed' not in states_of(results, 0) and states_of(results, 1) == {'failed'}, out

    with contextlib.closing(Browser()) as browser:
        browser.call('Page.navigate', url=(directory / 'report.html').as_uri())
        browser.wait_for_text('body', 'Method', MARKUP, '9<b>', '<i>REDACTED', results['date'],
                              results['command'], results['generator']['machine'], 'Jitter')
        expect(browser.value('[errors, all("img, b, i, script, link").length]'), [[], 0])
        charts = browser.value('all("svg").filter(one => one.clientHeight > 50).map(one => one.id)')
        expect(charts[:2], ['throughput', 'latency-by-rate'])
        assert any(each.startswith('percentiles-') for each in charts), charts
        expect(browser.value('all("tbody tr").length'), len(results['rows']))
        expect(browser.value('all("h1 + div p").map(one => one.textContent)'), results['summary'])
        assert browser.value('all(".wide").every(one => one.scrollWidth <= one.clientWidth)')


def test_a_delay_shows_and_a_loss_spoils_only_its_own_server():
    server, lossy = Server(), Server(config='mappings { bench: elsewhere }')
    slow = Relay(server.port, delay=0.0005)  # in each direction
    out, _, directory = compare(url_of(lossy), url_of(slow), *BRIEF, '--loads', 'latency',
                                '--drain', '4s', '--json', code=FAILED)
    results = json.loads(out)
    expect(results, results_in(directory))
    assert 'messages lost' in results['rows'][0]['results'][0]['failure'], out
    assert 'failed' not in states_of(results, 1), out
    shortest_us = float((directory / 'B-latency-1000.hgrm').read_text().splitlines()[2].split()[0])
    assert shortest_us >= 1000, shortest_us


def test_a_server_may_die_and_ctrl_c_reports_what_was_measured():
    mortal, place = Server(), folder()
    child = start('bench', 'compare', url_of(Server()), url_of(mortal), *BRIEF[:4], '--rounds',
                  1000, '--loads', 'request', '--output', place)
    next(line for line in child.stderr if line.startswith('round 2 '))
    mortal.kill()
    for _ in range(3):
        next(line for line in child.stderr if line.endswith(', without B\n'))
    child.send_signal(signal.SIGINT)
    assert 'interrupted' in finish(child, FAILED)[0]
    alive, dead = results_in(place)['rows'][0]['results']
    assert alive['state'] == 'measured' and len(alive['rounds']) >= 3, alive
    assert dead['state'] == 'failed' and (place / 'report.html').exists(), dead
    assert 'has died' in results_in(place)['servers'][1]['failure']


def test_a_wrong_address_ends_the_comparison_before_any_load():
    server, nowhere = Server(), f'127.0.0.1:{free_port()}'
    for wrong in nowhere, f'{nowhere},127.0.0.1:{free_port()}', f'127.0.0.1:{server.http_port}':
        place = folder()
        error = run('bench', 'compare', url_of(server), wrong, code=USAGE, cwd=place)
        assert error.endswith(f'no NATS server answers at {wrong}\n'), error
        expect((list(place.iterdir()), server.json_of('/varz')['in_client_msgs']), ([], 0))
    # A cluster with a dead node is a result, like a refused login.
    out, _, _ = compare(url_of(server), f'{nowhere},{url_of(server)}', *BRIEF, '--loads', 'request',
                        code=FAILED)
    assert f'no answer at {nowhere}' in out, out


def test_a_server_that_accepts_a_connection_and_hangs_is_a_result():
    with socket.create_server(('127.0.0.1', 0)) as silent:
        out, _, directory = compare(url_of(Server()), f'127.0.0.1:{silent.getsockname()[1]}',
                                    *BRIEF, '--loads', 'request', code=FAILED)
    assert 'no answer' in out and (directory / 'report.html').exists(), out


def test_too_few_cpus_are_named_before_the_load():
    url, one_cpu = url_of(Server()), {min(os.sched_getaffinity(0))}
    child = start('bench', 'compare', url, url, *BRIEF, '--loads', 'request', '--threads', 2,
                  '--drain', 60, cwd=folder(), preexec_fn=lambda: os.sched_setaffinity(0, one_cpu))
    out, progress = finish(child)
    assert 'has 2 threads, but may use only' in progress.partition('This saturates')[0], progress
    assert 'Throughput: 1 load not ranked' in out, out


def test_the_help_of_a_mode_has_only_that_mode():
    for words in ['compare', '--help'], ['help', 'compare']:
        text = run('bench', *words)
        assert all(each in text for each in ('compare URL URL', '--rounds', '--creds')), text
        assert not any(each in text for each in ('ticks', '--publishers', '--nic SPEC')), text
    text = run('bench', 'latency', '-h')
    assert '--rate N' in text and 'coordinated omission' in text and '--loads' not in text, text


def test_nothing_starts_without_servers_or_a_place_for_the_results():
    def refusal(*words):
        return run('bench', 'compare', *words, code=USAGE, cwd=folder())

    url, nowhere = url_of(Server()), f'127.0.0.1:{free_port()}'
    assert 'two or more' in refusal(url)
    assert 'needs a port' in refusal(f'{url},127.0.0.1:x', url)
    assert 'none of the servers' in refusal(nowhere, nowhere)
    (file := folder() / 'file').touch()
    assert '--output' in refusal(url, url, '--output', file / 'below')


if __name__ == '__main__':
    main(globals())
