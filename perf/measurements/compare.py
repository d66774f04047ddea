"""Compares Wirebird's network paths, or two builds, on every workload.

Each run has a fresh server on one CPU, the load tool on another, and network namespaces of its own,
which need root. The servers take turns. The tables show medians, the CPU time for each delivery,
and that of the busiest thread, which limits the rate on many cores. `wirebird bench compare`
compares Wirebird with other servers.

The exit code is 1 if a message was lost, duplicated, reordered or garbled. With --before and three
or more rounds, it is also 1 if a median has become worse by more than the spread of both builds.
"""

import json
import math
import os
import pathlib
import re
import sys
from collections.abc import Iterator

from common import machine, processes
from common.options import Options, Parser, matching
from common.processes import Failure
from common.tables import Output
from comparison import paths, placement, regressions, runs, summary, threads
from comparison.runs import Contender
from comparison.workloads import GROUPS, WORKLOADS, Results, Workload


def add_options(parser: Parser) -> None:
    parser.servers(peer=False)
    parser.rounds(5)
    runs.add_options(parser)
    parser.set_defaults(rounds=None, seconds=None, warm_up=None)
    parser.epilog = 'The default is 5 rounds of 2 s after 0.5 s.'
    parser.add_argument('--quick', action='store_true',
                        help='default to 2 rounds (3 with --before) of 0.5 s after 0.2 s')
    parser.add_argument('--paths', default=','.join(paths.BY_OPTION),
                        help='of %(default)s; dataplane is memif')
    parser.add_argument('--workloads', default='',
                        help='parts of names, such as "1→1 16,req", of: ' + '; '.join(WORKLOADS))
    parser.add_argument('--groups', nargs='+', choices=GROUPS, default=GROUPS,
                        help='of workloads: ticks, jobs and replies; a quiet client; all others')
    parser.add_argument('--servers', dest='server_names', default='',
                        help='parts of their names, such as "AF_XDP,own stack"')
    parser.add_argument('--busiest-max', type=float, metavar='RATIO',
                        help="the limit for the busiest thread's CPU time, relative to --before")
    parser.add_argument('--xdp-options', default='', help='such as ",busy_budget=64"')
    parser.add_argument('--json', type=pathlib.Path, help='also write all reports to this file')


def complete(options: Options) -> None:
    if options.busiest_max is not None and not options.before:
        raise Failure('--busiest-max needs --before')
    quick = regressions.ROUNDS_MIN if options.before else 2, 0.5, 0.2
    for name, value in zip(('rounds', 'seconds', 'warm_up'),
                           quick if options.quick else (5, 2, 0.5)):
        if getattr(options, name) is None:
            setattr(options, name, value)


def chosen_workloads(options: Options) -> list[Workload]:
    wanted = options.workloads or ('1→1 1 KiB' if options.brief else '*')
    names = [name for name, workload in WORKLOADS.items() if workload.group in options.groups]
    # A comma within a name has a blank behind it.
    return [WORKLOADS[name] for name in matching(names, re.split(',(?! )', wanted))]


def contenders_on(options: Options, path: str) -> Iterator[Contender]:
    def is_wanted(*names: str) -> bool:
        return any(part in name for part in options.server_names.split(',') for name in names)

    has_sockets = path in (paths.LOOPBACK, paths.VETH_ON, paths.VETH_OFF)
    variants: dict[str, str | None] = {'' if has_sockets else ', own stack': None}
    if path in (paths.VETH_ON, paths.VETH_OFF):
        variants[', AF_XDP'] = options.xdp_options
    for suffix, xdp_options in variants.items():
        if is_wanted('wirebird' + suffix, 'before' + suffix):
            for name, program in options.servers().items():
                yield Contender(name.lower() + suffix, program, path=path, xdp_options=xdp_options)


def run_all(options: Options) -> Iterator[Results]:
    chosen = [paths.BY_OPTION[name]
              for name in matching(list(paths.BY_OPTION), options.paths.split(','))]
    if paths.TAP in chosen and not os.access('/dev/net/tun', os.W_OK):
        print('compare: TAP is left out, because /dev/net/tun cannot be used', file=sys.stderr)
        chosen.remove(paths.TAP)
    contenders = [each for path in chosen for each in contenders_on(options, path)]
    for workload in chosen_workloads(options):
        print(f'compare: {workload.name}', file=sys.stderr)
        yield runs.run(options, contenders, workload)


def jitter(options: Options) -> str:
    reports = {cpu: processes.run_json(options.path_of('load'), 'jitter', '--json', '--pin', cpu,
                                       '--seconds', min(options.seconds, 0.5))
               for cpu in (processes.SERVER_CPU, processes.GENERATOR_CPU)}
    return '; '.join(f'CPU {cpu}: {report["taken_percent"]:.1f} % taken by others, longest gap '
                     f'{report["gap_max_us"]:.0f} µs' for cpu, report in reports.items())


def describe(options: Options, results: Results, jitter_before: str) -> Output:
    yield (f'Wirebird {machine.version_of(options.path_of("binary"))}; {machine.hardware()}. '
           f'{options.rounds} rounds of {options.seconds:g} s. Rates are deliveries or requests '
           'per second. Latencies are percentiles in µs, from the moment a message was due.')
    yield placement.describe(results)
    if options.before:
        yield from (regressions.table(results), threads.table(results))
    for path in dict.fromkeys(path for path, _, _ in results):
        yield from summary.tables(results, path)
    yield f'Pauses before: {jitter_before}. After: {jitter(options)}.'


def as_json(results: Results) -> str:
    return json.dumps([{'path': path, 'server': server, 'workload': workload.name, 'reports': [
        {key: None if isinstance(value, float) and math.isnan(value) else value
         for key, value in report.items()} for report in reports]}
        for (path, server, workload), reports in results.items()], indent=1) + '\n'


def measure(options: Options) -> Output:
    complete(options)
    jitter_before, early_end = jitter(options), None
    results: Results = {}
    try:
        for part in run_all(options):
            results |= part
    except (KeyboardInterrupt, Failure) as error:  # What has been measured is still shown.
        early_end = error
    if not results:
        raise early_end or Failure('none of these servers runs these workloads on these paths')
    yield from describe(options, results, jitter_before)
    if options.json:
        options.json.write_text(as_json(results))
    if early_end:
        raise early_end
    runs.require_no_faults(results)
    if options.before:
        options.check(regressions.has_passed(results), 'no figure is worse than before')
    if options.busiest_max is not None:
        options.check(threads.is_within(results, options.busiest_max), '--busiest-max')
