"""The manual's selection from `compare`: kernel sockets and virtual links.

mixed    ticks, jobs and replies across workers and nodes
payload  one subject, also beside a quiet client, with a plot by payload size
latency  the use of the CPU at fixed rates, with a plot of the latency
quiet    the round trip of a quiet client, in µs as median / 99th percentile
virtual  Wirebird's own stack on TAP and AF_XDP

It needs root. Only `perf/run manual` writes the plots.
"""

from collections.abc import Iterable, Iterator

from common.options import NATS_SERVER, WIREBIRD, Options, Parser
from common.processes import Report
from common.tables import Output, Row, Table, number, series
from comparison import paths, runs, summary
from comparison.runs import Contender, Kind
from comparison.workloads import (MIXED, PAYLOADS, PAYLOADS_BESIDE_QUIET, QUIET, RATES, WORKLOADS,
                                  Results, Workload)

TITLES = {
    'ticks, 1 worker': 'ticks', '1→1000 128 B': '1000 subscribers, 128 B',
    '1000 req / 4 resp': 'requests of 1000 clients to 4 responders',
    **{name: name.replace('1→1', 'one subscriber,') for name in PAYLOADS},
    **{name: f'{size} KiB beside a quiet client' for name, size in PAYLOADS_BESIDE_QUIET.items()},
    **{name: f'{rate:,} messages per second' for name, rate in RATES.items()},
    **dict(zip(QUIET, ('none', 'one saturating publisher', 'one with 200,000 subjects',
                       '32 saturating publishers'), strict=True))}
MANY_CLIENTS = ['1→1000 128 B', '1000 req / 4 resp']


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.rounds()
    # Beside 32 publishers, nats-server needs about 15 s for the round trips of a median.
    runs.add_options(parser, seconds_max=20.0)
    parser.rows(PARTS)


def run(options: Options, names: Iterable[str], *contenders: Contender) -> Results:
    """A load that overwhelms nats-server is a result, but a fault of Wirebird is an error."""
    contenders = contenders or (Contender(WIREBIRD, options.path_of('binary')),
                                Contender(NATS_SERVER, options.peer(), Kind.NATS_SERVER))
    results: Results = {}
    for name in names:
        results |= runs.run(options, contenders, WORKLOADS[name])
        runs.require_no_faults({key: each for key, each in results.items()
                                if key[1] != NATS_SERVER})
    return results


def cell(workload: Workload, reports: list[Report]) -> str:
    if any(report['faults'] for report in reports):
        return 'failed'
    if workload.name in RATES:
        return f'{summary.median(reports, "server_cpu_percent"):.0f} %'
    medians = [summary.median(reports, key) for key in workload.keys]
    return series(medians) if len(medians) > 1 else number(medians[0])


def table(corner: str, results: Results, names: Iterable[str]) -> Table:
    def rows() -> Iterator[Row]:
        for name in names:
            if cells := [cell(workload, reports) for (_, _, workload), reports in results.items()
                         if workload.name == name]:
                yield TITLES[name], *cells

    return Table((corner, *dict.fromkeys(server for _, server, _ in results)), rows())


def mixed(options: Options) -> Output:
    traffic = list(MIXED)[:1 if options.brief else None]
    rows: dict[str, list[Row]] = {WIREBIRD: [], NATS_SERVER: []}
    for layout in options.sample(('1 worker', '4 workers', '3 nodes', '3 nodes of 4 workers')):
        results = run(options, (f'{name}, {layout}' for name in traffic))
        for server, title in (WIREBIRD, layout), (NATS_SERVER, layout.replace('worker', 'node')):
            if cells := [cell(workload, reports) for (_, name, workload), reports in results.items()
                         if name == server]:
                rows[server].append((f'{server}, {title}', *cells))
    yield Table(('Server', *map(str.capitalize, traffic)), rows[WIREBIRD] + rows[NATS_SERVER])


def payload(options: Options) -> Output:
    results = run(options, options.sample(PAYLOADS) + options.sample(PAYLOADS_BESIDE_QUIET)
                  + ([] if options.brief else MANY_CLIENTS))
    yield from summary.plots(results, paths.LOOPBACK)
    yield table('Deliveries per second', results,
                ['1→1 16 B', '1→1 1 KiB', '1→1 8 KiB', '1→1 64 KiB', *PAYLOADS_BESIDE_QUIET,
                 *MANY_CLIENTS])


def latency(options: Options) -> Output:
    results = run(options, options.sample(RATES))
    yield from summary.plots(results, paths.LOOPBACK)
    yield table('Use of the core', results, list(RATES)[:2])


def quiet(options: Options) -> Output:
    yield table('Other clients', run(options, options.sample(QUIET)), QUIET)


def virtual(options: Options) -> Output:
    names, program = ['ticks, 1 worker', '1→1 1 KiB', '1→1 64 KiB'], options.path_of('binary')
    names = names[:1] if options.brief else names + MANY_CLIENTS
    results = run(options, names, Contender('TAP', program, path=paths.TAP),
                  Contender('AF_XDP on veth', program, path=paths.VETH_ON, xdp_options=''))
    yield table('Deliveries per second', results, names)


PARTS = {part.__name__: part for part in (mixed, payload, latency, quiet, virtual)}


def measure(options: Options) -> Output:
    for name in options.select(PARTS):
        yield from PARTS[name](options)
