#!/usr/bin/env python3
"""WebSocket clients that read slowly, stop reading or attack. Needs root for a TAP device."""

import concurrent.futures
import random
import re
import signal
import socket
import sys

from tests import harness as server
from tests.tls import lab
from tests.websocket import peer
from tests.websocket.peer import BINARY, CLOSE, COMPRESSED, FINAL, Peer, logged_in, serving


def metric(one, name):
    page = one.get('/metrics')
    values = re.findall(rf'^\w*{name}_total\S* (\d+)$', getattr(page, 'body', page), re.M)
    assert values, name
    return sum(map(int, values))


def on_each_path(rest):
    for tap in (False, True):
        for block in ('', lab.block()):
            yield serving(block, rest, tap=tap)


def test_reader_that_lags_slows_its_publisher_and_gets_everything():
    payloads = [b'%d\r\n%s\r\n' % (size, random.Random(size).randbytes(size))
                for size in range(1, 500_000, 7001)]
    for started in on_each_path('max_pending: 8MB, write_deadline: "300s"'):
        with started as one, concurrent.futures.ThreadPoolExecutor() as pool:
            reader, writer = logged_in(one), logged_in(one)
            reader.command(b'SUB a 1\r\n')
            sent = pool.submit(writer.command, b''.join(b'PUB a ' + each for each in payloads))
            for each in payloads:
                assert reader.read_through(each[-20:]) == b'MSG a 1 ' + each
            assert sent.result() == b'PONG\r\n'


def test_reader_that_stops_is_a_slow_consumer():
    for started in on_each_path('write_deadline: "500ms"'):
        with started as one:
            reader = logged_in(one)
            reader.send(b''.join(b'SUB a %d\r\n' % i for i in range(32)) +
                        b'PUB a 500000\r\n' + bytes(500_000) + b'\r\n')
            server.wait_for('its end', lambda one=one: 'Slow Consumer' in one.read_log())


def test_stranger_gets_no_more_than_64_kib_decompressed():
    starts = (b'PUB a 1000000\r\n', b'CONNECT {"name":"', b'CONNECT {}\r\n', b'CONNECT', b'')
    with serving('compression: true', 'authorization {token: t, timeout: 300}') as one:
        for count, start in enumerate(starts, 1):
            client = Peer(one, peer.DEFLATE)
            client.send(peer.deflated(start + b' ' * 10_000_000), FINAL | COMPRESSED | BINARY)
            client.read_through(b'never')
            inflated = server.wait_for('a count', lambda: metric(one, 'websocket_inflated_bytes'))
            assert inflated <= count * 64 * 1024, start
        client = Peer(one, peer.DEFLATE)
        eager = b'CONNECT {"auth_token":"t"}\r\nPUB a 900000\r\n' + bytes(900_000) + b'\r\n'
        client.send(peer.deflated(eager), FINAL | COMPRESSED | BINARY)
        assert client.command() == b'+OK\r\n+OK\r\nPONG\r\n'


def test_faults_are_answered_counted_and_logged():
    with serving('compression: true, origin: "http://a"') as one:
        assert Peer(one, {'Cookie': 'a' * 17_000}).status == 431
        assert Peer(one, {'Content-Length': '5'}).status == 400
        assert Peer(one, line='GET /mqtt HTTP/1.1').status == 404
        assert Peer(one, {'Origin': 'http://b'}).status == 403
        for offer, status in ((peer.DEFLATE, 1007), (None, 1002)):
            client = logged_in(one, offer)
            client.send(b'\xff\xff', FINAL | COMPRESSED | BINARY)
            client.read_through(b'never')
            assert client.controls == [(FINAL | CLOSE, status)], client.controls
        for name, count in (('invalid_handshakes', 3), ('forbidden_origins', 1), ('handshakes', 2),
                            ('invalid_compression', 1), ('invalid_frames', 1)):
            server.wait_for(name, lambda n=name, c=count: metric(one, 'websocket_' + n) == c)
        server.wait_for('a line', lambda: 'handshake error: request too long' in one.read_log())


def is_closed(address):
    with socket.socket() as late:
        return late.connect_ex(address) != 0


def test_lame_duck_closes_the_port_and_shutdown_says_going_away():
    rest = 'lame_duck_grace_period: "100s", dataplane {workers: 1}'
    with serving('handshake_timeout: 300', rest) as one, \
         socket.create_connection(one.address) as halfway:
        halfway.sendall(b'GET / HT')
        client = logged_in(one)
        one.child.send_signal(signal.SIGUSR2)
        assert client.next_info()['ldm']
        server.wait_for('the port to close', lambda: is_closed(one.address))
        assert one.stop() == 0
        client.read_through(b'never')
        assert client.controls == [(FINAL | CLOSE, 1001)], client.controls


if __name__ == '__main__':
    sys.exit(peer.run_as_root(dict(globals())))
