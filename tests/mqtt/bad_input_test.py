"""Malformed packets, damaged records, and the classes of nats-server's advisories about MQTT."""

import json
import re

from tests.engine import engines
from tests.harness import (certificates, expect, free_port, main, mqtt, newest, on_both, settle,
                           wait_for)
from tests.harness.mqtt import (CONNECT, PUBLISH, REFUSED, SUBSCRIBE, UNSUBSCRIBE, connect_packet,
                                packet, publish_packet, string, word)
from tests.mqtt.brokers import Broker, accounts, consumers, exchange, hash_of, stored


def connect_with(flags, *fields, protocol='MQTT'):
    return packet(CONNECT, string(protocol), bytes([4, flags, 0, 0]), *map(string, fields))


BAD_TOPICS = ['', 'a/+', 'a/#', 'a\tb', 'a\r\nPUB b 0\r\n', 'a\fb', 'a\0', 'a\x7f', b'\xff',
              b'\xc0\x80', b'\xed\xa0\x80']
BEFORE_LOGIN = [
    b'\xc0\0', publish_packet('t'), b'GET /mqtt HTTP/1.1\r\n\r\n', b'CONNECT {}\r\n', b'\x10\0',
    b'\x11' + connect_packet()[1:], b'\x10\xff\xff\xff\xff\1', b'\x10\xff\xff\xff\x7f',
    connect_with(2, 'a', protocol='HTTP'), connect_with(2), connect_with(0x42, 'a', 'password'),
    *(connect_with(flags, 'a') for flags in (3, 0x06, 0x0a, 0x22, 0x82)),
    connect_with(0x1e, 'a', 't', 'will'), *(connect_packet(will=[each]) for each in BAD_TOPICS)]
AFTER_LOGIN = [
    connect_packet(), b'\0\0', b'\xf0\0', b'\x20\2\0\0', b'\x90\3\0\1\0', b'\xd0\0', b'\xc1\0',
    b'\xc0\1x', b'\xe0\1x', b'\x40\2\0\0', b'\x40\1\1', b'\x41\2\0\1', b'\x50\3\0\1\0',
    b'\x60\2\0\1', b'\x70\0', b'\x30\xff\xff\xff\xff\1', b'\x30\0', packet(PUBLISH, word(9), b't'),
    publish_packet('t', qos=3, id=1), publish_packet('t', qos=1), packet(0x32, string('t')),
    *map(publish_packet, BAD_TOPICS), packet(0x80, word(1), string('t'), b'\0'),
    packet(SUBSCRIBE, word(0), string('t'), b'\0'), packet(0xa0, word(1), string('t')),
    *(packet(SUBSCRIBE, word(1), each) for each in (
        b'', b'\0\1t', b'\0\1t\3', b'\0\0\0', b'\0\1\xff\0', b'\0\1\0\0', b'\0\x09t\0')),
    packet(UNSUBSCRIBE, word(1)), packet(UNSUBSCRIBE, word(1), string(''))]


@on_both
def test_a_malformed_packet_closes_only_its_sender(binary):
    server = Broker(binary)
    bystander = server.device().subscribe('#')
    for web in False, True:
        for make, cases in (server.dial, BEFORE_LOGIN), (server.device, AFTER_LOGIN):
            for data in cases:
                device = make(web=web)
                device.send(data)
                try:
                    expect(device.rest(), b'')
                except (AssertionError, TimeoutError) as error:
                    raise AssertionError(data) from error
                device.close()
    expect(bystander.unsubscribe('#').messages, [])
    exchange(bystander, bystander)


@on_both
def test_the_log_names_the_client_and_the_reason(binary):
    server = Broker(binary)
    for data, reason in (publish_packet('a/+'), 'wildcard'), (connect_packet(), 'second CONNECT'):
        device = server.device()
        device.send(data)
        pattern = f':{device.socket.getsockname()[1]} .*{reason}'
        wait_for(pattern, lambda: re.search(pattern, server.read_log(), re.IGNORECASE))


@on_both
def test_connack_names_the_fault(binary):
    server = Broker(binary)
    names = 'a\r\nb', 'a\0', b'\xff'
    for data, code in (
            (packet(CONNECT, string('MQTT'), b'\6\2\0\0', b'\3\x21\0\x14', string('six')), 1),
            (connect_packet(clean=False), 2), *((connect_packet(each), 2) for each in names),
            (connect_packet('a', b'\xff'), 4)):
        device = server.dial()
        device.send(data)
        expect((data, device.rest()), (data, bytes([mqtt.CONNACK, 2, 0, code])))


def test_a_stranger_gets_little_memory_and_time():
    patient = Broker(more='max_payload: 8MB')
    for web in False, True:
        for device, first, size in ((patient.dial(web), CONNECT, 1 << 20),
                                    (patient.device(web=web), PUBLISH, 9 << 20),
                                    (patient.device(web=web), SUBSCRIBE, 200 << 20)):
            device.send(bytes([first]) + mqtt.length(size) + string('MQTT'))
            expect(device.rest(), b'')
    for more, own in (('authorization { timeout: 0.2 }', ''),
                      (accounts(), 'authorization { timeout: 0.2 }\n' + certificates.block())):
        server = Broker(more=more, mqtt=own)
        devices = [server.dial(web) for web in (False, True, False, True)]
        for each in devices[2:]:
            each.send(connect_packet()[:-1])
        for each in devices:
            assert each.connack() != 0
            expect(each.rest(), b'')


def test_odd_topics_and_names_break_no_link():
    port = free_port()
    hub = Broker(newest(), f'leafnodes {{ listen: "127.0.0.1:{port}" }}', jetstream=None, name='h')
    server = Broker(more=f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}')
    far, near = hub.client().subscribe('>'), server.client()
    settle([near], [far])
    bystander, links = server.device().subscribe('will'), hub.json_of('/leafz')['leafs']
    for text in ('*', '>', 'a/>/b', '"\\', 'a/b', 'x' * 4050, ' ', ' ' * 4000,
                 'x' * 30_000, '/' * 65535,
                 '.' * 65535, 'a\r\nNats-Rollup: all'):
        sends = [publish_packet(text, 'x', qos, True, id=1) + packet(mqtt.PUBREL, word(1))
                 for qos in range(3)] + [packet(SUBSCRIBE, word(1), string(text), b'\1')]
        for data in (*(connect_packet() + each for each in sends),
                     connect_packet(text) + publish_packet('t', 'x', 2, id=1),
                     connect_packet(user=text) + publish_packet('t', 'x', 1, True, id=1),
                     connect_packet(will=(text, 'x', 1, True))):
            device = server.dial()
            device.send(data + packet(mqtt.PINGREQ))
            device.wait(lambda: (mqtt.PINGRESP, b'') in device.replies)
            device.close()
    exchange(bystander, bystander)
    assert 'Nats-Rollup' not in stored(near, '$MQTT_rmsgs', '$MQTT.rmsgs.t')[0]
    settle([near], [far])
    expect([each['port'] for each in hub.json_of('/leafz')['leafs']], [links[0]['port']])
    assert not re.search('^Nats-Rollup|(?i:parser)', server.read_log(), re.M), server.log[-3000:]


@on_both
def test_internal_subjects_need_permissions(binary):
    server = Broker(binary, accounts('permissions { publish: open, subscribe: {deny: secret} }'))
    victim, client = server.device('victim', 'a').subscribe('secret', qos=2), server.client('a')
    inbox = consumers(client, 'victim')[0]['config']['deliver_subject']
    device = server.device(user='u')
    expect(device.granted('$MQTT/#', '$MQTT/msgs/secret', inbox.replace('.', '/')), 3 * [REFUSED])
    device.granted('+/msgs/#', '*/rmsgs/>', '+/sub/+', '+/+/#', '>', qos=1)
    device.subscribe('open', qos=1)
    for subject in ('$MQTT.msgs.secret', '$MQTT.rmsgs.secret', inbox,
                    f'$MQTT.JSA.other.SP.{hash_of("victim")}.1',
                    '$MQTT.sess.' + hash_of('victim'), '$JS.API.STREAM.DELETE.$MQTT_msgs'):
        device.publish(subject.replace('.', '/'), '{"stream": "$MQTT_sess", "seq": 99999}', 1)
        assert server.client('u').errors_of(f'PUB {subject} 0\r\n\r\n')
    for qos in range(3):
        expect(victim.publish('secret', 'hush', qos, True).take().body, 'hush')
    device.publish('open', 'x', 1)
    while (message := device.take()).topic != 'open':
        assert message.topic.startswith('_INBOX'), message


@on_both
def test_a_session_belongs_to_one_client_id(binary):
    server = Broker(binary)
    client, victim = server.client(), server.device('victim', clean=False).subscribe('t', qos=1)
    record = stored(client, '$MQTT_sess', '$MQTT.sess.' + hash_of('victim'))[1]
    engines.store_message(client, '$MQTT.sess.' + hash_of('twin'), record)  # as if hashes collided
    expect(server.dial().login('twin', clean=False), 2)
    expect(victim.publish('t', 'x', 1).take().body, 'x')


def test_damaged_records_and_replies_harm_no_other_client():
    server = Broker()
    client, spy = server.client(), server.client().subscribe('$MQTT.JSA.>')
    target = server.device('target').subscribe('t', qos=2)
    inbox = consumers(client, 'target')[0]['config']['deliver_subject']
    junk = ['', 'null', '[]', '{', '{}', '[' * 5000, '{"error": null, "message": null, "seq": -1}']
    records = [{'subs': {'t': 9, '': 1, 'a b\r\n': 1}}, {'subs': None, 'cons': 1, 'pubrel': []},
               {'subs': {'t': 1}, 'cons': {'t': None}}, {'subs': {'t': 2}, 'cons': {'t': {}}},
               {'subs': {'t': 1}, 'cons': {'t': {'durable_name': 'a\r\n', 'deliver_subject': ' '}}}]
    subjects = {each.subject for each in spy.flush().messages}
    for number, body in enumerate(junk + records):
        name = f'd{number}'
        body = body if body in junk else json.dumps(body | {'id': name})
        for subject in 'sess.' + hash_of(name), 'rmsgs.' + name, f'qos2.in.{name}.1':
            engines.store_message(client, '$MQTT.' + subject, body)
        for subject in subjects:
            client.publish(subject, body)
        device = server.dial()
        device.send(connect_packet(name, clean=False) + packet(mqtt.PUBREL, word(1))
                    + packet(mqtt.DISCONNECT))
        device.rest()
    for value in '', '9', '-', 'ff', '99999999999999999999':
        headers = dict.fromkeys(('Nmqtt-Pub', 'Nmqtt-RFlags', 'Nmqtt-PubRel'), value)
        for subject in 't', inbox, '$MQTT.msgs.t', '$MQTT.rmsgs.t', '$MQTT.deliver.pubrel.' + (
                hash_of('target')):
            client.publish(subject, 'x', '$JS.ACK.x', headers)
    client.flush()
    for device in target, server.device().subscribe('#', qos=2):
        assert all(each.qos < 3 and each.topic for each in device.flush().messages)
    exchange(server.device(), server.device())


if __name__ == '__main__':
    main(globals())
