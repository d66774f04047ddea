# mypy: allow-untyped-calls
"""The CPU time and the memory of every feature, as ratios to nats-server, worst first.

Each row starts fresh servers on one CPU: Wirebird with each number of --workers, and nats-server
with one Go thread and with two, of which the better figure counts. They stay running and take short
turns at the same work, whose sizes and subjects come from --seed. A turn fails unless its
operations have had their effect. Less than 1 is a gain.

CPU time  is the median of the turns, for all server processes, until they sleep again. A warm-up
          and the logins of the load tool do not count. Wirebird has `idle: sleep`, because a worker
          that polls would be charged for the time that the clients take. The rows of the library
          and the commands have the time of the client instead.
Memory    is resident memory without mapped files, after the last turn. Where an operation leaves
          something behind, such as a subscription, it is the growth for each of them.
Goal      is 0.5, or 1 for an operation that passes through the storage engine or through public-key
          code. The exit code is 1 if a row misses it with any number of workers.

Rows are "unsynced" if both servers have `sync_interval: "2m"`, and "durable" if Wirebird has its
default and nats-server has `sync_interval: always`. Where nats-server lacks a feature, the row
names what its user would do instead. The rows of the commands are skipped without Go, and those of
the own stack without root.

--growth compares Wirebird with itself: with 2 workers, at ten times the row's size, and with 20
workers. The size is the number of clients, accounts or the like, or else that of the operations.
The exit code is 1 if the CPU time or the memory of one operation more than doubles.

Each row goes to the standard error when it is finished.
"""

import random
import sys
import traceback
from collections.abc import Callable, Sequence
from typing import TypeVar

from common import go_threads, processes
from common.options import BEFORE, WIREBIRD, Options, Parser
from common.processes import Failure
from common.tables import Output, Table
from features import (clients, gateway, jetstream, links, logins, messages, mqtt, operations,
                      report, subscriptions, turns, websocket)
from features.report import Comparison, Growth
from features.trial import Contender, Row
from tests import harness

Result = TypeVar('Result', Comparison, Growth)

AREAS = (messages, subscriptions, logins, websocket, links, jetstream, mqtt, operations, gateway,
         clients)
ROWS: dict[str, Row] = {row.name: row for area in AREAS for row in area.ROWS}
GROWTH_FACTOR = 10
GROWTH_WORKERS = 2  # With one, the step would include the first hop between workers.
LOSS_RATIO_MIN = 1.0


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.targets['calls_cpu'] = clients.LIBRARY_PROGRAM
    parser.rounds()
    parser.number('--workers', [1, 15], [2], 'of Wirebird')
    parser.number('--divisor', 1, 20, 'of the numbers of operations and clients')
    parser.add_argument('--seed', type=int, default=random.randrange(1_000_000), metavar='N',
                        help='of sizes and subjects; default: a new one')
    parser.add_argument('--growth', action='store_true',
                        help='report what grows faster than its job')
    parser.add_argument('--summary', action='store_true',
                        help='print only the summary and the rows in which nats-server is ahead')
    parser.rows(ROWS)


def compare(options: Options, row: Row) -> Comparison:
    builds = options.servers(with_peer=False)
    figures = turns.measure(options, row, {
        **{(name, count): Contender(program, workers=count)
           for name, program in builds.items() for count in options.workers},
        **{(name, 0): Contender(options.peer(), go_threads=count)
           for name, count in go_threads.PEERS.items()}})
    ours, before = ([figures[name, count] for count in options.workers if name in builds]
                    for name in (WIREBIRD, BEFORE))
    return Comparison(row, report.best_of(figures[name, 0] for name in go_threads.PEERS), ours,
                      before)


def grow(options: Options, row: Row) -> Growth:
    program = options.path_of('binary')
    return Growth(row, *turns.measure(options, row, dict(enumerate((
        Contender(program, GROWTH_WORKERS), Contender(program, GROWTH_WORKERS, scale=GROWTH_FACTOR),
        Contender(program, GROWTH_WORKERS * GROWTH_FACTOR))))).values())


def run_rows(options: Options, header: Sequence[str], run: Callable[[Options, Row], Result],
             failed: list[str]) -> list[Result]:
    """A row that fails goes into `failed`, and does not keep the others from running."""
    progress, results = Table(header, []), []
    print(*progress.lines(), sep='\n', file=sys.stderr)
    for name in options.select(ROWS):
        try:
            result = run(options, ROWS[name])
        except harness.Skipped as reason:
            print(f'SKIPPED: {name}: {reason}', file=sys.stderr)
        except Exception as error:  # The test helpers also report faults through assertions.
            if not isinstance(error, processes.ERRORS):
                traceback.print_exc()
            print(f'FAULT: {name}: {error}', file=sys.stderr)
            failed.append(name)
        else:
            print(progress.line_of(result.cells()), file=sys.stderr)
            results.append(result)
    missed = sum(not each.meets_goal for each in results)
    options.check(missed == 0, f'the goal, in {missed} of {len(results)} rows')
    return results


def measure(options: Options) -> Output:
    if options.growth and (options.before or options.summary):
        raise Failure('--growth takes neither --before nor --summary')
    failed: list[str] = []
    yield f'The seed is {options.seed}.'
    if options.growth:
        grown = run_rows(options, Growth.HEADER, grow, failed)
        yield Table(Growth.HEADER,
                    [each.cells() for each in sorted(grown, key=lambda each: -each.worst)])
    else:
        header = Comparison.header(options.workers, bool(options.before))
        results = run_rows(options, header, compare, failed)
        if not options.summary:
            yield Table(header, [each.cells() for each in report.worst_first(results)])
        yield report.summary(results, options.workers)
        if options.summary:
            yield report.losses(results, options.workers, LOSS_RATIO_MIN)
    if failed:
        raise Failure('these rows have failed: ' + '; '.join(failed))
