"""A hub and a leaf node with a long or interrupted line between them."""

import contextlib
import queue
import socket
import threading
import time

from tests.harness import WIREBIRD, free_port, settle
from tests.links.relay import Relay
from tests.mqtt.brokers import Broker


class Line(Relay):
    """Adds `delay` in each direction without limiting the throughput."""

    def __init__(self, target_port, delay):
        self.interruption = threading.Lock()  # no bytes pass while a test holds it
        super().__init__(target_port, delay=delay)

    def copy(self, source, sink, direction):
        pieces = queue.SimpleQueue()
        sender = threading.Thread(target=self.send_when_due, args=[pieces, sink], daemon=True)
        sender.start()
        with contextlib.suppress(OSError):
            while piece := source.recv(1 << 18):
                pieces.put((time.monotonic() + self.delay, piece))
        pieces.put(None)
        sender.join()

    def send_when_due(self, pieces, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for due, piece in iter(pieces.get, None):
                time.sleep(max(0, due - time.monotonic()))
                with self.interruption:
                    pass
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_WR)


class Sites:
    """`more` is top-level text for the hub, which has the JetStream domain `hub`."""

    def __init__(self, binary=WIREBIRD, more='', delay=0, **how):
        self.binary, self.how, port = binary, how, free_port()
        self.hub = Broker(
            binary, f'{more}\nleafnodes {{ listen: "127.0.0.1:{port}", no_advertise: true }}',
            'js_api_timeout: "60s"', 'domain: hub', name='hub', **how)
        self.line = Line(port, delay)

    def edge(self, remote='', login='', jetstream=None, name='edge'):
        """Starts a leaf node. Without `jetstream`, it uses the JetStream of the hub."""
        url = f'nats://{login}127.0.0.1:{self.line.port}'
        made = Broker(self.binary,
                      f'leafnodes {{ remotes: [{{url: "{url}", compression: off, {remote}}}] }}',
                      'js_api_timeout: "60s"\n' + ('' if jetstream else 'js_domain: hub'),
                      jetstream, name=name, **self.how)
        settle([made.client()], [self.hub.client(login.partition(':')[0] or None)])
        return made
