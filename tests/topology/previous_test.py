#!/usr/bin/env python3
"""The judge of `tools/soak previous`: its verdicts, repetitions and ordered differences."""

import itertools
import json
import random
import subprocess

from tests.harness import WIREBIRD, Server, expect, folder, main, newest, retry
from tests.released import breaks
from tests.topology.previous import __main__ as command
from tests.topology.previous import capacity, judge, network, story as stories, totals, trial
from tests.topology.previous.differences import ORDERED, Capacity, Difference, LostJobs, stale
from tests.topology.previous.stage import receiver

SENT = 20
ALL = range(SENT)
UP, DOWN = ('leaf', 'spoke', 'hub', 'one'), ('leaf', 'hub', 'spoke', 'one')
ROUTE = 'route', 'hub', 'hub', ''
WEST, EAST = ('gateway', 'east', 'west', ''), ('gateway', 'west', 'east', '')


def member(got=(), **how):
    return receiver(got, 'q0', **how)


def record(*receivers, path=(), groups=('q0',), is_bulk=False, seconds=None, closed=()):
    """One flow, whose messages all take the same path."""
    flow = {'sent': SENT, 'is_bulk': is_bulk,
            'receivers': {f'r{index}': each for index, each in enumerate(receivers)},
            'hops': [[number, *hop, list(groups)] for number in ALL for hop in path]}
    return {'flows': {'f1': flow}, 'seconds': seconds or {}, 'closed': list(closed)}


def verdicts(ours, *releases, ordered=()):
    return [verdict for verdict, _, _ in trial.sort_out({}, ordered, ours, releases)[0]]


def test_a_message_for_a_client_that_cannot_get_it_is_a_leak():
    for how in {'is_reached': False}, {'is_permitted': False}:
        expect(verdicts(record(member([3], **how)), record(member(**how))), ['leak'])
        expect(verdicts(record(member([3], **how)), record(member([7], **how))), [])
    expect(verdicts(record(receiver([3])), record(receiver(is_reached=False))), ['leak'])
    expect(verdicts(record(member(), member(ALL)), record(member(ALL), member())), [])


def test_only_what_the_release_always_delivers_can_be_lost():
    for make in receiver, member:
        whole, partial = record(make(ALL)), record(make(ALL[1:]))
        expect(verdicts(partial, whole, whole), ['loss'])
        expect(verdicts(partial, whole, partial), [])
        expect(verdicts(record(make([*ALL, 0])), whole), ['duplicate'])
        expect(verdicts(whole, record(make(ALL) | {'answered': list(ALL)})), ['lost answer'])
    expect(verdicts(record(member(ALL), member([0])), record(member(ALL), member())), ['duplicate'])


def test_where_the_release_loses_too_a_loss_needs_twice_as_many_and_a_quarter_of_the_flow():
    def losing(count):
        return record(member(ALL[count:]))

    def unanswered(count):
        return record(member(ALL) | {'answered': list(ALL[count:])})

    for make, verdict in (losing, 'loss'), (unanswered, 'lost answer'):
        expect(verdicts(make(7), make(1)), [])
        expect(verdicts(make(8), make(1)), [verdict])
        expect(verdicts(make(11), make(1), make(3), make(0)), [])
        expect(verdicts(make(12), make(1), make(3), make(0)), [verdict])
    expect(outcome([losing(1)], [losing(SENT)]), (['loss'], [], 6, 4))
    expect(outcome([losing(1)], [losing(SENT), losing(SENT), losing(2)]), ([], ['loss'], 3, 3))


def test_links_that_close_or_carry_over_twice_the_messages_fail():
    expect(verdicts(record(closed=['leaf a-b']), record(closed=['leaf a-c'])), ['closed link'])
    expect(verdicts(record(closed=['leaf a-b']), record(closed=['leaf a-b'])), [])
    for there, back in (UP, DOWN), (WEST, EAST), (ROUTE, ROUTE):
        expect(verdicts(record(path=[there, back]), record(path=[there])), [])
        expect(verdicts(record(path=[there, back, there]), record(path=[there])), ['traffic'])
    expect(verdicts(record(path=[UP]), record(path=[WEST])), ['traffic'])
    expect(verdicts(record(path=[UP]), record(closed=['leaf spoke-hub'])), [])


def test_a_call_fails_only_if_it_takes_many_times_as_long():
    for ours, theirs, wanted in (1, 0.01, ['slow call']), (0.1, 0.01, []), (3, 1, []):
        expect(verdicts(record(seconds={'call': ours}), record(seconds={'call': theirs})), wanted)


def outcome(releases, ours):
    """The last record of each list is repeated."""
    sides = (itertools.chain(each, itertools.repeat(each[-1])) for each in (releases, ours))
    found = trial.try_story({}, [], *(each.__next__ for each in sides))
    return ([each.verdict for each in found.failures], [each.verdict for each in found.unrepeated],
            len(found.releases), len(found.records))


def test_a_finding_fails_only_if_it_is_repeatable():
    good, bad, broken = record(receiver(ALL)), record(receiver()), {'error': 'no links'}
    expect(outcome([good], [good]), ([], [], 1, 1))
    expect(outcome([good], [bad]), (['loss'], [], 6, 4))
    expect(outcome([good], [bad, bad, bad, good]), ([], ['loss'], 4, 4))
    expect(outcome([good] * 5 + [bad], [bad]), ([], [], 6, 4))
    expect(outcome([broken, good], [broken]), (['error'], [], 6, 4))
    expect(outcome([good], [good | {'error': 'process 7 has crashed'}]), (['crash'], [], 1, 1))


def leaking(*receivers):
    """These ones of two forbidden subscribers get a message."""
    return record(*(receiver([0] * (each in receivers), is_permitted=False) for each in (0, 1)))


def doubling(*receivers):
    """These ones of two subscribers get a message twice."""
    return record(*(receiver([*ALL] + [0] * (each in receivers)) for each in (0, 1)))


def test_a_leak_or_duplicate_fails_if_it_recurs_in_its_flow_and_the_release_has_none():
    for make, verdict in (leaking, 'leak'), (doubling, 'duplicate'):
        good, first, second = make(), make(0), make(1)
        expect(outcome([good], [first, good]), ([], [verdict], 11, 11))
        expect(outcome([good], [first, *9 * [good], first]), ([verdict], [], 11, 11))
        expect(outcome([good], [first, good, second, good]), (2 * [verdict], [], 11, 11))
        expect(outcome([*10 * [good], first], [first]), ([], [], 11, 10))
        # Where the release has one for another receiver, all four plays must show it.
        expect(outcome([second], [first, first, good]), ([], [verdict], 3, 3))
        expect(outcome([second], [first]), ([verdict], [], 6, 4))


def test_a_duplicate_that_only_a_repetition_shows_is_pursued_too():
    lossy = record(receiver(), receiver(ALL))
    expect(outcome([doubling()], [lossy, doubling(1), doubling(), doubling(1), doubling()]),
           (['duplicate'], ['loss'], 11, 11))


def test_a_leak_in_all_plays_in_three_quarters_in_half_or_in_a_quarter_fails():
    for pattern in 'x', 'xxx-', 'x-xx', 'x-', 'x--x', 'x---':
        plays = [leaking(0) if each == 'x' else leaking() for each in 11 * pattern]
        expect(outcome([leaking()], plays), (['leak'], [], 11, 11))


def test_each_ordered_difference_has_an_upgrade_step():
    steps = breaks.upgrade_steps(breaks.PAGE.read_text())
    expect([each for each in ORDERED if each.step not in steps], [])


def test_an_ordered_difference_permits_only_its_own_verdict_and_case():
    ordered = [Difference('step', 1, 'slow call', lambda case: case.finding.about == 'a')]
    release = record(seconds={'a': 0.01, 'b': 0.01})
    for ours, wanted in ((record(seconds={'a': 5}), []), (record(seconds={'b': 5}), ['slow call']),
                         (record(closed=['a']), ['closed link'])):
        expect(verdicts(ours, release, ordered=ordered), wanted)


def test_only_a_bounded_search_for_a_refused_job_may_add_traffic():
    refusing = member(is_permitted=False)
    for asked, path, wanted in ((refusing, [EAST], []), (refusing, [EAST, EAST], ['traffic']),
                                (refusing, [UP, DOWN, UP], []),
                                (refusing, [UP, DOWN, UP, DOWN, UP], ['traffic']),
                                (member(), [EAST], ['traffic'])):
        expect(verdicts(record(asked, path=path), record(asked), ordered=ORDERED), wanted)


def test_an_ordered_difference_is_stale_if_its_story_or_load_does_not_need_it():
    ordered = [Difference('step', 7, 'loss', bool), Capacity('step', 'interval', 'clients', 50)]
    expect(stale(ordered, ordered, range(1, 9)), [])
    expect(stale(ordered, [], range(1, 9)), ordered)
    expect(stale(ordered, [], range(1, 7)), ordered[1:])


def test_only_jobs_with_a_permitted_member_count_as_lost():
    expect(judge.lost_jobs(record(member(ALL[3:])), record(member())), (3, SENT))
    for unfit in member(stays=False), member(is_permitted=False), member(is_reached=False):
        expect(judge.lost_jobs(record(unfit), record(unfit)), (0, 0))


def test_a_run_may_lose_one_and_a_half_times_the_jobs_of_the_release_and_twenty_more():
    def passes(ours, theirs, ordered=(), stories=500):
        def records(lost):
            return [record(member(ALL[max(0, lost - SENT * each):])) for each in range(stories)]
        return totals.compare_lost_jobs(ordered, [*zip(records(theirs), records(ours))]).has_passed

    expect([passes(20, 0), passes(21, 0), passes(170, 100), passes(171, 100)], 2 * [True, False])
    known = [LostJobs('step', 2)]  # 200 of the 10,000 jobs
    expect([passes(320, 0, known), passes(321, 0, known)], [True, False])


def test_the_capacity_may_not_fall_below_nine_tenths_of_the_release_or_of_a_known_figure():
    def passes(count, ordered=(), policy='disconnect', load='clients'):
        [result] = totals.compare_capacity(ordered, policy, {'admitted': {load: 1000}},
                                           {'admitted': {load: count}})
        return result.has_passed

    expect([passes(2000), passes(900), passes(899)], [True, True, False])
    known = [Capacity('step', 'interval', 'clients', 60)]
    expect([passes(540, known, 'interval'), passes(539, known, 'interval'), passes(540, known),
            passes(540, known, 'interval', 'distinct subjects')], [True, False, False, False])
    counted, broken = {'admitted': {'clients': 1}}, {'error': 'x'}
    for release, ours in (counted, broken), (broken, counted):
        expect([each.has_passed for each in totals.compare_capacity([], 'p', release, ours)],
               [False])


def test_the_server_accepts_the_files_of_each_theme():
    drawn = {each['theme']: each for each in map(stories.draw, range(1, 9))}
    expect(len(drawn), len(set(stories.THEMES)))
    for story in drawn.values():
        expect(stories.draw(story['seed']), story)
        command.write_files(story, written := folder())
        subprocess.run([WIREBIRD, '-t', '-c', 'n0.conf', '--jetstream_engine', newest()],
                       cwd=written, check=True, capture_output=True)


def test_the_server_accepts_the_file_of_each_policy():
    for policy in capacity.POLICIES:
        (file := folder() / 'server.conf').write_text(capacity.configuration(policy))
        subprocess.run([WIREBIRD, '-t', '-c', file], check=True, capture_output=True)


def test_the_capacity_counts_what_the_server_has_admitted_until_it_refuses():
    def admitted(limit, count):
        server = Server(config=json.dumps(json.loads(capacity.configuration('interval')) | limit))
        return capacity.admitted(server, lambda client: capacity.distinct_subjects(client, count))

    expect(admitted({'max_connections': 3}, 5), 15)
    expect(admitted({'max_subscriptions': 4}, 5), 4)


def short_story(rule, has_reply=False):
    """A spoke publishes to a subscriber and a queue group at its hub."""
    net = network.Network(random.Random(1))
    hub = net.add_site('region', 1)
    net.add_remote(net.add_site('spoke', 1), hub, denies=True)
    net.delay(*next(net.links()))
    subscribers = [stories.subscriber(net, 'n0.A', group=each) for each in ('', 'q0')]
    flows = {'f1': stories.flow('n1.A', subscribers, rule=rule, has_reply=has_reply)}
    return {'seed': 0, 'theme': 'short', 'sites': net.sites, 'lines': net.lines, 'options': {},
            'has_visitors': True,
            'acts': [{'act': 'flows', 'steps': 2, 'pause': 0, 'flows': flows, 'restart': []}]}


def test_a_program_passes_against_itself_and_fails_without_a_deny_rule():
    run = command.Run(command.read_arguments([WIREBIRD, WIREBIRD, '--results', str(folder())]))
    denied = run.try_story(short_story('unexported'))
    expect(denied.failures, [])

    def judged_without_the_rule():
        (run.folder_of(0) / 'story.json').write_text(json.dumps(short_story('open', True)))
        ours = run.play(0, WIREBIRD, run.folder_of(0) / 'open')
        assert 'error' not in ours, ours
        flow = ours['flows']['f1']
        is_whole = all(sorted(each['answered']) == list(ALL) for each in flow['receivers'].values())
        return is_whole and (flow, verdicts(ours, *denied.releases))

    # A pause of the machine can end a play before all messages have arrived.
    flow, found = retry('a whole play', judged_without_the_rule)
    expect(found, ['leak', 'leak', 'traffic'])
    expect(flow['hops'], [[each, 'leaf', 'spoke1', 'region0', 'n1-n0', ['q0']] for each in ALL])


if __name__ == '__main__':
    main(globals())
