"""Lets servers take turns, so that a machine whose speed drifts treats all of them alike."""

import dataclasses
import math
import statistics
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TypeVar

from common import go_threads
from common.options import BEFORE, NATS_SERVER, WIREBIRD, Options
from common.processes import Failure
from common.tables import Row, Table, number

Key = TypeVar('Key')
Subject = TypeVar('Subject')
Result = TypeVar('Result')

# Time and memory may be this much greater than with the last release as --before.
BEFORE_RATIO_MAX = 1.1


@dataclasses.dataclass(frozen=True)
class Metric:
    """A row of side_by_side(). Its targets limit Wirebird's ratio to another column: from below if
    more is better, and otherwise from above. That also chooses nats-server's better figure."""

    label: str
    unit: str = ''
    peer_target: float | None = None
    before_target: float | None = None
    more_is_better: bool = False
    limit: float | None = None  # for Wirebird's own figure


Figures = dict[Metric, float]


def alternate(rounds: int, subjects: Mapping[Key, Subject],
              measure: Callable[[Subject], Result]) -> dict[Key, list[Result]]:
    """Measures each subject once in each round. Every other round has the reverse order."""
    results: dict[Key, list[Result]] = {key: [] for key in subjects}
    for index in range(rounds):
        for key in list(subjects)[::-1 if index % 2 else 1]:
            results[key].append(measure(subjects[key]))
    return results


def alternate_columns(rounds: int, columns: Mapping[str, Subject],
                      measure: Callable[[Subject], Result]) -> dict[str, list[Result]]:
    """As alternate(), but nats-server's column is measured with one Go thread and with two."""
    def measure_column(name: str) -> Result:
        try:
            with go_threads.of_column(name):
                return measure(subjects[name])
        except TimeoutError as error:  # The error of a socket does not name the server.
            raise Failure(f'{name}: {error}') from error

    subjects = go_threads.with_second_peer(columns)
    return alternate(rounds, {name: name for name in subjects}, measure_column)


def median(values: Iterable[float]) -> float:
    """One refused percentile refuses the median. Slow rounds have the fewest samples, so leaving
    them out would flatter the result."""
    every = list(values)
    return math.nan if not every or any(map(math.isnan, every)) else statistics.median(every)


def ratio(value: float, other: float) -> float:
    return value / other if other else math.nan


def with_better_peer(medians: Mapping[str, float],
                     more_is_better: bool = False) -> dict[str, float]:
    """Merges nats-server's two columns."""
    peers = [medians[name] for name in go_threads.PEERS if name in medians]
    return ({name: value for name, value in medians.items() if name != go_threads.TWO_THREADS}
            | ({NATS_SERVER: go_threads.better(peers, more_is_better)} if peers else {}))


def rows_of(options: Options, results: Mapping[str, list[Figures]]) -> Iterator[Row]:
    """Yields the medians of each metric, and checks its targets."""
    for metric in results[WIREBIRD][0]:
        medians = with_better_peer({name: median(run[metric] for run in runs) for name, runs
                                    in results.items() if metric in runs[0]}, metric.more_is_better)
        if metric.limit:
            options.check(medians[WIREBIRD] <= metric.limit,
                          f'{metric.label} exceeds {number(metric.limit, metric.unit)}')
        for other, target in (NATS_SERVER, metric.peer_target), (BEFORE, metric.before_target):
            if target and other in medians:
                found = ratio(medians[WIREBIRD], medians[other])
                options.check(found >= target if metric.more_is_better else found <= target,
                              f'{metric.label}: {found:.2f} times {other}, instead of {target}')
        yield metric.label, *(number(medians[name], metric.unit) if name in medians else ''
                              for name in results if name != go_threads.TWO_THREADS)


def side_by_side(options: Options, parts: Iterable[Callable[[Options, str], Figures]],
                 with_peer: bool = True) -> Table:
    """Runs each part with each server program, and returns a table with a column for each."""
    def rows() -> Iterator[Row]:
        for part in parts:
            yield from rows_of(options, alternate_columns(options.rounds, programs,
                                                          lambda program: part(options, program)))

    programs = options.servers(with_peer)
    return Table(('Measurement', *programs), rows())
