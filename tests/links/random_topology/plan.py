"""A topology and its subscriptions as plain values. Their `repr` can be pasted into cases.py."""

from typing import NamedTuple

ACCOUNTS = 'ABC'
TAILS = 'xy'  # Each subject is a stem and one of these. Deny rules concern only `y`.


class Uplink(NamedTuple):
    """The leaf connections of one account of a site. `hubs` has the server that each of the site's
    servers dials. `up` and `down` are stems whose subject `y` may not cross in that direction, by a
    rule of the remote or of the hub's user."""
    hubs: list
    up: str = ''
    down: str = ''
    is_denied_by_hub: bool = False


class Cluster(NamedTuple):
    """A site has an Uplink for some accounts. A cluster without any is a region. The regions come
    first, and have gateways to each other."""
    size: int
    uplinks: dict = {}


class Rule(NamedTuple):
    """A 'stream' import, a 'service' import or a 'mapping', which turns messages of `source` into
    messages of `target`. Both are an account and a stem. `clusters` have the rule in their files,
    where 0 stands for all regions."""
    kind: str
    source: tuple
    target: tuple
    clusters: list

    @property
    def exporter(self):
        return (self.source if self.kind == 'stream' else self.target)[0]

    @property
    def exported_stem(self):
        return (self.source if self.kind == 'stream' else self.target)[1]


class Subscription(NamedTuple):
    """A limited client may not read any subject that ends in `y`."""
    server: str
    account: str
    pattern: str
    queue: str = ''
    is_limited: bool = False


def server_name(cluster, member):
    return f'c{cluster}n{member}'


def cluster_of(server):
    return int(server[1:].partition('n')[0])


class Plan(NamedTuple):
    """The clusters form a tree, whose root 0 is all regions together. A *vertex* of that tree is
    therefore 0 or the number of a site."""
    clusters: list
    rules: list = []

    def regions(self):
        return [number for number, each in enumerate(self.clusters) if not each.uplinks]

    def sites(self):
        return [number for number, each in enumerate(self.clusters) if each.uplinks]

    def servers_of(self, *clusters):
        return [server_name(each, member) for each in clusters
                for member in range(self.clusters[each].size)]

    def servers(self):
        return self.servers_of(*range(len(self.clusters)))

    def vertex_of(self, server):
        return cluster_of(server) if self.clusters[cluster_of(server)].uplinks else 0

    def parent_of(self, site):
        return self.vertex_of(next(iter(self.clusters[site].uplinks.values())).hubs[0])

    def top_of(self, vertex, account):
        """The highest vertex to which the account's leaf connections lead."""
        is_linked = account in self.clusters[vertex].uplinks
        return self.top_of(self.parent_of(vertex), account) if is_linked else vertex

    def stems(self):
        """The pairs of account and stem on which clients publish."""
        ends = [end for each in self.rules for end in (each.source, each.target)]
        linked = {account for each in self.clusters for account in each.uplinks}
        return sorted({*ends, *((account, 'plain') for account in linked or 'A')})

    def accounts(self):
        return sorted({account for account, _ in self.stems()})
