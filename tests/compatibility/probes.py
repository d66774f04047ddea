"""Experiments that return what a server does, without judging it. Each takes the program first."""

import contextlib
import socket
import ssl
import subprocess

from tests.auth import token_setups_test as tokens
from tests.auth.lenient_options_test import jetstream, leaf_of, start_hub, start_spoke
from tests.auth.token_lab import Service
from tests.harness import (PATIENCE, Client, Connection, Server, certificates, cleanup, folder,
                           free_port, minting, newest)
from tests.harness.minting import Key
from tests.tls import ocsp_peers_test as ocsp
from tests.tls.authority import Authority


def start(binary, config='', *flags):
    return Server(binary, *flags, config=config + '\n', wait='ready')


def listener(name, port, fields=''):
    return f'{name} {{ listen: "127.0.0.1:{port}"\n{fields} }}\n'


def answer(connection, text):
    """Sends the text and a PING. Returns the first error, 'PONG' or 'closed'."""
    connection.send(text + 'PING\r\n')
    while connection.read_until(lambda: b'\r\n' in connection.received):
        line, connection.received = connection.received.split(b'\r\n', 1)
        if line.startswith((b'PONG', b'-ERR')):
            return line.decode().removeprefix('-ERR ').strip("'")
    return 'closed'


def is_valid(binary, config):
    path = folder() / 'server.conf'
    path.write_text(config + '\n')
    done = subprocess.run([binary, '-t', '-c', path], capture_output=True, timeout=PATIENCE)
    assert done.returncode in (0, 1), done
    return done.returncode == 0


def dialogue(binary, config, text):
    return answer(Connection(start(binary, config)).greeted(), text)


def verifies_without_an_authority(binary):
    return is_valid(binary, f'tls {{ {certificates.files("server")}, verify: true }}')


def grant_to_a_foreign_page(binary):
    answer = Server(binary).get('/varz', headers={'Origin': 'https://other.example'})
    return answer.headers.get('access-control-allow-origin')


def admits_a_client(binary, config):
    return dialogue(binary, config, 'CONNECT {}\r\n') == 'PONG'


def admits_a_direct_client(binary, config):
    """The client speaks first, because a server that expects a PROXY header sends no INFO."""
    return answer(Connection(start(binary, config)), 'CONNECT {}\r\n') == 'PONG'


def accepts_certificate(binary, *options):
    path, key, issuer = folder() / 'own.pem', folder() / 'own.key', certificates.pair('ca')
    certificates.openssl('req', '-x509', '-nodes', '-subj', '/CN=own', '-out', path, '-keyout', key,
                         '-CA', issuer[0], '-CAkey', issuer[1], '-newkey', *options)
    return is_valid(binary, f'tls {{ cert_file: "{path}", key_file: "{key}" }}')


def accepts_tls_option(binary, option):
    return is_valid(binary, certificates.block(option))


def verifies_despite_flags(binary):
    path, key = certificates.pair('server')
    server = start(binary, certificates.block('verify: true'), '--tls', '--tlscert', path,
                   '--tlskey', key)
    return 'tls_verify' in Connection(server).greeted().info


def greets_a_revoked_route(binary):
    ca, port = Authority(), free_port()
    # nats-server opens its cluster port after `Server is ready`, so this waits for /healthz.
    Server(binary, config=ocsp.UNCACHED + listener('cluster', port, ocsp.checking(ca.issue())))
    route = Connection(port)
    with contextlib.suppress(ssl.SSLError, ConnectionError):
        route.secured(ca.issue(status='revoked').context())
        return route.read_until(lambda: b'INFO' in route.received)
    return False


def codes_of_older_and_foreign_pushes(binary):
    operator, system, account = Key('O'), Key('A'), Key('A')
    admin = tokens.log_in(Server(binary, config=tokens.operator_config(operator, system)), system)
    tokens.push(admin, minting.account(account, operator))
    answers = [admin.request('$SYS.REQ.CLAIMS.UPDATE', token).json for token in (
        minting.account(account, operator, top={'iat': 1}), minting.account(Key('A'), Key('O')))]
    return [(each.get('data') or each['error'])['code'] for each in answers]


def unencrypted_callout(binary):
    issuer, xkey = Key('A'), Key('X')
    ends = tokens.start_callout(binary, issuer, f'auth_users: [auth], xkey: {xkey.public}')
    return tokens.outcome(*ends, issuer, issuer, xkey)


def restricted_callout(binary, claims):
    issuer = Key('A')
    server, subscriber = tokens.start_callout(binary, issuer)
    service, client = Service(subscriber, issuer), Client(server, 'x', wait=False)
    service.take()
    service.answer(jwt=service.user(top={'aud': '$G'}, **claims))
    return client.finish()


def needs_an_engine(binary):
    server = Server(binary, config=jetstream(binary, 'd'))
    return bool(server.child_named('wirebird-keeper'))


def anonymous_leaf(binary):
    hub = start_hub(binary, 'accounts { A { users: [{user: a, password: a}] } }\nno_auth_user: a')
    return answer(Connection(hub, hub.leaf_port).greeted(), 'CONNECT {"name":"spoke"}\r\n')


def spoke_compresses(binary, in_leaf):
    spoke = start_spoke(binary, start_hub(newest()), in_leaf=in_leaf)
    return leaf_of(spoke)['compression'].startswith('s2_')


def keeps_an_old_gateway(binary):
    peer = cleanup.enter_context(socket.create_server(('127.0.0.1', 0)))
    peer.settimeout(PATIENCE)
    start(binary, listener('gateway', free_port(), f'''name: new, authorization {{ timeout: 60 }}
        gateways: [{{name: old, url: "nats://127.0.0.1:{peer.getsockname()[1]}"}}]'''))
    return answer(Connection(peer.accept()[0]),
                  'INFO {"server_id":"X","version":"2.8.4","gateway":"old"}\r\n') == 'PONG'


def upgrades_with_cookie(binary, size):
    port = free_port()
    start(binary, listener('websocket', port, 'no_tls: true, handshake_timeout: "60s"'))
    browser = Connection(port)
    browser.send('GET / HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
                 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n'
                 f'Cookie: {"x" * size}\r\n\r\n')
    return browser.read_until(lambda: browser.received.startswith(b'HTTP/1.1 101'))


def delivered_headers(binary):
    client = start(binary).client().subscribe('a')
    client.publish('a', headers={'Nats-Request-Info': '{}', 'Other': '1'})
    return list(client.take().fields)


def deliveries_of_two_imports_after_unsub_1(binary):
    server = start(binary, '''authorization { timeout: 60 }\naccounts {
        A { users: [{user: a, password: a}], exports: [{stream: ">"}] }
        B { users: [{user: b, password: b}], imports: [
            {stream: {account: A, subject: x}}, {stream: {account: A, subject: y}}] } }''')
    subscriber = server.client('b')
    assert not subscriber.errors_of('SUB * 1\r\nUNSUB 1 1\r\n')
    assert not server.client('a').errors_of('PUB x 0\r\n\r\nPUB y 0\r\n\r\n')
    return len(subscriber.flush().messages)


def reloads_without_logins(binary):
    return Server(binary, config='authorization { token: t }').reload('debug: false\n')


def exit_code_of_a_mistyped_flag(binary):
    return subprocess.run([binary, '--prot', '1'], capture_output=True, timeout=PATIENCE).returncode
