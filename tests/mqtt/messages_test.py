"""Topics, QoS, retained messages, mappings, imports and Sparkplug B."""

import itertools
import time

from tests.engine import engines
from tests.harness import drain, expect, main, mqtt, on_both, wait_for
from tests.harness.connection import as_bytes
from tests.harness.mqtt import PUBACK, PUBCOMP, PUBREC, PUBREL, REFUSED, publish_packet
from tests.mqtt.brokers import Broker, accounts, count_of, wait_until_acknowledged

SUBJECTS = {'a/B': 'a.B', '/a': '/.a', 'a/': 'a./', 'a//b': 'a./.b', '/': '/./', '//': '/././',
            'v1.2/x': 'v1//2.x', '.': '//', 'a./.b': 'a//.//b', 'größe/温': 'größe.温',
            'a*/b>': 'a*.b>', '"q"/\\': '"q".\\', 'x' * 2000: 'x' * 2000}


@on_both
def test_topics_are_subjects(binary):
    server = Broker(binary)
    client, device = server.client(echo=False), server.device()
    for topic, subject in SUBJECTS.items():
        client.subscribe(subject)
        device.subscribe(topic, qos=1)
        for qos in 0, 1:
            expect(device.publish(topic, 'up\r\n\0', qos).take()[:3], (topic, 'up\r\n\0', qos))
            message = client.take()
            expect((message.subject, message.reply, message.headers, message.body),
                   (subject, '', f'NATS/1.0\r\nNmqtt-Pub:{qos}\r\n\r\n', 'up\r\n\0'))
        client.publish(subject, 'down', 'reply', {'Not': 'for MQTT'})
        expect(device.take()[:3], (topic, 'down', 0))
    old = server.client(headers=False).subscribe('plain')
    device.publish('plain', 'no headers')
    expect(old.take()[3:], ('', 'no headers'))


@on_both
def test_filters(binary):
    server = Broker(binary)
    device = server.device()
    topics = ['a', 'a/', 'a/b', 'a/b/c', '/a', 'A/b', '$x/b']
    for pattern, wanted in {'#': topics[:-1], 'a/#': topics[:4], '+': ['a'], '+/b': ['a/b', 'A/b'],
                            '+/+': ['a/', 'a/b', '/a', 'A/b'], '+/#': topics[:-1], '/+': ['/a'],
                            '$x/#': ['$x/b'], 'a/+/#': topics[1:4]}.items():
        for qos in 0, 1:
            device.subscribe(pattern, qos=qos)
            for topic in topics:
                device.publish(topic, pattern, qos)
            expect(sorted(device.take()[:2] for _ in wanted),
                   sorted((topic, pattern) for topic in wanted))
            expect(device.unsubscribe(pattern).messages, [])
            if not server.is_ours:  # its UNSUBSCRIBE of a/# leaves the subscription to a
                device = server.device()
    expect(device.granted('a\fb', 'ok', 'a/#/b', 'a\tb', 'a\r\nb', 'a\x7f', '$MQTT/sub/x'),
           [REFUSED, 0] + 5 * [REFUSED])
    device.unsubscribe('never', 'a b').flush()


@on_both
def test_each_qos_keeps_the_order_of_a_pipeline(binary):
    server = Broker(binary)
    subscribers = [server.device().subscribe('t', qos=qos) for qos in range(3)]
    publisher, numbers = server.device(), range(1, 201)
    for qos, answers in enumerate([(), (PUBACK,), (PUBREC, PUBCOMP)]):
        publisher.send(b''.join(publish_packet('t', str(each), qos, id=each) for each in numbers))
        for answer in answers:
            expect([publisher.reply(answer) for _ in numbers], list(map(mqtt.word, numbers)))
            if answer == PUBREC:
                publisher.send(b''.join(mqtt.packet(PUBREL, mqtt.word(each)) for each in numbers))
        for granted, device in enumerate(subscribers):
            expect([device.take()[1:3] for _ in numbers],
                   [(str(each), min(qos, granted)) for each in numbers])
            device.finish_exchanges()
    client = server.client()
    wait_until_acknowledged(client)
    wait_for('empty streams', lambda: not any(
        count_of(client, each) for each in ('$MQTT_msgs', '$MQTT_qos2in')))


@on_both
def test_messages_of_one_size_keep_their_own_qos(binary):
    server = Broker(binary)
    subscribers = [server.device().subscribe('t', qos=1) for _ in range(6)]
    wanted = [(str(number), number % 2) for number in range(100, 200)]
    server.device().send(b''.join(publish_packet('t', *each, id=int(each[0])) for each in wanted))
    for device in subscribers:
        expect(sorted(device.take()[1:3] for _ in wanted), wanted)
    # Behind a route, such messages differ only in their headers.
    server.client().send(''.join(f'HPUB t 25 28\r\nNATS/1.0\r\nNmqtt-Pub:{qos}\r\n\r\n{body}\r\n'
                                 for body, qos in wanted))
    for device in subscribers:
        live = [(body, 0) for body, qos in wanted if server.is_ours or qos == 0]
        expect(sorted(device.take()[1:3] for _ in live), live)


@on_both
def test_packets_may_arrive_in_any_pieces(binary):
    server = Broker(binary)
    subscriber = server.device().subscribe('t', qos=1)
    data = (mqtt.connect_packet(will=('t', 'will', 1)) + publish_packet('t', 'x' * 200, 1, id=1)
            + mqtt.packet(mqtt.DISCONNECT))
    for web, size in itertools.product((False, True), (1, 7, len(data))):
        device = server.dial(web)
        for at in range(0, len(data), size):
            device.send(data[at:at + size])
        expect(subscriber.take().body, 'x' * 200)
    for size in 0, 122, 123, 124, 125, 16378, 16379, 16380, 16381, 1_000_000:
        for qos in 0, 1:
            assert subscriber.publish('t', 'y' * size, qos).take().body == 'y' * size


@on_both
def test_qos_2_is_published_once_and_only_when_released(binary):
    server = Broker(binary)
    client, subscriber = server.client().subscribe('t'), server.device().subscribe('t', qos=2)
    for body in 'first', 'second use of the id':
        for dup in False, True:
            device = server.device('d', clean=False)
            device.send(publish_packet('t', 'copy' if dup else body, 2, dup=dup, id=7))
            device.reply(PUBREC, 7)
            device.disconnect()
        expect(client.flush().messages, [])
        device = server.device('d', clean=False)
        device.send(2 * mqtt.packet(PUBREL, mqtt.word(7)))
        expect([device.reply(PUBCOMP) for _ in range(2)], 2 * [mqtt.word(7)])
        device.publish('t', 'end', 2).disconnect()
        for each in client, subscriber:
            expect([each.take().body, each.take().body], [body, 'end'])


@on_both
def test_retained_messages(binary):
    server = Broker(binary)
    device, live = server.device(), server.device().subscribe('r/#', qos=2)
    for qos in range(3):
        for body in 'old', 'new':
            device.publish(f'r/{qos}', body, qos, True)
            expect(live.take()[:4], (f'r/{qos}', body, qos, False))
    server.wait_for_retained('r/+', {f'r/{qos}': 'new' for qos in range(3)})
    for granted in range(3):
        late = server.device()
        for _ in range(2):
            late.subscribe('r/+', qos=granted)
            expect(sorted(late.take()[:4] for _ in range(3)),
                   [(f'r/{qos}', 'new', min(qos, granted), True) for qos in range(3)])
        late.disconnect()
    device.publish('r/1', '', 1, True)
    expect(live.take()[:2], ('r/1', ''))
    wanted = {'r': 'x' * 300_000, 'r/v1.0//': 'odd'} | {f'r/n/{each}': 'x' for each in range(1200)}
    for topic, body in wanted.items():
        device.publish(topic, body, 0, True)
    device.publish('last', 'x', 1, True)
    server.stop()
    Broker(binary, store=server.store).wait_for_retained(
        'r/#', wanted | {'r/0': 'new', 'r/2': 'new'})


@on_both
def test_a_mapping_applies_once_before_permissions_and_storage(binary):
    server = Broker(binary, accounts(
        'permissions { publish: { allow: ["out.*", "in.no"], deny: "out.no" } }',
        'mappings { "in.*": "out.$1", "out.*": "twice.$1" }'))
    client = server.client('a').subscribe('*.x').subscribe('*.no')
    subscriber = server.device(user='a').subscribe('out/#', 'in/#', 'twice/#', qos=2)
    device = server.device(user='u', will=('in/x', 'will', 1))
    for qos in range(3):
        device.publish('in/no', 'denied', qos, True).publish('in/x', str(qos), qos, True)
        expect(subscriber.take()[:3], ('out/x', str(qos), qos))
        expect(client.take().subject, 'out.x')
    server.wait_for_retained('#', {'out/x': '2'}, user='a')
    if server.is_ours:  # nats-server maps a will before it knows the account
        device.close()
        expect(subscriber.take()[:3], ('out/x', 'will', 1))


@on_both
def test_a_service_import_that_is_mapped_keeps_its_qos(binary):
    server = Broker(binary, accounts(a='imports: [{service: {account: B, subject: in}}]',
                                     b='exports: [{service: in}], mappings { in: out }'))
    subscriber = server.device(user='b').subscribe('out', qos=1)
    for qos in 0, 1:
        server.device(user='a').publish('in', 'x', qos)
        expect(subscriber.take()[:3], ('out', 'x', qos))


@on_both
def test_accounts_share_only_what_they_import(binary):
    server = Broker(binary, accounts(
        a='exports: [{stream: "s.>"}], imports: [{service: {account: B, subject: ask}}]',
        b='exports: [{service: ask}], imports: [{stream: {account: A, subject: "s.>"}, prefix: a}]'
    ))
    of_a, of_b = server.device('same', 'a'), server.device('same', 'b').subscribe('#')
    for qos in range(3):
        of_a.publish('own', 'x', qos, True).publish('s/1', 'shared', qos)
        expect(of_b.take()[:3], ('a/s/1', 'shared', 0))
    of_a.publish('ask', 'question')
    expect(of_b.take()[:2], ('ask', 'question'))
    server.wait_for_retained('#', {}, user='b')


@on_both
def test_streams_store_and_republish(binary):
    server = Broker(binary)
    client = server.client()
    engines.add_stream(client, 'S', subjects=['in.>'], republish={'src': 'in.>', 'dest': 'out.>'})
    device = server.device().subscribe('out/#')
    for qos in range(3):
        expect(device.publish('in/x', str(qos), qos).take()[:2], ('out/x', str(qos)))
    expect(engines.read_stream(client, 'S'), ['0', '1', '2'])


@on_both
def test_sparkplug_births_become_certificates(binary):
    server = Broker(binary)
    device, wanted = server.device(), {}
    live = server.device().subscribe('$sparkplug/#')
    for qos, topic in enumerate(['spBv1.0/g/NBIRTH/n', 'spBv1.0/g/DBIRTH/n/d']):
        device.publish('spBv1.0/g/NDATA/n', 'x').publish('spBv1.0/g/NBIRTH', 'x')
        device.publish(topic, 'born', qos)
        expect(live.take()[:4], ('$sparkplug/certificates/' + topic, 'born', 0, True))
        wanted['$sparkplug/certificates/' + topic] = 'born'
    server.wait_for_retained('$sparkplug/#', wanted)
    server.wait_for_retained('spBv1.0/#', {})


@on_both
def test_sparkplug_deaths_get_the_time_of_delivery(binary):
    server = Broker(binary)
    device, metric = server.device().subscribe('spBv1.0/#', qos=1), b'\x12\3abc'
    for qos, (body, front, back) in itertools.product((0, 1), (
            (b'\x08\1' + metric, b'', metric), (metric, metric, b''), (b'', b'', b''))):
        began = int(time.time() * 1000)
        server.device(will=('spBv1.0/g/NDEATH/n', body, qos)).close()
        found = as_bytes(device.take().body)
        stamp = found[len(front) + 1:][:6]
        expect(found, front + b'\x08' + stamp + back)
        milliseconds = sum((byte & 127) << 7 * at for at, byte in enumerate(stamp))
        assert began - 5000 <= milliseconds <= time.time() * 1000 + 5000
    for broken in b'\x12\x7fshort', b'\x08' + 11 * b'\xff', b'\x12' + 9 * b'\xff' + b'\1', b'\x0f':
        expect(as_bytes(device.publish('spBv1.0/g/DDEATH/n/d', broken).take().body), broken)
    expect(drain(device.flush()), [])


if __name__ == '__main__':
    main(globals())
