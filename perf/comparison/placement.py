"""The round trip of a cache line between the server's core and the generator's.

A hypervisor moves virtual CPUs during a comparison. If two of them stop sharing a cache, this time
grows severalfold, and the cost of a message can double.
"""

import statistics
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TypeVar

from common import rounds
from common.options import Options
from common.processes import Report
from comparison.workloads import Results

KEY = 'core_round_trips_us'  # of a report: the times before and after its run
SIMILAR_RATIO_MAX = 2

Item = TypeVar('Item')


def describe(results: Results) -> str:
    times = [time for reports in results.values() for report in reports
             for time in report.get(KEY, [])]
    if not times:
        return 'The round trip between the two cores was not measured.'
    return (f'Round trip between the two cores: {statistics.median(times):.2f} µs '
            f'({min(times):.2f} to {max(times):.2f}).')


def runs_at(reports: list[Report], shortest: float) -> list[Report]:
    """Returns the runs that began and ended with a time from `shortest` to twice that."""
    return [report for report in reports if report.get(KEY)
            and all(shortest <= time <= SIMILAR_RATIO_MAX * shortest for time in report[KEY])]


def comparable(before: list[Report], after: list[Report],
               runs_min: int) -> tuple[list[Report], list[Report]]:
    """Returns the most runs of both builds with a similar time, or all if those are too few."""
    times = sorted(time for report in before + after for time in report.get(KEY, []))
    choices = [(runs_at(before, time), runs_at(after, time)) for time in times]
    return max((pair for pair in choices if min(map(len, pair)) >= runs_min),
               key=lambda pair: sum(map(len, pair)), default=(before, after))


def is_similar(times: Sequence[float]) -> bool:
    """A time of 0 means that the machine was too busy for any sample."""
    return 0 < max(times) <= SIMILAR_RATIO_MAX * min(times)


def groups(items: Iterable[Item], times_of: Callable[[Item], Sequence[float]]) -> list[list[Item]]:
    """Returns the items of each placement, the nearest first. An item whose own times differ
    belongs to none."""
    found: list[list[Item]] = []
    for item in sorted(items, key=lambda each: min(times_of(each))):
        if found and is_similar([*times_of(found[-1][0]), *times_of(item)]):
            found[-1].append(item)
        elif is_similar(times_of(item)):
            found.append([item])
    return found


def alternate(options: Options, subjects: Mapping[str, Item],
              measure: Callable[[Item], Report]) -> dict[str, list[Report]]:
    """As rounds.alternate(), but all runs that it returns had the same placement. It repeats the
    others, up to once for each round. If that is not enough, it reports a disturbance and returns
    all runs."""
    def at_usual_placement() -> dict[str, list[Report]]:
        every = [(name, report) for name, reports in results.items() for report in reports]
        found = groups(every, lambda run: list(run[1][KEY]))
        usual = max(found, key=len) if found else []
        return {name: [report for owner, report in usual if owner == name] for name in subjects}

    def lacking() -> list[str]:
        return [name for name, runs in at_usual_placement().items() if len(runs) < options.rounds]

    results = rounds.alternate(options.rounds, subjects, measure)
    for _ in range(0 if options.brief else options.rounds):
        for name in lacking():
            results[name].append(measure(subjects[name]))
    if not lacking():
        return at_usual_placement()
    times = [time for reports in results.values() for report in reports for time in report[KEY]]
    options.report_disturbance(
        f'the round trip between the cores varied from {min(times):.2f} to {max(times):.2f} µs, '
        f'and these have too few runs with the usual one: {"; ".join(lacking())}')
    return results
