#!/usr/bin/env python3
"""The HTTP gateway under clients and services that misbehave: its memory stays bounded, and other
clients get their answers."""

import contextlib
import os
import pathlib
import random
import re
import resource
import socket

from tests import harness as server
from tests.control.services import stage
from tests.control.services.stage import Node, Responder, announce, http_service, rest_of

MIB = 1 << 20
POST = b'POST /echo HTTP/1.1\r\nHost: h\r\n'
CHUNKED = POST + b'Transfer-Encoding: chunked\r\n\r\n'


class Target(Node):
    def __init__(self, *options):
        # Freed memory shall not count as used.
        keeps_little = os.environ.get('ASAN_OPTIONS', '') + ':quarantine_size_mb=4'
        super().__init__(*options, env=os.environ | {'ASAN_OPTIONS': keeps_little})
        Responder(self, {'echo': lambda _, __, body: body})
        self.pid = self.services_pid()
        self.peak_before = self.peak()

    def peak(self):
        status = pathlib.Path(f'/proc/{self.pid}/status').read_text()
        return int(re.search(r'VmHWM:\s*(\d+)', status)[1]) * 1024

    def is_well(self):
        assert self.call('/echo', 'well').body == b'well'
        assert self.services_pid() == self.pid
        grown = self.peak() - self.peak_before
        assert grown < 64 * MIB, f'{grown // MIB} MiB more'

    def await_cuts(self, reason):
        name = f'http_gateway_cuts_total{{reason="{reason}"}}'
        server.wait_for(name, lambda: self.metric(name) > 0)


def status_of(connection):
    return int(connection.recv(12, socket.MSG_WAITALL)[9:])


def test_a_thousand_slow_heads_and_a_thousand_slow_bodies():
    node = Target('max_memory: 8MB')
    heads = [node.open(POST + b'Slow: ') for _ in range(1000)]
    node.is_well()
    bodies = []
    for i in range(1000):  # 200 MB
        bodies.append(node.open(POST + b'Content-Length: 1000000\r\n\r\n' + b'x' * 200_000))
        with contextlib.suppress(ConnectionError):
            heads[i].send(b'x')
        if i % 50 == 0:
            node.is_well()
    node.await_cuts('max_memory')
    assert node.metric('http_gateway_held_bytes') <= 8 * MIB
    assert status_of(heads[0]) == 408
    node.is_well()
    for each in heads + bodies:
        each.close()
    server.wait_for('all memory to be free', lambda: node.metric('http_gateway_held_bytes') == 0)


def test_idle_clients_make_room():
    node = Target('max_connections: 50')
    idle = [node.open() for _ in range(200)]
    node.is_well()
    assert rest_of(idle[0]) == b''
    node.await_cuts('max_connections')
    assert node.metric('http_gateway_connections') <= 50


def test_clients_that_do_not_read():
    node = Target('max_memory: 8MB')
    stalled = []

    def flood(asked):
        asked.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n')
        asked.connection.settimeout(0.5)
        try:
            for _ in range(200):
                asked.wfile.write(b'x' * MIB)
        except TimeoutError:
            stalled.append(1)
    announce(node, 'flood', 'A', address=http_service(flood))
    node.open(b'GET /flood HTTP/1.0\r\n\r\n')
    server.wait_for('the service to be held up', lambda: stalled)
    Responder(node, {'large': lambda *_: b'x' * 1_000_000})
    for _ in range(100):
        assert status_of(node.open(b'GET /large HTTP/1.1\r\nHost: h\r\n\r\n' * 10)) == 200
    node.await_cuts('max_memory')
    node.is_well()


def test_oversized_and_ambiguous_requests():
    node = Target('max_body: 4000', 'max_payload: 2000')
    for status, text in (
            (431, b'GET /' + b'x' * MIB), (431, POST + b'A: b\r\n' * 3000 + b'\r\n'),
            (413, POST + b'Content-Length: 99999999999\r\n\r\n' + b'x' * MIB),
            (413, POST + b'Content-Length: 4001\r\nExpect: 100-continue\r\n\r\n'),
            (413, POST + b'Connection: close\r\nContent-Length: 1999\r\n\r\n' + b'x' * 1999),
            (413, CHUNKED + b'1\r\nx\r\n' * 4001), (400, CHUNKED + b'1;' + b'x' * MIB),
            (400, CHUNKED + b'0\r\n' + b'A: b\r\n' * 9000),
            (400, POST + b'Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n'),
            (400, POST + b'Content-Length: 1\r\nContent-Length: 2\r\n\r\nab'),
            (501, POST + b'Transfer-Encoding: gzip\r\n\r\n'), (400, POST + b'Host: i\r\n\r\n'),
            (400, POST + b'A: b\nNats-Forged: c\r\n\r\n'), (400, b'GET /echo HTTP/1.1\r\n\r\n')):
        got = rest_of(node.open(text + b'GET /echo HTTP/1.0\r\n\r\n'))
        assert re.findall(rb'HTTP/1.1 (\d+)', got) == [b'%d' % status], (text[:80], got)
    node.is_well()
    assert node.get('/connz?state=closed').json['total'] == 0


def test_nothing_is_smuggled_to_an_http_service():
    node = Target()
    announce(node, 'web', 'A', address=http_service(
        lambda asked: f'{asked.client_address[1]} {asked.headers}'.encode()))
    first, second = (node.call('/web', 'GET /x HTTP/1.1\r\nA: ', 'GET').body for _ in range(2))
    assert first.split()[0] != second.split()[0], 'the connection was used again'
    assert b'forged' not in rest_of(
        node.open(b'GET /web HTTP/1.0\r\nX_Forwarded_For: forged\r\n\r\n'))


def test_a_service_that_is_the_gateway_makes_a_short_loop():
    node = Target()
    announce(node, 'a', 'A', address=f'127.0.0.1:{node.gateway}')
    assert node.call('/a' * 5000).status == 508


def test_damaged_requests():
    node = Target()
    choices = random.Random(1)
    whole = CHUNKED + b'2;a="b"\r\nab\r\n0\r\nA: b\r\n c\r\n\r\nGET /echo@1/%41?q HTTP/1.0\r\n\r\n'
    for _ in range(1500):
        text = bytearray(whole)
        for _ in range(choices.randint(1, 4)):
            at = choices.randrange(len(text))
            text[at:at + choices.randrange(4)] = choices.choice(
                [b'', b'\r\n', b'\r', b'\n', b' ', b'0', b'f' * 16, choices.randbytes(1)])
        with node.open(text) as connection, contextlib.suppress(ConnectionError):
            with contextlib.suppress(OSError):  # ENOTCONN after a reset
                connection.shutdown(socket.SHUT_WR)
            rest_of(connection)
    node.is_well()


def test_services_that_never_answer():
    node = Target('max_requests: 100')
    taken = []
    Responder(node, {'mute': lambda *_: taken.append(1)})
    announce(node, 'deaf', 'A',
             address=http_service(lambda asked: taken.append(1) or asked.rfile.read() or None))
    for name in (b'mute', b'deaf'):
        taken.clear()
        waiting = [node.open(b'GET /%s HTTP/1.0\r\n\r\n' % name) for _ in range(100)]
        server.wait_for('requests to wait', lambda: len(taken) == 100)
        for _ in range(400):
            assert status_of(node.open(b'GET /%s HTTP/1.0\r\n\r\n' % name)) == 503
        node.is_well()
    waiting[0].close()
    node.await_cuts('client_gone')
    node.reload('max_requests: 1, timeout: "100ms"')
    for path in ('/mute', '/deaf'):
        node.await_status(path, 504)
        assert node.call(path).status == 504  # the place is free again


if __name__ == '__main__':
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    stage.main(globals())
