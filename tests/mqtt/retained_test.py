"""Retained messages and filters outlast reconnects and reloads, and lookups need few calls."""

from tests.engine import engines
from tests.harness import expect, main, mqtt, wait_for
from tests.mqtt.brokers import Broker, accounts, api_calls

OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s"'


def retain(server, count, qos=1):
    writer = server.device()
    for each in range(count):
        writer.publish(f't/{each}', 'old', qos, True)
    return writer


def leave_unacknowledged(device, qos, count):
    device.acknowledges = False
    device.subscribe('t/+', qos=qos)
    return [device.take() for _ in range(count)]


def test_unacknowledged_retained_messages_are_repeated_with_their_identifiers():
    server = Broker(mqtt=OPTIONS)
    retain(server, 6, 2)
    for qos in 1, 2:
        sent = leave_unacknowledged(device := server.device(f'd{qos}', clean=False), qos, 6)
        for each in sent[:2]:
            device.answer(mqtt.PUBACK if qos == 1 else mqtt.PUBREC, each.id)
        device.flush().close()
        device = server.device(f'd{qos}', clean=False)
        expect(sorted(device.take() for _ in range(4)),
               sorted(each._replace(dup=True) for each in sent[2:]))
        expect(device.finish_exchanges().messages, [])
        device.disconnect()
        expect(server.device(f'd{qos}', clean=False).flush().messages, [])


def test_retained_messages_behind_the_receive_maximum_survive_a_crash():
    server = Broker(mqtt=OPTIONS)
    retain(server, 30)
    leave_unacknowledged(server.device5('d', session=60, receive=2), 1, 2)
    server.kill()
    device = Broker(mqtt=OPTIONS, store=server.store).device5('d', clean=False, session=60)
    expect({device.take()[:4] for _ in range(30)},
           {(f't/{each}', 'old', 1, True) for each in range(30)})


def test_no_old_value_follows_a_newer_one():
    server = Broker(mqtt=OPTIONS)
    writer = retain(server, 2)
    leave_unacknowledged(device := server.device('d', clean=False), 1, 2)
    device.close()
    writer.publish('t/0', 'new', 1, True).publish('t/end', '', 1)
    device = server.device('d', clean=False)
    expect([device.take()[:2] for _ in range(3)], [('t/1', 'old'), ('t/0', 'new'), ('t/end', '')])


def test_a_reload_deletes_no_retained_message():
    server = Broker(more=accounts('permissions { publish: [kept, other] }'), mqtt=OPTIONS)
    server.device(user='u').publish('kept', 'x', 1, True).publish('other', 'x', 1, True)
    both = {'kept': 'x', 'other': 'x'}
    for old, new, wanted in (('kept, other', 'kept, none', {'kept': 'x'}),
                             ('kept, none', 'kept, other', both),
                             ('user: u', 'user: renamed', both)):
        assert server.reload_with(old, new)
        server.wait_for_retained('#', wanted, user='a')


def test_a_forbidden_filter_resumes_with_its_permission():
    server = Broker(more=accounts('permissions { subscribe { deny: none } }'), mqtt=OPTIONS)
    writer = server.device(user='a')

    def reload_until(old, new, count):
        assert server.reload_with(old, new)
        wait_for('the filters', lambda: [each['subscriptions'] for each in server.connections()
                                         if each.get('mqtt_client') == 'd'] == [count])
    for clean, reconnects in (True, False), (False, False), (False, True):
        device = server.device('d', 'u', clean=clean).subscribe('live')
        device.subscribe('stored', 'free', qos=1)
        reload_until('deny: none', 'deny: [live, stored]', 1)
        if reconnects:
            device.disconnect()
            device = server.device('d', 'u', clean=False)
        for topic in 'live', 'stored', 'free':
            writer.publish(topic, 'meanwhile', 1)
        expect((device.take().topic, device.flush().messages), ('free', []))
        reload_until('deny: [live, stored]', 'deny: none', 3)
        expect(device.take()[:2], ('stored', 'meanwhile'))
        for topic in 'live', 'stored':
            writer.publish(topic, 'afterwards', 1)
            expect(device.take()[:2], (topic, 'afterwards'))
        device.disconnect()


def test_a_subscription_without_a_match_needs_no_call_and_misses_no_write():
    server = Broker(mqtt=OPTIONS, workers=3)
    writers, client = [retain(server, 3) for _ in range(3)], server.client()
    reader = server.device()

    def needs_no_call():
        before = api_calls(server)
        reader.subscribe('other/+', 'other').unsubscribe('other/+', 'other')
        return api_calls(server) == before
    wait_for('the index', needs_no_call)
    for number in range(60):
        topic = f'new/{number}'
        if number % 4 == 3:
            engines.store_message(client, f'$MQTT.rmsgs.new.{number}',
                                  f'{{"topic": "{topic}", "msg": "eA==", "flags": 1}}')
        else:
            writers[number % 4].publish(topic, 'x', 0, True).ping()
        expect(reader.subscribe(topic + '/#').take()[:2], (topic, 'x'))
    assert needs_no_call() or wait_for('the next index', needs_no_call)


def test_a_clean_login_and_a_release_load_nothing():
    server = Broker(mqtt=OPTIONS, workers=1)
    server.device('first')
    before = api_calls(server)
    device = server.device()
    expect(api_calls(server), before)
    device.publish('t', 'x', 2)
    expect(api_calls(server), before)
    device = server.device('d', clean=False)
    before = api_calls(server)
    device.publish('t', 'x', 2)
    expect(api_calls(server), before + 1)  # the deletion


if __name__ == '__main__':
    main(globals())
