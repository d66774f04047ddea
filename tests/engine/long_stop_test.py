"""The deadline of a stop runs only while the engine makes no progress."""

import contextlib
import os
import signal
import socket

from tests.engine import engines
from tests.engine.engines import Node, add_stream
from tests.engine.scripted_engine import frozen_engine
from tests.harness import PATIENCE, Server, cleanup, expect, expect_end, folder, wait_for

CONSUMERS = 3000  # the engine needs about 10 ms to stop each


def test_an_engine_with_many_consumers_ends_by_itself_and_systemd_waits():
    manager = cleanup.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    manager.bind(str(folder() / 'notify'))
    manager.setblocking(False)
    node = Server(config=engines.settings(folder()), workers=1,
                  env=os.environ | {'NOTIFY_SOCKET': manager.getsockname()})
    add_stream(client := node.client(), 'S', max_consumers=CONSUMERS)
    for number in range(CONSUMERS):
        engines.call(client, f'CONSUMER.CREATE.S.C{number}', stream_name='S',
                     config={'durable_name': f'C{number}', 'ack_policy': 'explicit'})
    node.signal(signal.SIGINT)
    notices = []

    def has_ended():
        with contextlib.suppress(BlockingIOError):
            notices.append(manager.recv(4096))
        return node.child.poll() is not None
    wait_for('the end', has_ended, 10 * PATIENCE)
    expect(node.wait_for_end(), 0)
    assert 'engine: JetStream Shutdown' in node.log
    assert sum(b'EXTEND_TIMEOUT_USEC' in each for each in notices) > 5, notices


def test_a_frozen_engine_is_killed():
    node = Node(workers=1)
    expect_end('wirebird-engine', 1)
    with frozen_engine(node):
        node.signal(signal.SIGINT)
        expect(node.child.wait(2 * PATIENCE), 0)
    assert 'The storage engine does not end, and is killed' in node.read_log()


if __name__ == '__main__':
    engines.main(globals())
