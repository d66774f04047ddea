#!/usr/bin/env python3
"""Logins with user tokens from @nats-io/jwt, and what ends them."""

import datetime
import http.server
import json
import subprocess
import threading
import time
import zoneinfo

from tests import harness as server
from tests.auth import token_lab
from tests.auth.token_lab import REFUSED, Trust, before_it_expires
from tests.harness import expect, minting as m
from tests.tls import lab
from tests.websocket import peer


def window(begin, end):
    """The claims of a time window between two Unix times, in a zone that is far from midnight."""
    is_day = 4 <= datetime.datetime.now(zoneinfo.ZoneInfo('Asia/Kathmandu')).hour < 20
    zone = 'Asia/Kathmandu' if is_day else 'Pacific/Marquesas'
    start, stop = (datetime.datetime.fromtimestamp(each, zoneinfo.ZoneInfo(zone))
                   .strftime('%H:%M:%S') for each in (begin, end))
    return {'times': [{'start': start, 'end': stop}], 'times_location': zone}


def scope(key, **template):
    """Without the `resp` that the library adds, which would allow only replies."""
    made = m.scope(key, **template)
    del made['template']['resp']
    return made


def test_checks_of_a_login():
    trust, now = Trust(), int(time.time())
    user, revoked, signer, unknown_key = m.Key('U'), m.Key('U'), m.Key('A'), m.Key('A')
    account = trust.account(signing_keys=[signer.public], revocations={revoked.public: now})
    all_revoked = trust.account(revocations={'*': now})
    expired = trust.account(top={'exp': now - 10})
    no_bearers = trust.account(limits={'disallow_bearer': True})
    foreign = m.Key('A')
    trust.accounts[foreign.public] = m.account(foreign, m.Key('O'))
    good = m.user(user, account)
    with trust.serving(resolver='MEMORY') as node:
        info = node.accepts(user, jwt=good).infos[0]
        assert info['auth_required'] and info['nonce']
        for token in (m.user(user, signer, account), m.user(user, account, top={'iat': now + 999}),
                      m.user(user, account, top={'algorithm': 'ed25519'}),
                      m.user(user, account, top={'exp': now + 999, 'nbf': now - 9}),
                      m.user(user, account, top={'exp': 2**33}),
                      m.user(user, account, allowed_connection_types=['standard', 'NEW']),
                      m.user(user, account, src=['10.0.0.0/8', '127.0.0.0/31']),
                      m.user(user, account, src='10.0.0.0/8, 127.0.0.1/32'),
                      m.user(user, account, **window(now - 999, now + 999)),
                      m.user(user, account, **window(now - 999, now - 1999)),
                      m.user(user, all_revoked, top={'iat': now + 1})):
            expect(node.accepts(user, jwt=token).whoami()['user'], user.public)
        node.accepts(revoked, jwt=m.user(revoked, account, top={'iat': now + 1}))
        node.accepts(jwt=m.user(user, account, bearer_token=True))

        node.refuses('Authentication requires a user JWT')
        node.refuses('Authentication requires a user JWT', user, nkey=user.public)
        node.refuses('Signature missing', jwt=good)
        node.refuses('Signature not verified', revoked, jwt=good)
        node.refuses('Signature not verified', jwt=good, sig=user.sign(info['nonce']))
        node.refuses('User authentication revoked', revoked,
                     jwt=m.user(revoked, account, top={'iat': now}))
        for reason, token in (
                ('claim is expired', m.user(user, account, top={'exp': now - 2})),
                ('claim is not yet valid', m.user(user, account, top={'nbf': now + 999})),
                ('Account JWT lookup error', m.user(user, unknown_key)),
                ('Account JWT lookup error', m.user(user, foreign)),
                ('User JWT issuer is not known', m.user(user, unknown_key, account)),
                ('Account JWT', m.user(user, expired)),
                ('Account does not allow bearer', m.user(user, no_bearers, bearer_token=True)),
                ('Connection type not allowed',
                 m.user(user, account, allowed_connection_types=['WEBSOCKET', 'LEAFNODE'])),
                ('Connection type not allowed',
                 m.user(user, account, allowed_connection_types=['NEW'])),
                ('requires a trusted proxy', m.user(user, account, proxy_required=True)),
                ('User authentication revoked', m.user(user, all_revoked, top={'iat': now})),
                ('Bad src Ip 127.0.0.1', m.user(user, account, src=['127.0.0.2/31', '::/0'])),
                ('Outside connect times', m.user(user, account, **window(now + 999, now + 1999))),
                ('Outside connect times', m.user(user, account, **window(now + 999, now - 999))),
                ('Unknown time zone', m.user(user, account, times_location='../../../etc/passwd'))):
            node.refuses(reason, user, jwt=token)


def test_malformed_tokens_are_refused():
    trust, user = Trust(), m.Key('U')
    account = trust.account()
    good = m.user(user, account)
    claims = m.claims_of(good)
    header, body, signature = good.split('.')

    def changed(**nats):
        return m.raw(account, claims | {'nats': claims['nats'] | nats})

    with trust.serving(resolver='MEMORY') as node:
        node.accepts(user, jwt=changed(pub=None, sub={'allow': None}, times=None, tags=None))
        for reason, token in (
                ('expected 3 chunks', 'token'), ('expected 3 chunks', good + '.'),
                ('the header is not a JSON object', '..'),
                ('the claims are not a JSON object', f'{header}.{m.base64url(b"null")}.'),
                ('the claims are not a JSON object', f'{header}.{m.base64url(b"[" * 999)}.'),
                ('signature verification', f'{header}.{body}.'),
                ('signature verification', changed(subs=1).rsplit('.', 1)[0] + '.' + signature),
                ('unexpected algorithm', m.raw(account, claims, {'typ': 'JWT', 'alg': 'none'})),
                ('iss is not a public key', m.raw(account, claims | {'iss': 'AAAAAAA'})),
                ('not an account public key', m.raw(user, claims | {'iss': user.public})),
                ('not a user public key', m.raw(account, claims | {'sub': user.seed})),
                ('expected a token of type', trust.accounts[account.public]),
                ('newer version', changed(version=3)), ('not a 64-bit integer', changed(subs='1')),
                ('invalid subject', changed(pub={'allow': [None]})),
                ('invalid subject', changed(pub={'deny': ['a b']})),
                ('invalid time of day', changed(times=[None])),
                ('invalid cidr', changed(src=['127.0.0.1']))):
            node.refuses(reason, user, jwt=token)
        assert not token_lab.IS_OURS or user.seed not in node.read_log()
        node.accepts(user, jwt=good)


def test_only_an_oversized_token_is_an_authorization_violation():
    trust, user = Trust(), m.Key('U')
    token = m.user(user, trust.account(), tags=['x' * 5000])
    with trust.serving(resolver='MEMORY') as node:
        node.refuses('User JWT too large: CONNECT exceeds max_control_line', user, jwt=token)
        assert node.reload(node.text + 'max_control_line: 16KB')
        node.accepts(user, jwt=token)


def test_pinned_accounts_and_strict_signing_keys():
    trust, user, signer = Trust(strict_signing_key_usage=True), m.Key('U'), m.Key('A')
    pinned, other = (trust.account(signing_keys=[signer.public]) for _ in range(2))
    with trust.serving(f'resolver_pinned_accounts: [{pinned.public}]') as node:
        node.accepts(user, jwt=m.user(user, signer, pinned))
        node.refuses('pinned account', user, jwt=m.user(user, signer, other))
        node.refuses('User JWT issuer is not known', user, jwt=m.user(user, pinned))


def test_permissions_and_limits():
    trust, user = Trust(), m.Key('U')
    account = trust.account(name='shop', default_permissions={'pub': {'allow': ['usual']}},
                            limits={'payload': 100, 'subs': 3})
    with trust.serving() as node:
        def client(**claims):
            return node.accepts(user, jwt=m.user(user, account, **claims))

        usual, own = client(), client(pub={'allow': ['a.>'], 'deny': ['a.b']})
        expect(usual.may_publish('usual', 'a.a'), ['usual'])
        expect(own.may_publish('usual', 'a.a', 'a.b'), ['a.a'])
        expect(client(pub={'allow': ['a.>.b']}).may_publish('usual', 'a.a.b'), [])
        queued = client(sub={'allow': ['work team']})
        expect([len(queued.errors_of(f'SUB work {each}\r\n')) for each in ('team 1', 'x 2', '3')],
               [0, 1, 1])

        responder = client(resp={'max': 0, 'ttl': 0})
        responder.command('SUB a.a 1\r\n')
        own.publish('a.a', b'', 'answer')
        responder.take()
        expect(responder.may_publish('other', 'answer', 'answer'), ['answer'])

        for limits, subscriptions, payload in (({'subs': 1, 'payload': 10}, 1, 10), ({}, 3, 100),
                                               ({'subs': 9, 'payload': 999}, 3, 100)):
            limited = client(pub={'allow': ['>']}, **limits)
            expect(limited.errors_of(f'PUB x {payload}\r\n{"x" * payload}\r\n'), [])
            expect(limited.errors_of(''.join(f'SUB s {n}\r\n' for n in range(subscriptions + 1))),
                   ['maximum subscriptions exceeded'])
            expect(limited.info['max_payload'], payload)
            expect(limited.errors_of(f'PUB x {payload + 1}\r\n'), ['Maximum Payload Violation'])

        without_limits = node.connect(user, wait=False, jwt=m.user(user, account, scoped=True))
        expect(without_limits.ending(), 'maximum subscriptions exceeded')

        trust.push(node, account, default_permissions={'pub': {'allow': ['new']}})
        server.wait_for('the new default', lambda: usual.may_publish('usual', 'new') == ['new'])
        expect(own.may_publish('new', 'a.a'), ['a.a'])


def test_scopes_and_templates():
    trust, user = Trust(), m.Key('U')
    allowing, denying, tagged, unknown, limited, crossing = (m.Key('A') for _ in range(6))
    templates = ['n.{{name()}}', 's.{{subject()}}', 'an.{{ account-name() }}', 't.{{tag(team)}}',
                 'as.{{account-subject()}}', 'at.x{{account-tag(tier)}}y',
                 'two.{{tag(missing)}}.{{tag(team)}}', 'plain']
    account = trust.account(name='shop', tags=['tier:gold'], signing_keys=[
        scope(allowing, pub={'allow': templates}),
        scope(denying, pub={'deny': ['t.{{tag(team)}}']}),
        scope(tagged, pub={'allow': ['t.{{tag(team)}}']}),
        scope(unknown, pub={'allow': ['{{other()}}']}),
        scope(limited, bearer_token=True, subs=1),
        scope(crossing, pub={'allow': ['{{tag(a)}}.{{tag(b)}}.{{tag(c)}}']})])

    def scoped(signer, **claims):
        return m.user(user, signer, account, scoped=True, **claims)

    with trust.serving(resolver='MEMORY') as node:
        allowed = ['n.ann', f's.{user.public}', 'an.shop', 't.x', 't.y', f'as.{account.public}',
                   'at.xgoldy', 'plain']
        client = node.accepts(user, jwt=scoped(allowing, name='ann', tags=['team:x', 'team:y']))
        expect(client.may_publish(*allowed, 'n.bob', 't.z', 'two.x.x', 'two.x'), allowed)
        expect(node.accepts(user, jwt=scoped(tagged)).may_publish('t.x', 'other'), [])
        expect(node.accepts(user, jwt=scoped(denying, tags=['team:x'])).may_publish('t.x', 't.y'),
               ['t.y'])
        expect(node.accepts(jwt=scoped(limited)).errors_of('SUB a 1\r\nSUB a 2\r\n'),
               ['maximum subscriptions exceeded'])
        tags = [f'{name}:{n}' for name in 'abc' for n in range(16)]
        expect(node.accepts(user, jwt=scoped(crossing, tags=tags)).may_publish('15.0.7', '16.0.0'),
               ['15.0.7'])

        node.refuses('more than 4096 subjects', user, jwt=scoped(crossing, tags=tags + ['a:16']))
        node.refuses('a tag is missing', user, jwt=scoped(denying))
        node.refuses('unknown template operation', user, jwt=scoped(unknown))
        for claims in ({'subs': -1}, {'pub': {'allow': ['>']}}, {'bearer_token': True}):
            node.refuses('scoped users require no permissions', user, jwt=scoped(tagged, **claims))
        for name in ('*', '>', 'a.>'):
            if token_lab.IS_OURS:
                node.refuses('value has a wildcard', user, jwt=scoped(allowing, name=name))
            else:
                widened = node.accepts(user, jwt=scoped(allowing, name=name))
                assert widened.may_publish('n.a', 'n.a.b')


def test_logins_expire():
    trust, user = Trust(), m.Key('U')
    account, ending, extended = (trust.account() for _ in range(3))
    with trust.serving() as node:
        def in_expiring(key):
            def attempt(end):
                trust.push(node, key, top={'exp': end})
                return node.connect(user, jwt=m.user(user, key))
            return attempt

        def renewed(end):
            client = in_expiring(extended)(end)
            trust.push(node, extended)
            client.outcome = 'PONG' if time.time() < end else 'too late'
            return client

        staying, first_end = before_it_expires(renewed)
        cases = [
            ('User', before_it_expires(lambda end: node.connect(
                user, jwt=m.user(user, account, top={'exp': end})))),
            ('User', before_it_expires(lambda end: node.connect(
                user, jwt=m.user(user, account, top={'exp': end + 999}, **window(end - 99, end))))),
            ('Account', before_it_expires(in_expiring(ending))),
            ('User', before_it_expires(lambda end: node.connect(
                user, jwt=m.user(user, account, top={'exp': max(end, first_end + 1)}))))]
        for kind, (client, end) in cases:
            expect(client.ending(), f'{kind} Authentication Expired')
            assert time.time() >= end - 0.1
        expect(staying.errors_of('SUB $SYS.x 1\r\n'), [])
        assert staying.whoami()
        node.refuses('Account JWT', user, jwt=m.user(user, ending))
        expect(node.reason(cases[0][1][0]), 'Authentication Expired')


def test_updates_end_logins():
    trust, now = Trust(), int(time.time())
    ann, bob = m.Key('U'), m.Key('U')
    removed, changed, kept = (m.Key('A') for _ in range(3))
    keys = [removed.public, scope(changed), scope(kept)]
    account, deleted = trust.account(signing_keys=keys), trust.account()
    with trust.serving() as node:
        revoked = node.accepts(ann, jwt=m.user(ann, account, top={'iat': now}))
        newer = node.accepts(ann, jwt=m.user(ann, account, top={'iat': now + 1}))
        bearer = node.accepts(jwt=m.user(bob, account, bearer_token=True))
        signed = [node.accepts(bob, jwt=m.user(bob, each, account, scoped=each is not removed))
                  for each in (removed, changed, kept)]
        assert node.reload(node.text + 'ping_max: 3')

        trust.push(node, account, signing_keys=keys, revocations={ann.public: now})
        expect(revoked.ending(), 'User Authentication Revoked')
        expect(node.reason(revoked), 'Credentials Revoked')
        trust.push(node, account, signing_keys=keys, limits={'disallow_bearer': True})
        expect(bearer.ending(), REFUSED)
        assert all(each.whoami() for each in signed)
        trust.push(node, account, signing_keys=[scope(changed, subs=5), scope(kept)])
        expect([each.ending() for each in signed[:2]], ['', ''])
        assert signed[2].whoami() and newer.whoami()
        trust.push(node, account, signing_keys=keys, revocations={'*': now + 999})
        expect([each.ending() for each in (signed[2], newer)], ['User Authentication Revoked'] * 2)

        client = node.accepts(ann, jwt=m.user(ann, deleted))
        trust.ask(node, '$SYS.REQ.CLAIMS.DELETE',
                  m.generic(trust.key, trust.key, accounts=[deleted.public]))
        expect(client.ending(), 'Account Authentication Expired')


def test_sentinel_and_cookie():
    trust, guest, user, port = Trust(), m.Key('U'), m.Key('U'), server.free_port()
    account = trust.account()
    more = (f'default_sentinel: "{m.user(guest, account, bearer_token=True)}"\n'
            f'websocket {{listen: "127.0.0.1:{port}", no_tls: true, jwt_cookie: token\n'
            'same_origin: true}')
    with trust.serving(more, 'MEMORY') as node:
        expect(node.accepts().whoami()['user'], guest.public)
        expect(node.accepts(jwt='no token').whoami()['user'], guest.public)
        expect(node.accepts(user, jwt=m.user(user, account)).whoami()['user'], user.public)
        node.refuses('claim is expired', user, jwt=m.user(user, account, top={'exp': 1}))

        node.address, node.is_secure, node.is_ours = ('127.0.0.1', port), False, token_lab.IS_OURS
        for kind, answer in (('WEBSOCKET', b'PONG'), ('STANDARD', REFUSED.encode())):
            token = m.user(user, account, bearer_token=True, allowed_connection_types=[kind])
            browser = peer.Peer(node, {'Cookie': f'other=1; token={token}'})
            browser.send(b'CONNECT {"verbose":false}\r\nPING\r\n')
            assert answer in browser.read_through(answer)
            if kind == 'WEBSOCKET':
                expect(node.row(browser)['authorized_user'], user.public)


def test_shared_requests_and_connz_name_the_tokens():
    trust, user, signer = Trust(), m.Key('U'), m.Key('A')
    exporter = trust.account(exports=[{'subject': 'ask', 'type': 'service'}])
    importer = trust.account(name='shop', signing_keys=[signer.public], imports=[
        {'subject': 'ask', 'type': 'service', 'account': exporter.public, 'share': True}])
    with trust.serving(resolver='MEMORY') as node:
        responder = node.accepts(user, jwt=m.user(user, exporter))
        responder.command('SUB ask 1\r\n')

        def shared_by(token):
            client = node.accepts(user, jwt=token)
            client.publish('ask', b'')
            info = json.loads(responder.take().headers.split('Nats-Request-Info: ')[1])
            server.wait_for('the name', lambda: node.row(client).get('name_tag') == 'shop')
            return [info.get(key) for key in ('jwt', 'issuer_key', 'name_tag', 'tags')]

        token = m.user(user, signer, importer, name='ann', tags=['team:x', 'team:y'])
        expect(shared_by(token), [token, signer.public, 'ann', ['team:x', 'team:y']])
        token = m.user(user, importer, name='bob')
        expect(shared_by(token), [token, importer.public, 'bob', None])
        # The exporter could log in with a bearer token.
        shared = shared_by(m.user(user, importer, bearer_token=True))[0]
        assert shared is None or not token_lab.IS_OURS


def test_only_the_catalogue_logs_in_with_a_bearer_token():
    trust, user = Trust(), m.Key('U')
    with token_lab.file_for_control(m.user(user, trust.account(), bearer_token=True)) as path:
        with trust.serving(f'services {{catalogue: true, token_file: "{path}"}}', 'MEMORY') as node:
            server.wait_for('the catalogue', lambda: user.public in node.text_of('/connz?auth=1'))


def test_options_that_need_operator_mode():
    trust, user = Trust(), m.Key('U')
    operator = f'operator: "{m.operator(trust.key)}"\nresolver: MEMORY\n'
    callout = f'authorization {{auth_callout {{issuer: {trust.system.public}, auth_users: [a]}}}}'
    for text, error in (
            (f'default_sentinel: "{m.user(user, trust.system, bearer_token=True)}"',
             'default sentinel requires operators'),
            (operator + 'default_sentinel: token', 'default sentinel JWT not valid'),
            (operator + f'default_sentinel: "{m.user(user, trust.system)}"', 'must be a bearer'),
            (operator + callout, 'operators do not allow authorization callouts'),
            ('websocket {port: -1, no_tls: true, jwt_cookie: a}', 'authentication via cookie')):
        lab.path_of('refused.conf').write_text(text)
        ended = subprocess.run(
            [token_lab.binary(), '-a', '127.0.0.1', '-p', '-1', '-c', lab.path_of('refused.conf')],
            capture_output=True, text=True, timeout=server.PATIENCE, check=False)
        assert ended.returncode == 1 and error in ended.stderr, (error, ended.stderr)


def test_only_logins_that_need_a_slow_resolver_wait_for_it():
    trust, user = Trust(), m.Key('U')
    known, slow = trust.account(), trust.account()
    asked, released = threading.Event(), threading.Event()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            key = self.path.rsplit('/', 1)[1]
            if key == slow.public:
                asked.set()
                released.wait(server.PATIENCE)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(trust.accounts.get(key, '').encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler) as web:
        threading.Thread(target=web.serve_forever, daemon=True).start()
        with trust.serving(resolver=f'URL(http://127.0.0.1:{web.server_port}/a/)') as node:
            token, slow_token = (m.user(user, each, bearer_token=True) for each in (known, slow))
            # On a machine that pauses, the fetch may time out.
            server.retry_login(lambda: node.connect(jwt=token), 'Authorization Violation', most=3)
            waiting = [node.connect(wait=False, jwt=slow_token) for _ in range(20)]
            assert asked.wait(server.PATIENCE)
            node.accepts(jwt=token)
            released.set()
            # On a machine that pauses, the fetch may time out.
            if {each.finish() for each in waiting} != {'PONG'}:
                node.logs('timed out')
        web.shutdown()


if __name__ == '__main__':
    token_lab.run(globals())
