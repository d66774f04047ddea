"""Clusters that are joined by gateways and leaf connections, with the accounts A, B and C."""

import json

from tests.harness import Server, free_port, settle

ACCOUNTS = ('A', 'B', 'C')


def address(port):
    return f'127.0.0.1:{port}'


def remote(port, account, **options):
    """Connects the account to the one with the same name, as the user leafA, leafB or leafC."""
    return {'url': f'nats://leaf{account}:leaf{account}@{address(port)}', 'account': account,
            **options}


class Site:
    """A cluster, or a single server without one.

    `rules` has further keys for each account, and `permissions` those of each user. The users of
    account A are A, limitedA and leafA. `remotes` has a list for each server. `gateways` lists
    the earlier sites of its supercluster. `prefix` begins the names of its servers."""

    def __init__(self, name, binaries, rules=None, *, remotes=None, gateways=None,
                 permissions=None, workers=2, leaf_ports=None, is_cluster=False, prefix='',
                 isolates=False):
        self.name, self.servers, self.configs = name, [], []
        self.leaf_ports = leaf_ports or [free_port() for _ in binaries]
        self.gateway_ports = [free_port() for _ in binaries]
        route_ports = [free_port() for _ in binaries]
        for index, binary in enumerate(binaries):
            config = {
                'server_name': f'{prefix}{name}{index}', 'system_account': 'SYS',
                'accounts': self.accounts(rules or {}, permissions or {}),
                'authorization': {'timeout': 60},
                'leafnodes': {'listen': address(self.leaf_ports[index]), 'no_advertise': True,
                              **({'isolate_leafnode_interest': True} if isolates else {}),
                              'remotes': remotes[index] if remotes else [], 'compression': 'off'}}
            if len(binaries) > 1 or is_cluster:
                config['cluster'] = {
                    'name': name, 'listen': address(route_ports[index]), 'pool_size': -1,
                    'routes': [f'nats://{address(port)}' for port in route_ports[:index]]}
            if gateways is not None:
                config['gateway'] = {
                    'name': name, 'listen': address(self.gateway_ports[index]),
                    'connect_retries': 100,
                    'gateways': [{'name': each.name,
                                  'url': f'nats://{address(each.gateway_ports[0])}'}
                                 for each in gateways]}
            self.configs.append(json.dumps(config, indent=1))
            self.servers.append(Server(binary, config=self.configs[-1], workers=workers,
                                       wait='monitoring'))

    @staticmethod
    def accounts(rules, permissions):
        def user(name):
            limits = {'permissions': permissions[name]} if name in permissions else {}
            return {'user': name, 'password': name, **limits}

        return {name: {'users': [user(kind + name) for kind in ('', 'limited', 'leaf')],
                       **rules.get(name, {})} for name in (*ACCOUNTS, 'SYS')}

    def dialled_by(self, servers, accounts):
        """The remotes for a site of so many servers, spread over the servers of this one."""
        return [[remote(self.leaf_ports[(index + offset) % len(self.servers)], account)
                 for offset, account in enumerate(accounts)] for index in range(servers)]

    def clients(self, account):
        return [each.client(account) for each in self.servers]


def leaves_of(server):
    return server.json_of('/leafz?subs=1')['leafs'] or []


def settle_accounts(*groups):
    """As settle(), for the clients of several accounts. Each account has leaf connections of its
    own, so it takes a pass for each account that a message may visit."""
    for clients in groups * len(groups):
        settle(clients, clients)
