"""A topology, the accounts of each site and a conversation, which all follow from a seed.

Account A exports the stream news.A.* and the service help.A.*, and so on. An account imports only
from earlier ones, so there are no cycles. README.md lists what is left out."""

import collections
import random

from tests.topology.sites import ACCOUNTS

# `parent` is the index of its hub, or None. `remotes` has (account, index of the hub's server,
# options) for each connection of each server.
Plan = collections.namedtuple('Plan', 'size parent rules permissions remotes workers')
Subscription = collections.namedtuple('Subscription', 'client pattern queue')
Place = collections.namedtuple('Place', 'site server account user')
TAILS = ('x', 'y')
VERBS = ('publish', 'subscribe')


class Scenario:
    def __init__(self, seed):
        self.random = random.Random(seed)
        # The subjects that matter in each account, without their last token.
        self.stems = {name: ['plain', f'news.{name}', f'help.{name}'] for name in ACCOUNTS}
        self.redirected = set()  # (account, stem) of service imports and mappings
        self.regions = self.random.choice((1, 2))
        rules = [self.rules(0)] * self.regions
        rules += [self.rules(self.regions + each) for each in range(self.random.randint(2, 3))]
        self.plans = []
        for each in rules:
            self.plans.append(self.plan(each))
        self.places = [Place(site, server, account, self.random.choice(('', 'limited')) + account)
                       for site, plan in enumerate(self.plans) for server in range(plan.size)
                       for account in ACCOUNTS]
        self.rounds = [[self.subscription() for _ in range(count)]
                       for count in (len(self.places) * 2, len(self.places))]

    def chance(self, percent):
        return self.random.randrange(100) < percent

    def note(self, account, stem):
        if stem not in self.stems[account]:
            self.stems[account].append(stem)

    def rules(self, site):
        made = {}
        for index, name in enumerate(ACCOUNTS):
            made[name] = {
                'exports': [{'stream': f'news.{name}.*'},
                            {'service': f'help.{name}.*', 'response_type': 'stream'}],
                'imports': [self.import_rule(name, exporter, kind) for exporter in ACCOUNTS[:index]
                            for kind in ('stream', 'service') if self.chance(45)]}
            if self.chance(40):
                target = self.random.choice(
                    [each for each in self.stems[name] if not each.startswith('old')])
                made[name]['mappings'] = {f'old{site}.*': target + '.{{wildcard(1)}}'}
                self.note(name, f'old{site}')
                self.redirected.add((name, f'old{site}'))
        return made

    def import_rule(self, name, exporter, kind):
        """The local name is the exporter's, a new one, or one that this account exports in turn."""
        head = 'news' if kind == 'stream' else 'help'
        local = self.random.choice((f'{head}.{exporter}', f'my{head}.{exporter}'))
        if (name, exporter) == ('B', 'A') and kind == 'service' and self.chance(25):
            local = f'{head}.{name}'
        self.note(name, local)
        if kind == 'service':
            self.redirected.add((name, local))
        return {kind: {'account': exporter, 'subject': f'{head}.{exporter}.*'}, 'to': f'{local}.*'}

    def subjects(self, account):
        return [f'{stem}.{tail}' for stem in self.stems[account] for tail in TAILS]

    def denied(self, account):
        return [self.random.choice(self.stems[account]) + '.y']

    def denied_to_link(self, account):
        stems = [each for each in self.stems[account]
                 if 'news' not in each or each == f'news.{account}']
        return [self.random.choice(stems) + '.y']

    def plan(self, rules):
        index, size = len(self.plans), self.random.choice((1, 2))
        permissions = {f'limited{name}': {verb: {'deny': self.denied(name)} for verb in VERBS}
                       for name in ACCOUNTS if self.chance(40)}
        permissions |= {f'leaf{name}': dict.fromkeys(VERBS, {'deny': self.denied_to_link(name)})
                        for name in ACCOUNTS if self.chance(25)}
        parent, remotes = None, [[] for _ in range(size)]
        if index >= self.regions:
            parent = self.random.choice((index - 1, self.random.randrange(index)))
            for name in self.random.sample(ACCOUNTS, self.random.choice((1, 2, 3, 3))):
                keys = ('deny_imports', 'deny_exports') if self.chance(20) else ()
                options = dict.fromkeys(keys, self.denied_to_link(name))
                for each in remotes:
                    each.append((name, self.random.randrange(self.plans[parent].size), options))
        return Plan(size, parent, rules, permissions, remotes, self.random.choice((1, 2, 3)))

    def subscription(self):
        client = self.random.randrange(len(self.places))
        account = self.places[client].account
        stem = self.random.choice(self.stems[account])
        is_member = self.chance(40) and (account, stem) not in self.redirected
        return Subscription(client, f'{stem}.{self.random.choice((*TAILS, "*", ">"))}',
                            self.random.choice('qr') + account if is_member else '')

    def counts_for_groups(self, place, subject):
        """Whether nats-server has a definite and right result for queue groups."""
        may_be_mapped_for_gateway = (self.regions > 1 and subject.startswith('old0.')
                                     and place.site >= self.regions)
        return subject.endswith('.x') and not may_be_mapped_for_gateway

    def top_of(self, site, account):
        """The highest site that the account's messages reach from this one."""
        plan = self.plans[site]
        if plan.parent is None:
            return 0
        is_linked = any(name == account for name, _, _ in plan.remotes[0])
        return self.top_of(plan.parent, account) if is_linked else site

    def describe(self):
        for index, plan in enumerate(self.plans):
            yield f'site {index}: {plan.size} servers, hub {plan.parent}, remotes {plan.remotes}'
            yield from (f'    {user}: {each}' for user, each in plan.permissions.items())
            for name, rules in plan.rules.items():
                yield from (f'    {name}: {each}'
                            for each in (*rules['imports'], rules.get('mappings')) if each)
