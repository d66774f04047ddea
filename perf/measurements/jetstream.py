# mypy: allow-untyped-calls
"""What JetStream costs through Wirebird, beside the same nats-server alone.

The loads are the modes stream, consume and kv of `wirebird bench`. Messages have 128 bytes, and go
into a file stream over kernel sockets. All servers stay running and take short turns, because the
speed of a virtual machine drifts by more than they differ. No server waits for the disk;
`perf/run durability` measures that.

bulk     Asynchronous publishes and a pull consumer on one server with one worker.
calls    Publishes and direct gets of clients that each wait for their response, with one replica on
         one server and with three on three servers. The clients use the server of the stream's
         leader. They call again at once, but in the last column together only 2,000 times a second
         (1,000 with replicas). A cell has the CPU time of a call and its median latency. Each is
         the median of the ratios to nats-server's turn in the same round.
targets  Lone calls, calls beside bulk loads and bulk rates of a single server, beside --before.
         With one core, the clients have another. With two cores, the clients share those. The exit
         code is 1 if a call beside a flood takes 50 ms, or if a figure is worse than its target.
"""

import contextlib
import functools
import itertools
import json
import math
import os
import statistics
import threading
import time
from collections.abc import Callable, Iterator

from common import go_threads, percentiles, processes, rounds, servers, usage
from common.options import BEFORE, WIREBIRD, Options, Parser
from common.processes import Background, Failure, Report
from common.rounds import Figures, Metric
from common.servers import Server
from common.tables import Output, Row, Table, digits, number, series
from tests import harness
from tests.engine import engines
from tests.mqtt.brokers import UNSYNCED, Broker

LOW_RATES = {1: 2000, 3: 1000}  # calls per second, by the number of replicas
MESSAGES_PER_TURN = 25_000
SMALL, LARGE = 128, 128 * 1024  # bytes
PUBLISHES_UNDER_WAY, BYTES_UNDER_WAY = 4000, 16 << 20
ROUND_TRIP_INTERVAL_SECONDS = 0.002  # of the mode quiet, at most, if the server answers at once
GETS_BESIDE_BULK = 50  # within one second
CALLS: dict[str, tuple[object, ...]] = {'publish': ('stream',),
                                        'direct get': ('kv', '--puts', 0, '--keys', 1)}
CORE_LATENCY = Metric('plain round trip beside a saturated stream, median', 'ms')
LATENCY_RATIO_MAX = 1.15  # to --before
RATE_RATIO_MIN = 0.95
CONSUMER_CALL_ADDED_MS_MAX = 0.3
CONSUMER_CALL_BESIDE_FLOOD_MS_MAX = 50


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.rounds()
    parser.number('--messages', 300_000, 2000, 'for bulk')
    parser.number('--round-trips', 1000, 20, 'beside the saturated stream')
    parser.number('--turns', 7, 1, 'of each server, for the calls and the targets')
    parser.number('--seconds', 0.2, 0.05, 'of each turn')
    parser.number('--warm-up', 0.3, 0.01, 'before each turn; new connections count as quiet ones')
    parser.number('--clients', [1, 16, 100, 1000], [1, 16], 'that wait for their calls')
    parser.number('--workers', [1, 4], [1], 'for the calls')
    parser.number('--cores', [1, 2], about='of the server and its engine, for the targets')
    parser.number('--bulk-bytes', 128 << 20, 1 << 20, 'of large messages in a turn of the targets')
    parser.rows(PARTS)


def start(options: Options, program: str, replicas: int = 1, workers: int = 1,
          setting: str = UNSYNCED) -> list[Server]:
    own = '' if program == options.peer() else (
        f'jetstream_engine: "{options.peer()}"\ndataplane {{ workers: {workers}, cores: any }}\n')
    return servers.cluster(program, replicas, config=lambda: (
        f'jetstream {{ store_dir: "{harness.folder()}"\n{setting} }}\n{own}'))


def bench(options: Options, nodes: list[Server], *arguments: object) -> Report:
    """Runs the load tool on the CPUs of this program. The tool fails if a message is lost."""
    report = processes.run_json(
        options.path_of('load'), *arguments, '--server', servers.address_of(*nodes), '--json',
        '--server-pid', ','.join(str(node.child.pid) for node in nodes),
        timeout=servers.LOAD_TIMEOUT_SECONDS)
    return percentiles.screen(report, max(report.get(key, 0) for key in servers.SAMPLE_COUNTS))


def for_a_turn(options: Options) -> tuple[object, ...]:
    return '--seconds', f'{options.seconds:.3f}', '--warm-up', f'{options.warm_up:.3f}'


def in_bulk(mode: str, size: int = SMALL) -> tuple[object, ...]:
    """Large messages get a smaller window, because the engine drops what exceeds its queue."""
    pending = min(PUBLISHES_UNDER_WAY, BYTES_UNDER_WAY // size) if mode == 'stream' else 2
    return mode, '--size', size, '--pending', pending


@contextlib.contextmanager
def bulk_publisher(options: Options, server: Server) -> Iterator[None]:
    """Enters the block when the load runs."""
    def stored_messages() -> int:
        return int(server.json_of('/jsz')['messages'])

    wanted = stored_messages() + PUBLISHES_UNDER_WAY
    publisher = Background(options.path_of('load'), *in_bulk('stream'), '--seconds', 600,
                           '--server', servers.address_of(server))
    harness.wait_for('the bulk load', lambda: stored_messages() >= wanted)
    yield
    if publisher.child.poll() is not None:
        raise Failure('the publisher that saturates the stream has ended')
    publisher.stop()


def core_latency_ms(options: Options, server: Server) -> float:
    """The mode quiet runs for a given time, so a slow server needs a longer run."""
    seconds = options.round_trips * ROUND_TRIP_INTERVAL_SECONDS
    with bulk_publisher(options, server):
        while True:
            report = bench(options, [server], 'quiet', '--publishers', 0, '--warm-up', 0,
                           '--seconds', f'{seconds:.3f}')
            if report['round_trips'] >= options.round_trips:
                return float(report['round_trip_p50_us'] / 1000)
            seconds *= 1.2 * options.round_trips / max(report['round_trips'], 1)


@processes.scope()
def bulk_round(options: Options) -> dict[str, Figures]:
    nodes = {}
    for name, program in go_threads.with_second_peer(options.servers()).items():
        with go_threads.of_column(name):
            nodes[name] = start(options, program)[0]
    figures: dict[str, Figures] = {name: {} for name in nodes}
    turns = math.ceil(options.messages / MESSAGES_PER_TURN)
    for mode, item in ('stream', 'asynchronous publish'), ('consume', 'pulled message'):
        reports = rounds.alternate(turns, nodes, lambda node: bench(
            options, [node], *in_bulk(mode), '--count', options.messages // turns))
        for name, own in reports.items():
            cost = statistics.mean(each['server_cpu_ns_per_message'] for each in own) / 1000
            figures[name][Metric(f'CPU per {item}', 'µs')] = cost
    for name, node in nodes.items():
        figures[name][CORE_LATENCY] = core_latency_ms(options, node)
    return figures


def bulk(options: Options) -> Table:
    runs = [bulk_round(options) for _ in range(options.rounds)]
    results = {name: [run[name] for run in runs] for name in runs[0]}
    return Table(('Measurement', *options.servers()), rounds.rows_of(options, results))


def turn(options: Options, nodes: list[Server], call: str, clients: int,
         rate: int) -> tuple[float, float]:
    """Returns the CPU time of a call in nanoseconds, and the median latency in microseconds."""
    report = bench(options, nodes, *CALLS[call], '--clients', clients, '--pending', 1,
                   '--replicas', len(nodes), '--on-leader', *for_a_turn(options),
                   *(['--rate', rate] if rate else []))
    return report['server_cpu_ns_per_message'], report['latency_p50_us']


def call_cells(options: Options, tiers: dict[str, list[Server]], call: str, clients: int,
               rate: int) -> dict[str, str]:
    """Returns the cell of each tier of Wirebird. The better nats-server gives the larger ratio."""
    def ratio(name: str, peer: str, figure: int) -> float:
        return rounds.median(rounds.ratio(own[figure], other[figure])
                             for own, other in zip(turns[name], turns[peer]))

    turns = rounds.alternate(options.turns, tiers,
                             lambda tier: turn(options, tier, call, clients, rate))
    return {name: series(go_threads.better((ratio(name, peer, figure) for peer in go_threads.PEERS),
                                           more_is_better=True) for figure in (0, 1))
            for name in tiers if name not in go_threads.PEERS}


@processes.scope()
def call_rows(options: Options, replicas: int) -> list[Row]:
    tiers = {f'workers: {count}{", before" if name == BEFORE else ""}':
             start(options, program, replicas, count) for count in options.workers
             for name, program in options.servers(with_peer=False).items()}
    for name in go_threads.PEERS:
        with go_threads.of_column(name):
            tiers[name] = start(options, options.peer(), replicas)
    loads = [(count, 0) for count in options.clients]
    loads.append((max(options.clients), LOW_RATES[replicas]))
    rows: list[Row] = []
    for call in CALLS:
        columns = [call_cells(options, tiers, call, *load) for load in loads]
        rows += [(f'{call}, replicas: {replicas}, {name}', *(each[name] for each in columns))
                 for name in columns[0]]
    return rows


def calls(options: Options) -> Table:
    return Table(('Waiting clients', *(f'{count:,}' for count in options.clients),
                  f'{max(options.clients):,} at a low rate'),
                 (row for replicas in LOW_RATES for row in call_rows(options, replicas)))


class Caller:
    """One server of the targets, and clients that each wait for their response."""

    def __init__(self, options: Options, program: str, cores: int) -> None:
        os.sched_setaffinity(0, processes.CPUS[:cores])
        self.server = Broker(program, 'dataplane { cores: any }', workers=cores,
                             jetstream=UNSYNCED, engine=options.peer(),
                             preexec_fn=processes.die_with_parent)
        if cores == 1:
            processes.use_generator_cpu()
        self.options, self.numbers = options, itertools.count()
        self.client, self.device = self.server.client(), self.server.device()
        engines.add_stream(self.client, 'BENCH', subjects=['bench'])
        engines.add_stream(self.client, 'KV', subjects=['key'], allow_direct=True)
        self.client.subscribe('answer', 'answer')
        self.put()

    def ask(self, subject: str, body: str, wanted: bytes, first: str = '') -> None:
        """Reads the socket itself, which adds less time than the parser of the harness."""
        self.client.send(f'{first}PUB {subject} answer {len(body)}\r\n{body}\r\n')
        response = b''
        while b'}\r\n' not in response and (piece := self.client.socket.recv(4096)):
            response += piece
        if b'PING\r\n' in response:
            self.client.send('PONG\r\n')
        if wanted not in response:
            raise Failure(f'{subject} has the response {response!r}')

    def put(self) -> None:
        self.ask('key', '{' + (SMALL - 2) * ' ' + '}', b'"seq"')

    def mqtt_publish(self) -> None:
        self.device.publish('topic', SMALL * 'x', qos=1)

    def create_consumer(self) -> None:
        """Leaves the inbox of the previous one, which the engine then removes."""
        inbox = f'inbox.{next(self.numbers)}'
        config = {'deliver_subject': inbox, 'deliver_policy': 'new', 'ack_policy': 'none',
                  'mem_storage': True, 'inactive_threshold': 100_000_000}
        self.ask('$JS.API.CONSUMER.CREATE.KV', json.dumps({'stream_name': 'KV', 'config': config}),
                 b'"created"', f'UNSUB inbox\r\nSUB {inbox} inbox\r\n')

    def median_ms(self, call: Callable[['Caller'], None], pause: float = 0) -> tuple[float, int]:
        """Returns the median latency in one turn, and the number of calls."""
        times: list[float] = []
        end = time.perf_counter() + self.options.seconds
        while (began := time.perf_counter()) < end or len(times) < percentiles.SAMPLES_MIN:
            call(self)
            times.append(1000 * (time.perf_counter() - began))
            if pause:
                time.sleep(pause)
        return rounds.median(times), len(times)

    def purge(self) -> None:
        """The put waits until the engine has read its backlog."""
        self.put()
        engines.call(self.client, 'STREAM.PURGE.BENCH')

    def wait_for_load(self, messages: int) -> None:
        harness.wait_for('the bulk load', lambda: engines.call(
            self.client, 'STREAM.INFO.BENCH')['state']['messages'] >= messages)


def lone_figures(name: str, cost_us: float, latency_ms: float) -> Figures:
    return {Metric(f'lone {name}, CPU', 'µs', before_target=LATENCY_RATIO_MAX): cost_us,
            Metric(f'lone {name}, median', 'ms', before_target=LATENCY_RATIO_MAX): latency_ms}


def lone(name: str, call: str, caller: Caller) -> Figures:
    cost_ns, latency_us = turn(caller.options, [caller.server], call, 1, 0)
    return lone_figures(name, cost_ns / 1000, latency_us / 1000)


def lone_mqtt_publish(caller: Caller) -> Figures:
    began = usage.cpu_seconds(caller.server)
    latency, count = caller.median_ms(Caller.mqtt_publish)
    cost = 1e6 * (usage.cpu_seconds(caller.server) - began) / count
    return lone_figures('MQTT publish at QoS 1', cost, latency)


def get_beside_bulk(caller: Caller) -> Figures:
    with bulk_publisher(caller.options, caller.server):
        report = bench(caller.options, [caller.server], *CALLS['direct get'], '--count',
                       GETS_BESIDE_BULK, '--rate', GETS_BESIDE_BULK)
    return {Metric('get beside a bulk publisher, median', 'ms', before_target=LATENCY_RATIO_MAX):
            report['latency_p50_us'] / 1000}


def bulk_rates(size: int, caller: Caller) -> Figures:
    count = caller.options.bulk_bytes // max(size, 2048)
    label = f'{size} B' if size < 1024 else f'{size // 1024} KiB'
    return {Metric(f'{name} of {label} per second', before_target=RATE_RATIO_MIN,
                   more_is_better=True):
            bench(caller.options, [caller.server], *in_bulk(mode, size), '--count',
                  count)['messages_per_second']
            for mode, name in (('stream', 'publishes'), ('consume', 'pulls'))}


IDLE_CONSUMER_CALL = Metric('SUB and a new consumer, median', 'ms')


def consumer_call(caller: Caller) -> Figures:
    return {IDLE_CONSUMER_CALL: caller.median_ms(Caller.create_consumer, pause=0.002)[0]}


def consumer_call_beside_flood(caller: Caller) -> Figures:
    def flood() -> None:
        burst = f'PUB bench {SMALL}\r\n{SMALL * "x"}\r\n'.encode() * 5000
        while not has_ended.is_set():
            shipper.send(burst)
        shipper.flush().close()

    shipper, has_ended = caller.server.client(), threading.Event()
    thread = threading.Thread(target=flood)
    thread.start()
    try:
        caller.wait_for_load(MESSAGES_PER_TURN)
        latency, _ = caller.median_ms(Caller.create_consumer, pause=0.002)
    finally:
        has_ended.set()
        thread.join()
    caller.purge()
    return {Metric('the same beside an unacknowledged flood', 'ms',
                   limit=CONSUMER_CALL_BESIDE_FLOOD_MS_MAX): latency}


TARGET_LOADS: list[Callable[[Caller], Figures]] = [
    functools.partial(lone, 'put', 'publish'), functools.partial(lone, 'get', 'direct get'),
    lone_mqtt_publish, get_beside_bulk,
    functools.partial(bulk_rates, SMALL), functools.partial(bulk_rates, LARGE), consumer_call,
    consumer_call_beside_flood]


def target_row(options: Options, cores: int, metric: Metric, turns: dict[str, list[float]]) -> Row:
    """The ratio is the median of the ratios within each round."""
    label = f'cores: {cores}, {metric.label}'
    medians = {name: rounds.median(values) for name, values in turns.items()}
    cells = [number(each, metric.unit) for each in medians.values()]
    if metric.limit:
        options.check(medians[WIREBIRD] < metric.limit, f'{label} exceeds {metric.limit} ms')
    if BEFORE not in turns:
        return label, *cells
    ratio = rounds.median(map(rounds.ratio, turns[WIREBIRD], turns[BEFORE]))
    if target := metric.before_target:
        options.check(ratio >= target if metric.more_is_better else ratio <= target,
                      f'{label}: {ratio:.2f} times {BEFORE}, instead of {target}')
    if metric == IDLE_CONSUMER_CALL:
        options.check(medians[WIREBIRD] - medians[BEFORE] <= CONSUMER_CALL_ADDED_MS_MAX,
                      f'{label} has grown by more than {CONSUMER_CALL_ADDED_MS_MAX} ms')
    return label, *cells, digits(ratio)


@processes.scope()
def target_rows(options: Options, cores: int) -> list[Row]:
    callers = {name: Caller(options, program, cores)
               for name, program in options.servers(with_peer=False).items()}
    rows: list[Row] = []
    for each in TARGET_LOADS:
        runs = rounds.alternate(options.turns, callers, each)
        rows += [target_row(options, cores, metric,
                            {name: [run[metric] for run in own] for name, own in runs.items()})
                 for metric in runs[WIREBIRD][0]]
    return rows


def targets(options: Options) -> Table:
    return Table(('Measurement', WIREBIRD, *([BEFORE, 'Ratio'] if options.before else [])),
                 (row for cores in options.cores for row in target_rows(options, cores)))


PARTS = {'bulk': bulk, 'calls': calls, 'targets': targets}


def measure(options: Options) -> Output:
    for name in options.select(PARTS):
        yield PARTS[name](options)
