#!/usr/bin/env python3
"""What the server tells systemd through NOTIFY_SOCKET: readiness, reloads, stops, the watchdog."""

import contextlib
import ctypes
import os
import pathlib
import signal
import socket
import sys
import tempfile
import time

from tests import harness as server

BINARY = server.WIREBIRD
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_THREADS = 17, 0x4206, 0x4207, 0x40000000


class Manager:
    """A server, and the socket on which systemd would listen to it."""

    def __init__(self, folder, receiver, configuration, variables):
        self.receiver = receiver
        self.file = pathlib.Path(folder, 'conf')
        self.file.write_text(configuration)
        receiver.bind(f'{folder}/notify')
        self.server = server.Server(
            BINARY, '-c', str(self.file), '--workers', '2',
            env={**os.environ, 'NOTIFY_SOCKET': receiver.getsockname(), **variables})

    def receive(self, timeout=server.PATIENCE):
        self.receiver.settimeout(timeout)
        return dict(line.split('=', 1) for line in self.receiver.recv(4096).decode().splitlines())

    def is_silent_for(self, seconds):
        try:
            self.receive(seconds)
        except TimeoutError:
            return True
        return False


@contextlib.contextmanager
def managed(configuration='', **variables):
    with tempfile.TemporaryDirectory() as folder, \
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as receiver:
        manager = Manager(folder, receiver, configuration, variables)
        try:
            yield manager
        finally:
            manager.server.close()


@contextlib.contextmanager
def frozen_thread(process, name):
    thread, = (int(each.name) for each in pathlib.Path(f'/proc/{process}/task').iterdir()
               if (each / 'comm').read_text() == name + '\n')
    ptrace = ctypes.CDLL(None).ptrace
    if ptrace(PTRACE_SEIZE, thread, None, None) != 0:
        raise server.Skipped('important: ptrace is not permitted')
    ptrace(PTRACE_INTERRUPT, thread, None, None)
    os.waitpid(thread, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH, thread, None, None)


def test_every_reload_ends_with_ready():
    with managed() as manager:
        status = f'Serving clients on 127.0.0.1:{manager.server.port}'
        assert manager.receive() == {'READY': '1', 'STATUS': status}
        for text, remark in ('port: {', '; the last reload failed, see the log'), ('', ''):
            manager.file.write_text(text)
            before = time.monotonic_ns() // 1000
            manager.server.child.send_signal(signal.SIGHUP)
            begun = manager.receive()
            assert begun['RELOADING'] == '1'
            assert before <= int(begun['MONOTONIC_USEC']) <= time.monotonic_ns() // 1000
            assert manager.receive() == {'READY': '1', 'STATUS': status + remark}


def test_lame_duck_extends_the_stop_timeout_and_is_final():
    with managed('lame_duck_duration: "20m"\nlame_duck_grace_period: "10m"') as manager:
        assert manager.receive()['READY'] == '1'
        client = manager.server.client()
        manager.server.child.send_signal(signal.SIGUSR2)
        stopping = manager.receive()
        assert stopping['STOPPING'] == '1'
        assert int(stopping['EXTEND_TIMEOUT_USEC']) == (20 * 60 + 30) * 10**6
        manager.server.child.send_signal(signal.SIGHUP)
        server.wait_for('the reload', lambda: 'Reloaded server' in manager.server.read_log())
        client.close()
        assert manager.server.child.wait(server.PATIENCE) == 0
        assert manager.is_silent_for(0.001)


def test_watchdog_is_fed_only_while_every_worker_runs():
    with managed(WATCHDOG_USEC='200000') as manager:
        assert manager.receive()['READY'] == '1'
        for _ in range(3):
            assert manager.receive() == {'WATCHDOG': '1'}
        with frozen_thread(manager.server.child.pid, 'worker 1'):
            server.wait_for('silence', lambda: manager.is_silent_for(0.5))
        assert manager.receive() == {'WATCHDOG': '1'}


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
