"""Servers with a WebSocket port, and a client that sends any request and any frame."""

import contextlib
import json
import os
import socket
import struct
import sys
import zlib
from unittest import mock

from tests import harness as server
from tests.control import port_test
from tests.tls import lab

MORE, TEXT, BINARY, CLOSE, PING, PONG = 0, 1, 2, 8, 9, 10
FINAL, COMPRESSED = 0x80, 0x40
FLUSH_TAIL = b'\0\0\xff\xff'
DEFLATE = {'Sec-WebSocket-Extensions': 'permessage-deflate; client_max_window_bits'}
WIREBIRD = server.WIREBIRD


@contextlib.contextmanager
def serving(block='', rest='', binary=WIREBIRD, tap=False, port=None):
    """A server with `block` in its block websocket. Ours must end without leftovers."""
    host, port = port_test.OURS if tap else '127.0.0.1', port or server.free_port()
    is_secure = 'tls {' in block
    file = lab.path_of(f'{port}.conf')
    file.write_text(f'websocket {{\nlisten: "{host}:{port}"\nno_tls: {str(not is_secure).lower()}\n'
                    f'{block}\n}}\n{rest}\n', encoding='utf-8')
    one = port_test.PortServer('tap', '-c', file) if tap else server.Server(binary, '-c', file)
    one.file, one.address, one.is_secure = file, (host, port), is_secure
    one.is_ours = binary == WIREBIRD
    one.url = f'{"wss" if is_secure else "ws"}://{host}:{port}'
    try:
        yield one
        assert binary != WIREBIRD or one.stop() == 0, one.log
    finally:
        one.close()


def masked(first, payload=b''):
    """A client's frame with this first byte."""
    size, key = len(payload), b'\x12\x34\x56\x78'
    length = (bytes([0x80 | size]) if size < 126 else
              struct.pack('!BH', 0xfe, size) if size < 65536 else struct.pack('!BQ', 0xff, size))
    mask = int.from_bytes((key * (size // 4 + 1))[:size], 'big')
    return (bytes([first]) + length + key +
            (int.from_bytes(payload, 'big') ^ mask).to_bytes(size, 'big'))


def deflated(message):
    packer = zlib.compressobj(wbits=-15)
    return (packer.compress(message) + packer.flush(zlib.Z_SYNC_FLUSH)).removesuffix(FLUSH_TAIL)


class Peer:
    """Sends a request; a header of None is left out. After an upgrade it has read INFO."""

    def __init__(self, to, headers=None, line='GET / HTTP/1.1', shows=None):
        self.socket = socket.create_connection(to.address, server.PATIENCE)
        if to.is_secure:
            self.socket = lab.terms(shows).wrap_socket(self.socket, server_hostname='localhost')
        self.to = to
        self.input = self.socket.makefile('rb')
        self.unread, self.controls, self.compressed = bytearray(), [], 0
        fields = {'Host': 'example.org:80', 'Upgrade': 'websocket', 'Connection': 'Upgrade',
                  'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==', 'Sec-WebSocket-Version': '13'}
        lines = [f'{name}: {text}' for name, text in (fields | (headers or {})).items() if text]
        self.socket.sendall('\r\n'.join([line, *lines, '\r\n']).encode())
        head = list(iter(lambda: self.input.readline().decode().strip(), ''))
        if not head:
            raise ConnectionError('closed without a response')
        self.status = int(head[0].split()[1])
        self.headers = {name.lower(): text for name, text in (x.split(': ', 1) for x in head[1:])}
        if self.status == 101:
            self.info = self.next_info()

    def next_info(self):
        if not self.read_through(b'INFO ').endswith(b'INFO '):
            raise ConnectionError('closed without INFO')
        return json.loads(self.read_through(b'\r\n'))

    def send(self, payload, first=FINAL | BINARY):
        self.socket.sendall(masked(first, payload))

    def read_frame(self):
        """Returns the first byte and the payload; CLOSE without FINAL at the end of the stream."""
        first, size = self.input.read(2) or (CLOSE, 0)
        if size >= 126:
            size = int.from_bytes(self.input.read(2 if size == 126 else 8), 'big')
        return first, self.input.read(size)

    def read_through(self, end):
        """Data up to and with `end`, or all up to the close. Control frames go to `controls`."""
        while end not in self.unread:
            first, payload = self.read_frame()
            if first & COMPRESSED:
                self.compressed += 1
                payload = zlib.decompressobj(-15).decompress(payload + FLUSH_TAIL)
            if first & 15 == CLOSE:
                # On a busy machine nats-server often closes without its close frame.
                is_lost = first == CLOSE and not self.to.is_ours
                status = int.from_bytes(payload[:2], 'big')
                self.controls.append(mock.ANY if is_lost else (first, status))
                break
            if first & 15 > CLOSE:
                self.controls.append((first, payload))
            else:
                self.unread += payload
        taken, found, self.unread = self.unread.partition(end)
        return bytes(taken.replace(b'PING\r\n', b'') + found)

    def command(self, text=b''):
        self.send(text + b'PING\r\n')
        return self.read_through(b'PONG\r\n')

    def login(self, **options):
        """Returns whether the server accepts it."""
        said = json.dumps({'verbose': False, 'protocol': 1} | options)
        is_accepted = self.command(f'CONNECT {said}\r\n'.encode()) == b'PONG\r\n'
        if is_accepted and self.unread.startswith(b'INFO '):
            self.next_info()  # `connect_info` arrives in the frame of the first PONG
        return is_accepted


def logged_in(to, headers=None, **options):
    one = Peer(to, headers)
    assert one.login(**options)
    return one


def run_as_root(tests):
    """As server.run(), for tests that make a TAP device."""
    if not server.is_privileged() or not os.path.exists('/dev/net/tun'):
        print('important: a TAP device needs root')
        return 77
    return server.run(tests, sys.argv[1:])
