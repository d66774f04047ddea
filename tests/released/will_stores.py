"""Stored wills and unfinished deliveries, as a crash of a release left them. To record them:

    python3 -m tests.released.will_stores BINARY tests/released/COMMIT-wills.tar.xz

tests/mqtt/stores_test.py opens each archive."""

import sys
import tarfile

from tests.harness import enter_own_network, expect, mqtt
from tests.mqtt.brokers import Broker

RETAINED = {f'state/{each}': 'on' for each in range(4)}
ORDERS = [(f'orders/{each}' if each % 2 else 'orders', str(each)) for each in range(6)]
FOR_EVER = 2 ** 32 - 1


def fill(server):
    writer = server.device()
    for topic, body in RETAINED.items():
        writer.publish(topic, body, 1, True)
    for name, pattern, orders in ('panel', 'state/+', []), ('reader', 'orders/#', ORDERS):
        device = server.device5(name, session=FOR_EVER, receive=2)
        device.acknowledges = False
        device.subscribe(pattern, qos=1)
        for order in orders:
            writer.publish(*order, 1)
        device.wait(lambda: len(device.messages) == 2)
        device.disconnect()
    sensor = server.device('sensor', clean=False, will=('status', 'offline', 1, True))
    sensor.publish('status', 'online', 1, True)
    sensor.send(mqtt.publish_packet('orders', 'unreleased', 2, id=77))
    sensor.reply(mqtt.PUBREC, 77)
    server.kill()


def check_sessions(server):
    """Other servers can do this too."""
    reader, sensor = (server.device(each, clean=False) for each in ('reader', 'sensor'))
    assert reader.has_session and sensor.has_session
    received = [reader.take()[:2] for _ in ORDERS]
    expect(sorted(received), sorted(ORDERS))
    sensor.answer(mqtt.PUBREL, 77).reply(mqtt.PUBCOMP, 77)
    expect(reader.take().body, 'unreleased')
    return received


def check(server):
    server.wait_for_retained('status', {'status': 'offline'})
    expect(check_sessions(server), ORDERS)
    panel = server.device('panel', clean=False)
    expect(dict(panel.take()[:2] for _ in RETAINED), RETAINED)


def record(binary, path):
    fill(server := Broker(binary))
    with tarfile.open(path, 'w:xz') as archive:
        archive.add(server.store, 'store')


if __name__ == '__main__':
    enter_own_network()
    record(*sys.argv[1:])
