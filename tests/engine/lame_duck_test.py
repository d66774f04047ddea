#!/usr/bin/env python3
"""What a clustered storage engine does while its server is in lame duck mode."""

import json
import os
import signal

from tests.engine import engines
from tests.harness import NEWER, Client, cleanup, expect, main, newest, repeat, retry, wait_for
from tests.harness.mqtt import Device
from tests.harness.nodes import SYSTEM
from tests.mqtt.brokers import SERVER_UNAVAILABLE

# The grace period outlasts the test.
SETTINGS = f'''lame_duck_grace_period: "280s", lame_duck_duration: "300s", system_account: SYS
    accounts {{ {SYSTEM}, A {{ jetstream: true, users: [{{user: a, password: a}}] }} }}
    '''
LIMIT = 'max_file_store: 100MB'  # with equal limits, the servers get new streams in turn
NOT_FOUND = 10014, 10059  # a server may answer before it has opened a new consumer or stream
ENGINE_END = 'Stopping the storage engine: other servers hold'


def cluster_of(session, kind, name):
    return repeat(session, f'$JS.API.{kind}.INFO.{name}',
                  lambda each: '"leader":"n' in each.body, despite=NOT_FOUND).json['cluster']


def servers_of(session, kind, name):
    found = cluster_of(session, kind, name)
    return {found['leader'], *(each['name'] for each in found.get('replicas', []))}


def add_stream(session, name, replicas, **config):
    engines.insist(session, 'STREAM.CREATE.' + name, name=name, num_replicas=replicas, **config)
    return servers_of(session, 'STREAM', name)


def add_consumer(session, stream, name, replicas):
    config = {'durable_name': name, 'ack_policy': 'explicit', 'num_replicas': replicas}
    engines.insist(session, f'CONSUMER.DURABLE.CREATE.{stream}.{name}', NOT_FOUND,
                   stream_name=stream, config=config)
    return servers_of(session, 'CONSUMER', f'{stream}.{name}')


def meta_leader(node):
    return node.get('/jsz').json.get('meta_cluster', {}).get('leader')


def add_group_led_by(session, server, kind):
    """Returns the name of a new replicated stream or consumer. The engine draws its leader."""
    for number in range(60):
        if kind == 'STREAM':
            add_stream(session, name := f'LED{number}', 3)
        else:
            add_consumer(session, 'PROBE', f'LED{number}', 3)
            name = f'PROBE.LED{number}'
        if cluster_of(session, kind, name)['leader'] == server:
            return name
    raise AssertionError(f'{server} never becomes a leader')


def prepare(count, engine):
    """The node that is to leave leads the cluster, and holds a stream with one replica."""
    started = engines.cluster(count, SETTINGS, engine, 'a', inside=LIMIT)
    nodes = {f'n{number + 1}': each for number, each in enumerate(started)}
    name = wait_for('a leader', lambda: meta_leader(nodes['n1']))
    leaving = nodes.pop(name)
    session = Client(leaving, 'a')
    single = next(f'R{n}' for n in range(60) if add_stream(session, f'R{n}', 1) == {name})
    return name, leaving, next(iter(nodes.values())), session, single


def enter_lame_duck(name, leaving, staying):
    """Returns when the other servers know that the engine has less room than they have."""
    events = Client(staying, 'sys').subscribe('$SYS.SERVER.*.STATSZ')
    wait_for('the subscription', lambda: 'SERVER.*.STATSZ' in leaving.text_of('/routez?subs=1'))
    leaving.signal(signal.SIGUSR2)

    def shows_little_room(event):
        storage = event.json['statsz'].get('jetstream', {}).get('config', {}).get('max_storage')
        return event.json['server']['name'] == name and storage and storage < 60_000_000
    events.take(shows_little_room)
    wait_for('another leader', lambda: meta_leader(staying) not in (None, '', name))


def test_leaders_leave_and_the_engine_stays_only_for_single_replicas():
    newest()
    for engine in NEWER:
        name, leaving, staying, session, single = prepare(3, engine)
        groups = [(kind, add_group_led_by(session, name, kind)) for kind in ('STREAM', 'CONSUMER')]
        enter_lame_duck(name, leaving, staying)
        for each in groups:
            wait_for('another leader', lambda: cluster_of(session, *each)['leader'] != name)
        for number in range(6):
            assert name not in add_stream(session, f'NEW{number}', 1)
        assert name in add_stream(session, 'EVERYWHERE', 3, max_bytes=10_000_000)
        engines.store_message(session, single)
        expect(add_consumer(session, single, 'C', 1), {name})
        assert not leaving.has_logged(ENGINE_END)

        engines.insist(session, 'STREAM.DELETE.' + single)
        leaving.wait_for_line(ENGINE_END)
        repeat(session, '$JS.API.STREAM.INFO.PROBE', lambda each: '"offline":true' in each.body)
        for number in range(6):
            assert name not in add_consumer(session, 'PROBE', f'C{number}', 1)
        engines.store_when_heard(session, 'EVERYWHERE')
        leaving.signal(signal.SIGHUP)
        leaving.wait_for_line('Reloaded server configuration')
        expect(leaving.state()['restarts'], 0)
        expect(leaving.stop(), 0)
        cleanup.close()


def test_replicated_streams_go_to_three_other_servers():
    name, leaving, staying, session, _ = prepare(4, newest())
    enter_lame_duck(name, leaving, staying)
    for number in range(4):
        assert name not in add_stream(session, f'NEW{number}', 3)


def test_an_engine_stays_while_a_quorum_needs_it():
    leaving, staying, stopped = engines.cluster(3, SETTINGS, newest(), 'a', inside=LIMIT)
    session = Client(leaving, 'a')
    expect(stopped.stop(), 0)
    enter_lame_duck('n1', leaving, staying)
    wait_for('another leader', lambda: cluster_of(session, 'STREAM', 'PROBE')['leader'] == 'n2')
    # The second request for the leader's view shows that the keeper has judged the first.
    surveys = Client(staying, 'sys').subscribe('$SYS.REQ.SERVER.PING.JSZ')
    for _ in range(2):
        surveys.take(lambda each: each.body and json.loads(each.body).get('leader_only'))
    engines.store_when_heard(session, 'PROBE')
    assert not leaving.has_logged(ENGINE_END)


def test_streams_and_mqtt_serve_while_all_nodes_leave():
    settings = SETTINGS + 'mqtt { host: "127.0.0.1", port: -1, js_api_timeout: "20s" }\n'
    nodes = engines.cluster(3, settings, newest(), 'a', inside=LIMIT)
    sessions = [Client(each, 'a') for each in nodes]

    def log_in():
        candidate = Device(nodes[0], nodes[0].json_of('/varz')['mqtt']['port'])
        code = candidate.login('device', 'a')
        assert code in (0, SERVER_UNAVAILABLE), code
        return code == 0 and candidate
    device = retry('an MQTT login', log_in, 10)
    surveys = Client(nodes[0], 'sys').subscribe('$SYS.REQ.SERVER.PING.JSZ')
    # The keepers wait, so that a pause of this test between the signals changes nothing.
    keepers = [each.keeper() for each in nodes]
    for keeper in keepers:
        os.kill(keeper, signal.SIGSTOP)
    for node in nodes:
        node.signal(signal.SIGUSR2)
        wait_for('lame duck mode', lambda: node.json_of('/varz')['wirebird']['lame_duck'])
    for keeper in keepers:
        os.kill(keeper, signal.SIGCONT)
    # A survey ends with this request, and an engine that may end is surveyed no more.
    for _ in range(3 * len(nodes)):
        surveys.take(lambda each: each.body and json.loads(each.body).get('leader_only'))
    for node, session in zip(nodes, sessions):
        assert not node.has_logged(ENGINE_END)
        engines.store_when_heard(session, 'PROBE')
    device.publish('topic', 'stored', qos=1)


if __name__ == '__main__':
    main(globals())
