"""Plays a story on both sides until its findings are refuted or confirmed."""

import collections

from tests.topology.previous import judge
from tests.topology.previous.differences import Case, permitting

# All four plays of this tree must show a finding, and none of the release's six may contradict it.
# A result that is chance on both sides survives that about once in 1000 times at worst.
PLAYS = {'release': 6, 'tree': 4}
# A leak or a duplicate is a fault even if it is rare, so both sides repeat such a story ten times.
# One recurrence in the same flow confirms it, unless the release shows it in that flow too.
PLAYS_IF_SERIOUS = {'release': 11, 'tree': 11}
SHOWS = {'leak': judge.has_leak, 'duplicate': judge.has_duplicate}
ATTEMPTS_OF_RELEASE = 3  # to reach the end of a story

# `unrepeated` has the findings that the release's plays allow but a later one of this tree lacks.
# `ordered` counts the findings of this tree's first play by the entry that permits them.
Outcome = collections.namedtuple('Outcome', 'failures unrepeated ordered releases records')


class Undecided(Exception):
    """The story cannot be judged."""


def complete_record(play_release):
    for _ in range(ATTEMPTS_OF_RELEASE):
        if 'flows' in (record := play_release()):
            return record
    raise Undecided(f'the release does not reach the end of the story: {record["error"]}')


def sort_out(story, ordered, record, releases):
    """Returns the findings that no ordered difference permits, and the entries for the others."""
    unexplained, used = {}, collections.Counter()
    for finding in judge.findings(record, releases):
        if entry := permitting(ordered, Case(story, finding, record, releases)):
            used[entry] += 1
        else:
            unexplained[finding[:3]] = finding
    return unexplained, used


def is_serious(finding, releases):
    """Whether this is a leak or a duplicate in a flow that has none with the release."""
    shows = SHOWS.get(finding.verdict)
    return bool(shows) and not any(shows(each['flows'][finding.flow]) for each in releases)


def outcome_of(story, ordered, releases, records):
    judged = [sort_out(story, ordered, each, releases) for each in records]
    plays, used = [found for found, _ in judged], judged[0][1]
    suspects = {key: each for found in plays for key, each in found.items()
                if is_serious(each, releases)} | plays[0]

    def is_confirmed(key):
        in_same_flow = sum(any(other[:2] == key[:2] for other in found) for found in plays)
        return (all(key in found for found in plays) or
                (in_same_flow > 1 and is_serious(suspects[key], releases)))

    failures = [each for key, each in suspects.items() if is_confirmed(key)]
    unrepeated = [each for each in suspects.values() if each not in failures]
    return Outcome(failures, unrepeated, used, releases, records)


def next_side(outcome):
    """Returns the side that must repeat the story, or None if the outcome is final."""
    wanted = PLAYS if outcome.failures else {}
    if any(is_serious(each, outcome.releases) for each in outcome.failures + outcome.unrepeated):
        wanted = PLAYS_IF_SERIOUS
    played = {'release': len(outcome.releases), 'tree': len(outcome.records)}
    return min((side for side in wanted if played[side] < wanted[side]),
               key=played.get, default=None)


def try_story(story, ordered, play_release, play_tree):
    """Each function plays the story once, and returns its record."""
    releases, records = [complete_record(play_release)], [play_tree()]
    while True:
        outcome = outcome_of(story, ordered, releases, records)
        # The machine's load causes no crash, so one is enough.
        if 'has crashed' in (error := records[-1].get('error', '')):
            return outcome._replace(failures=[judge.Finding('crash', '', '', error)])
        if (side := next_side(outcome)) is None:
            return outcome
        if side == 'release':
            releases.append(complete_record(play_release))
        else:
            records.append(play_tree())
