#!/usr/bin/env python3
"""The catalogue on a server with logins and accounts."""

import json
import subprocess
import types

from tests.auth import token_lab
from tests.control.insight.stage import wait_for_page
from tests.control.services import stage
from tests.control.services.stage import Node, Responder, announce, http_service
from tests.harness import WIREBIRD, Server, cluster, expect, minting, wait_for

ACCOUNTS = '''accounts {
  A { users: [{user: a, password: a}] }
  B { users: [{user: b, password: b}] }
  C { users: [{user: c, password: c}] }
}
'''
CATALOGUE = 'services { catalogue: true }\n'


def login(user):
    return {'user': user, 'pass': user}


def listed(page):
    return [(each['name'], each['account'], *(one['id'] for one in each['instances']))
            for each in page['services']]


def test_it_lists_each_account_of_the_cluster_without_a_login():
    near, far = cluster([WIREBIRD] * 2, lambda at: ACCOUNTS + CATALOGUE * (at == 0), workers=1)
    expect(wait_for_page(near, '/servicez', lambda page: page['catalogue'])['services'], [])
    tap = near.client('c').subscribe('>')
    announce(near, 'orders', 'same', endpoints={'get': 'orders.get'}, **login('a'))
    stats = json.dumps({'name': 'orders', 'id': 'same', 'account': 'A', 'silent_ms': 9}).encode()
    remote = Responder(far, {'$SRV.STATS': lambda *_: stats,
                             '$SRV.STATS.orders.same': lambda *_: stats}, **login('b'))
    page = wait_for_page(near, '/servicez', lambda page: page['num_services'] == 2)
    expect(listed(page), [('orders', 'A', 'same'), ('orders', 'B', 'same')])
    expect([each['instances'][0]['node'] for each in page['services']], ['c1', 'c2'])
    expect(listed(near.json_of('/servicez?acc=B')), [('orders', 'B', 'same')])
    assert 'wirebird_service_instances{service="orders",account="B"} 1' in near.text_of('/metrics')
    expect(near.json_of('/varz')['connections'], 2)
    assert 'authentication error' not in near.read_log()
    expect(tap.flush().messages, [])
    assert near.client('a').ask('ACCOUNT.PING.SERVICEZ') is None
    remote.stop()
    wait_for_page(near, '/servicez', lambda page: listed(page) == [('orders', 'A', 'same')])


def test_a_service_that_may_not_reply_to_it_gets_no_error():
    node = Server(config=CATALOGUE + '''accounts { A { users: [
        {user: a, password: a}, {user: b, password: b, permissions: {publish: "own.>"}}] } }''')
    service, tap = node.client('b').subscribe('$SRV.STATS'), node.client('a').subscribe('_INBOX.>')
    service.publish(service.take().reply, '{"name": "orders", "id": "B"}')
    expect((service.flush().errors, tap.flush().messages), ([], []))
    service.publish('_INBOX.other', '')
    expect(len(service.flush().errors), 1)


def test_it_follows_the_accounts_of_a_reload():
    node = Server(config=ACCOUNTS + CATALOGUE, workers=1)
    announce(node, 'old', 'O', **login('b'))
    assert node.reload_with('B { users: [{user: b, password: b}] }',
                            'D { users: [{user: d, password: d}] }')
    announce(node, 'new', 'N', **login('d'))
    wait_for_page(node, '/servicez', lambda page: listed(page) == [('new', 'D', 'N')])


def test_the_gateway_and_balancers_keep_to_the_gateways_account():
    secret = stage.folder() / 'password'
    secret.write_text('a')
    node = Node(f'user: a, password_file: "{secret}", proxy_allow: "127.0.0.1"', ACCOUNTS)
    own = http_service(lambda _: b'own')
    announce(node, 'web', 'OWN', address=own, **login('a'))
    announce(node, 'web', 'OTHER', address=http_service(lambda _: b'other'), **login('b'))
    announce(node, 'bank', 'BANK', endpoints={'pay': 'bank.pay'}, **login('b'))
    expect({node.call('/web').body for _ in range(6)}, {b'own'})
    expect(node.call('/bank/pay').json['result'], 'no_responders')
    expect(listed(node.json_of('/servicez?kind=http')), [('web', 'A', 'OWN')])
    expect(listed(node.json_of('/servicez?kind=http&acc=B')), [('web', 'B', 'OTHER')])
    rendered = json.loads(subprocess.check_output(
        [WIREBIRD, 'lb', 'render', '--json', '--server', f'127.0.0.1:{node.http_port}']))
    expect([each['http'] for each in rendered['services']], [own])


def test_a_gateway_without_a_login_leaves_the_catalogue_working_and_says_why():
    node = Node(more='authorization { user: app, password: app }', is_healthy=False)
    announce(node, 'orders', 'A', endpoints={'get': 'orders.get'}, **login('app'))
    page = wait_for('the catalogue', lambda: node.get('/servicez').json)
    assert 'Authorization Violation' in page['login_error'], page
    expect(listed(page), [('orders', '$G', 'A')])
    expect((node.call('/orders/get').status, node.metric('catalogue_up')), (503, 0))


def test_in_operator_mode_the_account_of_its_token_is_listed_once():
    trust, user = token_lab.Trust(), minting.Key('U')
    own, other = trust.account(), trust.account()
    with token_lab.file_for_control(minting.user(user, own, bearer_token=True)) as path:
        with trust.serving(f'services {{catalogue: true, token_file: "{path}"}}', 'MEMORY') as node:
            plain = types.SimpleNamespace(client=node.connect, get=node.get)  # its own uses TLS
            for name, account in ('own', own), ('other', other):
                announce(plain, name, 'A', key=user, jwt=minting.user(user, account))
            page = wait_for_page(node, '/servicez', lambda page: all(
                each['instances'][0]['node'] for each in page['services']))
            expect(listed(page), [('other', other.public, 'A'), ('own', '$G', 'A')])


if __name__ == '__main__':
    stage.main(globals())
