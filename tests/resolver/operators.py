"""An operator with its system account, servers that trust it, and clients with its credentials."""

import contextlib
import functools
import hashlib
import itertools
import json
import time

from tests import harness as server
from tests.harness import minting
from tests.tls import lab

UPDATE = '$SYS.REQ.CLAIMS.UPDATE'
REFUSED = 'Authorization Violation'
REVOKED = 'User Authentication Revoked'
EXPIRED = 'Account Authentication Expired'
numbers = itertools.count()


def now():
    return int(time.time())


class Client(server.Client):
    """Logs in with a token, and knows the requests of the resolver."""

    def __init__(self, node, token, key):
        super().__init__(node, key=key, jwt=token)

    def flush(self):
        super().flush()
        assert not self.errors and not self.is_closed, self.errors
        return self

    def data_of(self, subject, body='', headers=''):
        """The body of the first answer; None if there is no responder."""
        answer = self.request(subject, body, headers)
        return None if answer.is_no_responders else answer.data

    def result(self, subject, body='', headers=''):
        """An answer of the resolver without its `server`."""
        answer = json.loads(self.data_of(subject, body, headers))
        assert {'name', 'id', 'ver', 'seq', 'time'} <= set(answer.pop('server')), answer
        return answer

    def push(self, token):
        """What `nsc push` does for one account."""
        lab.expect(self.result(UPDATE, token),
                   success('jwt updated', minting.claims_of(token)['sub']))

    def pack(self, digest=bytes(32)):
        inbox = self.send_request('$SYS.REQ.CLAIMS.PACK', digest)
        return dict(body.decode().split('|') for body in iter(lambda: self.take(inbox).data, b''))


def success(message, account=None):
    return {'data': {'code': 200, 'message': message} | ({'account': account} if account else {})}


def failure(description, account=None):
    return {'error': {'code': 500, 'description': description} |
            ({'account': account} if account else {})}


def digest_of(*tokens):
    digests = (int.from_bytes(hashlib.sha256(each.encode()).digest(), 'big') for each in tokens)
    return functools.reduce(int.__xor__, digests, 0).to_bytes(32, 'big')


class Account:
    """Each token that it issues is one second newer than the one before."""

    def __init__(self, signer, **nats):
        self.key, self.signer, self.issued = minting.Key('A'), signer, now() - 1000
        self.public = self.key.public
        self.user = minting.Key('U')
        self.user_token = minting.user(self.user, self.key)
        self.issue(**nats)

    def issue(self, top=None, **nats):
        self.issued += 1
        self.token = minting.account(self.key, self.signer, top={'iat': self.issued} | (top or {}),
                                     **nats)
        return self.token

    def revoke(self):
        return self.issue(revocations={self.user.public: now() + 60})

    def attempt(self, node):
        return Client(node, self.user_token, self.user)

    def log_in(self, node):
        client = self.attempt(node)
        lab.expect(client.outcome, 'PONG')
        return client

    def log_in_soon(self, node):
        """For an account that the server may not have yet."""
        return server.retry_login(lambda: self.attempt(node), 'Authorization Violation')

    def load_on(self, node):
        """For a clustered nats-server, before the account's first JetStream call."""
        self.log_in_soon(node).close()
        node.wait_for_jetstream_of(self.public)


class Operator(contextlib.ExitStack):
    """For `with`, which stops its servers."""

    def __init__(self, signer=None, **nats):
        super().__init__()
        self.key = minting.Key('O')
        self.signer = signer or self.key
        self.system = Account(self.signer)
        self.token = minting.operator(self.key, system_account=self.system.public, **nats)
        self.route_ports = []

    def account(self, **nats):
        return Account(self.signer, **nats)

    def configuration(self, resolver, preload=(), more=''):
        """`preload`: accounts besides the system account; None: not even that one."""
        text = f'operator: "{self.token}"\nresolver: {resolver}\n{more}\n'
        if preload is not None:
            lines = ''.join(f'{each.public}: "{each.token}"\n' for each in (self.system, *preload))
            text += f'resolver_preload {{\n{lines}}}\n'
        # A busy machine must not fail a login.
        return text + 'authorization {timeout: 60}\n'

    def start(self, binary, resolver='MEMORY', preload=(), more='', **how):
        flags = ['--workers', '2'] if binary == lab.ours() else []
        return self.enter_context(
            lab.Server(binary, self.configuration(resolver, preload, more), *flags, **how))

    def start_with(self, binary, kind, options='', preload=(), more='', directory=None,
                   timeout=20, **how):
        """With a resolver that has a directory."""
        directory = directory or new_directory()
        resolver = f'{{type: {kind}, dir: "{directory}", timeout: "{timeout}s", {options}}}'
        node = self.start(binary, resolver, preload, more, **how)
        node.directory = directory
        return node

    def cluster(self):
        """The block of the next server of this operator's cluster."""
        routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in self.route_ports)
        self.route_ports.append(port := server.free_port())
        return f'cluster {{name: C, listen: "127.0.0.1:{port}", routes: [{routes}]}}'

    def administrator(self, node, servers=1):
        """A client of the system account, once so many resolvers hear it."""
        client = self.system.log_in_soon(node)
        subject = f'$SYS.REQ.ACCOUNT.{self.system.public}.CLAIMS.UPDATE'
        inbox = client.send_request(subject, self.system.token)
        heard = set()

        def all_answer():
            client.publish(subject, self.system.token, inbox)
            heard.update(json.loads(each.data)['server']['id']
                         for each in client.flush().messages if each.data)
            client.messages.clear()
            return len(heard) >= servers
        server.wait_for('the resolvers', all_answer)
        client.close()
        return self.system.log_in(node)


def new_directory():
    return lab.path_of(f'jwt{next(numbers)}')


def file_of(node, account):
    return node.directory / (account.public + '.jwt')


def stores(node, account):
    """Whether the directory has the account's newest token."""
    with contextlib.suppress(FileNotFoundError):
        return file_of(node, account).read_text() == account.token
    return False


def delivers(publisher, subject, subscriber):
    """Whether a message arrives. Both are clients of one server."""
    subscriber.flush().messages.clear()
    publisher.publish(subject, 'probe')
    publisher.flush()
    return bool(subscriber.flush().messages)
