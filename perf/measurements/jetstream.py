# mypy: allow-untyped-calls
"""What JetStream costs through Wirebird, beside the same nats-server alone.

Messages have 128 bytes, and go into one file stream over kernel sockets. All servers stay running
and take short turns, because the speed of a virtual machine drifts by more than they differ.

bulk   Asynchronous publishes and a pull consumer on one server with one worker.
calls  Publishes and direct gets of clients that each wait for their response, with one replica on
       one server and with three on three servers. The clients use the server of the stream's
       leader. They call again at once, but in the last column together only 2,000 times a second
       (1,000 with replicas). A cell has the CPU time of a call and its median latency. Each is the
       median of the ratios to nats-server's turn in the same round.
"""

import json
import math
from typing import NamedTuple

from common import go_threads, percentiles, processes, rounds, servers, usage
from common.options import BEFORE, Options, Parser
from common.processes import Background, Failure, Report
from common.rounds import Figures, Metric
from common.servers import Server
from common.tables import Output, Row, Table, series
from tests import harness
from tests.engine import engines

LOW_RATES = {1: 2000, 3: 1000}  # calls per second, by the number of replicas
MESSAGES_PER_TURN = 25_000
CORE_LATENCY = Metric('plain round trip beside a saturated stream, median', 'ms')


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--load', 'perf/jetstream_load')
    parser.program('--clients-program', 'perf/jetstream_clients')
    parser.rounds()
    parser.number('--messages', 300_000, 2000, 'for bulk')
    parser.number('--round-trips', 1000, 20, 'beside the saturated stream')
    parser.number('--turns', 7, 1, 'of each server, for the calls')
    parser.number('--seconds', 0.2, 0.05, 'of each turn')
    parser.number('--clients', [1, 16, 100, 1000], [1, 16], 'that wait for their calls')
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
    nodes = {}
    for name, program in go_threads.with_second_peer(options.servers()).items():
        with go_threads.of_column(name):
            nodes[name] = start(options, program)[0]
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
    results = {name: [run[name] for run in runs] for name in runs[0]}
    return Table(('Measurement', *options.servers()), rounds.rows_of(options, results))


class Tier(NamedTuple):
    nodes: list[Server]
    clients: Background


def start_tier(options: Options, program: str, replicas: int, workers: int = 1) -> Tier:
    nodes = start(options, program, replicas, workers)
    clients = Background(options.path_of('clients_program'), servers.address_of(nodes[0]),
                         max(options.clients))
    clients.read_line('connected')
    return Tier(nodes, clients)


def turn(options: Options, tier: Tier, call: str, clients: int, rate: int) -> tuple[float, float]:
    """Returns the CPU time of a call, and the median latency."""
    began = usage.cpu_seconds(*tier.nodes)
    print(call, clients, options.seconds, rate, file=tier.clients.child.stdin, flush=True)
    report = json.loads(tier.clients.read_line('"calls"'))
    return (rounds.ratio(usage.cpu_seconds(*tier.nodes) - began, report['calls']),
            percentiles.screen(report, report['calls'])['latency_p50_us'])


def call_cells(options: Options, tiers: dict[str, Tier], call: str, clients: int,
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
             start_tier(options, program, replicas, count) for count in options.workers
             for name, program in options.servers(with_peer=False).items()}
    for name in go_threads.PEERS:
        with go_threads.of_column(name):
            tiers[name] = start_tier(options, options.peer(), replicas)
    loads = [(count, 0) for count in options.clients]
    loads.append((max(options.clients), LOW_RATES[replicas]))
    rows: list[Row] = []
    for title, call in ('publish', 'put'), ('direct get', 'get'):
        columns = [call_cells(options, tiers, call, *load) for load in loads]
        rows += [(f'{title}, replicas: {replicas}, {name}', *(each[name] for each in columns))
                 for name in columns[0]]
    return rows


def calls(options: Options) -> Table:
    return Table(('Waiting clients', *(f'{count:,}' for count in options.clients),
                  f'{max(options.clients):,} at a low rate'),
                 (row for replicas in LOW_RATES for row in call_rows(options, replicas)))


PARTS = {'bulk': bulk, 'calls': calls}


def measure(options: Options) -> Output:
    for name in options.select(PARTS):
        yield PARTS[name](options)
