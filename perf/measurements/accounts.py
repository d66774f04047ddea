# mypy: allow-untyped-calls
"""Rates through imports and mappings, and the cost of 10,000 accounts.

rates  Messages have 128 bytes and use kernel sockets.
size   Every account has a user, a limit, a stream import and a service import. Only Wirebird is
       measured. The exit code is 1 if an account takes more than 4 KiB.
"""

import time

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output

ACCOUNT_BYTES_MAX = 4096
SHARING = '''accounts {
  PROVIDER {
    users: [{user: provider, password: p}]
    exports: [{stream: "feed.>"}, {service: "api.>"}]
    mappings: {"old.*": "new.{{wildcard(1)}}"}
  }
  TENANT {
    users: [{user: tenant, password: p}]
    imports: [{stream: {account: PROVIDER, subject: "feed.>"}, prefix: imported}
              {service: {account: PROVIDER, subject: "api.>"}, to: "call.>"}]
  }
}
'''
LOADS = {  # the mode, and the user and subject of the sender and of the receiver
    'messages per second through a stream import':
        ('throughput', 'provider', 'feed.a', 'tenant', 'imported.feed.a'),
    'messages per second through a mapping':
        ('throughput', 'provider', 'old.a', 'provider', 'new.a'),
    'requests per second through a service import':
        ('request', 'tenant', 'call.a', 'provider', 'api.a'),
}


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.rounds()
    parser.seconds(1)
    parser.number('--accounts', 10_000, 200)
    parser.rows(PARTS)


@processes.scope()
def rates(options: Options, program: str) -> Figures:
    server, figures = servers.start(program, config=SHARING), {}
    for label, (mode, sender, sent, receiver, received) in LOADS.items():
        report = servers.bench(options, [server], mode, '--size', 128, '--publisher-login',
                               f'{sender}:p', '--publisher-subject', sent, '--login',
                               f'{receiver}:p', '--subject', received, seconds=options.seconds)
        key = 'requests_per_second' if mode == 'request' else 'delivered_per_second'
        figures[Metric(label, more_is_better=True)] = report[key]
    return figures


def with_tenants(count: int) -> str:
    """Returns a configuration, whose users are user0, user1 and so on, with the password p."""
    tenants = ''.join(
        f'T{n} {{users: [{{user: user{n}, password: p}}], limits: {{max_connections: 100}}, '
        f'imports: [{{stream: {{account: HUB, subject: "feed.>"}}, prefix: hub}}, '
        f'{{service: {{account: HUB, subject: "api.T{n}.>"}}, to: "api.>"}}]}}\n'
        for n in range(count))
    hub = 'HUB {exports: [{stream: "feed.>"}, {service: "api.*.>", account_token_position: 2}]}'
    return f'accounts {{\n{hub}\n{tenants}}}\n'


@processes.scope()
def start_with_tenants(program: str, count: int) -> tuple[float, int]:
    """Returns the seconds until the server is ready, and its memory."""
    config, began = with_tenants(count), time.monotonic()
    server = servers.start(program, config=config, wait='ready')
    seconds = time.monotonic() - began
    server.wait_for_status('/healthz')
    return seconds, usage.data_bytes(server)


def size(options: Options, program: str) -> Figures:
    if program == options.peer():
        return {}
    _, base = start_with_tenants(program, 1)
    seconds, memory = start_with_tenants(program, options.accounts + 1)
    return {Metric(f'start with {options.accounts:,} accounts', 's'): seconds,
            Metric('memory of an account', 'B', limit=ACCOUNT_BYTES_MAX):
                (memory - base) / options.accounts}


PARTS = {'rates': rates, 'size': size}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
