#!/usr/bin/env python3
"""etcd and Consul as they are deployed: with TLS, permissions, expiring tokens and dead members."""

import base64
import contextlib
import http.server
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import urllib.request

from tests import harness as server
from tests.control.discovery_dns_test import require_root, scene
from tests.control.discovery_test import (BINARY, ROUTE_PORT, Consul, Etcd, Tool, options_file,
                                          start, wait_for_mesh)
from tests.tls import lab


def b64(text):
    return base64.b64encode(text.encode()).decode()


def ask(url, body=None, method=None, headers=None, context=None):
    """The JSON of the answer (True for an empty one), or None if the request fails."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=server.PATIENCE, context=context) as answered:
            return json.loads(answered.read() or 'true')
    except OSError:
        return None


def lb(*flags, **how):
    return subprocess.run([BINARY, 'lb', 'render', '--json', *map(str, flags)], check=False,
                          capture_output=True, text=True, timeout=server.PATIENCE, **how)


def nodes(*flags, **how):
    done = lb(*flags, **how)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)['nodes']


def refusal(*flags):
    done = lb(*flags)
    assert done.returncode != 0 and not done.stdout, done
    return done.stderr


def saved(folder, name, content):
    (folder / name).write_bytes(content)
    return folder / name


def start_etcd(folder, *flags, scheme='http', context=None):
    url, peer = f'{scheme}://127.0.0.1:{server.free_port()}', \
        f'http://127.0.0.1:{server.free_port()}'
    made = Tool('etcd', '--data-dir', folder / 'etcd', '--listen-client-urls', url,
                '--advertise-client-urls', url, '--listen-peer-urls', peer,
                '--initial-advertise-peer-urls', peer, '--initial-cluster', 'default=' + peer,
                '--unsafe-no-fsync', '--bcrypt-cost', '4', *flags)
    made.url = url
    server.wait_for('etcd', lambda: ask(url + '/v3/kv/range', {'key': 'AA=='}, context=context))
    return made


def start_consul(*flags):
    ports = (f'-{name}-port={server.free_port()}' for name in ('serf-lan', 'serf-wan', 'server'))
    return Tool(str(Consul.programs[-1]), 'agent', '-bind=127.0.0.1', *ports, '-dns-port=-1',
                '-grpc-port=-1', '-hcl', 'disable_update_check = true', *flags)


def client_context():
    made = ssl.create_default_context(cafile=lab.pair('ca')[0])
    made.load_cert_chain(*lab.pair('ann'))
    return made


def check_tls(folder, name, url):
    """The registry at `url` has the certificate `server`, and requires one from its clients."""
    def as_windows_saves(path):
        text = pathlib.Path(path).read_bytes().replace(b'-----END', b'\n-----END')
        return b'\xef\xbb\xbf' + text.replace(b'\n', b'\r\n')
    ca = shutil.copyfile(lab.pair('ca')[0], folder / 'ca')
    cert, key = (saved(folder, kind, as_windows_saves(path))
                 for kind, path in zip(('cert', 'key'), lab.pair('ann')))
    file = options_file(folder, f'{name}: "{url}", {name}_ca_file: "{ca}", '
                        f'{name}_cert_file: "{cert}", {name}_key_file: "{key}"')
    wait_for_mesh(start(2, '-c', file), start(3, '-c', file))
    where, trust = (f'--{name}', url), (f'--{name}_ca_file', ca)
    identity = (f'--{name}_cert_file', cert, f'--{name}_key_file', key)
    server.wait_for('both', lambda: len(nodes(*where, *trust, *identity)) == 2)
    assert url[8:] in refusal(*where, *trust)
    assert 'certificate' in refusal(*where, *identity)
    assert 'certificate' in refusal(*where, trust[0], lab.pair('other_ca')[0], *identity)
    assert 'holds no PRIVATE KEY' in refusal(*where, *trust, *identity[:2])
    assert 'need https://' in refusal(where[0], url.replace('https', 'http'), *trust)
    port = str(server.started[-1].http_port)
    with subprocess.Popen([BINARY, 'register', 'web', '--port', port, '--address', '127.0.0.1',
                           *where, *trust, *identity], stderr=subprocess.DEVNULL) as command:
        try:
            server.wait_for('the service', lambda: '"web"' in lb(*where, *trust, *identity).stdout)
        finally:
            command.terminate()


def test_etcd_with_tls_and_client_certificates():
    cert, key = lab.pair('server')
    with scene() as folder, start_etcd(
            folder, '--cert-file', cert, '--key-file', key, '--client-cert-auth',
            '--trusted-ca-file', lab.pair('ca')[0], scheme='https',
            context=client_context()) as etcd:
        check_tls(folder, 'etcd', etcd.url)


def test_consul_with_tls_and_client_certificates():
    Consul.require()
    (cert, key), port = lab.pair('named'), server.free_port()
    options = (f'ports {{ https = {port} }}, verify_incoming_https = true, cert_file = "{cert}", '
               f'key_file = "{key}", ca_file = "{lab.pair("ca")[0]}"')
    with scene() as folder, start_consul('-dev', '-http-port=-1', '-hcl', options):
        url = f'https://localhost:{port}'
        server.wait_for('Consul', lambda: ask(url + '/v1/catalog/nodes', context=client_context()))
        check_tls(folder, 'consul', url)
        assert 'subject name' in refusal(
            '--consul', f'https://127.0.0.1:{port}', '--consul_ca_file', lab.pair('ca')[0],
            '--consul_cert_file', lab.pair('ann')[0], '--consul_key_file', lab.pair('ann')[1])


def test_options_that_cannot_work_are_refused():
    for text, said in (('etcd: "http://a:1", etcd_ca_file: ca', 'needs https:// URLs'),
                       ('consul: "https://a:1", consul_key_file: k', 'needs consul_cert_file'),
                       ('etcd: "http://a:1", advertise: "a:1"', 'without a port')):
        with scene() as folder:
            done = subprocess.run(
                [BINARY, '-a', '127.0.0.1', '--cluster', f'nats://127.0.0.1:{ROUTE_PORT}',
                 '-c', options_file(folder, text)],
                check=False, capture_output=True, text=True, timeout=server.PATIENCE)
            assert done.returncode != 0 and said in done.stderr, done


def test_proxy_variables_redirect_nothing():
    with scene() as folder, Etcd(str(folder)) as etcd, socket.socket() as proxy:
        proxy.bind(('127.0.0.1', 0))  # refuses connections
        url = f'http://127.0.0.1:{proxy.getsockname()[1]}'
        variables = dict.fromkeys(('http_proxy', 'https_proxy', 'all_proxy', 'ALL_PROXY'), url)
        assert nodes('--etcd', etcd.url,
                     env=os.environ | variables | {'no_proxy': '', 'NO_PROXY': ''}) == []


def test_client_advertise_is_not_registered():
    require_root()  # the listeners are on every address
    for more, host in (('', '127.0.0.1'), (', advertise: "127.0.0.9"', '127.0.0.9')):
        with scene() as folder, Etcd(str(folder)) as etcd:
            one = server.Server(
                BINARY, '--cluster', f'nats://0.0.0.0:{ROUTE_PORT}', '--cluster_name', 'c',
                '--client_advertise', 'lb.test:4222',
                '-c', options_file(folder, f'etcd: "{etcd.url}"{more}'))
            server.wait_for('the entry', etcd.servers)
            value = etcd.ask('/v3/kv/range', key=b64('/'), range_end=b64('0'))['kvs'][0]['value']
            entry = json.loads(base64.b64decode(value))
            assert entry['route'] == f'{host}:{ROUTE_PORT}', entry
            assert entry['client'] == f'127.0.0.1:{one.port}', entry


def test_etcd_key_is_written_again_and_dead_member_is_passed_over():
    with scene() as folder, Etcd(str(folder)) as etcd:
        urls = f'http://127.0.0.1:{server.free_port()},{etcd.url}'
        one = start(2, '--discovery_etcd', urls, '--discovery_ttl', '3s')
        for _ in range(2):  # each change ends a watch
            server.wait_for('the key', lambda: etcd.ask(
                '/v3/kv/deleterange', key=b64('/'), range_end=b64('0')).get('deleted'))
        assert 'refused' not in one.read_log(), one.log


def enable_logins(url):
    """The user `node` may use exactly the two prefixes."""
    def post(target, **body):
        assert ask(url + '/v3/auth/' + target, body) is not None, target
    for name in 'root', 'node':
        post('user/add', name=name, password='sesame')
        post('role/add', name=name)
        post('user/grant', user=name, role=name)
    for prefix in '/wirebird/nats', '/wirebird/nats.http':
        post('role/grant', name='node', perm={'permType': 'READWRITE', 'key': b64(prefix + '/'),
                                              'range_end': b64(prefix + '0')})
    post('enable')


def test_etcd_login_precedes_authentication_and_outlasts_its_token():
    with scene() as folder, start_etcd(folder, '--auth-token-ttl', '1') as etcd:
        secret = saved(folder, 'password', b'\xef\xbb\xbfsesame\r\n\r\n')
        flags = ('--etcd', etcd.url, '--etcd_user', 'node', '--etcd_password_file', secret)
        file = options_file(folder, f'etcd: "{etcd.url}", etcd_user: node, ttl: "1h", '
                            f'etcd_password_file: "{secret}"')
        early = start(2, '-c', file)
        server.wait_for('an entry without authentication', lambda: nodes(*flags))
        enable_logins(etcd.url)
        late = start(3, '-c', file)
        wait_for_mesh(early, late)
        server.wait_for('both', lambda: len(nodes(*flags)) == 2)
        assert 'invalid user ID or password' in refusal(*flags[:-1], saved(folder, 'bad', b'x'))
        assert 'ends with a space' in refusal(*flags[:-1], saved(folder, 'bad', b'sesame \r\n'))
        # A new password for the same user ends all of its tokens.
        login = {'name': 'root', 'password': 'sesame'}
        server.wait_for('a change of the password', lambda: ask(
            etcd.url + '/v3/auth/user/changepw', login | {'name': 'node'},
            headers={'Authorization': ask(etcd.url + '/v3/auth/authenticate', login)['token']}))
        assert early.stop() == 0 and late.stop() == 0
        assert nodes(*flags) == []


def test_watch_follows_both_prefixes():
    with scene() as folder, start_etcd(folder) as etcd:
        output = saved(folder, 'output', b'')

        def put(prefix, **entry):
            assert ask(etcd.url + '/v3/kv/put', {'key': b64(f'/wirebird/{prefix}/{entry["id"]}'),
                                                 'value': b64(json.dumps(entry))})
        put('nats', id='a', name='first', client='127.0.0.2:1')
        with subprocess.Popen([BINARY, 'lb', 'render', '--json', '--etcd', etcd.url, '--watch',
                               '--output', output]) as watcher:
            try:
                server.wait_for('the first view', lambda: 'first' in output.read_text())
                for prefix, kind in ('nats.http', 'http'), ('nats', 'client'):
                    put(prefix, id=kind, name='new_' + kind, **{kind: '127.0.0.3:1'})
                    # Without an event the next view would come after 20 s.
                    server.wait_for(prefix, lambda: 'new_' + kind in output.read_text(), 15)
            finally:
                watcher.close()


@contextlib.contextmanager
def stand_in(bodies):
    """A server that sends `bodies[path]`, and ends the response only if that is a JSON object on
    its own. Yields its URL and the paths that were asked for."""
    asked = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers['Content-Length']))
            asked.append(self.path)
            with contextlib.suppress(ConnectionError):
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n' + bodies[self.path])
                if not bodies[self.path].endswith(b'}'):
                    self.rfile.read()

    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever).start()
        try:
            yield f'http://127.0.0.1:{listener.server_port}', asked
        finally:
            listener.shutdown()


def test_cancelled_watch_is_replaced():
    bodies = {'/v3/kv/range': b'{"header":{"revision":"1"}}', '/v3/lease/grant': b'{}',
              '/v3/kv/put': b'{}',
              '/v3/watch': b'{"result":{"canceled":true,"compact_revision":"5"}}\n'}
    with stand_in(bodies) as (url, asked), scene():
        start(2, '--discovery_etcd', url)
        # A watch that is taken for a live one lasts 20 s.
        server.wait_for('further watches', lambda: asked.count('/v3/watch') >= 3)


def test_response_has_limits():
    for body, said in (b'{', 'no response within'), (b' ' * (9 << 20), 'larger than 8 MiB'):
        with stand_in({'/v3/kv/range': body}) as (url, _):
            server.wait_for(said, lambda: said in refusal('--etcd', url))


def consul_token(consul, folder, name, rules):
    def put(target, body):
        return server.wait_for(target, lambda: ask(
            f'http://127.0.0.1:{consul.port}/v1/acl/{target}', body, 'PUT',
            {'X-Consul-Token': 'secret'}))
    put('policy', {'Name': name, 'Rules': rules})
    token = put('token', {'Policies': [{'Name': name}]})['SecretID']
    return saved(folder, name, token.encode() + b'\r\n')


def test_consul_token_that_sees_nothing_is_reported():
    Consul.require()
    service, node = 'service "nats" { policy = "write" }', 'node_prefix "" { policy = "read" }'
    with scene() as folder, Consul() as consul:
        url = f'http://127.0.0.1:{consul.port}'
        flags = ('--consul', url, '--consul_token_file')
        full = consul_token(consul, folder, 'full', service + '\n' + node)
        server.wait_for('an empty list', lambda: lb(*flags, full).returncode == 0)
        assert 'ACLs hide' in refusal(*flags, consul_token(consul, folder, 'node', node))
        blind = consul_token(consul, folder, 'service', service)
        assert 'node:read' in refusal(*flags, blind)
        assert 'ACL not found' in refusal(*flags, saved(folder, 'wrong', b'wrong'))
        one = start(2, '-c', options_file(folder, f'consul: "{url}", consul_token_file: "{blind}"'))
        server.wait_for('a line in the log', lambda: 'node:read' in one.read_log())
        server.wait_for('the server', lambda: nodes(*flags, full))
        long = start(3, '-n', 'n' * 500, '-c',
                     options_file(folder, f'consul: "{url}", consul_token_file: "{full}"'))
        server.wait_for('the reason', lambda: 'too long' in long.read_log())


def test_consul_agent_without_servers_is_passed_over():
    Consul.require()
    port = server.free_port()
    with scene() as folder, Consul() as consul, \
            start_consul(f'-data-dir={folder}/consul', f'-http-port={port}'):
        lonely = f'http://127.0.0.1:{port}'
        server.wait_for('the agent', lambda: 'No known Consul servers' in
                        refusal('--consul', lonely))
        file = options_file(folder, f'consul: ["{lonely}", "http://127.0.0.1:{consul.port}"], '
                            f'consul_token_file: "{saved(folder, "token", b"secret")}"')
        wait_for_mesh(start(2, '-c', file), start(3, '-c', file))


def test_checks_of_other_services_are_not_fetched():
    Consul.require()
    port = server.free_port()
    with scene(), start_consul('-dev', f'-http-port={port}'):
        url = f'http://127.0.0.1:{port}'
        server.wait_for('Consul', lambda: ask(url + '/v1/catalog/nodes'))
        for number in range(24):  # more than 8 MiB
            assert ask(url + '/v1/catalog/register', {
                'Node': f'n{number}', 'Address': '127.0.0.1', 'Service': {'Service': 'other'},
                'Check': {'CheckID': 'c', 'Name': 'c', 'ServiceID': 'other',
                          'Output': 'x' * 400_000}}, 'PUT')
        start(2, '--discovery_consul', url)
        server.wait_for('the server', lambda: nodes('--consul', url))


def test_secret_file_that_cannot_be_used_is_named():
    with scene() as folder:
        flags = ('--consul', f'127.0.0.1:{server.free_port()}', '--consul_token_file')
        for content, said in ((b'', ' is empty'), ('sesame'.encode('utf-16'), ': has a NUL byte'),
                              (b'x' * 2_000_000, ': file too large: the limit is 1 MiB')):
            assert f'{folder}/token{said}' in refusal(*flags, saved(folder, 'token', content))
        assert 'is a directory' in refusal(*flags, folder)


def test_gateway_token_may_be_saved_on_any_system():
    for content in b'sesame\r\n', b'\xef\xbb\xbfsesame', b'\nsesame\r\r':
        with scene() as folder:
            text = (f'services {{ catalogue: true, token_file: "{saved(folder, "t", content)}" }}\n'
                    'authorization { token: sesame }')
            one = server.Server(BINARY, '-c', str(saved(folder, 'conf', text.encode())))
            server.wait_for('the login', lambda: 'catalogue_up 1' in one.get('/metrics').body)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
