# mypy: allow-untyped-calls
"""What JetStream costs through Wirebird, beside the same nats-server alone.

Messages have 128 bytes, and go into one file stream over kernel sockets. All servers stay running
and take short turns, because the speed of a virtual machine drifts by more than they differ.

bulk   Asynchronous publishes and a pull consumer on one server with one worker.
calls  Publishes and direct gets, one at a time, with one replica on one server and with three on
       three servers. The client uses the server of the stream's leader. A figure is the median of
       the ratios to nats-server's turn in the same round.
"""

import math

from common import percentiles, processes, rounds, servers, usage
from common.options import BEFORE, NATS_SERVER, Options, Parser
from common.processes import Failure, Report
from common.rounds import Figures, Metric
from common.servers import Server
from common.tables import Output, Row, Table, digits
from tests import harness
from tests.engine import engines

MESSAGES_PER_TURN = 25_000
CORE_LATENCY = Metric('core round trip beside a saturated stream, median', 'ms')


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--load', 'perf/jetstream_load')
    parser.rounds()
    parser.number('--messages', 300_000, 2000, 'for bulk')
    parser.number('--round-trips', 1000, 20, 'beside the saturated stream')
    parser.number('--turns', 20, 1, 'of each server, for the calls')
    parser.number('--calls', 300, 30, 'in each turn')
    parser.number('--workers', [1, 4], [1], 'for the calls')
    parser.rows(PARTS)


def start(options: Options, program: str, replicas: int = 1, workers: int = 1) -> list[Server]:
    """Returns the servers of the stream BENCH, beginning with its leader."""
    own = '' if program == options.peer() else (
        f'jetstream_engine: "{options.peer()}"\ndataplane {{ workers: {workers}, cores: any }}\n')
    nodes = servers.cluster(
        program, replicas, config=lambda: f'jetstream {{ store_dir: "{harness.folder()}" }}\n{own}')
    client = nodes[0].client()
    engines.insist(client, 'STREAM.CREATE.BENCH', name='BENCH', subjects=['bench'],
                   num_replicas=replicas, allow_direct=True)
    if replicas > 1:
        engines.wait_for_direct_gets(nodes, 'BENCH')
        leader = engines.call(client, 'STREAM.INFO.BENCH')['cluster']['leader']
        nodes.sort(key=lambda node: bool(node.json_of('/varz')['server_name'] != leader))
    client.close()
    return nodes


def load(options: Options, server: Server, mode: str, count: int) -> Report:
    report = processes.run_json(options.path_of('load'), servers.address_of(server), mode, count)
    return percentiles.screen(report, count)


def core_latency_ms(options: Options, server: Server) -> float:
    flood = processes.Background(options.path_of('load'), servers.address_of(server), 'publish', 0)
    report = load(options, server, 'core', options.round_trips)
    if flood.child.poll() is not None:
        raise Failure('the publisher that saturates the stream has ended')
    flood.stop()
    return float(report['p50_us'] / 1000)


@processes.scope()
def bulk_round(options: Options) -> dict[str, Figures]:
    """What a server does between its turns counts too."""
    nodes = {name: start(options, program)[0] for name, program in options.servers().items()}
    figures: dict[str, Figures] = {name: {} for name in nodes}
    turns = math.ceil(options.messages / MESSAGES_PER_TURN)
    count = options.messages // turns
    for mode, item in ('publish', 'asynchronous publish'), ('pull', 'pulled message'):
        meters = {name: usage.Meter(node) for name, node in nodes.items()}
        rounds.alternate(turns, nodes, lambda node: load(options, node, mode, count))
        for name, meter in meters.items():
            cost = 1e6 * meter.cpu_seconds() / (turns * count)
            figures[name][Metric(f'CPU per {item}', 'µs')] = cost
    for name, node in nodes.items():
        figures[name][CORE_LATENCY] = core_latency_ms(options, node)
    return figures


def bulk(options: Options) -> Table:
    runs = [bulk_round(options) for _ in range(options.rounds)]
    results = {name: [run[name] for run in runs] for name in options.servers()}
    return Table(('Measurement', *results), rounds.rows_of(options, results))


def turn(options: Options, nodes: list[Server], mode: str) -> tuple[float, float]:
    """Returns the CPU time and the median latency."""
    meter = usage.Meter(*nodes)
    report = load(options, nodes[0], mode, options.calls)
    return meter.cpu_seconds(), report['p50_us']


@processes.scope()
def call_rows(options: Options, columns: dict[str, tuple[str, int]], replicas: int) -> list[Row]:
    tiers = {NATS_SERVER: start(options, options.peer(), replicas)} | {
        name: start(options, program, replicas, count)
        for name, (program, count) in columns.items()}
    rows: list[Row] = []
    for call, mode in ('publish', 'sync'), ('direct get', 'get'):
        turns = rounds.alternate(options.turns, tiers, lambda nodes: turn(options, nodes, mode))
        ratios = [rounds.median(own[figure] / peer[figure]
                                for own, peer in zip(turns[name], turns[NATS_SERVER]))
                  for name in columns for figure in (0, 1)]
        rows.append((f'{call}, replicas: {replicas}', *map(digits, ratios)))
    return rows


def calls(options: Options) -> Table:
    columns = {f'CPU time{" before" if name == BEFORE else ""}, workers: {count}': (program, count)
               for count in options.workers
               for name, program in options.servers(with_peer=False).items()}
    titles = [title for name in columns for title in (name, 'Median latency')]
    return Table(('One call at a time', *titles),
                 (row for replicas in (1, 3) for row in call_rows(options, columns, replicas)))


PARTS = {'bulk': bulk, 'calls': calls}


def measure(options: Options) -> Output:
    for name in options.select(PARTS):
        yield PARTS[name](options)
