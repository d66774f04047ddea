# mypy: allow-untyped-calls
"""Page faults and system calls of a fresh worker, with and without `prefault`.

The loads run on a TAP device, where only the system calls that manage memory are counted. The idle
worker spins on memif beside JetStream, and all of its system calls are counted. It needs root and
strace. The exit code is 1 if a target is missed.
"""

import time
from collections.abc import Callable

from common import processes
from common.options import Options, Parser
from common.servers import Server
from common.tables import Output, Row, Table
from comparison import paths
from tests import harness
from tests.nics import tails_test

EVENTS_MAX, IDLE_CALLS_MAX = 20, 10

Load = Callable[[Server], object]
LOADS: dict[str, Load] = {
    'first backlog of 32 MB': tails_test.build_backlog,
    '1,000 connections': lambda server: [server.client() for _ in range(1000)],
    '100,000 subscriptions': tails_test.add_subscriptions}


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.seconds(3)
    parser.rows(LOADS)


def count(server: Server, load: Load, calls: str) -> tuple[int, int]:
    """Returns the worker's page faults and system calls during the load."""
    thread, trace = tails_test.worker_of(server), harness.folder() / 'trace'
    tracer = processes.Background('strace', '-e', f'trace={calls}', '-o', trace, '-p', thread.name)
    tracer.read_line('attached')
    before = tails_test.page_faults(thread)
    load(server)
    faults = tails_test.page_faults(thread) - before
    tracer.stop()
    return faults, len(trace.read_text().splitlines())


def row(options: Options, name: str) -> Row:
    counts: list[int] = []
    for size in '0', '128MB':
        with processes.scope():
            server = paths.Tap().start(options.path_of('binary'), '--prefault', size,
                                       config='write_deadline: "1h"')
            counts += count(server, LOADS[name], '%memory')
    return name, *counts, options.check(max(counts[2:]) < EVENTS_MAX, f'{name} with prefault')


def measure(options: Options) -> Output:
    yield Table(('Load', 'Faults', 'Calls', 'Faults with prefault', 'Calls', 'Target'),
                (row(options, name) for name in options.select(LOADS, brief=['subscriptions'])))
    with processes.scope():
        server = paths.SharedMemory(paths.MEMIF).start(options.path_of('binary'), '-js', '-sd',
                                                       harness.folder(), listen=False)
        server.wait_for_line('Server is ready')
        time.sleep(options.seconds)  # The storage engine starts.
        rate = count(server, lambda _: time.sleep(options.seconds), 'all')[1] / options.seconds
    options.check(rate < IDLE_CALLS_MAX, 'the system calls of an idle worker')
    yield f'An idle spinning worker makes {rate:.1f} system calls a second.'
