"""Turns the figures of the rows into ratios, and those into tables."""

import dataclasses
import math
import statistics
from collections.abc import Iterable, Sequence

from common import go_threads, rounds, tables
from common.tables import Table, digits, number
from features.trial import Row
from features.turns import Figures

UNKNOWN = 'n/a'
GROWTH_MAX = 2  # of the cost of an operation; caches and noise explain less


def best_of(peers: Iterable[Figures]) -> Figures:
    return Figures(*map(go_threads.better, zip(*peers)))


def highest(values: Iterable[float]) -> float:
    return go_threads.better(values, more_is_better=True)


def cell(value: float) -> str:
    return UNKNOWN if math.isnan(value) else digits(value)


def duration(seconds: float) -> str:
    unit, factor = (('ns', 1e9) if seconds < 1e-6 else ('µs', 1e6) if seconds < 1e-3
                    else ('ms', 1e3))
    return UNKNOWN if math.isnan(seconds) else number(seconds * factor, unit)


def memory(row: Row, size: float) -> str:
    if math.isnan(size):
        return UNKNOWN
    return number(size, 'B each') if row.holds else number(size / (1 << 20), 'MiB')


def title(row: Row) -> str:
    return f'{row.name} (nats-server: {row.instead})' if row.instead else row.name


def by_workers(label: str, workers: Sequence[int]) -> list[str]:
    return [f'{label}, {count} worker{"s" if count > 1 else ""}' for count in workers]


@dataclasses.dataclass(frozen=True)
class Comparison:
    """The lists have an element for each number of workers."""

    row: Row
    peer: Figures
    ours: list[Figures]
    before: list[Figures]  # empty without --before

    @property
    def cpu_ratios(self) -> list[float]:
        return [rounds.ratio(each.cpu_seconds, self.peer.cpu_seconds) for each in self.ours]

    @property
    def memory_ratios(self) -> list[float]:
        return [rounds.ratio(each.memory_bytes, self.peer.memory_bytes) for each in self.ours]

    @property
    def worst(self) -> float:
        """A row without a figure must not pass for a good one."""
        return max(math.inf if math.isnan(each) else each for each in self.cpu_ratios)

    @property
    def meets_goal(self) -> bool:
        return self.worst <= self.row.goal

    @staticmethod
    def header(workers: Sequence[int], has_before: bool) -> list[str]:
        return ['Operation', *by_workers('CPU', workers), 'Goal', "nats-server's CPU",
                *by_workers('Memory', workers), "nats-server's memory",
                *(by_workers('CPU over before', workers) + by_workers('Memory over before', workers)
                  if has_before else [])]

    def cells(self) -> tables.Row:
        changes = [cell(rounds.ratio(own[figure], earlier[figure]))
                   for figure in (0, 1) for own, earlier in zip(self.ours, self.before)]
        return (title(self.row), *map(cell, self.cpu_ratios),
                f'{self.row.goal:g}: {"met" if self.meets_goal else "MISSED"}',
                duration(self.peer.cpu_seconds), *map(cell, self.memory_ratios),
                memory(self.row, self.peer.memory_bytes), *changes)


def worst_first(results: Iterable[Comparison]) -> list[Comparison]:
    """The order is that of the distance from the goal."""
    return sorted(results, key=lambda each: -each.worst / each.row.goal)


def summary(results: Sequence[Comparison], workers: Sequence[int]) -> Table:
    """A row's area is the part of its name in front of the colon."""
    def medians(ratios: Iterable[list[float]]) -> str:
        known = ([each for each in column if not math.isnan(each)] for column in zip(*ratios))
        return ' / '.join(cell(statistics.median(each or [math.nan])) for each in known)

    def counts(own: Sequence[Comparison], limit: float | None) -> str:
        return ' / '.join(str(sum(each.cpu_ratios[index] <= (limit or each.row.goal)
                                  for each in own)) for index in range(len(workers)))

    areas: dict[str, Sequence[Comparison]] = {}
    for each in results:
        area = each.row.name.partition(':')[0]
        areas[area] = [*areas.get(area, []), each]
    return Table((f'Area, with {" / ".join(map(str, workers))} workers', 'Rows',
                  'At most nats-server', 'Goal met', 'Median CPU', 'Median memory'),
                 [(area, len(own), counts(own, 1), counts(own, None),
                   medians(each.cpu_ratios for each in own),
                   medians(each.memory_ratios for each in own))
                  for area, own in (areas | {'all': results}).items()])


def losses(results: Iterable[Comparison], workers: Sequence[int], ratio_min: float) -> Table:
    lost = sorted((each for each in results if each.worst > ratio_min), key=lambda one: -one.worst)
    return Table(('Operation', *by_workers('CPU', workers), "nats-server's CPU"),
                 [(title(each.row), *map(cell, each.cpu_ratios), duration(each.peer.cpu_seconds))
                  for each in lost])


@dataclasses.dataclass(frozen=True)
class Growth:
    row: Row
    base: Figures
    larger: Figures
    more_workers: Figures

    HEADER = ('Operation', 'CPU, larger', 'CPU, more workers', 'Memory, larger',
              'Memory, more workers', 'CPU at first', f'At most {GROWTH_MAX}')

    @property
    def factors(self) -> list[float]:
        """The memory of whole servers has no job to compare it with."""
        return [rounds.ratio(each[figure], self.base[figure]) if figure == 0 or self.row.holds
                else math.nan for figure in (0, 1) for each in (self.larger, self.more_workers)]

    @property
    def worst(self) -> float:
        return highest(self.factors)

    @property
    def meets_goal(self) -> bool:
        return self.worst <= GROWTH_MAX

    def cells(self) -> tables.Row:
        return (self.row.name, *map(cell, self.factors), duration(self.base.cpu_seconds),
                'met' if self.meets_goal else 'MISSED')
