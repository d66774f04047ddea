#!/usr/bin/env python3
"""Commands that search for their server, in a PID namespace that holds only this script's."""

import os
import shutil
import subprocess
import sys

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, Node
from tests.harness import PATIENCE, WIREBIRD, Server, expect, folder, is_privileged, wait_for

SIGNALS = 'reload', 'reopen', 'ldm', 'term', 'quit', 'stop'


def call(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)


def as_nats_server(install=os.symlink):
    """Wirebird under the name that it has in the image."""
    path = folder() / 'nats-server'
    install(os.path.abspath(WIREBIRD), path)
    return str(path)


def start_with_engine(program):
    return Server(program, '--workers', '1', config=engines.settings(folder()), wait='ready')


def expect_refusals(node, error, target=''):
    engine = node.engine()
    for name in SIGNALS:
        done = call(NEWEST, '--signal', name + target)
        assert done.returncode == 1 and error in done.stderr, done
    engines.call(node.client(), 'INFO')
    expect(node.engine(), engine)


def test_nats_server_does_not_find_an_engine():
    Node('', OLDEST, workers=1)
    node = Node(workers=1)
    expect_refusals(node, 'no nats-server processes')
    node.kill_child('wirebird-engine')
    node.wait_for_restart()
    expect_refusals(node, 'no nats-server processes', '=*')
    assert str(node.engine()) not in call('pgrep', 'wirebird').stdout.split()


def test_nats_server_does_not_choose_an_engine_that_a_script_has_started():
    for text in f'exec {NEWEST} "$@"', f'{NEWEST} "$@"; exit':
        with Node('', engines.script(text), workers=1) as node:
            wait_for('the guard', lambda: node.child_named('not-nats-server', node.keeper()))
            expect_refusals(node, 'multiple nats-server processes')
        expect(call('pgrep', 'nats-server').stdout, '')


def test_nats_server_reloads_a_node_that_has_its_name():
    node = start_with_engine(as_nats_server())
    expect(call(NEWEST, '--signal', 'reload').returncode, 0)
    node.wait_for_line('Reloaded server configuration')


def test_our_commands_find_wirebird_under_either_name_and_nothing_else():
    (real := folder() / 'nats-server').symlink_to(NEWEST)
    other = Server(str(real), config='')
    commands = [(program, *words) for program in (WIREBIRD, as_nats_server())
                for words in (['status'], ['reload'], ['--signal', 'reload'])]
    for each in commands:
        assert 'processes running' in call(*each).stderr, each
    assert 'not a Wirebird' in call(as_nats_server(), 'reload', str(other.child.pid),
                                    '-t', '100ms').stderr
    for program in WIREBIRD, as_nats_server(), as_nats_server(shutil.copy):
        with start_with_engine(program) as node:
            for each in commands:
                assert (done := call(*each)).returncode == 0, done
            node.wait_for_line('Reloaded server configuration', 3)
    assert not other.has_logged('Reloaded')


def test_our_commands_leave_the_server_of_a_container_alone():
    Server('unshare', '--pid', '--fork', '--kill-child', '--mount-proc', as_nats_server(), '-a',
           '127.0.0.1', '-p', '-1', '--workers', '1', listen=False, wait='ready')
    assert 'no wirebird processes' in call(WIREBIRD, '--signal', 'reload').stderr


if __name__ == '__main__':
    if not is_privileged():
        print('important: only root can create a PID namespace')
        sys.exit(77)
    if os.getpid() != 1:
        os.execvp('unshare', ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc',
                              sys.executable, *sys.orig_argv[1:]])
    engines.main(globals())
