"""The token {literal}, and lists of rules that are long enough for an index."""

import json

from tests.auth.token_setups_test import log_in, operator_config, push
from tests.harness import WIREBIRD, Client, Server, expect, main, minting, on_both, wait_for
from tests.harness.minting import Key
from tests.links.edge import Edge
from tests.mqtt.brokers import Broker, accounts

INBOXES = '"_INBOX.{literal}", "_INBOX.{literal}.>"'
WARNING = '{literal} is plain text in'


def users(permissions: str) -> str:
    return ('authorization { timeout: 60 }\naccounts { A { users: [{user: a, password: a}, '
            f'{{user: u, password: u, permissions: {{{permissions}}}}}] }} }}')


def admitted(client: Client, *subjects: str) -> list[str]:
    return [each for each in subjects if not client.errors_of(f'SUB {each} x\r\nUNSUB x\r\n')]


def test_clients_of_one_login_get_only_their_own_replies() -> None:
    server = Server(config=users('publish: ask, subscribe: ["_INBOX.>"]'), workers=2)
    service = server.client('a').subscribe('ask')
    owner, other = server.client('u').subscribe('_INBOX.k.*'), server.client('u')
    other.subscribe('_INBOX.*.*')
    assert server.reload_with('"_INBOX.>"', INBOXES)
    assert other.wait(lambda: other.errors)
    expect(admitted(other, '_INBOX.>', '_INBOX.*', '_INBOX.*.1', '_INBOX.*.1 q', '*.k.1', '>',
                    '_INBOX.own', '_INBOX.own.>'), ['_INBOX.own', '_INBOX.own.>'])
    other.subscribe('_INBOX.{literal}.>')
    owner.publish('ask', reply='_INBOX.k.1')
    service.publish(service.take().reply, 'secret')
    expect((owner.take().body, other.flush().messages), ('secret', []))
    assert not server.has_logged(WARNING)


def test_mqtt_wildcards_and_stored_messages() -> None:
    server = Broker(more=accounts(f'permissions: {{subscribe: [{INBOXES}]}}'))
    source, device = server.device5(login='a'), server.device5(login='u')
    for wildcard in '_INBOX/#', '_INBOX/+', '_INBOX/+/1', '_INBOX/*/1', '$share/g/_INBOX/+/1':
        assert device.granted(wildcard, qos=1)[0] >= 0x80, wildcard
    source.publish('_INBOX/k/retained', 'x', 1, retain=True)
    device.subscribe('_INBOX/k/#', '$share/g/_INBOX/shared/+', qos=1)
    expect(device.take().topic, '_INBOX/k/retained')
    for qos in 0, 1:
        for topic in '_INBOX/k/1', '_INBOX/k', '_INBOX/shared/1':
            source.publish('_INBOX/other/1', 'x', qos)
            source.publish(topic, 'x', qos)
            expect(device.take().topic, topic)


def test_a_leaf_node_reads_the_token_as_plain_text() -> None:
    hub = Edge(WIREBIRD, 'hub', more=users(f'subscribe: [{INBOXES}]'))
    hub.wait_for_line(WARNING)
    reader = Edge(WIREBIRD, 'spoke', [hub.remote('u')]).client('a')
    reader.subscribe('_INBOX.k.1').subscribe('_INBOX.>')
    wait_for('the interest', lambda: '_INBOX.>' in hub.wanted())
    hub.client('a').send('PUB _INBOX.k.1 0\r\n\r\nPUB _INBOX.{literal}.1 0\r\n\r\n')
    expect(reader.take().subject, '_INBOX.{literal}.1')


def test_user_tokens_and_templates() -> None:
    operator, system, account, signer = Key('O'), Key('A'), Key('A'), Key('A')
    server = Server(config=operator_config(operator, system))
    scope = minting.scope(signer, sub={'allow': ['in.{{name()}}.{literal}']})
    push(log_in(server, system), minting.account(account, operator, signing_keys=[scope]))
    for name in 'ann', '{literal}':
        client = log_in(server, signer, account=account, name=name, scoped=True)
        expect(admitted(client, f'in.{name}.1', f'in.{name}.*', 'in.bob.1'), [f'in.{name}.1'])
    assert not server.has_logged(WARNING)
    expect(admitted(log_in(server, account, sub={'deny': ['{literal}']}), 'a', '{literal}'), ['a'])
    server.wait_for_line(WARNING)


@on_both
def test_long_lists(binary: str) -> None:
    def rules(*forms: str) -> str:
        return json.dumps([form.format(n) for form in forms for n in range(200)])
    deny = f'deny: {rules("d.{}.secret")}'
    server = Server(binary, config=users(
        f'publish: {{allow: {rules("d.{}.>")}, {deny}}}, '
        f'subscribe: {{allow: {rules("d.{}.>", "jobs q{}")}, {deny}}}'))
    client = server.client('u')
    expect(admitted(client, 'd.150.*', 'd.150.secret', 'd.200.a', 'jobs q150', 'jobs q200'),
           ['d.150.*', 'jobs q150'])
    expect([len(client.errors_of(f'PUB {each} 0\r\n\r\n'))
            for each in ('d.150.a', 'd.150.secret', 'd.200.a')], [0, 1, 1])
    client.subscribe('d.150.*')
    server.client('a').send('PUB d.150.secret 0\r\n\r\nPUB d.150.open 0\r\n\r\n')
    expect(client.take().subject, 'd.150.open')


if __name__ == '__main__':
    main(globals())
