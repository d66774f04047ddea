"""Judges the figures of a whole run: the lost queue messages, and the capacity of each policy."""

import collections

from tests.topology.previous import judge
from tests.topology.previous.differences import Capacity, LostJobs, first_of

LOST_FACTOR, LOST_MARGIN = 1.5, 20
CAPACITY_PERCENT_MIN = 90

# `entry` is the ordered difference that has taken the place of the release's figure.
Result = collections.namedtuple('Result', 'has_passed text entry', defaults=[None])


def compare_lost_jobs(ordered, pairs):
    """`pairs` has a complete record of the release and one of this tree for each story."""
    before = sum(judge.lost_jobs(release, release)[0] for release, _ in pairs)
    lost, servable = map(sum, zip(*(judge.lost_jobs(record, release) for release, record in pairs)))
    text = (f'of {servable:,} jobs that had a permitted member, this tree has lost {lost:,} and '
            f'the release {before:,}')
    known = first_of(LostJobs, ordered) if lost > LOST_FACTOR * before + LOST_MARGIN else None
    if known:
        before = servable * known.percent / 100
        text += f'\n    ordered, {known.percent} % or {before:,.0f} jobs: #{known.step}'
    return Result(lost <= LOST_FACTOR * before + LOST_MARGIN, text, known)


def compare_capacity(ordered, policy, release, record):
    """Yields a result for each load. The records are those of the module `capacity`."""
    if 'error' in record:
        yield Result(False, f'{policy}: this tree: {record["error"]}')
    elif 'error' in release:
        yield Result(False, f'{policy}: the release: {release["error"]}')
    else:
        for load, before in release['admitted'].items():
            count = record['admitted'][load]
            percent, expected, known = 100 * count / before, 100, None
            text = f'{policy}, {load}: {count:,} are admitted, {percent:.0f} % of {before:,}'
            if percent < CAPACITY_PERCENT_MIN and (
                    known := first_of(Capacity, ordered, policy=policy, load=load)):
                expected = known.percent
                text += f'\n    ordered, {known.percent} %: #{known.step}'
            yield Result(100 * percent >= CAPACITY_PERCENT_MIN * expected, text, known)
