# mypy: allow-untyped-calls
"""Latency and rates of libwirebird, beside bare rings, iceoryx, ZeroMQ and libnats.

One thread publishes and receives. The server, or a relay for the paths that have none, runs on
another CPU. Latency is for 20,000 messages of 64 B per second, from the moment at which a message
was due. Higher rates overload TCP on a slow core. libnats and ZeroMQ pass each message between
threads, and get 5,000, so that no queue is measured. memif needs root.

With --before, two builds take turns on shared memory, each with its own libwirebird under the same
client_path. The bare rings run before and after each turn, and show the placement of the cores.
Each placement gets its own row, and is judged if it has three rounds. A round in which the cores
moved is left out. The quiet clients send 125 messages a second in all, and each of them pauses for
112 ms, so that a worker with the default --idle no longer polls its ring. The pair of rings beside
them carries 20,000 messages a second. The targets refer to release 0.7.0. Against any other
version, a row may take 1.1 times as long.
"""

from collections.abc import Callable

from common import go_threads, percentiles, processes, rounds, servers
from common.options import Options, Parser, existing_file
from common.tables import Output, Table, number
from comparison import client_path, library_turns, paths
from tests import harness

MESSAGES_PER_SECOND = {'latency': 20_000, 'light': 5000}  # by the mode of client_path
RATE_SIZES_KIB = (1, 64)
LIBNATS = 'libnats and nats-server, at 5,000 per second'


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


def latency(options: Options, *path: str, mode: str = 'latency') -> list[float]:
    samples = int(options.seconds * MESSAGES_PER_SECOND[mode])
    return [percentiles.screen(client_path.run(options, mode, *path), samples)['latency_p50_us']]


def library(options: Options, scheme: str, sizes: tuple[int, ...] = ()) -> list[float]:
    url = client_path.start_server(options.path_of('binary'), *client_path.SPIN)[scheme]
    return latency(options, 'library', url) + [
        client_path.run(options, 'rate', 'library', url, size=1024 * size)['per_second']
        for size in sizes]


def memif(options: Options) -> list[float]:
    path = paths.SharedMemory(paths.MEMIF)
    path.start(options.path_of('binary'))
    return latency(options, 'library', path.host, path.generator_nic, f'{paths.GENERATOR_IP}/24')


def iceoryx(options: Options) -> list[float]:
    with processes.on_server_cpu():
        daemon = processes.Background('iox-roudi')
    daemon.read_line('RouDi is ready')
    result = latency(options, 'iceoryx', '')
    # The relay ends by SIGKILL. RouDi cannot stop cleanly before it has noticed that.
    daemon.read_line('not responding')
    return result


def libnats(options: Options, threads: int) -> list[float]:
    with go_threads.count(threads):
        server = servers.start(options.peer())
    return latency(options, 'libnats', f'nats://{servers.address_of(server)}', mode='light')


PATHS: dict[str, Callable[[Options], list[float]]] = {
    'two bare rings': lambda options: latency(options, 'rings', ''),
    'libwirebird, shared memory': lambda options: library(options, 'shm', RATE_SIZES_KIB),
    'libwirebird, own stack over memif': memif,
    'libwirebird, Unix socket': lambda options: library(options, 'unix'),
    'libwirebird, TCP': lambda options: library(options, 'tcp', RATE_SIZES_KIB),
    'iceoryx through a polling relay': iceoryx,
    'ZeroMQ through a proxy, `ipc://`, at 5,000 per second':
        lambda options: latency(options, 'zeromq', f'ipc://{harness.folder()}/zmq', mode='light'),
    LIBNATS: lambda options: libnats(options, 1),
}


def measure(options: Options) -> Output:
    if options.before:
        yield from library_turns.compare(options)
        return
    chosen = {name: processes.scope()(PATHS[name]) for name in options.select(PATHS)}
    if LIBNATS in chosen:
        chosen[go_threads.TWO_THREADS] = processes.scope()(lambda options: libnats(options, 2))
    results = rounds.alternate(options.rounds, chosen, lambda path: path(options))
    medians = {name: [rounds.median(column) for column in zip(*runs)]
               for name, runs in results.items()}
    if LIBNATS in medians:
        both = medians[LIBNATS] + medians.pop(go_threads.TWO_THREADS)
        medians[LIBNATS] = [go_threads.better(both)]
    yield Table(('Path', 'Median latency, µs', *(f'{n} KiB, per second' for n in RATE_SIZES_KIB)),
                [(name, *map(number, figures)) for name, figures in medians.items()])
