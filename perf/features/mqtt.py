# mypy: allow-untyped-calls
"""MQTT. Logins, retained messages and QoS 1 and 2 pass through the storage engine."""

import itertools
import math

from common import processes
from features import jetstream
from features.trial import BURST_BYTES, EQUAL, HALF, LARGE, SMALL, Row, Trial, Turn, require
from measurements.mqtt import read_retained, retain
from tests import harness
from tests.harness import mqtt, mqtt5
from tests.mqtt.brokers import Broker

IN_FLIGHT = 20  # at QoS 1 and 2, as Mosquitto's clients have
FILTERS_MAX = 50  # of a device; at QoS 1, the servers refuse the 64th
TCP, WEBSOCKET, VERSION_5 = 'TCP', 'WebSocket', 'MQTT 5'


def start(trial: Trial, is_durable: bool = False) -> Broker:
    with processes.on_server_cpu():
        server = Broker(trial.program, jetstream=jetstream.durability(trial, is_durable),
                        engine=trial.options.peer(), flags=trial.flags(), workers=None,
                        preexec_fn=processes.die_with_parent)
    trial.processes.append(server)
    server.device()  # The first login creates the streams.
    return server


def qos0(trial: Trial, dialect: str, sizes: range, is_lone: bool, is_crowd: bool = False) -> Turn:
    """A subscriber gets the very bytes that were published."""
    def log_in() -> mqtt.Device:
        device: mqtt.Device = (server.device5() if is_version_5
                               else server.device(web=dialect == WEBSOCKET))
        return device

    def burst(count: int) -> None:
        sent = b''.join(itertools.islice(packets, count))
        publisher.send(sent)
        for each in readers:
            each.read_until(lambda: len(each.received) >= len(sent))
            require(each.received == sent, 'other messages have arrived')
            each.received = b''

    server, topic = start(trial), trial.subject('/')
    is_version_5 = dialect == VERSION_5 and trial.is_ours
    packets = itertools.cycle([
        mqtt5.publish_packet(topic, each) if is_version_5 else mqtt.publish_packet(topic, each)
        for each in trial.payloads(64, sizes)])
    publisher = log_in()
    readers = [log_in().subscribe(topic) for _ in range(trial.population if is_crowd else 1)]
    return trial.in_bursts(burst, 1 if is_lone else BURST_BYTES // sizes.stop, len(readers))


def acknowledged(trial: Trial, qos: int, in_flight: int, is_durable: bool) -> Turn:
    """From the publisher through storage to a subscriber with a persistent session."""
    def burst(count: int) -> None:
        bodies = dict(enumerate(itertools.islice(payloads, count), 1))
        publisher.send(b''.join(mqtt.publish_packet(topic, body, qos, id=number)
                                for number, body in bodies.items()))
        for number in bodies:
            publisher.reply(mqtt.PUBACK if qos == 1 else mqtt.PUBREC, number)
        if qos == 2:
            publisher.send(b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each)) for each in bodies))
            for number in bodies:
                publisher.reply(mqtt.PUBCOMP, number)
        for body in bodies.values():
            harness.expect(reader.take()[:3], (topic, body.decode(), qos))
        reader.wait(lambda: not reader.unreleased)

    server, topic = start(trial, is_durable), trial.subject('/')
    payloads = itertools.cycle(trial.payloads(64, SMALL))
    publisher, reader = server.device(), server.device('r', clean=False).subscribe(topic, qos=qos)
    return trial.in_bursts(burst, in_flight)


def to_nats(trial: Trial) -> Turn:
    def publish() -> None:
        publisher.publish(topic, body := next(payloads))
        harness.expect(reader.take().data, body)

    server, topic = start(trial), trial.subject('/')
    payloads = itertools.cycle(trial.payloads(64, SMALL))
    publisher, reader = server.device(), server.client().subscribe(topic.replace('/', '.'))
    return trial.repeated(publish)


def subscribe(trial: Trial, qos: int) -> Turn:
    """None of the retained messages matches."""
    def work(count: int) -> None:
        device = devices.pop()
        for number in itertools.islice(numbers, count):
            device.subscribe(topic := f'{root}/{number}', qos=qos)
        harness.expect(device.publish(topic, 'probe', qos).take()[:2], (topic, 'probe'))

    retain(server := start(trial), 100)
    root, numbers = trial.subject('/'), itertools.count()
    devices = [server.device() for _ in range((trial.options.rounds + 1)
                                              * math.ceil(trial.count / FILTERS_MAX))]
    return trial.in_bursts(work, FILTERS_MAX)


def login(trial: Trial, is_clean: bool, is_held: bool) -> Turn:
    def connect() -> None:
        device = server.device(f'{name}{next(numbers)}', clean=is_clean)
        if not is_held:
            device.disconnect()

    server, name, numbers = start(trial), trial.token(), itertools.count()
    return trial.repeated(connect)


def publish_retained(trial: Trial) -> Turn:
    def work(count: int) -> None:
        for number in itertools.islice(numbers, count):
            device.publish(topic := f'{root}/{number}', body := next(payloads), 1, True)
        server.wait_for_retained(topic, {topic: body.decode()})

    server, root, numbers = start(trial), trial.subject('/'), itertools.count()
    device, payloads = server.device(), itertools.cycle(trial.payloads(64, SMALL))
    return trial.metered(work)


def retained_reader(trial: Trial) -> Turn:
    def read() -> None:
        read_retained([reader := server.device()], size)
        reader.close()

    size = retain(server := start(trial), trial.population)
    return trial.repeated(read, trial.population)


ROWS = [
    *(Row(f'MQTT: QoS 0, {shape}', qos0, (TCP, sizes, is_lone), count)
      for shape, sizes, is_lone, count in (('lone', SMALL, True, 400),
                                           ('bulk', SMALL, False, 40_000),
                                           ('bulk, large', LARGE, False, 600))),
    Row('MQTT: QoS 0 over WebSocket, bulk', qos0, (WEBSOCKET, SMALL, False), 40_000),
    Row('MQTT: QoS 0 in MQTT 5, bulk', qos0, (VERSION_5, SMALL, False), 40_000,
        instead='MQTT 3.1.1'),
    Row('MQTT: QoS 0 to 100 devices, lone', qos0, (TCP, SMALL, True, True), 20, population=100),
    Row('MQTT: QoS 0 to a NATS client, lone', to_nats, (), 400),
    *(Row(f'MQTT: QoS {qos}, {shape}, {"durable" if is_durable else "unsynced"}', acknowledged,
          (qos, in_flight, is_durable), count // qos, EQUAL)
      for qos in (1, 2)
      for shape, in_flight, is_durable, count in (
          ('lone', 1, False, 120), (f'{IN_FLIGHT} in flight', IN_FLIGHT, False, 400),
          (f'{IN_FLIGHT} in flight', IN_FLIGHT, True, 40))),
    Row('MQTT: SUBSCRIBE at QoS 0, lone', subscribe, (0,), 200, HALF, holds=True),
    Row('MQTT: SUBSCRIBE at QoS 1, lone, unsynced', subscribe, (1,), 20, EQUAL, holds=True),
    Row('MQTT: clean login, lone', login, (True, False), 60, EQUAL),
    Row('MQTT: persistent login, lone, unsynced', login, (False, False), 60, EQUAL),
    Row('MQTT: idle client', login, (True, True), 100, EQUAL, holds=True),
    Row('MQTT: retained publish, lone, unsynced', publish_retained, (), 120, EQUAL),
    Row('MQTT: reader of 1,000 retained messages', retained_reader, (), 3, EQUAL, population=1000),
]
