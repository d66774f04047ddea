"""What tests and measurements of compressed links share: a metered line, and JSON messages."""

import contextlib
import json
import random
import socket
import threading
import time

from tests.harness import cleanup, free_port

TUNNEL_IS_OPEN = b'HTTP/1.1 200 Connection established\r\nVia: test\r\n\r\n'


def json_messages(count, seed=1):
    choices = random.Random(seed)
    return [json.dumps({
        'device': f'sensor-{choices.randrange(200):04}', 'sequence': number,
        'site': choices.choice(['rotterdam', 'singapore', 'santos']),
        'time_ms': 1_700_000_000_000 + 37 * number, 'firmware': '4.2.1',
        'readings': {'temperature': round(choices.gauss(21, 3), 1),
                     'humidity': choices.randrange(30, 70), 'battery': choices.randrange(100)},
        'status': choices.choice(['ok', 'ok', 'ok', 'degraded'])}) for number in range(count)]


class Relay:
    """Passes connections on to one port of the loopback, and counts the bytes in each direction.

    With `respond`, a function from a request to its response, it is an HTTP proxy. It ignores the
    target that a request names. `delay` is added to each piece on its way."""

    def __init__(self, target_port, respond=None, delay=0):
        self.target_port, self.respond, self.delay = target_port, respond, delay
        self.port, self.requests, self.counts = free_port(), [], {'up': 0, 'down': 0}
        self.corrupts = None  # the direction whose next long piece is damaged
        self.locks = {'up': threading.Lock(), 'down': threading.Lock()}  # each holds its direction
        self.listener = socket.create_server(('127.0.0.1', self.port))
        cleanup.callback(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                threading.Thread(target=self.serve, args=[near], daemon=True).start()

    def serve(self, near):
        with near, contextlib.suppress(OSError):
            if self.respond and not self.open_tunnel(near):
                return
            with socket.create_connection(('127.0.0.1', self.target_port)) as far:
                back = threading.Thread(target=self.copy, args=[far, near, 'down'], daemon=True)
                back.start()
                self.copy(near, far, 'up')
                back.join()

    def open_tunnel(self, near):
        request = b''
        while not request.endswith(b'\r\n\r\n'):
            if not (piece := near.recv(4096)):
                return False
            request += piece
        self.requests.append(request.decode())
        if (response := self.respond(request.decode())) is None:
            return False
        near.sendall(response)
        if response.endswith(TUNNEL_IS_OPEN):
            return True
        near.recv(1)  # until the client gives up
        return False

    def copy(self, source, sink, direction):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := source.recv(1 << 18):
                self.counts[direction] += len(piece)
                if self.corrupts == direction and len(piece) > 1000:
                    self.corrupts, piece = None, piece[:500] + b'\x7f' * 100 + piece[600:]
                if self.delay:
                    time.sleep(self.delay)
                with self.locks[direction]:
                    sink.sendall(piece)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)
