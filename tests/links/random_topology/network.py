"""The servers of a plan."""

import json
import os

from tests.harness import OLDEST, WIREBIRD, free_port
from tests.harness.nodes import Node
from tests.links.cable import Cable

from .plan import ACCOUNTS, cluster_of


def user(name, **denied):
    rules = {verb: {'deny': [subject]} for verb, subject in denied.items()}
    return {'user': name, 'password': name, **({'permissions': rules} if rules else {})}


def denials(uplink, up_key, down_key):
    return {key: f'{stem}.y' for key, stem in ((up_key, uplink.up), (down_key, uplink.down))
            if stem}


def accounts_of(plan, vertex):
    """The users of account A are A, limitedA, and siteNA for the leaf connections of cluster N."""
    made = {name: {'users': [user(name), user(f'limited{name}', subscribe='*.y')],
                   'exports': [], 'imports': [], 'mappings': {}} for name in ACCOUNTS}
    for site in plan.sites():
        for name, uplink in plan.clusters[site].uplinks.items():
            denied = denials(uplink, 'publish', 'subscribe') if uplink.is_denied_by_hub else {}
            made[name]['users'].append(user(f'site{site}{name}', **denied))
    for rule in (each for each in plan.rules if vertex in each.clusters):
        if rule.kind == 'mapping':
            made[rule.exporter]['mappings'][f'{rule.source[1]}.*'] = f'{rule.target[1]}.$1'
            continue
        is_stream = rule.kind == 'stream'
        (_, stem), (importer, local) = (rule.source, rule.target)[::1 if is_stream else -1]
        export = {rule.kind: f'{stem}.*', **({} if is_stream else {'response_type': 'stream'})}
        if export not in made[rule.exporter]['exports']:
            made[rule.exporter]['exports'].append(export)
        made[importer]['imports'].append(
            {rule.kind: {'account': rule.exporter, 'subject': f'{stem}.*'}, 'to': f'{local}.*'})
    return made | {'SYS': {}}


class Network:
    """Every link passes through the cable in front of its listener. Each server runs one of
    `binaries`, except that nats-server 2.9 is never a hub."""

    def __init__(self, plan, random, binaries):
        self.plan, self.random = plan, random
        self.cables, self.nodes, self.description = {}, {}, []
        hubs = {hub for each in plan.clusters for uplink in each.uplinks.values()
                for hub in uplink.hubs}
        for name in plan.servers():
            binary = random.choice(binaries)
            self.start(name, WIREBIRD if binary == OLDEST and name in hubs else binary)

    def listener(self, server, kind):
        self.cables[server, kind] = Cable(free_port())
        return self.cables[server, kind]

    def address(self, server, kind):
        return f'127.0.0.1:{self.cables[server, kind].port}'

    def gateway(self, name):
        own = self.listener(name, 'gateway')
        known = [self.address(self.random.choice(self.plan.servers_of(each)), 'gateway')
                 for each in range(cluster_of(name))]
        return {'name': f'c{cluster_of(name)}', 'listen': f'127.0.0.1:{own.target}',
                'advertise': self.address(name, 'gateway'), 'connect_retries': 100,
                'gateways': [{'name': f'c{number}', 'url': f'nats://{each}'}
                             for number, each in enumerate(known)]}

    def remotes(self, number, member):
        for account, uplink in self.plan.clusters[number].uplinks.items():
            login = f'site{number}{account}'
            denied = {} if uplink.is_denied_by_hub else denials(uplink, 'deny_exports',
                                                                'deny_imports')
            yield {'url': f'nats://{login}:{login}@{self.address(uplink.hubs[member], "leaf")}',
                   'account': account, **denied}

    def start(self, name, binary):
        plan, number = self.plan, cluster_of(name)
        fellows = plan.servers_of(number)
        member = fellows.index(name)
        config = {'accounts': accounts_of(plan, plan.vertex_of(name)), 'system_account': 'SYS',
                  'authorization': {'timeout': 60},
                  'leafnodes': {'listen': f'127.0.0.1:{self.listener(name, "leaf").target}',
                                'no_advertise': True,
                                'remotes': list(self.remotes(number, member))}}
        if number in plan.regions() and len(plan.regions()) > 1:
            config['gateway'] = self.gateway(name)
        cluster = {'cluster': None}
        if len(fellows) > 1:
            no_pool = '' if binary == OLDEST else ', pool_size: -1'
            cluster = {'cluster': f'c{number}', 'route_port': self.listener(name, 'route').target,
                       'routes': [self.cables[each, 'route'].port for each in fellows[:member]],
                       'in_cluster': f'advertise: "{self.address(name, "route")}"{no_pool}'}
        text = '\n'.join(f'{key}: {json.dumps(value, indent=1)}' for key, value in config.items())
        workers = self.random.choice((1, 2, 3))
        self.nodes[name] = Node(binary, name, text, workers=workers, **cluster)
        self.description.append(f'{name}: {os.path.basename(binary)}, {workers} workers')

    def has_all_routes(self):
        return all(len({each['remote_id'] for each in node.routes()})
                   == self.plan.clusters[cluster_of(name)].size - 1
                   for name, node in self.nodes.items())

    def has_nats_server_in_a_site_cluster(self):
        return any(not node.is_ours and self.plan.vertex_of(name) != 0
                   and self.plan.clusters[cluster_of(name)].size > 1
                   for name, node in self.nodes.items())

    def changes(self):
        """Counts the links that have begun or ended."""
        return sum(each.changes for each in self.cables.values())

    def cut_half_of_the_links(self):
        used = [each for each in self.cables.values() if each.sockets]
        for each in self.random.sample(used, (len(used) + 1) // 2):
            each.cut()
