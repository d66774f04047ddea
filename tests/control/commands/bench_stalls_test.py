#!/usr/bin/env python3
"""Every latency that `wirebird bench compare` ranks shows that the server was frozen.

The tests set only lower bounds, which a slow machine cannot fail."""

import contextlib
import signal
import threading

from tests.control.commands.bench_compare_test import compare, results_in, url_of
from tests.control.commands.bench_jetstream_test import LOADS, storing
from tests.control.commands.invoking import FAILED
from tests.harness import Server, expect, main, newest

STALL_US = 100_000
NO_LATENCY = 'per_second', 'service_time_p50_us', 'service_time_p99_us'


@contextlib.contextmanager
def freezing(server, frozen=0.2, running=0.1, begin=lambda: None):
    def freeze():
        begin()
        while not is_over.is_set():
            server.signal(signal.SIGSTOP)
            is_over.wait(frozen)
            server.signal(signal.SIGCONT)
            is_over.wait(running)

    is_over, thread = threading.Event(), threading.Thread(target=freeze)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def rows_of(server, *words):
    """The second server refuses the login, so that it costs no time."""
    guarded = Server(newest(), config='authorization { token: sesame, timeout: 30 }')
    _, _, directory = compare(url_of(server), url_of(guarded), '--warm-up', 0, '--rounds', 1,
                              '--drain', 60, *words, code=FAILED)
    return results_in(directory)['rows'], directory


def p99_in(file):
    lines = [line.split() for line in file.read_text().splitlines()[2:] if line[0] != '#']
    return next(float(line[0]) for line in lines if float(line[1]) >= 0.99)


def loads_with_the_stall(server, *words):
    with freezing(server):
        rows, directory = rows_of(server, '--seconds', 0.5, *words)
    loads = []
    for row in rows:
        assert row['figure'] in NO_LATENCY or row['wanted_per_second'] > 0, row
        if row['figure'] != 'latency_p99_us':
            continue
        cell = row['results'][0]
        assert cell['state'] == 'saturated' or cell.get('median', 0) >= STALL_US, row
        assert p99_in(directory / f'A-{row["load"]}.hgrm') >= STALL_US, row
        loads.append(row['load'])
    return loads


def test_the_built_in_jetstream_loads():
    expect(loads_with_the_stall(storing(newest()), '--loads', 'jetstream', '--storage', 'memory',
                                '--max-bytes', '4M'), LOADS)


def test_the_ladder():
    expect(loads_with_the_stall(Server(newest()), '--loads', 'latency')[0], 'latency-1000')


def test_the_users_loads_even_with_one_call_under_way():
    loads = ('request --requesters 1', 'request --requesters 50', 'latency', 'quiet --publishers 0',
             'stream --pending 1', 'consume --pending 1', 'kv --keys 10 --pending 1',
             'object --size 1k --puts 100')
    words = [word for each in loads for word in ('--load', each + ' --rate 700')]
    expect(len(loads_with_the_stall(storing(newest()), *words, '--storage', 'memory')), len(loads))


def test_the_fanout():
    """Its figures are medians, so the server is frozen once, for the whole run. The first message
    is the warm-up."""
    server = Server(newest())
    witness = server.client().subscribe('bench')
    with freezing(server, frozen=1.2, running=None, begin=lambda: (witness.take(), witness.take())):
        rows, _ = rows_of(server, '--loads', 'fanout', '--seconds', 1.2)
    expect(len(rows), 3)
    assert all(row['results'][0]['median'] >= STALL_US for row in rows), rows


if __name__ == '__main__':
    main(globals())
