# mypy: allow-untyped-calls
"""Each kind of login, from the connection to its end, and the memory of idle clients."""

import base64
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Sequence

from common.servers import Server
from common.tokens import USER_LIMITS, Key
from features.trial import EQUAL, HALF, Row, Trial, Turn, require
from measurements import logins, tls
from tests.harness import Connection, certificates

# Starts the server, and returns a function that logs so many clients in at the same time.
Kind = Callable[[Trial], Callable[[int], Sequence[Connection]]]
Fields = dict[str, str]  # of CONNECT

WAVE = 50
USERS = 200
BCRYPT_OF_SECRET = '$2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'
PROXY_HEADER = 'PROXY TCP4 192.0.2.1 192.0.2.2 40000 4222\r\n'


def wave(server: Server, fields: Callable[[str], Fields], first: str = '',
         meanwhile: Callable[[int], object] = int) -> Callable[[int], list[Connection]]:
    """`fields` gets the nonce. `first` is sent before the server's INFO."""
    def log_in(count: int) -> list[Connection]:
        clients = [Connection(server) for _ in range(count)]
        for client in clients if first else ():
            client.send(first)
        for client in clients:
            own = fields(client.greeted().info.get('nonce', ''))
            require(client.info.get('auth_required', False) == bool(own), 'another login is wanted')
            client.send(f'CONNECT {json.dumps({"verbose": False, **own})}\r\nPING\r\n')
        meanwhile(count)
        for client in clients:
            client.read_through(b'PONG\r\n')
        return clients
    return log_in


def anonymous(trial: Trial) -> Callable[[int], list[Connection]]:
    return wave(trial.start(), lambda _: {})


def behind_proxy(trial: Trial) -> Callable[[int], list[Connection]]:
    trusted = 'proxy_protocol_trusted: ["127.0.0.1/32"]' if trial.is_ours else ''
    return wave(trial.start(f'proxy_protocol: true\n{trusted}'), lambda _: {}, PROXY_HEADER)


def token(trial: Trial) -> Callable[[int], list[Connection]]:
    secret = trial.subject()
    return wave(trial.start(f'authorization {{ token: "{secret}" }}'),
                lambda _: {'auth_token': secret})


def password(stored: str = 'secret', more: Callable[[Trial], str] = lambda _: '') -> Kind:
    def kind(trial: Trial) -> Callable[[int], list[Connection]]:
        names = [f'{trial.token()}{number}' for number in range(USERS)]
        users = '\n'.join(f'{{user: {name}, password: "{stored}"}}' for name in names)
        cycle = itertools.cycle(names)
        return wave(trial.start(f'accounts {{ A {{ users: [{users}] }}, SYS {{}} }}\n{more(trial)}'
                                '\nauthorization { timeout: 60 }'),
                    lambda _: {'user': next(cycle), 'pass': 'secret'})
    return kind


def signing(users: Iterable[tuple[Key, Fields]]) -> Callable[[str], Fields]:
    def fields(nonce: str) -> Fields:
        key, own = next(cycle)
        return own | {'sig': key.sign(nonce)}

    cycle = itertools.cycle(users)
    return fields


def nkey(trial: Trial) -> Callable[[int], list[Connection]]:
    keys = [Key('user') for _ in range(USERS)]
    users = '\n'.join(f'{{nkey: {key.public}}}' for key in keys)
    return wave(trial.start(f'authorization {{ timeout: 60, users: [{users}] }}'),
                signing((key, {'nkey': key.public}) for key in keys))


def user_token(trial: Trial) -> Callable[[int], list[Connection]]:
    config, users = logins.mint(USERS)
    return wave(trial.start(config), signing((key, {'jwt': jwt}) for key, jwt in users))


def callout(trial: Trial) -> Callable[[int], list[Connection]]:
    def admit(count: int) -> None:
        for _ in range(count):
            message = service.take()
            request = json.loads(base64.urlsafe_b64decode(message.body.split('.')[1] + '==='))
            user, server_id = request['nats']['user_nkey'], request['nats']['server_id']['id']
            jwt = issuer.token(user, 'user', USER_LIMITS, aud='APP')
            service.publish(message.reply, issuer.token(user, 'authorization_response',
                                                        {'jwt': jwt}, aud=server_id))

    issuer = Key('account')
    server = trial.start('accounts { AUTH { users: [{user: auth, password: auth}] }, APP {} }\n'
                         f'authorization {{ timeout: 60, auth_callout {{ issuer: {issuer.public}, '
                         'account: AUTH, auth_users: [auth] } }')
    service = server.client('auth').subscribe('$SYS.REQ.USER.AUTH')
    return wave(server, lambda _: {'user': trial.token(), 'pass': 'secret'}, meanwhile=admit)


def with_tls(*settings: str, own: str = 'server', client: str | None = None) -> Kind:
    """`own` and `client` name certificates of the harness."""
    def kind(trial: Trial) -> Callable[[int], list[Connection]]:
        server = trial.start(certificates.block(*settings, name=own))
        return lambda count: tls.log_in_together(server, tls.context_of(client), count)
    return kind


def load(trial: Trial, kind: Kind, together: int, is_held: bool) -> Turn:
    def burst(count: int) -> None:
        clients = log_in(count)
        for client in () if is_held else clients:
            client.close()

    log_in = kind(trial)
    return trial.in_bursts(burst, together)


def rows(name: str, kind: Kind, goal: float = HALF, count: int = 150,
         has_waves: bool = True) -> Iterator[Row]:
    yield Row(f'logins: {name}, lone', load, (kind, 1, False), count, goal)
    if has_waves:
        yield Row(f'logins: {name}, {WAVE} at a time', load, (kind, WAVE, False), count, goal)


ROWS = [
    *rows('anonymous', anonymous),
    *rows('PROXY protocol', behind_proxy, has_waves=False),
    *rows('token', token, has_waves=False),
    *rows('password', password()),
    *rows('bcrypt', password(BCRYPT_OF_SECRET), count=25, has_waves=False),
    *rows('with a system account', password(more=lambda _: 'system_account: SYS')),
    *rows('with JetStream on', password(more=Trial.jetstream), has_waves=False),
    *rows('nkey', nkey, EQUAL, 100),
    *rows('JWT', user_token, EQUAL, 100),
    *rows('auth callout', callout, EQUAL, 50),
    *rows('TLS', with_tls(), EQUAL, 50),
    *rows('TLS with RSA', with_tls(own='rsa'), EQUAL, 25, has_waves=False),
    *rows('TLS with a client certificate', with_tls('verify: true', client='ann'), EQUAL, 50),
    Row('logins: idle client', load, (anonymous, WAVE, True), 300, holds=True),
    Row('logins: idle TLS client', load, (with_tls(), 1, True), 75, EQUAL, holds=True),
]
