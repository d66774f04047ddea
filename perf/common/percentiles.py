"""Percentiles. One that has too few samples is NaN, for which tables and plots show no number."""

import collections
import math
import re
from collections.abc import Iterable, Mapping

from common.processes import Report

# With fewer samples above it, a percentile is little more than the maximum of its run.
TAIL_SAMPLES_MIN = 3
# With 20 samples, the true median lies between their quartiles in 95 % of the runs.
SAMPLES_MIN = 20
# A table of the tail is read for its last column, which therefore needs more samples above it.
TAIL_TABLE_SAMPLES_MIN = 20
TAIL_TABLE = {'Median': 0.5, '99th percentile': 0.99, '99.9th percentile': 0.999}

Histogram = Mapping[float, int]


def samples_needed(fraction: float) -> int:
    return max(SAMPLES_MIN, round(TAIL_SAMPLES_MIN / (1 - fraction)))


def samples_needed_for(key: str) -> int:
    """Programs report percentiles under keys such as latency_p999_us. Other keys need no sample."""
    digits = re.search(r'(?:^|_)p(\d+)_us$', key)
    return samples_needed(float('0.' + digits[1])) if digits else 0


def screen(report: Report, samples: int) -> Report:
    """Refuses those of a program's percentiles for which its samples are too few."""
    return {key: value if samples >= samples_needed_for(key) else math.nan
            for key, value in report.items()} | {'samples': samples}


def of_histogram(counts: Histogram, fraction: float) -> float:
    total, seen = sum(counts.values()), 0
    if total >= samples_needed(fraction):
        for value in sorted(counts):
            seen += counts[value]
            if seen >= fraction * total:
                return value
    return math.nan


def of(values: Iterable[float], fraction: float) -> float:
    return of_histogram(collections.Counter(values), fraction)


def merged(reports: Iterable[Report]) -> Histogram:
    """Returns the latencies of all these runs, in µs."""
    counts: collections.Counter[float] = collections.Counter()
    for report in reports:
        for bucket in report['latency_histogram_ns'].split():
            edge_ns, count = map(int, bucket.split(':'))
            counts[edge_ns / 1000] += count
    return counts


def of_tail(counts: Histogram, fraction: float) -> float:
    is_enough = round(sum(counts.values()) * (1 - fraction)) >= TAIL_TABLE_SAMPLES_MIN
    return of_histogram(counts, fraction) if is_enough else math.nan
