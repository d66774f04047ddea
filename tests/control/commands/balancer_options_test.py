#!/usr/bin/env python3
"""What the files of `wirebird lb render` do in a real HAProxy and a real nginx."""

import contextlib
import http.client
import json
import os
import pathlib
import pwd
import signal
import socket
import ssl
import subprocess

from tests import harness as server
from tests.control.commands.balancer_test import BINARY, announce, render
from tests.control.discovery_test import Etcd, Tool
from tests.control.services import stage
from tests.control.services.stage import Node, Responder

PROGRAMS = 'haproxy', 'nginx'
FRONT = '127.0.0.9'  # the balancer; servers have the same ports at 127.0.0.1
CLIENT = '127.0.0.7'
UPGRADE = (b'GET / HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
           b'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n')


def render_for(node, program, *options, bind=FRONT):
    return render(program, '--server', f'127.0.0.1:{node.http_port}', '--bind', bind,
                  *map(str, options))


def connect(port, host=FRONT, source=None):
    return stage.cleanup.enter_context(
        socket.create_connection((host, port), server.PATIENCE, source and (source, 0)))


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex((FRONT, port)) == 0


@contextlib.contextmanager
def running(program, text, *ports):
    file = stage.folder() / 'file'
    file.write_text(text)
    arguments = {'haproxy': ['-W', '-db', '-f', file],
                 'nginx': ['-e', '/dev/null', '-c', file, '-g', f'daemon off; pid {file}.pid;']}
    with Tool(program, *arguments[program]) as balancer:
        def is_ready():
            assert balancer.child.poll() is None, f'{program} refuses:\n{text}'
            return all(map(listens, ports))
        server.wait_for(program, is_ready)
        yield balancer.child
    server.wait_for('its end', lambda: not any(map(listens, ports)))


def answer_to(connection, request):
    """Returns None if the balancer closes the connection, as it does while a server fails its
    checks."""
    with contextlib.suppress(ConnectionError, ssl.SSLError):
        connection.sendall(request)
        return connection.recv(65536) or None
    return None


def get(connection, target):
    with contextlib.suppress(ConnectionError):
        connection.sendall(f'GET {target} HTTP/1.1\r\nHost: h\r\n\r\n'.encode())
        response = http.client.HTTPResponse(connection)
        response.begin()
        return response.read() if response.status == 200 else None
    return None


def echo_headers(node):
    Responder(node, {'echo': lambda _, headers, __: json.dumps(headers).encode()})


def test_watch_keeps_the_file_while_too_few_servers_are_listed():
    folder = stage.folder()
    with Etcd(str(folder)) as etcd, contextlib.ExitStack() as watchers:
        def watch(name, *options):
            file, log = folder / name, folder / f'{name}.log'
            file.write_text('before')
            with log.open('w') as errors:
                child = watchers.enter_context(subprocess.Popen(
                    [BINARY, 'lb', 'render', 'nginx', '--etcd', etcd.url, '--watch', '-o', file,
                     *options], stderr=errors))
            watchers.callback(child.close)
            return file, log

        def wait_for_text(file, text, count=1):
            server.wait_for(text, lambda: file.read_text().count(text) >= count)
        usual, usual_log = watch('usual')
        none, _ = watch('none', '--min_servers', '0')
        two, two_log = watch('two', '--min_servers', '2')
        wait_for_text(usual_log, '0 servers are listed')
        assert usual.read_text() == 'before'
        announce(etcd, 1)
        for file in usual, none:
            wait_for_text(file, '10.0.0.1:4222')
        wait_for_text(two_log, '1 servers are listed, and --min_servers is 2')
        announce(etcd, 1, client='')
        wait_for_text(usual_log, '0 servers are listed', 2)
        wait_for_text(none, 'for 0 servers')
        assert '10.0.0.1:4222' in usual.read_text() and two.read_text() == 'before'
        announce(etcd, 2)
        wait_for_text(usual, '10.0.0.2:4222')


def test_monitoring_is_closed_by_default_and_open_to_listed_networks():
    node, port, pages = Node(), server.free_port(), server.free_port()
    for program in PROGRAMS:
        assert 'monitoring' not in render_for(node, program)
        assert 'Warning' in render_for(node, program, '--http_port', 8222)
        text = render_for(node, program, '--port', port, '--http_port', pages,
                          '--monitor_allow', f'::1,{CLIENT}/32')
        with running(program, text, pages):
            server.wait_for('/connz', lambda: get(connect(pages, source=CLIENT), '/connz'))
            with contextlib.suppress(ConnectionResetError):
                assert get(connect(pages, source='127.0.0.8'), '/connz') is None
    own = stage.folder() / 'template'
    own.write_text('{{http_port}}')
    assert render('--template', own, '--node', '127.0.0.1:1') == '8222'


def test_every_ipv6_address_includes_ipv4():
    node, port = Node(), server.free_port()
    for program in PROGRAMS:
        with running(program, render_for(node, program, '--port', port, bind='::'), port):
            for host in '::1', FRONT:
                server.wait_for('INFO', lambda: answer_to(connect(port, host), b''))


def test_tls_and_websocket():
    port, websocket, pages = (server.free_port() for _ in range(3))
    node = Node(more=f'websocket {{ listen: "127.0.0.1:{websocket}", no_tls: true }}')
    echo_headers(node)
    cert = stage.folder() / 'with blank.pem'
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=lb',
                    '-out', cert, '-keyout', f'{cert}.key'], check=True, capture_output=True)
    context = ssl.create_default_context(cafile=cert)

    def secure(to):
        return stage.cleanup.enter_context(context.wrap_socket(connect(to), server_hostname='lb'))
    for program, key in ('haproxy', []), ('nginx', ['--tls_key', f'{cert}.key']):
        text = render_for(node, program, '--port', port, '--websocket_port', websocket,
                          '--http_port', pages, '--gateway_port', node.gateway, '--tls_cert', cert,
                          '--tls', 'clients,websocket,gateway,monitoring', *key)
        with running(program, text, port, websocket, pages, node.gateway):
            assert server.wait_for('INFO', lambda: answer_to(secure(port), b''))[:4] == b'INFO'
            assert b' 101 ' in server.wait_for('101', lambda: answer_to(secure(websocket), UPGRADE))
            server.wait_for('/varz', lambda: get(secure(pages), '/varz'))
            got = json.loads(server.wait_for('/echo', lambda: get(secure(node.gateway), '/echo')))
            assert got['Host'] == 'h', got  # HAProxy sends `host`


def test_haproxy_checks_an_https_monitoring_port_and_both_forward_it():
    port, pages, own, monitor = (server.free_port() for _ in range(4))
    cert = stage.folder() / 'cert.pem'
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=n',
                    '-addext', 'subjectAltName=IP:127.0.0.1', '-out', cert, '-keyout',
                    f'{cert}.key'], check=True, capture_output=True)
    server.Server(listen=False, wait='ready', config=f'''
        listen: "127.0.0.1:{own}", https: "127.0.0.1:{monitor}", allow_non_tls: true
        tls {{ cert_file: "{cert}", key_file: "{cert}.key" }}''')
    context = ssl.create_default_context(cafile=cert)

    def varz(to, host=FRONT):
        with contextlib.suppress(ssl.SSLError, ConnectionError), \
                context.wrap_socket(connect(to, host), server_hostname='127.0.0.1') as secure:
            return get(secure, '/varz')
        return None

    def checks():
        return json.loads(varz(monitor, '127.0.0.1'))['http_req_stats'].get('/healthz', 0)
    server.wait_for('monitoring', lambda: varz(monitor, '127.0.0.1'))
    for program, key in ('haproxy', []), ('nginx', ['--tls_key', f'{cert}.key']):
        for ends_tls in [], ['--tls', 'monitoring', '--tls_cert', str(cert), *key]:
            text = render(program, '--server', f'https://127.0.0.1:{monitor}', '--tlsca', str(cert),
                          '--bind', FRONT, f'--port={port}', f'--http_port={pages}', *ends_tls)
            wanted = checks() + 3 * (program == 'haproxy')  # a server is up until its first check
            with running(program, text, port, pages):
                server.wait_for('three checks', lambda: checks() >= wanted, pause=0.2)
                assert server.wait_for('INFO', lambda: answer_to(connect(port), b''))[:4] == b'INFO'
                server.wait_for('/varz', lambda: varz(pages))


def test_proxy_headers_reach_each_listener():
    port, websocket, pages = (server.free_port() for _ in range(3))
    # Both balancers connect from 127.0.0.1. The test reaches monitoring through them only.
    file = stage.folder() / 'conf'
    own_port, own_pages, gateway = (server.free_port() for _ in range(3))
    file.write_text(f'''listen: "127.0.0.1:{own_port}", http: "127.0.0.1:{own_pages}"
        proxy_protocol: true, monitor_proxy_protocol: true, proxy_protocol_trusted: "127.0.0.1"
        monitor_allow: ["127.0.0.1", "{CLIENT}"]
        websocket {{ listen: "127.0.0.1:{websocket}", no_tls: true, proxy_protocol: true }}
        services {{ gateway: "127.0.0.1:{gateway}", proxy_protocol: true }}''')
    with Etcd(str(file.parent)) as etcd, Tool(BINARY, '-c', file):
        announce(etcd, 1, client=f'127.0.0.1:{own_port}', monitor=f'127.0.0.1:{own_pages}')
        for program in PROGRAMS:
            text = render(program, '--etcd', etcd.url, '--bind', FRONT, '--proxy_protocol',
                          '--proxy_protocol_for', 'websocket,gateway,monitoring',
                          f'--port={port}', f'--http_port={pages}', f'--gateway_port={gateway}',
                          f'--websocket_port={websocket}')
            with running(program, text, port, websocket, pages, gateway):
                server.wait_for('/_health', lambda: get(connect(gateway), '/_health'))
                server.wait_for('/varz', lambda: get(connect(pages, source=CLIENT), '/varz'))
                assert get(connect(pages, source='127.0.0.8'), '/varz') is None
                greeting = server.wait_for('INFO',
                                           lambda: answer_to(connect(port, source=CLIENT), b''))
                assert json.loads(greeting[5:])['client_ip'] == CLIENT, greeting
                assert b' 101 ' in server.wait_for(
                    '101', lambda: answer_to(connect(websocket), UPGRADE))


def test_sections_fit_into_existing_files():
    node, port, own = Node(), server.free_port(), server.free_port()
    echo_headers(node)
    options = '--port', port, '--gateway_port', node.gateway, '--section'
    scratch = stage.folder()
    paths = ''.join(f'{each}_temp_path {scratch}/{each};\n'
                    for each in ('client_body', 'proxy', 'fastcgi', 'scgi', 'uwsgi'))
    files = {
        'haproxy': ('defaults\n mode http\n timeout client 1s\n timeout server 1s\n'
                    f' timeout connect 1s\nlisten nats\n bind {FRONT}:{own}\n' +
                    render_for(node, 'haproxy', *options, 'proxies')),
        'nginx': ('include /etc/nginx/modules-enabled/*.conf;\nevents {}\n'
                  f'stream {{ upstream nats {{ server 127.0.0.1:{node.port}; }}\n'
                  f'server {{ listen {FRONT}:{own}; proxy_pass nats; }}\n'
                  f'{render_for(node, "nginx", "--port", port, "--section", "stream")} }}\n'
                  f'http {{ access_log off; {paths} '
                  f'{render_for(node, "nginx", *options, "http")} }}\n')}
    for program, text in files.items():
        with running(program, text, own, port, node.gateway):
            assert server.wait_for('INFO', lambda: answer_to(connect(port), b''))[:4] == b'INFO'
            got = server.wait_for('/echo',
                                  lambda: get(connect(node.gateway, source=CLIENT), '/echo'))
            assert json.loads(got)['X-Forwarded-For'].startswith(CLIENT + ','), got


def test_drain_ends_the_connections_of_an_old_process():
    node, port = Node(), server.free_port()
    for program, reload in ('haproxy', signal.SIGUSR2), ('nginx', signal.SIGHUP):
        text = render_for(node, program, '--port', port, '--drain', 1)
        with running(program, text, port) as balancer:
            client = server.connect((FRONT, port))
            stage.cleanup.callback(client.close)
            client.socket.settimeout(0.5)

            def is_closed():
                balancer.send_signal(reload)  # HAProxy ignores it while it loads its file
                try:
                    client.command('')
                    return client.socket.recv(100) == b''
                except TimeoutError:
                    return False
                except (ConnectionError, server.Failure):
                    return True
            server.wait_for('the end of the connection', is_closed)


def test_haproxy_gives_up_root():
    node, port = Node(), server.free_port()
    is_root = os.geteuid() == 0
    for options, uid in (((), pwd.getpwnam('haproxy').pw_uid if is_root else os.geteuid()),
                         (('--user', ''), os.geteuid())):
        with running('haproxy', render_for(node, 'haproxy', '--port', port, *options), port) as top:
            server.wait_for('INFO', lambda: answer_to(connect(port), b''))
            worker, = pathlib.Path(f'/proc/{top.pid}/task/{top.pid}/children').read_text().split()
            assert f'Uid:\t{uid}\t' in pathlib.Path(f'/proc/{worker}/status').read_text()


def test_services_beyond_the_first_page_are_listed():
    node = Node()
    groups = node.client()
    groups.command(''.join(f'SUB a{number} q {number}\r\n' for number in range(1100)))
    stage.announce(node, 'web', 'A', address=stage.http_service(lambda _: b''))
    server.wait_for('the queue groups', lambda: node.get('/servicez').json['num_services'] > 1100)
    server.wait_for('the service', lambda: [each['name'] for each in json.loads(
        render('--json', '--server', f'127.0.0.1:{node.http_port}'))['services']] == ['web'])


def test_wrong_options_are_named():
    for line in ('nginx --monitor_allow 10.0.0.0/33', 'nginx --monitor_allow all;', 'nginx --tls x',
                 'nginx --tls clients', 'nginx --tls gateway --tls_cert c', 'nginx --drain=-1',
                 'haproxy --tls_key k --tls clients --tls_cert c', 'haproxy --section stream',
                 'nginx --tls_cert a"b --tls clients', 'nginx --section http', 'nginx --user a;',
                 'nginx --drain 1 --section stream', 'nginx --proxy_protocol_for clients',
                 'nginx --min_servers=-1'):
        done = subprocess.run([BINARY, 'lb', 'render', *line.split(), '--node', '127.0.0.1:1'],
                              capture_output=True, text=True, check=False)
        assert done.returncode == 2 and line.split()[1].split('=')[0] in done.stderr, done


if __name__ == '__main__':
    stage.main(globals())
