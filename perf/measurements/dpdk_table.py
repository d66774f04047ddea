"""One worker on DPDK's virtio and memif drivers, beside kernel sockets.

It needs root. With --before, the worker's busy time for each delivery may be at most 1.1 times that
of the earlier build. With fewer than seven rounds, the placement of the cores decides that ratio.
"""

from collections.abc import Iterator

from common.options import BEFORE, WIREBIRD, Options, Parser
from common.processes import Report
from common.rounds import ratio
from common.tables import Output, Row, Table, digits, number
from comparison import paths, placement, runs
from comparison.residence import BUSY
from comparison.summary import median
from comparison.workloads import WORKLOADS, Results, Workload

BUSY_RATIO_MAX = 1.1
SATURATED = 0.9  # A worker that is busy for less of the time has waited for the generator.
COLUMNS = {paths.LOOPBACK: 'Kernel sockets', paths.VIRTIO: 'virtio-user', paths.MEMIF: 'memif'}
ROWS = {title: WORKLOADS[name] for title, name in {
    'ticks': 'ticks, 1 worker',
    'one subscriber, 1 KiB': '1→1 1 KiB',
    'one subscriber, 64 KiB': '1→1 64 KiB',
    '1000 subscribers, 128 B': '1→1000 128 B',
    'requests of 1000 clients, with two deliveries each': '1000 req / 4 resp',
    'median latency at 100,000 messages per second': 'open loop 100k/s',
    'median round trip beside 32 publishers': 'quiet client beside 32 publishers'}.items()}


def add_options(parser: Parser) -> None:
    parser.servers(peer=False)
    parser.rounds(7)
    runs.add_options(parser)
    parser.rows(ROWS)


def cell(workload: Workload, reports: list[Report]) -> str:
    key = workload.keys[0]
    value, busy = median(reports, key), median(reports, BUSY)
    if key == 'latency_p50_us':  # at a fixed rate, which is not meant to saturate the worker
        return number(value, 'µs')
    rate = 2 * value if key == 'requests_per_second' else median(reports, 'delivered_per_second')
    mark = ' †' if rate * busy < SATURATED * 1e9 else ''
    if key.endswith('_us'):
        return number(value, 'µs') + mark
    time = number(busy, 'ns') if busy < 1000 else number(busy / 1000, 'µs')
    return f'{number(value)}, {time}{mark}'


def busy_ratios(options: Options, results: Results, titles: list[str]) -> Iterator[Row]:
    for title in (each for each in titles if ROWS[each].keys[0].endswith('_per_second')):
        for path in paths.VIRTIO, paths.MEMIF:
            before, now = (median(reports, BUSY) for reports in placement.comparable(
                results[path, BEFORE, ROWS[title]], results[path, WIREBIRD, ROWS[title]], 2))
            yield (title, COLUMNS[path], *map(digits, (before, now, ratio(now, before))),
                   options.check(now <= BUSY_RATIO_MAX * before, f'{title}, {COLUMNS[path]}'))


def measure(options: Options) -> Output:
    contenders = [runs.Contender(name, program, path=path) for path in COLUMNS
                  for name, program in options.servers().items()]
    titles = options.select(ROWS, brief=['ticks'])
    results: Results = {}

    def rows() -> Iterator[Row]:
        for title in titles:
            workload = ROWS[title]
            results.update(runs.run(options, contenders, workload))
            runs.require_no_faults(results)
            yield title, *(cell(workload, results[path, WIREBIRD, workload]) for path in COLUMNS)

    yield Table(('Workload', *COLUMNS.values()), rows())
    yield placement.describe(results)
    if options.before:
        yield Table(('Workload', 'Path', 'Busy ns before', 'Now', 'Ratio', 'Target'),
                    busy_ratios(options, results, titles))
