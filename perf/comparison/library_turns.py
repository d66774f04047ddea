"""Compares two builds on shared memory, as `perf/run client_library --help` describes."""

import functools
import pathlib
import statistics
from collections.abc import Iterator
from typing import NamedTuple

from common import percentiles, processes, rounds
from common.options import Options
from common.processes import Report
from common.tables import Output, Row, Table, digits, number
from comparison import client_path, placement

LIBRARY = 'client/api/libwirebird.so.1'
ROUNDS_MIN = 3
RATE = 'per_second'


class Build(NamedTuple):
    server: str
    library: str


class Load(NamedTuple):
    mode: str  # of client_path
    schemes: tuple[str, ...] = ('shm',)  # of the busy pair, and of the quiet clients
    flags: tuple[str, ...] = client_path.SPIN


class Target(NamedTuple):
    load: Load
    key: str
    is_above_floor: bool = False

    def figure(self, turn: Report) -> float:
        floor = statistics.mean(turn[placement.KEY]) if self.is_above_floor else 0
        return float(turn[self.key] - floor)


class Round(NamedTuple):
    before: Report
    now: Report

    def floors(self) -> list[float]:
        return [*self.before[placement.KEY], *self.now[placement.KEY]]


def quiet(scheme: str, flags: tuple[str, ...] = client_path.SPIN) -> Target:
    return Target(Load('quiet', ('shm', scheme), flags), 'round_trip_p50_us')


TARGETS = {
    'median above the bare rings, µs': Target(Load('latency'), 'latency_p50_us', True),
    '99th percentile, µs': Target(Load('latency'), 'latency_p99_us'),
    'rate of one thread with 64 B': Target(Load('rate'), RATE),
    'a quiet client beside rings, TCP, µs': quiet('tcp'),
    'a quiet client beside rings, Unix socket, µs': quiet('unix'),
    'a quiet client beside rings, polled ring, µs': quiet('shm'),
    'a quiet client beside rings, ring with the default --idle, µs': quiet('shm', ())}


def build_of(options: Options, server: str, library: str | None) -> Build:
    library = library or str(pathlib.Path(server).parent.parent / LIBRARY)
    client_path.require_library(options, library)
    return Build(server, library)


@processes.scope()
def run(options: Options, load: Load, build: Build) -> Report:
    urls = client_path.start_server(build.server, *load.flags)
    report = client_path.run(options, load.mode, 'library', *(urls[each] for each in load.schemes),
                             library=build.library)
    return percentiles.screen(report, report['samples']) if 'samples' in report else report


def take_turns(options: Options, load: Load, before: Build, now: Build) -> list[Round]:
    turn = client_path.between_bare_rings(options, functools.partial(run, options, load))
    turns = rounds.alternate(options.rounds, dict(enumerate((before, now))), turn)
    return [Round(*pair) for pair in zip(*turns.values())]


def rows_of(options: Options, title: str, results: list[Round]) -> Iterator[Row]:
    """Yields a row for each placement of the cores, and checks the target."""
    target = TARGETS[title]
    is_rate = target.key == RATE
    bound = 1 / rounds.BEFORE_RATIO_MAX if is_rate else rounds.BEFORE_RATIO_MAX
    groups = placement.groups(results, Round.floors)
    if not groups:
        yield title, 'unsteady', f'0 of {len(results)}'
    for group in groups:
        ratio = rounds.median(rounds.ratio(target.figure(now), target.figure(before))
                              for before, now in group)
        floor = digits(rounds.median(time for each in group for time in each.floors()))
        verdict = 'too few rounds' if len(group) < ROUNDS_MIN else options.check(
            ratio >= bound if is_rate else ratio <= bound, f'{title}, with bare rings at {floor}')
        yield (title, floor, f'{len(group)} of {len(results)}',
               *(number(rounds.median(map(target.figure, turns))) for turns in zip(*group)),
               f'{ratio:.2f}', f'{"at least" if is_rate else "at most"} {bound:.3g}: {verdict}')
    options.check(any(len(group) >= ROUNDS_MIN for group in groups),
                  f'{title}: no placement of the cores has {ROUNDS_MIN} rounds')


def compare(options: Options) -> Output:
    def rows() -> Iterator[Row]:
        results: dict[Load, list[Round]] = {}
        for title in titles:
            if (load := TARGETS[title].load) not in results:
                results[load] = take_turns(options, load, before, now)
            yield from rows_of(options, title, results[load])

    titles = options.select(TARGETS)
    before = build_of(options, options.before, options.before_library)
    now = build_of(options, options.path_of('binary'), options.library)
    yield f'Before: {before.server} with {before.library}\nNow: {now.server} with {now.library}'
    yield Table(('Shared memory', 'Bare rings, µs', 'Rounds', 'Before', 'Now', 'Ratio', 'Target'),
                rows())
