#!/usr/bin/env python3
"""Imports, mappings, permissions and queue groups over clusters, gateways and chains of leaf nodes
deliver the same messages as on the newest nats-server, with either kind of server in each place.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-500 searches a range. With WIREBIRD_BINARY set
to nats-server, the test checks that its own results do not depend on chance."""

import collections
import itertools
import os
import random

from tests.harness import WIREBIRD, Failure, cleanup, drain, main, newest, settle
from tests.harness.runner import started
from tests.topology.scenario import Scenario
from tests.topology.sites import ACCOUNTS, Site, remote

FOREIGN = ' from another account'


class Run:
    """Plays a scenario. `binaries` yields the program of each server."""

    def __init__(self, scenario, binaries):
        self.scenario, self.sites = scenario, []
        for index, plan in enumerate(scenario.plans):
            has_gateways = plan.parent is None and scenario.regions > 1
            remotes = [[remote(self.sites[plan.parent].leaf_ports[server], account, **options)
                        for account, server, options in each] for each in plan.remotes]
            self.sites.append(Site(
                f's{index}n', list(itertools.islice(binaries, plan.size)), plan.rules,
                remotes=remotes, gateways=self.sites[:] if has_gateways else None,
                permissions=plan.permissions, workers=plan.workers, is_cluster=plan.parent is None))
        self.clients, self.names, self.groups = [], [], collections.defaultdict(list)
        self.inbox_accounts = {}
        for place in scenario.places:
            client = self.sites[place.site].servers[place.server].client(
                place.user, no_responders=False)
            self.names.append(f'{place.user}@s{place.site}n{place.server}')
            self.clients.append(client.subscribe(f'inbox.{self.names[-1]}', 'inbox'))
            self.inbox_accounts[f'inbox.{self.names[-1]}'] = place.account
            self.groups[place.account, scenario.top_of(place.site, place.account)].append(client)

    def settle(self, accounts):
        """Waits for messages and interest that pass through the accounts in this order."""
        for account in accounts:
            for (name, _), clients in self.groups.items():
                if name == account:
                    settle(clients, clients)

    def play_round(self, subscriptions):
        """Each client sends a request to each subject, and plain subscriptions answer."""
        upwards, downwards = ACCOUNTS[::-1], ACCOUNTS
        for sid, each in enumerate(subscriptions):
            self.clients[each.client].subscribe(f'{each.pattern} {each.queue}', sid)
        self.settle(upwards)
        definite = set()
        for client, name, place in zip(self.clients, self.names, self.scenario.places):
            for subject in self.scenario.subjects(place.account):
                client.publish(subject, f'{subject} from {name}', f'inbox.{name}')
                if self.scenario.counts_for_groups(place, subject):
                    definite.add(f'{subject} from {name}')
        self.settle(upwards + downwards[1:])
        seen = collections.Counter()
        for client, name, messages in zip(self.clients, self.names, list(map(drain, self.clients))):
            account = self.inbox_accounts[f'inbox.{name}']
            for each in messages:
                _, pattern, queue = subscriptions[int(each.sid)]
                if queue:
                    seen[f'{each.body}: group {queue}'] += each.body in definite
                else:
                    seen[f'{each.body}: {pattern} of {name} as {each.subject}'] += 1
                    # A stream import keeps the reply subject, which belongs to the exporter.
                    is_foreign = self.inbox_accounts.get(each.reply) not in (None, account)
                    client.publish(each.reply,
                                   f'{each.body}: answer of {name}{FOREIGN * is_foreign}')
        self.settle(downwards)
        seen.update(each.body for client in self.clients for each in drain(client))
        for sid, each in enumerate(subscriptions):
            self.clients[each.client].send(f'UNSUB {sid}\r\n')
        return seen


def results_of(scenario, binaries):
    """Answers that have crossed accounts are left out only if a nats-server takes part."""
    with cleanup:
        run = Run(scenario, iter(binaries))
        run.settle(ACCOUNTS)
        results = [run.play_round(each) for each in scenario.rounds]
    for seen in results if newest() in binaries else []:
        for key in [each for each in seen if each.endswith(FOREIGN)]:
            del seen[key]
    started.clear()  # a difference needs no logs, which list every refused message
    return results


def differs(ours, theirs):
    """nats-server repeats what both ends of a leaf connection, or a spoke cluster, import."""
    return not min(theirs, 1) <= ours <= theirs


def compare(seed):
    scenario, choices = Scenario(seed), random.Random(seed)
    servers = sum(plan.size for plan in scenario.plans)
    expected = results_of(scenario, [newest()] * servers)
    assert all(expected)
    mixed = [choices.random() < 0.5 for _ in range(servers)]
    for is_ours in [True] * servers, mixed, [not each for each in mixed]:
        found = results_of(scenario, [WIREBIRD if each else newest() for each in is_ours])
        for subscriptions, theirs, ours in zip(scenario.rounds, expected, found):
            differences = [f'{key}: {ours[key]} times instead of {theirs[key]}'
                           for key in sorted(theirs | ours) if differs(ours[key], theirs[key])]
            if differences:
                raise Failure('\n'.join([
                    f'{len(differences)} differences; Wirebird: {is_ours}', *scenario.describe(),
                    *(f'member of {each.queue}: {each.pattern} at {scenario.places[each.client]}'
                      for each in subscriptions if each.queue), *differences[:40]]))


def tests_of_seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1-2').partition('-')
    return {f'test_seed_{seed}': lambda seed=seed: compare(seed)
            for seed in range(int(first), int(last or first) + 1)}


if __name__ == '__main__':
    main(tests_of_seeds())
