"""`cluster { name: east }` without a port names a server that has no routes."""

import json
import signal

from tests.auth import callout_test
from tests.auth.token_lab import Service
from tests.harness import (WIREBIRD, Server, expect, folder, free_port, main, mqtt, newest, on_both,
                           repeat, wait_for)

EAST = 'cluster { name: east }\n'
MAPPINGS = '''mappings { orders: [{ destination: orders.east, weight: 100%, cluster: east },
    { destination: orders.west, weight: 100%, cluster: west },
    { destination: orders.elsewhere, weight: 100% }] }\n'''


def mapped_subject(client):
    client.publish('orders')
    return client.take().subject


@on_both
def test_info_and_mappings_have_the_name(binary):
    for config, flags in (EAST, []), ('', ['--cluster_name', 'east']):
        server = Server(binary, *flags, config=config + MAPPINGS, workers=2)
        client = server.client().subscribe('orders.*')
        expect((client.info['cluster'], mapped_subject(client)), ('east', 'orders.east'))
        expect(server.json_of('/varz')['cluster'], {'name': 'east'})


@on_both
def test_events_and_requests_have_the_name(binary):
    server = Server(binary, config=EAST + '''authorization { timeout: 60 }, accounts {
        $SYS { users: [{user: s, password: s}] }
        A { users: [{user: a, password: a}], exports: [{service: q}] }
        B { users: [{user: b, password: b}]
            imports: [{service: {account: A, subject: q}, share: true}] } }''')
    system = server.client('s')
    answer = repeat(system, '$SYS.REQ.SERVER.PING', lambda each: each.body, '{"cluster":"east"}')
    expect(answer.json['server']['cluster'], 'east')
    system.subscribe('$SYS.ACCOUNT.A.CONNECT')
    service = server.client('a').subscribe('q')
    expect(system.event('$SYS.ACCOUNT.A.CONNECT')['server']['cluster'], 'east')
    server.client('b').send_request('q')
    expect(json.loads(service.take().fields['Nats-Request-Info'])['cluster'], 'east')


def test_a_callout_gets_the_name():
    with callout_test.serving(more=EAST, subscribes=False) as (node, _):
        service = Service(node.accepts(**callout_test.SERVICE_LOGIN), node.issuer)
        node.connect(wait=False, user='ann')
        expect(service.take()['server_id']['cluster'], 'east')
        service.answer(error='not today')


def test_a_reload_changes_the_name_and_lame_duck_keeps_it():
    server = Server(config=MAPPINGS, workers=2)
    client = server.client().subscribe('orders.*')
    for name in 'west', None, 'east':
        assert server.reload((f'cluster {{ name: {name} }}\n' if name else '') + MAPPINGS)
        expect(mapped_subject(client), f'orders.{name or "elsewhere"}')
        client.wait(lambda: client.info.get('cluster') == name)
        wait_for('/varz', lambda: server.json_of('/varz')['cluster'].get('name') == name)
    server.signal(signal.SIGUSR2)
    client.wait(lambda: client.info.get('ldm'))
    expect(client.info['cluster'], 'east')


def test_a_store_stays_standalone_and_keeps_its_names():
    store, port = folder(), free_port()
    config = (f'jetstream {{ store_dir: "{store}" }}, jetstream_engine: "{newest()}"\n'
              f'mqtt {{ listen: "127.0.0.1:{port}" }}\n')

    def directories():
        return sorted(each for each in store.rglob('*') if each.is_dir())

    def device(name):
        made = mqtt.Device(port)
        made.login(name, clean=False)
        return made

    with Server(WIREBIRD, config=config, workers=1) as server:
        client = server.client()
        assert 'error' not in client.request('$JS.API.STREAM.CREATE.S', '{"name":"S"}').json
        client.request('S', 'kept')
        reader, writer = device('reader'), device('writer')
        reader.subscribe('plain', '$share/group/jobs', qos=1)
        reader.disconnect()
        for topic in 'plain', 'jobs':
            writer.publish(topic, topic, qos=1)
        writer.disconnect()
    before = directories()
    # A clustered engine would also need a server_name.
    with Server(WIREBIRD, config=config + EAST, workers=1) as server:
        info = server.client().request('$JS.API.STREAM.INFO.S').json
        expect(info['state']['messages'], 1)
        assert 'meta_cluster' not in server.json_of('/jsz')
        reader = device('reader')
        expect(sorted(reader.take().topic for _ in range(2)), ['jobs', 'plain'])
        expect(directories(), before)


if __name__ == '__main__':
    main(globals())
