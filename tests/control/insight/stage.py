"""Servers with steady traffic, for the tests of the traffic insight and the dashboard."""

import contextlib
import select
import threading
import time

from tests import harness as server
from tests.harness import nodes


class Steady:
    """A client that publishes each subject `each` times per tick, and discards what it receives.

    Subjects are bytes or text. It stops with the test, or when its server goes."""

    def __init__(self, node, name, subjects=(), each=1, subscribe=(), user=None, size=16):
        login = {'user': user, 'pass': user} if user else {}
        self.client = node.client(name=name, **login)
        self.client.command(''.join(f'SUB {one} {sid}\r\n' for sid, one in enumerate(subscribe)))
        encoded = [one if isinstance(one, bytes) else one.encode() for one in subjects]
        self.batch = b''.join(b'PUB %s %d\r\n%s\r\n' % (one, size, b'x' * size) * each
                              for one in encoded)
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        nodes.cleanup.callback(self.stop)

    def run(self, tick=0.05):
        link = self.client.socket
        link.settimeout(server.PATIENCE)
        due = time.monotonic()
        with contextlib.suppress(OSError):
            while not self.stopped.is_set():
                if time.monotonic() >= due:
                    due = max(due + tick, time.monotonic() - tick)
                    link.sendall(self.batch)
                if select.select([link], [], [], max(due - time.monotonic(), 0))[0]:
                    received = link.recv(1 << 20)
                    if not received:
                        return
                    if b'PING\r\n' in received:
                        link.sendall(b'PONG\r\n')

    def stop(self):
        self.stopped.set()
        self.thread.join()


def wait_for_page(node, target, condition):
    """Returns the JSON of an endpoint once the condition holds for it."""
    last = None

    def holds():
        nonlocal last
        answer = node.get(target)
        last = answer.json if answer.status == 200 else answer.body
        select.select([], [], [], 0.05)  # asking costs the server more than waiting costs the test
        return answer.status == 200 and condition(last)
    try:
        server.wait_for(target, holds)
    except server.Failure as failure:
        raise server.Failure(f'{failure}; its last answer: {last}') from None
    return last


def by(key, rows):
    return {row.get(key): row for row in rows}
