"""One worker on the real rings of DPDK's ice driver, beside kernel sockets and nats-server.

The NIC and the clients are a model without PCIe, whose time is not charged (perf/ice/README.md).
It needs root. The parts are:

times    Microseconds for each delivery. On sockets, that is the server's CPU time.
counts   Instructions and misses of a 1 MiB cache for each delivery, from Callgrind.
latency  The latency between two real processes, on sockets, virtio-user and memif, at 100,000
         messages a second. It counts from the moment at which a message was due, and merges rounds
         that had the same placement of the cores. A generator that lacked CPU time is a
         disturbance.

With --before, the first two compare both builds on the rings. A row may take 1.1 times the time and
the instructions of that build.

Each round of a row also times bare forwarding of one fixed load. The run counts as disturbed if
that takes twice as long beside one row as beside another, or if bare forwarding of a relay takes
twice as long as with more clients.
"""

import functools
import itertools
import pathlib
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from common import percentiles, rounds
from common.options import BEFORE, NATS_SERVER, WIREBIRD, Options, Parser
from common.processes import Report
from common.tables import Output, Row, Table, digits, series
from comparison import ice, paths, placement, runs
from comparison.workloads import LATENCY, Workload

PARTS = ('times', 'counts', 'latency')
PATHS = {paths.LOOPBACK: 'Kernel sockets', paths.VIRTIO: 'virtio-user', paths.MEMIF: 'memif'}
PACKETS = 'Packets in / out'
REFERENCE = 'relay senders=1000'
DISTURBED_RATIO = 2
STARVED_PERCENT = 10  # above which the load tool calls a run invalid
OPEN_LOOP = Workload('open loop', 'latency --size 128 --rate 100k --histogram', LATENCY)


class Load(NamedTuple):
    settings: str
    key: str = 'ns'


class Baseline(NamedTuple):
    """The µs of bare forwarding during the rounds of a row."""

    own: float  # with the row's load
    reference: float  # with REFERENCE


ROWS = {
    'a lone message': Load('lone size=64', 'first_ns'),
    'relay, 100 clients': Load('relay senders=100'),
    'relay, 1,000 clients': Load('relay senders=1000'),
    'relay, 10,000 clients': Load('relay senders=10000'),
    'fan-in, 1,000 clients': Load('fan-in senders=1000'),
    'requests, 1,000 clients': Load('requests senders=1000'),
    'requests with TLS, 1,000 clients': Load('requests senders=1000 tls=1'),
    'ticks': Load('ticks senders=8'),
    'one subscriber, 1 KiB': Load('pairs size=1024'),
    'fan-out, until the first of 1,000 has a message':
        Load('fan-out readers=1000 ms=1000', 'first_ns'),
    'fan-out, until the last of 1,000 has it': Load('fan-out readers=1000 ms=1000', 'last_ns'),
    # nats-server needs about a quarter of a second for one message, and a median needs 20 of them.
    'fan-out, until the first of 10,000 has a message':
        Load('fan-out readers=10000 ms=7000', 'first_ns'),
    'fan-out, until the last of 10,000 has it': Load('fan-out readers=10000 ms=7000', 'last_ns'),
    "a quiet client's median round trip beside 32 publishers":
        Load('pairs senders=32 size=16 quiet=1', 'round_trip_ns')}


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--model', 'perf/ice/libice_model.so')
    parser.program('--socket-load', 'perf/ice/socket_load')
    parser.rounds()
    runs.add_options(parser, seconds=0.3)
    parser.add_argument('--parts', nargs='+', choices=PARTS, default=PARTS)
    parser.add_argument('--profile', type=pathlib.Path, help="keep Callgrind's last file here")
    parser.rows(ROWS)


def times(options: Options, title: str, baselines: dict[str, Baseline]) -> Row:
    def bare(settings: str) -> ice.Figures:
        return ice.on_rings(options, f'{settings} bare=1 ms=30 warm_ms=10', program)

    def median(name: str, key: str) -> float:
        return rounds.median(run[key] for run in results[name])

    def packets(name: str) -> str:
        return ', '.join([
            series(round(median(name, key), 3) for key in ('packets_in', 'packets_out')),
            *(key for key in ('full rings', 'retransmissions') if median(name, key))])

    load, program = ROWS[title], options.path_of('binary')
    on_rings = functools.partial(ice.on_rings, options, load.settings)
    on_sockets = functools.partial(ice.on_sockets, options, load.settings)
    columns: dict[str, Callable[[], ice.Figures]] = {
        BEFORE: lambda: on_rings(options.before), WIREBIRD: lambda: on_rings(program),
    } if options.before else {
        'reference': lambda: bare(REFERENCE), 'bare': lambda: bare(load.settings),
        WIREBIRD: lambda: on_rings(program),
        # CPU time must not include polling, but a round trip is taken as users get it.
        'sockets': lambda: on_sockets(program, *(['--idle', 'sleep'] if load.key == 'ns' else [])),
        NATS_SERVER: lambda: on_sockets(options.peer())}
    results = rounds.alternate_columns(options.rounds, columns, lambda run: run())
    medians = rounds.with_better_peer({name: median(name, load.key) for name in results})
    # Bare forwarding fills the wire, so its round trip would be that of a queue, and no floor.
    cells = ['' if name == 'bare' and load.key != 'ns' else digits(medians[name] / 1000)
             for name in columns if name != 'reference']
    if options.before:
        ratio = rounds.median(now[load.key] / before[load.key]
                              for before, now in zip(results[BEFORE], results[WIREBIRD]))
        cells += [f'{ratio:.2f}', options.check(ratio <= rounds.BEFORE_RATIO_MAX, title)]
    else:
        baselines[title] = Baseline(median('bare', 'ns') / 1000, median('reference', 'ns') / 1000)
    return title, *cells, ' → '.join(map(packets, results if options.before else [WIREBIRD]))


def disturbances(baselines: Mapping[str, Baseline]) -> Iterator[str]:
    """Only equal loads must take equal times. More clients may take longer, but never less."""
    references = {title: each.reference for title, each in baselines.items()}
    fastest = min(references, key=references.__getitem__, default='')
    for title, time in references.items():
        if time > DISTURBED_RATIO * references[fastest]:
            yield (f'bare forwarding of one load took {digits(time)} µs beside "{title}", and '
                   f'{digits(references[fastest])} beside "{fastest}"')
    relays = [title for title in baselines if title.startswith('relay, ')]
    for fewer, more in itertools.pairwise(relays):
        if baselines[fewer].own > DISTURBED_RATIO * baselines[more].own:
            yield (f'bare forwarding took {digits(baselines[fewer].own)} µs in "{fewer}", and '
                   f'{digits(baselines[more].own)} in "{more}"')


def rows_of_times(options: Options, titles: list[str]) -> Iterator[Row]:
    baselines: dict[str, Baseline] = {}
    for title in titles:
        yield times(options, title, baselines)
    for cause in disturbances(baselines):
        options.report_disturbance(cause)


def counts(options: Options, title: str) -> Row:
    load = ROWS[title]
    found = [ice.counted(options, load.settings, program, options.profile)
             for program in reversed(options.servers(with_peer=False).values())]
    if options.before:
        before, now = (each['instructions'] for each in found)
        options.check(now <= rounds.BEFORE_RATIO_MAX * before, f'{title}: instructions')
    return title, *(' → '.join(digits(each[key]) for each in found)
                    for key in ('instructions', 'misses'))


def latency(options: Options) -> list[Row]:
    def turn(contender: runs.Contender) -> Report:
        report = runs.run_once(options, contender, OPEN_LOOP)
        runs.require_no_faults({(contender.path, contender.name, OPEN_LOOP): [report]})
        return report

    program = options.path_of('binary')
    results = placement.alternate(
        options, {path: runs.Contender(WIREBIRD, program, path=path) for path in PATHS}, turn)
    for path, reports in results.items():
        if (share := max(run['generator_starved_percent'] for run in reports)) > STARVED_PERCENT:
            options.report_disturbance(
                f'{PATHS[path]}: the generator lacked CPU time for {share:.0f} % of a run')
    histograms = [percentiles.merged(reports) for reports in results.values()]
    return [(name.lower(), *(digits(percentiles.of_tail(each, fraction)) for each in histograms))
            for name, fraction in percentiles.TAIL_TABLE.items()]


def measure(options: Options) -> Output:
    titles = options.select(ROWS, brief=['relay, 100 clients'])
    if 'times' in options.parts:
        columns = (('Before', 'Now', 'Ratio', 'Target') if options.before else
                   ('Bare forwarding', 'ice rings (model)', 'Kernel sockets', NATS_SERVER))
        yield Table(('µs for each delivery', *columns, PACKETS), rows_of_times(options, titles))
    if 'counts' in options.parts:
        yield Table(('For each delivery on the ice rings', 'Instructions', 'Cache misses'),
                    (counts(options, title) for title in titles if ROWS[title].key == 'ns'))
    if 'latency' in options.parts and not options.before:
        yield Table(('Two real processes, µs', *PATHS.values()), latency(options))
