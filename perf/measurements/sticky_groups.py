# mypy: allow-untyped-calls
"""The server's CPU time for a job in a sticky queue group, beside that in a random one.

Each member has a connection of its own. Jobs have 128 bytes, and all groups get the same keys. A
first pass fills the caches, and is reported separately.
"""

import select

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import alternate, median, ratio
from common.tables import Output, Row, Table
from tests import harness

TARGETS = {12: 1.3, 1000: 2}  # by the number of members
QUEUES = {'r': 'random', 's': 'q~subject', 't': 'q~token2'}  # by the first token of their subjects
BATCH = 5000


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.rounds(9)
    parser.number('--workers', [1, 4], [2])
    parser.number('--members', list(TARGETS), [12])
    parser.number('--keys', 100_000, 100, 'each of which gets one job in each round')


@processes.scope()
def row(options: Options, workers: int, count: int) -> Row:
    server = servers.start(options.path_of('binary'), workers=workers)
    members, poller = {}, select.poll()
    for _ in range(count):
        client = server.client()
        for token, queue in QUEUES.items():
            client.subscribe(f'{token}.> {queue}', token)
        members[client.socket.fileno()] = client.socket
        poller.register(client.socket, select.POLLIN)
    publisher = server.client()

    def nanoseconds_per_job(token: str) -> float:
        meter = usage.Meter(server)
        for first in range(0, options.keys, BATCH):
            keys = range(first, min(first + BATCH, options.keys))
            publisher.send(''.join(f'PUB {token}.{key:08}.new 128\r\n{"#":128}\r\n'
                                   for key in keys))
            missing = len(keys)
            while missing:
                parts = [members[each].recv(1 << 16)
                         for each, _ in poller.poll(1000 * harness.PATIENCE)]
                if not parts or not all(parts):
                    raise processes.Failure(f'{missing} jobs are missing')
                missing -= sum(part.count(b'#') for part in parts)
        return float(1e9 * meter.cpu_seconds() / options.keys)

    tokens = {queue: token for token, queue in QUEUES.items()}
    nanoseconds_per_job('r')  # The server touches its buffers for the first time.
    plain, *sticky = alternate(1 + options.rounds, tokens, nanoseconds_per_job).values()
    ratios = [median(map(ratio, each[1:], plain[1:])) for each in sticky]
    if target := TARGETS.get(count):
        options.check(max(ratios) <= target, f'{count} members: {max(ratios):.2f}, not {target}')
    cold = ratio(max(each[0] for each in sticky), median(plain))
    return workers, count, f'{median(plain):.0f} ns', *(f'{each:.2f}' for each in (*ratios, cold))


def measure(options: Options) -> Output:
    yield Table(('Workers', 'Members', 'Random job', '~subject, times that', '~token2',
                 'First pass'),
                (row(options, workers, count)
                 for workers in options.workers for count in options.members))
