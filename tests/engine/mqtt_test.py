#!/usr/bin/env python3
"""Users, permissions, TLS and limits on the MQTT port."""

import base64
import binascii
import json
import os
import pathlib
import signal
import socket
import subprocess
import types

from tests import harness as server
from tests.engine import engines, mqtt
from tests.engine.engines import NEWEST, OLDEST, Node, add_stream
from tests.harness import Client, nodes

PORT = 'mqtt { listen: "127.0.0.1:-1"\n%s }\n'
USERS = '''max_payload: 200000
accounts {
  A { jetstream: true, exports: [{stream: "shared.>"}], mappings: {old: new}
      users: [{user: a, password: %s}
              {user: limited, password: limited
               permissions: {publish: "mine.>", subscribe: ["mine.>", "$MQTT.sub.>"]}}
              {user: nats_only, password: nats_only, allowed_connection_types: [STANDARD]}] }
  B { jetstream: true, users: [{user: b, password: b}]
      imports: [{stream: {account: A, subject: "shared.>"}}] }
}
'''
LIMITED = '''max_subscriptions: 3
accounts { A { jetstream: true, users: [{user: a, password: a}] }
           B { jetstream: true, users: [{user: b, password: b}], limits { max_subscriptions: %d } }
}
'''


def login(name, password=None):
    return '-u', name, '-P', password or name


def test_users_permissions_accounts_and_limits():
    node = Node(PORT % '' + USERS % 'a')
    assert node.get('/varz').json['mqtt']['port'] == int(mqtt.port_of(node))
    mqtt.prepare(node, *login('a'))
    of_a, of_b = Client(node, 'a'), Client(node, 'b')
    for subject in 'mine.>', 'other', 'new', 'big', 'shared.>':
        of_a.subscribe(subject, subject)
        of_b.subscribe(subject, subject)
    for flags in (), login('a', 'wrong'), login('nats_only'), login('wirebird-supervisor'):
        assert not mqtt.publish(node, 'other', 'refused', *flags)
    mqtt.publish(node, 'other', 'forbidden', *login('limited'), '-q', '0')
    assert mqtt.publish(node, 'mine/1', 'allowed', *login('limited'))
    assert 'denied' in mqtt.receive(node, 'other', *login('limited'), '-E').stderr
    assert not mqtt.publish(node, 'big', 'x' * 200_001, *login('a'))
    for topic, payload in ('big', 'x' * 190_000), ('old', 'mapped'), ('shared/1', 'exported'):
        assert mqtt.publish(node, topic, payload, *login('a'))
    assert [of_a.take().subject for _ in range(4)] == ['mine.1', 'big', 'new', 'shared.1']
    assert of_b.take().body == 'exported'

    node.reload(PORT % '' + USERS % 'changed')
    assert not mqtt.publish(node, 'other', 'x', *login('a'))
    assert mqtt.publish(node, 'other', 'x', *login('a', 'changed'))
    assert node.state()['restarts'] == 0


def test_a_token_a_login_of_its_own_and_no_auth_user():
    for engine in OLDEST, NEWEST:
        node = Node(PORT % '' + 'authorization { token: t }', engine)
        mqtt.prepare(node, *login('anybody', 't'))
        assert not mqtt.publish(node, 'a', 'x', *login('anybody', 'u'))
    node = Node(PORT % 'authorization { user: m, password: m }', OLDEST)
    mqtt.prepare(node, *login('m'))
    assert not mqtt.publish(node, 'a', 'x')
    node = Node(PORT % 'no_auth_user: u' + 'authorization { users: [{user: u, password: u}] }')
    mqtt.prepare(node)


def test_the_port_never_opens_beside_an_auth_callout():
    key = bytes(range(33))  # the first byte marks an account
    issuer = base64.b32encode(key + binascii.crc_hqx(key, 0).to_bytes(2, 'little')).decode()
    callout = f'auth_callout {{ issuer: {issuer}, auth_users: [u] }}'
    store = engines.settings(engines.folder())
    beside = PORT % '' + f'authorization {{ users: [{{user: u, password: u}}], {callout} }}\n'
    inside = PORT % f'authorization {{ {callout} }}'
    for text, cause in (beside, 'mqtt cannot be combined'), (inside, 'is not supported'):
        assert cause in engines.refusal(store + text)
        node = Node(text + 'ignore_unsupported: true')
        assert 'jetstream and mqtt are ignored' in node.read_log()
        assert 'Listening for MQTT' not in node.log and node.keeper() is None


def test_messages_near_max_payload_do_not_break_the_engines_link():
    node = Node(PORT % '' + '''max_payload: 5000
        accounts {
          A { jetstream: true, users: [{user: a, password: a}], exports: [{service: S}]
              limits { max_payload: 3000 } }
          B { users: [{user: b, password: b}], imports: [{service: {account: A, subject: S}}] }
        }''')
    of_a, of_b = Client(node, 'a'), Client(node, 'b')
    add_stream(of_a, 'S')
    for number, (size, headers) in enumerate([(3000, ''), (2980, 'A: b\r\n'), (10, '')], 1):
        of_b.publish('S', 'x' * 3001, 'nowhere')
        assert json.loads(of_b.request('S', 'x' * size, headers).body)['seq'] == number
    assert [len(each) for each in engines.read_stream(of_a, 'S')] == [3000, 2980, 10]
    assert 'payload' not in node.read_log().lower(), node.log


def topics(count):
    """The flags for `count` topics beyond the first."""
    return [word for number in range(count) for word in ('-t', f'more/{number}')]


def assert_closed(node, user, count):
    """A subscriber reconnects whenever it is closed, and its will tells of that."""
    session, will = Client(node, user), f'will_{count}'
    session.subscribe(will)
    child = mqtt.subscriber(node, 'a', *login(user), *topics(count - 1), '--will-topic', will,
                            '--will-payload', 'closed')
    assert session.take().body == 'closed'
    child.kill()


def test_a_standalone_server_closes_clients_above_max_subscriptions():
    node = Node(PORT % '' + LIMITED % 2)
    for user in 'a', 'b':
        mqtt.prepare(node, *login(user))
    # Together they have more than the limit, as has the engine's link.
    within = [mqtt.subscriber(node, 'kept', *login(user), *topics(count), '-C', '1', '-W', '250')
              for user, count in (('a', 2), ('a', 2), ('b', 1))]
    for number in range(5):
        Client(node, 'a').subscribe(f'of.nats.{number}')
    assert_closed(node, 'a', 4)
    node.wait_for_line('MQTT client closed: Maximum Subscriptions Exceeded')
    assert_closed(node, 'b', 3)
    for user in 'a', 'b':
        assert mqtt.publish(node, 'kept', 'delivered', *login(user))
    for child in within:
        rest = child.stdout.read()
        assert 'delivered' in rest and 'sending CONNECT' not in rest, rest
    node.reload(PORT % '' + LIMITED % 1)
    assert_closed(node, 'b', 2)


def test_the_links_of_many_accounts_do_not_hide_a_client_above_its_limit():
    # The source of a mapping is a subscription of the account's link.
    others = ''.join(f'N{number} {{ jetstream: true, mappings: {{a: x, b: x, c: x, d: x}} }}\n'
                     for number in range(110))
    node = Node(PORT % '' + (LIMITED % 2).replace('accounts {', 'accounts {' + others))
    mqtt.prepare(node, *login('b'))
    assert_closed(node, 'b', 3)


def test_max_subscriptions_needs_no_monitoring_port_and_no_new_engine():
    port = server.free_port()
    text = engines.settings(engines.folder(), OLDEST) + PORT % '' + 'max_subscriptions: 1'
    log = engines.folder() / 'log'
    log.touch()
    child = subprocess.Popen([nodes.BINARY, '-c', nodes.configuration(text), '--workers', '1',
                              '-a', '127.0.0.1', '-p', str(port), '-l', log])
    nodes.cleanup.enter_context(child)
    nodes.cleanup.callback(child.terminate)
    node = types.SimpleNamespace(read_log=log.read_text)
    server.wait_for('the server', lambda: 'Server is ready' in node.read_log())
    mqtt.prepare(node)
    mqtt.subscriber(node, 'a', *topics(1))
    server.wait_for('the limit', lambda: 'Maximum Subscriptions Exceeded' in node.read_log())


def test_max_subscriptions_holds_in_a_cluster():
    node, _ = engines.cluster(2, PORT % '' + LIMITED % 2, user='a')
    for user, granted in ('a', '0, 0, 0, 128'), ('b', '0, 0, 128, 128'):
        mqtt.prepare(node, *login(user))
        asked = mqtt.receive(node, 'a', *login(user), '-q', '0', '-d', '-E', '-t', 'b', '-t', 'c',
                             '-t', 'd')
        assert f'Subscribed (mid: 1): {granted}\n' in asked.stdout, asked


def test_max_connections_of_the_server_and_of_an_account():
    text = '%s\naccounts { A { jetstream: true, users: [{user: a, password: a}], %s } }'
    for limits in ('max_connections: 2', ''), ('', 'limits { max_connections: 2 }'):
        node = Node(PORT % '' + text % limits)
        mqtt.prepare(node, *login('a'))
        clients = [mqtt.log_in_soon(node, 'a') for _ in range(2)]
        assert mqtt.send_at_once(node, 'a', 'a')[1] != 0
        clients[0].close()
        mqtt.log_in_soon(node, 'a')


def test_clients_are_not_limited_by_the_local_ports_of_one_address():
    engines.require_root()
    node = Node(PORT % '')
    mqtt.prepare(node)
    ports = pathlib.Path('/proc/sys/net/ipv4/ip_local_port_range')  # of this test's own network
    nodes.cleanup.callback(ports.write_text, ports.read_text())
    ports.write_text('61000 61015')
    for number in range(40):
        own = '127.0.0.1', server.free_port()  # outside that range
        client = nodes.cleanup.enter_context(socket.create_connection(
            ('127.0.0.1', int(mqtt.port_of(node))), server.PATIENCE, own))
        client.sendall(b'\x10\x0e\x00\x04MQTT\x04\x02\x00\x00\x00\x02%02d' % number)  # CONNECT
        assert client.recv(4) == b'\x20\x02\x00\x00', number  # CONNACK


def test_connz_lists_mqtt_clients():
    node = Node(PORT % '' + USERS % 'a')
    of_b = Client(node, 'b')
    for user in 'a', 'b':
        mqtt.prepare(node, *login(user))
        mqtt.subscriber(node, 'of/' + user, *login(user), '-i', 'device-' + user)

    def clients(page):
        return [each.get('mqtt_client') for each in page['connections']]

    def connz(query=''):
        return node.get('/connz?' + query).json
    # /connz leaves out the clients of an engine that needs more than 2 s.
    for query, wanted in (('', [None, 'device-a', 'device-b']), ('offset=1&limit=1', ['device-a']),
                          ('acc=A', ['device-a']), ('mqtt_client=device-b', ['device-b'])):
        server.wait_for(query, lambda asked=query, names=wanted: clients(connz(asked)) == names)
    server.wait_for('the total', lambda: connz('limit=1')['total'] == 3)
    first, = server.wait_for('details', lambda: connz('acc=A&subs=1&auth=1')['connections'])
    assert (first['type'], first['authorized_user']) == ('mqtt', 'a'), first
    assert first['subscriptions_list'] == ['of.a']
    server.wait_for('the ID', lambda: clients(connz(f'cid={first["cid"]}')) == ['device-a'])
    server.wait_for('the own account', lambda: clients(
        of_b.ask('ACCOUNT.PING.CONNZ')['data']) == [None, 'device-b'])
    assert not clients(of_b.ask('ACCOUNT.PING.CONNZ', cid=first['cid'])['data'])


def test_sessions_that_nats_server_stored_under_a_domain_are_found():
    for engine in OLDEST, NEWEST:
        store, port = engines.folder(), f'mqtt {{ listen: "127.0.0.1:{server.free_port()}" }}'
        persistent = '-c', '-i', 'device'
        before = engines.plain_server(engine, store, 'domain: here', port)
        mqtt.prepare(before)
        assert mqtt.receive(before, 'orders', *persistent, '-E').returncode == 0
        before.stop()
        node = Node(port, engine, store, 'domain: here')
        mqtt.prepare(node)
        assert mqtt.publish(node, 'orders', 'while offline')
        assert mqtt.receive(node, 'other', *persistent, '-C', '1').stdout == 'while offline\n'
        node.stop()


def test_it_needs_no_server_name():
    text = engines.settings(engines.folder(), OLDEST) + PORT % ''
    node = server.Server(nodes.BINARY, '-c', nodes.configuration(text), '--workers', '1')
    nodes.cleanup.callback(node.stop)
    mqtt.prepare(node)


def test_tls():
    key, certificate = (str(engines.folder() / each) for each in ('key', 'certificate'))
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt',
                    'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=device', '-addext',
                    'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate],
                   check=True, capture_output=True)
    node = Node(PORT % f'''tls {{ cert_file: "{certificate}", key_file: "{key}", timeout: 30
                                  ca_file: "{certificate}", verify_and_map: true }}'''
                + 'authorization { users: [{user: "CN=device"}] }')
    mqtt.prepare(node, '--cafile', certificate, '--cert', certificate, '--key', key)
    assert not mqtt.publish(node, 'a', 'x', '--cafile', certificate)
    assert not mqtt.publish(node, 'a', 'x', '-u', 'CN=device')


def test_a_will_follows_a_lost_client_and_sessions_survive_the_engine():
    node = Node(PORT % '' + 'lame_duck_grace_period: "100s"')
    session = Client(node)
    session.subscribe('will')
    mqtt.prepare(node)
    assert mqtt.publish(node, 'kept', 'retained', '-r')
    mqtt.subscriber(node, 'a', '--will-topic', 'will', '--will-payload', 'gone').kill()
    assert session.take().body == 'gone'
    os.kill(node.engine(), signal.SIGKILL)
    node.wait_for_restart()
    mqtt.prepare(node)
    assert mqtt.receive(node, 'kept', '-C', '1').stdout == 'retained\n'
    node.child.send_signal(signal.SIGUSR2)
    server.wait_for('a refusal in lame duck mode', lambda: not mqtt.publish(node, 'a', 'x'))
    assert node.child.poll() is None


if __name__ == '__main__':
    engines.main(globals())
