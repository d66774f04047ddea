#!/usr/bin/env python3
"""Leaf nodes that log in with a user token or through an auth callout."""

import contextlib
import itertools
import time

from tests import harness as server
from tests.auth import callout_test, token_lab
from tests.auth.token_lab import REFUSED, Service, Trust, before_it_expires
from tests.harness import expect, minting as m
from tests.tls import lab

names = itertools.count()


class Leaf(token_lab.Client):
    """The handshake of a leaf node. It ignores the hub's interest."""

    def __init__(self, port, key=None, **options):
        name = f'leaf{next(names)}'
        super().__init__(port, key=key, name=name, cluster=name, server_id=name, lang='',
                         version='', **options)


def hub_on(port):
    return f'leafnodes {{listen: "127.0.0.1:{port}", compression: off}}\n'


def test_token_of_a_leaf_node():
    trust, user, port = Trust(), m.Key('U'), server.free_port()
    account = trust.account()
    good = m.user(user, account, allowed_connection_types=['LEAFNODE'])
    with trust.serving(hub_on(port)) as node:
        node.refuses('Connection type not allowed', user, jwt=good)
        for key, token in ((None, ''), (m.Key('U'), good), (user, m.user(user, m.Key('A'))),
                           (user, m.user(user, account, allowed_connection_types=['STANDARD']))):
            expect(Leaf(port, key, jwt=token).outcome, REFUSED)
        leaf = Leaf(port, user, jwt=good)
        expect(leaf.outcome, 'PONG')
        expiring, _ = before_it_expires(
            lambda end: Leaf(port, user, jwt=m.user(user, account, top={'exp': end})))
        expect(expiring.ending(), 'User Authentication Expired')
        assert node.reload(node.text + 'ping_max: 3')
        leaf.command('')
        trust.push(node, account, revocations={user.public: int(time.time())})
        expect(leaf.ending(), 'User Authentication Revoked')


def test_credentials_file_of_a_remote():
    trust, user, port = Trust(), m.Key('U'), server.free_port()
    token = m.user(user, trust.account(), pub={'allow': ['up']})
    path = lab.path_of('leaf.creds')
    path.write_text(m.creds(token, user))
    remote = f'leafnodes {{remotes: [{{url: "nats://127.0.0.1:{port}", credentials: "{path}"}}]}}'
    with contextlib.ExitStack() as servers:
        hub = servers.enter_context(trust.serving(hub_on(port)))
        spoke = servers.enter_context(token_lab.Node(token_lab.binary(), remote))
        subscriber = hub.accepts(user, jwt=token)
        subscriber.command('SUB denied 1\r\nSUB up 2\r\n')
        server.wait_for('the interest', lambda: '"up"' in spoke.text_of('/leafz?subs=1'))
        spoke.accepts().command('PUB denied 0\r\n\r\nPUB up 0\r\n\r\n')
        expect(subscriber.take().subject, 'up')


def test_callout_decides_on_a_leaf_node():
    port = server.free_port()
    with callout_test.serving(more=hub_on(port), subscribes=False) as (node, _):
        service = Service(node.accepts(**callout_test.SERVICE_LOGIN), node.issuer)
        leaf = Leaf(port, wait=False, user='edge')
        client = service.take()['client_info']
        expect((client['kind'], client['user']), ('Leafnode', 'edge'))
        service.answer(jwt=service.user(top={'aud': 'APP'}))
        expect(leaf.finish(), 'PONG')
        server.wait_for('the leaf node', lambda: [
            each['account'] for each in node.page('/leafz')['leafs'] or []] == ['APP'])


def test_only_a_reload_closes_all_that_depends_on_an_unpinned_account():
    trust, user, guest, port = Trust(), m.Key('U'), m.Key('U'), server.free_port()
    kept, first, second = (trust.account() for _ in range(3))
    auth = trust.account(authorization={'auth_users': [user.public], 'allowed_accounts': ['*']})
    with trust.serving(f'leafnodes {{ listen: "127.0.0.1:{port}" }}') as node:
        def log_in(account):
            return node.accepts(user, jwt=m.user(user, account))

        def by_callout(account):
            made = service.decide(node, lambda: service.user(account), guest,
                                  jwt=m.user(guest, auth))
            expect(made.finish(), 'PONG')
            return made

        def pin(*accounts):
            keys = ', '.join(each.public for each in accounts)
            assert node.reload(f'{node.text}resolver_pinned_accounts: [{keys}]')

        def expect_closed(*clients):
            for each in clients:
                assert REFUSED in each.ending()
            assert not any(each.flush().is_closed for each in staying)

        service = Service(log_in(auth), auth)
        staying = log_in(kept), log_in(trust.system)
        early, late = (log_in(first), by_callout(first)), (log_in(second), by_callout(kept))
        credentials = server.folder() / 'leaf.creds'
        credentials.write_text(m.creds(m.user(user, second), user))
        spoke = server.Server(config=f'''leafnodes {{ remotes: [
            {{url: "nats://127.0.0.1:{port}", credentials: "{credentials}"}}] }}''')
        server.wait_for('the leaf connection', lambda: node.json_of('/leafz')['leafnodes'])
        pin(kept, second, auth)
        expect_closed(*early)
        assert not any(each.flush().is_closed for each in late) and not spoke.has_logged(REFUSED)
        pin(kept)
        expect_closed(*late)
        server.wait_for('the leaf node to leave', lambda: not node.json_of('/leafz')['leafnodes'])
        node.wait_for_line('not listed in resolver_pinned_accounts')


if __name__ == '__main__':
    token_lab.run(globals())
