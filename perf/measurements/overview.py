"""The manual's selection from `compare`: kernel sockets and virtual links.

mixed    ticks, jobs and replies across workers and nodes
payload  8 KiB on one and four workers, large payloads beside a quiet client, and many clients
light    the use of the CPU by an idle server and at low rates, also with `idle: sleep`
quiet    the round trip of a quiet client, in µs as median / 99th percentile
virtual  Wirebird's own stack on TAP and AF_XDP

It needs root. `perf/run bench_compare` has the ladders of payloads and rates.
"""

from collections.abc import Iterable, Iterator, Sequence

from common import go_threads
from common.options import NATS_SERVER, WIREBIRD, Options, Parser
from common.processes import Report
from common.tables import Output, Row, Table, number, series
from comparison import paths, runs, summary
from comparison.runs import Contender
from comparison.workloads import MIXED, PAYLOADS, PAYLOADS_BESIDE_QUIET, QUIET, WORKLOADS, Results

TITLES = {
    'ticks, 1 worker': 'ticks', '1→1000 128 B': '1000 subscribers, 128 B',
    '1000 req / 4 resp': 'requests of 1000 clients to 4 responders',
    '1→1 8 KiB, 4 workers': 'one subscriber, 8 KiB, on four workers',
    **{name: name.replace('1→1', 'one subscriber,') for name in PAYLOADS},
    **{name: f'{size} KiB beside a quiet client' for name, size in PAYLOADS_BESIDE_QUIET.items()},
    **dict(zip(QUIET, ('none', 'one saturating publisher', 'one with 200,000 subjects',
                       '32 saturating publishers'), strict=True))}
MANY_CLIENTS = ['1→1000 128 B', '1000 req / 4 resp']
RATE_TITLE = 'Deliveries or requests per second'
LIGHT_LOADS = {'idle': 'Idle', 'open loop 1k/s': '1,000 per second',
               'open loop 10k/s': '10,000 per second'}


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.rounds()
    # Beside 32 publishers, nats-server with two threads needs 2 s for the round trips of a median.
    runs.add_options(parser, seconds_max=4.0)
    parser.rows(PARTS)


def run(options: Options, names: Iterable[str], *contenders: Contender) -> Results:
    """A load that overwhelms nats-server is a result, but a fault of Wirebird is an error."""
    contenders = contenders or (Contender(WIREBIRD, options.path_of('binary')),
                                *runs.peers(NATS_SERVER, options.peer()))
    results: Results = {}
    for name in names:
        results |= runs.run(options, contenders, WORKLOADS[name])
        runs.require_no_faults({key: each for key, each in results.items()
                                if key[1] not in go_threads.PEERS})
    return results


def variants_of(results: Results, server: str, name: str) -> list[list[Report]]:
    """Returns the rounds of a server under a workload; for nats-server, those of each variant."""
    wanted = go_threads.PEERS if server == NATS_SERVER else [server]
    return [reports for (_, each, workload), reports in results.items()
            if each in wanted and workload.name == name]


def cell(variants: list[list[Report]], keys: Sequence[str], unit: str = '') -> str:
    sound = [reports for reports in variants if not any(report['faults'] for report in reports)]
    if not sound:
        return 'failed' if variants else ''
    is_rate = keys[0].endswith('_per_second')
    medians = [go_threads.better((summary.median(reports, key) for reports in sound), is_rate)
               for key in keys]
    limited = ['was the limit' in str(report['warnings']) for each in sound for report in each]
    bound = 'at least ' if is_rate and 2 * sum(limited) >= len(limited) else ''
    return series(medians) if len(medians) > 1 else bound + number(medians[0], unit)


def table(corner: str, results: Results, names: Iterable[str]) -> Table:
    def rows() -> Iterator[Row]:
        for name in names:
            cells = [cell(variants_of(results, server, name), WORKLOADS[name].keys)
                     for server in columns]
            if any(cells):
                yield TITLES[name], *cells

    columns = [server for server in dict.fromkeys(server for _, server, _ in results)
               if server != go_threads.TWO_THREADS]
    return Table((corner, *columns), rows())


def mixed(options: Options) -> Output:
    traffic = list(MIXED)[:1 if options.brief else None]
    rows: dict[str, list[Row]] = {WIREBIRD: [], NATS_SERVER: []}
    for layout in options.sample(('1 worker', '4 workers', '3 nodes', '3 nodes of 4 workers')):
        names = [f'{name}, {layout}' for name in traffic]
        results = run(options, names)
        for server, title in (WIREBIRD, layout), (NATS_SERVER, layout.replace('worker', 'node')):
            cells = [cell(variants_of(results, server, name), WORKLOADS[name].keys)
                     for name in names]
            if any(cells):
                rows[server].append((f'{server}, {title}', *cells))
    yield Table(('Server', *map(str.capitalize, traffic)), rows[WIREBIRD] + rows[NATS_SERVER])


def payload(options: Options) -> Output:
    names = ['1→1 8 KiB', '1→1 8 KiB, 4 workers', *PAYLOADS_BESIDE_QUIET, *MANY_CLIENTS]
    yield table(RATE_TITLE, run(options, names[:3] if options.brief else names), names)


def light(options: Options) -> Output:
    def row(server: str) -> Row:
        return (server, *(cell(variants_of(results, server, name), ['server_cpu_percent'], '%')
                          for name in LIGHT_LOADS),
                cell(variants_of(results, server, 'open loop 10k/s'), ['latency_p50_us'], 'µs'))

    program = options.path_of('binary')
    own = [Contender(WIREBIRD, program),
           Contender(f'{WIREBIRD}, `idle: sleep`', program, flags=('--idle', 'sleep')),
           Contender(f'{WIREBIRD}, 16 workers', program, flags=('--workers', '16'))]
    results = run(options, LIGHT_LOADS, *own, *runs.peers(NATS_SERVER, options.peer()))
    yield Table(('Use of the core', *LIGHT_LOADS.values(), 'Median latency at 10,000'),
                [row(server) for server in (*(each.name for each in own), NATS_SERVER)])


def quiet(options: Options) -> Output:
    yield table('Other clients', run(options, options.sample(QUIET)), QUIET)


def virtual(options: Options) -> Output:
    names, program = ['ticks, 1 worker', '1→1 1 KiB', '1→1 64 KiB'], options.path_of('binary')
    names = names[:1] if options.brief else names + MANY_CLIENTS
    results = run(options, names, Contender('TAP', program, path=paths.TAP),
                  Contender('AF_XDP on veth', program, path=paths.VETH_ON, xdp_options=''))
    yield table(RATE_TITLE, results, names)


PARTS = {part.__name__: part for part in (mixed, payload, light, quiet, virtual)}


def measure(options: Options) -> Output:
    for name in options.select(PARTS):
        yield from PARTS[name](options)
