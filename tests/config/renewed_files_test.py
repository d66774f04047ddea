"""Each file that an option names is replaced in place. After a reload its old contents have no
effect, or the reload says that they need a restart."""

import contextlib
import http.server
import json
import math
import re
import shutil
import socket
import ssl
import threading

from tests.auth.token_lab import despite_timeouts
from tests.harness import (PATIENCE, Client, Connection, Server, certificates, cleanup, expect,
                           expect_end, folder, free_port, main, minting, newest, retry, wait_for)
from tests.harness.programs import ROOT
from tests.resolver.operators import REFUSED, Operator, file_of, now

OLD, NEW = ('server', 'ca'), ('stranger', 'other_ca')  # a certificate and its authority
OLD_NAME, NEW_NAME = 'localhost', 'stranger'

TESTED = {
    'cert_file', 'key_file', 'ca_file', 'credentials', 'operator', 'dir', 'jetstream_engine',
    'password_file', 'token_file', 'etcd_password_file', 'consul_token_file',
    *(f'{registry}_{kind}_file' for registry in ('etcd', 'consul')
      for kind in ('ca', 'cert', 'key'))}
WRITTEN_BY_THE_SERVER = {'pid_file', 'log_file', 'ports_file_dir', 'capture_dir', 'store_dir',
                         'local_store', 'control_link', 'control_socket', 'path'}


def test_every_option_that_names_a_file_is_known_here():
    rows = re.findall(r'^\| `(\w+)`(.*)', (ROOT / 'docs/options.md').read_text(), re.M)
    named = {name for name, rest in rows if re.search(r'(?<!max)_file$|dir$', name)
             or re.search(r'\| (path|file)\b', rest)}
    expect(named, TESTED | WRITTEN_BY_THE_SERVER)


class Identity:
    """The three files of a TLS peer, under paths that stay the same."""

    def __init__(self):
        place = folder()
        place.chmod(0o755)
        self.cert, self.key, self.ca = (place / name for name in ('cert', 'key', 'ca'))
        self.become(*OLD)

    def become(self, name, authority):
        sources = *certificates.pair(name), certificates.pair(authority)[0]
        for source, target in zip(sources, (self.cert, self.key, self.ca)):
            shutil.copyfile(source, target)

    def fields(self, prefix=''):
        return (f'{prefix}cert_file: "{self.cert}", {prefix}key_file: "{self.key}", '
                f'{prefix}ca_file: "{self.ca}"')


def peer_context(protocol, name):
    """Trusts both authorities. With TLS 1.2, a refused certificate fails the handshake itself."""
    made = ssl.SSLContext(protocol)
    made.check_hostname, made.verify_mode = False, ssl.CERT_REQUIRED
    made.maximum_version = ssl.TLSVersion.TLSv1_2
    made.load_cert_chain(*certificates.pair(name))
    for _, authority in OLD, NEW:
        made.load_verify_locations(certificates.pair(authority)[0])
    return made


def name_of_peer(secured):
    return secured.getpeercert()['subject'][0][0][1]


def test_certificates_of_listeners():
    own, ports = Identity(), {name: free_port() for name in (
        'client', 'websocket', 'mqtt', 'leafnodes', 'cluster', 'gateway', 'https')}
    tls = f'tls {{ {own.fields()}, verify: true, timeout: 60 }}'
    listed = (f'tls {{ certs: [{{cert_file: "{own.cert}", key_file: "{own.key}"}}]\n'
              f'ca_file: "{own.ca}", verify: true, timeout: 60 }}')
    config = (f'{tls}\nlisten: "127.0.0.1:{ports["client"]}", https_port: {ports["https"]}\n'
              + ''.join(f'{name} {{ listen: "127.0.0.1:{ports[name]}", {more} }}\n'
                        for name, more in (('websocket', listed), ('mqtt', tls), ('leafnodes', tls),
                                           ('cluster', tls), ('gateway', 'name: a, ' + tls))))
    server = Server(config=config, listen=False, wait='ready', workers=1)
    old, new = (peer_context(ssl.PROTOCOL_TLS_CLIENT, name) for name, _ in (OLD, NEW))
    sessions = {}

    def seen_by(context, listener):
        """The name in the server's certificate; None if it refuses ours or our session."""
        connection = Connection(ports[listener])
        if listener in ('client', 'leafnodes'):
            connection.greeted()
        with contextlib.suppress(ssl.SSLError, ConnectionError), context.wrap_socket(
                connection.socket, session=sessions.get((context, listener))) as secured:
            sessions[context, listener] = secured.session
            return name_of_peer(secured)
        return None

    def expect_only(admitted, name):
        for listener in ports:
            expect((listener, [seen_by(each, listener) for each in (old, new)]),
                   (listener, [name if each is admitted or listener == 'https' else None
                               for each in (old, new)]))
    expect_only(old, OLD_NAME)
    own.become(*NEW)
    assert server.reload(config)
    expect_only(new, NEW_NAME)


def test_certificates_of_outgoing_links():
    own = Identity()
    hub, gateway, route = listeners = [
        cleanup.enter_context(socket.create_server(('127.0.0.1', 0))) for _ in range(3)]
    tls = f'tls {{ {own.fields()}, timeout: 60\n'

    def url(listener):
        listener.settimeout(PATIENCE)
        return f'"nats://127.0.0.1:{listener.getsockname()[1]}"'
    config = (f'leafnodes {{ remotes: [{{url: {url(hub)}, {tls} handshake_first: true }} }}] }}\n'
              f'cluster {{ listen: "127.0.0.1:-1", routes: [{url(route)}], {tls} }} }}\n'
              f'gateway {{ name: a, listen: "127.0.0.1:-1"\n'
              f'gateways: [{{name: b, url: {url(gateway)}, {tls} }} }}] }}')
    server = Server(config=config, wait='ready', workers=1)

    def next_caller(listener, shown):
        plain = cleanup.enter_context(listener.accept()[0])
        plain.settimeout(PATIENCE)
        context = peer_context(ssl.PROTOCOL_TLS_SERVER, shown)
        with contextlib.suppress(ssl.SSLError, ConnectionError), context.wrap_socket(
                plain, server_side=True) as secured:
            return name_of_peer(secured)
        return None

    for each in listeners:
        expect(retry('a link', lambda: next_caller(each, OLD[0])), OLD_NAME)
    own.become(*NEW)
    assert server.reload(config)
    for each in listeners:  # an attempt from before the reload may still be waiting
        expect(retry('a link', lambda: next_caller(each, NEW[0])), NEW_NAME)
    expect([next_caller(each, OLD[0]) for each in listeners], [None] * 3)


class WebServer(http.server.ThreadingHTTPServer):
    """Serves answer(path, body) over HTTPS and keeps its connections. `callers` has the name in the
    certificate and the token of each request."""

    def __init__(self, answer):
        super().__init__(('127.0.0.1', 0), Handler)
        self.answer, self.callers, self.url = answer, [], f'https://127.0.0.1:{self.server_port}'
        self.show(OLD[0])
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        cleanup.callback(self.server_close)
        cleanup.callback(self.shutdown)

    def show(self, name):
        self.context = peer_context(ssl.PROTOCOL_TLS_SERVER, name)

    def get_request(self):
        plain, address = self.socket.accept()
        return self.context.wrap_socket(plain, True, do_handshake_on_connect=False), address

    def handle_error(self, request, client_address):
        pass  # refused handshakes


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def do_GET(self):
        asked = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        token = self.headers['Authorization'] or self.headers['X-Consul-Token']
        self.server.callers.append((name_of_peer(self.connection), token))
        body = self.server.answer(self.path, asked).encode()
        self.send_response(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass


def test_files_of_resolver_tls():
    own, op = Identity(), Operator()
    first, second = op.account(), op.account()
    tokens = {each.public: each.token for each in (op.system, first, second)}
    source = WebServer(lambda path, _: tokens.get(path.rpartition('/')[2], ''))
    config = op.configuration(f'URL({source.url}/)', None, f'resolver_tls {{ {own.fields()} }}')
    server = despite_timeouts(lambda: Server(config=config, workers=1))
    first.log_in_soon(server)
    own.become(*NEW)
    assert server.reload(config)
    expect(second.attempt(server).outcome, REFUSED)  # not even through the open connection
    source.show(NEW[0])
    second.log_in_soon(server)
    expect(source.callers[-1], (NEW_NAME, None))


def answer_of_registry(path, body):
    if path == '/v3/auth/authenticate':
        return json.dumps({'token': json.loads(body)['password']})
    if path.startswith('/v3/'):
        return '{"ID":"1","result":{"TTL":"3"},"header":{"revision":"1"},"count":"1"}'
    return '[]'


def test_files_of_discovery():
    own, etcd, consul = Identity(), WebServer(answer_of_registry), WebServer(answer_of_registry)
    secret = own.ca.with_name('secret')
    secret.write_text('old')
    config = (f'cluster {{ name: c, listen: "127.0.0.1:-1" }}\ndiscovery {{ ttl: "3s"\n'
              f'etcd: "{etcd.url}", etcd_user: u, etcd_password_file: "{secret}"\n'
              f'consul: "{consul.url}", consul_token_file: "{secret}"\n'
              f'{own.fields("etcd_")}\n{own.fields("consul_")} }}')
    server = Server(config=config, workers=1)

    def wait_for_caller(*caller):
        wait_for(str(caller), lambda: caller in etcd.callers and caller in consul.callers)
    wait_for_caller(OLD_NAME, 'old')
    secret.write_text('new')
    assert server.reload(config)
    wait_for_caller(OLD_NAME, 'new')
    own.become(*NEW)
    assert server.reload(config)
    for name in 'etcd', 'consul':
        wait_for('a refused certificate', lambda: re.search(
            f'discovery: {name}: .*certificate problem', server.read_log()))
    etcd.show(NEW[0])
    consul.show(NEW[0])
    wait_for_caller(NEW_NAME, 'new')


def test_secrets_of_the_catalogue():
    secret = Identity().ca.with_name('secret')
    for option, login in ('user: u, password_file', 'user: u, password'), ('token_file', 'token'):
        secret.write_text('right')
        config = (f'services {{ catalogue: true, {option}: "{secret}" }}\n'
                  f'authorization {{ timeout: 60, {login}: right }}')
        server = Server(config=config, workers=1)
        server.wait_for_status('/servicez')
        assert 'login_error' not in server.json_of('/servicez')
        secret.write_text('wrong')
        expect_end('wirebird-control', math.inf)  # its successor reads the secret again
        assert server.reload(config)
        server.wait_for_line('Authorization Violation')


def test_credentials_of_a_leaf_remote():
    op, port, path = Operator(), free_port(), folder() / 'leaf.creds'
    first, second = op.account(), op.account()
    hub = Server(workers=1, config=op.configuration(
        'MEMORY', [first, second], f'leafnodes {{ listen: "127.0.0.1:{port}" }}'))
    path.write_text(minting.creds(first.user_token, first.user))
    config = (f'leafnodes {{ reconnect: "50ms", remotes: [{{url: "nats://127.0.0.1:{port}", '
              f'first_info_timeout: "60s", credentials: "{path}"}}] }}')
    spoke = Server(config=config, workers=1)

    def link_of(account):
        return wait_for('the link', lambda: [
            each['port'] for each in hub.json_of('/leafz')['leafs'] or []
            if each['account'] == account.public])
    link = link_of(first)
    assert spoke.reload(config)
    path.write_text('half of a file')
    assert spoke.reload(config) and spoke.has_logged('invalid leafnode credentials')
    expect(link_of(first), link)
    path.write_text(minting.creds(second.user_token, second.user))
    assert spoke.reload(config)
    link_of(second)
    wait_for('one link', lambda: hub.json_of('/leafz')['leafnodes'] == 1)


def test_an_included_file():
    server = Server(config='', workers=1)
    for password in 'old', 'new':
        server.file.with_name('login').write_text(
            f'authorization {{ timeout: 60, token: {password} }}')
        assert server.reload('include login')
    expect([Client(server, auth_token=each).outcome for each in ('old', 'new')], [REFUSED, 'PONG'])


def test_the_operator_and_stored_tokens_need_a_restart():
    op, path, directory = Operator(), folder() / 'operator.jwt', folder()
    removed, restored = op.account(), op.account()
    earlier = restored.token
    restored.issue()
    path.write_text(op.token)
    config = op.configuration(f'{{type: full, dir: "{directory}"}}', [removed, restored])
    config = config.replace(op.token, str(path))
    server = Server(config=config, workers=1)
    server.directory = directory
    for each in removed, restored:
        each.log_in(server)
    assert server.reload(config) and not server.has_logged('restart')
    file_of(server, removed).unlink()
    file_of(server, restored).write_text(earlier)
    assert server.reload(config)
    for each in removed, restored:
        assert re.search(f'{each.public}.jwt was removed or replaced.*restarted', server.log)
    path.write_text(minting.operator(op.key, top={'iat': now() + 1},
                                     signing_keys=[minting.Key('O').public],
                                     system_account=op.system.public))
    assert not server.reload(config)
    assert 'TrustedOperators: restart the server' in server.log


def test_the_program_of_the_engine_needs_a_restart():
    place = folder()
    place.chmod(0o755)
    program = place / 'engine'
    program.symlink_to(newest())
    config = f'jetstream {{ store_dir: "{folder()}" }}, jetstream_engine: "{program}"'
    server = Server(config=config, workers=1)
    assert server.reload(config) and 'has changed' not in server.log
    program.unlink()
    shutil.copy(newest(), program)
    assert server.reload(config)
    assert f'{program} has changed: restart the server' in server.log


if __name__ == '__main__':
    main(globals())
