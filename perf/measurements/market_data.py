# mypy: allow-untyped-calls
"""The age of the prices on a slow screen, and what many screens cost the server.

A feed sends 20,000 ticks a second on 100 subjects, in a burst of 20 each millisecond. Wirebird's
readers have `{policy: keep_last, interval: 100ms}`, and nats-server delivers every tick. All
clients use TCP and share one core, and the server has the other.

A slow reader needs 0.5 ms for each message, and notes the age of a price when it begins that work.
If the server delivers every tick, the age grows for as long as the run lasts. The many readers of
the other rows read as fast as they can. CPU time is that for one second's ticks.

The skewed market has 5,000 symbols, which trade by Zipf's law. In the row `watched`, each reader
subscribes to 50 of them, which it draws by the same law.

The exit code is 1 if Wirebird misses a target: a 99th percentile of 250 ms, no more CPU time for
100 readers than delivering every tick takes, or twice that in the skewed market, and at most twelve
times the time and the memory for ten times the readers. The larger crowd and the row `watched` may
take 1.1 times the CPU time of --before.
"""

import dataclasses
import functools
import json
from collections.abc import Callable

from common import percentiles, processes, rounds, servers, usage
from common.options import ROOT, Options, Parser
from common.processes import Background, Failure, Report
from common.rounds import BEFORE_RATIO_MAX, Figures, Metric
from common.servers import Server
from common.tables import Output
from tests import harness

LIBRARIES = ('nats.c', 'nats.js', 'libwirebird')
POLICY = 'slow_consumer: {policy: keep_last, interval: 100ms, subjects: ["px.>"]}'
AGE_MS_MAX, GROWTH_MAX = 250, 12
READERS_FACTOR = 10
SYMBOLS, WATCHED = 5000, 50
FEED_MS_MAX = 600_000  # The feed of a slow reader ends with that reader's run.


@dataclasses.dataclass(frozen=True)
class Cost:
    cpu_ms: float  # for one second's ticks
    mebibytes: float
    deliveries: float  # to one reader, of one second's ticks
    age_ms: float  # 99th percentile


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--load', 'perf/market_load')
    parser.rounds()
    parser.number('--seconds', 3.0, 0.5, 'of each run')
    parser.number('--readers', 100, 5, f'of the smaller crowd; the larger has {READERS_FACTOR} '
                  'times as many')
    parser.rows([*LIBRARIES, 'crowd', 'skewed', 'watched'])


def start(program: str, has_interval: bool) -> Server:
    return servers.start(program, config=f'''no_auth_user: market
        accounts {{ MARKET {{ users: [{{user: market, password: market}}]
                              {POLICY if has_interval else ''} }} }}''')


def report_of(reader: Background) -> Report:
    return dict(json.loads(reader.read_line('{')))


@processes.scope()
def ages(library: str, options: Options, program: str) -> Figures:
    server, load = start(program, program != options.peer()), options.path_of('load')
    length_ms = round(1000 * options.seconds)
    if library == 'nats.js':
        harness.programs.require_node()
        reader = Background('node', ROOT / 'perf/features/market_reader.mjs',
                            ROOT / 'tests/system/node', server.port, length_ms)
    else:
        reader = Background(load, server.port, library, length_ms)
    reader.read_line('ready')
    feed = Background(load, server.port, 'feed', FEED_MS_MAX)
    ages_us = report_of(reader)['ages_us']
    if feed.child.poll() is not None:
        feed.read_line('ticks')  # raises its error
    return {Metric(f'{library}: age of a price, 99th percentile', 'ms', limit=AGE_MS_MAX):
            percentiles.of(ages_us, 0.99) / 1000}


@processes.scope()
def cost_of(options: Options, program: str, readers: int, has_interval: bool,
            symbols: int = 0, watched: int = 0) -> Cost:
    server, load = start(program, has_interval), options.path_of('load')
    memory = usage.Meter(server)
    crowd = Background(load, server.port, 'crowd', readers, symbols, watched)
    crowd.read_line('ready')
    time = usage.Meter(server)
    ticks = processes.run_json(load, server.port, 'feed', round(1000 * options.seconds),
                               symbols)['ticks']
    report = report_of(crowd)
    deliveries = report['deliveries']
    if not has_interval and deliveries != ticks * readers:
        raise Failure(f'{deliveries} of {ticks * readers} ticks were delivered')
    return Cost(1000 * time.cpu_seconds() / options.seconds, memory.added_bytes() / usage.MIB,
                deliveries / readers / options.seconds,
                percentiles.of(report['ages_us'], 0.99) / 1000)


def age_of(title: str, cost: Cost) -> Figures:
    return {Metric(f'{title}: age of a price, 99th percentile', 'ms', limit=AGE_MS_MAX):
            cost.age_ms}


def crowds(options: Options, program: str) -> Figures:
    few, many = options.readers, READERS_FACTOR * options.readers
    everything = cost_of(options, program, few, has_interval=False)
    figures = {Metric(f'{few:,} readers of every tick: CPU time', 'ms'): everything.cpu_ms}
    if program == options.peer():
        return figures
    small, large = (cost_of(options, program, each, has_interval=True) for each in (few, many))
    for readers, cost in (few, small), (many, large):
        title = f'{readers:,} readers with the interval'
        target = BEFORE_RATIO_MAX if readers == many else None
        figures |= {Metric(f'{title}: CPU time', 'ms', before_target=target): cost.cpu_ms,
                    Metric(f'{title}: memory', 'MiB'): cost.mebibytes,
                    Metric(f'{title}: deliveries to each for a second of ticks'): cost.deliveries}
    return figures | age_of(f'{many:,} readers with the interval', large) | {
        Metric(f'CPU time with the interval, relative to every tick, for {few:,} readers', limit=1):
        rounds.ratio(small.cpu_ms, everything.cpu_ms),
        Metric(f'growth of the CPU time from {few:,} to {many:,} readers', limit=GROWTH_MAX):
        rounds.ratio(large.cpu_ms, small.cpu_ms),
        Metric(f'growth of the memory from {few:,} to {many:,} readers', limit=GROWTH_MAX):
        rounds.ratio(large.mebibytes, small.mebibytes)}


def skewed(options: Options, program: str) -> Figures:
    title = f'skewed market, {options.readers:,} readers'
    everything = cost_of(options, program, options.readers, False, SYMBOLS)
    figures = {Metric(f'{title} of every tick: CPU time', 'ms'): everything.cpu_ms}
    if program == options.peer():
        return figures
    cost = cost_of(options, program, options.readers, True, SYMBOLS)
    return figures | {
        Metric(f'{title} with the interval: CPU time', 'ms'): cost.cpu_ms,
        Metric(f'{title}: CPU time with the interval, relative to every tick', limit=2):
        rounds.ratio(cost.cpu_ms, everything.cpu_ms)} | age_of(f'{title} with the interval', cost)


def watched(options: Options, program: str) -> Figures:
    if program == options.peer():
        return {}
    readers = READERS_FACTOR * options.readers
    title = f'skewed market, {readers:,} readers of {WATCHED} symbols with the interval'
    cost = cost_of(options, program, readers, True, SYMBOLS, WATCHED)
    return {Metric(f'{title}: CPU time', 'ms', before_target=BEFORE_RATIO_MAX):
            cost.cpu_ms} | age_of(title, cost)


def measure(options: Options) -> Output:
    parts: dict[str, Callable[[Options, str], Figures]] = {
        library: functools.partial(ages, library) for library in LIBRARIES}
    parts |= {'crowd': crowds, 'skewed': skewed, 'watched': watched}
    yield rounds.side_by_side(options, [parts[row] for row in options.select(parts)])
