#!/usr/bin/env python3
"""`wirebird bench compare`. tests/perf/comparison_test.cc has the verdicts, on given figures."""

import contextlib
import json
import signal
import socket
import threading

from tests.control.commands.invoking import DONE, FAILED, USAGE, finish, run, start
from tests.control.insight.browser import Browser
from tests.harness import Server, cleanup, expect, folder, free_port, main, newest
from tests.links.relay import Relay

BRIEF = '--seconds', '30ms', '--warm-up', 0, '--rounds', 1
MARKUP = '</text></svg><img src=x>&amp;'


def url_of(server):
    return f'127.0.0.1:{server.port}'


def compare(*words, code=DONE):
    """Returns the output, the progress, and the directory of the results."""
    place = folder()
    out, progress = finish(start('bench', 'compare', *words, cwd=place), code)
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


def test_all_loads_run_on_both_kinds_of_server():
    out, progress, directory = compare(url_of(Server()), url_of(Server(newest())), *BRIEF,
                                       '--threads', 2)
    assert progress.index('saturates the servers') < progress.index('round 1 of 1, A'), progress
    assert f'{directory.name}/report.html' in out and 'payload of 64 KiB' in out, out
    results = results_in(directory)
    expect([each['program'].split()[0] for each in results['servers']], ['Wirebird', 'nats-server'])
    loads = [row['load'] for row in results['rows']]
    expect(loads[:5], ['ticks', 'jobs', 'replies', 'request', 'payload-16'])
    assert 'latency-10000' in loads or 'saturated' in states_of(results, 0), loads
    assert results['complete'] and (directory / 'B-latency-1000.hgrm').exists()


def test_the_page_shows_texts_as_text_and_no_output_has_a_secret():
    guarded = Server(config='authorization { user: ann, password: "ses@me1", timeout: 30 }')
    rude = RudeServer()
    out, progress, directory = compare(
        f'nats://ann:ses%40me1@{url_of(guarded)}', url_of(rude), '--token=hunter22', *BRIEF,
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
    turns = ''
    while not turns.endswith('AAA'):  # B no longer takes its turns
        turns += child.stderr.readline().partition(', ')[2][0]
    child.send_signal(signal.SIGINT)
    assert 'interrupted' in finish(child, FAILED)[0]
    alive, dead = results_in(place)['rows'][0]['results']
    assert alive['state'] == 'measured' and len(alive['rounds']) >= 3, alive
    assert dead['state'] == 'failed' and (place / 'report.html').exists(), dead
    assert 'has died' in results_in(place)['servers'][1]['failure']


def test_nothing_starts_without_servers_or_a_place_for_the_results():
    def refusal(*words):
        return run('bench', 'compare', *words, code=USAGE, cwd=folder())

    url, nowhere = url_of(Server()), f'127.0.0.1:{free_port()}'
    assert 'two or more' in refusal(url)
    assert 'one URL in each argument' in refusal(f'{url},{url}', url)
    assert 'none of the servers' in refusal(nowhere, nowhere)
    (file := folder() / 'file').touch()
    assert '--output' in refusal(url, url, '--output', file / 'below')


if __name__ == '__main__':
    main(globals())
