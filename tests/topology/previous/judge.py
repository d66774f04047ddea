"""Compares the record of one play of this tree with the records of the release."""

import collections
import itertools
import statistics

SLOWER_FACTOR, SLOWER_SECONDS = 4, 0.25

# One crossing of a link between two sites, or of a route within one. `connection` tells the leaf
# connections apart, and `groups` are the queue groups for which the message is sent.
Hop = collections.namedtuple('Hop', 'number kind source target connection groups')
# `flow` is empty for a finding about the whole story. `about` is a receiver, group, link or call.
Finding = collections.namedtuple('Finding', 'verdict flow about text')


def audiences(flow):
    """The receivers that should get each message once: a queue group, or a plain subscription."""
    found = collections.defaultdict(list)
    for name, each in flow['receivers'].items():
        found[each['group'] or name].append(each)
    return found


def numbers(flow, audience, key='got'):
    return [number for each in audiences(flow)[audience] for number in each[key]]


def missing(flow, audience, key='got'):
    return set(range(flow['sent'])) - set(numbers(flow, audience, key))


def is_eligible(receiver):
    return receiver['is_permitted'] and receiver['is_reached']


def strangers(flow, earlier):
    """Chance decides among the members of a group, so any that a plain message reaches may get a
    job. A plain subscriber that such a message reaches gets the flow with the release too."""
    for name, each in flow['receivers'].items():
        before = [one['receivers'][name] for one in earlier]
        if each['got'] and not any(one['got'] or is_eligible(one) for one in before):
            yield 'leak', name, f'{name} gets {len(each["got"])} messages, and cannot get any'


def losses(flow, earlier):
    """Where the release loses messages too, chance decides how many, so there is a margin."""
    for name in audiences(flow):
        lost = missing(flow, name)
        unanswered = missing(flow, name, 'answered') - lost
        for verdict, key, count, things in (
                ('loss', 'got', len(lost), 'messages'),
                ('lost answer', 'answered', len(unanswered), 'answers')):
            worst = max(len(missing(each, name, key)) for each in earlier)
            if count > (2 * worst + flow['sent'] / 4 if worst else 0):
                yield verdict, name, (f'{name}: {count} of {flow["sent"]} {things} are lost, and '
                                      f'at most {worst} with the release')


def surplus(flow, audience):
    return len(got := numbers(flow, audience)) - len(set(got))


def has_leak(flow):
    return any(each['got'] and not is_eligible(each) for each in flow['receivers'].values())


def has_duplicate(flow):
    return any(surplus(flow, name) for name in audiences(flow))


def duplicates(flow, earlier):
    for name in audiences(flow):
        if surplus(flow, name) and not any(surplus(each, name) for each in earlier):
            yield 'duplicate', name, f'{name} gets {surplus(flow, name)} second copies'


def link_of(hop):
    """The round trip chooses among gateways, so they count as one link. So do a site's routes."""
    _, kind, source, target, *_ = hop
    return {'gateway': 'the gateways', 'route': f'the routes of {source}',
            'leaf': f'the leaf connections {"-".join(sorted((source, target)))}'}[kind]


def traffic(flow, earlier):
    """The margin is for random choices among members. Any message may need one route, because it
    is chance at which server of a cluster a gateway ends."""
    before = [collections.Counter(map(link_of, each['hops'])) for each in earlier]
    for link, count in collections.Counter(map(link_of, flow['hops'])).items():
        most = max(each[link] for each in before)
        usual = max(most, flow['sent']) if link.startswith('the routes') else most
        if count > 2 * usual + flow['sent'] // 2:
            yield 'traffic', link, (f'{link} carry {count} messages instead of {most}, '
                                    f'for {flow["sent"]} published')


def findings(record, releases):
    """`releases` has at least one record, and all of them are complete."""
    if 'error' in record and ('flows' not in record or not any('error' in one for one in releases)):
        yield Finding('error', '', '', record['error'])
    # A link that closes drops its backlog, so such a play has too little traffic and delay.
    intact = [each for each in releases if not each['closed']]
    checks = (strangers, releases), (losses, releases), (duplicates, releases), (traffic, intact)
    for (name, flow), (check, plays) in itertools.product(record.get('flows', {}).items(), checks):
        if plays:
            for verdict, about, text in check(flow, [each['flows'][name] for each in plays]):
                yield Finding(verdict, name, about, text)
    for link in sorted(set(record.get('closed', ()))):
        if not any(link in each['closed'] for each in releases):
            yield Finding('closed link', '', link, f'the {link} closes')
    for call, seconds in record.get('seconds', {}).items():
        before = [each['seconds'][call] for each in intact if call in each['seconds']]
        if before and seconds > SLOWER_FACTOR * statistics.median(before) + SLOWER_SECONDS:
            yield Finding('slow call', '', call, f'{call} takes {1000 * seconds:.0f} ms instead of '
                                                 f'{1000 * statistics.median(before):.0f} ms')


def lost_jobs(record, release):
    """Returns how many jobs were lost, and how many had a member that stayed and was eligible with
    the release. Floods are left out, because their numbers would hide all others."""
    lost = servable = 0
    for name, flow in record.get('flows', {}).items():
        for group, members in audiences(release['flows'][name]).items():
            if not flow['is_bulk'] and any(
                    each['group'] and each['stays'] and is_eligible(each) for each in members):
                lost += len(missing(flow, group))
                servable += flow['sent']
    return lost, servable
