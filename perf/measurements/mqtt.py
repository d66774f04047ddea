# mypy: allow-untyped-calls
"""MQTT's rates, CPU time and memory, and the cost of retained messages.

Messages have 128 bytes, and an idle client has one subscription. Distant subscribers are at a leaf
node with a round trip of 80 ms to JetStream. The exit code is 1 if a target relative to nats-server
is missed, or if a rate or the memory is over 10 % worse than with --before.
"""

import functools
import time
import typing
from collections.abc import Callable

from common import processes, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests.harness import mqtt
from tests.mqtt.brokers import UNSYNCED, Broker
from tests.mqtt.lines import Sites

STORAGE_RATIO_MAX = 1.25  # to nats-server, for work that the storage engine dominates


class Cost(typing.NamedTuple):
    seconds: float
    cpu_seconds: float
    client_bytes: int


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.program('--load', 'perf/mqtt_load')
    parser.rounds()
    parser.number('--divisor', 1, 50, 'of the numbers of clients and messages')
    parser.rows(PARTS)


def scaled(options: Options, count: int) -> int:
    return max(1, int(count // options.divisor))


def start(options: Options, program: str) -> Broker:
    with processes.on_server_cpu():
        return Broker(program, jetstream=UNSYNCED, workers=1, engine=options.peer())


@processes.scope()
def load(options: Options, program: str, qos: int, subscribers: int, messages: int) -> Cost:
    server = start(options, program)
    server.device().subscribe('creates/the/streams', qos=1)
    empty = usage.Meter(server)
    clients = processes.Background(options.path_of('load'), server.mqtt_port, qos, subscribers,
                                   messages)
    clients.read_line('ready')
    client_bytes, meter = empty.added_bytes(), usage.Meter(server)
    print(file=clients.child.stdin, flush=True)
    cost = Cost(float(clients.read_line('.')), meter.cpu_seconds(), client_bytes)
    server.kill()  # This saves the time to end thousands of sessions.
    return cost


def qos0(subscribers: int, messages: int, options: Options, program: str) -> Figures:
    subscribers, messages = scaled(options, subscribers), scaled(options, messages)
    label = 'MQTT deliveries per second at QoS 0'
    label += f', 1 to {subscribers}' if subscribers > 1 else ''
    return {Metric(label, peer_target=4, before_target=0.9, more_is_better=True):
            subscribers * messages / load(options, program, 0, subscribers, messages).seconds}


def qos1(options: Options, program: str) -> Figures:
    messages = scaled(options, 20_000)
    return {Metric('CPU per MQTT message at QoS 1, with the engine', 'µs', STORAGE_RATIO_MAX):
            1e6 * load(options, program, 1, 1, messages).cpu_seconds / messages}


def idle(options: Options, program: str) -> Figures:
    clients = scaled(options, 10_000)
    return {Metric('memory of an idle MQTT client', 'KiB', peer_target=0.25, before_target=1.1):
            load(options, program, 0, clients, 0).client_bytes / clients / 1024}


def retain(server: Broker, count: int) -> int:
    """Returns the bytes of these messages for a subscriber with QoS 0."""
    packets = b''.join(mqtt.publish_packet(f'state/{each}', 'on', 0, True) for each in range(count))
    device = server.device()
    device.send(packets)
    device.publish('last', 'x', 1, True)
    server.wait_for_retained('last', {'last': 'x'})
    return len(packets)


def read_retained(readers: list[mqtt.Device], size: int) -> None:
    for reader in readers:
        reader.send(mqtt.packet(mqtt.SUBSCRIBE, mqtt.word(1), mqtt.string('state/#'), b'\0'))
        reader.reply(mqtt.SUBACK)
    for reader in readers:
        if not reader.read_until(lambda: len(reader.received) >= size):
            raise Failure('the server has closed a subscriber of retained messages')


@processes.scope()
def distant(retained: int, options: Options, program: str) -> Figures:
    sites, count = Sites(program, workers=1), scaled(options, retained) if retained else 0
    size, edge = retain(sites.hub, count), sites.edge()
    edge.wait_for_retained('last', {'last': 'x'})
    device = edge.device()
    sites.line.delay, began = 0.04, time.monotonic()
    if count:
        read_retained([device], size)
    else:
        device.subscribe(*(f'devices/{each}/state' for each in range(200)))
    sites.line.delay, seconds = 0, time.monotonic() - began
    what = f'{count:,} retained messages' if count else '200 filters'
    return {Metric(f'a distant SUBSCRIBE with {what}', 'ms', STORAGE_RATIO_MAX): 1000 * seconds}


@processes.scope()
def dashboards(options: Options, program: str) -> Figures:
    server, count = start(options, program), scaled(options, 5000)
    size, readers = retain(server, count), [server.device() for _ in range(20)]
    meter = usage.Meter(server)
    read_retained(readers, size)
    return {Metric(f'CPU for 20 readers of {count:,} retained messages', 'ms', STORAGE_RATIO_MAX):
            1000 * meter.cpu_seconds()}


def cpu_per_operation(label: str, target: float, server: Broker, count: int,
                      operation: Callable[[int], object]) -> Figures:
    meter = usage.Meter(server)
    for number in range(count):
        operation(number)
    return {Metric(f'CPU per MQTT {label}, with the engine', 'µs', target):
            1e6 * meter.cpu_seconds() / count}


@processes.scope()
def qos2(is_clean: bool, options: Options, program: str) -> Figures:
    device, ids = (server := start(options, program)).device('d', clean=is_clean), range(1, 21)

    def publish(_: int) -> None:
        device.send(b''.join(mqtt.publish_packet('t', 128 * 'x', 2, id=each) for each in ids))
        for each in ids:
            device.reply(mqtt.PUBREC, each)
        device.send(b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each)) for each in ids))
        for each in ids:
            device.reply(mqtt.PUBCOMP, each)
    label = f'burst of {len(ids)} at QoS 2 in a {"clean" if is_clean else "persistent"} session'
    return cpu_per_operation(label, 1, server, scaled(options, 500), publish)


@processes.scope()
def subscribe(options: Options, program: str) -> Figures:
    retain(server := start(options, program), 100)
    device = server.device()
    return cpu_per_operation('SUBSCRIBE', 0.5, server, scaled(options, 10_000),
                             lambda number: device.subscribe(f'devices/{number}/state'))


@processes.scope()
def connect(options: Options, program: str) -> Figures:
    (server := start(options, program)).device()
    return cpu_per_operation('connection', 1, server, scaled(options, 3000),
                             lambda number: server.device(f'd{number}').disconnect())


PARTS: dict[str, Callable[[Options, str], Figures]] = {
    'qos0': functools.partial(qos0, 1, 2_000_000), 'fan-out': functools.partial(qos0, 1000, 5000),
    'qos1': qos1, 'qos2': functools.partial(qos2, True),
    'qos2-persistent': functools.partial(qos2, False), 'subscribe': subscribe, 'connect': connect,
    'idle': idle, 'filters': functools.partial(distant, 0),
    'few-retained': functools.partial(distant, 50),
    'many-retained': functools.partial(distant, 3000), 'dashboards': dashboards}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
