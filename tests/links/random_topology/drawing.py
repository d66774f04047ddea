"""Draws plans and subscriptions. README.md lists what is left out, and why."""

import itertools

from .model import may_double
from .plan import ACCOUNTS, Cluster, Plan, Rule, Subscription, Uplink


def draw_clusters(random, is_mixed):
    accounts = 'A' if is_mixed else ACCOUNTS
    regions = random.choice((1, 2, 2, 3))
    plan = Plan([Cluster(random.choice((1, 2, 2, 3))) for _ in range(regions)], [])
    for number in range(regions, regions + random.randint(2, 3)):
        # Half of the sites continue a chain.
        parent = random.choice((number - 1, random.randrange(number)))
        may_dial_any_region = not is_mixed and parent < regions and random.random() < 0.5
        hubs = plan.servers_of(*(range(regions) if may_dial_any_region else [parent]))
        size = random.choice((1, 2, 2, 3))
        linked = [each for each in accounts if random.random() < 0.75] or [random.choice(accounts)]
        plan.clusters.append(Cluster(size, {each: Uplink(random.choices(hubs, k=size))
                                            for each in linked}))
    return plan


def draw_rule(random, plan):
    """One end of the rule is new, so no message has two ways to one subject. The other end may be
    that of an earlier rule, which makes chains."""
    kind = random.choice(('stream', 'service', 'service', 'mapping'))
    number = len(plan.rules)
    imported = [each.target for each in plan.rules if each.kind == 'stream']
    earlier = [each for each in plan.stems() if not each[1].startswith('old')
               and not (kind == 'stream' and each in imported)]
    account, stem = random.choice(earlier)
    if random.random() < 0.6:
        stem = f'{kind}{number}'
    if kind == 'mapping':
        new = account, f'old{number}'
    else:
        new = random.choice(ACCOUNTS.replace(account, '')), stem
        if new in plan.stems() or stem == 'plain' or random.random() < 0.5:
            new = new[0], f'local{number}'
    vertices, site = [0, *plan.sites()], random.choice(plan.sites())
    clusters = random.choice((vertices, plan.sites(), [0], [site], [site],
                              [plan.parent_of(site), site]))
    ends = ((account, stem), new) if kind == 'stream' else (new, (account, stem))
    return Rule(kind, *ends, clusters)


def deny_on_a_link(random, plan):
    uplinks = plan.clusters[random.choice(plan.sites())].uplinks
    account = random.choice(sorted(uplinks))
    stem = random.choice([stem for owner, stem in plan.stems() if owner == account])
    up, down = random.choice(((stem, ''), ('', stem), (stem, stem)))
    uplinks[account] = Uplink(uplinks[account].hubs, up, down, random.random() < 0.5)


def draw_plan(random, is_mixed):
    """A plan for a mix with nats-server has one account and no rules."""
    plan = draw_clusters(random, is_mixed)
    if not is_mixed:
        count = random.randint(2, 5)
        while len(plan.rules) < count:
            rule = draw_rule(random, plan)
            if not may_double(plan, rule) or random.random() < 0.3:
                plan.rules.append(rule)
        for _ in range(random.choice((0, 0, 1, 3))):
            deny_on_a_link(random, plan)
    return plan


def limits_the_search(plan, account, stem):
    """Whether a message for these members can cross a leaf connection, and cannot return."""
    ways = [(account, stem), *(each.source for each in plan.rules
                               if each.kind == 'stream' and each.target == (account, stem))]
    middle_sites = {plan.parent_of(each) for each in plan.sites()}
    for site, (owner, name) in itertools.product(plan.sites(), ways):
        uplink = plan.clusters[site].uplinks.get(owner)
        if uplink and (name == uplink.up) != (name == uplink.down) and (
                site in middle_sites or (name == uplink.up and uplink.is_denied_by_hub)):
            return True
    return False


def draw_subscriptions(random, plan):
    """Yields some plain subscriptions and queue groups for each stem. In most groups, few members
    may read everything. A plan without rules has no limited clients."""
    servers = plan.servers()
    for account, stem in plan.stems() * (1 if plan.rules else 3):
        patterns = [f'{stem}.*', f'{stem}.*', f'{stem}.>', f'{stem}.x']
        for _ in range(random.choice((0, 1, 3))):
            yield Subscription(random.choice(servers), account, random.choice([*patterns, '*.y']))
        may_refuse = plan.rules and not limits_the_search(plan, account, stem)
        for name in random.sample('qr', random.choice((0, 1, 1, 2))):
            limited = random.choice((0, 0.5, 0.8)) if may_refuse else 0
            homes = servers
            if stem.startswith('old') and not may_refuse:
                homes = plan.servers_of(random.randrange(len(plan.clusters)))
                name += homes[0]  # the members of earlier rounds may be in another cluster
            for server in random.choices(homes, k=random.choice((1, 2, 4, len(servers)))):
                top = plan.top_of(plan.vertex_of(server), account)
                yield Subscription(server, account, random.choice(patterns),
                                   f'{name}-{account}{top}-{stem}', random.random() < limited)
