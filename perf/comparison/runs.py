# mypy: allow-untyped-calls
"""Runs one workload on fresh servers, which take turns."""

import dataclasses
import sys
import time
from collections.abc import Iterable

from common import go_threads, machine, percentiles, processes, rounds, servers, usage
from common.options import Options, Parser
from common.processes import Failure, Report
from common.servers import Server
from comparison import paths, placement, residence, threads
from comparison.workloads import Results, Workload
from tests import harness

# The load tool waits for a path between all nodes, but not for duplicate routes to close.
ROUTES_SETTLE_SECONDS = 0.5


@dataclasses.dataclass(frozen=True)
class Contender:
    name: str
    program: str
    path: str = paths.LOOPBACK
    xdp_options: str | None = None  # None on a veth pair selects the kernel's sockets.
    flags: tuple[str, ...] = ()  # of Wirebird
    go_threads: int | None = None  # of nats-server

    def is_wirebird(self) -> bool:
        return self.go_threads is None

    def can_run(self, workload: Workload) -> bool:
        return workload.path in ('', self.path) and (workload.workers == 1 or self.is_wirebird())


def peers(name: str, program: str) -> list[Contender]:
    """Returns a nats-server with one Go thread, and the same with two."""
    return [Contender(name + suffix, program, go_threads=threads)
            for threads, suffix in ((1, ''), (2, ', 2 threads'))]


def add_options(parser: Parser, seconds: float = 0.5, seconds_max: float = 2.0) -> None:
    parser.load_tool()
    parser.program('--core-round-trip', 'perf/core_round_trip')
    parser.seconds(seconds)
    parser.number('--seconds-max', seconds_max, 0.1,
                  'to which a run is extended if a percentile has too few samples')
    # A connection counts as quiet for 250 ms after its login, which shortens the worker's slices.
    parser.number('--warm-up', 0.3, 0.02, 'seconds before each run', allows_zero=True)
    parser.add_argument('--spin', action='store_true', help='the load tool never sleeps')
    parser.add_argument('--wirebird-flags', default='', help='more flags for it, in one word')


def use_a_fifth_of_the_cpu(_pipe: object) -> None:
    while True:
        end = time.thread_time() + 0.002
        while time.thread_time() < end:
            pass
        time.sleep(0.008)


def start(options: Options, contender: Contender, workload: Workload,
          path: paths.Loopback) -> tuple[list[Server], residence.Counters | None]:
    program = contender.program
    flags: list[str] = []
    if contender.is_wirebird():
        flags += [*contender.flags, *options.wirebird_flags.split()]
        flags += ['--workers', str(workload.workers)] if workload.workers > 1 else []
    if workload.nodes > 1:
        nodes = servers.cluster(program, workload.nodes, *flags)
        time.sleep(ROUTES_SETTLE_SECONDS)
        return nodes, None
    if not contender.is_wirebird():
        return [path.start(program)], None
    socket = f'{harness.folder()}/control'
    nodes = [path.start(program, *flags, '--control_socket', socket)]
    if isinstance(path, paths.SharedMemory):
        servers.bench(options, nodes, 'idle', *path.generator_flags, seconds=0.01)
    return nodes, residence.Counters(socket)


@processes.scope()
def run_for(seconds: float, options: Options, contender: Contender, workload: Workload) -> Report:
    path = paths.create(contender.path, contender.xdp_options)
    with go_threads.count(contender.go_threads):
        nodes, counters = start(options, contender, workload, path)
    if workload.neighbour:
        with processes.on_server_cpu():
            processes.fork(use_a_fifth_of_the_cpu)
    watched, times = nodes[0].child.pid, usage.thread_times(*nodes)
    report = servers.bench(options, nodes, *workload.arguments.split(), *path.generator_flags,
                           '--server-pid', watched, *(['--spin'] if options.spin else []),
                           seconds=seconds)
    report = threads.add_figures(report, watched, times, usage.thread_times(*nodes))
    return report | (counters.figures_since() if counters else {})


def run_once(options: Options, contender: Contender, workload: Workload) -> Report:
    """A failure goes into the report, so that the other rows are still measured."""
    earlier = machine.core_round_trip_us(options)
    try:
        report = run_for(options.seconds, options, contender, workload)
        needed = max(map(percentiles.samples_needed_for, workload.keys))
        if report['samples'] < needed and options.seconds < options.seconds_max:
            # Half as much again allows for a slower second run.
            seconds = 1.5 * options.seconds * needed / max(report['samples'], 1)
            report = run_for(min(seconds, options.seconds_max), options, contender, workload)
    except processes.ERRORS as error:
        print(f'FAULT: {contender.name}, {contender.path}, {workload.name}: {error}',
              file=sys.stderr)
        return {'faults': [str(error)]}
    return report | {placement.KEY: [earlier, machine.core_round_trip_us(options)]}


def run(options: Options, contenders: Iterable[Contender], workload: Workload) -> Results:
    options.path_of('load')  # If it is missing, that is one error, and no fault of each server.
    able = {(each.path, each.name, workload): each for each in contenders if each.can_run(workload)}
    return rounds.alternate(options.rounds, able, lambda each: run_once(options, each, workload))


def require_no_faults(results: Results) -> None:
    if failed := [f'{server}, {path}, {workload.name}' for (path, server, workload), reports
                  in results.items() if any(report['faults'] for report in reports)]:
        raise Failure('these runs had faults: ' + '; '.join(failed))
