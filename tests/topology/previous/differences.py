"""The ordered differences: findings that are intended against a certain release.

Each entry has its reason, and permits only the findings whose records show that reason. When a
release is no longer used as a judge, delete its entries."""

import collections
import itertools

from tests.topology.previous import judge

# `record` is this tree's, and `releases` are the records of the release.
Case = collections.namedtuple('Case', 'story finding record releases')
Difference = collections.namedtuple('Difference', 'release verdict applies reason')
LostJobs = collections.namedtuple('LostJobs', 'release percent reason')
Capacity = collections.namedtuple('Capacity', 'release policy load percent reason')

# How often the rescue of one job may use a link. The route protocol sets the limits of routes and
# leaf connections: 15 passes, and 7 marks that a job collects between two spokes which refuse it.
CROSSINGS_MAX = {'gateway': 2, 'leaf': 8, 'route': 16}


def flow_of(case, record=None):
    return (record or case.record)['flows'][case.finding.flow]


def hops_of(flow):
    return list(itertools.starmap(judge.Hop, flow['hops']))


def paths(flow, group):
    """The hops that each job has taken for this group, by its number."""
    found = collections.defaultdict(list)
    for hop in hops_of(flow):
        if group in hop.groups:
            found[hop.number].append(hop)
    return found


def paths_of_lost_jobs(case):
    taken = paths(flow_of(case), case.finding.about)
    return [taken[number] for number in judge.missing(flow_of(case), case.finding.about)]


def paths_with_release(case):
    return [path for each in case.releases
            for path in paths(flow_of(case, each), case.finding.about).values()]


def needs_rescue(flow, group):
    return not all(each['stays'] and judge.is_eligible(each)
                   for each in judge.audiences(flow)[group])


def slow_line_of(case):
    return next((each for each in case.story['lines'] if 'rate' in each), None)


def floods_slow_line(case):
    line = slow_line_of(case)
    ways = {(hop.kind, hop.source, hop.target) for flow in case.record['flows'].values()
            if flow['is_bulk'] for hop in hops_of(flow) if hop.groups}
    return line and (line['kind'], line['from'], line['to']) in ways


def is_traffic_of_rescues(case):
    flow = flow_of(case)
    hops = [each for each in hops_of(flow) if judge.link_of(each) == case.finding.about]
    rescued = {name for name in judge.audiences(flow) if needs_rescue(flow, name)}
    others = flow | {'hops': [each for each in hops if rescued.isdisjoint(each.groups)]}
    crossings = collections.Counter((hop.number, name) for hop in hops for name in hop.groups)
    return (not any(judge.traffic(others, [flow_of(case, each) for each in case.releases])) and
            max(crossings.values()) <= CROSSINGS_MAX[hops[0].kind])


def waits_behind_rescues(case):
    if case.finding.about != 'a reading' or not floods_slow_line(case):
        return False
    publishers_wait_at = case.story['options']['max_pending'] * 3 / 4
    return case.record['seconds']['a reading'] < publishers_wait_at / slow_line_of(case)['rate']


def is_held_move(case):
    return case.finding.about.startswith('the call "move"')


def is_first_use(case):
    call = case.finding.about
    return call.startswith('the first publish at the lone') and case.record['seconds'][call] < 2


def was_leaked(case):
    """No more jobs are lost than members beyond the publisher's reach have taken formerly."""
    def leaked(record):
        members = judge.audiences(flow_of(case, record))[case.finding.about]
        return sum(len(each['got']) for each in members if not each['is_reached'])

    most = max(map(leaked, case.releases))
    return len(judge.missing(flow_of(case), case.finding.about)) <= most


def would_return_on_another_connection(case):
    """Each lost job has entered a site from which the release has returned jobs that had crossed
    another link meanwhile, or has returned them on another connection."""
    def cluster(site):
        return case.story['sites'][site]['cluster']

    entries = {
        (come.source, come.target) for path in paths_with_release(case)
        for (at, come), (later, back) in itertools.combinations(enumerate(path), 2)
        if come.kind == back.kind == 'leaf' and back.source == come.target and
        cluster(back.target) == cluster(come.source) and
        (later > at + 1 or back.connection != come.connection)}
    return all(any((hop.source, hop.target) in entries for hop in path)
               for path in paths_of_lost_jobs(case))


def returns(path):
    """The hops that take the job back through the leaf connection that has just brought it."""
    return [back for come, back in itertools.pairwise(path)
            if come.kind == back.kind == 'leaf' and come.connection == back.connection]


def enters_reexporting_account(story, hop):
    """Account B imports the jobs, and exports them too where there is an account C."""
    ends = [(spoke, each) for spoke in (hop.source, hop.target)
            for each in story['sites'][spoke]['remotes'] if each['hub'] in (hop.source, hop.target)]
    return 'C' in story['sites'][hop.target]['accounts'] and any(
        each['local' if spoke == hop.target else 'account'] == 'B' for spoke, each in ends)


def has_lookalike_links(story, name):
    """Whether the site has two hubs, or two leaf connections from one cluster name."""
    below = [site['cluster'] for site in story['sites'].values() for each in site['remotes']
             if each['hub'] == name for _ in each['dials']]
    return len(story['sites'][name]['remotes']) > 1 or len(set(below)) < len(below)


def has_unknown_origin(case):
    """Each lost job has returned, and has ended where several origins are possible."""
    return all((back := returns(path)) and (enters_reexporting_account(case.story, back[-1]) or
                                            has_lookalike_links(case.story, path[-1].target))
               for path in paths_of_lost_jobs(case))


def last_resorts(path):
    """A gateway is a first choice only for a job that has come straight through leaf nodes."""
    return sum(bool(returns(path[:at])) or any(each.kind != 'leaf' for each in path[:at])
               for at, hop in enumerate(path) if hop.kind == 'gateway')


def would_take_second_last_resort(case):
    return (all(last_resorts(path) == 1 for path in paths_of_lost_jobs(case)) and
            any(last_resorts(path) > 1 for path in paths_with_release(case)))


def would_take_lagging_link(case):
    """The lost jobs have come to the beginning of the slow line, which the flood has filled."""
    return flow_of(case)['is_bulk'] and floods_slow_line(case) and all(
        path and path[-1].target == slow_line_of(case)['from'] for path in paths_of_lost_jobs(case))


def is_traffic_of_prompt_watcher(case):
    flow = flow_of(case)
    numbers = [each.number for each in hops_of(flow) if judge.link_of(each) == case.finding.about]
    return (any(name.startswith('the call "watcher"') for name in flow['receivers']) and
            len(set(numbers)) == len(numbers))


DIFFERENCES = (
    Difference('c0c02337', 'traffic', is_traffic_of_rescues,
               'A job whose member has left or refuses it crosses further links to find another.'),
    Difference('c0c02337', 'slow call', waits_behind_rescues,
               'Rescued jobs share a slow link with other messages, until it has a backlog.'),
    Difference('c0c02337', 'slow call', is_held_move,
               'A request for a durable push consumer waits until the engine has the UNSUB before '
               'it, or else the engine would refuse it.'),
    Difference('c0c02337', 'slow call', is_first_use,
               'The engine of a lone server waits for the first use of a stream, which takes about '
               'a second, so that a mere connection cannot make it depose a leader.'),
    Difference('42fc78bd', 'loss', was_leaked,
               'A returned job reaches no member that the original could not reach.'),
    Difference('42fc78bd', 'loss', would_return_on_another_connection,
               'A job returns only on the leaf connection that has just brought it, so not after '
               'it has crossed a route.'),
    Difference('42fc78bd', 'loss', has_unknown_origin,
               'A returned job does not name its origin, so it stops where the original may have '
               'had to stop: at a second hub, at sites of one name, or at a second import.'),
    Difference('42fc78bd', 'loss', would_take_second_last_resort,
               'A job takes at most one last-resort step onto a gateway, or it could circle.'),
    Difference('42fc78bd', 'loss', would_take_lagging_link,
               'A job takes no last-resort step onto a link that lags.'),
    Difference('74c2d7dc', 'traffic', is_traffic_of_prompt_watcher,
               'A new consumer gets each stored message at once. With the release, its SUB waits '
               'behind the bulk load until the story has ended.'),
)


def reason_for(commit, case):
    """Returns None if the finding is not intended against that release."""
    return next((each.reason for each in DIFFERENCES if commit.startswith(each.release) and
                 each.verdict == case.finding.verdict and each.applies(case)), None)


SHARED_VALUES = 'A subscription with an interval has a reader in a shared table of values.'

# These figures take the place of the release's own totals, with the usual margins.
# `percent` is the share of the jobs with a permitted member that this tree loses.
LOST_JOBS = (
    LostJobs('42fc78bd', 1.3, 'The search for a member of a queue group ends sooner, so that no '
                              'job leaks or circles.'),
)
# `percent` is what this tree admits, relative to the release. The first matching entry applies, and
# the policy None matches all.
CAPACITIES = (
    Capacity('42fc78bd', 'interval', 'distinct subjects', 60, SHARED_VALUES),
    Capacity('42fc78bd', 'interval', 'subscriptions in watchlists', 47, SHARED_VALUES),
    Capacity('42fc78bd', 'interval', 'subjects of 1 KB', 81, SHARED_VALUES),
    Capacity('42fc78bd', None, 'subjects of 1 KB', 88,
             'jemalloc, which returns free pages, rounds large objects up further than glibc.'),
)


def known_loss(commit):
    return next((each for each in LOST_JOBS if commit.startswith(each.release)), None)


def known_capacity(commit, policy, load):
    return next((each for each in CAPACITIES if commit.startswith(each.release) and
                 each.policy in (None, policy) and each.load == load), None)
