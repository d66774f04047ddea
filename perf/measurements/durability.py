# mypy: allow-untyped-calls
"""The rates of group commit, beside nats-server with `sync_interval: always` and without syncs.

Messages of 128 bytes go into one file stream. The stores are in the temporary directory, so set
TMPDIR to the disk that you want to measure. All servers stay running and take short turns. A ratio
is the median of the ratios within each round. The exit code is 1 if one misses its target, or if
reads cause a sync.
"""

import dataclasses
import select
import time

from common import processes, rounds, servers
from common.options import Options, Parser
from common.processes import Failure
from common.tables import Output, Row, Table, digits, number
from measurements import jetstream
from tests import harness
from tests.engine import engines
from tests.harness import mqtt
from tests.mqtt.brokers import Broker

GROUP_COMMIT, ALWAYS, UNSYNCED = 'Wirebird', 'nats-server, always', 'nats-server, unsynced'
PUBACK_BYTES = 4


@dataclasses.dataclass(frozen=True)
class Load:
    label: str
    calls: int  # under way
    target: float  # the lowest ratio to `other`
    other: str = ALWAYS
    replicas: int = 1
    is_mqtt: bool = False


LOADS = [Load('1 call under way', 1, 0.9), Load('16 calls', 16, 5), Load('256 calls', 256, 25),
         Load('4,000 calls', 4000, 0.7, UNSYNCED),
         Load('100 MQTT devices with QoS 1', 100, 15, is_mqtt=True),
         Load('three replicas, 256 calls', 256, 0.95, replicas=3)]


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.load_tool()
    parser.number('--turns', 5, 1, 'of each server')
    parser.number('--seconds', 1.0, 0.1, 'of each turn')
    parser.number('--warm-up', 0.3, 0.01, 'before each turn')
    parser.rows(load.label for load in LOADS)


def start(options: Options, name: str, replicas: int) -> list[servers.Server]:
    program = options.path_of('binary') if name == GROUP_COMMIT else options.peer()
    setting = 'sync_interval: always' if name == ALWAYS else ''
    if replicas > 1:
        return jetstream.start(options, program, replicas, setting=setting)
    with processes.on_server_cpu():
        return [Broker(program, 'dataplane { cores: any }' if name == GROUP_COMMIT else '',
                       jetstream=setting, workers=1, engine=options.peer(),
                       preexec_fn=processes.die_with_parent)]


def mqtt_rate(options: Options, server: Broker, count: int) -> float:
    """Each device waits for its PUBACK. A session that is away makes the messages stay."""
    server.device('away', clean=False).subscribe('bench', qos=1).disconnect()
    devices = [server.device() for _ in range(count)]
    sockets = {each.socket.fileno(): each.socket for each in devices}
    packet, poller = mqtt.publish_packet('bench', jetstream.SMALL * 'x', 1, id=1), select.poll()
    for each in sockets.values():
        poller.register(each, select.POLLIN)
        each.sendall(packet)
    done, began = 0, time.perf_counter()
    while count > 0:
        for descriptor, _ in poller.poll():
            if len(sockets[descriptor].recv(PUBACK_BYTES)) != PUBACK_BYTES:
                raise Failure('the server has closed a device')
            done += 1
            if time.perf_counter() < began + options.seconds:
                sockets[descriptor].sendall(packet)
            else:
                count -= 1
    rate = done / (time.perf_counter() - began)
    server.device('away').disconnect()  # ends the session
    for each in sockets.values():
        each.close()
    return rate


def rate(options: Options, nodes: list[servers.Server], load: Load) -> float:
    if isinstance(server := nodes[0], Broker) and load.is_mqtt:
        return mqtt_rate(options, server, load.calls)
    return float(jetstream.bench(
        options, nodes, 'stream', '--size', jetstream.SMALL, '--pending', load.calls, '--replicas',
        len(nodes), '--on-leader', *jetstream.for_a_turn(options))['messages_per_second'])


@processes.scope()
def row(options: Options, load: Load) -> Row:
    tiers = {name: start(options, name, load.replicas) for name in (GROUP_COMMIT, ALWAYS, UNSYNCED)}
    rates = rounds.alternate(options.turns, tiers, lambda nodes: rate(options, nodes, load))
    ratio = rounds.median(map(rounds.ratio, rates[GROUP_COMMIT], rates[load.other]))
    options.check(ratio >= load.target,
                  f'{load.label}: {ratio:.2f} times {load.other}, instead of {load.target}')
    return (load.label, *(number(rounds.median(each)) for each in rates.values()),
            f'{digits(ratio)} times {load.other.split()[-1]}')


@processes.scope()
def syncs_of_reads(options: Options) -> int:
    def syncs() -> int:
        return int(server.json_of('/jsz')['wirebird']['durability']['syncs'])

    server, = start(options, GROUP_COMMIT, 1)
    client = server.client()
    engines.add_stream(client, 'S', allow_direct=True)
    engines.store_message(client, 'S', 'value')
    before = harness.wait_for('the count of syncs', syncs)
    for _ in range(1000):
        harness.expect(client.request('$JS.API.DIRECT.GET.S.S').body, 'value')
        engines.call(client, 'STREAM.INFO.S')
    return int(syncs() - before)


def measure(options: Options) -> Output:
    chosen = options.select(load.label for load in LOADS)
    yield Table(('Publishes per second', GROUP_COMMIT, ALWAYS, UNSYNCED, 'Ratio'),
                (row(options, load) for load in LOADS if load.label in chosen))
    count = syncs_of_reads(options)
    yield f'Syncs during 2,000 reads: {count} ({options.check(count == 0, "reads cause syncs")})'
