#!/usr/bin/env python3
"""Monitoring and the system account as tools see them, beside nats-server."""

from tests import harness as server
from tests.harness.nodes import BINARY, NEWER, OLDEST, Node, main

ACCOUNTS = '''accounts { APP { users: [{user: app, password: p}] }
"$SYS" { users: [{user: sys, password: p}] } }'''


def login(node, user):
    return node.client(user=user, **{'pass': 'p'})


def subscriptions(node):
    return [node.get('/varz').json['subscriptions'], node.get('/subsz').json['num_subscriptions'],
            node.get('/subsz?acc=APP').json['num_subscriptions'],
            node.get('/accountz?acc=APP').json['account_detail']['subscriptions']]


def test_subscriptions_include_the_interest_of_routes():
    for binary in (OLDEST, BINARY):
        node = Node(binary, 'node', ACCOUNTS)
        peer = Node(OLDEST, 'peer', ACCOUNTS, [node.route_port])
        client, operator = login(peer, 'app'), login(peer, 'sys')
        node.wait_for_route()
        peer.wait_for_route()
        operator.command('SUB first 1\r\n')
        node.wait_for_interest('first')
        before = subscriptions(node)
        operator.command('SUB of_system 2\r\n')
        client.command('SUB a 1\r\nSUB a 2\r\nSUB b q 3\r\nSUB b q 4\r\n')
        expected = [count + more for count, more in zip(before, (3, 3, 2, 2))]
        server.wait_for(f'{expected} subscriptions', lambda node=node, expected=expected:
                        subscriptions(node) == expected)


def traffic(node, account):
    found, = (each for each in node.get('/accstatz?unused=1').json['account_statz']
              if each['acc'] == account)
    return [found[way][unit] for way in ('received', 'sent') for unit in ('msgs', 'bytes')]


def test_traffic_stays_with_its_account_after_the_client_has_left():
    for binary in (NEWER[-1], BINARY):
        node = Node(binary, 'node', ACCOUNTS)
        Node(OLDEST, 'peer', ACCOUNTS, [node.route_port])
        node.wait_for_route()
        for user, count in (('sys', 10), ('app', 3)):
            client = login(node, user)
            client.command('SUB a 1\r\n' + 'PUB a 2\r\nhi\r\n' * count)
            client.close()
        server.wait_for('no clients', lambda node=node: not node.get('/connz').json['connections'])
        assert traffic(node, 'APP') == [3, 6, 3, 6], (binary, traffic(node, 'APP'))
        assert min(traffic(node, '$SYS')) >= 10, (binary, traffic(node, '$SYS'))


def request(client, subject):
    """Returns the answer as JSON; None without a responder."""
    answer = client.request(subject)
    return None if answer.is_no_responders else answer.json


def test_health_request_has_a_status_code():
    """`no_system_account` leaves an account `$SYS` that the file defines in its role."""
    for binary in (NEWER[-1], BINARY):
        node = Node(binary, 'node', ACCOUNTS + '\nno_system_account: true', cluster=None)
        operator = login(node, 'sys')
        answer = server.wait_for('an answer', lambda operator=operator:
                                 request(operator, '$SYS.REQ.SERVER.PING.HEALTHZ'))
        assert answer['data'] == {'status': 'ok', 'status_code': 200}, answer
        assert node.get('/healthz').json == {'status': 'ok'}


def test_no_system_account():
    for binary in (OLDEST, BINARY):
        node = Node(binary, 'node', 'no_system_account: true')
        plain = Node(OLDEST, 'plain', 'no_system_account: true', [node.route_port])
        usual = Node(BINARY, 'usual', routes=[node.route_port])
        usual.client().command('SUB b 1\r\n')
        node.wait_for_interest('b')
        client = node.client()
        client.command('SUB a 1\r\n')
        plain.wait_for_interest('a')
        assert node.get('/varz').json['subscriptions'] == 2
        assert 'system_account' not in node.get('/varz').json
        assert 'system_account' not in node.get('/accountz').json
        assert node.get('/accountz').json['accounts'] == ['$G']
        own_id = node.get('/varz').json['server_id']
        usual.wait_for_interest('a')
        wanted = [each['subscriptions_list'] for each in usual.routes()
                  if each['remote_id'] == own_id]
        assert wanted == [['a']], (binary, wanted)
        assert request(node.client(), '$SYS.REQ.ACCOUNT.PING.CONNZ') is None


if __name__ == '__main__':
    main(globals())
