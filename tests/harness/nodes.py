"""A Server that writes its own name and `cluster` block, for clusters that grow node by node."""

import os
import sys

from .programs import NEWER, OLDEST, PEERS
from .programs import WIREBIRD as BINARY
from .runner import cleanup, folder, free_port, run
from .server import Server
from .waits import wait_for

__all__ = ['BINARY', 'NEWER', 'OLDEST', 'PEERS', 'SYSTEM', 'Node', 'cleanup', 'configuration',
           'main', 'operator_of']

SYSTEM = 'SYS { users: [{user: sys, password: sys}] }'


def configuration(text):
    """Returns the path of a file that lasts until the end of the test."""
    path = folder() / 'server.conf'
    path.write_text(text, encoding='utf-8')
    return str(path)


class Node(Server):
    """`routes`: ports. `cluster`: None for no cluster."""

    def __init__(self, binary, name, more='', routes=(), cluster='c', in_cluster='', login='',
                 workers=2, route_port=None, is_healthy=True):
        self.route_port = route_port or free_port()
        text = f'server_name: "{name}"\n{more}\n'
        if cluster is not None:
            urls = ', '.join(f'"nats://{login}127.0.0.1:{port}"' for port in routes)
            text += (f'cluster {{ name: "{cluster}", listen: "127.0.0.1:{self.route_port}"\n'
                     f'routes: [{urls}]\n{in_cluster} }}\n')
        super().__init__(binary, config=text, workers=workers,
                         wait='healthy' if is_healthy else 'monitoring')

    def wait_for_route(self):
        wait_for('a route', self.routes)

    def wait_for_interest(self, subject):
        wait_for('interest in ' + subject, lambda: any(
            subject in each.get('subscriptions_list', []) for each in self.routes()))


def operator_of(node):
    """A client in the system account, once the node answers there. Sets `node.id`."""
    made = node.client('sys')
    node.id = made.info['server_id']
    wait_for('answers', lambda: made.ask(f'SERVER.{node.id}.HEALTHZ'))
    return made


def main(tests):
    """Runs the tests of a script that needs all releases of nats-server."""
    if not os.access(OLDEST, os.X_OK) or len(NEWER) < 2:
        print('important: the releases of nats-server to compare with are missing')
        sys.exit(77)
    sys.exit(run(tests, sys.argv[1:]))
