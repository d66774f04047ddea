"""Servers in operator mode and an auth callout service, for the tests of logins by token.

With WIREBIRD_TESTS_ORACLE=yes the tests run against the newest nats-server instead of Wirebird."""

import contextlib
import itertools
import os
import pathlib
import re
import sys
import tempfile
import time

from tests import harness as server
from tests.harness import expect, minting as m
from tests.tls import lab

IS_OURS = os.environ.get('WIREBIRD_TESTS_ORACLE') != 'yes'
REFUSED = 'Authorization Violation'
issue_times = itertools.count(int(time.time()))  # each account token is newer than the last


def binary():
    found = lab.ours() if IS_OURS else lab.newest_oracle()
    if not found:
        raise server.Skipped('important: no nats-server from 2.12 on; run tools/setup peers')
    return found


def run(tests):
    """Tests named test_only_... are about intended differences from nats-server."""
    chosen = {name: test for name, test in tests.items()
              if IS_OURS or not name.startswith('test_only_')}
    sys.exit(server.run(chosen, sys.argv[1:]))


def despite_timeouts(start):
    """Returns start(). A URL resolver has a fixed timeout of 2 s for its request at the start."""
    def attempt():
        try:
            return start()
        except server.Failure as failure:
            if not re.search('could not fetch.*(time ?d? ?out|deadline)', str(failure), re.I):
                raise
        return None
    return server.retry('a start with a URL resolver', attempt, 4)


class Client(server.Client):
    def may_publish(self, *subjects):
        allowed = [each for each in subjects if not self.errors_of(f'PUB {each} 0\r\n\r\n')]
        assert not self.is_closed, self.errors
        return allowed

    def whoami(self):
        return self.ask('USER.INFO')['data']


class Node(lab.Server):
    def connect(self, key=None, **options):
        """A machine that pauses may let a short login timeout pass before CONNECT."""
        def attempt():
            made = Client(self, key=key, **{'no_responders': False} | options)
            return made.outcome != 'Authentication Timeout' and made
        return server.retry('a login within the timeout', attempt)

    def accepts(self, key=None, **options):
        made = self.connect(key, **options)
        assert made.outcome == 'PONG', made.outcome + '\n' + self.read_log()[-2000:]
        return made

    def refuses(self, reason, key=None, **options):
        self.has_refused(self.connect(key, wait=False, **options), reason)

    def has_refused(self, client, reason):
        """Wirebird has to log the reason with the id of the client."""
        expect((reason, client.outcome or client.finish()), (reason, REFUSED))
        client.ending()
        mark = f'cid:{client.info["client_id"]} '
        if IS_OURS:
            server.wait_for(f'"{reason}" in the log', lambda: any(
                mark in line and reason in line for line in self.read_log().splitlines()))


class Trust:
    """An operator with its system account."""

    def __init__(self, **claims):
        self.key, self.signer = m.Key('O'), m.Key('O')
        self.system, self.system_signer, self.admin = m.Key('A'), m.Key('A'), m.Key('U')
        self.token = m.operator(self.key, system_account=self.system.public,
                                signing_keys=[self.signer.public], **claims)
        self.accounts = {}
        self.account(self.system, signing_keys=[self.system_signer.public])

    def account(self, key=None, top=None, **claims):
        """Mints a token for the resolver or for push(). Returns the account's key."""
        key = key or m.Key('A')
        top = {'iat': next(issue_times)} | (top or {})
        self.accounts[key.public] = m.account(key, self.signer, top=top, **claims)
        return key

    @contextlib.contextmanager
    def serving(self, more='', resolver=None, timeout=30):
        with tempfile.TemporaryDirectory() as folder:
            preload = ', '.join(f'{key}: "{token}"' for key, token in self.accounts.items())
            resolver = resolver or f'{{type: full, dir: "{folder}", allow_delete: true}}'
            text = (f'operator: "{self.token}"\nresolver: {resolver}\n'
                    f'authorization {{timeout: {timeout}}}\n{more}\n')
            if not resolver.startswith(('URL', '"URL')):
                text += f'resolver_preload {{{preload}}}\n'
            with despite_timeouts(lambda: Node(binary(), text)) as node:
                node.text = text
                yield node

    def ask(self, node, subject, token):
        admin = node.accepts(self.admin, jwt=m.user(self.admin, self.system_signer, self.system))
        answer = admin.request(subject, token).json
        assert 'error' not in answer, answer
        admin.close()

    def push(self, node, key, **claims):
        self.ask(node, '$SYS.REQ.CLAIMS.UPDATE',
                 self.accounts[self.account(key, **claims).public])


def before_it_expires(attempt):
    """Calls attempt(end) with ever later times until it logs in. Returns its client and the end."""
    lifetimes = [2, 4, 8, 16]

    def in_time():
        end = int(time.time()) + lifetimes.pop(0)
        client = attempt(end)
        return (client.outcome == 'PONG' or time.time() < end) and (client, end)
    client, end = server.retry('a login before the expiry', in_time, len(lifetimes))
    expect(client.outcome, 'PONG')
    return client, end


class Service:
    """An auth callout service that answers when the test tells it to."""

    def __init__(self, client, issuer, xkey=None):
        self.client, self.issuer, self.xkey = client, issuer, xkey
        expect(client.errors_of('SUB $SYS.REQ.USER.AUTH auth\r\n'), [])
        self.message = self.claims = None

    def take(self):
        """Waits for a request, and returns its claim `nats`."""
        self.message = self.client.take()
        body = self.message.data
        if self.xkey:
            sender = self.message.headers.split('Nats-Server-Xkey: ')[1].split()[0]
            body = self.xkey.open(body, sender)
        self.claims = m.decode(body.decode())
        return self.claims['nats']

    def user(self, signer=None, **claims):
        return m.user(self.claims['nats']['user_nkey'], signer or self.issuer, **claims)

    def response(self, signer=None, **claims):
        return m.response(self.claims['nats']['user_nkey'], self.claims['iss'],
                          signer or self.issuer, **claims).encode()

    def send(self, body, headers=''):
        self.client.publish(self.message.reply, body, headers=headers)

    def answer(self, **claims):
        body = self.response(**claims)
        self.send(self.xkey.seal(body, self.claims['nats']['server_id']['xkey'])
                  if self.xkey else body)

    def decide(self, node, make_user, key=None, **options):
        """Connects a client and admits it as make_user(). The caller calls its finish()."""
        client = node.connect(key, wait=False, **options)
        self.take()
        self.answer(jwt=make_user())
        return client


@contextlib.contextmanager
def file_for_control(line):
    """A file that wirebird-control can read after it has given up root."""
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, 'secret')
        path.write_text(line + '\n')
        path.chmod(0o644)
        path.parent.chmod(0o755)
        yield path
