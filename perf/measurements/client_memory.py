# mypy: allow-untyped-calls
"""The memory of a connection and of a subscription, on kernel sockets.

Each of them has carried messages. The exit code is 1 if one takes over a tenth more than with
--before.
"""

import functools

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output

GROWTH_MAX = 1.1
BATCH = 500
# Only the second set counts, because the first one fills the caches and pools of fixed size.
SETS = ('first', 'second')


def add_options(parser: Parser) -> None:
    parser.servers(peer=False)
    parser.rounds()
    parser.number('--connections', 2000, 100)
    parser.number('--subscriptions', 100_000, 2000)
    parser.number('--workers', [1, 4], [1], 'for the subscriptions')


@processes.scope()
def connections(options: Options, program: str) -> Figures:
    server = servers.start(program, workers=1)
    for subject in SETS:
        meter = usage.Meter(server)
        for _ in range(options.connections):
            server.client().command(f'SUB {subject} 1\r\nPUB {subject} 0\r\n\r\nUNSUB 1\r\n')
    return {Metric('memory of a connection', 'B', before_target=GROWTH_MAX):
            meter.added_bytes() / options.connections}


@processes.scope()
def subscriptions(workers: int, options: Options, program: str) -> Figures:
    server, numbers = servers.start(program, workers=workers), range(options.subscriptions)
    for prefix in SETS:
        meter, client = usage.Meter(server), server.client()
        for first in numbers[::BATCH]:
            client.command(''.join(f'SUB {prefix}.{i} {i}\r\nPUB {prefix}.{i} 0\r\n\r\n'
                                   for i in numbers[first:first + BATCH]))
    return {Metric(f'memory of a subscription, workers: {workers}', 'B', before_target=GROWTH_MAX):
            meter.added_bytes() / len(numbers)}


def measure(options: Options) -> Output:
    yield side_by_side(options, [connections, *(functools.partial(subscriptions, workers)
                                                for workers in options.workers)])
