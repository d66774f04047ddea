# mypy: allow-untyped-calls
"""The CPU time of libwirebird for requests, stored publishes and pulls, beside libnats (nats.c).

Both clients use TCP to the same Wirebird, and sleep while they wait. The time is that of all the
client's threads, including the kernel's share. Messages have 128 bytes, and the stream is in
memory. A lone call waits for the one before it. In bulk, 256 are open, or a pull has a batch of
256. Each pulled message is acknowledged. libnats has no asynchronous request, so in bulk it only
publishes with reply subjects and counts the replies. It has no shared memory either.

The exit code is 1 if libwirebird needs more than half of the time of libnats on TCP.
"""

from collections.abc import Iterator

from common import processes, rounds, servers
from common.options import Options, Parser
from common.tables import Output, Row, Table, digits
from tests import harness

RATIO_MAX = 0.5
BULK = 256
ROWS = {f'{title}, {how}': (kind, open_calls)
        for title, kind in (('request', 'request'), ('stored publish', 'store'), ('pull', 'pull'))
        for how, open_calls in (('lone', 1), ('in bulk', BULK))}


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.program('--program', 'perf/client/calls_cpu')
    parser.rounds(5)
    parser.number('--lone-calls', 3000, 50, 'in each run')
    parser.number('--bulk-calls', 60_000, 1000, 'in each run')
    parser.rows(ROWS)


def rows_of(options: Options, tcp: str, shm: str) -> Iterator[Row]:
    def cpu_us(client: tuple[str, str]) -> float:
        count = options.lone_calls if open_calls == 1 else options.bulk_calls
        return float(processes.run_json(options.path_of('program'), client[0], kind, open_calls,
                                        count, client[1], timeout=120)['cpu_us'])

    clients = {'libnats': ('libnats', tcp), 'tcp': ('libwirebird', tcp),
               'shm': ('libwirebird', shm)}
    for name in options.select(ROWS):
        kind, open_calls = ROWS[name]
        runs = rounds.alternate(options.rounds, clients, cpu_us)
        ratio = rounds.median(map(rounds.ratio, runs['tcp'], runs['libnats']))
        yield (name, *(digits(rounds.median(each)) for each in runs.values()), digits(ratio),
               options.check(ratio <= RATIO_MAX, name))


def measure(options: Options) -> Output:
    with processes.scope():
        socket = harness.folder() / 'nats.sock'
        server = servers.start(
            options.path_of('binary'), '--unix_socket', socket, '--idle', 'sleep', workers=1,
            config=f'jetstream {{ store_dir: "{harness.folder()}" }}\n'
                   f'jetstream_engine: "{options.peer()}"')
        with processes.on_server_cpu():
            service = processes.Background(options.path_of('program'), 'serve', f'shm://{socket}')
        service.read_line('serving')
        rows = rows_of(options, f'nats://{servers.address_of(server)}', f'shm://{socket}')
        yield Table(('Call', 'libnats, µs', 'libwirebird, µs', 'on shared memory, µs',
                     'Ratio on TCP', f'At most {RATIO_MAX}'), list(rows))
