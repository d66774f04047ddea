"""Keys and tokens from @nats-io/jwt.

Keywords of the functions that make tokens go into the claim `nats`. `top` sets claims beside it,
such as `exp` or `iat`."""

import atexit
import base64
import functools
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import threading

from .programs import ROOT
from .runner import Skipped
from .waits import Failure

UNLIMITED = {'conn': -1, 'leaf': -1, 'subs': -1, 'payload': -1, 'data': -1, 'imports': -1,
             'exports': -1, 'wildcards': True}
HEADER = {'typ': 'JWT', 'alg': 'ed25519-nkey'}
asking = threading.Lock()


@functools.cache
def node():
    folder = pathlib.Path(os.environ.get('WIREBIRD_NODE_TESTS', ROOT / 'tests/system/node'))
    if not shutil.which('node') or not (folder / 'node_modules/@nats-io/jwt').exists():
        raise Skipped('important: run `npm ci` in tests/system/node (tools/test does)')
    child = subprocess.Popen(['node', folder / 'mint.mjs'], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, text=True)
    atexit.register(child.communicate)
    return child


def ask(*request):
    with asking:
        print(json.dumps(request), file=node().stdin, flush=True)
        response = json.loads(node().stdout.readline())
    if 'error' in response:
        raise Failure(f'{request[0]}: {response["error"]}')
    return response['value']


class Key:
    """A new key pair. The role is O, A, U, N or X."""

    def __init__(self, role):
        self.public, self.seed = ask('key', role)

    def sign(self, text):
        return ask('sign', self.seed, text)

    def seal(self, data, recipient):
        return bytes.fromhex(ask('seal', self.seed, data.hex(), recipient))

    def open(self, data, sender):
        return bytes.fromhex(ask('open', self.seed, data.hex(), sender))


def public(key):
    return key.public if isinstance(key, Key) else key


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip('=')


def raw(signer, claims, header=None):
    """Signs any claims, also invalid ones. Their issuer is the signer unless they name one.

    A `jti` is computed again, because nats-server takes tokens with the same one for equal."""
    if 'jti' in claims:
        digest = hashlib.sha512(json.dumps(claims).encode()).digest()
        claims = claims | {'jti': base64.b64encode(digest).decode()}
    parts = (header or HEADER, {'iss': signer.public} | claims)
    text = '.'.join(base64url(json.dumps(part, separators=(',', ':')).encode()) for part in parts)
    return text + '.' + signer.sign(text)


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split('.')[1] + '=='))


def decode(token):
    """The claims, after the library has verified the signature."""
    return ask('call', 'decode', token)


def encode(function, signer, top, /, *arguments, **options):
    """The library always writes the present time as `iat`, so another one needs a new signature."""
    top = top or {}
    token = ask('call', function, *arguments, top | options)
    if set(top) <= {'exp', 'nbf', 'aud', 'algorithm'}:
        return token
    return raw(signer, claims_of(token) | top)


def operator(key, name='operator', top=None, **nats):
    return encode('encodeOperator', key, top, name, key.seed, nats)


def account(key, signer, name='account', top=None, limits=None, **nats):
    """Limits that `limits` does not name are unlimited."""
    nats['limits'] = UNLIMITED | (limits or {})
    return encode('encodeAccount', signer, top, name, public(key), nats, signer=signer.seed)


def user(key, signer, account=None, name='user', top=None, scoped=False, **nats):
    """`account`: needed if the signer is a signing key. A scoped user gets no default limits."""
    options = {'scopedUser': scoped} | ({'signer': signer.seed} if account else {})
    issuer = public(account) if account else signer.seed
    return encode('encodeUser', signer, top, name, public(key), issuer, nats, **options)


def activation(importer, signer, subject, kind, account=None, top=None):
    options = {'signer': signer.seed} if account else {}
    issuer = public(account) if account else signer.seed
    return encode('encodeActivation', signer, top, 'activation', public(importer), issuer, kind,
                  {'subject': subject}, **options)


def generic(key, signer, top=None, **nats):
    options = {} if key is signer else {'signer': signer.seed}
    return encode('encodeGeneric', signer, top, 'generic', key.seed, 'generic', nats, **options)


def response(user_key, server_id, signer, account=None, top=None, **nats):
    """The response of an auth callout service, with `jwt` or `error`."""
    options = {'signer': signer.seed} if account else {}
    issuer = public(account) if account else signer.seed
    return encode('encodeAuthorizationResponse', signer, top, user_key, server_id, issuer, nats,
                  **options)


def scope(key, role='role', **template):
    """An element of an account's `signing_keys`."""
    return ask('call', 'newScopedSigner', key.public, role, template)


def creds(token, key):
    return ask('creds', token, key.seed)
