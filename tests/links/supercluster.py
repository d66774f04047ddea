"""Servers with gateways, and the means to wait until interest has crossed them."""

import contextlib
import http.client

from tests import harness as server
from tests.harness import Client, nodes, settle
from tests.links.cable import Cable

ACCOUNTS = """
accounts {
  SYS { users: [{user: sys, password: sys}] }
  A { users: [{user: a, password: a}]
      exports: [{service: "help.>"}, {stream: "news.>"}] }
  B { users: [{user: b, password: b}]
      imports: [{service: {account: A, subject: "help.>"}},
                {stream: {account: A, subject: "news.>"}, prefix: from}] }
  FEW { users: [{user: few, password: few}], limits { max_connections: 2 } }
  EDGE { users: [{user: edge, password: edge}] }
}
system_account: SYS
authorization { timeout: 60 }
"""


class Site(nodes.Node):
    """A server of the cluster `name`. `knows`: the port of a gateway by the name of its cluster.
    `beside`: a server of the same cluster, or True for the first of several. Other clusters dial it
    at `dialled_port`, through `cable` if it has a `delay`, which may be 0."""

    def __init__(self, binary, name, knows=None, beside=None, delay=None, more=ACCOUNTS,
                 in_gateway='', gateway_port=None, **how):
        self.cluster = name
        self.gateway_port = gateway_port or server.free_port()
        self.cable = None if delay is None else Cable(self.gateway_port, delay)
        self.dialled_port = self.cable.port if self.cable else self.gateway_port
        remotes = ', '.join(f'{{name: {other}, url: "nats://127.0.0.1:{port}"}}'
                            for other, port in (knows or {}).items())
        block = (f'gateway {{ name: {name}, listen: "127.0.0.1:{self.gateway_port}"\n'
                 f'advertise: "127.0.0.1:{self.dialled_port}"\n'
                 'connect_retries: 1000\n'  # on a busy machine an attempt may time out
                 f'gateways: [{remotes}]\n{in_gateway} }}\n')
        routes = [] if beside in (None, True) else [beside.route_port]
        super().__init__(binary, f'{name}-{self.gateway_port}', more + block, routes,
                         cluster=name if beside else None, **how)

    def outbound(self):
        return self.get('/gatewayz').json['outbound_gateways']

    def wait_for_outbound(self, *names):
        server.wait_for(f'gateways to {names}', lambda: set(self.outbound()) == set(names))


def document_of(node, target):
    """Returns the JSON of an endpoint, or None while wirebird-control restarts."""
    with contextlib.suppress(ConnectionError, http.client.HTTPException):
        if (answer := node.get(target)).status == 200:
            return answer.json
    return None


def connected(*sites, user='a'):
    """Returns a session at each site, when messages pass between all of them."""
    sessions = [Client(each, user) for each in sites]
    settle(sessions, sessions)
    return sessions
