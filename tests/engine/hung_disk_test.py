#!/usr/bin/env python3
"""File systems that stop answering: the one of the store, and those of other programs."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys

from tests.engine import engines
from tests.engine.engines import NEWEST, Node, add_stream, store_message, store_when_heard
from tests.harness import (PATIENCE, Server, Skipped, cleanup, expect, folder, is_privileged,
                           wait_for)
from tests.harness.processes import status_of


class Disk:
    """A FUSE file system without caches, at `path`."""

    def __init__(self):
        if not is_privileged() or not shutil.which('bindfs') or not os.path.exists('/dev/fuse'):
            raise Skipped('important: a file system that hangs needs root, bindfs and /dev/fuse')
        self.path = folder()
        self.daemon = cleanup.enter_context(subprocess.Popen(
            ['bindfs', '-f', '-o', 'attr_timeout=0,entry_timeout=0', folder(), self.path]))
        cleanup.callback(subprocess.run, ['umount', '-l', self.path], check=False)
        cleanup.callback(self.daemon.kill)
        wait_for('the mount', self.path.is_mount)

    @contextlib.contextmanager
    def hung(self):
        self.daemon.send_signal(signal.SIGSTOP)
        try:
            wait_for('the stop', lambda: status_of(self.daemon.pid)['State'][0] == 'T')
            yield
        finally:
            self.daemon.send_signal(signal.SIGCONT)


def test_the_keeper_reports_a_hung_store_and_keeps_the_memory_streams():
    disk = Disk()
    node = Node(store=disk.path, workers=1)
    client = node.client()
    add_stream(client, 'FILE')
    add_stream(client, 'MEMORY', storage='memory')
    store_message(client, 'MEMORY')
    with disk.hung():
        client.publish('FILE', 'x')
        node.wait_for_line(f'The file system of {disk.path}/jetstream does not answer')
        node.wait_for_line('The storage engine does not answer')
        wait_for('the verdict', lambda: node.has_logged('is not restarted yet'), 3 * PATIENCE)
    node.wait_for_line('jetstream answers again')
    expect([store_when_heard(client, name) for name in ('FILE', 'MEMORY')], [2, 2])
    expect(node.state()['restarts'], 0)


def test_hung_files_of_other_servers_neither_block_the_start_nor_hide_a_conflict():
    disk = Disk()
    (disk.path / 'server.conf').write_text('max_payload: 1000')
    others = [Server(NEWEST, '-js', '-sd', disk.path),
              Server(NEWEST, '-c', disk.path / 'server.conf'),
              Server(shutil.copy(NEWEST, disk.path))]
    rival = Server(NEWEST, '-js', '-sd', taken := folder())
    with disk.hung():
        node = Node(workers=1)
        add_stream(node.client(), 'S')
        for each in others:
            node.wait_for_line(f'cannot check the store of nats-server, process {each.child.pid},')
        expect(node.stop(), 0)
        assert (f'in use by nats-server, process {rival.child.pid}'
                in engines.refusal(engines.settings(taken)))


if __name__ == '__main__':
    # Servers of other tests must not see these processes and mounts.
    if is_privileged() and os.getpid() != 1:
        os.execvp('unshare', ['unshare', '--pid', '--mount-proc', '--kill-child', sys.executable,
                              *sys.orig_argv[1:]])
    engines.main(globals())
