# mypy: allow-untyped-calls
"""Missed requests and the duration of lame duck mode under a loaded queue group.

Each case has two nodes with the default settings, and nats.go members that take 100 ms for a
request and move to the other node when they are closed. The requester is on the node that stays.
In the cases without a cluster, all clients are on one server, and only the time is judged. The
cases of a group size mostly wait, so they run side by side. The exit code is 1 if Wirebird misses
more requests than nats-server by more than the spread of the rounds, or takes 1.25 times as long.
"""

import dataclasses
import pathlib
import signal
import time
from collections.abc import Iterator

from common import processes
from common.options import Options, Parser
from common.rounds import median
from common.tables import Output, Row, Table, number
from tests import harness
from tests.ends.services import LoadedService, build

REQUESTS_OF_A_MEMBER = 10  # each second, at full load
SECONDS_BEFORE_THE_STOP, SECONDS_AFTER_THE_STOP = 2, 3


@dataclasses.dataclass(frozen=True)
class Case:
    members: int
    leaving: int
    load_percent: int

    def has_cluster(self) -> bool:
        return self.leaving < self.members


class Run:
    def __init__(self, case: Case, program: str, workers: int, service: pathlib.Path) -> None:
        self.case, self.program, self.seconds, self.missed = case, program, 0.0, 0
        nodes = (harness.cluster([program] * 2, workers=workers) if case.has_cluster()
                 else [harness.Server(program, workers=workers)])
        urls = [f'nats://127.0.0.1:{node.port}' for node in nodes]
        self.stopping, self.service = nodes[0], LoadedService(service)
        self.service.command('requesters', 1, urls[-1])
        self.service.command('members', case.leaving, ','.join(urls))
        self.service.command('members', case.members - case.leaving, urls[-1])


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.rounds()
    parser.number('--members', [2, 8, 100], [2])
    parser.number('--loads', [10, 80], [10], 'in percent')
    parser.number('--workers', 2)


@processes.scope()
def run_round(options: Options, cases: list[Case]) -> list[Run]:
    """The load of all clusters ends together, so their counts cover the same time."""
    service = build('loaded_service')
    runs = [Run(case, program, options.workers, service)
            for case in cases for program in options.servers().values()]
    for run in runs:
        rate = run.case.members * REQUESTS_OF_A_MEMBER * run.case.load_percent / 100
        run.service.command('start', rate)
    time.sleep(SECONDS_BEFORE_THE_STOP)
    began = time.monotonic()
    for run in runs:
        run.stopping.signal(signal.SIGUSR2)
    while running := [run for run in runs if not run.seconds]:
        time.sleep(0.05)
        for run in running:
            if run.stopping.child.poll() is not None:
                run.seconds = time.monotonic() - began
                if not run.case.has_cluster():
                    run.service.end_load()
    time.sleep(SECONDS_AFTER_THE_STOP)
    for run in runs:
        if run.case.has_cluster():
            run.service.end_load()
    for run in runs:
        run.missed = run.service.counts()['missed']
    return runs


def rows(options: Options, members: int) -> Iterator[Row]:
    shares = sorted({members // 2, members - (members + 9) // 10, members})
    cases = [Case(members, leaving, load) for leaving in shares for load in options.loads]
    runs = [run for _ in range(options.rounds) for run in run_round(options, cases)]
    for case in cases:
        sides = [[run for run in runs if (run.case, run.program) == (case, program)]
                 for program in options.servers().values()]
        missed = [[run.missed for run in side] for side in sides]
        ours, theirs = (median(run.seconds for run in side) for side in sides)
        spread = sum(max(counts) - min(counts) for counts in missed)
        has_lost = case.has_cluster() and median(missed[0]) > median(missed[1]) + spread
        is_met = ours <= 1.25 * theirs and not has_lost
        yield (f'{case.leaving} of {members}', f'{case.load_percent} %',
               *(f'{min(counts)} to {max(counts)}' for counts in missed), number(ours, 's'),
               number(theirs, 's'), options.check(is_met, str(case)))


def measure(options: Options) -> Output:
    yield Table(('Members on the stopping node', 'Load', 'Missed 2 s: Wirebird', 'nats-server',
                 'Stop: Wirebird', 'nats-server', 'Target'),
                (row for members in options.members for row in rows(options, members)))
