#!/usr/bin/env python3
"""`rate_limit` on the MQTT port. Times are only lower bounds, which a slow machine cannot miss."""

import re
import subprocess

from tests import harness as server
from tests.engine import engines, mqtt
from tests.engine.engines import NEWEST, OLDEST, Node
from tests.harness import Client, nodes

PORT = 'mqtt { listen: "127.0.0.1:-1"\n%s }\n'
USERS = '''authorization { timeout: 60 }
accounts { A { jetstream: true, %s
               users: [{user: slow, password: slow, %s}, {user: free, password: free}] } }
'''
RATE = 'rate_limit: {msgs_per_sec: 20}'
ONE_USER = f'authorization {{ timeout: 60, users: [{{user: slow, password: slow, {RATE}}}] }}'
# One message of 1000 bytes uses this up for longer than any test runs.
TRICKLE = 'rate_limit: {bytes_per_sec: 1}'


def login(name):
    return '-u', name, '-P', name


def test_limits_of_users_and_accounts_hold_and_lose_nothing():
    for engine, text in (OLDEST, ONE_USER), (NEWEST, USERS % (RATE, '')):
        node = Node(PORT % '' + text, engine)
        mqtt.assert_rate_is_20(node, Client(node, 'slow'), *login('slow'))


def test_clients_without_a_user_name_have_their_limits_too():
    for own, text, flags, nats_login in (
            ('', RATE, (), {}),
            ('no_auth_user: slow', ONE_USER, (), {'user': 'slow', 'pass': 'slow'}),
            ('', RATE + '\nauthorization { token: t }', login('t'), {'auth_token': 't'})):
        node = Node(PORT % own + text)
        mqtt.assert_rate_is_20(node, Client(node, **nats_login), *flags)


def test_nats_clients_share_the_limit_and_a_reload_ends_the_wait():
    node = Node(PORT % '' + USERS % ('', ''))
    mqtt.prepare(node, *login('free'))
    listener, of_nats = Client(node, 'free'), Client(node, 'slow')
    listener.subscribe('data')
    client, code = mqtt.send_at_once(node, 'slow', 'slow')
    assert code == 0

    def of_nats_client(key):
        return node.get(f'/connz?cid={of_nats.cid}').json['connections'][0]['wirebird'].get(key)
    node.reload(PORT % '' + USERS % ('', TRICKLE), 'Reloaded server configuration')
    server.wait_for('the limit', lambda: of_nats_client('rate_limit'))
    assert mqtt.send_at_once(node, 'slow', 'wrong', 'x' * 1000)[1] != 0  # this is not charged
    server.wait_for('the interest', lambda: mqtt.publish(node, 'data', 'ready', *login('free')) and
                    listener.flush().messages)
    for payload in b'x' * 1000, b'held':
        client.sendall(mqtt.packet(0x30, 'data', back=payload))
    listener.take(lambda message: len(message.body) == 1000)
    of_nats.publish('data', 'of NATS')
    server.wait_for('the wait of the NATS client', lambda: of_nats_client('throttled'))
    assert mqtt.publish(node, 'data', 'unlimited', *login('free'))
    listener.take(lambda message: message.body == 'unlimited')
    assert {each.body for each in listener.messages} == {'ready'}
    node.reload(PORT % '' + USERS % ('', ''), 'Reloaded server configuration')
    for body in 'held', 'of NATS':
        listener.take(lambda message, wanted=body: message.body == wanted)


def test_waiting_clients_hold_little_memory_and_a_ban_discards_their_backlog():
    small = 'dataplane { memory_limit: 256MB }\n' + PORT % ''
    node = Node(small + USERS % ('', TRICKLE), workers=1)
    mqtt.prepare(node, *login('free'))
    listener = Client(node, 'free')
    listener.subscribe('data')
    server.wait_for('the interest', lambda: mqtt.publish(node, 'data', 'ready', *login('free')) and
                    listener.flush().messages)
    assert mqtt.publish(node, 'other', 'x' * 1000, *login('slow'))
    backlog = mqtt.packet(0x30, 'data', back=b'x' * 1000) * 300
    clients = [mqtt.log_in_soon(node, 'slow') for _ in range(100)]
    for each in clients:
        each.setblocking(False)
        each.send(backlog)  # as much as fits
    assert mqtt.publish(node, 'data', 'ready', *login('free'))
    used = re.search(r'^wirebird_arena_used_bytes\S* (\d+)', node.get('/metrics').body, re.M)
    assert int(used[1]) < 12 << 20, used[0]  # 256 KiB for each would be 25 MiB

    node.reload(small + USERS % ('', 'allowed_connection_types: [STANDARD]'))
    assert mqtt.publish(node, 'data', 'last', *login('free'))
    listener.take(lambda message: message.body == 'last')
    assert {each.body for each in listener.messages} == {'ready'}


def test_tls_is_refused_only_if_a_limited_user_may_use_mqtt():
    # An engine would look for the certificate.
    port = engines.settings(engines.folder(), 'absent') + PORT % 'tls { cert_file: c, key_file: k }'
    for text, is_valid in ((RATE, False), (USERS % (RATE, ''), False), (USERS % ('', RATE), False),
                           (USERS % ('', RATE + ', allowed_connection_types: [STANDARD]'), True),
                           (RATE + '\n' + USERS % ('', ''), True)):
        done = subprocess.run([nodes.BINARY, '-t', '-c', nodes.configuration(port + text)],
                              capture_output=True, text=True, timeout=server.PATIENCE, check=False)
        assert ('mqtt with tls cannot apply rate_limit' in done.stderr) != is_valid, (text, done)
        assert (done.returncode == 0) == is_valid, (text, done)


if __name__ == '__main__':
    engines.main(globals())
