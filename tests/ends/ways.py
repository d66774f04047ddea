"""The ways in which a peer ends its connection after the server has received its input."""

import contextlib
import fcntl
import signal
import socket
import struct
import termios

from tests.harness import expect, wait_for
from tests.harness.processes import status_of


def wait_for_acknowledgement(end):
    if end.family != socket.AF_UNIX:
        wait_for('the ACK', lambda: fcntl.ioctl(end, termios.TIOCOUTQ, bytes(4)) == bytes(4))


def close(end):
    wait_for_acknowledgement(end)
    end.close()


def reset(end):
    if end.family != socket.AF_UNIX:
        end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
    close(end)


@contextlib.contextmanager
def frozen(server):
    """The server finds all input and its end at once. For kernel sockets only."""
    server.signal(signal.SIGSTOP)
    wait_for('the stop', lambda: status_of(server.child.pid)['State'][0] == 'T')
    yield
    server.signal(signal.SIGCONT)


def numbered(line, numbers):
    """`line` is an operation without the size, such as `PUB subject`."""
    return ''.join(f'{line} {len(str(each))}\r\n{each}\r\n' for each in numbers)


def expect_numbers(collector, subject, count):
    try:
        expect([int(collector.take(subject).body) for _ in range(count)], list(range(count)))
    except TimeoutError as error:
        raise AssertionError(f'messages on {subject} are missing') from error
