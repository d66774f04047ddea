"""Messages with QoS 1 and 2 are stored once in each account that an import carries them to."""

import base64

from tests.engine import engines
from tests.harness import WIREBIRD, expect, free_port, main, repeat, settle, wait_for
from tests.harness.mqtt import PUBACK, publish_packet
from tests.mqtt.brokers import (Broker, accounts, count_of, wait_until_acknowledged,
                                wait_until_offline)
from tests.mqtt.lines import Sites

OPTIONS = 'js_api_timeout: "60s", ack_wait: "1h"'
BETWEEN = 'M { exports: [{service: t.a}], imports: [{service: {account: B, subject: t.a}}] }\n'


def imports(kind, *subjects, more=''):
    """Carries these subjects from A to B. `more` goes into each import."""
    other = 'A' if kind == 'stream' else 'B'
    offers = ', '.join(f'{{{kind}: "{each}"}}' for each in subjects)
    wishes = ', '.join(f'{{{kind}: {{account: {other}, subject: "{each}"}}, {more}}}'
                       for each in subjects)
    sides = [f'exports: [{offers}]', f'imports: [{wishes}]']
    return accounts('', *(sides if kind == 'stream' else reversed(sides)))


SET_UPS = [
    (imports('stream', 't.>'), 't/a'), (imports('stream', 't.>', more='prefix: p'), 'p/t/a'),
    (imports('stream', 't.>', '$MQTT.msgs.t.>'), 't/a'), (imports('service', 't.>'), 't/a'),
    (imports('service', 't.>', '$MQTT.msgs.t.>'), 't/a'),
    (accounts(a='imports: [{service: {account: M, subject: t.a}}]',
              b='exports: [{service: t.a}]').replace('  SYS {', BETWEEN + 'SYS {'), 't/a')]


def check_absent_and_present(near, far, topic):
    client, filters = near.client('b'), (topic, '$share/g/' + topic)
    for name in filters:
        far.device(name, 'b', clean=False).subscribe(name, qos=1).disconnect()
    wait_until_offline(client, None)
    present = [far.device(user='b').subscribe(topic, qos=qos) for qos in (0, 1, 2)]
    for user in 'ab':
        settle([near.client(user)], [far.client(user)])
    source = near.device(user='a')
    for qos in 1, 2, 1:
        source.publish('t/a', 'same', qos)
    source.publish('t/a', 'last', 1)
    returned = [far.device(name, 'b', clean=False) for name in filters]
    for each, granted in zip(present + returned, (0, 1, 2, 1, 1)):
        expect([each.take()[:3] for _ in range(4)],
               [(topic, body, min(qos, granted))
                for body, qos in (('same', 1), ('same', 2), ('same', 1), ('last', 1))])
        each.finish_exchanges()
    wait_until_acknowledged(client)
    expect([each.flush().messages for each in present + returned], 5 * [[]])
    expect(engines.call(client, 'STREAM.INFO.$MQTT_msgs')['state']['last_seq'], 4)


def test_absent_and_present_subscribers_get_each_message_once():
    for more, topic in SET_UPS:
        server = Broker(mqtt=OPTIONS, workers=3, more=more)
        check_absent_and_present(server, server, topic)


def start_cluster(size, more, replicas, rules=''):
    """`rules` are the route permissions of the last node."""
    ports = [free_port() for _ in range(size)]
    routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
    nodes = [
        Broker(WIREBIRD, f'cluster {{ name: c, listen: "127.0.0.1:{own}", routes: [{routes}]\n'
               + (f'permissions {{ {rules} }}' if rules and own == ports[-1] else '') + '}\n'
               + more, f'{OPTIONS}, stream_replicas: {replicas}', name=f'n{own}', wait='monitoring')
        for own in ports]
    for user in 'ab':
        engines.insist(nodes[0].client(user), 'STREAM.CREATE.PROBE', name='PROBE',
                       storage='memory', num_replicas=replicas)
        for each in nodes:
            each.device_soon(user=user).disconnect()
    return nodes


def test_an_import_on_another_node():
    check_absent_and_present(*start_cluster(2, SET_UPS[0][0], replicas=1), 't/a')


def test_a_replicated_stream_that_gets_both_copies_delivers_one():
    near, far, _ = start_cluster(3, imports('stream', 't.>', '$MQTT.msgs.t.>'), replicas=3)
    watcher = far.device(user='b').subscribe('t/a', qos=1)
    for user in 'ab':
        settle([near.client(user)], [far.client(user)])
    source = near.device(user='a')
    for body in '123456':
        source.publish('t/a', body, 1)
    expect([watcher.take()[1:3] for _ in range(6)], [(body, 1) for body in '123456'])
    wait_until_acknowledged(near.client('b'))
    expect(watcher.flush().messages, [])


def test_the_loss_of_the_importers_leader_loses_no_message():
    near, far, lost = start_cluster(3, imports('stream', 't.>'), replicas=3)
    far.device('reader', 'b', clean=False).subscribe('t/+', qos=1).disconnect()
    for user, node in ('a', near), ('b', lost):
        move_leader(node.client(user))
    settle([near.client('a')], [far.client('a')])
    warm, cold = near.device(user='a').publish('t/warm', '0', 1), far.device(user='a')
    lost.kill()
    for number in range(1, 21):
        warm.send(publish_packet('t/warm', str(number), 1, id=number))
    cold.publish('t/cold', 'first of its node', 1)
    for _ in range(20):
        warm.reply(PUBACK)
    client = near.client('b')
    wait_for('all copies', lambda: count_of(client, '$MQTT_msgs') == 22)
    bodies = [base64.b64decode(engines.call(client, 'STREAM.MSG.GET.$MQTT_msgs', seq=each)
                               ['message']['data']).decode() for each in range(1, 23)]
    bodies.remove('first of its node')
    expect(bodies, list(map(str, range(21))))


def move_leader(client):
    """Makes the client's server the leader of its account's messages."""
    name = client.info['server_name']

    def is_leader():
        info = repeat(client, '$JS.API.STREAM.INFO.$MQTT_msgs',
                      lambda each: each.body and '"error"' not in each.body)
        leader = info.json['cluster'].get('leader')
        if leader not in (name, None):
            engines.insist(client, 'STREAM.LEADER.STEPDOWN.$MQTT_msgs',
                           placement={'preferred': name})
        return leader == name
    wait_for('the leader', is_leader)


def test_a_feed_leaves_the_importer_a_part_of_its_quota():
    check_feed_within_400_kb(Broker(mqtt=OPTIONS, more=imports('stream', 't.>').replace(
        'B { jetstream: true', 'B { jetstream: {max_file: 400KB}')))


def test_an_importer_without_a_quota_has_that_of_its_server():
    check_feed_within_400_kb(
        Broker(mqtt=OPTIONS, more=imports('stream', 't.>'), jetstream='max_file: 400KB'))


def test_importers_without_a_quota_share_that_of_their_server():
    users = [f'i{number}' for number in range(6)]
    importers = ''.join(
        f'{each} {{ jetstream: true, users: [{{user: {each}, password: {each}}}]\n'
        'imports: [{stream: {account: A, subject: t.a}}] }\n' for each in users)
    server = Broker(mqtt=OPTIONS, jetstream='max_file: 2MB', more=accounts(
        a='exports: [{stream: t.a}]').replace('  SYS {', importers + 'SYS {'))
    engines.add_stream(client := server.client('b'), 'OWN')
    for each in users:
        server.device('absent', each, clean=False).subscribe('t/a', qos=1).disconnect()
    source = server.device(user='a')
    for _ in range(50):
        source.publish('t/a', 10000 * 'x', 1)
    counts = [count_of(server.client(each), '$MQTT_msgs') for each in users]
    assert 150 <= sum(counts) <= 170, counts
    engines.store_message(client, 'OWN', 200_000 * 'x')
    for each in users:
        expect(server.device('absent', each, clean=False).take().qos, 1)


def test_importers_leave_a_quarter_of_what_other_streams_leave_free():
    """One account imports a stream, and the other one exports a service."""
    more = accounts(a='exports: [{stream: t.a}], imports: [{service: {account: J, subject: t.b}}]'
                    ).replace('  SYS {', '''
        I { jetstream: true, users: [{user: i, password: i}]
            imports: [{stream: {account: A, subject: t.a}}] }
        J { jetstream: true, users: [{user: j, password: j}], exports: [{service: t.b}] }
        SYS {''')
    # The large stream belongs to a third account, or to one of the importers.
    for owner in 'bi':
        server = Broker(mqtt=OPTIONS, jetstream='max_file: 5MB', more=more, workers=4)
        engines.add_stream(client := server.client(owner), 'LOG')
        for _ in range(8):
            engines.store_message(client, 'LOG', (1 << 19) * 'x')
        for each in 'ij':
            server.device('absent', each, clean=False).subscribe('t/+', qos=1).disconnect()
        for topic, count in ('t/a', 30), ('t/b', 70):
            source = server.device(user='a')
            for _ in range(count):
                source.publish(topic, 10000 * 'x', 1)
        counts = [count_of(server.client(each), '$MQTT_msgs') for each in 'ij']
        assert counts[0] == 30 and 75 <= sum(counts) <= 80, counts
        engines.store_message(client, 'LOG', 200_000 * 'x')
        for each in 'ij':
            expect(server.device('absent', each, clean=False).take().qos, 1)


def check_feed_within_400_kb(server):
    client, source = server.client('b'), server.device(user='a')
    engines.add_stream(client, 'OWN')
    server.device('absent', 'b', clean=False).subscribe('t/a', qos=1).disconnect()
    wait_until_offline(client, 'absent')
    watcher = server.device(user='b').subscribe('t/a', qos=1)
    source.publish('t/unwanted', 'x', 1)
    source.send(b''.join(publish_packet('t/a', f'{each:10000}', 1, id=each + 1)
                         for each in range(50)))
    expect(sorted((int(each.body), each.qos) for each in (watcher.take() for _ in range(50))),
           [(each, int(each < 30)) for each in range(50)])
    wait_for('the count', lambda: sum(server.samples('broker_mqtt_imports_unstored_total')) == 20)
    engines.store_message(client, 'OWN', 50000 * 'x')
    returned = server.device('absent', 'b', clean=False)
    expect([int(returned.take().body) for _ in range(30)], list(range(30)))
    source = server.device(user='a')
    wait_for('a stored copy', lambda: source.publish('t/a', 10000 * 'x', 1) and watcher.take().qos)


def test_a_reload_turns_the_storing_off_and_on():
    server = Broker(mqtt=OPTIONS + ', no_import_storage: false',
                    more=imports('stream', 't.>', '$MQTT.msgs.t.explicit'))
    watcher, source = server.device(user='b').subscribe('t/+', qos=1), server.device(user='a')
    for old, new, qos in ('false', 'true', 0), ('true', 'false', 1):
        assert server.reload_with('storage: ' + old, 'storage: ' + new)
        source.publish('t/a', new, 1).publish('t/explicit', new, 1)
        expect([watcher.take()[:3] for _ in '12'], [('t/a', new, qos), ('t/explicit', new, 1)])
    expect(engines.call(server.client('b'), 'STREAM.INFO.$MQTT_msgs')['state']['last_seq'], 3)


def test_an_account_imports_the_stored_copy_under_two_names():
    wishes = ', '.join(
        f'{{stream: {{account: A, subject: "{root}t.{last}"}}, to: "{root}{name}.{last}"}}'
        for root in ('', '$MQTT.msgs.') for name, last in ('pa', 'q>'))
    server = Broker(mqtt=OPTIONS, more=accounts(
        a='exports: [{stream: "t.>"}, {stream: "$MQTT.msgs.t.>"}]', b=f'imports: [{wishes}]'))
    watcher = server.device(user='b').subscribe('p/a', 'q/a', qos=1)
    server.device(user='a').publish('t/a', 'x', 1)
    expect({watcher.take()[:2] for _ in 'pq'}, {('p/a', 'x'), ('q/a', 'x')})


def test_an_importer_does_not_export_the_message_again():
    stored = '"$MQTT.msgs.t.a"'
    third = ('C { jetstream: true, users: [{user: c, password: c}], '
             'imports: [{stream: {account: B, subject: %s}}] }\n' % stored)
    server = Broker(mqtt=OPTIONS, more=accounts(
        a='exports: [{stream: t.a, accounts: [B]}]',
        b='imports: [{stream: {account: A, subject: t.a}}], exports: [{stream: %s}]' % stored
    ).replace('  SYS {', third + 'SYS {'))
    importer, outsider = (server.device(user=each).subscribe('t/a', qos=1) for each in 'bc')
    server.device(user='a').publish('t/a', 'private', 1)
    expect(importer.take().body, 'private')
    server.device(user='b').publish('t/a', 'exported', 1)
    expect(outsider.take().body, 'exported')


def test_an_export_without_a_known_importer_gets_no_stored_copy():
    server = Broker(mqtt=OPTIONS, more=accounts(
        a='exports: [{stream: t.a}]',
        b='imports: [{stream: {account: A, subject: t.a}}], exports: [{stream: "$MQTT.msgs.>"}]'))
    importer = server.device(user='b').subscribe('t/a', qos=1)
    server.device(user='a').publish('t/a', 'private', 1)
    expect(importer.take()[1:3], ('private', 0))
    expect(engines.call(server.client('b'), 'STREAM.INFO.$MQTT_msgs')['state']['last_seq'], 0)


def test_a_message_that_the_importer_cannot_store_arrives_with_qos_0():
    for kind in 'stream', 'service':
        server = Broker(mqtt=OPTIONS, workers=3, more=imports(kind, 't.>'))
        client, source = server.client('b'), server.device(user='a')
        watchers = [server.device(user='b').subscribe(name, qos=qos) for name, qos in (
            ('t/a', 0), ('t/a', 1), ('t/#', 2), ('$share/g/t/a', 1), ('$share/h/t/a', 0))]
        observer = server.client('b').subscribe('t.a')
        config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
        engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | {'max_msg_size': 1})
        source.publish('t/a', '1', 1).publish('t/a', '2', 2)
        for each in watchers:
            expect([each.take()[1:3] for _ in '12'], [('1', 0), ('2', 0)])
        engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config)
        source.publish('t/a', '3', 1)
        expect([each.take()[1:3] for each in watchers], [('3', qos) for qos in (0, 1, 1, 1, 0)])
        expect([observer.take().body for _ in '123'], list('123'))


def test_a_message_that_the_importer_cannot_store_reaches_a_leaf_node_once():
    sites = Sites(more=imports('stream', 't.>'))
    edge, client = sites.edge(login='b:b@'), sites.hub.client('b')
    watcher = edge.device().subscribe('t/a', qos=2)
    settle([client], [edge.client()])
    config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
    engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | {'max_msg_size': 1})
    source = sites.hub.device(user='a')
    for body in '123':
        source.publish('t/a', body, 2)
        expect(watcher.take()[1:3], (body, 0))
    # A forwarded message waits behind the live copies that the leaf node still holds.
    client.publish('t.a', 'last', headers={'Nmqtt-Pub': '1'})
    expect(watcher.take().body, 'last')


def test_an_importer_without_mqtt_gets_no_streams():
    server = Broker(mqtt=OPTIONS, more=imports('stream', 't.>'))
    observer, source = server.client('b').subscribe('>'), server.device(user='a')
    for body in '123':
        source.publish('t/a', body, 1)
    expect([each.body for each in observer.flush().messages if each.subject == 't.a'], list('123'))
    client = server.client('b')
    assert not engines.call(client, 'STREAM.NAMES')['streams']
    watcher = server.device(user='b').subscribe('t/a', qos=1)
    source.publish('t/a', 'later', 1)
    expect(watcher.take().body, 'later')
    wait_until_acknowledged(client)
    expect(watcher.flush().messages, [])


if __name__ == '__main__':
    main(globals())
