"""The `deny` rules of a NATS client cover the `$MQTT.` copies of a topic."""

from tests.harness import expect, main
from tests.mqtt.brokers import Broker, accounts

DENIED = 'permissions { subscribe { deny: "pay.>" } }'


def kind_of(message):
    if message.reply.startswith('$JS.ACK.$MQTT_msgs.'):
        return 'delivery'
    return message.subject.split('.')[1] if message.subject.startswith('$MQTT.') else 'live'


def kinds_with(client, body):
    return {kind_of(each) for each in client.messages if body in each.body}


def publish_both_topics(server, readers):
    """Makes every kind of copy. `readers` are NATS clients, which have them all on return."""
    sender, nats = server.device('sender', 'a', clean=False), server.client('a')
    listener = server.device('listener', 'a', clean=False).subscribe('pay/+', 'open/+', qos=2)
    for topic, body in ('pay/card', 'SECRET'), ('open/door', 'PUBLIC'):
        for qos in 0, 1, 2:
            sender.publish(topic, body, qos, retain=True)
            expect(listener.take().body, body)
        nats.publish(topic.replace('/', '.'), body)
        expect(listener.take().body, body)
    for each in readers:
        each.wait(lambda reader=each: 'delivery' in kinds_with(reader, 'PUBLIC'))
        each.flush()


def test_a_wildcard_gets_the_copies_of_permitted_topics_alone():
    for wildcard in '>', '$MQTT.>', '$MQTT.> group':
        server = Broker(more=accounts(DENIED))
        denied, free = server.client('u').subscribe(wildcard), server.client('a').subscribe('>')
        publish_both_topics(server, [denied, free])
        expect(kinds_with(denied, 'SECRET'), set())
        copies = kinds_with(free, 'SECRET') - {'live'}
        assert {'msgs', 'rmsgs', 'qos2', 'delivery'} <= copies, copies
        assert {'msgs', 'rmsgs', 'delivery'} <= kinds_with(denied, 'PUBLIC')


def test_an_archive_needs_no_permission_for_the_topic():
    server = Broker(more=accounts('permissions { subscribe: "$MQTT.msgs.>" }'))
    archive = server.client('u').subscribe('$MQTT.msgs.>')
    server.device(user='a').publish('pay/card', 'kept', 1)
    expect(archive.take()[::4], ('$MQTT.msgs.pay.card', 'kept'))


def test_a_reload_applies_the_rule_to_an_existing_subscription():
    server = Broker(more=accounts('permissions {}'))
    reader, sender = server.client('u').subscribe('$MQTT.msgs.>'), server.device(user='a')
    assert server.reload_with('permissions {}', DENIED)
    for topic in 'pay/card', 'open/door':
        sender.publish(topic, topic, 1)
    expect(reader.take().body, 'open/door')


def test_the_streams_of_mqtt_are_closed_to_a_user_with_a_deny_rule():
    server = Broker(more=accounts(DENIED), jetstream='domain: hub')
    server.device(user='a').publish('pay/card', 'SECRET', 1, retain=True)
    denied, ask = server.client('u'), '{"last_by_subj":"$MQTT.rmsgs.pay.card"}'
    assert 'message' in server.client('a').request('$JS.API.STREAM.MSG.GET.$MQTT_rmsgs', ask).json
    for prefix in '$JS.API', '$JS.hub.API':
        for call in ('STREAM.MSG.GET.$MQTT_rmsgs', 'DIRECT.GET.$MQTT_msgs',
                     'CONSUMER.CREATE.$MQTT_msgs.c', 'CONSUMER.DURABLE.CREATE.$MQTT_rmsgs.c',
                     'STREAM.SNAPSHOT.$MQTT_qos2in', 'STREAM.INFO.$MQTT_sess'):
            expect(denied.errors_of(f'PUB {prefix}.{call} reply 0\r\n\r\n'),
                   [f'Permissions Violation for Publish to "$JS.API.{call}"'])
    assert 'error' not in denied.request('$JS.API.STREAM.CREATE.OWN', '{"name":"OWN"}').json


def test_a_device_with_a_deny_rule_keeps_its_session():
    server = Broker(more=accounts(DENIED))
    server.device('own', 'u', clean=False).subscribe('+/+', qos=1).disconnect()
    for topic in 'pay/card', 'open/door':
        server.device(user='a').publish(topic, topic, 1, retain=True)
    expect(server.device('own', 'u', clean=False).take().body, 'open/door')


if __name__ == '__main__':
    main(globals())
