# mypy: allow-untyped-calls
"""Judges CPU time, latency and memory of one worker on kernel sockets.

The targets are ratios to the wirebird of commit add2c97f, which --before names. The row with
`idle: sleep` is compared with nats-server instead. Each ratio is the median of those of the rounds.
It needs root.
"""

import dataclasses
from collections.abc import Iterator

from common import rounds
from common.options import BEFORE, NATS_SERVER, WIREBIRD, Options, Parser
from common.processes import Failure
from common.tables import Output, Row, Table, digits
from comparison import runs, summary
from comparison.runs import Contender, Kind
from comparison.threads import TOTAL as CPU
from comparison.workloads import WORKLOADS, Workload
from tests.harness import certificates


@dataclasses.dataclass(frozen=True)
class Case:
    arguments: str  # of the load tool
    targets: dict[str, float]  # the highest ratio for each figure
    sleeps: bool = False


# The ratios above 1 allow for the noise of the measurement.
NO_SLOWER = {'round_trip_p50_us': 1.05, 'round_trip_p99_us': 1.1}
REQUESTS = 'request --size 128 --requesters'
CASES = {
    'requests of 200 clients': Case(f'{REQUESTS} 200', {CPU: 0.92}),
    'requests with TLS': Case(f'{REQUESTS} 200 --tls', {CPU: 0.92}),
    **{name: Case(WORKLOADS[name].arguments, {CPU: 0.95}) for name in (
        '1→1 1 KiB', '1→1 8 KiB', '1→1 64 KiB', 'ticks, 1 worker', 'jobs, 1 worker')},
    'open loop 10k/s, idle: sleep':
        Case(WORKLOADS['open loop 10k/s'].arguments, {CPU: 1, 'latency_p50_us': 1}, sleeps=True),
    'quiet client beside 32 publishers':
        Case(WORKLOADS['quiet client beside 32 publishers'].arguments, NO_SLOWER),
    'quiet client beside payloads of 8 KiB': Case('quiet --size 8KiB', NO_SLOWER),
    'memory of 5,000 clients': Case(f'{REQUESTS} 5000 --count 10k', {runs.MEMORY_GROWTH: 1.02}),
}


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds(21)
    runs.add_options(parser)
    parser.rows(CASES)


def pair_for(options: Options, case: Case) -> tuple[Contender, Contender]:
    program = options.path_of('binary')
    if case.sleeps:
        return (Contender(WIREBIRD, program, flags=('--idle', 'sleep')),
                Contender(NATS_SERVER, options.peer(), Kind.NATS_SERVER))
    certificate, key = certificates.pair('server')
    tls = ('--tls', '--tlscert', certificate, '--tlskey', key) if '--tls' in case.arguments else ()
    return (Contender(WIREBIRD, program, flags=tls),
            Contender(BEFORE, options.before or program, flags=tls))


def rows(options: Options) -> Iterator[Row]:
    for name in options.select(CASES, brief=['TLS', 'sleep']):
        case = CASES[name]
        results = runs.run(options, pair_for(options, case),
                           Workload(name, case.arguments, tuple(case.targets)))
        runs.require_no_faults(results)
        ours, others = results.values()
        for key, target in case.targets.items():
            ratio = rounds.median(rounds.ratio(a[key], b[key]) for a, b in zip(ours, others))
            figures = summary.median(ours, key), summary.median(others, key), ratio, target
            yield name, key, *map(digits, figures), options.check(ratio <= target, f'{name}: {key}')


def measure(options: Options) -> Output:
    if not options.before and not options.brief:
        raise Failure('--before is needed')
    yield Table(('Workload', 'Figure', 'This build', 'Other', 'Ratio', 'Target', 'Result'),
                rows(options))
