"""Sessions in the JetStream of other servers: in a mixed cluster, and behind a leaf connection."""

import itertools

from tests.engine import engines
from tests.harness import WIREBIRD, expect, free_port, main, newest, settle, wait_for
from tests.mqtt.brokers import (Broker, accounts, cluster, exchange, hash_of, stored,
                                wait_until_acknowledged, wait_until_offline)

LARGE = 'x' * 900_000  # in base64, as JetStream's API returns it, this exceeds max_payload


def move_a_session(name, first, second, storage, user=None):
    """`storage` is a client of the server whose JetStream holds the sessions."""
    clients = [each.client(user) for each in (first, second)]
    publisher = first.device(user=user)
    first.device(name, user, clean=False).subscribe(name + '/#', qos=2).disconnect()
    wait_until_offline(storage, name)
    publisher.publish(name, 'offline', 2, True)
    moved = second.device(name, user, clean=False)
    expect((moved.has_session, moved.take()[1:3]), (True, ('offline', 2)))
    second.wait_for_retained(name, {name: 'offline'}, user=user)
    moved.finish_exchanges()
    wait_until_acknowledged(storage, name)

    back = first.device(name, user, clean=False).flush()
    expect((back.has_session, moved.ending()), (True, []))
    publisher = second.device(user=user)
    settle(clients, clients)
    for qos in range(3):
        publisher.publish(name + '/x', str(qos), qos)
        expect(back.take()[1:3], (str(qos), qos))
    publisher.publish(name, '', 1, True)
    expect(back.take().body, '')
    first.wait_for_retained(name, {}, user=user)
    back.disconnect()


def test_a_mixed_cluster_shares_sessions_and_take_overs():
    servers = cluster([WIREBIRD, newest(), WIREBIRD], without_storage=[2])
    storage = servers[1].client()
    expect(engines.call(storage, 'STREAM.INFO.$MQTT_msgs')['config']['num_replicas'], 2)
    for number, pair in enumerate(itertools.permutations(servers, 2)):
        move_a_session(f'd{number}', *pair, storage)
    exchange(device := servers[2].device(), device, LARGE)


def hub_and_remote(binary):
    port = free_port()
    hub = Broker(binary, accounts() + f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
                 jetstream='domain: hub', name='hub')
    return hub, ('authorization { timeout: 60 }, accounts { A { users: [{user: a, password: a}] } }'
                 f'\nleafnodes {{ remotes: [{{url: "nats://a:a@127.0.0.1:{port}", account: A}}] }}')


def test_a_leaf_node_without_jetstream_uses_the_domain_of_its_hub():
    for of_hub, of_leaf, more, own in ((newest(), WIREBIRD, '', 'js_domain: hub'),
                                       (WIREBIRD, WIREBIRD, 'default_js_domain {A: hub}\n', ''),
                                       (WIREBIRD, newest(), '', 'js_domain: hub')):
        hub, remote = hub_and_remote(of_hub)
        leaf, storage = Broker(of_leaf, more + remote, own, None), hub.client('a')
        settle([leaf.client('a')], [storage])
        exchange(leaf.device_soon('d', 'a'), leaf.device(user='a', web=True), LARGE)
        stored(storage, '$MQTT_sess', '$MQTT.sess.hub.' + hash_of('d'))
        move_a_session('up', leaf, hub, storage, 'a')
        move_a_session('down', hub, leaf, storage, 'a')


def test_each_domain_has_its_own_sessions():
    hub, remote = hub_and_remote(newest())
    leaf = Broker(more=remote.replace('A { ', 'A { jetstream: true, '), jetstream='domain: leaf')
    wait_for('the link', lambda: hub.json_of('/leafz')['leafs'])
    devices = [each.device('same', 'a', clean=False).subscribe('t') for each in (hub, leaf)]
    clients = [each.client('a') for each in (hub, leaf)]
    settle(clients, clients)
    for sender in devices:
        sender.publish('t', 'x')
        expect([(each.has_session, each.take().body) for each in devices], 2 * [(False, 'x')])


def test_mappings_lead_an_account_to_the_domain_of_its_hub():
    hub, remote = hub_and_remote(newest())
    hub.device(user='a').publish('t', 'x', 1, True)
    rules = 'mappings { "$JS.API.>": "$JS.hub.API.>", "$MQTT.sess.leaf.>": "$MQTT.sess.hub.>" }, '
    leaf = Broker(more=remote.replace('A { ', 'A { ' + rules), jetstream='domain: leaf')
    settle([leaf.client('a')], [hub.client('a')])
    expect(leaf.device_soon(user='a').subscribe('t').take().body, 'x')


if __name__ == '__main__':
    main(globals())
