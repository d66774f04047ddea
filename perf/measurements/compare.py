"""Compares servers, or two builds, on every workload and network path.

Each run has a fresh server on one CPU, the load tool on another, and network namespaces of its own,
which need root. The servers take turns. The tables show medians, ratios to the best nats-server,
CPU time for each delivery, and that of the busiest thread, which limits the rate on many cores.

The exit code is 1 if a message was lost, duplicated, reordered or garbled. With --before and three
or more rounds, it is also 1 if a median has become worse by more than the spread of both builds.
"""

import json
import math
import os
import pathlib
import re
import shlex
import shutil
import sys
from collections.abc import Iterator

from common import cli, machine, processes
from common.options import NATS_SERVER, ROOT, Options, Parser, matching
from common.processes import Failure
from common.tables import Output, lines_of
from comparison import paths, placement, regressions, runs, summary, threads
from comparison.runs import Contender, Kind
from comparison.workloads import GROUPS, WORKLOADS, Results, Workload
from tests import harness

SAVED = ROOT / 'build/results/perf'


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds(5)
    runs.add_options(parser)
    parser.set_defaults(rounds=None, seconds=None, warm_up=None, nats_server=None)
    parser.epilog = ('By default, every nats-server of this machine takes part, with one Go thread '
                     'and with two, in 5 rounds of 2 s after 0.5 s.')
    parser.program('--reference', 'perf/reference/reference-broker')
    parser.add_argument('--quick', action='store_true',
                        help='default to 2 rounds (3 with --before) of 0.5 s after 0.2 s')
    parser.add_argument('--paths', default=','.join(paths.BY_OPTION),
                        help='of %(default)s; dataplane is memif, and nic alone runs dpdk_table')
    parser.add_argument('--workloads', default='',
                        help='parts of names, such as "1→1 16,req", of: ' + '; '.join(WORKLOADS))
    parser.add_argument('--groups', nargs='+', choices=GROUPS, default=GROUPS,
                        help='of workloads: ticks, jobs and replies; a quiet client; all others')
    parser.add_argument('--servers', dest='server_names', default='',
                        help='parts of their names, such as "AF_XDP,nats"')
    parser.add_argument('--busiest-max', type=float, metavar='RATIO',
                        help="the limit for the busiest thread's CPU time, relative to --before")
    parser.add_argument('--xdp-options', default='', help='such as ",busy_budget=64"')
    parser.add_argument('--save', metavar='NAME', help='keep the report in build/results/perf/')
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
            for name, program in options.servers(with_peer=False).items():
                yield Contender(name.lower() + suffix, program, path=path, xdp_options=xdp_options)
    if not has_sockets:
        return
    found = [*filter(None, [shutil.which(NATS_SERVER)]), *harness.NEWER]
    for program in [options.peer()] if options.nats_server else found[-1 if options.brief else 0:]:
        if is_wanted(name := f'{NATS_SERVER} {machine.version_of(program)}'):
            yield from runs.peers(name, program, path)
    if is_wanted('reference broker'):
        yield Contender('reference broker', options.path_of('reference'), Kind.REFERENCE, path)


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


def save(name: str, results: Results, text: str) -> None:
    SAVED.mkdir(parents=True, exist_ok=True)
    with open(SAVED / f'{name}.md', 'w', encoding='utf-8') as page:
        print(f'# {name}\n\n`{shlex.join(sys.argv)}`\n\n{text}', file=page)
        for option, path in paths.BY_OPTION.items():
            for plot in summary.plots(results, path):
                file = SAVED / f'{name}-{option}-{plot.name}.svg'
                file.write_bytes(plot.svg())
                print(f'\n![{file.stem}]({file.name})', file=page)


def as_json(results: Results) -> str:
    return json.dumps([{'path': path, 'server': server, 'workload': workload.name, 'reports': [
        {key: None if isinstance(value, float) and math.isnan(value) else value
         for key, value in report.items()} for report in reports]}
        for (path, server, workload), reports in results.items()], indent=1) + '\n'


def measure(options: Options) -> Output:
    if options.paths == 'nic':
        yield from cli.output_of('dpdk_table', cli.inherit(
            options, 'dpdk_table', ['--parts', 'times'], 'rounds', 'before', 'missed_targets'))
        return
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
    text = '\n'.join(lines_of(describe(options, results, jitter_before))).strip()
    yield text
    if options.json:
        options.json.write_text(as_json(results))
    if options.save:
        save(options.save, results, text)
    if early_end:
        raise early_end
    runs.require_no_faults(results)
    if options.before:
        options.check(regressions.has_passed(results), 'no figure is worse than before')
    if options.busiest_max is not None:
        options.check(threads.is_within(results, options.busiest_max), '--busiest-max')
