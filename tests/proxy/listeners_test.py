#!/usr/bin/env python3
"""The PROXY protocol on each listener, its trusted senders, and X-Forwarded-For of WebSocket
clients. Balancer and direct clients differ in their source address."""

import contextlib
import json
import re
import socket
import struct
import subprocess
import types

from tests import harness as server
from tests.control.services import stage
from tests.tls import lab
from tests.websocket import peer

# Connections come from 127.0.0.1, or over TAP from 10.222.0.1, unless they are bound to these.
BALANCER = {False: '127.0.0.9', True: '10.222.0.9'}
TRUSTED = 'proxy_protocol_trusted: ["127.0.0.8/30", "10.222.0.9"]\n'
SIGNATURE = b'\r\n\r\n\0\r\nQUIT\n'
LOCAL = SIGNATURE + b'\x20\0\0\0'
UNIX = SIGNATURE + b'\x21\x31\0\xd8' + bytes(216)
UPGRADE = (b'GET / HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
           b'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n')


def line(client):
    return f'PROXY TCP4 {client} 192.0.2.1 1000 2000\r\n'.encode()


def binary(client):
    return (SIGNATURE + b'\x21\x21\0\x24' + socket.inet_pton(socket.AF_INET6, client) + bytes(16) +
            struct.pack('!HH', 1000, 2000))


def exchange(address, source, header, request=b'', end=b'\r\n', tls=False):
    """Returns what the server sends until `end`, or until it closes."""
    connection = socket.create_connection(address, server.PATIENCE, source and (source, 0))
    received = b''
    with contextlib.suppress(ConnectionError):
        if tls:
            connection.sendall(header)
            connection = lab.terms().wrap_socket(connection, server_hostname='localhost')
        connection.sendall(request if tls else header + request)
        while end not in received and (piece := connection.recv(65536)):
            received += piece
    connection.close()
    return received


def status(address, source, header, **how):
    """Of /healthz; None if the server closes without a response."""
    received = exchange(address, source, header, b'GET /healthz HTTP/1.0\r\n\r\n', **how)
    return int(received.split()[1]) if received else None


def client_ip(received):
    return re.search(b'"client_ip":"([^"]*)"', received)[1].decode()


@contextlib.contextmanager
def serving(text, tap=False, **how):
    with lab.Server(lab.ours(), TRUSTED + text, '--workers', '2', '--cores', 'any', tap=tap,
                    **how) as one:
        if tap:
            subprocess.run(['ip', 'address', 'add', BALANCER[tap] + '/24', 'dev', 'wbtls'],
                           check=True)
        yield one


def test_each_listener_believes_only_trusted_senders():
    for tap, balancer in BALANCER.items():
        own, port = '10.222.0.1' if tap else '127.0.0.1', server.free_port()
        with serving(f"""proxy_protocol: true, monitor_proxy_protocol: true
                     websocket {{ port: {port}, no_tls: true, proxy_protocol: true }}""",
                     tap) as one:
            clients, websocket = (one.host, one.port), (one.host, port)
            for header, seen in ((line('192.0.2.7'), '192.0.2.7'), (LOCAL, balancer),
                                 (binary('2001:db8::7'), '2001:db8::7'), (UNIX, balancer)):
                lab.expect(client_ip(exchange(clients, balancer, header)), seen)
                lab.expect(client_ip(exchange(websocket, balancer, header, UPGRADE, b'}')), seen)
            assert exchange(clients, balancer, b'', b'PING\r\n') == b''
            assert exchange(websocket, balancer, b'', UPGRADE) == b''

            refused = exchange(clients, None, line('192.0.2.7'), end=b'-ERR')
            assert client_ip(refused) == own and b'-ERR' in refused, refused
            lab.expect(client_ip(exchange(websocket, None, b'', UPGRADE, b'}')), own)
            assert b' 400 ' in exchange(websocket, None, line('192.0.2.7'), UPGRADE)

            one.counts('proxy_headers', 4)
            one.counts('proxy_local_headers', 4)
            one.counts('proxy_invalid_headers', 2)
            assert one.count('proxy_direct') >= 3
            assert len(re.findall('^wirebird_proxy_headers_total', one.text_of('/metrics'),
                                  re.M)) == 2, 'one series for each worker'


def test_monitor_allow_judges_the_client_and_cannot_be_forged():
    for tap, balancer in BALANCER.items():
        with serving(f'monitor_proxy_protocol: true, monitor_allow: [192.0.2.7, {balancer}]',
                     tap) as one:
            pages = one.host, one.http_port
            server.wait_for('a health check', lambda: status(pages, balancer, LOCAL) == 200)
            lab.expect(status(pages, balancer, line('192.0.2.7')), 200)
            lab.expect(status(pages, balancer, line('192.0.2.8')), 403)
            lab.expect(status(pages, balancer, binary('2001:db8::7')), 403)
            lab.expect(status(pages, balancer, b''), None)
            lab.expect(status(pages, balancer, line('192.0.2.8') + line('192.0.2.7')), 400)
            lab.expect(status(pages, None, b''), 403)
            lab.expect(status(pages, None, line('192.0.2.7')), 400)
            assert status(pages, None, binary('::ffff:192.0.2.7')) in (400, None)


def test_listeners_without_their_option_read_no_header():
    port, balancer = server.free_port(), BALANCER[False]
    with serving(f'proxy_protocol: true, websocket {{ port: {port}, no_tls: true }}') as one:
        pages = one.host, one.http_port
        server.wait_for('a page', lambda: status(pages, balancer, b'') == 200)
        lab.expect(status(pages, balancer, line('192.0.2.7')), 400)
        lab.expect(client_ip(exchange((one.host, port), balancer, b'', UPGRADE, b'}')), balancer)


def test_header_precedes_tls_and_may_wait_for_the_first_bytes_of_the_client():
    port, balancer, header = server.free_port(), BALANCER[False], line('192.0.2.7')
    with serving(f"""proxy_protocol: true, monitor_proxy_protocol: true
                 {lab.block('handshake_first: true')}
                 websocket {{ port: {port}, proxy_protocol: true, {lab.block()} }}""",
                 pages='-ms') as one:
        lab.expect(client_ip(exchange((one.host, one.port), balancer, header, tls=True)),
                   '192.0.2.7')
        lab.expect(client_ip(exchange((one.host, port), balancer, header, UPGRADE, b'}', True)),
                   '192.0.2.7')
        server.wait_for('a page', lambda: status((one.host, one.http_port), balancer, LOCAL,
                                                 tls=True) == 200)


def test_gateway_forwards_the_address_from_the_header():
    node = stage.Node('proxy_protocol: true', TRUSTED)
    stage.Responder(node, {'who': lambda _, headers, __: json.dumps(
        [headers['X-Forwarded-For']]).encode()})
    gateway, balancer = ('127.0.0.1', node.gateway), BALANCER[False]
    request = b'GET /who HTTP/1.1\r\nHost: h\r\n\r\n'
    for source, header, seen in (
            (balancer, line('192.0.2.7'), '192.0.2.7'), (balancer, LOCAL, balancer),
            (balancer, binary('2001:db8::7'), '2001:db8::7'), (None, b'', '127.0.0.1')):
        assert f'["{seen}"]'.encode() in exchange(gateway, source, header, request, b'"]'), seen
    assert b' 400 ' in exchange(gateway, None, line('192.0.2.7'), request)
    assert exchange(gateway, balancer, b'', request) == b''
    server.wait_for('the count', lambda: re.search('"proxy_header"} 1$', node.get('/metrics').body,
                                                   re.M))
    with socket.create_connection(gateway, server.PATIENCE, (balancer, 0)) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in line('192.0.2.7'):
            connection.sendall(bytes([byte]))
        connection.sendall(request + b'GET /who HTTP/1.0\r\n\r\n')
        assert stage.rest_of(connection).count(b'["192.0.2.7"]') == 2


def test_configurations_that_would_believe_anyone_are_refused():
    file = lab.path_of('refused.conf')
    for text, cause in (
            ('monitor_proxy_protocol: true', 'monitor_proxy_protocol needs proxy_protocol_trusted'),
            ('websocket { port: 1, no_tls: true, proxy_protocol: true }',
             'websocket proxy_protocol needs'),
            ('services { proxy_protocol: true }', 'services proxy_protocol needs'),
            ('monitor_proxy_protocol: true, monitor_allow: [192.0.2.7]\n'
             'proxy_protocol_trusted: ["0.0.0.0/0"]', 'could claim an address of monitor_allow'),
            ('proxy_protocol_trusted: []', 'proxy_protocol_trusted is empty'),
            ('proxy_protocol_trusted: [lb.example]', 'is not of the form ADDRESS/LENGTH')):
        file.write_text(text)
        seen = subprocess.run([lab.ours(), '-a', '127.0.0.1', '-p', '-1', '-c', file], text=True,
                              capture_output=True, timeout=server.PATIENCE, check=False)
        assert seen.returncode != 0 and cause in seen.stderr, seen


def test_reload_cannot_drop_the_trusted_senders():
    with serving('proxy_protocol: true') as one:
        assert not one.reload('proxy_protocol: true')


def test_log_shows_x_forwarded_for_as_nats_server_does():
    for program in lab.ours(), lab.oracle():
        port = server.free_port()
        block = f'websocket {{ listen: "127.0.0.1:{port}", no_tls: true }}'
        with lab.Server(program, block) as one:
            to = types.SimpleNamespace(address=(one.host, port), is_secure=False, is_ours=True)
            for claimed, shown in (('192.0.2.7', '192.0.2.7/'), ('2001:db8::7', '[2001:db8::7]/'),
                                   ('192.0.2.7, 192.0.2.8', ''), ('[INF] text', ''), (None, '')):
                client = peer.Peer(to, {'X-Forwarded-For': claimed})
                name = (f'] {shown}127.0.0.1:{client.socket.getsockname()[1]} - '
                        f'wid:{client.info["client_id"]} - ')
                lab.expect(client.info['client_ip'], '127.0.0.1')
                client.socket.shutdown(socket.SHUT_RDWR)
                one.logs(name + 'Client connection created')
                one.logs(name + 'Client connection closed')


def test_upgrade_needs_a_key_of_16_bytes():
    with peer.serving() as one:
        for key in 'x', 'A' * 24, 'A' * 23 + '=', 'A' * 21 + '!==', 'A' * 22 + '==A', 'A' * 22:
            lab.expect((key, peer.Peer(one, {'Sec-WebSocket-Key': key}).status), (key, 400))
        lab.expect(peer.Peer(one, {'Sec-WebSocket-Key': '+/' * 10 + 'zw=='}).status, 101)


def test_upgrade_passes_nginx_with_http_1_0():
    with peer.serving() as one:
        front, file = ('127.0.0.1', server.free_port()), lab.path_of('nginx.conf')
        temporary = ''.join(f'{kind}_temp_path {kind};' for kind in (
            'client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        file.write_text(f"""daemon off; master_process off; pid nginx.pid; events {{}}
            http {{ access_log off; {temporary}
              server {{ listen 127.0.0.1:{front[1]}; location / {{
                proxy_pass http://127.0.0.1:{one.address[1]}; proxy_http_version 1.0;
                proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;
            }} }} }}""")

        def upgraded():
            with contextlib.suppress(ConnectionRefusedError):
                return peer.Peer(types.SimpleNamespace(address=front, is_secure=False))
            return None
        with subprocess.Popen(['/usr/sbin/nginx', '-e', 'stderr', '-p', file.parent,
                               '-c', file]) as nginx:
            try:
                assert server.wait_for('nginx', upgraded).login()
            finally:
                nginx.kill()


if __name__ == '__main__':
    stage.main(globals())
