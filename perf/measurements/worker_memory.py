# mypy: allow-untyped-calls
"""The memory of 2, 16 and 64 workers, idle and after all-to-all traffic.

Every client receives what all clients publish: first single messages, which fill the rings between
workers, then bursts, which travel outside the rings. A client's backlog is up to one burst of each
client, and counts as well. The exit code is 1 if a server exceeds 300 MiB.
"""

import functools

from common import processes, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.servers import Server
from common.tables import Output
from tests import harness

MIB_MAX = 300
# Alternating subjects make each message a record of its own.
SINGLES = b''.join(b'PUB %d 512\r\n%s\r\n' % (i % 2, bytes(512)) for i in range(32))
BURST = 16 * (b'PUB all 1024\r\n%s\r\n' % bytes(1024))


def add_options(parser: Parser) -> None:
    parser.servers(peer=False)
    parser.rounds(1)
    parser.number('--workers', [2, 16, 64], [4])
    parser.number('--bursts', 20, 2, 'of 16 KiB from each client')


def exchange(clients: list[harness.Client], data: bytes) -> None:
    """Payloads are counted by their bytes, which are all NUL."""
    for client in clients:
        client.send(data)
    for client in clients:
        missing = len(clients) * data.count(0)
        while missing > 0:
            if not (piece := client.socket.recv(1 << 20)):
                raise Failure('the server has closed a connection')
            missing -= piece.count(0)


@processes.scope()
def memory(workers: int, options: Options, program: str) -> Figures:
    server = Server(program, workers=workers)
    clients = [server.client().subscribe('*', 1) for _ in range(workers)]
    idle = usage.total_bytes(server)
    for data in [SINGLES] * max(1, 64 // workers) + [BURST] * options.bursts:
        exchange(clients, data)
    return {Metric(f'{workers} idle workers', 'MiB'): idle / usage.MIB,
            Metric(f'{workers} workers after the traffic', 'MiB', limit=MIB_MAX):
                usage.total_bytes(server) / usage.MIB}


def measure(options: Options) -> Output:
    yield side_by_side(options, [functools.partial(memory, count) for count in options.workers])
