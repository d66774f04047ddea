"""Every kind of login, permissions, and what a reload does to them."""

import re

from tests.auth.token_lab import Service, Trust
from tests.harness import (Client, certificates, cleanup, expect, folder, main, minting, mqtt,
                           on_both, wait_for)
from tests.harness.mqtt import NOT_AUTHORIZED, REFUSED
from tests.mqtt.brokers import Broker, accounts, exchange, wait_until_offline

SECRET_HASH = '$2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'
STORAGE = {'disk_storage': 10 ** 8, 'mem_storage': 10 ** 7, 'streams': -1, 'consumer': -1}


def expect_refusal(server, user=None, password=None, **how):
    device = server.dial(**how)
    expect(device.login('', user, password), NOT_AUTHORIZED)
    expect(device.rest(), b'')


@on_both
def test_a_reload_replaces_the_token(binary):
    server = Broker(binary)
    anonymous = server.device(user='not needed')
    assert server.reload_with('timeout: 60', 'timeout: 60, token: old')
    anonymous.ending()
    old = server.device('', 'anybody', 'old')
    expect_refusal(server)
    assert server.reload_with('token: old', 'token: new')
    old.ending()
    expect_refusal(server, 'anybody', 'old')
    exchange(server.device('', 'anybody', 'new'), server.device('', 'x', 'new', web=True))


@on_both
def test_users_and_connection_types(binary):
    server = Broker(binary, f'''authorization {{ timeout: 60, users: [
        {{user: hashed, password: "{SECRET_HASH}"}}
        {{user: nats, password: nats, allowed_connection_types: [STANDARD, WEBSOCKET]}}
        {{user: tcp, password: tcp, allowed_connection_types: [MQTT]}}
        {{user: web, password: web, allowed_connection_types: [MQTT_WS]}}] }}''')
    for web in False, True:
        for user in None, 'hashed', 'nats', 'wirebird-supervisor', 'tcp' if web else 'web':
            expect_refusal(server, user, web=web)
    hashed, tcp = server.device('', 'hashed', 'secret'), server.device(user='tcp')
    assert server.reload_with('password: tcp', 'password: other')
    tcp.ending()
    exchange(hashed, server.device(user='web', web=True))


@on_both
def test_logins_of_the_block_replace_the_general_ones(binary):
    for own in 'user: m, password: m', 'token: m':
        server = Broker(binary, 'authorization { user: a, password: a, timeout: 60 }',
                        f'authentication {{ {own} }}',
                        websocket='no_tls: true, authorization { user: w, password: w }')
        for web in False, True:
            server.device(user='m', web=web)
            for user in None, 'a', 'w':
                expect_refusal(server, user, web=web)
    for own, account in ('no_auth_user: b', 'B'), ('', 'A'):
        server = Broker(binary, accounts() + 'no_auth_user: a', own)
        server.device('d')
        expect(server.connections('auth=1&mqtt_client=d')[0]['account'], account)
        expect_refusal(server, 'b', 'wrong')


def test_a_user_without_a_password_needs_the_option_or_must_be_the_default_user():
    users = 'authorization { timeout: 60, users: [{user: bare}, {user: guest}] }\n'
    server = Broker(more=users, mqtt='no_auth_user: guest')
    for password in None, '', 'any':
        assert server.dial().login('', 'bare', password) != 0, password
    exchange(server.device(), server.device('', 'guest', ''))
    Broker(more=users + 'allow_users_without_password: true').device('', 'bare', '')


def test_the_login_of_the_websocket_port_applies_where_mqtt_has_none():
    for own in f'user: w, password: "{SECRET_HASH}"', 'token: secret':
        server = Broker(websocket=f'no_tls: true, authorization {{ {own} }}')
        for user in None, 'w':
            expect_refusal(server, user, web=True)
        browser = server.device('', 'w', 'secret', web=True)
        assert server.reload_with('server_name', 'ping_max: 9, server_name')
        exchange(server.device(), browser)
        assert server.reload_with('timeout: 60', 'timeout: 60, user: a, password: a')
        server.device(user='a', web=True)


def test_a_default_user_does_not_bypass_the_login_of_the_websocket_port():
    users = accounts().replace('{user: b,', '{user: "ann@example.org"}, {user: b,')
    plain, guest = 'no_tls: true', 'no_tls: true, no_auth_user: b'
    for top, own, web, account in (
            ('', 'no_auth_user: a', plain, None), ('', '', guest, None),
            ('no_auth_user: a', '', plain, 'A'), ('no_auth_user: a', '', guest, 'B'),
            ('', 'no_auth_user: a', guest, 'A'),
            ('no_auth_user: a', '', certificates.block('verify_and_map: true'), 'B')):
        with cleanup:
            server = Broker(more=users + top, mqtt=own, websocket=web)
            server.tls[True] = server.tls[True] and certificates.context('ann')
            expect(server.dial(web=True).login('d'), 0 if account else NOT_AUTHORIZED)
            if account:
                expect(server.connections('auth=1&mqtt_client=d')[0]['account'], account)
            server.device(user='a', web=True)


@on_both
def test_certificates_are_users(binary):
    block = certificates.block('verify_and_map: true')
    server = Broker(binary, 'authorization { timeout: 60, users: [{user: "ann@example.org"}] }',
                    block, websocket=block)
    for web in False, True:
        expect(server.dial(web, tls=certificates.context('ann')).login(), 0)
        expect_refusal(server, 'ann@example.org', '', web=web, tls=certificates.context('bob'))
    for name in None, 'stranger':
        expect(server.dial(tls=certificates.context(name)).login(), None)
    expect(Client(server, user='ann@example.org').outcome, 'Authorization Violation')


@on_both
def test_pinned_certificates_and_allow_non_tls(binary):
    server = Broker(binary, 'allow_non_tls: true\n' + certificates.block(), certificates.block(
        'verify: true', f'pinned_certs: [{certificates.pin("ann")}]'))
    expect(server.dial(tls=certificates.context('ann')).login(), 0)
    assert server.dial(tls=certificates.context('bob')).login() != 0
    plain = server.dial(tls=None)
    if server.is_ours:  # the option has never opened this port
        plain.send(mqtt.connect_packet())
        assert not plain.rest().startswith(bytes([mqtt.CONNACK]))
    else:
        expect(plain.login(), 0)


def operator_settings(trust):
    preload = ', '.join(f'{key}: "{token}"' for key, token in trust.accounts.items())
    return (f'operator: "{trust.token}"\nresolver {{ type: full, dir: "{folder()}" }}\n'
            f'resolver_preload {{ {preload} }}\nauthorization {{ timeout: 60 }}\n')


def bearer(account, key=None, **claims):
    return minting.user(key or minting.Key('U'), account, bearer_token=True, **claims)


@on_both
def test_bearer_tokens_of_an_operator(binary):
    trust, key = Trust(), minting.Key('U')
    account, without_storage = trust.account(limits=STORAGE), trust.account()
    server = Broker(binary, operator_settings(trust), certificates.block())
    admin = server.client(jwt=bearer(trust.system))

    def push(which, **claims):
        token = trust.accounts[trust.account(which, limits=STORAGE, **claims).public]
        assert 'error' not in admin.request('$SYS.REQ.CLAIMS.UPDATE', token).json

    long_list = [f'secret.{number}' for number in range(600)]
    device = server.device('', 'x', bearer(account, key, sub={'deny': long_list}))
    other = server.device('', 'x', bearer(account), web=True)
    exchange(other, device)
    expect(device.granted('secret/1'), [REFUSED])
    for token in ('garbage', minting.user(key, account), bearer(account, top={'exp': 1000}),
                  bearer(account, allowed_connection_types=['STANDARD']),
                  bearer(account, src=['192.0.2.0/24'])):
        expect_refusal(server, 'x', token)
    assert server.dial().login('', 'x', bearer(without_storage)) != 0
    push(account, revocations={key.public: 2 ** 32})
    device.ending()
    push(late := minting.Key('A'))
    for each in other, server.device('', 'x', bearer(late)):
        exchange(each, each)


@on_both
def test_an_auth_callout_decides(binary):
    issuer = minting.Key('A')
    callout = f'auth_callout {{ issuer: {issuer.public}, account: B, auth_users: [b] }}'
    server = Broker(binary, accounts().replace('timeout: 60', 'timeout: 60, ' + callout))
    service = Service(server.client('b'), issuer)

    def ask(name, web=False):
        device = server.dial(web)
        device.send(mqtt.connect_packet(name, 'who', 'word') + mqtt.publish_packet('early', name))
        request = service.take()
        expect([request['client_info'][key] for key in ('type', 'mqtt_id')], ['mqtt', name])
        expect([request['connect_opts'][key] for key in ('user', 'pass')], ['who', 'word'])
        return device

    def admit(device):
        service.answer(jwt=service.user(top={'aud': 'A'}, sub={'deny': ['secret']}))
        expect(device.connack(), 0)
        return device

    first = admit(ask('first'))
    expect(first.granted('early', 'secret'), [0, REFUSED])
    refused = ask('first')
    service.answer(error='no')
    expect(refused.connack(), NOT_AUTHORIZED)
    ask('impatient').close()
    service.answer(error='too late')
    second = admit(ask('second', web=True))
    expect(first.take().body, 'second')
    exchange(first, second)


@on_both
def test_a_callout_of_an_operator_with_a_default_sentinel(binary):
    trust, key = Trust(), minting.Key('U')
    target = trust.account(limits=STORAGE)
    gate = trust.account(authorization={'auth_users': [key.public],
                                        'allowed_accounts': [target.public]})
    server = Broker(binary, operator_settings(trust) + f'default_sentinel: "{bearer(gate)}"')
    service = Service(server.client(key=key, jwt=minting.user(key, gate)), gate)
    for login in (), ('x', bearer(gate)):
        device = server.dial()
        device.send(mqtt.connect_packet('', *login))
        service.take()
        service.answer(jwt=service.user(target))
        expect(device.connack(), 0)
        exchange(device, device)


@on_both
def test_permissions_hold_for_live_stored_and_retained_messages(binary):
    server = Broker(binary, accounts('''permissions { publish: "t.mine"
        subscribe: { allow: ["t.>", "t"], deny: "t.secret" } }'''))
    admin = server.device(user='a').publish('t/secret', 'x', 1, True)
    server.wait_for_retained('#', {'t/secret': 'x'}, user='a')
    device = server.device('d', 'u', clean=False, will=('t/will', 'denied', 1, True))
    expect(device.granted('other', 't/secret', '#', 't/#', qos=2), 3 * [REFUSED] + [2])
    for qos in range(3):
        admin.publish('t/secret', 'x', qos)
        device.publish('t/other', 'denied', qos, True).publish('t/secret', '', qos, True)
        expect(device.publish('t/mine', 'x', qos).take()[:3], ('t/mine', 'x', qos))
    device.finish_exchanges().close()
    wait_until_offline(server.client('a'), 'd')
    admin.publish('t/secret', 'x', 1).publish('t/open', 'x', 1)
    expect(server.device('d', 'u', clean=False).take().topic, 't/open')
    server.wait_for_retained('#', {'t/secret': 'x'}, user='a')


@on_both
def test_a_reload_hides_retained_messages_that_are_no_longer_permitted(binary):
    server = Broker(binary, accounts('permissions { publish: ["kept", "gone"] }'))
    server.device(user='u').publish('kept', 'x', 1, True).publish('gone', 'x', 1, True)
    server.wait_for_retained('#', {'kept': 'x', 'gone': 'x'}, user='a')
    assert server.reload_with(', "gone"', '')
    server.wait_for_retained('#', {'kept': 'x'}, user='a')


def test_a_stored_subscription_needs_the_permission_of_its_present_user():
    server = Broker(more=accounts('permissions { subscribe: ["open", "revoked"] }'))
    admin, client = server.device(user='a'), server.client('a')
    server.device('d', 'a', clean=False).subscribe('secret', 'open', 'revoked', qos=1).disconnect()
    wait_until_offline(client, 'd')
    admin.publish('secret', 'x', 1)
    device = server.device('d', 'u', clean=False).flush()
    assert server.reload_with(', "revoked"', '')
    for qos in 1, 0, 1:
        for topic in 'secret', 'revoked', 'open':
            admin.publish(topic, 'x', qos)
        expect(device.take().topic, 'open')


def test_mqtt_passwords_appear_nowhere():
    server = Broker(more=accounts().replace('password: u', 'password: hush1'), flags=['-DV'])
    system = server.client('sys').subscribe('$SYS.ACCOUNT.*.*').subscribe('$SYS.SERVER.*.CLIENT.>')
    server.device('open', 'u', 'hush1')
    expect_refusal(server, 'u', 'hush2')
    server.device('closed', 'u', 'hush1').disconnect()
    assert system.wait(lambda: any(
        each.subject == '$SYS.ACCOUNT.A.DISCONNECT' for each in system.messages))
    wait_for('both ends', lambda: len(server.connections('state=closed')) >= 2)
    for text in (server.text_of('/connz?auth=1&state=any'), server.text_of('/varz'),
                 str(system.messages), server.read_log()):
        assert 'hush' not in text, text


@on_both
def test_a_denied_will_is_logged(binary):
    server = Broker(binary, accounts('permissions { publish: open }'))
    server.device('d', 'u', will=('secret', 'x')).close()
    wait_for('its line', lambda: re.search('"d".*Publish Violation.*"secret"', server.read_log()))


def test_deny_rules_hold_for_stored_topics_that_look_like_wildcards():
    server = Broker(more=accounts('permissions { subscribe: { deny: "t.secret.*" } }'))
    device = server.device(user='u').subscribe('t/#', qos=1)
    server.device(user='a').publish('t/secret/>', 'x', 1).publish('t/open', 'x', 1)
    expect(device.take().topic, 't/open')


@on_both
def test_denied_delivery_subjects_refuse_qos_1_and_2(binary):
    server = Broker(binary, accounts('permissions { subscribe { deny: "$MQTT.sub.>" } }'))
    device = server.device(user='u')
    expect([device.granted(f't{qos}', qos=qos)[0] for qos in range(3)], [0, REFUSED, REFUSED])
    expect(device.publish('t0', 'x', 1).take()[:3], ('t0', 'x', 0))


def test_denied_delivery_subjects_suspend_existing_subscriptions():
    server = Broker(more=accounts('permissions { subscribe { deny: "$MQTT.>" } }'),
                    mqtt='ack_wait: "200ms"')
    client = server.client('a')
    device = server.device('d', 'u', clean=False).subscribe('t', qos=1).subscribe('zero')
    assert server.reload_with('$MQTT.>', '$MQTT.sub.*')
    expect(device.publish('t', 'kept', 1).granted('zero', qos=1), [REFUSED])
    wait_until_offline(client, 'd')
    expect(device.publish('zero', 'x', 1).take().topic, 'zero')
    device.disconnect()
    device = server.device('d', 'u', clean=False)
    expect(device.publish('t').publish('zero').take().topic, 'zero')
    device.disconnect()
    expect(server.device('d', 'a', clean=False).take().body, 'kept')


if __name__ == '__main__':
    main(globals())
