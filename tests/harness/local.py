"""The Unix socket and its rings, to pass to Client or Connection in place of a server."""

import contextlib
import mmap
import os
import select
import socket
import time

from .runner import cleanup
from .waits import PATIENCE, Failure

HEADER = 65536
# Positions in Rings.words; see protocol/shm/README.md.
WRITTEN, CONSUMED, CONSUMER_WAITS, PRODUCER_WAITS, TO_CLIENT = 0, 16, 32, 48, 64


def unix(path):
    made = cleanup.enter_context(socket.socket(socket.AF_UNIX))
    made.settimeout(PATIENCE)
    made.connect(str(path))
    return made


class Rings:
    """Behaves like a socket. Python has no fences, so it always wakes, and never sleeps long."""

    family = socket.AF_UNIX

    def __init__(self, path):
        self.socket, self.timeout, self.has_ended = unix(path), PATIENCE, False
        self.socket.send(b'SHM 1\r\n')
        text, passed = b'', []
        while not passed:
            piece, passed, _, _ = socket.recv_fds(self.socket, 65536, 1)
            text += piece
            if not piece:
                raise Failure(f'no rings: {text!r}')
        self.socket.setblocking(False)
        self.greeting = text.removesuffix(b'+SHM\r\n')
        self.file = os.fdopen(passed[0], 'r+b')
        self.memory = mmap.mmap(passed[0], 0)
        self.words = memoryview(self.memory).cast('Q')
        self.size = (len(self.memory) - HEADER) // 2
        self.written = self.consumed = 0
        cleanup.callback(self.close)

    def close(self):
        self.words.release()
        for each in (self.socket, self.memory, self.file):
            each.close()

    def settimeout(self, seconds):
        self.timeout = seconds

    def wake(self):
        with contextlib.suppress(BlockingIOError, ConnectionError):
            self.socket.send(b'\0')

    def wait(self, flag, amount):
        """Returns amount() when it is not 0, or when the server has closed."""
        deadline = time.monotonic() + self.timeout
        while not amount() and not self.has_ended:
            if time.monotonic() > deadline:
                raise TimeoutError('the ring does not move')
            self.words[flag] = 1
            if not amount() and select.select([self.socket], [], [], 0.05)[0]:
                self.has_ended = True
                with contextlib.suppress(ConnectionError):
                    self.has_ended = not self.socket.recv(4096)
        return amount()

    def sendall(self, data):
        def space():
            return self.size - self.written + self.words[CONSUMED]

        while data and (free := self.wait(PRODUCER_WAITS, space)):
            at = self.written % self.size
            piece = data[:min(free, self.size - at)]
            self.memory[HEADER + at:HEADER + at + len(piece)] = piece
            data = data[len(piece):]
            self.words[WRITTEN] = self.written = self.written + len(piece)
            self.wake()

    def recv(self, most):
        piece, self.greeting = self.greeting, b''
        if piece:
            return piece
        unread = self.wait(TO_CLIENT + CONSUMER_WAITS,
                           lambda: self.words[TO_CLIENT + WRITTEN] - self.consumed)
        at = HEADER + self.size + self.consumed % self.size
        piece = self.memory[at:at + min(unread, most)]
        self.words[TO_CLIENT + CONSUMED] = self.consumed = self.consumed + len(piece)
        self.wake()
        return piece
