"""The ordered differences: where this tree is meant to do worse than the last release.

The `step` of each entry is the anchor of its upgrade step, a heading in the newest section of
docs/upgrading.md. A release empties the list."""

import collections
from collections.abc import Iterable
from typing import Any

from tests.topology.previous.judge import Hop, link_of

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


def is_bounded_search(case: Case) -> bool:
    """The link carries only jobs that some member refuses, which the release gave up earlier. For
    each group, a job enters a region once. It may pass a leaf connection twice in one direction,
    because its first copy has no trail."""
    flow = case.record['flows'][case.finding.flow]
    refusing = {each['group'] for each in flow['receivers'].values() if not each['is_permitted']}
    steps = collections.Counter(
        (hop.number, hop.kind, hop.target, group) for hop in map(Hop._make, flow['hops'])
        if link_of(hop) == case.finding.about for group in hop.groups or [''])
    return all(group in refusing - {''} and count <= {'gateway': 1, 'leaf': 2}.get(kind, 0)
               for (_, kind, _, group), count in steps.items())


ORDERED: list[Entry] = [
    Difference('imports-and-queue-groups-across-links', 15, 'traffic', is_bounded_search)]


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
