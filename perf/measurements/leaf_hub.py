# mypy: allow-untyped-calls
"""The memory and the restart of a hub with thousands of leaf connections.

This program plays the leaf nodes. Each logs in to one of the accounts and announces the subjects of
its site and the one for loop detection. It is back when the hub has answered the PING behind them.
The time runs from the start of the hub's process. Compression is off.
"""

import json
import select
import socket
import time

from common import processes, servers, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests import harness

HANDSHAKES_AT_ONCE = 1000  # fewer than a listener's backlog


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds()
    parser.number('--leaves', 5000, 100)
    parser.number('--accounts', 250, 10, 'among which they are divided')
    parser.number('--subjects', 5, about='of each leaf node')


def configuration(port: int, account_count: int) -> str:
    accounts = '\n'.join(f'A{i} {{ users: [{{user: u{i}, password: p}}] }}'
                         for i in range(account_count))
    return (f'accounts {{\n{accounts}\n}}\nleafnodes {{ compression: off, '
            f'listen: "127.0.0.1:{port}", authorization {{ timeout: 60 }} }}\n')


def handshake(number: int, accounts: int, subject_count: int) -> bytes:
    name = f'site{number}'
    login = {'user': f'u{number % accounts}', 'pass': 'p', 'name': name, 'cluster': name,
             'server_id': name, 'headers': True, 'version': '2.12.0', 'compress_mode': 'off',
             'remote_account': '$G', 'protocol': 3}
    subjects = [f'$LDS.{number:022}', *(f'{name}.{i}' for i in range(subject_count))]
    return (f'CONNECT {json.dumps(login)}\r\n' + ''.join(f'LS+ {each}\r\n' for each in subjects)
            + 'PING\r\n').encode()


def connect_all(port: int, handshakes: list[bytes]) -> None:
    """Returns when each connection has got its PONG."""
    poll = harness.cleanup.enter_context(select.epoll())
    links: dict[int, socket.socket] = {}
    tails: dict[int, bytes] = {}  # the last bytes of the connections that still wait
    deadline = time.monotonic() + harness.PATIENCE
    while len(links) < len(handshakes) or tails:
        while len(links) < len(handshakes) and len(tails) < HANDSHAKES_AT_ONCE:
            link = harness.cleanup.enter_context(socket.socket())
            if link.connect_ex(('127.0.0.1', port)) != 0:  # The hub does not listen yet.
                link.close()
                break
            link.sendall(handshakes[len(links)])
            links[link.fileno()], tails[link.fileno()] = link, b''
            poll.register(link, select.EPOLLIN)
        for number, _ in poll.poll(0.002):
            if not (piece := links[number].recv(1 << 16)):
                raise Failure(f'the hub has closed a connection: {tails.get(number)!r}')
            if number in tails:
                tails[number] = tails[number][-60:] + piece
                if b'PONG\r\n' in tails[number]:
                    del tails[number]
                    deadline = time.monotonic() + harness.PATIENCE
        if time.monotonic() > deadline:
            raise Failure(f'only {len(links) - len(tails)} leaf nodes have connected')


@processes.scope()
def restart(options: Options, program: str) -> Figures:
    port = harness.free_port()
    handshakes = [handshake(number, options.accounts, options.subjects)
                  for number in range(options.leaves)]
    config, began = configuration(port, options.accounts), time.monotonic()
    hub = servers.start(program, wait=None, config=config)
    connect_all(port, handshakes)
    seconds = time.monotonic() - began
    return {Metric(f'memory of a hub with {options.leaves:,} leaf nodes', 'MiB'):
            usage.total_bytes(hub) / usage.MIB,
            Metric('time until all are back after its restart', 's'): seconds}


def measure(options: Options) -> Output:
    yield side_by_side(options, [restart])
