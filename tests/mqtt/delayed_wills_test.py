"""A delayed will is published only while the login of its device is valid, also after a stop."""

import time

from tests.auth.token_lab import Trust
from tests.engine import engines
from tests.harness import certificates, expect, free_port, main, minting, settle, wait_for
from tests.harness.mqtt5 import Device5
from tests.mqtt.brokers import Broker, accounts
from tests.mqtt.logins_test import SECRET_HASH, STORAGE, bearer, operator_settings


def test_a_delayed_will_ends_with_its_token():
    trust, key = Trust(), minting.Key('U')
    account = trust.account(limits=STORAGE)
    server = Broker(more=operator_settings(trust), mqtt='js_api_timeout: "60s"')
    watcher = server.device('', 'x', bearer(account)).subscribe('will', qos=1)

    def leave(name, token):
        device = Device5(server.mqtt_port)
        code = device.login(name, token, session=3600,
                            will=('will', name, 1, False, {'delay': 3600}))
        device.close()
        return code == 0
    assert leave('revoked', bearer(account, key)) and leave('valid', bearer(account))
    connected = server.device('', 'x', bearer(account, key))
    trust.account(account, limits=STORAGE, revocations={key.public: 2 ** 32})
    server.client(jwt=bearer(trust.system)).request('$SYS.REQ.CLAIMS.UPDATE',
                                                    trust.accounts[account.public])
    connected.ending()
    for name in 'revoked', 'valid':
        server.device(name, 'x', bearer(account))
    expect(watcher.take().body, 'valid')
    wait_for('a login', lambda: leave(
        'expired', bearer(account, top={'exp': int(time.time()) + 2})))
    expect(watcher.take().body, 'expired')


def leave_will(server, name, *login, certificate=None, **more):
    device = Device5(server, server.mqtt_port, certificate and certificates.context(certificate))
    expect(device.login(name, *login, session=3600, will=('will', name, 1, False, {'delay': 3600}),
                        **more), 0)
    device.leave(4)


def published_wills(server, names, *login, **how):
    """A clean start ends the delay of a will."""
    def log_in(name):
        expect((device := server.dial(**how)).login(name, *login), 0)
        return device
    watcher = log_in('').subscribe('will', qos=1)
    for name in names:
        log_in(name).disconnect()
    watcher.publish('will', 'end', 1)
    return list(iter(lambda: watcher.take().body, 'end'))


def test_a_delayed_will_needs_the_token_of_a_reload():
    server = Broker(mqtt='js_api_timeout: "60s"')
    leave_will(server, 'open')
    assert server.reload_with('timeout: 60', 'timeout: 60, token: old')
    leave_will(server, 'old', 'old')
    assert server.reload_with('token: old', f'token: "{SECRET_HASH}"')
    leave_will(server, 'hashed', 'secret')
    assert server.reload_with('timeout: 60', 'timeout: 61')
    expect(published_wills(server, ['open', 'old', 'hashed'], 'secret'), ['hashed'])


def test_a_delayed_will_needs_its_user_after_a_reload():
    def users(**changed):
        known = {name: f'password: {name}' for name in names} | changed
        return ', '.join(f'{{user: {name}, {text}}}' for name, text in known.items() if text)
    names = ['kept', 'removed', 'changed', 'denied', 'restricted', 'moved']
    layout = ('accounts { A { jetstream: true, users: [%s] }, B { users: [%s] } }\n'
              'no_auth_user: kept')
    server = Broker(more=layout % (users(), ''), mqtt='js_api_timeout: "60s"')
    for name in names:
        leave_will(server, name, name)
    leave_will(server, 'guest')
    assert server.reload_with(layout % (users(), ''), layout % (users(
        removed='', moved='', changed='password: other',
        denied='password: denied, permissions: {publish: other}',
        restricted='password: restricted, allowed_connection_types: [STANDARD]'),
        '{user: moved, password: moved}'))
    expect(published_wills(server, [*names, 'guest']), ['kept', 'guest'])


def test_a_delayed_will_needs_its_certificate_after_a_reload():
    pins = [certificates.pin(name) for name in ('ann', 'bob')]
    for users, option, removed in (
            (r"""users: [{user: "ann@example.org"}, {user: 'CN=bob,OU=ops,O=Birds\, Inc.'}]""",
             'verify_and_map: true', '{user: "ann@example.org"}, '),
            ('', f'verify: true, pinned_certs: [{", ".join(pins)}]', pins[0] + ', ')):
        server = Broker(more=f'authorization {{ timeout: 60\n{users} }}',
                        mqtt='js_api_timeout: "60s"\n' + certificates.block(option))
        for name in 'ann', 'bob':
            leave_will(server, name, certificate=name)
        assert server.reload_with(removed, '')
        expect(published_wills(server, ['ann', 'bob'], tls=certificates.context('bob')), ['bob'])


def test_a_delayed_will_keeps_the_login_of_the_mqtt_block():
    server = Broker(more='authorization { timeout: 60, user: m, password: m }',
                    mqtt='js_api_timeout: "60s"\n'
                         f'authorization {{ token: "{SECRET_HASH}", timeout: 60 }}')
    leave_will(server, 'd', 'm', password='secret')
    assert server.reload_with('user: m', 'user: other')
    assert not server.reload_with(SECRET_HASH, 'other')
    expect(published_wills(server, ['d'], 'secret'), ['d'])


def start_cluster(settings, rules=''):
    """`settings` returns the top-level text of a node."""
    ports = [free_port() for _ in range(3)]
    routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
    return [Broker(more=f'cluster {{ name: c, listen: "127.0.0.1:{own}", routes: [{routes}]\n'
                   f'{rules} }}\n{settings()}', mqtt='stream_replicas: 3', name=f'n{own}',
                   wait='monitoring') for own in ports]


def start_nodes(rules=''):
    """Only the first of the three has had an MQTT client."""
    nodes = start_cluster(lambda: accounts('permissions: {publish: "s.*"}'), rules)
    engines.insist(nodes[0].client('a'), 'STREAM.CREATE.PROBE', name='PROBE', num_replicas=3)
    nodes[0].device_soon(user='a').disconnect()
    return nodes


def test_a_node_that_stays_waits_out_the_delay():
    first, second, third = start_nodes()
    watcher = third.client('a').subscribe('s.*')
    settle([watcher], [first.client('a')])
    devices = {
        name: first.device5(name, 'u' if name == 'denied' else 'a', session=3600, will=(
            's/' + name, name, 1, True, {'delay': 2 if name == 'due' else 3600}))
        for name in ('resumes', 'left', 'clean', 'denied', 'due')}
    devices['left'].leave(4)
    first.stop()
    expect(devices['resumes'].reason(), 0x8b)
    expect((watcher.take().body, watcher.flush().messages), ('due', []))
    for name in 'resumes', 'left':
        second.device_soon(name, 'a', clean=False)
    for each in second, third:
        assert each.reload_with('publish: "s.*"', 'publish: other')
    for name in 'denied', 'clean':
        second.device_soon(name, 'a')
    expect(watcher.take().body, 'clean')
    third.wait_for_retained('s/+', {'s/due': 'due', 's/clean': 'clean'}, user='a')
    expect(watcher.flush().messages, [])


def test_a_will_that_no_other_node_may_publish_does_not_wait():
    first, second, _ = start_nodes('permissions { export: {deny: s.local} }')
    for name in 'shared', 'local':
        first.device5(name, 'a', session=3600,
                      will=('s/' + name, name, 1, True, {'delay': 3600})).leave(4)
    first.stop()
    second.device_soon(user='a')
    second.wait_for_retained('s/+', {'s/local': 'local'}, user='a')
    second.device_soon('shared', 'a')
    second.wait_for_retained('s/+', {'s/local': 'local', 's/shared': 'shared'}, user='a')


def test_the_will_of_a_stopped_node_needs_its_token():
    trust, key = Trust(), minting.Key('U')
    first, *others = start_cluster(lambda: operator_settings(trust))

    def push(nodes, account):
        for each in nodes:
            each.client(jwt=bearer(trust.system)).request('$SYS.REQ.CLAIMS.UPDATE',
                                                          trust.accounts[account.public])
    push([first, *others], account := trust.account(limits=STORAGE))
    engines.insist(first.client(jwt=(token := bearer(account))), 'STREAM.CREATE.PROBE',
                   name='PROBE', num_replicas=3)
    first.device_soon('', 'x', token).disconnect()
    for name, own in ('revoked', bearer(account, key)), ('valid', token):
        first.device5(name, own, session=3600, will=(
            's/' + name, name, 1, True, {'delay': 3600, 'response': 'back'})).leave(4)
    first.stop()
    connected = [each.device_soon('', 'x', bearer(account, key)) for each in others]
    watcher = others[0].device5('', token).subscribe('s/+', qos=1)
    expect(watcher.flush().messages, [])
    push(others, trust.account(account, limits=STORAGE, revocations={key.public: 2 ** 32}))
    for each in connected:
        each.ending()
    for name in 'revoked', 'valid':
        others[0].device_soon(name, 'x', token)
    will = watcher.take()
    expect((will.body, will.retain, will.properties['response']), ('valid', False, 'back'))


if __name__ == '__main__':
    main(globals())
