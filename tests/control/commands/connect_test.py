#!/usr/bin/env python3
"""How the commands connect: TLS, logins, contexts, several servers and reconnects."""

import contextlib
import json
import select
import socket
import socketserver
import ssl
import subprocess
import tarfile
import threading

from tests import harness as server
from tests.control.commands.invoking import (FAILED, NO_RESPONDERS, TIMEOUT, USAGE, file_with,
                                             finish, run, single, start, url_of)
from tests.harness import minting, nodes
from tests.tls import lab

USER = 'authorization { user: ann, password: "se,same" }\n'


def ca():
    return '--tlsca', lab.pair('ca')[0]


def pub(*words, **how):
    return run('pub', 'a', 'text', *words, **how)


def has_subscription(node, subject):
    listed = node.get('/subsz?subs=1&test=' + subject).json.get('subscriptions_list', [])
    return any(each['subject'] == subject for each in listed)


def wait_for_subscription(node, subject):
    server.wait_for(subject, lambda: has_subscription(node, subject))


def test_tls_verifies_the_server_and_shows_a_certificate():
    certificate, key = lab.pair('bob')
    for binary in nodes.BINARY, nodes.OLDEST:
        node = single(lab.block('verify: true'), binary)
        words = '-s', url_of(node), *ca(), '--tlscert', certificate, '--tlskey', key
        start('reply', 'echo', *words)
        wait_for_subscription(node, 'echo')
        with open(file_with('large', 'x' * 900_000), encoding='ascii') as large:
            assert run('request', 'echo', *words, stdin=large) == 'x' * 900_000 + '\n'
        pub('-s', f'tls://localhost:{node.port}',
            env={'NATS_CA': ca()[1], 'NATS_CERT': certificate, 'NATS_KEY': key})
        assert '--tlsca names the authority' in pub('-s', url_of(node), code=FAILED)
        pub('-s', url_of(node), *ca(), code=FAILED)
    wrong_key = '--tlscert', certificate, '--tlskey', lab.pair('ann')[1]
    assert 'cannot use the key' in pub('-s', url_of(node), *ca(), *wrong_key, code=FAILED)
    assert 'holds no CERTIFICATE' in pub('-s', url_of(node), '--tlsca', key, code=FAILED)
    assert '--tlscert' in pub('-s', url_of(node), '--tlskey', key, code=USAGE)


def test_tls_checks_the_name_and_never_falls_back_to_clear_text():
    node = single(lab.block(name='elsewhere'))
    assert 'hostname mismatch' in pub('-s', f'localhost:{node.port}', *ca(), code=FAILED)
    assert 'IP address mismatch' in pub('-s', url_of(node), *ca(), code=FAILED)
    with socket.create_server(('127.0.0.1', 0)) as listener:
        listener.settimeout(server.PATIENCE)
        url = f'tls://u:sesame@127.0.0.1:{listener.getsockname()[1]}'
        child = start('pub', 'a', 'b', '-s', url)
        with listener.accept()[0] as peer:
            peer.settimeout(server.PATIENCE)
            peer.sendall(b'INFO {}\r\n')
            assert peer.recv(4096) == b''
        assert 'does not offer TLS' in finish(child, FAILED)[1]


def test_a_wrong_port_is_pointed_out():
    node = single('')
    assert 'is not HTTP' in run('top', '--json', '--count', '1', '-s', url_of(node), code=FAILED)
    pages = f'127.0.0.1:{node.http_port}'
    for each in node, single('', nodes.OLDEST):
        assert 'speaks HTTP, not NATS' in pub('-s', f'127.0.0.1:{each.http_port}', code=FAILED)
    pub('-s', f'{pages},{url_of(node)}')
    assert 'write http://' in run('top', '--count', '1', '-s', 'https://' + pages, code=FAILED)
    with socket.create_server(('127.0.0.1', 0)) as silent:
        place = f'127.0.0.1:{silent.getsockname()[1]}'
        assert 'may not be its client port' in pub('-s', place, code=TIMEOUT)


@contextlib.contextmanager
def port_that_answers(answer):
    """A server that waits for its client, sends `answer` and closes the connection."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(ConnectionError):
                self.request.recv(4096)
                self.request.sendall(answer)

    with socketserver.ThreadingTCPServer(('127.0.0.1', 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever).start()
        try:
            yield f'127.0.0.1:{listener.server_address[1]}'
        finally:
            listener.shutdown()


def test_a_port_that_waits_for_its_client_is_pointed_out():
    with port_that_answers(b'+PONG\r\n') as place:
        assert f'{place} does not speak NATS;' in pub('-s', place, code=FAILED)
    with port_that_answers(b'') as place:
        child = start('pub', 'a', 'b', '-s', place)
        assert f'warning: {place} does not speak NATS, unless' in child.stderr.readline()
        child.kill()
    port = server.free_port()
    single(f'jetstream {{ store_dir: "{lab.path_of("store")}" }}\n'
           f'mqtt {{ listen: "127.0.0.1:{port}" }}', server.programs.newest())
    assert 'speaks MQTT, not NATS' in pub('-s', f'127.0.0.1:{port}', code=FAILED)
    for binary in nodes.BINARY, nodes.OLDEST:
        port = server.free_port()
        options = f'listen: "127.0.0.1:{port}", handshake_timeout: 60\n{lab.block()}'
        single(f'websocket {{ {options} }}', binary)
        assert 'speaks HTTPS, not NATS' in pub('-s', f'127.0.0.1:{port}', code=FAILED)


def test_a_slow_tls_first_server_is_not_taken_for_another_protocol():
    certificate, key = lab.pair('bob')
    for binary in nodes.BINARY, server.programs.newest():
        node = single(lab.block('handshake_first: "2s", verify: true'), binary)
        pub('-s', url_of(node), *ca(), '--tlscert', certificate, '--tlskey', key)
        node = single(lab.block('handshake_first: "2s"') + 'max_connections: 1', binary)
        pub('-s', url_of(node), *ca())


def test_a_slow_balancer_at_its_connection_limit_is_not_taken_for_another_protocol():
    node = single('')
    for limit in 1, 2:
        with socket.create_server(('127.0.0.1', 0)) as listener:
            configuration = file_with(f'limit-{limit}.cfg', f'''
                global
                  nbthread 1
                  maxconn 16
                listen nats
                  bind fd@{listener.fileno()}
                  stick-table type ip size 1 store conn_cur
                  tcp-request connection track-sc0 src
                  tcp-request connection reject if {{ sc0_conn_cur gt {limit} }}
                  tcp-request inspect-delay 1500ms
                  tcp-request content accept if WAIT_END
                  server node {url_of(node)}\n''')
            with subprocess.Popen(['/usr/sbin/haproxy', '-q', '-db', '-f', configuration],
                                  pass_fds=[listener.fileno()]) as balancer:
                try:
                    pub('-s', f'127.0.0.1:{listener.getsockname()[1]}')
                finally:
                    balancer.kill()


def test_the_probes_do_not_cost_a_command_its_place_in_a_rate_limit():
    for binary in nodes.BINARY, server.programs.newest():
        node = single(lab.block('handshake_first: "700ms", connection_rate_limit: 1'), binary)
        pub('-s', url_of(node), *ca())


def test_a_port_that_ends_without_its_tls_handshake_suggests_the_option():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*lab.pair('bob'))
    with socket.create_server(('127.0.0.1', 0)) as listener:
        listener.settimeout(server.PATIENCE)
        url = f'u:sesame@127.0.0.1:{listener.getsockname()[1]}'
        child = start('pub', 'a', 'b', '-s', url)
        with listener.accept()[0]:
            listener.accept()[0].close()
            with context.wrap_socket(listener.accept()[0], server_side=True) as probe:
                probe.settimeout(server.PATIENCE)
                probe.sendall(b'INFO {}\r\n')
                # The certificate was not verified, so the login must not arrive here.
                assert probe.makefile('rb').read() == b'PING\r\n\r\n'
        assert 'may need --tlsfirst' in finish(child, FAILED)[1]


def test_the_handshake_can_come_first_or_be_optional():
    # This server is silent for long enough to be asked what it speaks.
    pub('-s', url_of(single(lab.block('handshake_first: "1s"'))), *ca())
    pub('-s', url_of(single(lab.block('handshake_first: true'))), *ca(), '--tlsfirst')
    node = single(lab.block() + 'allow_non_tls: true')
    start('sub', 'secure', '-s', url_of(node), *ca(), '--connection-name', 'mine')
    wait_for_subscription(node, 'secure')
    row, = server.wait_for('the client', lambda: node.get('/connz').json['connections'])
    assert (row['name'], row['tls_version']) == ('mine', '1.3'), row


def test_users_and_tokens_come_from_options_and_variables():
    url = url_of(single(USER))
    pub('-s', url, '--user', 'ann', '--password', 'se,same')
    pub('-s', url, '--user', 'ann', env={'NATS_PASSWORD': 'se,same'})
    pub(env={'NATS_URL': url, 'NATS_USER': 'ann', 'NATS_PASSWORD': 'se,same'})
    pub('-s', 'nats://ann:se%2Csame@' + url, env={'NATS_USER': 'bob', 'NATS_PASSWORD': 'other'})
    assert 'Authorization Violation' in pub('-s', url, '--user', 'ann', code=FAILED)
    url = url_of(single('authorization { token: sesame }'))
    pub('-s', url, '--token', 'sesame', env={'NATS_USER': 'ann', 'NATS_PASSWORD': 'other'})
    pub('-s', url, '--user', 'sesame')
    pub('-s', url, env={'NATS_TOKEN': 'sesame'})


def test_nkeys_and_credentials_files():
    operator, account, user = (minting.Key(role) for role in 'OAU')
    for binary in nodes.OLDEST, nodes.BINARY:
        url = url_of(single(f'authorization {{ users: [{{nkey: {user.public}}}] }}', binary))
        pub('-s', url, '--nkey', file_with('user.nk', f'{user.seed}\n{user.public}\n'))
    pub('-s', url, env={'NATS_NKEY': file_with('user.nk', f'\ufeff{user.seed}\r\n')})
    error = pub('-s', url, '--nkey', file_with('account.nk', account.seed), code=FAILED)
    assert 'no valid seed of a user' in error and account.seed not in error

    url = url_of(single(f'''operator: {minting.operator(operator)}
        resolver: MEMORY
        resolver_preload: {{ {account.public}: {minting.account(account, operator)} }}''',
                        nodes.OLDEST))
    text = minting.creds(minting.user(user, account), user)
    pub('-s', url, '--creds', file_with('user.creds', text))
    pub('-s', url, env={'NATS_CREDS': file_with('user.creds', text.replace('\n', '\r\n'))})
    other = minting.Key('U')
    error = pub('-s', url, '--creds', file_with('mixed.creds', text.replace(user.seed, other.seed)),
                code=FAILED)
    assert 'mixed.creds: the seed does not belong' in error and other.seed not in error
    assert 'cannot read' in pub('-s', url, '--creds', lab.path_of('missing'), code=FAILED)
    pub('-s', url, '--creds', 'a', '--nkey', 'b', code=USAGE)


def test_contexts_rank_below_options_and_variables():
    secure, plain = single(USER + lab.block()), single()
    home = {'HOME': str(lab.path_of('home'))}
    with open(ca()[1], encoding='ascii') as authority:
        file_with('home/ca.pem', authority.read())
    context = {'description': '', 'url': 'nats://' + url_of(secure), 'user': 'ann',
               'password': 'se,same', 'ca': '~/ca.pem', 'nsc': '', 'tls_first': False}
    file_with('home/.config/nats/context/prod.json', json.dumps(context))
    path = file_with('home/.config/nats/context/moved.json',
                     json.dumps(context | {'url': '127.0.0.1:1', 'ca': '${HOME}/ca.pem'}))
    file_with('home/.config/nats/context.txt', 'prod\n')
    pub(env=home)
    pub(env=home | {'NATS_PASSWORD': 'wrong'}, code=FAILED)
    assert '127.0.0.1:1' in pub(env=home | {'NATS_CONTEXT': 'moved'}, code=FAILED)
    pub('--context', 'prod', env=home | {'NATS_CONTEXT': 'moved'})
    pub('--context', path, '-s', url_of(secure), env=home)
    pub('--context', 'moved', env=home | {'NATS_URL': url_of(secure)})
    # The selected context would demand TLS, and would send its password to this server.
    pub('-s', url_of(plain), env=home)
    pub(env=home | {'NATS_URL': url_of(plain)})
    pub('--no-context', '-s', url_of(plain), env=home | {'NATS_CONTEXT': 'prod'})
    elsewhere = home | {'XDG_CONFIG_HOME': str(lab.path_of('xdg'))}
    assert 'xdg/nats/context/prod.json' in pub('--context', 'prod', env=elsewhere, code=FAILED)
    for text, cause in (('{"password": "sesame"', 'not valid JSON'), ('[]', 'JSON object'),
                        ('{"url": 5}', '"url" must be a string'),
                        ('{"socks_proxy": "sesame"}', '"socks_proxy" is not supported')):
        error = pub('--context', file_with('bad.json', text), code=FAILED)
        assert cause in error and 'sesame' not in error, error


def test_several_servers_are_tried_in_turn():
    url = url_of(single())
    pub('-s', f'127.0.0.1:1, nats://{url}')
    pub('-s', '127.0.0.1:1', '-s', url)
    error = pub(env={'NATS_URL': 'nats://u:sesame@127.0.0.1:1,nats://127.0.0.1:2'}, code=FAILED)
    assert '127.0.0.1:1' in error and '127.0.0.1:2' in error and 'sesame' not in error, error
    pub('-s', 'ws://' + url, code=USAGE)


def test_subscribers_move_to_a_server_that_the_cluster_announced():
    text = USER + lab.block(name='named')
    first = nodes.Node(nodes.BINARY, 'first', text)
    second = nodes.Node(nodes.BINARY, 'second', text, [first.route_port])
    server.wait_for('the URL', lambda: url_of(second) in first.get('/varz').json.get(
        'connect_urls', []))

    def at(node):
        return '-s', f'ann:se%2Csame@localhost:{node.port}', *ca()
    reader = start('subscribe', 'a', '--count', '2', *at(first))
    start('reply', 'echo', *at(first))
    for subject in 'a', 'echo':
        wait_for_subscription(first, subject)
    # A command does not reconnect before the server has confirmed its first subscription.
    assert run('req', 'echo', 'ready', *at(first)) == 'ready\n'
    run('publish', 'a', 'before', *at(first))
    assert select.select([reader.stdout], [], [], server.PATIENCE)[0]
    first.kill()
    server.wait_for('both subscribers', lambda: sum(
        each['subscriptions'] for each in second.get('/connz').json['connections']) == 2)
    assert run('req', 'echo', 'hello', *at(second)) == 'hello\n'
    run('publish', 'a', 'again', *at(second))
    out, error = finish(reader)
    assert out == 'a before\na again\n' and f'reconnected to {url_of(second)}' in error, error


def test_reconnecting_ends_with_a_failure_and_does_not_hide_errors():
    node = single('''authorization { users: [{user: u, permissions: {subscribe: {deny: x}}}] }
        no_auth_user: u''')
    assert 'Permissions Violation' in run('sub', 'x', '-s', url_of(node), code=FAILED)
    readers = [start('sub', name, '-s', url_of(node), '--reconnect', limit)
               for name, limit in (('never', '0'), ('briefly', '300ms'))]
    for reader in readers:
        def has_printed(reader=reader):
            pub_to = 'pub', reader.args[2], 'x', '-s', url_of(node)
            return run(*pub_to) == '' and select.select([reader.stdout], [], [], 0.1)[0]
        server.wait_for('a message', has_printed)
    node.kill()
    assert 'reconnect' not in finish(readers[0], FAILED)[1]
    assert 'cannot reconnect: cannot connect to' in finish(readers[1], FAILED)[1]


def test_durations_abbreviations_and_the_inbox_prefix():
    node = single()
    at = '-s', url_of(node)
    for duration in '0.05', '50ms', '0m0.05s':
        run('sub', 'a', *at, '--timeout', duration, code=TIMEOUT)
    assert '500ms' in run('sub', 'a', *at, '--timeout', 'soon', code=USAGE)
    run('sub', 'a', *at, '--t=50ms', '--co', '1', code=TIMEOUT)
    run('req', 'nobody', '', *at, code=NO_RESPONDERS)
    silent = node.client()
    silent.command('SUB a 1\r\n')
    run('req', 'a', '', *at, '--inbox-prefix', 'mine', env={'NATS_TIMEOUT': '50ms'}, code=TIMEOUT)
    assert b'MSG a 1 mine.' in silent.read_through(b' 0\r\n')
    assert 'NATS_TIMEOUT' in run('req', 'a', '', *at, env={'NATS_TIMEOUT': 'x'}, code=USAGE)
    haproxy = 'lb', 'render', 'haproxy', '--node', '127.0.0.1:1', '--drain'
    assert run(*haproxy, '1m30s') == run(*haproxy, '90') != run(*haproxy, '1')
    assert 'whole seconds' in run(*haproxy, '1500ms', code=USAGE)


def test_monitoring_over_https():
    with lab.Server(nodes.BINARY, lab.block() + 'server_name: secure', '--catalogue',
                    pages='-ms') as one:
        one.page('/servicez')  # it fails until the catalogue has asked once
        place = f'localhost:{one.http_port}'
        top = 'top', '--json', '--count', '1', '-s'
        assert json.loads(run(*top, place, *ca()))['server'] == 'secure'
        assert 'secure' in run(*top, 'https://' + place, env={'NATS_CA': ca()[1]})
        assert 'certificate' in run(*top, 'https://' + place, code=FAILED)
        run(*top, 'http://' + place, *ca(), code=USAGE)
        assert 'may need https://' in run(*top, place, code=FAILED)
        assert 'secure' in run('lb', 'render', '--json', '-s', 'https://' + place, *ca())
        run('services', '--monitor', 'https://' + place, *ca(), code=NO_RESPONDERS)
        archive = lab.path_of('secure.tar.gz')
        run('bundle', '-c', one.file, '-s', 'https://' + place, '-l', one.log_file, '-o', archive)
        with tarfile.open(archive) as members:
            assert any(name.endswith('/varz.json') for name in members.getnames())


if __name__ == '__main__':
    nodes.main(globals())
