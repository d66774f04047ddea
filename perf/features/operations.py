# mypy: allow-untyped-calls
"""What operators do: monitoring, requests to the system account, reloads and starts."""

import contextlib
import itertools
import json
import resource
from collections.abc import Callable
from typing import Any

from common import processes, usage
from common.servers import Server
from features.trial import EQUAL, HALF, Cost, Row, Trial, Turn, require
from measurements import accounts
from tests import harness
from tests.engine import engines
from tests.harness import certificates

# Returns a configuration in which user0 has the password p.
Configuration = Callable[[Trial], str]

SUBSCRIPTIONS = 5  # of each client
SYSTEM = ('accounts { A { users: [{user: a, password: a}] }\n'
          'SYS { users: [{user: sys, password: sys}] } }\nsystem_account: SYS\n')


def with_clients(trial: Trial) -> Server:
    server, root = trial.start(SYSTEM), trial.token()
    for number in range(trial.population):
        client = harness.Connection(server)
        login = json.dumps({'verbose': False, 'user': 'a', 'pass': 'a', 'name': trial.token()})
        client.command(f'CONNECT {login}\r\n' + ''.join(f'SUB {root}.{number}.{sid} {sid}\r\n'
                                                        for sid in range(SUBSCRIPTIONS)))
    return server


def with_streams(trial: Trial) -> Server:
    client = (server := trial.start(trial.jetstream())).client()
    for number in range(trial.population):
        engines.add_stream(client, f'{trial.token()}{number}', storage='memory')
    return server


def with_accounts(trial: Trial) -> Server:
    return trial.start(tenants(trial))


def endpoint(trial: Trial, site: Callable[[Trial], Server], target: str, mark: str,
             is_list: bool = False, peer_target: tuple[str, str] | None = None) -> Turn:
    """A response has `mark` once, or in a list for each member of the population."""
    def get() -> None:
        connection.request('GET', target)
        response = connection.getresponse()
        require(response.read().count(mark.encode()) >= items and response.status == 200,
                f'the response to {target} is incomplete')

    if peer_target and not trial.is_ours:
        target, mark = peer_target
    items = trial.population if is_list else 1
    connection = harness.cleanup.enter_context(
        contextlib.closing(site(trial).monitoring_connection()))
    return trial.repeated(get, items)


def system_request(trial: Trial, user: str, subject: str, mark: str, is_list: bool = False) -> Turn:
    client = with_clients(trial).client(user)
    items, body = (trial.population, '{"limit":100000}') if is_list else (1, '')
    return trial.repeated(lambda: require(
        client.request(f'$SYS.REQ.{subject}', body).body.count(mark) >= items,
        f'the response to {subject} is incomplete'), items)


def client_events(trial: Trial) -> Turn:
    def visit() -> None:
        server.client('a').close()
        for kind in 'CONNECT', 'DISCONNECT':
            watcher.take(f'$SYS.ACCOUNT.A.{kind}')

    watcher = (server := trial.start(SYSTEM)).client('sys')
    watcher.subscribe('$SYS.ACCOUNT.A.CONNECT').subscribe('$SYS.ACCOUNT.A.DISCONNECT')
    return trial.repeated(visit)


def one_user(_: Trial) -> str:
    return 'authorization { users: [{user: user0, password: p}] }\n'


def users(trial: Trial) -> str:
    return 'authorization { users: [%s] }\n' % '\n'.join(
        f'{{user: user{number}, password: p, permissions: {{publish: "{trial.subject()}.>"}}}}'
        for number in range(trial.population))


def tenants(trial: Trial) -> str:
    return accounts.with_tenants(trial.population)


def with_jetstream(trial: Trial) -> str:
    return one_user(trial) + trial.jetstream()


def jetstream_accounts(trial: Trial) -> str:
    return trial.jetstream() + 'accounts {\n%s\n}\n' % '\n'.join(
        f'A{number} {{ jetstream: true, users: [{{user: user{number}, password: p}}] }}'
        for number in range(trial.population))


def with_tls(trial: Trial) -> str:
    return one_user(trial) + str(certificates.block())


def log_in(server: Server, config: str, user: str) -> harness.Client:
    context = certificates.context() if 'tls {' in config else None
    client: harness.Client = server.client(user=user, tls=context, **{'pass': 'p'})
    return client


def reload(trial: Trial, configuration: Configuration, is_sized: bool,
           has_clients: bool = False) -> Turn:
    """Each reload adds a user, who then logs in. With `is_sized`, the cost is that for each member
    of the population."""
    def add_user() -> None:
        user = f'added{next(numbers)}'
        require(server.reload(config.replace('users: [', f'users: [{{user: {user}, password: p}}, ',
                                             1)), 'the reload has failed')
        log_in(server, config, user).close()

    config, numbers = configuration(trial), itertools.count()
    server = trial.start(config)
    for _ in range(trial.population if has_clients else 0):
        log_in(server, config, 'user0').subscribe(trial.subject())
    return trial.repeated(add_user, trial.population if is_sized else 1)


def reaped_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def start(trial: Trial, configuration: Configuration, is_sized: bool) -> Turn:
    """The time includes the stop, because only then is that of short-lived children exact."""
    def turn(count: int) -> Cost:
        began = reaped_seconds()
        for _ in range(count):
            with processes.on_server_cpu():  # A `preexec_fn` would add a fork of this program.
                server = Server(trial.program, *trial.flags(), config=config)
            client = log_in(server, config, 'user0')
            if 'jetstream' in config:
                engines.call(client, 'INFO')
            memory = usage.data_bytes(server)
            server.stop()
        return Cost(reaped_seconds() - began, count * (trial.population if is_sized else 1), memory)

    config = configuration(trial)
    return turn


def endpoint_row(name: str, *arguments: object, count: int = 40, population: int = 20,
                 **settings: Any) -> Row:
    return Row(f'monitoring: {name}', endpoint, arguments, count, population=population, **settings)


ALL = 'limit=100000'
ROWS = [
    endpoint_row('/healthz', with_clients, '/healthz', '"ok"', count=100),
    endpoint_row('/varz', with_clients, '/varz', '"in_msgs"'),
    endpoint_row('/routez', with_clients, '/routez', '"num_routes"'),
    endpoint_row('/metrics', with_clients, '/metrics', 'wirebird_', False, ('/varz', '"in_msgs"'),
                 count=15, instead="/varz, without its exporter's own time"),
    endpoint_row('/connz of 500 clients', with_clients, f'/connz?{ALL}', '"cid"', True, count=4,
                 population=500),
    endpoint_row('/connz of 500 clients with subscriptions', with_clients, f'/connz?subs=1&{ALL}',
                 '"subscriptions_list"', True, count=4, population=500),
    endpoint_row('/connz, the top 10 of 500 clients', with_clients, '/connz?sort=msgs_to&limit=10',
                 '"cid"', count=15, population=500),
    endpoint_row('/subsz of 500 clients', with_clients, f'/subsz?subs=1&{ALL}', '"sid"', True,
                 count=3, population=500),
    endpoint_row('/accstatz of 200 accounts', with_accounts, '/accstatz?unused=1', '"acc"', True,
                 count=10, population=200),
    endpoint_row('/jsz of 50 streams', with_streams, '/jsz?streams=1', '"last_seq"', True, count=15,
                 population=50, goal=EQUAL),
    *(Row(f'$SYS: {subject}', system_request, (user, subject, mark), 60, population=20)
      for user, subject, mark in (('sys', 'SERVER.PING', '"statsz"'),
                                  ('sys', 'SERVER.PING.VARZ', '"in_msgs"'),
                                  ('sys', 'ACCOUNT.A.INFO', '"account_name"'),
                                  ('a', 'USER.INFO', '"account"'))),
    Row('$SYS: SERVER.PING.CONNZ of 200 clients', system_request,
        ('sys', 'SERVER.PING.CONNZ', '"cid"', True), 10, population=200),
    Row('$SYS: events of a login and its end', client_events, (), 80),
    Row('reload: one user', reload, (one_user, False), 6),
    Row('reload: TLS', reload, (with_tls, False), 6, EQUAL),
    Row('reload: 500 clients', reload, (one_user, True, True), 3, population=500),
    Row('reload: 1,000 users', reload, (users, True), 2, population=1000),
    Row('reload: 300 accounts', reload, (tenants, True), 2, population=300),
    Row('reload: JetStream', reload, (with_jetstream, False), 3, EQUAL),
    *(Row(f'start: {name}', start, (configuration, population > 0), 1, goal, population)
      for name, configuration, goal, population in (
          ('one user', one_user, HALF, 0), ('1,000 users', users, HALF, 1000),
          ('300 accounts', tenants, HALF, 300), ('JetStream', with_jetstream, EQUAL, 0),
          ('50 JetStream accounts', jetstream_accounts, EQUAL, 50))),
]
