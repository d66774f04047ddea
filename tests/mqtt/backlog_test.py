"""Backlogs of any size arrive, and stored messages keep their order across a session's filters.

WIREBIRD_FLEET=10000 sets the number of devices that return together."""

import os
import socket

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, mqtt, settle
from tests.mqtt.brokers import (UNSYNCED, Broker, api_calls, cluster, consumers, count_of,
                                hub_and_leaf, wait_until_acknowledged)

# No repetition after a timeout may hide a lost message.
OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s", stream_replicas: 1\n'
FILTERS, TOPICS = ['a/#', 'b', '+/c'], ['a', 'a/x', 'b', 'b', 'd/c']


def publish_all(writer, numbers, qos=1, size=0, topics=TOPICS):
    """All are in flight at once."""
    writer.send(b''.join(
        mqtt.publish_packet(topics[each * each // 3 % len(topics)], str(each).ljust(size), qos,
                            id=each + 1) for each in numbers))
    for each in numbers:
        writer.reply(mqtt.PUBACK if qos == 1 else mqtt.PUBREC, each + 1)
    if qos == 2:
        writer.send(b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each + 1)) for each in numbers))
        for each in numbers:
            writer.reply(mqtt.PUBCOMP, each + 1)


def expect_all(reader, numbers):
    expect([int(reader.take().body) for _ in numbers], list(numbers))


def test_a_backlog_far_above_max_pending_arrives_and_lets_alarms_pass():
    server = Broker(more='max_pending: 1MB', mqtt=OPTIONS, jetstream=UNSYNCED)
    server.device('d', clean=False).subscribe(*FILTERS, qos=1).subscribe('alarm').disconnect()
    publish_all(writer := server.device(), range(400), size=100_000)
    reader = server.device('d', clean=False)
    expect_all(reader, range(10))
    writer.publish('alarm', '-1').flush()
    rest = [int(reader.take().body) for _ in range(391)]
    assert rest.index(-1) < 300
    rest.remove(-1)
    expect((rest, server.json_of('/varz')['slow_consumers']), (list(range(10, 400)), 0))


def test_a_backlog_beyond_the_consumers_windows_keeps_its_order():
    server = Broker(mqtt=OPTIONS + 'max_ack_pending: 16', jetstream=UNSYNCED)
    for qos, window in (1, 1), (1, 1000), (2, 5):
        server.device5('d', session=60).subscribe(*FILTERS, qos=qos).disconnect()
        publish_all(server.device(), range(200), qos)
        reader = server.device5('d', clean=False, session=60, receive=window)
        expect_all(reader, range(200))
        reader.disconnect()


def test_a_fleet_returns_together():
    names = [f'd{each}' for each in range(int(os.environ.get('WIREBIRD_FLEET', '60')))]
    server = Broker(mqtt=OPTIONS, jetstream=UNSYNCED, workers=1,
                    flags=['--memory_limit', '448MB'])
    for name in names:
        (device := server.device(name, clean=False)).subscribe('firmware', qos=1).disconnect()
    publish_all(server.device(), range(20), size=50_000, topics=['firmware'])
    fleet = [server.dial() for _ in names]
    for name, device in zip(names, fleet):
        device.send(mqtt.connect_packet(name, clean=False))
    # All others are stalled while one reads, and the last one to return reads first.
    for device in reversed(fleet):
        expect(device.reply(mqtt.CONNACK), b'\1\0')
        expect_all(device, range(20))
    expect(server.json_of('/varz')['slow_consumers'], 0)
    server.kill()  # The engine would need minutes to stop the consumers of a large fleet.


def test_stalled_devices_do_not_hold_up_the_commands_of_others():
    server = Broker(more='write_deadline: "1h"', mqtt=OPTIONS, jetstream=UNSYNCED, workers=1,
                    flags=['--memory_limit', '200MB'])
    for _ in range(40):
        device = server.dial()
        device.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        device.login()
        device.subscribe('firmware', qos=1)
    healthy, writer = server.device().subscribe('command', qos=1), server.device()
    for _ in range(6):
        writer.publish('firmware', 900_000 * 'x', 1).publish('command', 5000 * 'y', 1)
        expect(healthy.take().topic, 'command')


def check_order(writing, reading):
    clients = [writing.client(), reading.client()]
    for qos in 1, 2:
        reader = reading.device_soon(f'd{qos}', clean=False).subscribe(*FILTERS, qos=qos)
        settle(clients, clients)
        publish_all(writer := writing.device_soon(), range(150), qos)
        expect_all(reader, range(150))
        reader.disconnect()
        publish_all(writer, range(150, 250), qos)
        reader = reading.device(f'd{qos}', clean=False)
        publish_all(writer, range(250, 300), qos)
        expect_all(reader, range(150, 300))
        expect(reader.finish_exchanges().unsubscribe(*FILTERS).messages, [])


def test_the_order_across_filters_on_one_server():
    check_order(*2 * [Broker(mqtt=OPTIONS, workers=3)])


def test_the_order_across_filters_in_a_cluster():
    check_order(*cluster(3 * [WIREBIRD], OPTIONS)[1:])


def test_the_order_across_filters_behind_a_leaf_connection():
    hub, leaf = hub_and_leaf(mqtt=OPTIONS)
    check_order(hub, leaf)
    check_order(leaf, hub)


def test_an_idle_consumer_causes_no_call():
    server = Broker(mqtt=OPTIONS, workers=1)
    reader, writer = server.device().subscribe('a/#', qos=1), server.device()
    before = api_calls(server)
    publish_all(writer, range(200), topics=['a/x'])
    expect_all(reader, range(200))
    expect(api_calls(server), before)


def test_messages_that_never_come_stall_nothing():
    server = Broker(mqtt=OPTIONS + 'max_ack_pending: 4')
    client, writer = server.client(), server.device()

    def purge(_):
        engines.call(client, 'STREAM.PURGE.$MQTT_msgs', filter='$MQTT.msgs.a')

    def delete_consumer(_):
        name, = (each['name'] for each in consumers(client, 'd')
                 if each['config']['filter_subject'] == '$MQTT.msgs.a')
        engines.call(client, 'CONSUMER.DELETE.$MQTT_msgs.' + name)
    for remove in purge, delete_consumer, lambda reader: reader.unsubscribe('a'):
        server.device5('d', session=60).subscribe('a', 'b', qos=1).disconnect()
        publish_all(writer, range(20), topics=['a'])
        publish_all(writer, range(20, 30), topics=['b'])
        reader = server.device5('d', clean=False, session=60, receive=1)
        reader.acknowledges = False
        first = reader.take()
        remove(reader)
        reader.acknowledges = True
        reader.answer(mqtt.PUBACK, first.id)
        while (first := reader.take()).topic == 'a':
            pass
        expect(first.body, '20')
        expect_all(reader, range(21, 30))
        reader.disconnect()


def limit_message_size(client, size):
    config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
    engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | {'max_msg_size': size})


def test_a_message_that_the_stream_refuses_stalls_nothing():
    server = Broker(mqtt=OPTIONS)
    reader = server.device().subscribe('a', 'b', qos=1)
    limit_message_size(server.client(), 1000)
    (writer := server.device()).send(mqtt.publish_packet('a', 2000 * 'x', 1, id=1))
    expect(writer.ending(), [])
    publish_all(server.device(), range(5), topics=['b'])
    expect_all(reader, range(5))


def test_no_release_overtakes_one_that_has_failed():
    for server in Broker(mqtt=OPTIONS), hub_and_leaf(mqtt=OPTIONS)[0]:
        reader, client = server.device().subscribe('t', qos=2), server.client()
        writer, ids = server.device('w', clean=False), range(1, 9)
        for each in ids:
            writer.send(mqtt.publish_packet('t', str(each).ljust(2000 * (each == 3)), 2, id=each))
            writer.reply(mqtt.PUBREC, each)
        limit_message_size(client, 1000)
        writer.send(releases := b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each)) for each in ids))
        writer.ending()
        expect_all(reader, [1, 2])
        limit_message_size(client, -1)
        server.device('w', clean=False).send(releases)
        expect_all(reader, ids[2:])
        expect(reader.finish_exchanges().messages, [])


def test_a_clean_session_releases_each_message_once_wherever_it_has_waited():
    """A client's share of the memory takes two of the large messages, so the third is stored."""
    server = Broker(mqtt=OPTIONS)
    reader, writer = server.device().subscribe('t', qos=2), server.device()

    def publish(*numbers):
        for each in numbers:
            writer.send(mqtt.publish_packet('t', str(each).ljust(50_000), 2, id=each % 10))
            writer.reply(mqtt.PUBREC, each % 10)

    def release(*numbers):
        for each in numbers:
            writer.answer(mqtt.PUBREL, each % 10).reply(mqtt.PUBCOMP, each % 10)
        expect_all(reader, numbers)
    publish(1, 2, 3, 21)
    expect(count_of(server.client(), '$MQTT_qos2in'), 1)
    release(1, 2)
    publish(23, 4)
    release(3, 4)
    publish(11, 13)
    release(11, 13)
    expect((reader.finish_exchanges().messages, count_of(server.client(), '$MQTT_qos2in')), ([], 0))


def test_publishers_that_release_together_keep_their_own_order():
    server = Broker(mqtt=OPTIONS, workers=3)
    reader, ids = server.device().subscribe('+', qos=2), range(1, 61)
    writers = {f't{each}': server.device() for each in range(6)}
    for topic, writer in writers.items():
        writer.send(b''.join(mqtt.publish_packet(topic, str(each), 2, id=each) for each in ids))
    for writer in writers.values():
        writer.reply(mqtt.PUBREC, ids[-1])
    with server.engine_stopped():
        for writer in writers.values():
            writer.send(b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each)) for each in ids))
    got = [reader.take() for _ in range(len(ids) * len(writers))]
    for topic in writers:
        expect([int(each.body) for each in got if each.topic == topic], list(ids))
    expect(reader.finish_exchanges().messages, [])
    wait_until_acknowledged(server.client())


if __name__ == '__main__':
    main(globals())
