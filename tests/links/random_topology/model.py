"""The receivers of a message. They follow from the plan, and not from any server's behaviour."""

import itertools
from typing import NamedTuple


class Due(NamedTuple):
    """What a receiver may expect. The exceptions are the limits that README.md lists."""
    may_be_missing: bool = False
    may_repeat: bool = False
    has_foreign_reply: bool = False  # a stream import keeps the exporter's reply subject
    is_only_for_groups: bool = False
    is_imported_request: bool = False

    def is_answerable(self):
        return not (self.may_be_missing or self.may_repeat or self.has_foreign_reply)

    def allows(self, count):
        return count == 1 or (self.may_repeat if count else self.may_be_missing)


def matches(pattern, subject):
    for wanted, token in itertools.zip_longest(pattern.split('.'), subject.split('.')):
        if wanted == '>' and token is not None:
            return True
        if token is None or wanted not in ('*', token):
            return False
    return True


def neighbours(plan, vertex, account):
    """Yields each vertex behind a leaf connection, and the stem that is denied on the way there."""
    if uplink := plan.clusters[vertex].uplinks.get(account):
        yield plan.parent_of(vertex), uplink.up
    for site in plan.sites():
        if plan.parent_of(site) == vertex and account in plan.clusters[site].uplinks:
            yield site, plan.clusters[site].uplinks[account].down


def sites_between(plan, one, other):
    """The sites whose uplinks lie on the path between two vertices."""
    def ancestry(vertex):
        return {vertex} | ancestry(plan.parent_of(vertex)) if vertex else set()

    return ancestry(one) ^ ancestry(other)


def may_double(plan, rule):
    """Whether two clusters can make the same copy of a message, and cannot agree on one."""
    mappings = [each for each in plan.rules
                if each.kind == 'mapping' and each.target == rule.source]
    for one, other in itertools.combinations(rule.clusters, 2):
        if any(plan.top_of(one, account) != plan.top_of(other, account)
               for account, _ in (rule.source, rule.target)):
            continue
        for site in sites_between(plan, one, other):
            ends, uplink = {site, plan.parent_of(site)}, plan.clusters[site].uplinks[rule.exporter]
            if not ends <= set(rule.clusters):
                return True
            if rule.kind != 'mapping' and (rule.exported_stem in (uplink.up, uplink.down) or any(
                    len(ends & set(each.clusters)) == 1 for each in mappings)):
                return True
    return False


def behind_rule(plan, rule, due):
    is_stream = rule.kind == 'stream'
    return due._replace(
        may_be_missing=due.may_be_missing or (is_stream and due.is_imported_request),
        may_repeat=due.may_repeat or may_double(plan, rule),
        has_foreign_reply=due.has_foreign_reply or is_stream,
        is_imported_request=due.is_imported_request or rule.kind == 'service')


def arrivals(plan, server, account, subject):
    """Returns what is due for each (vertex, account, subject) that the message reaches."""
    first_account, (first_stem, tail) = account, subject.split('.')
    found = {}

    def spread(vertex, account, stem, due, sender=None, is_from_hub=False):
        rules = [each for each in plan.rules
                 if vertex in each.clusters and each.source == (account, stem)]
        for each in rules:
            behind = behind_rule(plan, each, due)
            if each.kind == 'mapping':
                spread(vertex, *each.target, behind, sender, is_from_hub)
                # A job that all members refuse can return to its sender under the new subject.
                if sender is not None:
                    returned = behind._replace(may_be_missing=True, is_only_for_groups=True)
                    spread(vertex, *each.target, returned, None, is_from_hub)
                return
            if each.target[0] == first_account:  # README.md: such a chain is not judged
                behind = behind._replace(may_be_missing=True, may_repeat=True)
            spread(vertex, *each.target, behind, None, is_from_hub)
        key = vertex, account, f'{stem}.{tail}'
        found[key] = min(due, found.get(key, due))  # a certain way counts before an uncertain one
        for other, denied in neighbours(plan, vertex, account):
            if other != sender and (stem, tail) != (denied, 'y'):
                is_down = other > vertex
                onward = due if is_down or not is_from_hub else due._replace(may_be_missing=True)
                spread(other, account, stem, onward, vertex, is_down)

    spread(plan.vertex_of(server), account, first_stem, Due())
    return found


def receiver_of(plan, sid, subscription):
    """Names a plain subscription, or a queue group with all members that links join."""
    if not subscription.queue:
        return f'subscription {sid}'
    top = plan.top_of(plan.vertex_of(subscription.server), subscription.account)
    return f'group {subscription.queue} of {subscription.account} below c{top}'


def deliveries(plan, subscriptions, server, account, subject):
    """Returns what is due for each (receiver, subject). `subscriptions` is a dictionary by sid."""
    found = {}
    for (vertex, owner, name), due in arrivals(plan, server, account, subject).items():
        for sid, each in subscriptions.items():
            if (each.account == owner and plan.vertex_of(each.server) == vertex
                    and matches(each.pattern, name) and (each.queue or not due.is_only_for_groups)
                    and not (each.is_limited and name.endswith('.y'))):
                key = receiver_of(plan, sid, each), name
                found[key] = min(due, found.get(key, due))
    return found
