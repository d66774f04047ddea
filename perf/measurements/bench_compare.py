"""`wirebird bench compare` of Wirebird and nats-server, with the charts of the manual.

The servers share one core, and the generator has another. nats-server runs twice, with one Go
thread and with two. The table and the README's chart have the better figure, and two pictures from
the command's page show both. A generator that lacks CPU time fails the measurement. Only
`perf/run manual` writes the charts.
"""

import re
from collections.abc import Iterator

from common import bench_compare, go_threads, processes, servers
from common.options import NATS_SERVER, WIREBIRD, Options, Parser
from common.plots import Bar, Picture, Plot, paired_bars
from common.processes import Failure, Report
from common.tables import Output, Row, Table, number, two_digits

PICTURES = {  # by their ids on the page
    'throughput': 'Deliveries or requests per second of each server under each load.',
    'latency-by-rate': 'Median and 99th percentile of the latency, up to saturation.'}
GENERATOR_LIMIT = 'the generator was the limit'
AT_LEAST = 'at least '
README_LOADS = {  # by their rows in the table
    'ticks: 5,000 subjects, per second': 'Prices on 5,000 subjects',
    'jobs: queue groups, per second': 'Jobs for queue groups',
    'replies: new subjects, per second': 'Replies to new inboxes',
    'requests of 100 clients, per second': 'Requests of 100 clients',
    'payload of 8 KiB, per second': 'Messages of 8 KiB'}
RATE = re.compile(r'([\d.,]+)(?: ([kM]))?')


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    bench_compare.add_options(parser)


def cell(figure: str, results: list[Report]) -> str:
    """Shows the best of these results."""
    is_rate = figure == 'per_second'
    measured = [each for each in results if each['state'] == 'measured']
    if not measured:
        return str(min(each['state'] for each in results).replace('beyond saturation', 'saturated'))
    best = (max if is_rate else min)(measured, key=lambda each: float(each['median']))
    bound = (AT_LEAST if is_rate else 'at most ') if 'invalid' in best else ''
    return bound + number(best['median'], '' if is_rate else 'µs')


def table_rows(rows: list[Report]) -> Iterator[Row]:
    """The table has every second step of the ladder, at the powers of ten."""
    for row in rows:
        if not row['load'].startswith('latency-3'):
            own, *peers = row['results']
            unit = ', per second' if row['figure'] == 'per_second' else ''
            yield row['title'] + unit, cell(row['figure'], [own]), cell(row['figure'], peers)


def rate_in(text: str) -> float:
    """Returns 0 for a cell without an exact figure."""
    found = RATE.fullmatch(text)
    return float(found[1].replace(',', '')) * {'k': 1e3, 'M': 1e6}.get(found[2], 1) if found else 0


def bars_of(own: str, peer: str) -> tuple[Bar, Bar]:
    """Two cells that give no ratio, as when the generator has limited nats-server, get no bars."""
    figure = own.removeprefix(AT_LEAST)
    if not rate_in(figure) or not rate_in(peer):
        return Bar(0, own), Bar(0, peer)
    ratio = rate_in(figure) / rate_in(peer)
    with two_digits():
        label = f'{own.removesuffix(figure)}{number(ratio)} × ({figure}/s)'
    return Bar(ratio, label), Bar(1, f'{peer}/s')


def readme_chart(table: Table) -> Plot:
    """Takes its figures from the table's cells, so that the two cannot disagree."""
    bars = {row[0]: bars_of(str(row[1]), str(row[2])) for row in table.rows}
    commands = paired_bars('Throughput on one core', (WIREBIRD, NATS_SERVER),
                           {name: bars[title] for title, name in README_LOADS.items()})
    return Plot('one-core', list(commands), height=460, font_size=19)


def require_valid(options: Options, rows: list[Report]) -> None:
    for row in rows:
        if failure := row['results'][0].get('failure'):
            raise Failure(f'{row["title"]}: {failure}')
        for result in row['results']:
            if result.get('invalid', GENERATOR_LIMIT) != GENERATOR_LIMIT and not options.brief:
                raise Failure(f'{row["title"]}: {result["invalid"]}; keep both cores free')


def measure(options: Options) -> Output:
    with processes.scope():
        ports = [servers.start(options.path_of('binary')).port]
        for threads, name in (1, '1-Go-thread'), (2, '2-Go-threads'):
            with go_threads.count(threads):
                ports.append(servers.start(options.peer(), '--server_name', name).port)
        comparison = bench_compare.run(options, [[port] for port in ports])
    require_valid(options, comparison.rows)
    table = Table(('Load', WIREBIRD, NATS_SERVER), list(table_rows(comparison.rows)))
    yield table
    yield readme_chart(table)
    for name, description in PICTURES.items():
        yield Picture(name, description, comparison.charts[name])
