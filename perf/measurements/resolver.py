# mypy: allow-untyped-calls
"""The memory of a server with 10,000 accounts in a full resolver.

It is measured when the accounts are only stored, and again after one client has logged in to each
of the first --used accounts and left. Every account imports a stream and a service. With --used
10000, nats-server needs minutes. The exit code is 1 if Wirebird takes over half of its memory.
"""

import functools
import time

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from common.tokens import ACCOUNT_LIMITS, USER_LIMITS, Key
from tests import harness

RATIO_MAX = 0.5
CLIENTS_AT_ONCE = 200


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds()
    parser.number('--accounts', 10_000, 100)
    parser.number('--used', 2000, 20)
    parser.number('--pause', 1.0, 0.1, 'seconds before each reading')


class Tenants:
    def __init__(self, count: int, used: int) -> None:
        operator, system, hub, user = map(Key, ('operator', 'account', 'account', 'user'))
        exports = [{'subject': 'feed.>', 'type': 'stream'}, {'subject': 'api.>', 'type': 'service'}]
        imports = [each | {'account': hub.public} for each in exports]
        keys = [Key('account') for _ in range(count)]
        issue = functools.partial(operator.issue, limits=ACCOUNT_LIMITS)
        self.operator = operator.issue(operator, system_account=system.public)
        self.accounts = {system.public: issue(system), hub.public: issue(hub, exports=exports),
                         **{key.public: issue(key, imports=imports) for key in keys}}
        self.users = [key.issue(user, bearer_token=True, **USER_LIMITS) for key in keys[:used]]


@processes.scope()
def memory(tenants: Tenants, options: Options, program: str) -> Figures:
    def reading(label: str) -> Figures:
        time.sleep(options.pause)
        return {Metric(label, 'MiB', peer_target=RATIO_MAX): usage.total_bytes(server) / usage.MIB}

    folder = harness.folder()
    for key, token in tenants.accounts.items():
        (folder / f'{key}.jwt').write_text(token)
    server = servers.start(program, config=(
        f'operator: "{tenants.operator}"\nresolver: {{type: full, dir: "{folder}"}}\n'
        'authorization {timeout: 30}\n'))
    stored = reading(f'memory with {options.accounts:,} accounts in the resolver')
    for first in range(0, len(tenants.users), CLIENTS_AT_ONCE):
        clients = [harness.Client(server, jwt=token, wait=False)
                   for token in tenants.users[first:first + CLIENTS_AT_ONCE]]
        for client in clients:
            harness.expect(client.finish(), 'PONG')
        for client in clients:
            client.close()
    return stored | reading(f'after logins to {len(tenants.users):,} of them')


def measure(options: Options) -> Output:
    tenants = Tenants(options.accounts, options.used)
    yield side_by_side(options, [functools.partial(memory, tenants)])
