#!/usr/bin/env python3
"""Auth callout, with a service that uses @nats-io/jwt and @nats-io/nkeys."""

import contextlib
import json
import pathlib
import resource
import subprocess
import time

from tests import harness as server
from tests.auth import token_lab
from tests.auth.token_lab import IS_OURS, REFUSED, Node, Service, Trust
from tests.harness import expect, minting as m, mqtt
from tests.tls import lab

AUTH_SUBJECT = '$SYS.REQ.USER.AUTH'
# The bcrypt hash of "secret", with cost 4.
HASH = '$2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'
ACCOUNTS = f'''accounts {{
  AUTH {{users: [{{user: auth, password: auth}}]}}
  APP {{users: [{{user: app, password: app}}]}}
  OTHER {{users: [{{user: other, password: "{HASH}"}}]}}
  SYS {{}}
}}
system_account: SYS
server_name: n1
'''
SERVICE_LOGIN = {'user': 'auth', 'pass': 'auth'}


@contextlib.contextmanager
def serving(xkey=None, fields='', more='', timeout=30, subscribes=True, pages='-m'):
    issuer = m.Key('A')
    fields += f', xkey: {xkey.public}' if xkey else ''
    text = (f'{ACCOUNTS}{more}\nauthorization {{timeout: {timeout}, auth_callout {{'
            f'issuer: {issuer.public}, account: AUTH, auth_users: [auth] {fields}}}}}\n')
    with Node(token_lab.binary(), text, pages=pages) as node:
        node.text, node.issuer = text, issuer
        yield node, Service(node.accepts(**SERVICE_LOGIN), issuer, xkey) if subscribes else None


def admitted(node, service, account='APP', top=None, **claims):
    top = {'aud': account} | (top or {})
    client = service.decide(node, lambda: service.user(top=top, **claims), user='x',
                            no_responders=True)
    client.finish()
    return client


def test_request_and_response():
    with serving(more='server_tags: [east]') as (node, service):
        options = {'user': 'x', 'pass': 'p', 'auth_token': 't', 'name': 'a "b"', 'lang': 'py',
                   'version': '1', 'protocol': 1}
        began = time.time()
        client = node.connect(wait=False, jwt='only for operator mode', **options)
        client.send('SUB early 1\r\nPUB early 2\r\nhi\r\n')
        request, info, claims = service.take(), client.info, service.claims
        assert service.message.reply.startswith('$SYS._INBOX.') and not service.message.headers
        expect((claims['aud'], claims['iss'], claims['sub']),
               ('nats-authorization-request', info['server_id'], service.issuer.public))
        assert began + 28 <= claims['exp'] <= claims['iat'] + 31 and claims['jti']
        expect(request, {
            'server_id': {'name': 'n1', 'host': '127.0.0.1', 'id': info['server_id'],
                          'version': info['version'], 'tags': ['east']},
            'user_nkey': request['user_nkey'],
            'client_info': {'host': '127.0.0.1', 'id': info['client_id'], 'user': 'x',
                            'name': 'a "b"', 'kind': 'Client', 'type': 'nats'},
            'connect_opts': options, 'type': 'authorization_request', 'version': 2})
        token = service.user(name='alice', top={'aud': 'APP'}, pub={'deny': ['secret']})
        service.send(service.response(jwt=token), {'Trace': 'a.b'})
        expect(client.finish(), 'PONG')
        expect(client.take().data, b'hi')
        expect({key: client.whoami()[key] for key in ('user', 'account')},
               {'user': 'alice', 'account': 'APP'})
        expect(client.may_publish('secret', 'other'), ['other'])

        # Users of the file are sent too, but never those of the service.
        node.refuses('authentication error', **{'user': 'auth', 'pass': 'wrong'})
        configured = node.connect(wait=False, **{'user': 'app', 'pass': 'app'})
        second = service.take()
        expect(second['connect_opts']['user'], 'app')
        assert second['user_nkey'] != request['user_nkey']
        service.answer(jwt=service.user(top={'aud': '$G'}, scoped=True))  # without limits
        expect(configured.finish(), 'PONG')
        expect(configured.whoami()['account'], '$G')

        expect(admitted(node, service, 'AUTH').may_publish(AUTH_SUBJECT, 'other'), ['other'])
        expect(service.client.may_publish(AUTH_SUBJECT), [])
        expiring, _ = token_lab.before_it_expires(
            lambda end: admitted(node, service, top={'exp': end}))
        expect(expiring.ending(), 'User Authentication Expired')


def test_refusals():
    unknown_key, other_user, other_server = m.Key('A'), m.Key('U'), m.Key('N')
    with serving() as (node, service):
        events = node.accepts(**SERVICE_LOGIN)
        events.command('SUB $SYS.ACCOUNT.CLIENT.AUTH.ERR 1\r\n')

        def user(signer=None, aud='APP', **claims):
            return service.response(jwt=service.user(signer, top={'aud': aud}, **claims))

        def response(key, server_id):
            return m.response(key, server_id, service.issuer,
                              jwt=service.user(top={'aud': 'APP'})).encode()

        client = node.connect(wait=False, user='x')
        service.take()
        service.answer(error='no such user')
        node.has_refused(client, 'Auth callout service returned an error: no such user')
        event = json.loads(events.take().data)
        expect((event['type'], event['client']['user'], event['reason']),
               ('io.nats.server.advisory.v1.client_disconnect', 'x',
                'Auth callout service returned an error: no such user'))

        earlier = user()
        for reason, make_body in (
                ('the response is empty', lambda: b''), ('expected 3 chunks', lambda: b'no'),
                ('not for the expected user', lambda: earlier),
                ('not for this server',
                 lambda: response(service.claims['nats']['user_nkey'], other_server.public)),
                ('user JWT is not for the expected user', lambda: service.response(
                    jwt=m.user(other_user, service.issuer, top={'aud': 'APP'}))),
                ('either jwt or error', service.response),
                ('expected a token of type', lambda: service.user(top={'aud': 'APP'}).encode()),
                ('Wrong issuer', lambda: user(unknown_key)),
                ('issuer_account is only valid', lambda: user(unknown_key, account=service.issuer)),
                ('does not exist; without an operator, aud names it', lambda: user(aud='MISSING')),
                ('claim is expired',
                 lambda: service.response(jwt=service.user(top={'aud': 'APP', 'exp': 1}))),
                ('error: a  b', lambda: service.response(error='a\r\nb'))):
            client = node.connect(wait=False, user='x')
            service.take()
            service.send(make_body())
            node.has_refused(client, reason)
        expect(admitted(node, service).outcome, 'PONG')


def test_no_response_in_time():
    with serving(timeout=1, subscribes=False) as (node, _):
        began = time.monotonic()
        node.has_refused(node.connect(user='x'), 'callout')
        service = Service(node.accepts(**SERVICE_LOGIN), node.issuer)

        def is_asked():
            """On a machine that pauses, the time may end before the request is sent."""
            client = node.connect(user='x')
            return service.client.flush().messages and client

        node.has_refused(server.retry('a request', is_asked, 5),
                         'Auth callout response not received in time')
        service.take()
        assert time.monotonic() - began >= 2
        service.answer(jwt=service.user(top={'aud': 'APP'}))
        service.client.command('')
        expect(node.page('/connz?acc=APP')['num_connections'], 0)


def test_late_response_does_not_register_a_closed_connection():
    with serving() as (node, service):
        client = node.connect(wait=False, user='x')
        service.take()
        client.close()
        service.answer(jwt=service.user(top={'aud': 'APP'}))
        node.row(client, 'closed')
        server.wait_for('no client', lambda: node.page('/connz?acc=APP')['num_connections'] == 0)


def test_encryption():
    xkey, other = m.Key('X'), m.Key('X')
    with serving(xkey) as (node, service):
        client = node.connect(wait=False, **{'user': 'x', 'pass': 'a password'})
        request, sealed = service.take(), service.message
        server_key = client.infos[0]['xkey']
        expect(request['server_id']['xkey'], server_key)
        assert f'Nats-Server-Xkey: {server_key}\r\n' in sealed.headers
        assert sealed.data.startswith(b'xkv1') and b'eyJ0eXAi' not in sealed.data
        service.answer(jwt=service.user(top={'aud': 'APP'}))
        expect(client.finish(), 'PONG')

        for reason, change in (('cannot be decrypted', lambda body: b'xkv1'),
                               ('cannot be decrypted', lambda body: other.seal(body, server_key)),
                               ('is not encrypted', lambda body: body)):
            client = node.connect(wait=False, user='x')
            service.take()
            assert service.message.data[4:28] != sealed.data[4:28], 'the nonce is used again'
            service.send(change(service.response(jwt=service.user(top={'aud': 'APP'}))))
            if IS_OURS or reason != 'is not encrypted':
                node.has_refused(client, reason)
            else:
                expect(client.finish(), 'PONG')


def test_allowed_accounts_narrow_the_callout():
    with serving(fields=', allowed_accounts: [APP]') as (node, service):
        expect(node.accepts(**{'user': 'other', 'pass': 'secret'}).whoami()['account'], 'OTHER')
        for name, password in (('app', 'app'), ('other', 'wrong'), ('unknown', 'x')):
            client = service.decide(node, lambda: service.user(top={'aud': 'APP'}),
                                    **{'user': name, 'pass': password})
            expect(service.claims['nats']['connect_opts']['user'], name)
            expect(client.finish(), 'PONG')


def test_service_sees_the_certificate_and_the_nonce():
    user = m.Key('U')
    more = lab.block('verify: true') + 'allow_non_tls: true\n'
    with serving(more=more) as (node, service):
        client = lab.Client(node).greeted().secured(lab.terms('ann', '1.3'))
        nonce = client.info.get('nonce', '')
        assert nonce or not IS_OURS
        options = {'nkey': user.public, 'sig': user.sign(nonce)}
        client.send(f'CONNECT {json.dumps(options)}\r\n')
        request = service.take()
        expect(request['client_info'].get('nonce', ''), nonce)
        expect(request['client_info']['user'], user.public)
        chain = [pathlib.Path(lab.pair(name)[0]).read_text() for name in ('ann', 'ca')]
        expect(request['client_tls'], {'version': '1.3', 'cipher': client.socket.cipher()[0],
                                       'verified_chains': [chain]})
        service.answer(error='done')
        assert REFUSED.encode() in client.rest()


def test_system_account_answers_a_user_of_the_service_without_a_monitoring_port():
    with serving(pages=None) as (node, service):
        admin = admitted(node, service, 'SYS')
        admin.send('SUB answer 1\r\n')

        def is_answered():
            admin.publish('$SYS.REQ.SERVER.PING', b'', 'answer')
            return admin.take().data

        expect(json.loads(server.wait_for('an answer', is_answered))['server']['name'], 'n1')


def test_service_on_another_server_of_the_cluster():
    port = server.free_port()
    cluster = 'cluster {name: c, listen: "127.0.0.1:%d", routes: [%s]}'
    with serving(more=cluster % (port, ''), subscribes=False) as (node, _):
        text = node.text.replace('n1\n', 'n2\n').replace(
            cluster % (port, ''), cluster % (server.free_port(), f'"nats://127.0.0.1:{port}"'))
        with Node(lab.newest_oracle() or lab.newer_oracle(), text) as neighbour:
            service = Service(neighbour.accepts(**SERVICE_LOGIN), node.issuer)
            server.wait_for('the route', lambda: AUTH_SUBJECT in node.text_of('/routez?subs=1'))
            expect(admitted(node, service).whoami()['account'], 'APP')


def test_operator_mode():
    trust, xkey, now = Trust(), m.Key('X'), int(time.time())
    worker, guest, scoped, unknown_key = m.Key('U'), m.Key('U'), m.Key('A'), m.Key('A')
    template = m.scope(scoped, pub={'allow': ['$SYS.>', 'own.{{name()}}']})
    target = trust.account(signing_keys=[template], default_permissions={'pub': {'deny': ['no']}})
    forbidden = trust.account()
    auth = trust.account(authorization={'auth_users': [worker.public],
                                        'allowed_accounts': [target.public]})
    anywhere = trust.account(authorization={'auth_users': [worker.public], 'xkey': xkey.public,
                                            'allowed_accounts': ['*']})
    sentinel = m.user(guest, auth, name='guest', bearer_token=True, pub={'deny': ['>']})
    with trust.serving(f'default_sentinel: "{sentinel}"') as node:
        service = Service(node.accepts(worker, jwt=m.user(worker, auth)), auth)
        expect(service.client.may_publish(AUTH_SUBJECT), [])

        client = service.decide(node, lambda: service.user(target, name='ann'), auth_token='t')
        request = service.claims['nats']
        expect((service.claims['sub'], request['connect_opts']['jwt']), (auth.public, sentinel))
        expect((request['client_info']['user'], request['client_info']['name_tag']),
               (guest.public, 'guest'))
        expect(client.finish(), 'PONG')
        expect(client.whoami()['account'], target.public)
        expect(client.may_publish('no', 'yes'), ['yes'])

        unreadable = service.decide(node, lambda: service.user(target), jwt='not.a.token')
        expect(service.claims['nats']['connect_opts']['jwt'], sentinel)
        expect(unreadable.finish(), 'PONG')

        by_scope = service.decide(
            node, lambda: service.user(scoped, account=target, scoped=True, name='bob'))
        expect(by_scope.finish(), 'PONG')
        expect(by_scope.may_publish('own.bob', 'own.ann'), ['own.bob'])
        at_home = service.decide(node, service.user)
        expect(at_home.finish(), 'PONG')
        expect(at_home.may_publish(AUTH_SUBJECT, 'other'), ['other'])

        node.has_refused(service.decide(node, lambda: service.user(forbidden)), 'allowed_accounts')
        node.has_refused(service.decide(node, lambda: service.user(unknown_key, account=target)),
                         'issuer is not known')
        unsigned = node.connect(wait=False)
        service.take()
        service.answer(signer=unknown_key, jwt=service.user(target))
        node.has_refused(unsigned, 'signing key is unknown')

        second = Service(node.accepts(worker, jwt=m.user(worker, anywhere)), anywhere, xkey)
        placed = second.decide(node, lambda: second.user(forbidden), guest,
                               jwt=m.user(guest, anywhere))
        expect(placed.finish(), 'PONG')
        expect(placed.whoami()['account'], forbidden.public)

        trust.push(node, target, signing_keys=[template], revocations={'*': now + 999})
        expect([each.ending() for each in (client, by_scope)], ['User Authentication Revoked'] * 2)


def test_only_logins_that_need_a_missing_service_wait_for_it():
    """More logins wait than a worker's queue holds, and the service can still log in."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with serving(timeout=300, more='dataplane {workers: 1}', subscribes=False) as (node, _):
        crowd = [node.connect(wait=False, user=str(number)) for number in range(1100)]
        node.counts('broker_logins_requested', len(crowd))
        service = Service(node.accepts(**SERVICE_LOGIN), node.issuer)
        number = int(service.take()['client_info']['user'])
        service.answer(jwt=service.user(top={'aud': 'APP'}))
        expect(crowd[number].finish(), 'PONG')
        for each in (*crowd, service.client):
            each.close()


def test_only_restrictions_of_an_issued_token_are_enforced():
    with serving() as (node, service):
        limited = admitted(node, service, subs=1)
        expect(limited.errors_of('SUB a 1\r\nSUB a 2\r\n'), ['maximum subscriptions exceeded'])
        for reason, claims in (('Bad src Ip', {'src': ['10.0.0.0/8']}),
                               ('Connection type', {'allowed_connection_types': ['MQTT']}),
                               ('larger than 1 MiB', {'tags': ['x' * 2**20]})):
            assert reason != 'larger than 1 MiB' or node.reload(node.text + 'max_payload: 4MB')
            client = service.decide(node, lambda: service.user(top={'aud': 'APP'}, **claims))
            node.has_refused(client, reason)
        expect(limited.may_publish('x'), ['x'])  # a reload asks the service nothing
        assert not node.reload(node.text.replace('auth_users: [auth]', 'auth_users: [app]'))


def test_only_a_user_token_in_an_mqtt_password_is_passed_on_as_a_token():
    port, web_port, signer = server.free_port(), server.free_port(), m.Key('A')
    token = m.user(m.Key('U'), signer)
    forged = token.rpartition('.')[0] + '.' + m.user(m.Key('U'), signer).rpartition('.')[2]
    with serving(more=f'mqtt {{listen: "127.0.0.1:{port}"}}\n'
                 f'cluster {{name: c, listen: "127.0.0.1:{server.free_port()}"}}\n'
                 f'websocket {{listen: "127.0.0.1:{web_port}", no_tls: true}}') as (node, service):
        for kind, at in (mqtt.Device, port), (mqtt.WebDevice, web_port):
            for password in token, 'secret', forged, m.account(signer, m.Key('O')):
                (device := kind(node, at)).send(mqtt.connect_packet('', 'device', password))
                options = service.take()['connect_opts']
                expect((options['pass'], options.get('jwt')),
                       (password, token if password == token else None))
                service.send(service.response(error='no'))
                expect(device.connack(), mqtt.NOT_AUTHORIZED)
        node.connect(wait=False, user='x', **{'pass': token})
        assert 'jwt' not in service.take()['connect_opts']


def test_only_a_reload_that_requires_a_proxy_closes_direct_clients():
    with serving() as (node, service):
        direct = admitted(node, service)
        assert node.reload(node.text.replace('auth_callout', 'proxy_required: true, auth_callout'))
        assert b'Authorization Violation' in direct.rest()


def test_only_errors_in_the_block_are_named():
    key = m.Key('A')
    for fields, error in (('auth_users: [a]', 'require an issuer'),
                          (f'issuer: {key.public}', 'require authorized users'),
                          (f'issuer: {key.seed}, auth_users: [a]', 'valid public account nkey'),
                          (f'issuer: {key.public}, auth_users: a', 'to be an array'),
                          (f'issuer: {key.public}, auth_users: [a], xkey: X', 'valid public xkey'),
                          (f'issuer: {key.public}, auth_users: [a], account: B', '"B" not found'),
                          (f'issuer: {key.public}, users: [a], allowed_accounts: [B]', '"B" not')):
        path = lab.path_of('refused.conf')
        path.write_text(f'ignore_unsupported: true\nauthorization {{auth_callout {{{fields}}}}}')
        ended = subprocess.run([lab.ours(), '-t', '-c', path], capture_output=True, text=True,
                               timeout=server.PATIENCE, check=False)
        assert ended.returncode == 1 and error in ended.stderr, (error, ended.stderr)
        assert key.seed not in ended.stderr


if __name__ == '__main__':
    token_lab.run(globals())
