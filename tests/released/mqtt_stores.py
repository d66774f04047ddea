"""MQTT sessions and retained messages as a release stored them. To record those of a new release:

    python3 -m tests.released.mqtt_stores BINARY tests/released/COMMIT-mqtt.tar.xz

tests/mqtt/stores_test.py opens each archive."""

import sys
import tarfile

from tests.harness import OLDEST, enter_own_network, expect, mqtt
from tests.mqtt.brokers import Broker, accounts, wait_until_offline

# The arguments of the server, the user, and the highest QoS.
SETUPS = {'plain': ({}, None, 2),
          'domain': ({'more': accounts(), 'jetstream': 'domain: site'}, 'a', 2),
          'oldest_engine': ({'engine': OLDEST}, None, 1)}
RETAINED = {'state/a': 'new', 'state/ü/': '\0\r\n'}


def fill(server, user, qos):
    device = server.device('reader', user, clean=False)
    device.subscribe('orders/#', qos=qos).subscribe('news').disconnect()
    wait_until_offline(server.client(user), 'reader')
    writer = server.device('writer', user, clean=False)
    writer.publish('orders/1', 'first', 1).publish('orders/2', 'second', qos)
    for topic, body in ('state/a', 'old'), ('state/b', 'x'), ('state/b', ''), *RETAINED.items():
        writer.publish(topic, body, 1, True)
    server.wait_for_retained('state/#', RETAINED, user=user)
    if qos == 2:
        writer.send(mqtt.publish_packet('orders/3', 'unreleased', 2, id=77))
        writer.reply(mqtt.PUBREC, 77)
    writer.disconnect()
    expect(server.stop(), 0)


def check(server, user, qos):
    server.wait_for_retained('state/#', RETAINED, user=user)
    reader, writer = (server.device(each, user, clean=False) for each in ('reader', 'writer'))
    assert reader.flush().has_session and writer.has_session
    expect([reader.take()[:3] for _ in range(2)],
           [('orders/1', 'first', 1), ('orders/2', 'second', qos)])
    if qos == 2:
        writer.answer(mqtt.PUBREL, 77).reply(mqtt.PUBCOMP, 77)
        expect(reader.take()[:3], ('orders/3', 'unreleased', 2))
    for topic, granted in ('news', 0), ('orders', 1):
        writer.publish(topic, 'live', 1)
        expect(reader.take()[:3], (topic, 'live', granted))
    reader.disconnect()
    writer.publish('state/a', '', 1, True).publish('state/ü/', 'replaced', 1, True)
    server.wait_for_retained('state/#', {'state/ü/': 'replaced'}, user=user)


def record_all(binary, path):
    with tarfile.open(path, 'w:xz') as archive:
        for name, (how, *login) in SETUPS.items():
            fill(server := Broker(binary, **how), *login)
            archive.add(server.store, name)


if __name__ == '__main__':
    enter_own_network()
    record_all(*sys.argv[1:])
