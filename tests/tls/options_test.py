#!/usr/bin/env python3
"""Every option of TLS, played against nats-server and against wirebird. Each scenario must pass
with both, and what it returns must be equal."""

import contextlib
import json
import socket
import subprocess
import sys
import warnings

from tests import harness as server
from tests.harness import expect
from tests.tls import lab
from tests.tls.lab import Client, Server, about_tls, block, is_refused, terms

ORACLE_RUNS_MAX = 4


def beside(other):
    def make_test(scenario):
        def test():
            ours = scenario(lab.ours())
            # A busy nats-server may close before it has sent its last bytes, so it gets more runs.
            for _ in range(ORACLE_RUNS_MAX - 1):
                with contextlib.suppress(OSError, AssertionError, server.Failure):
                    if scenario(other()) == ours:
                        return
            expect(ours, scenario(other()))
        return test
    return make_test


def complaints(binary, texts):
    path, found = lab.path_of('checked.conf'), []
    for text in texts:
        path.write_text(text)
        ended = subprocess.run([binary, '-t', '-a', '127.0.0.1', '-c', path], capture_output=True,
                               check=False)
        error = ended.stderr.split(b': ', 1)[1].split(b'; hint: ')[0]  # nats-server gives no hints
        found.append((text, ended.returncode, error.strip()))
    return found


@beside(lab.oracle)
def test_complaints(binary):
    certificate, key = lab.pair('server')
    return complaints(binary, ['tls: true'] + ['tls {' + fields + '}' for fields in (
        lab.files('server'), 'cert_file: a', 'key_file: a', 'ca_file: 1',
        'cert_file: missing, key_file: missing', f'cert_file: "/dev/null", key_file: "{key}"',
        f'cert_file: "{certificate}", key_file: "/dev/null"',
        f'cert_file: "{certificate}", key_file: "{lab.pair("ca")[1]}"',
        lab.files('server') + ', ca_file: missing', lab.files('server') + ', ca_file: "/dev/null"',
        'verify: 1', 'verify_cert_and_check_known_urls: true', 'cipher_suites: []',
        'cipher_suites: [a]', 'cipher_suites: a', 'curve_preferences: [a]', 'timeout: true',
        'timeout: x', 'pinned_certs: a', 'pinned_certs: [a]', 'connection_rate_limit: a', 'a: 1')])


@beside(lab.newer_oracle)
def test_complaints_about_newer_options(binary):
    return complaints(binary, ['tls {' + fields + '}' for fields in (
        'first: 1', 'handshake_first: x', 'min_version: "x"', 'min_version: 1.2',
        lab.files('server') + ', certs: [{' + lab.files('server') + '}]')])


@beside(lab.oracle)
def test_tls_is_required(binary):
    with Server(binary, block(), '--ports_file_dir', lab.path_of('')) as one:
        clients = [one.client(terms(version=version)) for version in ('1.2', '1.3')]
        clients[0].command('SUB a 1\r\n')
        clients[1].command('PUB a 2\r\nhi\r\n')
        expect(clients[0].read_through(b'hi\r\n'), b'MSG a 1 2\r\nhi\r\n')
        with warnings.catch_warnings(action='ignore'):
            assert is_refused(one.client, terms(version='1.1', suites='ALL:@SECLEVEL=0'))
        assert is_refused(one.client, terms(version='1.2', suites='ECDHE-ECDSA-AES128-SHA'))
        plain, gone = Client(one).greeted(), Client(one).greeted()
        plain.send('CONNECT {}\r\nPING\r\n')
        gone.close()
        one.logs('TLS required for client connections')
        one.logs('TLS handshake error: tls: first record does not look like a TLS handshake')
        ports = server.wait_for('the ports file', lambda: ''.join(
            path.read_text() for path in lab.path_of('').glob(f'*_{one.child.pid}.ports')))
        expect(json.loads(ports)['nats'], [f'tls://127.0.0.1:{one.port}'])
        return (about_tls(plain.info), plain.rest(), one.reason(plain), one.reason(gone),
                about_tls(one.page('/varz')), [about_tls(one.row(each)) for each in clients])


@beside(lab.oracle)
def test_timeout(binary):
    with Server(binary, block('timeout: "200ms"')) as one:
        silent = Client(one).greeted()
        silent.rest()
        return one.reason(silent), about_tls(one.page('/varz'))


@beside(lab.oracle)
def test_time_to_log_in_begins_after_the_handshake(binary):
    with Server(binary, block() + 'authorization {token: a, timeout: 0.1}') as one:
        early = Client(one).greeted()
        for client in (Client(one).greeted(), early):  # the early one waits for the other's end
            client.secured().rest()
        return one.reason(early)


@beside(lab.oracle)
def test_verify(binary):
    with Server(binary, block('verify: true')) as one:
        for version in ('1.2', '1.3'):
            assert is_refused(one.client, terms(None, version))
            assert is_refused(one.client, terms('stranger', version))
            client = one.client(terms('bob', version))
        assert 'tls_peer_certs' not in one.text_of('/connz')
        return (about_tls(client.info), one.row(client)['tls_peer_certs'][0],
                about_tls(one.page('/varz')))


@beside(lab.oracle)
def test_flags(binary):
    certificate, key = lab.pair('renewed')
    with Server(binary, block(), '--tlscert', certificate, '--tlskey', key, '--tlsverify',
                '--tlscacert', lab.pair('other_ca')[0], pages=None) as one:
        expect(one.client(terms('stranger')).server_name(), 'renewed')
        assert is_refused(one.client, terms('ann'))
    with Server(binary, block(), '--tls=false', pages=None) as one:
        return about_tls(Client(one).greeted().logged_in().info)


def mapping(*users):
    return block('verify_and_map: true') + 'authorization {users: [\n' + ''.join(
        f"{{user: '{user}'}}\n" for user in users) + '{user: eve, password: secret}]}'


@beside(lab.oracle)
def test_verify_and_map(binary):
    names = ['CN=ann', 'spiffe://example/ann', 'ann.example.org', 'ann@example.org']
    with Server(binary, mapping()) as one:
        assert is_refused(one.client, terms('ann'), **{'user': 'eve', 'pass': 'secret'})
        for count, name in enumerate(names, 1):
            assert one.reload(mapping(*names[:count]))
            client = one.client(terms('ann'), user='eve')
            expect(one.row(client)['authorized_user'], name)
        assert one.reload(mapping(*names))
        client.command('')
        refusals = [is_refused(one.client, terms('ann'), **{'pass': 'needless'})]
        for name in (r'CN=bob,OU=ops,O=Birds\, Inc.', r'O=Birds\2C Inc., cn=bob, OU=ops', 'CN=bob',
                     r'CN=bob,OU=dev,O=Birds\, Inc.', 'bob'):
            assert one.reload(mapping(name))
            refusals.append(is_refused(one.client, terms('bob')))
        client.rest()
        assert one.reload(mapping().replace('eve', 'ann.example.org'))
        return refusals + [is_refused(one.client, terms('ann'), **{'pass': password})
                           for password in ('', 'secret')]


@beside(lab.oracle)
def test_allow_non_tls(binary):
    with Server(binary, block() + 'allow_non_tls: true') as one:
        secure, plain = one.client(), Client(one).greeted().logged_in()
        assert not one.reload(block())
        found = about_tls(plain.info), about_tls(one.row(plain)), about_tls(one.row(secure))
    with Server(binary, mapping('CN=ann') + '\nallow_non_tls: true', pages=None) as one:
        assert is_refused(Client(one).greeted().logged_in, user='CN=ann')
    with Server(binary, block('timeout: 0.1') + 'allow_non_tls: true, ping_interval: "50ms"\n'
                'ping_max: 10000', pages=None) as one:
        silent = Client(one).greeted()
        assert (silent.received or silent.socket.recv(6)).startswith(b'PING')
    return found


@beside(lab.oracle)
def test_pins_apply_to_new_and_to_connected_clients(binary):
    def pinning(*names):
        return block('verify: true', f'pinned_certs: [{",".join(map(lab.pin, names)).upper()}]')
    with Server(binary, pinning('ann', 'bob')) as one:
        ann, bob = one.client(terms('ann')), one.client(terms('bob'))
        assert is_refused(one.client, terms('server'))
        assert one.reload(pinning('ann'))
        ann.command('')
        assert is_refused(one.client, terms('bob'))
        if binary == lab.ours():  # nats-server 2.9.10 lets it stay
            expect(one.reason(bob), 'TLS Handshake Failure')


@beside(lab.oracle)
def test_suites_and_curves(binary):
    with Server(binary, block(
            'cipher_suites: [TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305, TLS_RSA_WITH_AES_256_CBC_SHA,'
            'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256]', 'curve_preferences: [CurveP384]',
            '' if binary == lab.oracle() else 'allow_insecure_cipher_suites: true',
            name='rsa')) as one:
        assert is_refused(one.client, terms(version='1.2', suites='AESGCM'))
        assert is_refused(one.client, terms(curve='prime256v1'))
        clients = [one.client(terms(version='1.2', suites=suites))
                   for suites in ('ALL', 'AES256-SHA', 'ECDHE-RSA-AES128-SHA256')] + [one.client()]
        for client in clients:
            assert len(client.command(f'SUB a 1\r\nPUB a 50000\r\n{"x" * 50000}\r\n')) > 50000
        return [about_tls(one.row(client)) for client in clients]


@beside(lab.oracle)
def test_connection_rate_limit(binary):
    def throttled():
        client = Client(one)
        if is_refused(client.greeted):
            return None  # a busy nats-server may lose its last bytes
        try:
            client.socket.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # the server has closed already
        return client.rest() and client
    with Server(binary, block('connection_rate_limit: 2')) as one:
        one.client()
        client = server.wait_for('a refusal', throttled)
        server.wait_for('the next second', lambda: not throttled())
        return client.received, one.reason(client)


@beside(lab.oracle)
def test_reload_turns_tls_on_and_replaces_certificates(binary):
    with Server(binary, 'max_connections: 100', pages=None) as one:
        clients = [Client(one).greeted().logged_in()]
        for name in ('server', 'renewed'):
            assert one.reload(block(name=name))
            clients.append(one.client())
        assert not one.reload(block('key_file: missing'))
        clients.append(one.client())
        one.logs('Reloaded: tls = enabled')
        for client in clients:
            client.command('')
        return [(client.server_name(), about_tls(client.info)) for client in clients[1:]]


@beside(lab.oracle)
def test_https_asks_for_no_certificate(binary):
    with Server(binary, block('verify: true'), pages='-ms') as one:
        one.logs('Starting https monitor on')
        page = one.page('/varz')
        expect((page['http_port'], page['https_port']), (0, one.http_port))
        assert one.reload(block('verify: true', name='renewed') + f'https_port: {one.http_port}')
        return Client(one, one.http_port).secured().server_name()


@beside(lab.newer_oracle)
def test_handshake_first(binary):
    found = []
    for form in ('true', '"1m"'):
        with Server(binary, block('handshake_first: ' + form)) as one:
            client = Client(one).secured().greeted().logged_in()
            plain = Client(one)
            plain.send('CONNECT {}\r\n')
            found += [about_tls(client.info), about_tls(one.row(client)), plain.rest()]
    for form in ('auto', '"100ms"'):
        with Server(binary, block('handshake_first: ' + form)) as one:
            client = one.client()
            found += [about_tls(client.info), about_tls(one.row(client))]
    return found


@beside(lab.newer_oracle)
def test_min_version_and_several_certificates(binary):
    several = f'certs: [{{{lab.files("renewed")}}}, {{{lab.files("elsewhere")}}}]'
    with Server(binary, block('min_version: "1.3"', several, name=None), pages=None) as one:
        assert is_refused(one.client, terms(version='1.2'))
        return [Client(one).greeted().secured(host=host).logged_in().server_name()
                for host in ('localhost', 'a.example.org', '127.0.0.1')]


def test_insecure_suites_can_be_forbidden():
    texts = [block('cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256]',
                   'allow_insecure_cipher_suites: ' + value) for value in ('true', 'false')]
    for binary in filter(None, (lab.ours(), lab.newest_oracle())):
        allowed, forbidden = complaints(binary, texts)
        expect((allowed[1], forbidden[1]), (0, 1))
        assert b"without 'allow_insecure_cipher_suites' option set" in forbidden[2], forbidden


def test_reload_opens_nothing_because_something_is_missing():
    pins = f'pinned_certs: [{lab.pin("ann")}]'
    with Server(lab.ours(), block('verify: true', pins), pages=None) as one:
        one.logs('TLS is required, with a certificate, 1 key pinned')
        for text in ('max_connections: 9', block(pins), block('verify: true'),
                     block('verify: true', pins).replace('ca_file', '# ca_file')):
            assert not one.reload(text), text
        assert one.reload(block('verify: false', 'pinned_certs: []'))
        one.client()
        assert one.reload(block('verify: true', 'verify_and_map: true'))
        assert not one.reload(block('verify: true'))


def test_flags_and_file_give_the_same_and_it_can_be_read_again():
    def effective(text, *flags):
        lab.path_of('effective.conf').write_text(text)
        return subprocess.run([lab.ours(), '-c', lab.path_of('effective.conf'), '--effective',
                               *flags], check=True, capture_output=True, text=True).stdout
    certificate, key = lab.pair('server')
    expect(effective('port: 1', '--tlscert', certificate, '--tlskey', key, '-ms', '2'),
           effective(f'port: 1, https_port: 2, tls {{{lab.files("server")}}}'))
    printed = effective(block('first: auto', 'cipher_suites: [TLS_AES_128_GCM_SHA256]')
                        + f'https: 2, cluster {{port: 3, {block("insecure: true")}}}')
    expect(effective(printed), printed)


def test_what_we_lack_is_refused_by_name():
    for name in ('cert_match', 'cert_store'):
        (_, code, text), = complaints(lab.ours(), [block(name + ': true')])
        assert code == 1 and f'{name} is not supported' in text.decode(), text


def test_a_refused_certificate_is_logged_with_its_subject():
    text = block('verify: true', f'pinned_certs: [{lab.pin("bob")}]')
    with Server(lab.ours(), text) as one:
        for name, reason in ('stranger', 'local issuer certificate'), ('ann', 'not pinned'):
            assert is_refused(one.client, terms(name))
            one.logs(f'{reason} (certificate subject: CN={name})')


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
