"""Hubs and spokes of leaf connections."""

from tests import harness as server
from tests.harness import Client, newest, nodes, settle
from tests.harness.nodes import BINARY, OLDEST
from tests.links.supercluster import ACCOUNTS


def pairs():
    """The binaries of a hub and of a spoke: Wirebird in each role, with each peer."""
    return [(BINARY, BINARY), (BINARY, OLDEST), (OLDEST, BINARY), (BINARY, newest()),
            (newest(), BINARY)]


class Edge(nodes.Node):
    """A server with a block `leafnodes`. `remotes`: the fields of each. `port`: of its listener."""

    def __init__(self, binary, name, remotes=(), in_leaf='', more=ACCOUNTS, port=None, **how):
        self.leaf_port = port or server.free_port()
        self.remotes = ', '.join('{' + each + '}' for each in remotes)
        if 'authorization' not in in_leaf:
            in_leaf += '\nauthorization { timeout: 60 }'
        block = (f'leafnodes {{ listen: "127.0.0.1:{self.leaf_port}"\n{in_leaf}\n'
                 f'remotes: [{self.remotes}] }}')
        super().__init__(binary, name, f'{more}\n{block}', **{'cluster': None, **how})

    def remote(self, user='a', account='A', more=''):
        """The fields of a remote that dials this server."""
        login = f'{user}:{user}@' if user else ''
        return f'url: "nats://{login}127.0.0.1:{self.leaf_port}", account: "{account}"\n{more}'

    def leaves(self, query='subs=1'):
        return self.get('/leafz?' + query).json['leafs'] or []

    def wait_for_leaves(self, count):
        return server.wait_for(f'{count} leaf connections',
                               lambda: len(found := self.leaves()) == count and [found])[0]

    def wanted(self):
        """The subjects that the peers of its leaf connections want."""
        return {one for each in self.leaves() for one in each.get('subscriptions_list', [])}


def joined(hub_binary, spoke_binary, in_remote='', **of_hub):
    """Returns a hub, its spoke, and a session in account A at each."""
    hub = Edge(hub_binary, 'hub', **of_hub)
    spoke = Edge(spoke_binary, 'spoke', [hub.remote(more=in_remote)])
    sessions = [Client(each, 'a') for each in (hub, spoke)]
    settle(sessions, sessions)
    return hub, spoke, sessions
