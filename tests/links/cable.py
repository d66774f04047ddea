"""A TCP proxy in front of a listener, with which a test cuts or holds up the links to it."""

import contextlib
import socket
import threading
import time

from tests import harness as server
from tests.harness import nodes


class Cable:
    """Passes connections from `port` on to `target`. `changes` counts the connections that have
    begun or ended. `delay`: the seconds that each piece takes from the dialler to the listener."""

    def __init__(self, target, delay=0):
        self.target, self.delay, self.port = target, delay, server.free_port()
        self.changes = 0
        self.sockets = []
        self.answers_pass = threading.Event()  # bytes from the listener to the dialler
        self.answers_pass.set()
        self.listener = socket.create_server(('127.0.0.1', self.port))
        threading.Thread(target=self.accept, daemon=True).start()
        nodes.cleanup.callback(self.remove)

    def accept(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                near, _ = self.listener.accept()
                try:
                    far = socket.create_connection(('127.0.0.1', self.target))
                except OSError:
                    near.close()
                    continue
                self.changes += 1
                self.sockets += [near, far]
                for ends in ((near, far, False), (far, near, True)):
                    ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self.carry, args=ends, daemon=True).start()

    def carry(self, source, sink, is_answer):
        with contextlib.suppress(OSError):
            while piece := source.recv(1 << 16):
                if is_answer:
                    self.answers_pass.wait()
                elif self.delay:
                    time.sleep(self.delay)  # the latency of the path
                sink.sendall(piece)
        self.changes += 1
        end(source, sink)

    def cut(self):
        """Ends the connections. New ones can be made at once."""
        end(*self.sockets)

    def remove(self):
        self.answers_pass.set()
        end(self.listener, *self.sockets)
        for each in self.sockets:
            each.close()


def end(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)
