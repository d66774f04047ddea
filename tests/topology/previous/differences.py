"""The ordered differences: where this tree is meant to do worse than the last release.

The `step` of each entry is the anchor of its upgrade step, a heading in the newest section of
docs/upgrading.md. A release empties the list."""

import collections
from collections.abc import Iterable
from typing import Any

# `record` is this tree's, and `releases` are the records of the release.
Case = collections.namedtuple('Case', 'story finding record releases')
# `applies` is a function of a Case, and `seed` is a story in which the difference occurs.
Difference = collections.namedtuple('Difference', 'step seed verdict applies')
# These two figures take the place of the release's own totals, with the usual margins.
# `percent` is the share of the jobs with a permitted member that this tree loses.
LostJobs = collections.namedtuple('LostJobs', 'step percent')
# `percent` is what this tree admits, relative to the release.
Capacity = collections.namedtuple('Capacity', 'step policy load percent')

Entry = Difference | LostJobs | Capacity


def asks_each_region_once(case: Case) -> bool:
    """The gateways carry only jobs that some member refuses, and none of them twice for a group.
    The release gave such a job up before it had reached a gateway."""
    flow = case.record['flows'][case.finding.flow]
    refusing = {each['group'] for each in flow['receivers'].values() if not each['is_permitted']}
    steps = [(number, target, group) for number, kind, _, target, _, groups in flow['hops']
             if kind == 'gateway' for group in groups or ['']]
    return (case.finding.about == 'the gateways' and len(set(steps)) == len(steps) and
            all(group in refusing - {''} for _, _, group in steps))


ORDERED: list[Entry] = [
    Difference('imports-and-queue-groups-across-links', 8, 'traffic', asks_each_region_once)]


def first_of(kind: type, ordered: Iterable[Entry], **fields: str) -> Any:
    return next((each for each in ordered if isinstance(each, kind) and
                 fields.items() <= each._asdict().items()), None)


def permitting(ordered: Iterable[Entry], case: Case) -> Difference | None:
    return next((each for each in ordered if isinstance(each, Difference) and
                 each.verdict == case.finding.verdict and each.applies(case)), None)


def stale(ordered: Iterable[Entry], used: Iterable[Entry], seeds: range) -> list[Entry]:
    """Returns the entries that a run of these seeds should have needed, but has not. Each run
    measures the capacity, whereas the share of lost jobs depends on the seeds."""
    needed = set(used)
    return [each for each in ordered if each not in needed and (
        isinstance(each, Capacity) or (isinstance(each, Difference) and each.seed in seeds))]
