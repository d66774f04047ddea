"""A will is published once when its connection or its server ends, and never over a newer birth."""

import json

from tests.engine import engines
from tests.harness import expect, free_port, main, settle, wait_for
from tests.links.cable import Cable
from tests.mqtt.brokers import Broker, accounts, count_of, hash_of, stored

OPTIONS = 'js_api_timeout: "60s"'


def connect(server, name, user=None, **how):
    device = server.device_soon(name, user, will=('s/' + name, 'offline', 1, True), **how)
    return device.publish('s/' + name, 'online', 1, True)


def wills_before_the_end(server, user=None):
    reader = server.device_soon('reader', user, clean=False).publish('s/end', 'offline', 1)
    found = iter(lambda: reader.take()[:2], ('s/end', 'offline'))
    topics = sorted(topic for topic, body in found if body == 'offline')
    reader.disconnect()
    return topics


def test_the_will_of_a_takeover_precedes_the_next_birth():
    server = Broker(mqtt=OPTIONS, workers=4)
    watcher = server.device().subscribe('s/+', qos=1)
    for number in range(8):
        devices = [connect(server, f'd{number}', clean=bool(number & bit)) for bit in (1, 2)]
        expect([watcher.take().body for _ in range(3)], ['online', 'offline', 'online'])
        devices[1].disconnect()
    server.wait_for_retained('s/+', {f's/d{number}': 'online' for number in range(8)})


def test_a_restart_publishes_the_wills_of_a_crash_once():
    server = Broker(mqtt=OPTIONS)
    server.device('reader', clean=False).subscribe('s/+', qos=1).disconnect()
    for name in 'clean', 'stored', 'returns':
        connect(server, name, clean=name == 'clean')
    connect(server, 'polite', clean=False).disconnect()
    server.device('polite', clean=False).disconnect()  # This waits for the previous connection.
    for name in 'delayed', 'resumes':
        server.device5(name, session=3600, will=('s/' + name, 'offline', 1, True, {'delay': 3600}))
    server.kill()
    server = Broker(mqtt=OPTIONS, store=server.store)
    client = server.client()
    wait_for('a will without a login', lambda: (
        stored(client, '$MQTT_rmsgs', '$MQTT.rmsgs.s.clean')[1] == 'offline'))
    connect(server, 'returns', clean=False).disconnect()
    server.device('resumes', clean=False).disconnect()
    server.wait_for_retained('s/+', {'s/clean': 'offline', 's/stored': 'offline',
                                     's/returns': 'online', 's/polite': 'online'})
    expect(wills_before_the_end(server), ['s/clean', 's/returns', 's/stored'])
    server.stop()
    server = Broker(mqtt=OPTIONS, store=server.store)
    for name in 'stored', 'resumes', 'delayed':  # A clean start ends the delay of a will.
        server.device(name).disconnect()
    expect(wills_before_the_end(server), ['s/delayed'])


def test_a_late_will_yields_only_to_a_newer_value():
    server = Broker(mqtt=OPTIONS)
    for topic, body in ('s/back', 'offline'), ('s/shared', 'one'), ('s/shared', 'two'):
        server.device5(body, session=3600, will=(topic, body, 1, True, {'delay': 3})).publish(
            topic, 'old', 1, True)
    server.device('reader', clean=False).subscribe('s/+', qos=1).disconnect()
    server.kill()
    server = Broker(mqtt=OPTIONS, store=server.store)
    reader = server.device('reader', clean=False).publish('s/back', 'online', 1, True)
    client = server.client()
    wait_for('all wills', lambda: not any(
        'wirebird_will' in stored(client, '$MQTT_sess', '$MQTT.sess.' + hash_of(each))[1]
        for each in ('offline', 'one', 'two')))
    reader.publish('s/end', 'end', 1)
    received = list(iter(lambda: reader.take().body, 'end'))
    # On a slow machine, the will may precede the new value.
    expect([each for each in received[received.index('online'):] if each == 'offline'], [])
    assert {'one', 'two'} <= set(received)
    server.wait_for_retained('s/back', {'s/back': 'online'})


def test_a_removed_user_and_an_edited_record_publish_nothing():
    server = Broker(more=accounts(), mqtt=OPTIONS)
    server.device('reader', 'a', clean=False).subscribe('s/+', qos=1).disconnect()
    names, client = ['edited', 'copied', 'intact'], server.client('a')
    for name in *names, 'removed':
        connect(server, name, 'u' if name == 'removed' else 'a', clean=False)
    records = {name: json.loads(stored(client, '$MQTT_sess', '$MQTT.sess.' + hash_of(name))[1])
               for name in names}
    sealed = records['edited']['wirebird_will']
    assert 'offline' not in sealed
    changed = sealed[:30] + ('A' if sealed[30] != 'A' else 'B') + sealed[31:]
    for name, will in ('edited', changed), ('copied', records['intact']['wirebird_will']):
        engines.store_message(client, '$MQTT.sess.' + hash_of(name),
                              json.dumps(records[name] | {'wirebird_will': will}))
    server.kill()
    server = Broker(more=accounts().replace('user: u', 'user: other'), mqtt=OPTIONS,
                    store=server.store)
    for name in *names, 'removed':
        server.device_soon(name, 'a').disconnect()
    expect(wills_before_the_end(server, 'a'), ['s/intact'])


def test_a_changed_password_account_or_token_publishes_nothing():
    moved = accounts().replace('user: u', 'user: other').replace('b, password: b', 'u, password: u')
    for old, new, logins, wanted in (
            (accounts(), moved, 'au', ['s/a']),
            (accounts(), accounts().replace('password: u', 'password: new'), 'au', ['s/a']),
            (*(f'authorization {{ timeout: 60, token: {each} }}' for each in 'ua'), 'u', [])):
        server = Broker(more=old, mqtt=OPTIONS)
        server.device('reader', logins[0], clean=False).subscribe('s/+', qos=1).disconnect()
        for user in logins:
            connect(server, user, user, clean=False)
        server.kill()
        server = Broker(more=new, mqtt=OPTIONS, store=server.store)
        for name in logins:
            server.device_soon(name, 'a').disconnect()
        expect(wills_before_the_end(server, 'a'), wanted)


def start_three():
    """The first node has no JetStream, and reaches the others only through the returned cables."""
    def start(name, port, targets, jetstream):
        urls = ', '.join(f'"nats://127.0.0.1:{each}"' for each in targets)
        return Broker(more=f'cluster {{ name: c, listen: "127.0.0.1:{port}", routes: [{urls}]\n'
                           f'advertise: "127.0.0.1:{free_port()}" }}\n{accounts()}',
                      mqtt='stream_replicas: 2', jetstream=jetstream, name=name, wait='monitoring')
    ports = [free_port() for _ in range(2)]
    others = [start(f'n{each}', each, ports, '') for each in ports]
    engines.insist(others[0].client('a'), 'STREAM.CREATE.PROBE', name='PROBE', num_replicas=2)
    others[0].device_soon('reader', 'a', clean=False).subscribe('s/+', qos=1).disconnect()
    observer, cables = others[0].client('sys').subscribe('$SYS.MQTT.KEYS'), list(map(Cable, ports))
    settle([observer], [others[1].client('sys')])
    first = start('first', free_port(), [each.port for each in cables], None)
    # A server sends its keys, with its own in front, when it has noticed another server.
    senders = set()
    while len(senders) < 3:
        senders.update(observer.take().json.get('keys', [])[:1])
    return first, others, cables


def test_a_cluster_publishes_the_will_of_a_lost_server_once():
    first, others, _ = start_three()
    watcher = others[1].client('a').subscribe('s.*')
    for name in 'clean', 'stored', 'moves':
        connect(first, name, 'a', clean=name == 'clean')
    connect(first, 'polite', 'a', clean=False).disconnect()
    first.device('polite', 'a', clean=False).disconnect()
    first.device('', 'a', will=('s/unnamed', 'offline', 1, True)).publish('s/unnamed', 'x', 1, True)
    first.kill()
    others[0].device_soon('', 'a').publish('s/unnamed', 'online', 1, True).disconnect()
    moved = connect(others[0], 'moves', 'a', clean=False)
    wait_for('the search', lambda: count_of(watcher, '$MQTT_sess') == 4)  # the persistent ones
    others[0].wait_for_retained('s/+', dict.fromkeys(['s/clean', 's/stored'], 'offline') |
                                dict.fromkeys(['s/moves', 's/polite', 's/unnamed'], 'online'),
                                user='a')
    wills = ['s/clean', 's/moves', 's/stored']
    expect(wills_before_the_end(others[1], 'a'), wills)
    expect(sorted(each.subject.replace('.', '/') for each in watcher.flush().messages
                  if each.body == 'offline' and each.subject != 's.end'), wills)
    moved.ping()


def test_a_node_without_a_store_leaves_no_will_behind():
    first, others, _ = start_three()
    first.device_soon(user='a').disconnect()
    first.device5('d', 'a', session=3600, will=('s/d', 'offline', 1, True, {'delay': 3600}))
    first.stop()
    others[0].wait_for_retained('s/d', {'s/d': 'offline'}, user='a')


def test_a_healed_partition_ends_online():
    first, others, cables = start_three()
    device, targets = connect(first, 'd', 'a', clean=False), [each.target for each in cables]
    for each in cables:
        each.target = free_port()
        each.cut()
    others[0].wait_for_retained('s/d', {'s/d': 'offline'}, user='a')
    for each, target in zip(cables, targets):
        each.target = target
    device.ending()
    device = connect(first, 'd', 'a', clean=False)
    expect(wills_before_the_end(others[0], 'a'), ['s/d'])
    others[0].wait_for_retained('s/d', {'s/d': 'online'}, user='a')


if __name__ == '__main__':
    main(globals())
