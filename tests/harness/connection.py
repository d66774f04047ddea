"""A TCP connection on which a test sends and reads the bytes or lines of the NATS protocols."""

import contextlib
import json
import re
import socket
import ssl
import time

from . import certificates
from .runner import cleanup
from .waits import PATIENCE, Failure

# Only a whole line is a PING: interest in $SYS.REQ.SERVER.PING ends with the same bytes.
PING = re.compile(rb'^PING\r\n', re.MULTILINE)


def as_bytes(text):
    return text.encode(errors='surrogateescape') if isinstance(text, str) else text


def as_text(data):
    return data.decode(errors='surrogateescape')


class Connection:
    """Sends nothing by itself except PONG, so it can play a client, route, leaf node or gateway.

    `to` is a server, a port of the loopback, (host, port) or a connected socket. `port` selects
    another port of that server. The connection is closed at the end of the test."""

    patience = PATIENCE

    def __init__(self, to, port=None):
        if isinstance(to, int):
            to = '127.0.0.1', to
        elif hasattr(to, 'port'):
            to = to.host, port or to.port
        self.socket = socket.create_connection(to, self.patience) if isinstance(to, tuple) else to
        if getattr(self.socket, 'family', None) != socket.AF_UNIX:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received, self.info, self.is_closed = b'', {}, False
        cleanup.callback(self.close)

    def close(self):
        self.is_closed = True
        self.socket.close()

    def greeted(self):
        """Reads INFO into `info`."""
        self.info = json.loads(self.read_through(b'\r\n').removeprefix(b'INFO '))
        return self

    def secured(self, context=None, host='localhost', **how):
        context = context or certificates.context()
        self.socket = context.wrap_socket(self.socket, server_hostname=host, **how)
        return self

    def logged_in(self, **options):
        self.command('CONNECT ' + json.dumps({'verbose': False} | options) + '\r\n')
        return self

    def send(self, data):
        """If the server has closed, the next read finds that, and the error in front of it."""
        if not self.is_closed:
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                self.socket.sendall(as_bytes(data))

    def command(self, data):
        """Sends, and returns the bytes that arrive until the server has dealt with it."""
        self.send(as_bytes(data) + b'PING\r\n')
        return self.read_through(b'PONG\r\n')

    def read_until(self, is_enough, deadline=None):
        """Appends to `received`. Returns False if the connection ends first."""
        deadline = deadline or time.monotonic() + self.patience
        while not is_enough():
            if self.is_closed:
                return False
            if (left := deadline - time.monotonic()) <= 0:
                raise TimeoutError(f'timed out with {self.received[-300:]!r}')
            self.socket.settimeout(left)
            try:
                piece = self.socket.recv(1 << 16)
            except ConnectionError:
                piece = b''
            self.received += piece
            self.is_closed = not piece
        return True

    def read_through(self, end):
        """Returns the bytes up to and including `end`. PINGs are answered and left out."""
        def has_end():
            if b'PING\r\n' in self.received:
                self.received, pings = PING.subn(b'', self.received)
                self.send('PONG\r\n' * pings)
            return end in self.received

        if not self.read_until(has_end):
            raise Failure(f'closed while waiting for {end!r}: {self.received[-2000:]!r}')
        taken, self.received = self.received.split(end, 1)
        return taken + end

    def lines_through(self, beginning):
        """Returns the lines up to and including the next one that begins so, without PINGs."""
        lines, deadline = [], time.monotonic() + self.patience
        while not lines or not lines[-1].startswith(beginning):
            if not self.read_until(lambda: b'\r\n' in self.received, deadline):
                raise Failure(f'closed while waiting for {beginning!r}: {lines[-3:]}')
            line, self.received = self.received.split(b'\r\n', 1)
            if line == b'PING':
                self.send('PONG\r\n')
            else:
                lines.append(as_text(line))
        return lines

    def line(self, beginning=''):
        """Returns the next line that begins so."""
        return self.lines_through(beginning)[-1]

    def lines_after(self, text):
        """As command(), but returns lines."""
        self.send(text + 'PING\r\n')
        return self.lines_through('PONG')

    def rest(self):
        """Returns the bytes that arrive until the server closes. It answers nothing."""
        with contextlib.suppress(ssl.SSLError):
            self.read_until(lambda: False)
        return self.received
