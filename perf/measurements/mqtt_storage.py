# mypy: allow-untyped-calls
"""MQTT's QoS 1: the CPU time of a delivery, and the duration of a large SUBSCRIBE.

delivery   Five subscribers get messages of 8 kB. That may take 1.15 times the CPU time of --before.
subscribe  One SUBSCRIBE goes to a cluster of three nodes, and may take as long as with nats-server.
"""

import time

from common import processes, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests.harness import mqtt
from tests.mqtt.brokers import Broker, cluster

READERS, BURST = 5, 100


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds()
    parser.number('--bursts', 10, 1, f'of {BURST} messages')
    parser.number('--filters', 500, 5, 'of the SUBSCRIBE')
    parser.rows(PARTS)


@processes.scope()
def delivery(options: Options, program: str) -> Figures:
    with processes.on_server_cpu():
        server = Broker(program, workers=1, engine=options.peer())
    readers = [server.device().subscribe('camera/+', qos=1) for _ in range(READERS)]
    writer, meter = server.device(), usage.Meter(server)
    for burst in range(options.bursts):
        writer.send(b''.join(mqtt.publish_packet(f'camera/{each % 50}', f'{burst} {each:8000}', 1,
                                                 id=each + 1) for each in range(BURST)))
        for reader in BURST * readers:
            reader.take()
    return {Metric('CPU per delivery, with the storage engine', 'µs', before_target=1.15):
            1e6 * meter.cpu_seconds() / (READERS * BURST * options.bursts)}


@processes.scope()
def subscribe(options: Options, program: str) -> Figures:
    # nats-server limits the sum of max_ack_pending over the filters of a session.
    settings = 'max_ack_pending: 100, stream_replicas: 3, js_api_timeout: "60s"'
    device = cluster(3 * [program], settings)[0].device('many', clean=False)
    device.patience, began = 600, time.monotonic()
    device.subscribe(*(f'sensor/{each}' for each in range(options.filters)), qos=1)
    return {Metric(f'SUBACK for {options.filters} filters', 's', peer_target=1):
            time.monotonic() - began}


PARTS = {'delivery': delivery, 'subscribe': subscribe}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
