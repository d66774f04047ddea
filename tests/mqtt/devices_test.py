"""Ordinary devices that Mosquitto serves and nats-server refuses."""

from tests.harness import certificates, expect, main, mqtt
from tests.harness.mqtt import packet, publish_packet, string, word
from tests.mqtt.brokers import Broker, accounts, consumers, exchange
from tests.mqtt.lines import Sites

PATIENT = 'js_api_timeout: "60s"\n'


def test_version_3_1():
    server = Broker(mqtt=PATIENT)
    for is_resumed in False, True:
        device = server.dial()
        device.send(packet(mqtt.CONNECT, string('MQIsdp'), b'\3\x80\0\0', string('phone')))
        expect(device.reply(mqtt.CONNACK), b'\0\0')
        if not is_resumed:
            device.send(packet(mqtt.SUBSCRIBE | 8, word(9), string('t'), b'\1'))
            device.reply(mqtt.SUBACK, 9)
        expect(device.publish('t', 'x', 1).take().qos, 1)
        exchange(device, device)
        device.disconnect()


def test_odd_client_ids_keep_their_messages_apart():
    server = Broker(mqtt=PATIENT)
    watcher = server.device(user='').subscribe('t')
    names = ['a', 'a.b', 'a%2Eb', 'a%2Eb.%', 'a.1', 'a b', '.']
    for name in *names, '*', '>':
        device = server.device(name, clean=False)
        device.send(publish_packet('t', name, 2, id=1))
        device.reply(mqtt.PUBREC)
        device.disconnect()
    for name in '*', '>':
        server.device(name).answer(mqtt.PUBREL, 1).reply(mqtt.PUBCOMP)
    for name in names:
        server.device(name, clean=False).answer(mqtt.PUBREL, 1)
        expect(watcher.take().body, name)


def test_topics_with_spaces():
    server = Broker(mqtt=PATIENT, more=accounts('permissions { publish { deny: "z.No/%20Go" } }'))
    client, device = server.client('a', echo=False).subscribe('z.*'), server.device(user='u')
    expect(server.dial().login(user=''), mqtt.NOT_AUTHORIZED)
    topics = {'z/Living Room': 'z.Living/%20Room', 'z/ ': 'z./%20', 'z/.%20': 'z.//%20',
              'z/. .': 'z.///%20//'}
    device.subscribe('z/No Go', *topics, qos=2).publish('z/No Go', 'x', 1, True)
    for topic, subject in topics.items():
        for qos in range(3):
            device.publish(topic, 'x', qos, True)
            expect((device.take()[:3], client.take().subject), ((topic, 'x', qos), subject))
        client.publish(subject, 'down')
        expect(device.take()[:2], (topic, 'down'))
    server.wait_for_retained('z/+', dict.fromkeys(topics, 'x'), user='a')
    # No other subject can pass for the forbidden topic.
    watcher = server.device(user='a').subscribe('+/+').flush()
    watcher.messages.clear()
    server.client('u').publish('z.No/%20G/o', 'x')
    expect(watcher.take().topic, 'z/No%20Go')


def test_more_filters_than_the_default_limit_of_the_engine():
    server = Broker(mqtt=PATIENT + 'consumer_memory_storage: true',
                    more=accounts().replace('B { jetstream: true', 'B { jetstream {consumers: 2}'))
    expect(sorted(server.device(user='b').granted('a', 'b', 'c', qos=1)), [1, 1, mqtt.REFUSED])
    server.wait_for_line('maximum consumers limit reached')
    device = server.device('d', 'a', clean=False)
    for group in range(10):
        device.subscribe(*(f'{group}/{each}' for each in range(101)), qos=1)
    expect(device.publish('9/100', 'x', 1).take().qos, 1)


def test_a_proxy_header_names_the_device():
    server = Broker(mqtt=PATIENT + 'proxy_protocol: true\n' + certificates.block(),
                    more='proxy_protocol_trusted: ["127.0.0.1/32"]')
    device = server.dial(tls=None)
    device.send('PROXY TCP4 192.0.2.7 192.0.2.1 4000 8883\r\n')
    expect(device.secured().login('d'), 0)
    expect([(each['ip'], each['port']) for each in server.connections()], [('192.0.2.7', 4000)])
    assert not server.reload_with('proxy_protocol: true', '')


def test_filters_that_overfill_the_session_record_are_refused():
    sites = Sites(more='max_payload: 32768')
    hub, leaf = sites.hub, sites.edge()
    for name, server in ('near', hub), ('far', leaf):
        device = server.device_soon(name, clean=False)
        granted = device.granted(*(f'{name}/{each}' for each in range(120)), qos=1)
        expect((granted[:63], granted[-1]), (63 * [1], mqtt.REFUSED))
        device.disconnect()
        expect(leaf.device_soon(name, clean=False).publish(f'{name}/0', 'x', 1).take().qos, 1)


def test_many_described_consumers_in_the_jetstream_of_a_hub():
    sites = Sites()
    device = sites.edge().device('thermo-1').subscribe(*(f't/{each}' for each in range(130)), qos=1)
    expect(device.publish('t/129', 'x', 1).take().qos, 1)
    expect([each['config']['description'] for each in consumers(sites.hub.client())],
           130 * ['MQTT client thermo-1'])


def test_the_bridge_bit_means_no_local_and_retain_as_published():
    server = Broker()
    other = server.device().subscribe('t/+', qos=1)
    for qos, level in enumerate([b'\0\4MQTT\x84', b'\0\6MQIsdp\x83', b'\0\4MQTT\x84']):
        (bridge := server.dial()).send(mqtt.packet(mqtt.CONNECT, level, b'\2\0\0\0\1b'))
        expect(bridge.connack(), 0)
        bridge.subscribe(f't/{qos}', qos=qos).publish(f't/{qos}', 'own', qos)
        expect(other.take().body, 'own')
        for retain in True, False:
            other.publish(f't/{qos}', 'foreign', qos, retain).take()
            expect(bridge.take()[1:4], ('foreign', qos, retain))
        bridge.disconnect()


def test_an_mqtt_subprotocol_selects_mqtt_on_any_path():
    server = Broker(more=accounts())
    for path, offer, chosen in (('/mqtt', 'mqttv3.1', 'mqttv3.1'), ('/', 'mqtt', 'mqtt'),
                                ('/ws?a=b', 'chat, mqttv3.1, mqtt', 'mqttv3.1')):
        for user, code in ('a', 0), (None, mqtt.NOT_AUTHORIZED):
            device = server.dial(True, path=path, protocols=offer)
            assert f'Sec-WebSocket-Protocol: {chosen}\r\n' in device.response, device.response
            expect(device.login(user=user), code)
    assert 'Protocol:' not in server.dial(True, path='/', protocols='nats').response


if __name__ == '__main__':
    main(globals())
