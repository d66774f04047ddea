"""MQTT 5: reason codes, timers, limits, and how properties and requests meet NATS."""

import signal

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, mqtt, mqtt5, newest, wait_for
from tests.harness.mqtt import packet, string, word
from tests.harness.mqtt5 import Device5, publish_packet
from tests.mqtt.brokers import Broker, accounts, consumers, count_of, wait_until_offline

OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s"'
UNSAFE = [('a', 'x\r\n\r\nNats-Rollup: all'), ('Nats-Expected-Stream', 'other'), ('', ''),
          ('nats-msg-id', '1'), ('Nmqtt-Pub', '0'), ('a: b', ' c '), ('KV-Operation', 'DEL'),
          ('Nats-Trace-Dest', 'x'), ('traceparent', '00-1-1-01'), ('Content-Type', 'other')]


def test_reason_codes():
    server = Broker(more=accounts('permissions: {publish: "t", subscribe: "t"}'), mqtt=OPTIONS)
    for login, code in (({'login': 'x'}, 0x87), ({'method': 'SCRAM-SHA-1'}, 0x8c),
                        ({'receive': 0}, 0x82), ({'alias': 1}, 0x81), ({'name': 'a\n'}, 0x85),
                        ({'will': ('#', '', 0, False, {})}, 0x90),
                        ({'will': ('t', '', 0, False, {'response': '_R_/x'})}, 0x87)):
        expect((login, Device5(server.mqtt_port).login(**{'login': 'a'} | login)), (login, code))
    for data, code in (
            (publish_packet('t', alias=0), 0x94), (publish_packet('t', alias=65), 0x94),
            (publish_packet('', alias=1), 0x82), (publish_packet('t', identifier=1), 0x82),
            (publish_packet('t', response='#'), 0x82), (publish_packet('t', type=b'\xff'), 0x81),
            (publish_packet('t', response='a\r\nb'), 0x82), (publish_packet('+'), 0x90),
            (publish_packet('t', type='x' * 40_000), 0x95), (b'\xf0\0', 0x82),
            (publish_packet('t', user=1025 * [('', '')]), 0x97),
            (mqtt.publish_packet('t', b'\4\1\1\1\1'), 0x82),
            (mqtt.publish_packet('t', b'\5'), 0x81), (packet(mqtt.PINGRESP), 0x82),
            (mqtt.publish_packet('t', b'\0', dup=True), 0x81),
            (packet(mqtt.PUBACK, word(1), b'\xff'), 0x82), (packet(mqtt.DISCONNECT, b'\1'), 0x82),
            (packet(mqtt.SUBSCRIBE, word(1), b'\0'), 0x82),
            (packet(mqtt.SUBSCRIBE, word(1), b'\0', string('t'), b'\3'), 0x82),
            (packet(mqtt.SUBSCRIBE, word(1), b'\0', string('$share/g/t'), b'\4'), 0x82),
            (packet(mqtt.DISCONNECT, b'\0', mqtt5.section({'session': 1})), 0x82)):
        (device := server.device5(login='a')).send(data)
        expect((data[:30], device.reason()), (data[:30], code))
    for qos, answer in (1, mqtt.PUBREC), (2, mqtt.PUBACK), (2, mqtt.PUBCOMP):
        (device := server.device5(login='a').subscribe('q', qos=2)).acknowledges = False
        expect(device.answer(answer, device.publish('q', '', qos).take().id).reason(), 0x82)
    device = server.device5(login='u', clean=False)
    expect(device.granted('t', 'x', '#/t', 't+', '$share/g'), [0, 0x87, 0x8f, 0x8f, 0x8f])
    expect(device.unsubscribe('t', 'x').codes, [0, 0x11])
    expect([device.publish(topic, '', qos).code for topic in 'tx' for qos in (1, 2)],
           [0, 0, 0x87, 0x87])
    expect(device.publish('t', '', 1, response='$JS/ACK/x').code, 0x87)
    expect(server.device5(device.announced['assigned'], 'u', keep_alive=1).reason(), 0x8d)
    expect(device.reason(), 0x8e)
    device = server.device5(login='a')
    server.signal(signal.SIGTERM)
    expect(device.reason(), 0x8b)


def test_lame_duck_mode_sends_disconnect():
    server = Broker(more='lame_duck_grace_period: "100ms", lame_duck_duration: "30s"', mqtt=OPTIONS)
    device = server.device5()
    server.signal(signal.SIGUSR2)
    expect(device.reason(), 0x8b)


def test_properties_are_headers_and_stay_data():
    server = Broker(mqtt=OPTIONS)
    client, device = server.client().subscribe('t'), server.device5().subscribe('t', qos=2)
    sent = {'type': 'text/plain', 'format': 1, 'user': [('k', '1'), *UNSAFE, ('k', 'ü')]}
    for qos in range(3):
        expect(device.publish('t' * (qos == 0), 'x', qos, True, alias=7, **sent).take().properties,
               sent)
        fields = client.take().fields
        expect({key: fields[key] for key in fields if not key.startswith('Nmqtt-')},
               {'Content-Type': 'text/plain', 'k': 'ü'})
    expect(server.device5().subscribe('t').take().properties, sent)
    client.publish('t', 'y', headers={'content-type': 'a/b', 'Id': '7', 'Bad': '\0'})
    expect(device.take().properties, {'type': 'a/b', 'user': [('Id', '7')]})


def test_requests_in_both_directions():
    server = Broker(mqtt=OPTIONS, more=accounts(
        'permissions: {publish: [service, far], subscribe: [answers, ask], allow_responses: true}',
        'imports: [{service: {account: B, subject: far}}]', 'exports: [{service: far}]'))
    client = server.client('a').subscribe('service')
    far = server.device5(login='b').subscribe('far', qos=1)
    device = server.device5(login='u').subscribe('answers', 'ask', qos=1)
    device.granted('answers', qos=1, options=mqtt5.NO_LOCAL)
    for qos in range(3):
        device.publish('service', 'x', qos, response='answers', correlation=bytes([qos, 13, 10]))
    requests = [client.take() for _ in range(3)]
    server.reload_with('[answers, ask]', '[answers, ask, more]')
    for qos in 2, 0, 1:
        client.publish(requests[qos].reply, 'y', headers=requests[qos].fields)
        answer = device.take()
        expect((answer.topic, answer.properties),
               ('answers', {'correlation': bytes([qos, 13, 10])}))
        inbox = client.send_request('ask')
        topic = device.take().properties['response']
        device.publish(topic, 'z', qos)
        expect(client.take(inbox).body, 'z')
        expect(device.publish(topic, 'again', 1).code, 0x87)
    device.publish('service', response='answers')
    expect(client.take().reply, 'answers')
    device.publish('far', '', 1, response='answers', correlation=b'c')
    far.publish(far.take().properties['response'])
    expect(device.take().properties, {'correlation': b'c'})


def test_the_limits_of_a_client():
    server = Broker(mqtt=OPTIONS)
    source, device = server.device(), server.device5(receive=2, size=40)
    for number in range(4):
        source.publish(f't/{number}', 'old', 2, True)
    device.acknowledges = False
    device.subscribe('t/+', qos=2).flush()
    first, second = device.take(), device.take()
    waiting, replaced = {f't/{number}' for number in range(4)} - {first.topic, second.topic}
    device.answer(mqtt.PUBREC, first.id).reply(mqtt.PUBREL)
    for qos in range(3):
        source.publish('t/large', 'x' * 40, qos)
    source.publish('t/last', 'x', 1).publish(replaced, 'new', 0, True)
    expect(device.take()[:2], (replaced, 'new'))
    expect(device.flush().messages, [])
    expect(device.answer(mqtt.PUBCOMP, first.id).take().topic, waiting)
    device.send(packet(mqtt.PUBREC, word(second.id), b'\x80'))
    expect((device.take().topic, device.flush().replies), ('t/last', []))


def test_sessions_messages_and_wills_expire():
    server = Broker(mqtt=OPTIONS)
    client = server.client().subscribe('will')

    def with_will(name, delay, session):
        return server.device5(name, session=session,
                              will=('will', name, 1, False, {'delay': delay}))
    with_will('back', 3600, 3600).subscribe('t/+', qos=1).leave(4)
    with_will('fresh', 3600, 3600).leave(4)
    wait_until_offline(client, 'back')
    expect(client.flush().messages, [])
    source = server.device5('fresh')
    expect(client.take().body, 'fresh')
    source.publish('t/short', 'x', 1, True, expiry=1).publish('t/long', 'x', 1, True, expiry=3600)
    with_will('late', 1, 3600).close()
    with_will('gone', 3600, 1).subscribe('u', qos=2).subscribe('$share/g/u', qos=1).close()
    expect({client.take().body, client.take().body}, {'late', 'gone'})
    back = server.device5('back', clean=False)
    for device in back, source.subscribe('t/+'):
        message = device.take()
        assert message.topic == 't/long' and 3000 < message.properties['expiry'] < 3600, message
        device.disconnect()
    server.device5('late', clean=False, session=3600).leave(session=0)
    wait_for('the end of all sessions', lambda: not count_of(client, '$MQTT_sess') and not (
        consumers(client) or consumers(client, stream='$MQTT_out')))
    expect(client.flush().messages, [])


def test_a_session_expires_after_a_restart():
    before = Broker(mqtt=OPTIONS)
    kept = before.device5('d', session=1).subscribe('t', qos=1)
    before.stop()
    kept.close()
    after = Broker(mqtt=OPTIONS, store=before.store)
    client = after.client()
    after.device()
    wait_for('the expiry', lambda: not consumers(client))


def test_a_server_without_version_5_opens_the_store(binary=None):
    before = Broker(WIREBIRD, mqtt=OPTIONS)
    before.device('old', clean=False).subscribe('t', '$share/g/t', qos=1).disconnect()
    (new := before.device5('new', session=3600)).granted('t', qos=1, options=12, identifier=9)
    new.disconnect()
    wait_until_offline(before.client(), None)
    source = before.device5('source', session=3600)
    source.publish('t', 'x', 1, True, user=UNSAFE, expiry=3600, response='r')
    source.send(publish_packet('open', 'y', 2, number=9, user=UNSAFE, correlation=b'c'))
    source.reply(mqtt.PUBREC)
    before.stop()
    other = Broker(binary or newest(), mqtt=OPTIONS, store=before.store)
    for name in 'old', 'new':
        (device := other.dial()).send(mqtt.connect_packet(name, clean=False))
        expect(device.take()[:3], ('t', 'x', 1))
        device.disconnect()
    watcher = other.client().subscribe('open')
    other.device('source', clean=False).answer(mqtt.PUBREL, 9).reply(mqtt.PUBCOMP)
    expect(watcher.take().body, 'y')
    other.wait_for_retained('t', {'t': 'x'})
    other.stop()
    after = Broker(WIREBIRD, mqtt=OPTIONS, store=before.store)
    expect(after.device('old', clean=False).take()[:3], ('t', 'x', 1))


def test_older_publishers_add_a_header_only_for_retain_as_published():
    server = Broker(mqtt=OPTIONS)
    client, source, device = server.client().subscribe('t'), server.device(), server.device5()
    server.client().subscribe('>', '> any')
    for qos in range(3):
        source.publish('t', 'x', qos, True)
        expect(client.take().fields, {'Nmqtt-Pub': str(qos)})
    device.granted('t', qos=2, options=mqtt5.KEEP_RETAIN | mqtt5.NO_RETAINED)
    for qos in range(3):
        for retain in True, False:
            source.publish('t', 'y', qos, retain)
            expect(device.take()[1:4], ('y', qos, retain))


def test_a_response_with_qos_2_outlasts_its_connection():
    server = Broker(mqtt=OPTIONS, more=accounts('permissions: {allow_responses: true}'))
    client, device = server.client('a'), server.device5('d', 'u', session=3600).subscribe('ask')
    inbox = client.send_request('ask')
    device.send(2 * publish_packet(device.take().properties['response'], 'x', 2, number=9))
    expect([device.reply(mqtt.PUBREC), device.reply(mqtt.PUBREC)], 2 * [word(9)])
    device.close()
    server.device5('d', 'u', clean=False).answer(mqtt.PUBREL, 9).reply(mqtt.PUBCOMP)
    expect((client.take(inbox).body, client.flush().messages), ('x', []))


def test_limits_refuse_one_packet_and_change_nothing():
    server = Broker(mqtt=OPTIONS, more='max_payload: 2000, max_subscriptions: 1')
    client, device = server.client(), server.device5()
    for qos in 1, 2:
        expect(device.publish('a', 'x' * (device.announced['size'] - 9), qos).code, 0)
        expect(device.publish('a', '', qos, correlation=bytes(1800)).code, 0x97)
    server.device().subscribe('other', qos=1)
    config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
    engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | {'max_consumers': 1})
    expect(device.granted('t', identifier=1) + device.granted('t', qos=1, identifier=2), [0, 0x80])
    expect(device.publish('t').take().properties, {'identifier': 1})
    service = server.client().subscribe('service')
    device.publish('service', response='t', correlation=b'c')
    expect(service.take().reply, 't')  # an inbox would be a second subscription


def test_expiry_and_quota_of_unfinished_exchanges():
    server = Broker(mqtt=OPTIONS)
    client, source = server.client().subscribe('late').subscribe('clock'), server.device5()
    device = server.device5('d', session=3600).subscribe('t', qos=2)
    device.acknowledges = False
    source.publish('t', 'released', 2)
    device.answer(mqtt.PUBREC, released := device.take().id).reply(mqtt.PUBREL)
    # On a busy machine, the message may expire before its delivery.
    for _ in range(30):
        source.publish('t', 'begun', 1, expiry=1).publish('t', 'next', 1)
        if (message := device.take()).body == 'begun':
            break
        device.answer(mqtt.PUBACK, message.id)
    device.leave()
    source.send(publish_packet('late', 'x', 2, number=99, expiry=1))
    source.reply(mqtt.PUBREC)
    server.device5(session=60, will=('clock', '', 0, False, {'delay': 1})).close()
    client.take()
    source.answer(mqtt.PUBREL, 99).reply(mqtt.PUBCOMP)
    source.publish('clock')
    expect(client.take().subject, 'clock')
    device = Device5(server.mqtt_port)
    device.acknowledges = False
    device.login('d', clean=False, receive=1)
    expect(device.unsubscribe('nothing').messages, [])
    expect(device.answer(mqtt.PUBCOMP, released).take().body, 'begun')


def test_a_will_with_a_response_topic_crosses_a_service_import():
    server = Broker(mqtt=OPTIONS, more=accounts(
        a='imports: [{service: {account: B, subject: t}}]',
        b='exports: [{service: t}], mappings { x: y }'))
    watcher = server.device(user='b').subscribe('t', qos=1)
    server.device5(login='a', will=('t', 'gone', 1, False, {'response': 'r'})).close()
    expect(watcher.take().body, 'gone')


if __name__ == '__main__':
    main(globals())
