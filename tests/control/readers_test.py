#!/usr/bin/env python3
"""The keys `interval`, `max_unsent` and `report_loss` of the real server, for each kind of client.
No test depends on how fast the machine is: an interval of an hour ends only by a release."""

import fcntl
import signal
import socket
import struct
import termios

from tests.harness import (Server, certificates, expect, folder, free_port, local, main, mqtt,
                           wait_for)
from tests.harness.client import connect, drain
from tests.mqtt.brokers import Broker
from tests.websocket import peer

KINDS = ('clear', 'tls', 'websocket', 'unix', 'rings')
UNSENT = 8192
NOTICE = 'Wirebird-Dropped'
USERS = f'''authorization {{ timeout: 60, users: [
  {{user: feed, password: feed}}
  {{user: screen, password: screen,
    slow_consumer {{policy: keep_last, interval: "1h", subjects: ["px.>"]}}}}
  {{user: last, password: last,
    slow_consumer {{policy: keep_last, max_pending: 64KB, max_unsent: {UNSENT}}}}}
  {{user: logger, password: logger, slow_consumer {{
    policy: drop_oldest, max_pending: 64KB, max_unsent: {UNSENT}, report_loss: true}}}}
] }}'''


class WebSocket(peer.Peer):
    """Behaves like a socket."""

    def __init__(self, to):
        super().__init__(to)
        self.greeting = b'INFO {"client_id":%d}\r\n' % self.info['client_id']
        self.sendall = self.send

    def __getattr__(self, name):
        return getattr(self.socket, name)

    def recv(self, _):
        piece, self.greeting = self.greeting, b''
        return piece or self.read_frame()[1]


class Node(Server):
    is_secure = False  # of its WebSocket listener

    def __init__(self):
        self.path = folder() / 'socket'
        self.address = '127.0.0.1', free_port()
        super().__init__(workers=2, config=f'''
            {certificates.block()}
            allow_non_tls: true
            websocket {{ port: {self.address[1]}, no_tls: true }}
            unix_socket {{ path: "{self.path}" }}
            {USERS}''')
        self.feed = self.client('feed')

    def reader(self, kind, user):
        to = {'websocket': lambda: WebSocket(self), 'unix': lambda: local.unix(self.path),
              'rings': lambda: local.Rings(self.path)}.get(kind, lambda: self)()
        tls = certificates.context() if kind == 'tls' else None
        return connect(to, user, tls=tls).subscribe('px.>', 1)

    def tick(self, numbers, subjects=1, size=0):
        for each in numbers:
            self.feed.publish(f'px.{each % subjects}', str(each).ljust(size))
        self.feed.flush()

    def row(self, client):
        return self.json_of(f'/connz?cid={client.cid}')['connections'][0]


def numbers_of(client):
    return [int(each.body) for each in drain(client.flush())]


def test_an_interval_delivers_the_newest_value_and_counts_the_others():
    node = Node()
    readers = [node.reader(kind, 'screen') for kind in KINDS]
    node.tick(range(100), 2)
    for each in readers:
        expect(numbers_of(each), [0, 1, 98, 99])
        shown = node.row(each)['wirebird']
        expect((shown['conflated_msgs'], shown['dropped_msgs'], shown['replaced_msgs']), (96, 0, 0))
    total = 96 * len(KINDS)
    wait_for('the metric', lambda: sum(node.samples('conflated_messages_total')) == total)
    expect(node.json_of('/varz')['wirebird']['conflated_msgs'], total)
    expect(sum(node.samples('broker_policy_dropped_msgs_total')), 0)
    assert not node.has_logged('Slow Consumer')

    assert node.reload_with('"1h"', '"20ms"')
    node.tick(range(100, 200))
    for each in readers:
        each.take(lambda one: one.body == '199')  # without a PING


def test_a_late_reader_gets_its_first_value_without_a_flush_and_none_from_before():
    node = Node()
    early = [node.reader('clear', 'screen') for _ in range(4)]  # some on each worker
    node.tick(range(3))
    late = node.reader('clear', 'screen')
    expect(numbers_of(late), [])
    node.tick(range(3, 6))
    expect(late.take().body, '3')
    expect(numbers_of(late), [5])
    for each in early:
        expect(numbers_of(each), [0, 5])


def test_mqtt_readers_of_one_pattern_get_the_packets_of_their_own_version():
    node = Broker(more=USERS, workers=1)
    devices = [make(f'd{number}', 'screen').subscribe('px/+')
               for number, make in enumerate(2 * [node.device, node.device5])]
    feed = node.client('feed')
    for number in range(10):
        feed.publish('px.a', str(number), headers={'Key': 'value'})
    feed.flush()
    for each in devices:
        # An UNSUBSCRIBE that precedes the device's turn would get the newest value alone.
        assert each.wait(lambda device=each: device.messages)
        expect([int(one.body) for one in each.unsubscribe('px/+').messages], [0, 9])
    for each in devices[1::2]:
        expect([dict(one.properties['user'])['Key'] for one in each.messages], 2 * ['value'])


def test_a_live_value_cancels_the_waiting_retained_message_of_each_mqtt_reader():
    node = Broker(more=USERS, workers=1)
    feed = node.device5('feed', 'feed')
    for topic in 'abc':
        feed.publish(f'px/{topic}', 'stale', qos=1, retain=True)
    screens = [node.device5(f's{number}', 'screen', receive=1) for number in range(3)]
    for each in screens:
        each.acknowledges = False
        each.subscribe('px/+', qos=1).flush()
    feed.publish('px/c', 'fresh').flush()
    for each in screens:
        first, live = each.take(), each.take()
        each.answer(mqtt.PUBACK, first.id)
        each.answer(mqtt.PUBACK, (second := each.take()).id)
        expect([one.topic for one in (first, live, second)], ['px/a', 'px/c', 'px/b'])
        expect(each.flush().messages, [])


def test_a_planned_stop_delivers_the_waiting_values():
    node = Node()
    readers = [node.reader(kind, 'screen') for kind in ('clear', 'tls', 'rings')]
    node.tick(range(10))
    node.signal(signal.SIGTERM)
    for each in readers:
        each.ending()
        expect([one.body for one in each.messages], ['0', '9'])
    node.wait_for_end()


def received_bytes(kind, reader):
    """What the server cannot shorten. A Unix socket and a ring have no such buffer."""
    if kind in ('unix', 'rings'):
        return 0
    return struct.unpack('i', fcntl.ioctl(reader.socket.fileno(), termios.FIONREAD, b'    '))[0]


def test_little_waits_unsent_for_a_reader_that_has_stopped():
    node, count, size = Node(), 2000, 500
    readers = {kind: node.reader(kind, 'last') for kind in KINDS}
    node.tick(range(count), 10, size)
    replaced = 0
    for kind, each in readers.items():
        wait_for('a short pipeline of ' + kind, lambda kind=kind, each=each:
                 node.row(each)['out_bytes'] - received_bytes(kind, each) < 3 * UNSENT)
        numbers = numbers_of(each)
        assert set(range(count - 10, count)) <= set(numbers), kind
        shown = node.row(each)['wirebird']
        expect((shown['dropped_msgs'], shown['replaced_msgs']), (count - len(numbers),) * 2)
        replaced += shown['replaced_msgs']
    wait_for('the metric', lambda: sum(node.samples('replaced_messages_total')) == replaced)

    node.tick([count], size=40_000)
    rings = readers['rings'].socket
    # libwirebird consumes nothing of a message until all of it is in the ring.
    wait_for('the whole message', lambda:
             rings.words[local.TO_CLIENT + local.WRITTEN] - rings.consumed > 40_000)
    for each in readers.values():
        expect(len(each.take().body), 40_000)


def flood_with_forgeries(feed, count):
    for number in range(count):
        forged = {NOTICE.upper(): 77, 'Key': 'value'} if number % 2 else ''
        feed.publish('px.a', str(number).ljust(2000), headers=forged)
    feed.flush()


def check_gaps(numbers_and_notices, count):
    expected = 0
    for number, notice in numbers_and_notices:
        expect(int(notice), int(number) - expected)
        expected = int(number) + 1
    expect(expected, count)
    assert len(numbers_and_notices) < count


def test_stalled_readers_of_other_subjects_leave_memory_for_a_readers_values():
    """With `subjects`, the backlogs of other messages are not replaced until memory is short."""
    server = Server(config=USERS + '\ndataplane { memory_limit: 256MB }', workers=1)
    feed, healthy = server.client('feed'), server.client('screen').subscribe('px.>')
    for _ in range(200):
        stalled = socket.socket()
        stalled.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, UNSENT)
        stalled.connect((server.host, server.port))
        connect(stalled, 'screen').subscribe('depth.>')
    for _ in range(16):
        feed.send(''.join(f'PUB depth.{n % 10} 200\r\n{200 * "x"}\r\n' for n in range(100)))
        feed.flush()
    feed.send(''.join(f'PUB px.{n} 1\r\nx\r\n' for n in range(3000)))
    feed.flush()
    expect(len(healthy.flush().messages), 3000)


def test_each_gap_is_reported_by_the_server_alone():
    node, count = Node(), 1000
    readers = [node.reader(kind, 'logger') for kind in KINDS]
    plain = connect(node, 'logger', headers=False).subscribe('px.>')
    flood_with_forgeries(node.feed, count)
    for each in readers:
        messages = drain(each.flush())
        assert not any(NOTICE.upper() in one.headers for one in messages)
        check_gaps([(one.body, one.fields.get(NOTICE, 0)) for one in messages], count)
        expect(node.row(each)['wirebird']['unreported_msgs'], 0)
    assert not any(one.headers for one in plain.flush().messages)
    expect(node.row(plain)['wirebird']['unreported_msgs'], count - len(plain.messages))


def test_mqtt_5_gets_notices_and_the_waiting_value_when_it_unsubscribes():
    node, count = Broker(more=USERS), 1000
    logger, screen = (node.device5(user, user).subscribe('px/+') for user in ('logger', 'screen'))
    flood_with_forgeries(node.client('feed'), count)
    logger.wait(lambda: logger.messages and int(logger.messages[-1].body) == count - 1)
    packets = [(one.body, dict(one.properties.get('user', []))) for one in logger.messages]
    assert not any(NOTICE.upper() in properties for _, properties in packets)
    expect(packets[-1][1]['Key'], 'value')
    check_gaps([(body, properties.get(NOTICE, 0)) for body, properties in packets], count)
    assert screen.wait(lambda: screen.messages)
    expect([int(one.body) for one in screen.unsubscribe('px/+').messages], [0, count - 1])


if __name__ == '__main__':
    main(globals())
