"""Imported MQTT messages as a release stored them. To record those of a new release:

    python3 -m tests.released.import_stores BINARY tests/released/COMMIT-imports.tar.xz

tests/mqtt/stores_test.py opens each archive."""

import sys
import tarfile

from tests.harness import enter_own_network, expect, settle
from tests.mqtt.brokers import (Broker, accounts, count_of, wait_until_acknowledged,
                                wait_until_offline)

ACCOUNTS = accounts(
    a='exports: [{stream: "feed.>"}], imports: [{service: {account: B, subject: in.order}}]',
    b='exports: [{service: in.order}], '
      'imports: [{stream: {account: A, subject: "feed.>"}, prefix: in}]')
FILTERS = {'reader': 'in/#', 'member': '$share/workers/in/#'}
# The published topic, the imported topic, the body and the QoS.
MESSAGES = [('feed/a', 'in/feed/a', 'first', 1), ('feed/v1.2', 'in/feed/v1.2', 'second', 2),
            ('in/order', 'in/order', 'third', 1)]


def fill(server):
    client = server.client('b')
    for name, topics in FILTERS.items():
        server.device(name, 'b', clean=False).subscribe(topics, qos=1).disconnect()
    wait_until_offline(client, None)
    settle([client], [server.client('b')])
    source = server.device(user='a')
    for topic, _, body, qos in MESSAGES:
        source.publish(topic, body, qos)
    expect(count_of(client, '$MQTT_msgs'), len(MESSAGES))


def check(server):
    devices = [server.device(name, 'b', clean=False) for name in FILTERS]
    for each in devices:
        expect([each.take()[:3] for _ in MESSAGES],
               [(topic, body, 1) for _, topic, body, _ in MESSAGES])
    server.device(user='a').publish('feed/a', 'live', 1)
    expect([each.take()[:3] for each in devices], len(devices) * [('in/feed/a', 'live', 1)])
    wait_until_acknowledged(server.client('b'))


def record(binary, path):
    fill(server := Broker(binary, ACCOUNTS))
    expect(server.stop(), 0)
    with tarfile.open(path, 'w:xz') as archive:
        archive.add(server.store, 'store')


if __name__ == '__main__':
    enter_own_network()
    record(*sys.argv[1:])
