"""Monitoring, events, limits, flow control and lame duck mode treat MQTT clients as all others."""

import signal
import socket
import time

from tests.engine import engines
from tests.harness import Client, certificates, expect, main, mqtt, on_both, wait_for
from tests.harness.mqtt import REFUSED, Device, publish_packet
from tests.mqtt.brokers import Broker, accounts, exchange

# One message of 1000 bytes uses this up for longer than any test runs.
TRICKLE = 'rate_limit: {bytes_per_sec: 1}'


@on_both
def test_connz_events_and_kick(binary):
    server = Broker(binary, accounts(), certificates.block())
    system = server.client('sys').subscribe('$SYS.ACCOUNT.A.*')
    other = server.device('other', 'b', web=True)
    link = socket.create_connection((server.host, server.mqtt_port), None, ('127.9.8.7', 0))
    device = Device(link, tls=certificates.context())
    expect(device.login('d', 'a', will=('will', 'kicked')), 0)
    device.subscribe('t/+').publish('t/1', 'x').take()
    device.flush()
    row, = server.connections('mqtt_client=d&auth=1&subs=1')
    wanted = {'kind': 'Client', 'type': 'mqtt', 'ip': '127.9.8.7', 'authorized_user': 'a',
              'port': device.socket.getsockname()[1], 'account': 'A', 'tls_version': '1.3',
              'subscriptions_list': ['t.*'], 'in_msgs': 1, 'out_msgs': int(server.is_ours)}
    expect({key: row.get(key) for key in wanted}, wanted)
    expect(sorted(each['type'] for each in server.connections()), ['mqtt', 'mqtt', 'nats'])
    wait_for('the count', lambda: server.json_of('/varz')['connections'] == 3)
    expect(server.json_of('/varz')['mqtt']['port'], server.mqtt_port)
    own = server.client('b').ask('ACCOUNT.PING.CONNZ')['data']['connections']
    expect({each.get('mqtt_client') for each in own}, {'other', None})

    watcher = server.client('a').subscribe('will')
    assert 'error' not in system.ask(f'SERVER.{system.info["server_id"]}.KICK', cid=row['cid'])
    expect((device.rest(), watcher.take().body), (b'', 'kicked'))
    for kind in 'CONNECT', 'DISCONNECT':
        client = system.take(lambda each: each.subject == '$SYS.ACCOUNT.A.' + kind
                             and each.json['client']['id'] == row['cid']).json['client']
        expect([client.get(key) for key in ('client_type', 'client_id', 'host', 'user')],
               ['mqtt', 'd', '127.9.8.7', 'a'])
    other.disconnect()
    expect(list(map(server.reason_for_closing, ('d', 'other'))), ['Kicked', 'Client Closed'])


def test_the_traffic_insight_sees_topics_and_clients():
    server = Broker()
    device = server.device('d').subscribe('hot/topic')
    cid = server.connections()[0]['cid']

    def is_seen():
        device.send(100 * publish_packet('hot/topic', 'x'))
        device.flush()
        page = server.json_of('/trafficz')
        return (any(each['subject'] == 'hot.topic' for each in page['subjects']) and all(
            cid in [each['cid'] for each in page[role]] for role in ('publishers', 'subscribers')))
    wait_for('the traffic', is_seen)


def test_stored_messages_count_for_their_subscription_and_need_no_subscriber():
    server = Broker()
    reader, writer = server.device('reader').subscribe('in/+', qos=1), server.device('writer')
    for _ in range(3):
        writer.publish('in/a', 'x', qos=1)
        reader.take()
    writer.publish('stored', 'x', qos=1).publish('kept', 'x', retain=True).publish('lost', 'x')
    row, = server.connections('mqtt_client=reader&subs=detail')
    expect({one['subject']: one['msgs'] for one in row['subscriptions_list_detail']}, {'in.*': 3})
    missed = wait_for('the subject', lambda: server.json_of('/trafficz')['no_subscriber'])
    expect([(each['subject'], each['client']) for each in missed], [('lost', 'writer')])


def test_the_responses_of_a_device_are_timed():
    server = Broker()
    device, caller = server.device5('lamp').subscribe('ask'), server.client()
    inbox = caller.send_request('ask')
    device.publish(device.take().properties['response'], 'on')
    caller.take(inbox)
    one, = wait_for('the time', lambda: server.json_of('/servicez?measured=1')['responders'])
    expect((one['client'], one['subject'], one['responses']['samples']), ('lamp', 'ask', 1))


@on_both
def test_mqtt_and_nats_clients_share_max_connections(binary):
    for text in accounts() + 'max_connections: 2', accounts(a='limits { max_connections: 2 }'):
        server = Broker(binary, text)
        client, device = server.client('a'), server.device(user='a')
        exchange(device, device)
        assert server.dial().login(user='a') != 0
        assert 'maximum' in Client(server, 'a').ending().lower()
        client.close()
        server.device_soon(user='a')


@on_both
def test_max_subscriptions_and_max_payload(binary):
    server = Broker(binary, 'max_subscriptions: 3, max_payload: 5000\n' + accounts(
        b='limits { max_subscriptions: 2, max_payload: 3000 }'))
    for user, count, size in ('a', 3, 5000), ('b', 2, 3000):
        device = server.device(user, user)
        expect(device.granted(*'abcd'), count * [0] + (4 - count) * [REFUSED])
        device.unsubscribe(*'abcd').subscribe('t', qos=1)
        largest = 'x' * (size - len('NATS/1.0\r\nNmqtt-Pub:1\r\n\r\n'))
        for body, qos in (largest, 0), (largest, 1), (largest[30:], 2):
            assert device.publish('t', body, qos, True).take().body == body
        server.wait_for_retained('t', {'t': body}, user=user)
        device.send(publish_packet('t', largest + 'x', 1, id=1))
        expect(device.ending(), [])
        expect(server.reason_for_closing(user), 'Maximum Message Payload Exceeded')


def test_imported_messages_near_max_payload_do_not_break_the_engines_link():
    server = Broker(more='max_payload: 5000\n' + accounts(
        a='exports: [{service: S}], limits { max_payload: 3000 }',
        b='imports: [{service: {account: A, subject: S}}]'))
    of_a, of_b = server.client('a'), server.client('b')
    engines.add_stream(of_a, 'S')
    for size, headers in (3000, ''), (2980, 'A: b\r\n'), (10, ''):
        assert 'error' not in of_b.request('S', 'x' * size, headers).json
    expect([len(each) for each in engines.read_stream(of_a, 'S')], [3000, 2980, 10])
    assert 'payload' not in server.read_log().lower(), server.log


def test_rate_limits_hold_with_tls_and_websocket_and_lose_nothing():
    rate = 'rate_limit: {msgs_per_sec: 50}'
    server = Broker(more=accounts(rate, b=rate), mqtt=certificates.block())
    for user, web, qos in ('u', False, 0), ('b', True, 1):
        listener, device = server.client(user).subscribe('t'), server.device(user=user, web=web)
        began, numbers = time.monotonic(), range(1, 31)
        device.send(b''.join(publish_packet('t', str(each), qos, id=each) for each in numbers)
                    + mqtt.packet(mqtt.DISCONNECT))
        expect([int(listener.take().body) for _ in numbers], list(numbers))
        assert time.monotonic() - began > 0.4  # a slow machine cannot miss a lower bound


def test_nats_clients_share_the_rate_limit_and_a_reload_ends_the_wait():
    server = Broker(more=accounts(TRICKLE))
    listener, client = server.client('a').subscribe('t'), server.client('u')
    device = server.device('d', 'u').publish('t', 'x' * 1000)
    listener.take()
    device.publish('t', 'held')
    client.publish('t', 'held')
    wait_for('both to wait', lambda: 2 == sum(
        bool(each['wirebird'].get('throttled')) for each in server.connections()))
    server.device(user='a').publish('t', 'free', 1)
    expect(listener.take().body, 'free')
    assert server.reload_with(TRICKLE, '')
    expect([listener.take().body for _ in range(2)], ['held', 'held'])


def test_waiting_clients_hold_little_memory_and_a_ban_discards_their_backlog():
    server = Broker(more='dataplane { memory_limit: 256MB }\n' + accounts(TRICKLE), workers=1)
    listener, free = server.client('a').subscribe('t'), server.device(user='a')
    devices = [server.device(user='u') for _ in range(100)]
    devices[0].publish('t', 'x' * 1000)
    listener.take()
    for each in devices:
        each.socket.setblocking(False)
        each.socket.send(300 * publish_packet('t', 'x' * 1000))  # as much as fits
    free.publish('other', 'x', 1)
    assert sum(server.samples('arena_used_bytes')) < 12 << 20  # 256 KiB for each would be 25 MiB
    assert server.reload_with(TRICKLE, 'allowed_connection_types: [STANDARD]')
    free.publish('t', 'last', 1)
    expect(listener.take().body, 'last')


def test_a_reload_removes_an_account_and_brings_it_back():
    server = Broker(more=accounts())
    text, bystander = server.file.read_text(), server.device(user='a')
    device = server.device('d', 'b', clean=False, will=('will', 'x', 1)).subscribe('t', qos=2)
    assert server.reload_with('  B {', '# B {')
    device.ending()
    assert server.reload(text)
    device = server.device_soon('d', 'b', clean=False)
    expect(device.publish('t', 'x', 2).take().body, 'x')
    exchange(bystander, bystander)


def flood(publisher):
    """Sends more than the kernel buffers. Returns the count."""
    for number in range(1500):
        publisher.publish('t', f'{number:10000}')
    publisher.flush()
    return 1500


def test_a_slow_consumer_is_closed():
    server = Broker(more='max_pending: 1MB, write_deadline: "500ms"')
    watcher = server.device().subscribe('will')
    server.device('d', will=('will', 'slow')).subscribe('t')
    flood(server.device())
    expect(watcher.take().body, 'slow')
    assert server.reason_for_closing('d').startswith('Slow Consumer')


def test_slow_consumer_policies_drop_whole_packets():
    policies = 'drop_newest', 'drop_oldest', 'keep_last'
    users = ', '.join(f'{{user: {each}, password: {each}, slow_consumer: '
                      f'{{policy: {each}, max_pending: 1MB}}}}' for each in policies)
    server = Broker(more=f'authorization {{ timeout: 60, users: [{users}] }}', workers=1)
    devices = [server.device(each, each, web=each == 'drop_oldest').subscribe('t')
               for each in policies]
    count = flood(server.device(user='keep_last'))
    for policy, device in zip(policies, devices):
        dropped = server.connections('mqtt_client=' + policy)[0]['wirebird']['dropped_msgs']
        numbers = [int(device.take().body) for _ in range(count - dropped)]
        assert dropped and numbers == sorted(set(numbers)), policy
        assert policy == 'drop_newest' or numbers[-1] == count - 1
        exchange(device, device)


@on_both
def test_lame_duck_mode_closes_the_port_and_then_the_clients(binary):
    def is_refused():
        try:
            return server.dial().login() != 0
        except (ConnectionError, TimeoutError):
            return True

    server = Broker(binary, 'lame_duck_grace_period: "100ms", lame_duck_duration: "30s"')
    device = server.device().subscribe('t', qos=1)
    server.signal(signal.SIGUSR2)
    expect(device.rest(), b'')
    if server.is_ours:
        expect(server.wait_for_end(), 0)
        server = Broker(binary, 'lame_duck_grace_period: "100s"')
        device = server.device().subscribe('t')
        server.signal(signal.SIGUSR2)
        wait_for('a refusal', is_refused)
        expect(device.publish('t', 'served').take().body, 'served')


def test_monitoring_names_an_absent_device_and_sums_up_storage_replies():
    server = Broker()
    server.device('thermo-1', clean=False).subscribe('t', qos=1).disconnect()
    publisher = server.device()

    def replies():
        publisher.publish('t', 'x', 1)
        return {row['subject'] for row in server.json_of('/trafficz?limit=100')['subjects']
                if row['subject'].startswith('$MQTT.JSA.')}
    expect(wait_for('the replies', replies), {'$MQTT.JSA.>'})
    rows = wait_for('the consumer', lambda: server.json_of('/streamz')['consumers'])
    expect(rows[0]['details']['description'], 'MQTT client thermo-1')


if __name__ == '__main__':
    main(globals())
