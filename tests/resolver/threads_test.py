#!/usr/bin/env python3
"""Keeps all threads of operator mode busy at once, for ThreadSanitizer: workers, token checks, the
resolver, URL fetches, the callout link and the main thread. A report ends the server."""

import concurrent.futures
import contextlib
import http.server
import json
import threading
import time

from tests.harness import (
    Client, Connection, Server, cleanup, expect, folder, free_port, main, retry_login)
from tests.harness import minting as m

ROUNDS = 6
REFUSED = 'Authorization Violation'


class Deployment:
    """An operator whose accounts are in `tokens`. Each tenant imports a stream from `shared`."""

    def __init__(self):
        self.operator, self.tokens, self.leaf_port = m.Key('O'), {}, free_port()
        self.system, self.shared, self.guarded = m.Key('A'), m.Key('A'), m.Key('A')
        self.service_key, self.xkey = m.Key('U'), m.Key('X')
        self.issue(self.system)
        self.issue_shared()
        self.issue(self.guarded, authorization={
            'auth_users': [self.service_key.public], 'allowed_accounts': ['*'],
            'xkey': self.xkey.public})
        self.tenants = [m.Key('A') for _ in range(ROUNDS)]
        for each in self.tenants:
            self.issue(each, imports=[
                {'account': self.shared.public, 'subject': 'news', 'type': 'stream'}])

    def issue(self, account, **claims):
        self.tokens[account.public] = m.account(account, self.operator, **claims)
        return self.tokens[account.public]

    def issue_shared(self, **claims):
        return self.issue(self.shared, exports=[{'subject': 'news', 'type': 'stream'}], **claims)

    def preload(self, keys):
        return f'resolver_preload: {json.dumps({key: self.tokens[key] for key in keys})}\n'

    def start(self, resolver):
        """The build for ThreadSanitizer has no wirebird-control."""
        self.config = f'''
            operator: "{m.operator(self.operator)}"
            system_account: {self.system.public}
            control: external
            control_link: "{folder()}/link"
            authorization {{ timeout: 30 }}
            leafnodes {{ listen: "127.0.0.1:{self.leaf_port}", authorization {{ timeout: 30 }} }}
            resolver: {resolver}
            '''
        self.server = Server(config=self.config, workers=3, wait=None)
        self.server.wait_for_line('not ready until control connects')
        return self.server

    def login(self, account, key=None, **options):
        key = key or m.Key('U')
        return Client(self.server, key=key, jwt=m.user(key, account), **options)

    def admitted(self, account, key=None):
        """A pause of the machine may outlast a lookup, whose time is fixed for a URL resolver."""
        return retry_login(lambda: self.login(account, key), 'Authorization Violation', most=3)


def log_in_and_import(site):
    publisher = site.admitted(site.shared)
    for tenant in site.tenants:
        crowd = [site.login(tenant, wait=False) for _ in range(3)]
        reader = site.admitted(tenant).subscribe('news')
        publisher.publish('news', tenant.public)
        expect(reader.take().body, tenant.public)
        for each in crowd:
            each.close()


def fail_to_log_in(site):
    for _ in range(2):
        site.login(m.Key('A'), wait=False).close()
        expect(site.login(m.Key('A')).outcome, REFUSED)


def push_revocations(site):
    admin, revoked = site.admitted(site.system), {}
    for _ in range(ROUNDS):
        key = m.Key('U')
        client, leaf = site.admitted(site.shared, key), Connection(site.server, site.leaf_port)
        nonce = json.loads(leaf.line('INFO ')[5:])['nonce']
        login = {'jwt': m.user(key, site.shared), 'sig': key.sign(nonce), 'name': key.public}
        leaf.send(f'CONNECT {json.dumps(login)}\r\n')
        leaf.line('LS+ ')
        revoked[key.public] = int(time.time()) + 1
        answer = admin.request(f'$SYS.REQ.ACCOUNT.{site.shared.public}.CLAIMS.UPDATE',
                               site.issue_shared(revocations=revoked))
        expect(answer.json['data']['code'], 200)
        expect(client.ending(), 'User Authentication Revoked')
        leaf.line("-ERR 'User Authentication Revoked")


def serve(client, answer):
    """Answers the client's requests on a thread, until the server ends."""
    def run():
        with contextlib.suppress(OSError):
            while client.wait(lambda: client.messages):
                request = client.take()
                client.publish(request.reply, answer(request))
    threading.Thread(target=run, daemon=True).start()


def call_out(site):
    """A login that a reload overtakes reaches the service twice."""
    def decide(message):
        server_key = message.fields['Nats-Server-Xkey']
        request = m.claims_of(site.xkey.open(message.data, server_key).decode())['nats']
        user, is_known = request['user_nkey'], request['connect_opts'].get('name') == 'known'
        decision = {'jwt': m.user(user, site.shared)} if is_known else {'error': 'unknown'}
        response = m.response(user, request['server_id']['id'], site.guarded, **decision)
        return site.xkey.seal(response.encode(), server_key)

    site.admitted(site.shared)
    serve(site.admitted(site.guarded, site.service_key).subscribe('$SYS.REQ.USER.AUTH'), decide)
    expect(site.login(site.guarded, name='unknown').outcome, REFUSED)
    for _ in range(ROUNDS):
        expect(site.login(site.guarded, name='known').outcome, 'PONG')


def reload(site):
    for number in range(ROUNDS):
        client = site.admitted(site.shared)
        assert site.server.reload(f'{site.config}max_connections: {1000 + number}\n')
        assert not client.flush().is_closed


def exercise(site):
    """Runs all activities at once, and leaves logins in progress for the stop."""
    activities = log_in_and_import, fail_to_log_in, push_revocations, call_out, reload
    with concurrent.futures.ThreadPoolExecutor(len(activities)) as pool:
        list(pool.map(lambda each: each(site), activities))
    for account in site.guarded, site.shared, m.Key('A'):
        site.login(account, wait=False)


def test_memory_resolver():
    site = Deployment()
    with site.start(f'MEMORY\n{site.preload(site.tokens)}'):
        exercise(site)


def test_full_resolver_with_lookups_at_a_peer():
    site = Deployment()
    with site.start(f'{{ type: full, dir: "{folder()}", interval: "100ms", timeout: "20s" }}\n'
                    + site.preload([site.system.public])):
        peer = site.admitted(site.system).subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP')
        serve(peer, lambda request: site.tokens.get(request.subject.split('.')[3], ''))
        exercise(site)


def test_url_resolver():
    site = Deployment()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = site.tokens.get(self.path[1:], '').encode()
            with contextlib.suppress(ConnectionError):
                self.send_response(200 if body or self.path == '/' else 404)
                self.end_headers()
                self.wfile.write(body)

        def log_message(self, *_):
            pass

    accounts = cleanup.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
    threading.Thread(target=accounts.serve_forever, args=[0.01], daemon=True).start()
    cleanup.callback(accounts.shutdown)
    with site.start(f'URL(http://127.0.0.1:{accounts.server_port}/)'):
        exercise(site)


if __name__ == '__main__':
    main(globals())
