"""An orderly stop stores every message that the server has confirmed."""

import contextlib
import signal
import threading
import time

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, Node, add_stream, call
from tests.engine.scripted_engine import frozen_engine
from tests.harness import Failure, cleanup, expect, wait_for

COUNT = 8000
RECORD = b'PUB S 1000\r\n' + b'x' * 1000 + b'\r\n'


def count_of(node):
    return call(node.client(), 'STREAM.INFO.S')['state']['messages']


def stored_in(node, engine=NEWEST):
    with Node(store=node.store, engine=engine, workers=1) as again:
        return count_of(again)


def publish_records(node, count=COUNT):
    job = node.client()
    job.send(RECORD * count)
    job.flush().close()


def test_flushed_messages_are_stored_before_the_engine_stops():
    for engine, number, inside, count in (
            (NEWEST, signal.SIGUSR2, '', COUNT), (OLDEST, signal.SIGINT, '', COUNT),
            (NEWEST, signal.SIGINT, 'sync_interval: always', 300)):
        node = Node(engine=engine, inside=inside, workers=2)
        add_stream(admin := node.client(), 'S')
        admin.close()
        publish_records(node, count)
        node.signal(number)
        expect((node.wait_for_end(), stored_in(node, engine)), (0, count))


def test_the_stop_waits_for_an_engine_that_reads_its_link_late():
    node = Node(workers=1)
    add_stream(node.client(), 'S')
    with frozen_engine(node):
        publish_records(node)
        node.signal(signal.SIGINT)
        node.wait_for_line('Initiating Shutdown')
        time.sleep(3)  # longer than the workers wait
    expect((node.wait_for_end(), stored_in(node)), (0, COUNT))


def test_a_publisher_that_goes_on_does_not_prolong_the_stop():
    """It keeps 50 messages under way, so the stream's queue is hardly ever empty."""
    node = Node(inside='sync_interval: always', workers=1)
    add_stream(client := node.client().subscribe('acks'), 'S')

    def publish():
        with contextlib.suppress(OSError, Failure):  # the connection ends
            client.send('PUB S acks 1\r\nx\r\n' * 50)
            while client.take():
                client.send('PUB S acks 1\r\nx\r\n')
    (thread := threading.Thread(target=publish)).start()
    cleanup.callback(thread.join)
    wait_for('messages', lambda: count_of(node) > 100)
    expect(node.stop(), 0)


if __name__ == '__main__':
    engines.main(globals())
