"""`proxies` and `proxy_required`, beside nats-server."""

import json

from tests.harness import (WIREBIRD, Connection, Server, expect, free_port, main, minting, on_both,
                           wait_for)
from tests.harness.nodes import SYSTEM, operator_of
from tests.links.pairs import jetstream

ANN = {'user': 'ann', 'pass': 'ann'}
REQUIRED = 'proxy_required: true'
USER = 'user: ann, password: ann'


def trusting(*keys):
    return f'proxies {{ trusted: [{", ".join(f"{{key: {each.public}}}" for each in keys)}] }}\n'


def connect(to, proxy, login):
    peer = Connection(to).greeted()
    signed = {'proxy_sig': proxy.sign(peer.info['nonce'])} if proxy else {}
    peer.send(f'CONNECT {json.dumps({"verbose": False} | login | signed)}\r\n')
    return peer


def is_admitted(peer):
    peer.send('PING\r\n')
    while (line := peer.line()) != 'PONG':
        if line.startswith('-ERR'):
            expect(line, "-ERR 'Authorization Violation'")
            return False
    return True


def wait_for_listing(server, target, field, wanted):
    """`wanted`: the value of the field for each name."""
    def listed():
        rows = server.json_of(target)['leafs' if target == '/leafz' else 'connections']
        return {each.get('name'): each.get(field) for each in rows}
    wait_for(f'{wanted} in {target}', lambda: wanted.items() <= listed().items())


def check_logins(binary, config, login, port=None):
    first, second, unknown = (minting.Key(role) for role in 'UAU')
    with Server(binary, config=trusting(first, second) + config, workers=2) as server:
        peers = []
        for number, proxy in enumerate((first, second, unknown, None)):
            peers.append(connect(port or server, proxy, login | {'name': f'n{number}'}))
            expect(is_admitted(peers[-1]), number < 2)
        expect(server.json_of('/varz')['proxies']['trusted'][0], {'key': first.public})
        wait_for_listing(server, '/leafz' if port else '/connz', 'proxy',
                         {'n0': {'key': first.public}, 'n1': {'key': second.public}})
        assert server.reload(trusting(second) + config)
        assert b'Authorization Violation' in peers[0].rest()
        if not port:
            closed = '/connz?state=closed'
            wait_for_listing(server, closed, 'proxy', {'n0': {'key': first.public}, 'n2': None})
            wait_for_listing(server, closed, 'reason', {
                'n0': 'Proxy Not Trusted', 'n2': 'Proxy Not Trusted', 'n3': 'Proxy Required'})
        if server.is_ours:  # nats-server closes the clients of a single user at every reload
            assert is_admitted(peers[1])


@on_both
def test_each_kind_of_login(binary):
    for fields, login in ((f'users: [{{ {USER}, {REQUIRED} }}]', ANN), (f'{USER}, {REQUIRED}', ANN),
                          (f'token: word, {REQUIRED}', {'auth_token': 'word'})):
        check_logins(binary, f'authorization {{ timeout: 60, {fields} }}', login)
    port = free_port()
    check_logins(binary, f'''leafnodes {{ listen: "127.0.0.1:{port}", compression: off
        authorization {{ timeout: 60, {USER}, {REQUIRED} }} }}''', ANN, port)
    operator, account, user = (minting.Key(role) for role in 'OAU')
    check_logins(binary, f'''operator: "{minting.operator(operator)}", resolver: MEMORY
        resolver_preload {{ {account.public}: "{minting.account(account, operator)}" }}
        authorization {{ timeout: 60 }}''',
                 {'jwt': minting.user(user, account, bearer_token=True, proxy_required=True)})


@on_both
def test_a_reload_requires_a_proxy(binary):
    proxy = minting.Key('U')
    for fields in f'{USER} #more\n', f'users: [{{ {USER} #more\n}}]':
        if binary != WIREBIRD and not fields.startswith('users'):
            continue  # nats-server cannot reload the field of the block
        config = trusting(proxy) + f'authorization {{ timeout: 60, {fields} }}'
        server = Server(binary, config=config, workers=1)
        direct, proxied = connect(server, None, ANN), connect(server, proxy, ANN)
        assert is_admitted(direct) and is_admitted(proxied)
        assert not is_admitted(connect(server, minting.Key('U'), ANN))
        assert not is_admitted(connect(server, proxy, ANN | {'pass': 'wrong'}))
        assert server.reload_with('#more', '\n' + REQUIRED)
        assert b'Authorization Violation' in direct.rest() and is_admitted(proxied)


@on_both
def test_a_signature_that_is_no_string_closes_the_connection(binary):
    peer = Connection(Server(binary, workers=1)).greeted()
    peer.send('CONNECT {"proxy_sig":1}\r\n')
    assert b'+OK' not in peer.rest()


@on_both
def test_a_refusal_is_an_event_with_its_reason(binary):
    server = Server(binary, workers=1, config=trusting(minting.Key('U')) + f'''system_account: SYS
        authorization {{ timeout: 60 }}
        accounts {{ {SYSTEM}, A {{ users: [{{ {USER}, {REQUIRED} }}] }} }}''')
    events = operator_of(server).subscribe('$SYS.SERVER.*.CLIENT.AUTH.ERR')
    for proxy, reason in (None, 'Proxy Required'), (minting.Key('U'), 'Proxy Not Trusted'):
        assert not is_admitted(connect(server, proxy, ANN))
        event = events.take(lambda each: each.subject.endswith('.AUTH.ERR'))
        expect(json.loads(event.body)['reason'], reason)


def test_a_callout_does_not_avoid_the_requirement():
    proxy = minting.Key('U')
    server = Server(workers=1, config=trusting(proxy) + f'''authorization {{ timeout: 60, {REQUIRED}
        users: [{{user: service, password: service}}, {{ {USER} }}]
        auth_callout {{ issuer: {minting.Key('A').public}, auth_users: [service] }} }}''')
    service = server.client('service').subscribe('$SYS.REQ.USER.AUTH')
    for login in ANN, ANN | {'pass': 'wrong'}, {'user': 'other'}, {'user': 'service', 'nkey': 'x'}:
        assert not is_admitted(connect(server, None, login))
    expect(service.flush().messages, [])
    connect(server, proxy, ANN)
    service.take()


def test_mqtt_does_not_avoid_the_requirement():
    for fields, code in ((USER, 0), (f'{USER}, {REQUIRED}', 5), (f'token: ann, {REQUIRED}', 5)):
        port = free_port()
        Server(workers=1, config=jetstream() + f'''server_name: a
            mqtt {{ listen: "127.0.0.1:{port}" }}, authorization {{ timeout: 60, {fields} }}''')
        client = Connection(port)
        client.send(b'\x10\x17\0\4MQTT\4\xc2\0\0\0\1a\0\3ann\0\3ann')
        client.read_through(bytes([0x20, 2, 0, code]))


if __name__ == '__main__':
    main(globals())
