"""Devices that close without waiting for answers, and that reconnect at once."""

import fcntl
import itertools
import signal
import socket
import struct
import termios

from tests.harness import WIREBIRD, certificates, expect, main, mqtt, settle, wait_for
from tests.harness.mqtt import connect_packet, packet, publish_packet, string, word
from tests.mqtt.brokers import Broker, accounts, cluster, hub_and_leaf, wait_until_acknowledged

PATIENT = 'js_api_timeout: "60s"\n'
GOODBYE = packet(mqtt.DISCONNECT)


def burst(topic, count, qos, retain=False):
    return b''.join(publish_packet(topic, str(number), qos, retain, id=number + 1)
                    + (packet(mqtt.PUBREL, word(number + 1)) if qos == 2 else b'')
                    for number in range(count))


def numbers(count):
    return [str(number) for number in range(count)]


def leave(device, data, resets=True):
    """Closes as soon as the data has reached the server's socket."""
    device.send(data)
    wait_for('an empty send buffer', lambda: not any(
        fcntl.ioctl(device.socket, termios.TIOCOUTQ, bytes(4))))
    device.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', resets, 0))
    device.close()


def bodies_before(last, watcher):
    return list(iter(lambda: watcher.take().body, last))


def test_all_packets_and_the_will_precede_the_successor():
    for workers, tls, web in (1, '', False), (3, certificates.block(), False), (2, '', True):
        server = Broker(mqtt=PATIENT + tls, workers=workers)
        watcher = server.client().subscribe('t')
        for index, case in enumerate(itertools.product(range(3), (True, False), (True, False))):
            qos, resets, is_polite = case
            login = {'name': 'd', 'clean': index % 3 == 0, 'web': web}
            count, device = 20 if qos == 2 else 300, server.device(will=('t', 'will', qos), **login)
            with server.engine_stopped():
                leave(device, packet(mqtt.SUBSCRIBE, word(1), string('other'), b'\1')
                      + burst('t', count, qos, True) + is_polite * GOODBYE, resets)
            successor = server.device(**login).publish('t', 'back')
            expect((case, bodies_before('back', watcher)),
                   (case, numbers(count) + ([] if is_polite else ['will'])))
            successor.subscribe('t').wait(lambda: any(each.retain for each in successor.messages))
            expect([each.body for each in successor.messages if each.retain], [str(count - 1)])
            successor.disconnect()
        expect([sum(server.samples(f'broker_{name}_total'))
                for name in ('mqtt_takeovers', 'input_discarded_bytes')], [0, 0])


def test_connections_that_do_not_wait_for_connack_keep_their_order():
    server = Broker(more=accounts(), mqtt=PATIENT, workers=3)
    watcher = server.client('a').subscribe('t')
    with server.engine_stopped():
        for number in range(6):
            login = connect_packet('d', 'a', clean=number < 3, will=('t', f'w{number}'))
            leave(server.dial(), login + burst('t', 3, number % 3), number % 2)
            wait_for('the login', lambda: len(server.connections('mqtt_client=d')) > number)
    server.device('d', 'a').publish('t', 'back')
    expect(bodies_before('back', watcher),
           [body for number in range(6) for body in (*numbers(3), f'w{number}')])


def test_the_last_packets_change_a_persistent_session():
    server = Broker(mqtt=PATIENT + 'ack_wait: "300ms"')
    publisher, client = server.device(), server.client()
    for name in 'connected', 'pipelined':
        device = server.device(name, clean=False).subscribe('kept', 'dropped', qos=1)
        device.acknowledges = False
        publisher.publish('kept', 'acknowledged', 1)
        last = (packet(mqtt.UNSUBSCRIBE, word(1), string('dropped'))
                + packet(mqtt.SUBSCRIBE, word(2), string('added'), b'\1')
                + packet(mqtt.PUBACK, word(device.take().id)) + publish_packet(name))
        if name == 'pipelined':
            device.disconnect()
            device, last = server.dial(), connect_packet(name, clean=False) + last
        client.subscribe(name)
        with server.engine_stopped():
            leave(device, last)
        client.take()
        device = server.device(name, clean=False)
        wait_until_acknowledged(client, name)
        publisher.publish('dropped', 'x', 1).publish('added', 'x', 1)
        expect(device.take().topic, 'added')


def test_a_successor_waits_for_another_node():
    servers = cluster(2 * [WIREBIRD], PATIENT)
    watchers = [each.client().subscribe('t') for each in servers]
    settle(watchers, watchers)
    for turn, (qos, count) in enumerate([(1, 600), (2, 30), (2, 30), (0, 2000)]):
        old, new = servers[turn % 2], servers[1 - turn % 2]
        leave(old.device('d', clean=turn > 1, will=('t', 'will', 1)), burst('t', count, qos, True))
        new.device('d', clean=turn > 1).publish('t', 'back').disconnect()
        for each in watchers:
            expect(bodies_before('back', each), numbers(count) + ['will'])


def test_an_ended_connection_does_not_count_as_flapping():
    server = Broker(mqtt=PATIENT)
    watcher = server.client().subscribe('t')
    server.device('d')
    for _ in range(3):
        leave(server.device('d'), burst('t', 20, 2))
    server.device('d').publish('t', 'back')
    expect(bodies_before('back', watcher), 3 * numbers(20))


def test_what_outlasts_the_wait_of_a_successor_is_discarded_and_counted():
    limit = 'rate_limit: {bytes_per_sec: 1}'
    server = Broker(more=accounts(limit), mqtt='js_api_timeout: "2s"')
    watcher = server.client('a').subscribe('t')
    device = server.device_soon('d', 'u', will=('t', 'will')).publish('t', 'x' * 1000)
    watcher.take()
    leave(device, rest := burst('t', 10, 0) + GOODBYE)
    successor = server.device_soon('d', 'a')
    assert server.reload_with(limit, '')
    successor.publish('t', 'back')
    expect(bodies_before('back', watcher), [])
    wait_for('the count', lambda: sum(
        server.samples('broker_input_discarded_bytes_total')) == len(rest))


def test_an_open_connection_whose_input_is_discarded_has_its_will():
    server = Broker(more=accounts('rate_limit: {bytes_per_sec: 1}'), mqtt='js_api_timeout: "2s"')
    watcher = server.client('a').subscribe('t')
    device = server.device_soon('d', 'u', will=('t', 'will')).publish('t', 'x' * 1000)
    watcher.take()
    device.send(burst('t', 10, 0))
    server.device_soon('d', 'a').publish('t', 'back')
    expect(bodies_before('back', watcher), ['will'])


def test_a_shutdown_stores_the_last_packets_and_the_will():
    server = Broker(mqtt=PATIENT)
    server.device('reader', clean=False).subscribe('t', qos=1).disconnect()
    device = server.device(will=('t', 'will', 1))
    with server.engine_stopped():
        leave(device, burst('t', 400, 1))
        server.signal(signal.SIGTERM)
    server.wait_for_end()
    expect(bodies_before('will', Broker(store=server.store).device('reader', clean=False)),
           numbers(400))


def test_a_storage_failure_does_not_hide_the_later_packets():
    server = Broker(mqtt='js_api_timeout: "1s"')
    watcher = server.client().subscribe('t')
    firsts = [publish_packet('a', 'x', 1, id=1) + packet(mqtt.UNSUBSCRIBE, word(1), string('a')),
              packet(mqtt.PUBREL, word(1)),
              *(packet(mqtt.SUBSCRIBE, word(1), string('other'), bytes([qos])) for qos in (0, 1))]
    devices = [server.device_soon(name, clean=False, will=('t', 'will')) for name in 'abcd']
    with server.engine_stopped():
        for device, first in zip(devices, firsts):
            device.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # FIN joins the data
            device.send(first + publish_packet('t', 'last') + GOODBYE)
            device.socket.shutdown(socket.SHUT_WR)
        expect([each.ending() for each in devices], 4 * [[]])
    server.device_soon().publish('t', 'end')
    expect(bodies_before('end', watcher), 4 * ['last'])


def test_a_successor_waits_for_a_server_of_the_same_name():
    hub, leaf = hub_and_leaf(mqtt=PATIENT)
    watcher, other = hub.client().subscribe('t'), leaf.client()
    settle([other], [watcher])
    leave(leaf.device_soon('d', will=('t', 'will')), burst('t', 200, 2))
    hub.device('d').publish('t', 'back')
    expect(bodies_before('back', watcher), numbers(200) + ['will'])


def test_a_shutdown_publishes_the_wills_of_connected_devices():
    server = Broker(mqtt=PATIENT)
    server.device('reader', clean=False).subscribe('s/+', qos=1).disconnect()
    devices = {f's/{qos}': server.device(will=(f's/{qos}', 'offline', qos, True))
               for qos in range(3)}
    delayed = 's/5', 'offline', 0, True, {'delay': 60}
    devices['s/5'] = server.device5('d', session=60, will=delayed)
    devices['s/plain'] = server.device(will=('s/plain', 'offline', 1))
    for topic, each in devices.items():
        each.publish(topic, 'online', 0, True).flush()
    server.device(will=('s/polite', 'offline', 1, True)).disconnect()
    server.stop()
    expect(devices['s/5'].reason(), 0x8b)
    server = Broker(mqtt=PATIENT, store=server.store)
    server.wait_for_retained('s/+', dict.fromkeys(devices, 'offline') |
                             dict.fromkeys(['s/plain', 's/5'], 'online'))
    reader = server.device('reader', clean=False).publish('s/end', 'end', 1)
    expect(bodies_before('end', reader), 3 * ['offline'])
    server.device('d')  # A clean start ends the delay of a will.
    server.wait_for_retained('s/5', {'s/5': 'offline'})


if __name__ == '__main__':
    main(globals())
