#!/usr/bin/env python3
"""/metrics: values, help texts and types, and the judgement of promtool."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

from tests import harness as server

PROMTOOL = pathlib.Path(__file__).resolve().parents[2] / 'build/peers/promtool'
SAMPLE = re.compile(r'([a-z_0-9]+)(\{[a-z_]+="[^"]*"(,[a-z_]+="[^"]*")*\})? [0-9.e+-]+')


def metrics_of(under_test):
    answer = under_test.get('/metrics')
    assert answer.kind.startswith('text/plain; version=0.0.4'), answer.kind
    return answer.body


def with_server(test):
    def run():
        under_test = server.Server(os.environ['WIREBIRD_BINARY'], '--workers', '2')
        test(under_test)
    return run


@with_server
def test_metrics_count_what_clients_do(under_test):
    client = under_test.client()
    client.command('PUB x 3\r\nabc\r\n')

    def sum_of(name):
        sample = rf'^wirebird_{name}{{worker="\d"}} (\d+)$'
        values = re.findall(sample, metrics_of(under_test), re.M)
        assert len(values) == 2, (name, values)
        return sum(map(int, values))

    server.wait_for('the payload', lambda: sum_of('broker_in_bytes_total') == 3)
    server.wait_for('the client', lambda: sum_of('connections') == 1)


@with_server
def test_each_metric_has_a_help_text_and_a_type(under_test):
    described = None
    for line in metrics_of(under_test).splitlines():
        if line.startswith('# HELP '):
            name, text = line[len('# HELP '):].split(' ', 1)
            assert re.fullmatch(r'[A-Z0-9].*[^.]\.', text), line
            assert 'of another release' not in text, line
            described = [name]
        elif line.startswith('# TYPE '):
            assert line.split()[2] == described[0], line
            described.append(line.split()[3])
        else:
            name = SAMPLE.fullmatch(line).group(1)
            if described[1] == 'histogram':
                name = re.sub('_(bucket|sum|count)$', '', name)
            assert name == described[0], line


def check_with_promtool(metrics):
    """Raises its complaints; without promtool the test is skipped, which fails in CI."""
    promtool = shutil.which('promtool') or PROMTOOL
    if not os.access(promtool, os.X_OK):
        raise server.Skipped('important: no promtool; tools/setup peers fetches it')
    seen = subprocess.run([promtool, 'check', 'metrics'], input=metrics, text=True,
                          capture_output=True, timeout=server.PATIENCE, check=False)
    assert seen.returncode == 0 and not seen.stdout + seen.stderr, seen.stdout + seen.stderr


@with_server
def test_promtool_has_no_complaint(under_test):
    check_with_promtool(metrics_of(under_test))


@with_server
def test_tcp_figures_of_as_many_connections_as_asked_for(under_test):
    clients = [under_test.client() for _ in range(3)]

    def timeouts(count):
        return re.findall(r'^wirebird_connection_rto_seconds\{cid="\d+"\} (\S+)$',
                          under_test.get(f'/metrics?tcp={count}').body, re.M)

    server.wait_for('all clients', lambda: len(timeouts(2**63)) >= len(clients))
    two = timeouts(2)
    assert len(two) == 2 and all(0.1 < float(each) < 120 for each in two), two
    assert 'cid=' not in metrics_of(under_test)
    assert under_test.get('/metrics?tcp=all').status == 400
    check_with_promtool(under_test.get('/metrics?tcp=3').body)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
