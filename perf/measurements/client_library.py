# mypy: allow-untyped-calls
"""Latency and rates of libwirebird, beside bare rings, iceoryx, ZeroMQ and libnats.

One thread publishes and receives. The server, or a relay for the paths that have none, runs on
another CPU. Latency is for 20,000 messages of 64 B per second, from the moment at which a message
was due. Higher rates overload TCP on a slow core. libnats and ZeroMQ pass each message between
threads, and get 5,000, so that no queue is measured. memif needs root.

The bare rings run before and after each turn, and show the placement of the cores. Percentiles come
from the merged turns of one placement, and need 20 samples above them. Other turns are repeated.
The run counts as disturbed if that does not help, or if the bare rings' 99th percentile exceeds
100 µs.

With --before, two builds take turns on shared memory, each with its own libwirebird under the same
client_path. Each placement gets its own row, and is judged if it has three rounds. A round in which
the cores moved is left out. The quiet clients send 125 messages a second in all, and each of them
pauses for 112 ms, so that a worker with the default --idle no longer polls its ring. The pair of
rings beside them carries 20,000 messages a second. A row may take 1.1 times as long as before.
"""

import functools
from collections.abc import Callable, Iterator, Mapping

from common import go_threads, percentiles, plots, processes, rounds, servers
from common.options import Options, Parser, existing_file
from common.processes import Report
from common.tables import Output, Table, digits, number
from comparison import client_path, library_turns, paths, placement
from tests import harness

RATE_SIZES_KIB = (1, 64)
RATE_SECONDS_MAX = 0.3
# Two intervals between messages. Only a pause of the machine delays the bare rings by that much.
FLOOR_P99_MAX_US = 100
FLOOR, SHM, MEMIF, TCP = ('two bare rings', 'libwirebird, shared memory',
                          'libwirebird, own stack over memif', 'libwirebird, TCP')
PEER, LIBNATS = 'libwirebird and nats-server', 'libnats and nats-server, at 5,000 per second'
TWO_THREADS = ', 2 threads'
CURVES = {FLOOR: 'two bare rings (floor)', SHM: 'shared memory', MEMIF: 'memif',
          TCP: 'kernel sockets (TCP)', PEER: 'nats-server (TCP)'}

Results = Mapping[str, list[Report]]


def add_options(parser: Parser) -> None:
    parser.servers()
    for flag, server in ('--library', '--binary'), ('--before-library', '--before'):
        parser.add_argument(flag, type=existing_file, metavar='PATH',
                            help=f'with --before; default: {library_turns.LIBRARY} of the build '
                                 f'that has {server}')
    parser.program('--program', 'perf/client/client_path')
    parser.rounds(5)
    parser.seconds(1)
    parser.rows([*PATHS, *library_turns.TARGETS])


def library(options: Options, scheme: str, sizes: tuple[int, ...] = ()) -> Report:
    def rate(size: int) -> float:
        return float(client_path.run(options, 'rate', 'library', url, size=1024 * size,
                                     seconds=min(options.seconds, RATE_SECONDS_MAX))['per_second'])

    url = client_path.start_server(options.path_of('binary'), *client_path.SPIN)[scheme]
    return client_path.run(options, 'latency', 'library', url) | {'rates': [*map(rate, sizes)]}


def memif(options: Options) -> Report:
    path = paths.SharedMemory(paths.MEMIF)
    path.start(options.path_of('binary'))
    return client_path.run(options, 'latency', 'library', path.host, path.generator_nic,
                           f'{paths.GENERATOR_IP}/24')


def iceoryx(options: Options) -> Report:
    with processes.on_server_cpu():
        daemon = processes.Background('iox-roudi')
    daemon.read_line('RouDi is ready')
    report = client_path.run(options, 'latency', 'iceoryx', '')
    # The relay ends by SIGKILL. RouDi cannot stop cleanly before it has noticed that.
    daemon.read_line('not responding')
    return report


def peer(mode: str, client: str, threads: int, options: Options) -> Report:
    with go_threads.count(threads):
        server = servers.start(options.peer())
    return client_path.run(options, mode, client, f'nats://{servers.address_of(server)}')


PEERS = {PEER: ('latency', 'library'), LIBNATS: ('light', 'libnats')}
PATHS: dict[str, Callable[[Options], Report]] = {
    FLOOR: lambda options: client_path.run(options, 'latency', 'rings', ''),
    SHM: lambda options: library(options, 'shm', RATE_SIZES_KIB),
    MEMIF: memif,
    'libwirebird, Unix socket': lambda options: library(options, 'unix'),
    TCP: lambda options: library(options, 'tcp', RATE_SIZES_KIB),
    'iceoryx through a polling relay': iceoryx,
    'ZeroMQ through a proxy, `ipc://`, at 5,000 per second': lambda options: client_path.run(
        options, 'light', 'zeromq', f'ipc://{harness.folder()}/zmq'),
    **{name: functools.partial(peer, *how, 1) for name, how in PEERS.items()},
}


def latency_of(results: Results, name: str) -> Callable[[float], float]:
    """Returns the µs for a fraction of the messages. For nats-server, the better figure counts."""
    both = [percentiles.merged(results[each]) for each in (name, name + TWO_THREADS)
            if each in results]
    return lambda fraction: go_threads.better(percentiles.of_tail(each, fraction) for each in both)


def output_of(options: Options, results: Results) -> Iterator[Table | plots.Plot]:
    latencies = {name: latency_of(results, name) for name in PATHS if name in results}
    if FLOOR in latencies and (tail := latencies[FLOOR](0.99)) > FLOOR_P99_MAX_US:
        options.report_disturbance(f'the 99th percentile of the bare rings was {digits(tail)} µs')
    yield Table(('Path', *(f'{name}, µs' for name in percentiles.TAIL_TABLE),
                 *(f'{size} KiB, per second' for size in RATE_SIZES_KIB)),
                [(name, *(digits(latency(each)) for each in percentiles.TAIL_TABLE.values()),
                  *(number(rounds.median(rates))
                    for rates in zip(*(run.get('rates', []) for run in results[name]))))
                 for name, latency in latencies.items()])
    curves = {title: latencies[name] for name, title in CURVES.items() if name in latencies}
    yield plots.Plot('latency-by-percentile', [*plots.by_percentile(
        'libwirebird, 20,000 messages of 64 B per second', curves)],
        description='Latency by percentile.')


def measure(options: Options) -> Output:
    if options.before:
        yield from library_turns.compare(options)
        return
    chosen = {name: PATHS[name] for name in options.select(PATHS)}
    chosen |= {name + TWO_THREADS: functools.partial(peer, *how, 2)
               for name, how in PEERS.items() if name in chosen}
    turn = client_path.between_bare_rings(options, processes.scope()(lambda path: path(options)))
    yield from output_of(options, placement.alternate(options, chosen, turn))
