"""Loads a NATS server over a long path: one client behind the cable, one near the server.

    wan_load.py MODE ADDRESS SECONDS FAR_PID NEAR_PID SERVER_PID

Prints {"value": ..., "silence": ...}.
MODE: down (the far client subscribes), up (it publishes), echo (it publishes 20 small messages a
second to itself), fresh (a new far client for each message). The last three: any process in the
network namespace of a client or of the server.
"""

import concurrent.futures
import ctypes
import json
import selectors
import socket
import subprocess
import sys
import time

PORT = 4222
BULK_BYTES = 16384
AHEAD_MAX = 8_000_000  # bytes under way: below any limit for slow consumers
CLONE_NEWNET = 0x40000000
FRESH_BYTES = 30_000
# Latencies are those of many clients side by side: one alone has too few losses for a quantile.
SIDE_BY_SIDE = 12
libc = ctypes.CDLL(None, use_errno=True)


def enter(pid):
    """Goes to the network namespace of process `pid`."""
    with open(f'/proc/{pid}/ns/net') as namespace:
        if libc.setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), 'setns')


def check_congestion_control(pids):
    """Some machines prefer another one, and then it is another comparison."""
    for pid in pids:
        enter(pid)
        said = subprocess.run(['ss', '-tinH'], capture_output=True, text=True, check=True).stdout
        if any('rto:' in line and 'cubic' not in line.split() for line in said.splitlines()):
            raise RuntimeError('a connection does not use CUBIC')


class Client:
    """A connection from the namespace of process `pid`."""

    def __init__(self, pid, address):
        enter(pid)
        self.socket = socket.create_connection((address, PORT), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.lines = self.socket.makefile('rb')
        self.lines.readline()
        self.command(b'CONNECT {"verbose":false}')

    def command(self, line):
        """Sends a line and waits until the server has taken it."""
        self.socket.sendall(line + b'\r\nPING\r\n')
        while (answer := self.lines.readline()) != b'PONG\r\n':
            if not answer or answer.startswith(b'-ERR'):
                raise RuntimeError(f'the server said {answer!r}')

    def read_message(self):
        """returns: the payload of the next message."""
        while not (line := self.lines.readline()).startswith(b'MSG '):
            if not line or line.startswith(b'-ERR'):
                raise RuntimeError(f'the server said {line!r}')
            if line == b'PING\r\n':
                self.socket.sendall(b'PONG\r\n')
        return self.lines.read(int(line.split()[-1]) + 2)[:-2]


def publication(payload, subject=b'b'):
    return b'PUB %s %d\r\n%s\r\n' % (subject, len(payload), payload)


def quantile(values, part):
    return sorted(values)[min(len(values) - 1, int(part * len(values)))]


def bulk(publisher, subscriber, seconds):
    """As much as the path carries, with a bounded number of bytes under way."""
    subscriber.command(b'SUB b 1')
    message = publication(b'x' * BULK_BYTES)
    publisher.socket.setblocking(False)
    subscriber.socket.setblocking(False)
    selector = selectors.DefaultSelector()
    selector.register(subscriber.socket, selectors.EVENT_READ)
    received = sent = 0
    silence = 0.0
    began = last = now = time.monotonic()
    buffer = bytearray(1 << 20)
    while now < began + seconds:
        may_send = sent - received < AHEAD_MAX
        watched = publisher.socket in selector.get_map()
        if may_send and not watched:
            selector.register(publisher.socket, selectors.EVENT_WRITE)
        elif watched and not may_send:
            selector.unregister(publisher.socket)
        ready = [key.fileobj for key, _ in selector.select(0.05)]
        now = time.monotonic()
        if subscriber.socket in ready:
            count = subscriber.socket.recv_into(buffer)
            if count == 0:
                raise RuntimeError('the server closed the subscriber')
            received += count
            silence = max(silence, now - last)
            last = now
        if publisher.socket in ready:
            sent += publisher.socket.send(message[sent % len(message):])
    return received * 8 / 1e6 / seconds, max(silence, now - last)


def echo(far, subject, seconds):
    """Messages are due every 50 ms, whatever became of those before. returns: their times."""
    far.command(b'SUB %s 1' % subject)
    far.socket.settimeout(30)
    pause = 0.05
    count = int(seconds / pause)
    due = [time.monotonic() + i * pause for i in range(count)]
    selector = selectors.DefaultSelector()
    selector.register(far.socket, selectors.EVENT_READ)
    sent, took, pending = 0, [], b''
    while len(took) < count:
        now = time.monotonic()
        if sent < count and now >= due[sent]:
            far.socket.sendall(publication(b'%08d' % sent, subject))
            sent += 1
            continue
        if not selector.select(due[sent] - now if sent < count else 30):
            if sent == count:
                raise RuntimeError('messages are missing')
            continue
        pending += far.socket.recv(65536)
        now = time.monotonic()
        *whole, pending = pending.split(b'\r\n')
        took += [(now - due[int(line)]) * 1000 for line in whole if line.isdigit()]
    return took


def fresh(far_pid, near, address, subject, seconds):
    took = []
    message = publication(b'x' * FRESH_BYTES, subject)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        far = Client(far_pid, address)
        far.command(b'SUB %s 1' % subject)
        began = time.monotonic()
        near.socket.sendall(message)
        far.read_message()
        took.append((time.monotonic() - began) * 1000)
        far.lines.close()
        far.socket.close()
    return took


def side_by_side(measure, part):
    """Runs measure(subject) in threads, out of step. returns: a quantile of all their times."""
    def one(number):
        time.sleep(number * 0.013)
        return measure(b's%d' % number)

    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        took = sum(pool.map(one, range(SIDE_BY_SIDE)), [])
    return quantile(took, part), max(took) / 1000


def main():
    mode, address, seconds, *pids = sys.argv[1:]
    far_pid, near_pid, _ = pids
    near = Client(near_pid, address)
    far = Client(far_pid, address)
    seconds = float(seconds)
    if mode == 'fresh':
        value, silence = side_by_side(lambda subject: fresh(
            far_pid, Client(near_pid, address), address, subject, seconds), 0.9)
    elif mode == 'echo':
        value, silence = side_by_side(
            lambda subject: echo(Client(far_pid, address), subject, seconds), 0.99)
    elif mode == 'down':
        value, silence = bulk(near, far, seconds)
    else:
        value, silence = bulk(far, near, seconds)
    check_congestion_control(pids)
    print(json.dumps({'value': value, 'silence': silence}))


if __name__ == '__main__':
    main()
