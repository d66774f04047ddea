"""Messages with QoS 1 and 2 that reach a subscriber's account without their stored copy."""

from tests.harness import expect, main, settle
from tests.harness.mqtt import PUBACK, PUBCOMP, PUBREC, PUBREL, publish_packet
from tests.mqtt.brokers import Broker, accounts
from tests.mqtt.lines import Sites

PATIENT = 'js_api_timeout: "60s", ack_wait: "1h"'


def watch(server, **login):
    return [server.device(**login).subscribe('t/+', qos=qos) for qos in range(3)]


def check(watchers, forward, local):
    """Forwarded and local messages have the same topic and payloads, and each arrives once."""
    for qos in 1, 2, 2:
        for body in (bodies := ['on', 'off', 'on']):
            forward(body, qos)
        for each in watchers:
            expect([each.take()[:3] for _ in bodies], [('t/a', body, 0) for body in bodies])
        local.publish('t/a', 'on', 2)
        expect([each.take()[1:3] for each in watchers], [('on', 0), ('on', 1), ('on', 2)])


def test_a_nats_client_forwards_between_accounts():
    server = Broker(mqtt=PATIENT, more=accounts())
    bridge, observer = server.client('b'), server.client('b').subscribe('t.a')
    check(watch(server, user='b'), lambda body, qos: bridge.send(
        f'HPUB t.a 25 {25 + len(body)}\r\nNATS/1.0\r\nNmqtt-Pub:{qos}\r\n\r\n{body}\r\n'),
        server.device(user='b'))
    expect(observer.take().fields, {'Nmqtt-Pub': '1'})


def test_a_leaf_connection_keeps_the_stored_copy_in_its_domain():
    sites = Sites()
    edge = sites.edge('deny_exports: "$MQTT.>"', jetstream='domain: edge')
    watchers, source = watch(sites.hub), edge.device()
    settle([edge.client()], [sites.hub.client()])
    check(watchers, lambda *message: source.publish('t/a', *message), sites.hub.device())


def test_the_streams_of_another_domain_acknowledge_nothing():
    sites = Sites()
    edge, source = sites.edge(jetstream='domain: edge'), sites.hub.device('d', clean=False)
    edge.device()
    watcher = sites.hub.client().subscribe('t')
    settle([watcher], [edge.client()])
    # The stream of the edge accepts the first message, and refuses the second as a repetition.
    for body in '12':
        answers = sites.hub.client().subscribe('$MQTT.JSA.*.MS.*')
        with sites.hub.engine_stopped():
            source.send(publish_packet('t', body, 2, id=7))
            while '$MQTT_qos2in' not in answers.take().body:
                pass
            expect(source.ping().replies, [])
        source.reply(PUBREC)
        source.answer(PUBREL, 7).reply(PUBCOMP)
        expect(watcher.take().body, body)


def test_an_import_at_the_hub_reaches_a_leaf_node():
    sites = Sites(more=accounts(a='exports: [{stream: t.a}]',
                                b='imports: [{stream: {account: A, subject: t.a}}]'))
    edge = sites.edge(login='b:b@')
    watchers, source = watch(edge), sites.hub.device(user='a')
    settle([sites.hub.client('b')], [edge.client()])
    for qos in 1, 2, 1:
        source.publish('t/a', str(qos), qos)
        expect([each.take()[1:3] for each in watchers],
               [(str(qos), min(qos, granted)) for granted in range(3)])
    # An import of the hub stores nothing for the messages of a leaf node.
    edge = sites.edge(login='a:a@', jetstream='domain: edge')
    source = edge.device()
    settle([edge.client()], [sites.hub.client('a')])
    check(watch(sites.hub, user='b'), lambda *message: source.publish('t/a', *message),
          sites.hub.device(user='b'))


def test_a_backlog_of_the_consumer_is_no_missing_copy():
    server = Broker(mqtt=PATIENT + ', max_ack_pending: 1')
    device, bridge = server.device().subscribe('t', 'unstored', qos=1), server.client()
    device.acknowledges = False
    for body in '123':
        for subject in 't', '$MQTT.msgs.t':
            bridge.publish(subject, body, headers={'Nmqtt-Pub': '1'})
    first = device.take()
    bridge.publish('unstored', 'later', headers={'Nmqtt-Pub': '1'})
    expect(device.take().body, 'later')
    device.answer(PUBACK, first.id).acknowledges = True
    expect([device.take()[1:3] for _ in '23'], [('2', 1), ('3', 1)])


def test_messages_that_wait_for_the_receive_maximum_are_no_missing_copies():
    sites = Sites()
    edge = sites.edge('deny_exports: "$MQTT.msgs.unstored"', jetstream='domain: edge')
    device = sites.hub.device5(receive=1).subscribe('t', 'unstored', qos=1)
    device.acknowledges, source = False, edge.device()
    settle([edge.client()], [sites.hub.client()])
    for body in '123':
        source.publish('t', body, 1)
    first = device.take()
    source.publish('unstored', 'later', 1)
    expect(device.take().body, 'later')
    device.answer(PUBACK, first.id).acknowledges = True
    expect([device.take()[1:3] for _ in '23'], [('2', 1), ('3', 1)])


if __name__ == '__main__':
    main(globals())
