#!/usr/bin/env python3
"""A start ends with an error whichever of its threads the kernel refuses."""

import itertools
import os
import resource
import shutil

from tests.harness import (WIREBIRD, Server, Skipped, expect, folder, free_port, is_privileged,
                           main, minting, wait_for)
from tests.tls import lab

FAILURE = '[FTL] cannot start a thread: Resource temporarily unavailable; check the limits on tasks'
TASKS_MAX = 64


def start_with_each_limit(config, workers):
    """Raises the limit on tasks until the server is ready. Returns the number of failed starts."""
    if not is_privileged():
        raise Skipped('important: only root can start a process as another user')
    home = folder()
    home.chmod(0o777)
    # Without wirebird-control beside the program, the server's threads are the user's only tasks.
    program, path = shutil.copy(WIREBIRD, home / 'wirebird'), home / 'socket'
    file = home / 'conf'
    file.write_text(f'unix_socket {{ path: "{path}" }}\n{config(home)}')
    # The limit counts all tasks of a user, and a task counts for a moment after its end.
    users = itertools.count(2**30 + TASKS_MAX * os.getpid())
    for tasks in range(1, TASKS_MAX):
        server = Server(
            program, '-c', file, '-p', str(free_port()), '-a', '127.0.0.1', '--cores', 'any',
            listen=False, workers=workers, wait=None, user=next(users),
            env=os.environ | {'ASAN_OPTIONS': 'detect_leaks=0'},  # the check needs a thread
            preexec_fn=lambda most=tasks: resource.setrlimit(resource.RLIMIT_NPROC, (most, most)))
        wait_for('the end of the start',
                 lambda: server.child.poll() is not None or 'Server is ready' in server.read_log())
        if 'Server is ready' in server.read_log():
            expect(server.stop(), 0)
            return tasks - 1
        assert server.wait_for_end() == 1 and FAILURE in server.log, (tasks, server.log)
        assert not path.exists(), 'the start has not cleaned up'
    raise AssertionError(f'{TASKS_MAX} tasks are not enough:\n{server.log}')


def test_workers_logins_and_handshakes():
    def config(home):
        certificate, key = (shutil.copyfile(source, home / name)
                            for source, name in zip(lab.pair('server'), ('cert', 'key')))
        return (f'tls {{ cert_file: "{certificate}", key_file: "{key}" }}\n'
                'authorization { token: t }')

    assert start_with_each_limit(config, workers=4) >= 7


def test_the_resolver_which_starts_after_the_workers():
    config = f'operator: "{minting.operator(minting.Key("O"))}"\nresolver: MEMORY'
    assert start_with_each_limit(lambda _: config, workers=2) >= 5


if __name__ == '__main__':
    main(globals())
