"""Judges a comparison with --before: which figures are worse than their own spread explains."""

import dataclasses
import math
from collections.abc import Iterator

from common.processes import Report
from common.rounds import median
from common.tables import TOO_FEW_SAMPLES, Row, Table, digits
from comparison import placement
from comparison.workloads import Results

# Two rounds say too little about the spread.
ROUNDS_MIN = 3
# The smallest change that counts, as a share of the figure. Histograms round latencies, so all
# rounds of a build can have the same value.
RESOLUTION = 0.02
# The kernel counts CPU time in ticks, of which an idle server uses none or one.
CPU_PERCENT_RESOLUTION = 2.0


@dataclasses.dataclass(frozen=True)
class Figure:
    name: str
    key: str
    before: list[float]
    after: list[float]

    def spread(self) -> float:
        """Returns the sum of both builds' distances from the lowest to the highest round."""
        return sum(max(values) - min(values) for values in (self.before, self.after))

    def verdict(self) -> str:
        if not self.before or not self.after:
            return 'NOT MEASURED'
        if min(len(self.before), len(self.after)) < ROUNDS_MIN:
            return 'too few rounds'
        before, after = median(self.before), median(self.after)
        if math.isnan(before):
            return TOO_FEW_SAMPLES
        if math.isnan(after):  # A slower server completes fewer round trips.
            return 'NOT MEASURED'
        least = CPU_PERCENT_RESOLUTION if self.key.endswith('_percent') else RESOLUTION * before
        if abs(after - before) <= max(self.spread(), least):
            return 'same'
        return 'better' if (after > before) == self.key.endswith('_per_second') else 'WORSE'

    def row(self) -> Row:
        cells = [digits(median(values)) if values else '–' for values in (self.before, self.after)]
        is_known = not math.isnan(median(self.before) + median(self.after))
        spread = digits(self.spread()) if is_known else '–'
        return self.name, self.key, *cells, spread, self.verdict()


def values_of(reports: list[Report], key: str) -> list[float]:
    return [report[key] for report in reports if key in report]


def without_faults(reports: list[Report]) -> list[Report]:
    return [report for report in reports if not report['faults']]


def figures(results: Results) -> Iterator[Figure]:
    for (path, server, workload), earlier in results.items():
        if not server.startswith('before'):
            continue
        ours = server.replace('before', 'wirebird', 1)
        before, after = placement.comparable(
            without_faults(earlier), without_faults(results.get((path, ours, workload), [])),
            ROUNDS_MIN)
        for key in workload.keys:
            yield Figure(f'{workload.name}; {ours}; {path}', key, values_of(before, key),
                         values_of(after, key))


def has_passed(results: Results) -> bool:
    verdicts = {figure.verdict() for figure in figures(results)}
    return bool(verdicts) and not verdicts & {'WORSE', 'NOT MEASURED'}


def table(results: Results) -> Table:
    return Table(('Workload', 'Figure', 'Before', 'Now', 'Spread', 'Result'),
                 [figure.row() for figure in figures(results)])
