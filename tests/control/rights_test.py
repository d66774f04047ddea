#!/usr/bin/env python3
"""Rights of both processes: wirebird-control has none; wirebird, started by root, has only those
that a running server needs."""

import http.client
import os
import pathlib
import pwd
import signal
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.control.start_test import copy_of_programs

BINARY = os.environ['WIREBIRD_BINARY']
NOBODY = 65534
# capabilities(7)
DAC_OVERRIDE, KILL, SETGID, SETUID, NET_ADMIN = 1, 5, 6, 7, 12


def rights_of(process):
    """What every one of its threads has, as /proc/PID/status says it."""
    found = set()
    for thread in pathlib.Path(f'/proc/{process}/task').iterdir():
        text = (thread / 'status').read_text(encoding='ascii')
        values = dict(line.split(':', 1) for line in text.splitlines())
        found.add(tuple(' '.join(values[name].split()) for name in (
            'Uid', 'Gid', 'Groups', 'CapPrm', 'CapEff', 'CapInh', 'CapAmb', 'NoNewPrivs',
            'Seccomp')))
    assert len(found) == 1, f'threads differ: {found}'
    return found.pop()


def expected(user, *capabilities, groups='', filtered=False):
    mask = f'{sum(1 << number for number in capabilities):016x}'
    ids = ' '.join([str(user)] * 4)
    return (ids, ids, groups, mask, mask, '0' * 16, '0' * 16, '1', '2' if filtered else '0')


def check_control(under_test, user):
    assert under_test.get('/varz').status == 200
    seen = rights_of(under_test.children()[0])
    # A sanitizer's own thread begins before main() and cannot lose what it has by itself.
    assert seen[:2] == expected(user)[:2] and seen[3:] == expected(user, filtered=True)[3:], seen


def test_control_serves_all_pages_without_rights():
    under_test = server.Server(BINARY)
    check_control(under_test, NOBODY)
    assert under_test.get('/varz').json['mem'] > 0
    for target in ('/', '/connz?subs=1', '/subsz?subs=1', '/accountz', '/metrics', '/workerz'):
        assert under_test.get(target).status == 200, target
    assert under_test.stop() == 0
    assert 'system call' not in under_test.log, under_test.log


def test_root_keeps_only_needed_capabilities():
    under_test = server.Server(BINARY, '--workers', '2', '--user', 'a', '--pass', 'b')
    seen = rights_of(under_test.child.pid)
    assert seen[3:] == expected(0, DAC_OVERRIDE, KILL, SETGID, SETUID)[3:], seen


def test_a_server_becomes_another_user():
    """Ports and the pid file are root's, everything else is made as that user from the start on."""
    user = pwd.getpwnam('daemon')
    with tempfile.TemporaryDirectory() as folder:
        binary = copy_of_programs(folder)
        own, roots = pathlib.Path(folder, 'own'), pathlib.Path(folder, 'roots')
        own.mkdir(0o700)
        os.chown(own, user.pw_uid, user.pw_gid)
        roots.mkdir(0o700)
        file, log = own / 'conf', own / 'log'
        text = f'user: daemon, log_file: "{log}"'
        file.write_text(text, encoding='ascii')
        child = subprocess.Popen(
            [binary, '-c', str(file), '-a', '127.0.0.1', '-p', '422', '-m', '80',
             '--control_listen', '127.0.0.1:81', '--control_socket', str(own / 'operators'),
             '-P', str(roots / 'pid'), '--ports_file_dir', str(own)], stderr=subprocess.PIPE)
        try:
            def get(port, target='/varz'):
                page = http.client.HTTPConnection('127.0.0.1', port, timeout=server.PATIENCE)
                return server.ask(page, 'GET', target)

            def logged(words):
                assert child.poll() is None, child.stderr.read()
                return log.exists() and words in log.read_text(encoding='utf-8')

            server.wait_for('the server', lambda: logged('Server is ready'))
            client = server.connect(422)
            assert client.command('') == b'PONG\r\n'
            assert get(80)[0] == get(81)[0] == 200
            assert rights_of(child.pid)[0] == expected(user.pw_uid)[0]
            assert rights_of(child.pid)[3:] == expected(user.pw_uid)[3:], rights_of(child.pid)
            assert (roots / 'pid').read_text(encoding='ascii') == str(child.pid)

            file.write_text(text + ', max_payload: 2000', encoding='ascii')
            child.send_signal(signal.SIGHUP)
            server.wait_for('the reload', lambda: logged('Reloaded server configuration'))
            log.rename(own / 'log.1')
            child.send_signal(signal.SIGUSR1)
            server.wait_for('another log', lambda: logged('File log re-opened'))
            with open(f'/proc/{child.pid}/task/{child.pid}/children', encoding='ascii') as children:
                control = int(children.read())
            assert rights_of(control)[0] == expected(user.pw_uid)[0]
            server.kill_on_purpose(control)
            server.wait_for('the next control', lambda: get(80)[0] == 200)
            child.send_signal(signal.SIGINT)
            assert child.wait(server.PATIENCE) == 0
            assert sorted(each.name for each in own.iterdir()) == ['conf', 'log', 'log.1']
        finally:
            child.close()
            child.communicate()


def test_run_as_keeps_the_device():
    """The driver removes the device at the end, as the user that the server runs as."""
    with tempfile.TemporaryDirectory() as folder:
        log = pathlib.Path(folder, 'log')
        with open(log, 'wb') as output:
            child = subprocess.Popen(
                [copy_of_programs(folder), '--nic', 'tap:rights0', '--ip', '10.222.0.2/24',
                 '--no-huge', '--run_as', 'daemon', '-m', '8222'], stderr=output)
        try:
            def is_ready():
                text = log.read_text(encoding='utf-8')
                assert child.poll() is None or without_port in text, text
                return 'Server is ready' in text or without_port in text

            without_port = 'this build has no DPDK'
            server.wait_for('the server', is_ready)
            if without_port in log.read_text(encoding='utf-8'):
                return
            subprocess.run('ip address add 10.222.0.1/24 dev rights0'.split(), check=True)
            page = http.client.HTTPConnection('10.222.0.2', 8222, timeout=server.PATIENCE)
            assert server.ask(page, 'GET', '/varz')[0] == 200
            uid = str(pwd.getpwnam('daemon').pw_uid)
            for thread in pathlib.Path(f'/proc/{child.pid}/task').iterdir():
                status = (thread / 'status').read_text(encoding='ascii')
                values = dict(line.split(':', 1) for line in status.splitlines())
                assert values['Uid'].split() == [uid] * 4, status
                assert int(values['CapPrm'], 16) in (0, 1 << NET_ADMIN), status
            child.send_signal(signal.SIGINT)
            assert child.wait(server.PATIENCE) == 0
            # /sys/class/net would list the devices of the namespace that mounted it.
            assert 'rights0' not in pathlib.Path('/proc/net/dev').read_text(encoding='ascii')
            assert '[ERR]' not in log.read_text(encoding='utf-8')
        finally:
            child.close()


def test_a_start_without_rights_works():
    daemon = pwd.getpwnam('daemon')
    with tempfile.TemporaryDirectory() as folder:
        under_test = server.Server(copy_of_programs(folder), '--run_as', 'nobody', user='daemon',
                                   group=daemon.pw_gid, extra_groups=[])
        try:
            check_control(under_test, daemon.pw_uid)
            assert 'only root can become nobody' in under_test.log, under_test.log
            assert under_test.stop() == 0
        finally:
            under_test.close()


def test_an_unknown_user_is_refused():
    seen = subprocess.run([BINARY, '-a', '127.0.0.1', '-p', '-1', '--run_as', 'no-such-user'],
                          capture_output=True, text=True, timeout=server.PATIENCE, check=False)
    assert seen.returncode == 1 and 'there is no user no-such-user' in seen.stderr, seen


if __name__ == '__main__':
    if not server.is_privileged():
        print('important: only root can give rights away')
        sys.exit(77)
    sys.exit(server.run(globals(), sys.argv[1:]))
