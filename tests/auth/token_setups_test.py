"""The first login of operator mode, unusual tokens, and whom an auth callout trusts."""

import json

from tests.harness import (WIREBIRD, Client, Connection, Server, cluster, expect, folder, free_port,
                           main, minting, on_both, retry_login)
from tests.harness.minting import Key

REFUSED = 'Authorization Violation'
IN_CLEAR = 'allow_unencrypted_callout_responses: true'


def operator_config(operator, system, directory=None, kind='full', **claims):
    return f'''operator: "{minting.operator(operator, **claims)}"
        system_account: {system.public}\nauthorization {{ timeout: 60 }}
        resolver {{ type: {kind}, dir: "{directory or folder()}", timeout: "20s" }}\n'''


def log_in(server, signer, user=None, **claims):
    user = user or Key('U')
    return Client(server, key=user, jwt=minting.user(user, signer, **claims))


def push(admin, token):
    expect(admin.request('$SYS.REQ.CLAIMS.UPDATE', token).json['data']['code'], 200)


@on_both
def test_a_system_user_pushes_the_first_tokens(binary):
    operator, system, account, signer, former = Key('O'), Key('A'), Key('A'), Key('A'), Key('U')
    server = Server(binary, config=operator_config(operator, system))
    admin, revoked = log_in(server, system), log_in(server, system, former)
    expect((admin.outcome, revoked.outcome), ('PONG', 'PONG'))
    expect(log_in(server, signer, account=system).outcome, REFUSED)
    if server.is_ours:  # nats-server waits for the timeout of its lookup
        expect(log_in(server, account).outcome, REFUSED)
    push(admin, minting.account(account, operator))
    expect(log_in(server, account).outcome, 'PONG')
    push(admin, minting.account(system, operator, signing_keys=[signer.public],
                                revocations={former.public: 2**32}))
    expect(revoked.ending(), 'User Authentication Revoked')
    expect(log_in(server, system, former).outcome, REFUSED)
    expect(log_in(server, signer, account=system).outcome, 'PONG')


def test_a_system_account_that_may_have_a_token_needs_it():
    operator, system = Key('O'), Key('A')
    configs = [operator_config(operator, system, kind='cache'),
               operator_config(operator, system, strict_signing_key_usage=True,
                               signing_keys=[Key('O').public])]
    for token in '', 'damaged', minting.account(system, operator, top={'exp': 1}):
        path = folder() / f'{system.public}.jwt'
        path.write_text(token)
        configs.append(operator_config(operator, system, path.parent))
    for config in configs:
        expect(log_in(Server(config=config), system).outcome, REFUSED)


def test_a_cluster_of_empty_resolvers_takes_its_first_token():
    operator, system, account = Key('O'), Key('A'), Key('A')
    first, second = cluster([WIREBIRD] * 2, lambda _: operator_config(operator, system))
    push(log_in(first, system), minting.account(account, operator))
    retry_login(lambda: log_in(second, account), 'Authorization Violation')  # until it has spread


@on_both
def test_invalid_rules_and_mapped_networks_leave_a_token_valid(binary):
    operator, system, source, target = Key('O'), Key('A'), Key('A'), Key('A')
    server = Server(binary, config=operator_config(operator, system))
    admin = log_in(server, system)
    push(admin, minting.account(source, operator, exports=[
        {'subject': each, 'type': 'stream'} for each in ('a.>.b', 'a.public')]))
    push(admin, minting.account(target, operator, imports=[
        {'subject': each, 'type': 'stream', 'account': source.public}
        for each in ('a.>.b', 'a.public', 'a.private')]))
    publisher = log_in(server, source, src=['::ffff:127.0.0.0/104'])
    expect(publisher.outcome, 'PONG')
    expect(log_in(server, source, src=['::ffff:126.0.0.0/104']).outcome, REFUSED)
    subscriber = log_in(server, target).subscribe('a.*')
    for subject in 'a.private', 'a.public':
        publisher.publish(subject)
    # nats-server reads the invalid export as `a.>`.
    expect(subscriber.take().subject, 'a.public' if server.is_ours else 'a.private')


def start_callout(binary, issuer, fields='auth_users: [auth]', more='',
                  users='users: [{user: auth, password: auth}, {user: guest, password: word}]'):
    server = Server(binary, config=f'''{more}\nauthorization {{ timeout: 60, {users}
        auth_callout {{ issuer: {issuer.public}, {fields} }} }}''')
    return server, server.client('auth').subscribe('$SYS.REQ.USER.AUTH')


def admit(service, issuer, signer, xkey=None, encrypts=False):
    """Answers the next request with a user token of `issuer`. Returns the request."""
    message = service.take()
    sender = message.fields.get('Nats-Server-Xkey')
    claims = minting.decode(xkey.open(message.data, sender).decode() if xkey else message.body)
    user = claims['nats']['user_nkey']
    body = minting.response(user, claims['iss'], signer,
                            jwt=minting.user(user, issuer, top={'aud': '$G'})).encode()
    service.publish(message.reply, xkey.seal(body, sender) if encrypts else body)
    return claims['nats']


def outcome(server, *answer):
    client = Client(server, 'x', wait=False)
    admit(*answer)
    return client.finish()


@on_both
def test_the_issuer_signs_a_response(binary):
    issuer, other, xkey = Key('A'), Key('A'), Key('X')
    server, service = start_callout(binary, issuer)
    expect([outcome(server, service, issuer, each) for each in (issuer, other)], ['PONG', REFUSED])
    server, service = start_callout(binary, issuer, f'auth_users: [auth], xkey: {xkey.public}',
                                    IN_CLEAR if binary == WIREBIRD else '')
    expect([outcome(server, service, issuer, signer, xkey, encrypts)
            for encrypts in (False, True) for signer in (issuer, other)],
           ['PONG', REFUSED, 'PONG', 'PONG'])


def test_the_refusal_of_a_response_in_clear_names_the_option():
    issuer, xkey = Key('A'), Key('X')
    server, service = start_callout(WIREBIRD, issuer, f'auth_users: [auth], xkey: {xkey.public}')
    expect(outcome(server, service, issuer, issuer, xkey), REFUSED)
    server.wait_for_line(IN_CLEAR)


@on_both
def test_a_request_names_the_no_auth_user(binary):
    issuer = Key('A')
    server, service = start_callout(binary, issuer, more='no_auth_user: guest')
    for options, wanted in ({}, ('guest', 'word')), ({'user': 'guest'}, ('guest', None)):
        client = Client(server, wait=False, **options)
        request = admit(service, issuer, issuer)
        expect((request['connect_opts'].get('user'), request['connect_opts'].get('pass')), wanted)
        expect((request['client_info']['user'], client.finish()), ('guest', 'PONG'))


@on_both
def test_an_empty_name_in_auth_users_exempts_nobody(binary):
    issuer, port = Key('A'), free_port()
    server, service = start_callout(
        binary, issuer, 'auth_users: [auth, ""]', users='user: auth, password: auth',
        more=f'''websocket {{ listen: "127.0.0.1:{port}", no_tls: true
                              authorization {{ token: t, timeout: 60 }} }}''')
    browser = Connection(server, port)
    browser.send('GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
                 f'Sec-WebSocket-Key: {"A" * 22}==\r\nSec-WebSocket-Version: 13\r\n\r\n')
    browser.read_through(b'INFO ')
    login = f'CONNECT {json.dumps({"auth_token": "t"})}\r\nPING\r\n'.encode()
    browser.send(bytes([0x82, 0x80 | len(login), 0, 0, 0, 0]) + login)
    expect(admit(service, issuer, issuer)['connect_opts']['auth_token'], 't')
    browser.read_through(b'PONG')


if __name__ == '__main__':
    main(globals())
