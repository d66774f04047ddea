"""`no_fast_producer_stall` and `write_timeout` on links that lag, beside nats-server."""

import contextlib
import socket
import threading

from tests.harness import Server, cleanup, free_port, main, newest, on_both, settle, wait_for

# The block of the server under test, and that of the server which it dials.
LINKS = {
    'cluster': ('name: c, listen: "127.0.0.1:-1", pool_size: -1, routes: [URL]',
                'name: c, pool_size: -1'),
    'gateway': ('name: near, listen: "127.0.0.1:-1", gateways: [{name: far, url: URL}]',
                'name: far'),
    'leafnodes': ('remotes: [{url: URL, first_info_timeout: "60s"}]', 'compression: off')}
CHUNK = 1 << 16


class Valve:
    """Relays connections to a port. While it is shut, each read towards that needs a permit."""

    def __init__(self, port):
        self.listener = cleanup.enter_context(socket.create_server(('127.0.0.1', 0)))
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2 * CHUNK)
        self.url = f'"nats://127.0.0.1:{self.listener.getsockname()[1]}"'
        self.is_shut, self.permits = False, threading.Semaphore(0)
        threading.Thread(target=self.accept, args=[port], daemon=True).start()
        cleanup.callback(self.listener.shutdown, socket.SHUT_RDWR)
        cleanup.callback(self.open)

    def open(self):
        self.is_shut = False
        self.permits.release(100)

    def accept(self, port):
        with contextlib.suppress(OSError):
            while True:
                near, far = self.listener.accept()[0], socket.create_connection(('127.0.0.1', port))
                for arguments in (near, far, True), (far, near, False):
                    threading.Thread(target=self.relay, args=arguments, daemon=True).start()

    def relay(self, source, sink, is_limited):
        with contextlib.suppress(OSError):
            while data := source.recv(CHUNK):
                if is_limited and self.is_shut:
                    self.permits.acquire()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


def shut_link(binary, kind, top, inside=''):
    """Returns the server, the valve, two publishers, and a subscriber behind the valve."""
    port, (own, other) = free_port(), LINKS[kind]
    far = Server(newest(), config=f'''write_deadline: "1h"
        {kind} {{ listen: "127.0.0.1:{port}", authorization {{ timeout: 60 }}, {other} }}''')
    valve, reader = Valve(port), far.client().subscribe('data')
    near = Server(binary, workers=2, config=f'''write_deadline: "1h", {top}
        {kind} {{ {own.replace('URL', valve.url)}\n{inside} }}''')
    publishers = [near.client(), near.client()]
    settle(publishers, [reader])
    settle(publishers, [reader])  # the first marker may have been in the first list of interest
    valve.is_shut = True
    return near, valve, publishers, reader


@on_both
def test_no_fast_producer_stall_drops_messages_and_keeps_the_link(binary):
    for kind in LINKS:
        near, valve, publishers, reader = shut_link(
            binary, kind, 'max_pending: 2MB, no_fast_producer_stall: true')
        for size in CHUNK, 100:
            for each in publishers:
                for _ in range(128):
                    each.publish('data', bytes(size))
                assert not each.flush().is_closed
        valve.open()
        settle(publishers, [reader])
        lost = 512 - sum(each.subject == 'data' for each in reader.messages)
        assert 0 < lost < 512 and not near.has_logged('Slow Consumer'), kind
        if near.is_ours:  # markers may have been dropped too
            wait_for('the count', lambda: (
                sum(near.samples('broker_policy_dropped_msgs_total')) >= lost))


@on_both
def test_write_timeout_close_ends_a_link_that_makes_progress(binary):
    for kind in LINKS:
        near, valve, publishers, _ = shut_link(
            binary, kind, 'max_pending: 256MB', 'write_deadline: "400ms", write_timeout: close')

        def falls_behind():
            publishers[0].publish('data', bytes(4 * CHUNK))
            valve.permits.release()
            return near.has_logged('connection closed: Slow Consumer (Write Deadline)')
        wait_for('the end of the link in ' + kind, falls_behind)


if __name__ == '__main__':
    main(globals())
