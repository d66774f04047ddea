"""What subscribers and publishers see while JetStream lags behind them."""

import time

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, mqtt, retry
from tests.harness.mqtt import publish_packet
from tests.mqtt.brokers import Broker, accounts, cluster
from tests.mqtt.lines import Sites

PATIENT = 'js_api_timeout: "60s"\n'


def retained(prefix, count, body):
    return b''.join(publish_packet(f'{prefix}/{each}', body, 0, True) for each in range(count))


def test_an_old_retained_message_never_follows_a_new_one():
    server = Broker(mqtt=PATIENT)
    house = server.device()
    house.send(retained('house', 500, 'x'))
    for qos, is_repeated, size in (0, False, 300_000), (0, True, 1), (1, True, 1):
        house.publish('house/door', 'closed', 1, True)
        dashboard = server.device()
        if is_repeated:
            dashboard.subscribe('house/+', qos=qos).flush().messages.clear()
        dashboard.subscribe('house/+', qos=qos)
        house.publish('house/door', 'open', qos, True).publish('house/camera', 'x' * size, qos)
        dashboard.wait(lambda: any(each.topic == 'house/camera' for each in dashboard.messages))
        state = {each.topic: each.body for each in dashboard.flush().messages}
        expect((qos, len(state), state['house/door']), (qos, 502, 'open'))
        dashboard.disconnect()


def new_values(reader):
    return list(dict(each[:2] for each in reader.messages).values()).count('new')


def test_a_subscriber_gets_the_values_that_are_still_being_stored():
    for servers in [Broker(mqtt=PATIENT)], cluster(2 * [WIREBIRD], PATIENT):
        for turn in range(4):
            device = servers[turn % len(servers)].device()
            reader = servers[0].device().subscribe('online')
            device.send(retained(turn, 200, 'old'))
            device.flush().send(retained(turn, 200, 'new') + publish_packet('online'))
            reader.take()
            reader.subscribe(f'{turn}/+').flush()
            # The values of another server may follow the lookup.
            if turn % len(servers) != 0:
                reader.wait(lambda: new_values(reader) == 200)
            expect(new_values(reader), 200)


def test_a_publisher_stays_while_earlier_requests_are_answered():
    server = Broker(mqtt='js_api_timeout: "2s"', workers=1)
    devices = [server.device_soon() for _ in range(5)]
    engines.call(server.client(), 'STREAM.DELETE.$MQTT_msgs')

    def acknowledged_slowly():
        """The test plays the stream, which takes 3 s for twelve messages and loses the next one."""
        device, stream = devices.pop(), server.client().subscribe('$MQTT.msgs.>')
        device.send(b''.join(publish_packet('t', 'x', 1, id=each) for each in range(1, 14)))
        for _ in range(12):
            time.sleep(0.25)
            stream.publish(stream.take().reply, '{"stream": "$MQTT_msgs", "seq": 1}')
        return device.ending() == [(mqtt.PUBACK, mqtt.word(each)) for each in range(1, 13)]
    retry('twelve acknowledgements', acknowledged_slowly, len(devices))


def test_subscribers_share_retained_messages_until_these_change():
    server = Broker(mqtt=PATIENT, workers=1)
    device, client = server.device(), server.client()
    device.send(retained('r', 300, 'x'))
    device.flush()
    wanted, readers = {f'r/{each}': 'x' for each in range(300)}, [server.device() for _ in range(8)]

    def check(reader):
        expect(sorted(each[:2] for each in reader.flush().messages), sorted(wanted.items()))
    reads = server.client().subscribe('$JS.API.STREAM.MSG.GET.$MQTT_rmsgs')
    for each in [reader.subscribe('r/+') for reader in readers]:
        check(each)
    assert 300 <= len(reads.flush().messages) < 1200
    device.publish('r/1', 'new', 1, True)
    wanted['r/1'] = 'new'
    check(server.device().subscribe('r/+'))
    engines.call(client, 'STREAM.PURGE.$MQTT_rmsgs', filter='$MQTT.rmsgs.r.2')
    del wanted['r/2']
    check(server.device().subscribe('r/+'))


def test_the_consumers_of_a_subscribe_are_requested_together():
    server = Broker(mqtt=PATIENT)
    device, requests = server.device(), server.client().subscribe('$JS.API.CONSUMER.DURABLE.>')
    filters = [(f't{each}', 1) for each in range(10)] + [('t0', 0), ('a/#/b', 1), ('t0', 2)]
    with server.engine_stopped():
        device.send(mqtt.packet(mqtt.SUBSCRIBE, mqtt.word(1),
                                *(mqtt.string(text) + bytes([qos]) for text, qos in filters)))
        expect(len({requests.take().subject for _ in range(10)}), 10)
    expect(list(device.reply(mqtt.SUBACK)[2:]), 10 * [1] + [0, mqtt.REFUSED, 2])
    expect([device.publish(each, 'x', 2).take().qos for each in ('t0', 't9')], [2, 1])


def test_a_client_is_served_while_its_retained_messages_are_loaded():
    server = Broker(mqtt='js_api_timeout: "600s"')
    device, watcher = server.device(keep_alive=600), server.client().subscribe('t')
    device.send(retained('r', 2000, 'x'))
    device.publish('r/last', 'x', 1, True).subscribe('r/+')
    with server.engine_stopped():
        device.publish('t', 'meanwhile').ping()
        expect(watcher.take().body, 'meanwhile')
    assert device.wait(lambda: len(device.messages) == 2001)


def test_cached_messages_may_exceed_max_pending():
    server = Broker(mqtt=PATIENT, workers=1, more='max_pending: 2MB\n' + accounts(
        'permissions { subscribe { deny: "r.*" } }'))
    device = server.device(user='u')
    for number in range(200):
        device.publish(f'r/{number}', 'x' * 50_000, 2, True)
    device.subscribe('+/+').unsubscribe('+/+')  # fills the cache, and receives nothing
    for qos in 0, 2:
        reader = server.device(f'd{qos}', 'a', clean=False).subscribe('+/+', qos=qos)
        assert reader.wait(lambda: len(reader.messages) == 200)


def subscribe_packet(number, text, qos):
    return mqtt.packet(mqtt.SUBSCRIBE, mqtt.word(number), mqtt.string(text), bytes([qos]))


def test_pings_and_acknowledgements_pass_any_packet_that_waits():
    server = Broker(mqtt='js_api_timeout: "600s"')
    watcher = server.client().subscribe('after')
    acks = server.client().subscribe('$JS.ACK.>')
    for name, (first, answers, passes) in enumerate([
            (subscribe_packet(9, 'new', 0), [mqtt.SUBACK], True),
            (subscribe_packet(9, 'new', 1), [mqtt.SUBACK], False),
            (mqtt.packet(mqtt.UNSUBSCRIBE, mqtt.word(9), mqtt.string('old')),
             [mqtt.UNSUBACK], True),
            (publish_packet('x', 'x', 2, id=9) + mqtt.packet(mqtt.PUBREL, mqtt.word(9)),
             [mqtt.PUBREC, mqtt.PUBCOMP], False),
            (300 * publish_packet('x', 'x', 1, id=9), 300 * [mqtt.PUBACK], False)]):
        device = server.device(f'd{name}', clean=False).subscribe(f't{name}', 'old', qos=1)
        device.acknowledges = False
        delivery = device.publish(f't{name}', 'x', 1).take()
        with server.engine_stopped():
            device.send(first)
            device.publish('after', 'x').ping().answer(mqtt.PUBACK, delivery.id).ping()
            acks.take()
            if passes:
                watcher.take()
            expect((device.replies, watcher.flush().messages), ([], []))
        expect([each[0] for each in device.flush().replies], answers)
        if not passes:
            watcher.take()
    expect(sum(each['in_msgs'] for each in server.connections() if 'mqtt_client' in each), 311)


def test_deferred_packets_precede_a_malformed_one():
    server = Broker(mqtt=PATIENT)
    watcher = server.client().subscribe('t')
    for bad in b'\xf0\0', mqtt.connect_packet(), b'\x30\xff\xff\xff\x7f':
        device = server.device()
        device.send(subscribe_packet(1, 'other', 1) + publish_packet('t', 'before') + bad
                    + publish_packet('t', 'behind'))
        device.ending()
        expect(watcher.take().body, 'before')


def test_consecutive_subscribes_share_their_round_trips():
    server = Broker(mqtt=PATIENT)
    device, requests = server.device(), server.client().subscribe('$JS.API.CONSUMER.DURABLE.>')
    with server.engine_stopped():
        device.send(b''.join(subscribe_packet(each, f't{each}', each % 3) for each in range(1, 10)))
        expect(len({requests.take().subject for _ in range(6)}), 6)
    expect(device.flush().replies,
           [(mqtt.SUBACK, mqtt.word(each) + bytes([each % 3])) for each in range(1, 10)])


def test_a_subscription_that_reaches_the_publisher_after_the_answer_of_storage():
    sites = Sites()
    door = sites.edge().device().publish('door/a', 'closed', 1, True)
    with sites.line.interruption:
        readers = [sites.hub.device().subscribe('door/+', qos=qos) for qos in (0, 1)]
        expect([each.take().body for each in readers], 2 * ['closed'])
        sites.hub.device().publish('door/b', 'live', 0, True).flush()
        door.publish('door/a', 'open', 0, True).ping()
    for each in readers:
        expect([each.take().body, each.take().body, each.flush().messages], ['live', 'open', []])


if __name__ == '__main__':
    main(globals())
