"""Sessions, wills, take-overs, redelivery, and the options of the block `mqtt`."""

import time

from tests.engine import engines
from tests.harness import OLDEST, WIREBIRD, expect, main, mqtt, on_both, retry, wait_for
from tests.harness.mqtt import PUBACK, PUBCOMP, PUBREC, PUBREL, REFUSED
from tests.mqtt.brokers import (Broker, consumers, count_of, wait_until_acknowledged,
                                wait_until_offline)


@on_both
def test_a_session_lasts_until_a_clean_one_replaces_it(binary):
    server = Broker(binary)
    client, publisher = server.client(), server.device()
    device = server.device('d', clean=False)
    assert not device.has_session
    device.subscribe('zero').subscribe('kept/#', 'dropped', qos=2).unsubscribe('dropped')
    device.disconnect()
    wait_until_offline(client, 'd')
    for topic, qos in ('zero', 1), ('dropped', 1), ('kept/0', 0), ('kept/1', 1), ('kept/2', 2):
        publisher.publish(topic, 'offline', qos, True)
    device = server.device('d', clean=False, web=True).flush()
    assert device.has_session
    expect([device.take()[:4] for _ in range(2)],
           [(f'kept/{qos}', 'offline', qos, False) for qos in (1, 2)])
    publisher.publish('zero', 'online')
    expect(device.take().body, 'online')
    device.disconnect()
    publisher.publish('kept/1', 'discarded', 1).disconnect()

    device = server.device('d').subscribe('other', qos=2)
    assert not device.has_session
    expect(device.publish('zero').publish('other', 'x', 1).take().topic, 'other')
    device.close()
    wait_for('an empty store', lambda: not (
        consumers(client) or consumers(client, stream='$MQTT_out')
        or count_of(client, '$MQTT_sess') or count_of(client, '$MQTT_msgs')))
    assert not server.device('d', clean=False).has_session


@on_both
def test_a_will_follows_every_end_but_disconnect(binary):
    server = Broker(binary)
    watcher = server.device().subscribe('will', qos=2)
    for qos in range(3):
        server.device(will=('will', 'polite', qos)).disconnect()
        server.device(will=('will', 'lost', qos, True), web=qos == 1).close()
        expect(watcher.take()[1:4], ('lost', qos, False))
    server.wait_for_retained('will', {'will': 'lost'})
    server.device(will=('will', 'malformed')).send(b'\xe1\0')
    expect(watcher.take().body, 'malformed')
    began = time.monotonic()
    silent = server.device(will=('will', 'silent'), keep_alive=1)
    expect((watcher.take().body, silent.ending()), ('silent', []))
    assert time.monotonic() - began > 0.9


@on_both
def test_the_pings_of_nats_clients_do_not_apply(binary):
    server = Broker(binary, 'ping_interval: "100ms", ping_max: 1')
    device = server.device_soon()
    server.device_soon(keep_alive=1).ending()
    expect(device.flush().replies, [])


@on_both
def test_a_second_login_takes_over(binary):
    server = Broker(binary, workers=4)
    watcher = server.device().subscribe('will')
    for number in range(8):
        name, was_clean, is_clean = f'd{number}', bool(number & 1), bool(number & 2)
        old = server.device(name, clean=was_clean, will=('will', name)).subscribe(name, qos=1)
        new = server.device(name, clean=is_clean, web=number > 3).flush()
        expect((old.ending(), new.has_session), ([], not was_clean and not is_clean))
        expect(server.reason_for_closing(name), 'Duplicate Client ID')
        if not new.has_session:
            new.subscribe(name, qos=1)
        for body in 'one', 'two':
            expect(new.publish(name, body, 1).take().body, body)
        if binary == WIREBIRD:  # nats-server discards the will
            expect(watcher.take().body, name)
    expect(watcher.publish('will', 'end').take().body, 'end')


@on_both
def test_one_of_many_simultaneous_logins_remains(binary):
    server = Broker(binary, workers=4)
    server.device()
    devices = [server.dial() for _ in range(12)]
    for number, each in enumerate(devices):
        each.send(mqtt.connect_packet(f'd{number % 2}', clean=bool(number % 2)))
    for each in devices:
        each.connack()
    wait_for('one client for each ID', lambda: all(
        len(server.connections(f'mqtt_client=d{number}')) == 1 for number in range(2)))


@on_both
def test_clients_that_fight_for_an_id_are_slowed(binary):
    server, names = Broker(binary), iter('abc')

    def third_is_held():
        server.device(name := next(names))
        second, began = server.device(name), time.monotonic()
        return (server.dial().login(name) is None and time.monotonic() - began > 0.9
                and second.flush())
    retry('three logins within a second', third_is_held)


@on_both
def test_unacknowledged_packets_are_repeated(binary):
    server = Broker(binary, mqtt='ack_wait: "200ms"')
    publisher, client = server.device(), server.client()
    for qos in 1, 2:
        def resume(old=None):
            if old:
                old.disconnect()
            new = server.device(f'd{qos}', clean=False)
            new.acknowledges = False
            return new

        device = resume().subscribe(f't{qos}', qos=qos)
        publisher.publish(f't{qos}', 'x', qos)
        first = device.take()
        expect((first.dup, device.take()), (False, first._replace(dup=True)))
        device = resume(device)
        expect(device.take(), first._replace(dup=True))
        device.answer(PUBACK if qos == 1 else PUBREC, first.id)
        if qos == 2:
            expect([device.reply(PUBREL) for _ in range(2)], 2 * [mqtt.word(first.id)])
            device = resume(device)
            device.reply(PUBREL, first.id)
            expect(device.answer(PUBCOMP, first.id).messages, [])
            device.acknowledges = True
        wait_for('the acknowledgement', lambda: device.flush() and not any(
            each['num_ack_pending'] for each in consumers(client, stream='$MQTT_out')))
        wait_until_acknowledged(client)


@on_both
def test_max_ack_pending_is_a_window(binary):
    server = Broker(binary, mqtt='max_ack_pending: 2')
    device = server.device().subscribe('t', qos=1)
    device.acknowledges = False
    for number in range(4):
        device.publish('t', str(number), 1)
    first, second = device.take(), device.take()
    expect(device.publish('t', 'QoS 0 passes').take().body, 'QoS 0 passes')
    third = device.answer(PUBACK, first.id).take()
    expect((third.body, len({first.id, second.id, third.id})), ('2', 3))
    device.unsubscribe('t').subscribe('u', qos=1)  # this frees the window, and so does QoS 0
    for _ in range(2):
        expect(device.publish('u', 'x', 1).take().topic, 'u')
    expect(device.subscribe('u').subscribe('v', qos=1).publish('v', 'x', 1).take().topic, 'v')
    assert server.reload_with('max_ack_pending: 2', 'max_ack_pending: 30000')
    expect(server.device().granted('a', 'b', 'c', qos=1), [1, 1, 1 if server.is_ours else REFUSED])


@on_both
def test_options_of_consumers_and_their_reload(binary):
    before = ('ackwait: "7s", max_inflight: 5, consumer_auto_cleanup: "1h", stream_replicas: 1\n'
              'consumer_memory_storage: true')
    server = Broker(binary, mqtt=before + ', api_timeout: "20s", consumer_replicas: 1')

    def settings_of(name):
        server.device(name).subscribe('t', qos=1)
        config = consumers(server.client(), name)[0]['config']
        return (config['ack_wait'] / 1e9, config['max_ack_pending'],
                config['inactive_threshold'] / 1e9, config.get('mem_storage'))
    expect(settings_of('a'), (7, 5, 3600, True))
    assert server.reload_with(
        before, 'ack_wait: "9s", max_pending: 6, consumer_inactive_threshold: "2h"')
    expect(settings_of('b'), (9, 6, 7200, None))


@on_both
def test_stream_replicas_that_cannot_be_placed_refuse_the_login(binary):
    server = Broker(binary, mqtt='stream_replicas: 3')
    assert server.dial().login() != 0
    server.wait_for_line('replicas > 1 not supported')
    assert server.reload_with('stream_replicas: 3', 'stream_replicas: 1')
    server.device_soon()


@on_both
def test_qos_2_can_be_turned_off(binary):
    server = Broker(binary, mqtt='reject_qos2_publish: true, downgrade_qos2_subscribe: true')
    device = server.device()
    expect(device.granted('t', qos=2), [1])
    device.send(mqtt.publish_packet('t', 'x', 2, id=1))
    expect(device.ending(), [])
    expect(server.dial().login(will=('t', 'x', 2)), 0x10)


def test_a_session_whose_consumer_has_expired_receives_again():
    server = Broker()
    client = server.client()
    server.device('d', clean=False).subscribe('t', qos=1).disconnect()
    engines.call(client, 'CONSUMER.DELETE.$MQTT_msgs.' + consumers(client)[0]['name'])
    device = server.device('d', clean=False).subscribe('t', qos=1)
    expect(device.publish('t', 'x', 1).take().body, 'x')


def test_the_oldest_engine_without_a_server_name():
    server = Broker(WIREBIRD, engine=OLDEST, name=None)
    device = server.device('d', clean=False).subscribe('t', qos=2)
    for qos in range(3):
        expect(device.publish('t', str(qos), qos, True).take()[1:3], (str(qos), qos))
    device.disconnect()
    server.wait_for_retained('t', {'t': '2'})


if __name__ == '__main__':
    main(globals())
