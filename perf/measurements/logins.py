# mypy: allow-untyped-calls
"""Logins by user token, and the latency of a connected client meanwhile.

Users with tokens of their own connect, and then send CONNECT as fast as this program signs their
nonces.

rate     The whole server runs on one CPU.
latency  A connected client sends itself a message every millisecond. Wirebird's worker has one CPU,
         and its other threads share that of the load. nats-server may use both.
"""

import contextlib
import functools
import os
import time
from multiprocessing.connection import Connection

from common import percentiles, processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.servers import Server
from common.tables import Output
from common.tokens import ACCOUNT_LIMITS, USER_LIMITS, Key
from tests import harness

User = tuple[Key, str]  # with its token


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds()
    parser.number('--logins', 10_000, 100)
    parser.rows(PARTS)


@functools.cache
def mint(count: int) -> tuple[str, list[User]]:
    """Returns a configuration, and users of its one account."""
    operator, account, rules = Key('operator'), Key('account'), {'allow': ['app.>', '_INBOX.>']}
    token = operator.issue(account, limits=ACCOUNT_LIMITS)
    config = (f'operator: "{operator.issue(operator)}"\nresolver: MEMORY\n'
              f'resolver_preload {{{account.public}: "{token}"}}\nauthorization {{timeout: 60}}\n')
    keys = (Key('user') for _ in range(count))
    return config, [(key, account.issue(key, pub=rules, sub=rules, **USER_LIMITS)) for key in keys]


def log_in(server: Server, users: list[User]) -> None:
    clients = [harness.Connection(server) for _ in users]
    for client, (key, token) in zip(clients, users):
        signature = key.sign(client.greeted().info['nonce'])
        client.send(f'CONNECT {{"verbose":false,"jwt":"{token}","sig":"{signature}"}}\r\nPING\r\n')
    for client in clients:
        client.read_through(b'PONG\r\n')


@processes.scope()
def rate(options: Options, program: str) -> Figures:
    config, users = mint(options.logins)
    server = servers.start(program, config=config)
    meter = usage.Meter(server)
    log_in(server, users)
    return {Metric('logins by token per CPU second', more_is_better=True):
            len(users) / meter.cpu_seconds()}


def probe(client: harness.Client, pipe: Connection) -> None:
    """Measures round trips until the pipe asks for them."""
    with contextlib.suppress(PermissionError):  # The load on this CPU must not delay the probe.
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    pipe.send('ready')
    times = []
    while not pipe.poll(0.001):
        began = time.perf_counter()
        client.send(b'PUB app.probe 5\r\nprobe\r\n')
        client.read_through(b'\r\nprobe\r\n')
        times.append(time.perf_counter() - began)
    pipe.send(times)


@processes.scope()
def latency(options: Options, program: str) -> Figures:
    config, users = mint(options.logins)
    if program == options.peer():
        os.sched_setaffinity(0, {processes.SERVER_CPU, processes.GENERATOR_CPU})
        server = Server(program, config=config)
        processes.use_generator_cpu()
    else:
        server = servers.start(program, config=config)
        for pid, thread in usage.thread_times(server):
            if not usage.read(f'{pid}/task/{thread}/comm').startswith('worker'):
                os.sched_setaffinity(thread, {processes.GENERATOR_CPU})
    client = server.client(key=users[0][0], jwt=users[0][1]).subscribe('app.probe')
    pipe = processes.fork(functools.partial(probe, client))
    pipe.recv()
    log_in(server, users)
    pipe.send('stop')
    return {Metric("a connected client's 99th percentile meanwhile", 'ms'):
            1000 * percentiles.of(pipe.recv(), 0.99)}


PARTS = {'rate': rate, 'latency': latency}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
