# mypy: allow-untyped-calls
"""What a large fleet costs. The exit code is 1 if a target is missed.

growth  Three nodes serve tests/fleet/fleet.py. Ten times the clients may take 12 times the CPU time
        and memory, and less of both than with nats-server. Both may be 1.1 times those of
        --before.
rules   A user with 1,000 rules for each direction takes no more CPU time than with nats-server.
        Every message has a new subject, so no cache helps.
idle    An idle server and an idle connection take at most 5 % more memory than with --before.
"""

import json

from common import processes, servers, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import BEFORE_RATIO_MAX, Figures, Metric, side_by_side
from common.tables import Output
from tests.fleet import fleet

GROWTH_MAX, IDLE_RATIO_MAX = 12, 1.05
RULES = 1000


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds(1)
    parser.number('--clients', 5000, 50, 'of the smaller fleet, and idle ones')
    parser.number('--batches', 200, 2, 'with one message for each rule')
    parser.rows(PARTS)


def growth(options: Options, program: str) -> Figures:
    figures = {}
    for count in options.clients, 10 * options.clients:
        with processes.scope():
            fleet.allow_open_files(count)
            nodes = servers.cluster(program, fleet.NODES, workers=1,
                                    config=lambda: str(fleet.config(count)))
            meter = usage.Meter(*nodes)
            fleet.run(nodes, count)
            figures[Metric(f'CPU time for {count:,} clients', 's', 1, BEFORE_RATIO_MAX)] = (
                meter.cpu_seconds())
            figures[Metric(f'peak memory for {count:,} clients', 'MiB', 1, BEFORE_RATIO_MAX)] = (
                usage.peak_bytes(*nodes) / usage.MIB)
    time, memory, more_time, more_memory = figures.values()
    return figures | {Metric('growth of CPU time', 'times', limit=GROWTH_MAX): more_time / time,
                      Metric('growth of memory', 'times', limit=GROWTH_MAX): more_memory / memory}


@processes.scope()
def rules(options: Options, program: str) -> Figures:
    permissions = {'publish': [f'plant.{rule}.job.>' for rule in range(RULES)],
                   'subscribe': {'deny': [f'plant.{rule}.key.>' for rule in range(RULES)]}}
    server = servers.start(program, workers=1, config=(
        'authorization { users: [{user: free, password: free}, '
        f'{{user: bound, password: bound, permissions: {json.dumps(permissions)}}}] }}'))
    figures = {}
    for verb, *users in ('published', 'bound', 'free'), ('received', 'free', 'bound'):
        publisher, subscriber = (server.client(user) for user in users)
        subscriber.subscribe('plant.>')
        meter = usage.Meter(server)
        for batch in range(options.batches):
            publisher.send(''.join(f'PUB plant.{rule}.job.{batch} 0\r\n\r\n'
                                   for rule in range(RULES)) + 'PUB plant.0.job.end 1\r\n!\r\n')
            if subscriber.read_through(b'!\r\n').count(b'MSG') != RULES + 1:
                raise Failure('a message was lost or repeated')
        figures[Metric(f'CPU per {verb} message with {RULES:,} rules', 'µs', 1)] = (
            1e6 * meter.cpu_seconds() / (options.batches * (RULES + 1)))
        subscriber.close()
    return figures


@processes.scope()
def idle(options: Options, program: str) -> Figures:
    server = servers.start(program, workers=1, config=fleet.config(1))
    alone, meter = usage.total_bytes(server), usage.Meter(server)
    for _ in range(options.clients):
        server.client('site0')
    return {Metric('memory of an idle server', 'MiB', None, IDLE_RATIO_MAX): alone / usage.MIB,
            Metric('memory of an idle connection with permissions', 'B', None, IDLE_RATIO_MAX):
                meter.added_bytes() / options.clients}


PARTS = {'growth': growth, 'rules': rules, 'idle': idle}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
