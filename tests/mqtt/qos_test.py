"""Guarantees of QoS 1 and 2 that the MQTT specification gives and nats-server does not."""

from tests.engine import engines
from tests.harness import OLDEST, expect, free_port, main, wait_for
from tests.harness.mqtt import (PUBACK, PUBCOMP, PUBREC, PUBREL, SUBSCRIBE, packet, publish_packet,
                                string, word)
from tests.harness.processes import status_of
from tests.mqtt.brokers import Broker, accounts, consumers, count_of
from tests.mqtt.lines import Sites

OPTIONS = 'js_api_timeout: "60s", ack_wait: "1h"'


def test_unacknowledged_messages_come_first_and_in_order():
    for engine in None, OLDEST:
        server = Broker(mqtt=OPTIONS, engine=engine)
        for end in 'close', 'takeover', 'shutdown':
            source, topics = server.device(), [f'{end}/a', f'{end}/b']
            device = server.device(end, clean=False)
            device.subscribe(topics[0], qos=1).subscribe(topics[1], qos=2).acknowledges = False
            sent = []
            for number in range(5):
                source.send(70 * publish_packet('other', 'x', 1, id=999))
                source.publish(topics[number % 2], str(number), 2)
                sent.append(device.take())
            device.answer(PUBACK, sent.pop(2).id).flush()
            client = server.client()
            wait_for('the acknowledgement', lambda: sum(
                each['num_ack_pending'] for each in consumers(client, end)) == 4)
            if end == 'close':
                device.close()
            if end == 'shutdown':
                server.stop()
                server = Broker(mqtt=OPTIONS, engine=engine, store=server.store)
            server.device().publish(topics[0], 'new', 1)
            device = server.device(end, clean=False)
            fields = 5 if end == 'shutdown' else 6  # identifiers with QoS 1 end with the server
            expect([device.take()[:fields] for _ in sent],
                   [each._replace(dup=True)[:fields] for each in sent])
            expect(device.take().body, 'new')
            expect(device.publish(topics[0], 'last', 1).take().body, 'last')


def test_subscribers_of_each_qos_get_imported_and_republished_messages():
    for mappings in '', ', mappings { unrelated: other }':
        server = Broker(mqtt=OPTIONS, more=accounts(
            a='exports: [{stream: "t.stream"}], imports: [{service: {account: B, subject: t.ask}}]',
            b='exports: [{service: t.ask}], imports: [{stream: {account: A, subject: "t.stream"}}]'
            + mappings))
        engines.add_stream(server.client('b'), 'S', subjects=['in'],
                           republish={'src': 'in', 'dest': 't.out'})
        watchers = [server.device(user='b').subscribe('t/+', qos=qos) for qos in (0, 1, 1, 2, 2)]
        for user, topic in ('a', 't/stream'), ('a', 't/ask'), ('b', 'in'), ('b', 't/own'):
            for qos in 1, 2:
                server.device(user=user).publish(topic, body := f'{topic} {qos}', qos)
                expect([each.take().body for each in watchers], 5 * [body])


def crash(server):
    engine = server.engine()
    server.kill()
    wait_for('the end of the engine', lambda: status_of(engine).get('State', 'Z')[0] == 'Z')


def test_a_restart_deletes_the_clean_sessions_of_the_last_process():
    for name in 'n1', None:
        server = Broker(mqtt=OPTIONS, name=name)
        server.device('kept', clean=False).subscribe('other', qos=1)
        server.device('clean').subscribe('t/#', qos=2)
        expect([consumers(server.client(), each)[0]['config'].get('inactive_threshold')
                for each in ('kept', 'clean')], [None, 24 * 3600 * 10**9])
        crash(server)
        server = Broker(mqtt=OPTIONS, name=name, store=server.store)
        client = server.client()
        server.device().publish('t', 'x', 1).subscribe('live', qos=1)
        wait_for('the clean-up', lambda: (len(consumers(client)), count_of(client, '$MQTT_sess'),
                                          count_of(client, '$MQTT_msgs')) == (2, 2, 0))


def test_a_clean_session_behind_a_partition_keeps_its_consumer():
    for name in 'same', None:
        check_partition(name)


def check_partition(name):
    port = free_port()
    listener = f'leafnodes {{ listen: "127.0.0.1:{port}" }}'
    hub = Broker(more=listener, jetstream='domain: hub', name=name)
    # A delivery while the leaf connection is being established may have to be repeated.
    edge = Broker(more=f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}',
                  mqtt='js_domain: hub, ack_wait: "2s"', jetstream=None, name=name)
    device = edge.device_soon().subscribe('t', qos=1)
    hub.device('abandoned').subscribe('t', qos=1)
    crash(hub)
    hub = Broker(jetstream='domain: hub', name=name, store=hub.store)
    hub.device().publish('t', 'meanwhile', 1)
    client = hub.client()
    wait_for('the clean-up', lambda: not consumers(client, 'abandoned'))
    hub.stop()
    Broker(more=listener, jetstream='domain: hub', name=name, store=hub.store)
    expect(device.take().body, 'meanwhile')


def test_an_import_of_the_stored_copy_causes_no_duplicate():
    for kind, exporter, importer in ('stream', 'a', 'b'), ('service', 'b', 'a'):
        subjects = '"t.>"', '"$MQTT.msgs.t.>"'
        exports = ', '.join(f'{{{kind}: {each}}}' for each in subjects)
        imports = ', '.join(f'{{{kind}: {{account: {exporter.upper()}, subject: {each}}}}}'
                            for each in subjects)
        server = Broker(mqtt=OPTIONS, more=accounts(
            **{exporter: f'exports: [{exports}]', importer: f'imports: [{imports}]'}))
        watcher = server.device(user='b').subscribe('t/+', qos=1)
        server.device(user='a').publish('t/a', '1', 1).publish('t/a', '2', 1)
        expect([watcher.take()[1:3] for _ in range(2)], [('1', 1), ('2', 1)])


def test_a_failed_write_of_the_session_leaves_no_new_consumer():
    server = Broker(mqtt=OPTIONS)
    device, client = server.device('d', clean=False).subscribe('kept', qos=1), server.client()
    config = engines.call(client, 'STREAM.INFO.$MQTT_sess')['config']
    engines.call(client, 'STREAM.UPDATE.$MQTT_sess', **config | {'max_msg_size': 1000})
    device.send(packet(SUBSCRIBE, word(9), *(string(f't{each}') + b'\1' for each in range(9))))
    expect(device.ending(), [])
    wait_for('the clean-up', lambda: [each['config']['filter_subject']
                                      for each in consumers(client)] == ['$MQTT.msgs.kept'])


def test_a_leaf_node_leaves_no_consumer_of_a_clean_session():
    sites = Sites()
    edge, client = sites.edge(), sites.hub.client()
    edge.device('kept', clean=False).subscribe('t', qos=1)
    edge.device('killed').subscribe('t/#', qos=1)
    edge.kill()
    edge = sites.edge()
    edge.device('stopped').subscribe('t/#', qos=1)
    wait_for('the clean-up after the restart', lambda: not consumers(client, 'killed'))
    edge.stop()
    wait_for('the clean-up at the shutdown', lambda: not consumers(client, 'stopped'))
    expect(len(consumers(client)), 1)


def test_a_connected_clean_session_gets_an_expired_consumer_back():
    server = Broker(mqtt=OPTIONS)
    device, client = server.device().subscribe('t', qos=1), server.client()
    engines.call(client, 'CONSUMER.DELETE.$MQTT_msgs.' + consumers(client)[0]['name'])
    wait_for('the new consumer', lambda: consumers(client))
    expect(device.publish('t', 'x', 1).take().qos, 1)


def test_live_subscribers_get_a_release_once_when_storage_does_not_answer():
    server = Broker(mqtt='js_api_timeout: "3s"')
    device, client = server.device_soon('d', clean=False), server.client()
    watcher = server.client().subscribe('t')
    server.client().subscribe('$MQTT.msgs.t')  # prevents "no responders"
    config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
    for fault in {'no_ack': True}, {'subjects': ['elsewhere']}:
        engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | fault)
        device.send(publish_packet('t', 'x', 2, id=9))
        device.reply(PUBREC)
        expect(device.answer(PUBREL, 9).ending(), [])
        engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config)
        device = server.device_soon('d', clean=False)
        device.answer(PUBREL, 9).reply(PUBCOMP)
        device.publish('t', 'next')
        expect([watcher.take().body, watcher.take().body], ['x', 'next'])


def test_a_lower_qos_keeps_the_backlog():
    server = Broker(mqtt=OPTIONS + ', max_ack_pending: 8')
    client, source = server.client(), server.device()

    def bodies():
        return sorted(int(each.body) for each in device.flush().messages)
    for reconnects in False, True:
        device = server.device('d', clean=False).subscribe('t/#', qos=1)
        device.acknowledges = False
        for number in range(30):
            source.publish('t', str(number), 1)
        device.subscribe('t/#', qos=0)
        source.publish('t', '30', 1)
        live = wait_for('the live message', lambda: [
            each for each in device.flush().messages if each.qos == 0])
        if reconnects:
            device.close()
            (device := server.device('d', clean=False)).messages += live
        else:
            device.acknowledges = True
            for each in [one for one in device.messages if one.qos]:
                device.answer(PUBACK, each.id)
        wait_for('the end of the consumers', lambda: bodies() and not consumers(client))
        expect(bodies(), list(range(31)))
        device.disconnect()
        server.device('d').disconnect()


if __name__ == '__main__':
    main(globals())
