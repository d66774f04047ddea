"""A burst of numbered messages, and a subscriber that checks them at a limited rate."""

import threading
import time

MESSAGE_BYTES = 1000
PIECE_MESSAGES = 64


def piece(front, number):
    return (b'%s %d\r\n%-*d\r\n' % (front, MESSAGE_BYTES, MESSAGE_BYTES, number)) * PIECE_MESSAGES


def pieces_in(megabytes):
    return megabytes * 1_000_000 // (MESSAGE_BYTES * PIECE_MESSAGES)


def start_burst(publisher, megabytes):
    """Publishes as fast as the server reads. Returns the thread that does so."""
    def run():
        for number in range(pieces_in(megabytes)):
            publisher.send(piece(b'PUB burst', number))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def start_answers(service, slow_reply, other_reply):
    """Publishes 60 MB for one caller, and then `done` for another one."""
    def run():
        for _ in range(600):
            service.publish(slow_reply, bytes(100_000))
        service.publish(other_reply, 'done')

    threading.Thread(target=run, daemon=True).start()


def read_burst(subscriber, megabytes, megabytes_per_second=None):
    """Returns the share of the burst that arrives in order. The sid has to be 1."""
    begin, count = time.monotonic(), pieces_in(megabytes)
    for number in range(count):
        expected = piece(b'MSG burst 1', number)
        while not subscriber.received.startswith(expected):
            if not subscriber.read_until(lambda: len(subscriber.received) >= len(expected)):
                return number / count
            if not subscriber.received.startswith(expected):
                skip_other_line(subscriber)
        subscriber.received = subscriber.received[len(expected):]
        if megabytes_per_second:
            due = begin + number / count * megabytes / megabytes_per_second
            time.sleep(max(due - time.monotonic(), 0))
    return 1


def skip_other_line(subscriber):
    """Removes a PING or an INFO, which are the only lines with an I."""
    def rest():
        return subscriber.received.partition(b'I')[2]

    assert b'I' in subscriber.received, 'a message is missing or out of order'
    subscriber.read_until(lambda: b'\n' in rest())
    front = subscriber.received.partition(b'I')[0].removesuffix(b'P')
    subscriber.received = front + rest().partition(b'\n')[2]
