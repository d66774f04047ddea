"""Judges the figures of a whole run: the lost queue messages, and the capacity of each policy."""

import collections

from tests.topology.previous import judge
from tests.topology.previous.differences import known_capacity, known_loss

LOST_FACTOR, LOST_MARGIN = 1.5, 20
CAPACITY_PERCENT_MIN = 90

Result = collections.namedtuple('Result', 'has_passed text')


def compare_lost_jobs(commit, pairs):
    """`pairs` has a complete record of the release and one of this tree for each story."""
    before = sum(judge.lost_jobs(release, release)[0] for release, _ in pairs)
    lost, servable = map(sum, zip(*(judge.lost_jobs(record, release) for release, record in pairs)))
    text = (f'of {servable:,} jobs that had a permitted member, this tree has lost {lost:,} and '
            f'the release {before:,}')
    if lost > LOST_FACTOR * before + LOST_MARGIN and (known := known_loss(commit)):
        before = servable * known.percent / 100
        text += f'\n    ordered, {known.percent} % or {before:,.0f} jobs: {known.reason}'
    return Result(lost <= LOST_FACTOR * before + LOST_MARGIN, text)


def compare_capacity(commit, policy, release, record):
    """Yields a result for each load. The records are those of the module `capacity`."""
    if 'error' in record or 'refusal' in record:
        yield Result(False, f'{policy}: this tree: {record.get("error") or record["refusal"]}')
    elif 'error' in release:
        yield Result(False, f'{policy}: the release: {release["error"]}')
    elif 'refusal' in release:
        yield Result(True, f'{policy}: not compared, because the release refuses this policy')
    else:
        for load, before in release['admitted'].items():
            count = record['admitted'][load]
            percent, expected = 100 * count / before, 100
            text = f'{policy}, {load}: {count:,} are admitted, {percent:.0f} % of {before:,}'
            if percent < CAPACITY_PERCENT_MIN and (known := known_capacity(commit, policy, load)):
                expected = known.percent
                text += f'\n    ordered, {known.percent} %: {known.reason}'
            yield Result(100 * percent >= CAPACITY_PERCENT_MIN * expected, text)
