#!/usr/bin/env python3
"""`wirebird bench compare --load`, CPU time, the conditions of a run, and `wirebird bench report`.

tests/perf/saved_run_test.cc has the verdicts, on given figures."""

import contextlib
import csv
import json
import math
import os
import signal
import subprocess
import sys

from tests.control.commands.bench_compare_test import BRIEF, compare, results_in, url_of
from tests.control.commands.bench_jetstream_test import storage_for, storing
from tests.control.commands.bench_test import bench
from tests.control.commands.invoking import FAILED, USAGE, finish, run, start
from tests.control.insight.browser import Browser
from tests.harness import WIREBIRD, Server, cleanup, expect, folder, free_port, main, newest

REQUESTS = 'request --requesters 2 --rate 1k'


def monitors_of(*servers):
    return '--monitor', ','.join(f'127.0.0.1:{each.http_port}' for each in servers)


def names_in(directory):
    return sorted(each.name for each in directory.iterdir())


def test_own_loads_get_rows_files_cpu_time_and_conditions():
    servers = (Server(config=storage_for(WIREBIRD, 'sync_interval: always'), workers=2),
               storing(newest(), inside='sync_interval: 30s'))
    out, progress, directory = compare(
        *map(url_of, servers), *BRIEF[:4], '--rounds', 3, '--drain', 60, '--load', REQUESTS,
        '--load', 'stream --subjects 1000 -H "Note:<b>sesame"', '--load', 'idle',
        *monitors_of(*reversed(servers)), '--server-pid', ','.join(
            str(each.child.pid) for each in servers))
    results = results_in(directory)
    expect([(row['load'], row['figure']) for row in results['rows']], [
        ('own-1', 'latency_p50_us'), ('own-1', 'latency_p99_us'), ('own-1', 'cpu_time_us'),
        ('own-2', 'per_second'), ('own-2', 'service_time_p50_us'), ('own-2', 'service_time_p99_us'),
        ('own-2', 'cpu_time_us'), ('own-3', 'cpu_time_us')])
    for row in results['rows'][0], results['rows'][2], results['rows'][6]:
        assert all(len(each['rounds']) == 3 and each['min'] > 0 for each in row['results']), row
    own, peer = (each['nodes'][0] for each in results['servers'])
    expect([own[key] for key in ('program', 'workers', 'sync_interval', 'durable')],
           ['Wirebird ' + servers[0].json_of('/varz')['wirebird']['version'], 2, 'always', True])
    expect((peer['sync_interval'], peer['durable']), ('30s', False))
    assert 'only A is durable' in progress, progress
    expect(results['warnings'], ['only A is durable'])
    expect(names_in(directory), [
        'A-own-1.hgrm', 'A-own-2-service-time.hgrm', 'B-own-1.hgrm', 'B-own-2-service-time.hgrm',
        'report.html', 'results.csv', 'results.json', 'rounds.json'])
    assert not any('sesame' in text for text in (out, *map(type(directory).read_text,
                                                           directory.iterdir())))
    lines = list(csv.DictReader((directory / 'results.csv').read_text().splitlines()))
    expect((len(lines), float(lines[1]['value'])), (16, results['rows'][0]['results'][1]['median']))

    with contextlib.closing(Browser()) as browser:
        browser.call('Page.navigate', url=(directory / 'report.html').as_uri())
        browser.wait_for_text('body', REQUESTS + ', p99', '2 workers', 'not durable')
        for width in 1400, 800, 360:
            browser.resize(width, 800)
            shown = 'all("svg").filter(one => one.clientHeight > 50)'
            expect([each.removesuffix('-narrow') for each in browser.value(
                shown + '.map(one => one.id)')][:3], ['throughput', 'own-latency', 'cpu-time'])
            expect(browser.value(shown + """.flatMap(chart => [...chart.querySelectorAll('text')]
                .filter(text => {
                  const box = text.getBoundingClientRect(), frame = chart.getBoundingClientRect();
                  return box.height < 11 || box.left < frame.left || box.right > frame.right;
                }).map(text => text.textContent))"""), [])
            assert browser.value('document.documentElement.scrollWidth <= innerWidth')


def test_cpu_time_includes_child_processes():
    parent = cleanup.enter_context(subprocess.Popen(
        [sys.executable, '-c', """if True:
            import os, select, sys
            if os.fork():
                sys.exit(os.wait()[1])
            print(flush=True)
            while not select.select([0], [], [], 0.001)[0]:
                pass"""], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    parent.stdout.readline()
    words = 'idle', '-s', url_of(Server()), '--seconds', 0.3, '--warm-up', 0.1, '--server-pid'
    [row] = bench(*words, parent.pid, '--output', folder(), '--rounds', 3)['rows']
    assert row['results'][0]['min'] > 0, row
    assert 'no such process' in run('bench', *words, 2**31 - 1, '--output', folder(), code=USAGE)


def test_any_single_mode_saves_a_run_that_report_compares():
    server, place = storing(WIREBIRD), folder()
    url, brief = ('-s', url_of(server)), ('--seconds', '20ms', '--warm-up', 0)
    for words in (('jitter', '--seconds', '5ms'), ('ticks', '--count', 80, *url),
                  ('verify', '--max-size', 20, '--connections', 2, '--subscribers', 1, *url),
                  ('quiet', '--ahead', 16, *brief, *url),
                  ('kv', '--keys', 1, '--puts', 0, *brief, *url),
                  ('latency', '--count', 30, *url, *monitors_of(server))):
        saved = [bench(*words, '--rounds', 1, '--output', place / words[0] / each)
                 for each in ('before', 'after')]
        results = bench('report', 'before/', 'after', '--output', 'both', cwd=place / words[0])
        for row, *originals in zip(results['rows'], *(each['rows'] for each in saved), strict=True):
            for cell, original in zip(row['results'], originals, strict=True):
                assert math.isclose(cell.get('median', 0), original['results'][0].get('median', 0))
        expect(results['rows'][0]['results'][1]['state'], 'measured')
        expect([each['saved_in'] for each in results['servers']], ['before', 'after'])
    expect(results['servers'][1]['nodes'], saved[1]['servers'][0]['nodes'])
    for words, error in ((('ticks/before', 'kv/after'), 'no load in common'),
                         (('kv/before', 'kv'), 'kv has no saved run'),
                         (('kv/before', 'kv/after', '--output', 'kv/after/'), 'would replace')):
        assert error in run('bench', 'report', *words, cwd=place, code=USAGE), words


def test_a_reused_directory_never_has_files_of_two_runs():
    url, place = url_of(Server()), folder()
    words = 'bench', 'compare', url, url, *BRIEF, '--output', place, '--load'
    (place / 'notes.txt').touch()
    run(*words, REQUESTS, '--load', 'request --requesters 1')
    first = names_in(place)
    run(*words[:3], f'127.0.0.1:{free_port()}', *words[4:], REQUESTS, code=USAGE)
    expect(names_in(place), first)
    run(*words, 'ticks --count 8')
    expect(names_in(place),
           ['notes.txt', 'report.html', 'results.csv', 'results.json', 'rounds.json'])
    (place / 'A-mine.hgrm').touch()
    assert 'A-mine.hgrm would pass for a result' in run(*words, REQUESTS, code=USAGE)
    (place / 'A-mine.hgrm').unlink()
    child = start(*words, 'idle --seconds 600', '--server-pid', f'{os.getpid()},{os.getppid()}')
    next(line for line in child.stderr if line.startswith('round 1'))
    assert 'another run is using' in run(*words, REQUESTS, code=USAGE)
    child.send_signal(signal.SIGINT)
    finish(child, FAILED)


def test_a_report_ignores_spelling_and_the_users_files_beside_an_old_run_stay():
    words, place = ('request', '--requesters', 1, '--rounds', 1, '-s', url_of(Server())), folder()
    for name, rate, seconds in ('a', '1k', '20ms'), ('b', 1000, 0.02):
        saved = bench(*words, '--rate', rate, '--seconds', seconds, '--warm-up', 0,
                      '--output', place / name)
    expect(bench('report', 'a', 'b', cwd=place)['warnings'], [])
    for row in saved['rows']:
        del row['command']  # as in 0.8.0
    (place / 'b/results.json').write_text(json.dumps(saved))
    (place / 'b/rounds.json').unlink()
    assert 'results.csv would pass' in run('bench', *words, '--output', place / 'b', code=USAGE)


def test_a_monitoring_port_may_have_a_login_and_must_answer():
    server = Server(config='monitor_authorization { token: sesame }', wait='healthy', workers=1)
    words = 'throughput', '--count', 10, '-s', url_of(server), '--monitor'
    address = f'127.0.0.1:{server.http_port}'
    expect(bench(*words, f'http://sesame@{address}')['server_workers'], 1)
    saved = bench(*words, f'sesame@{address}', '--output', folder(), '--rounds', 1)
    assert 'sesame' not in json.dumps(saved), saved
    for wrong in address, f'sesame@127.0.0.1:{free_port()}':
        error = run('bench', *words, wrong, code=USAGE)
        assert '--monitor URL 1: ' in error and 'sesame' not in error, error


if __name__ == '__main__':
    main(globals())
