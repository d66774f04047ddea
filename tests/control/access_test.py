#!/usr/bin/env python3
"""Access to the pages: only control_socket has an address, and a changed monitor_allow counts at
once."""

import http.client
import os
import pathlib
import signal
import sys
import tempfile

from tests import harness as server

BINARY = os.environ['WIREBIRD_BINARY']


def sockets_of(process):
    """Inodes of the sockets that a process has open."""
    found = set()
    for each in pathlib.Path(f'/proc/{process}/fd').iterdir():
        try:
            target = os.readlink(each)
        except FileNotFoundError:
            continue
        if target.startswith('socket:['):
            found.add(target[8:-1])
    return found


def unix_addresses(processes):
    """Names of their unix sockets; those that begin with @ lie in no file system, and any process
    in the network namespace may connect to them."""
    ours = set().union(*(sockets_of(each) for each in processes))
    with open(f'/proc/{processes[0]}/net/unix', encoding='utf-8', errors='replace') as table:
        rows = [line.split() for line in table]
    return [row[7] for row in rows[1:] if row[6] in ours and len(row) > 7]


def test_only_the_control_socket_has_an_address():
    if not server.is_privileged():
        raise server.Skipped('important: only root can list the sockets of wirebird-control')
    with tempfile.TemporaryDirectory() as folder:
        path = folder + '/operators'
        under_test = server.Server(BINARY, '--workers', '2', '--control_socket', path)
        try:
            assert under_test.get('/varz').status == 200
            found = unix_addresses([under_test.child.pid, *under_test.children()])
            assert set(found) == {path}, found
        finally:
            under_test.close()


def configured(folder, text, *more):
    file = pathlib.Path(folder, 'server.conf')
    file.write_text(text, encoding='ascii')
    return server.Server(BINARY, '-c', str(file), *more), file


def reload(under_test, file, text, end):
    """returns: what was logged up to `end`."""
    before = len(under_test.read_log())
    file.write_text(text, encoding='ascii')
    under_test.child.send_signal(signal.SIGHUP)
    server.wait_for(end, lambda: end in under_test.read_log()[before:])
    return under_test.log[before:]


def test_reload_applies_monitor_allow_to_the_next_request():
    with tempfile.TemporaryDirectory() as folder:
        own = server.free_port()
        under_test, file = configured(folder, '', '--control_listen', f'127.0.0.1:{own}')
        try:
            kept = [http.client.HTTPConnection('127.0.0.1', port, timeout=server.PATIENCE)
                    for port in (under_test.http_port, own)]

            def statuses():
                answers = []
                for each in kept:
                    each.request('GET', '/varz')
                    answers.append(each.getresponse())
                    answers[-1].read()
                answers.append(under_test.get('/healthz'))
                return [answer.status for answer in answers]

            assert statuses() == [200, 200, 200]
            for networks, expected in (('192.0.2.0/24', 403), ('127.0.0.0/8', 200),
                                       ('2001:db8::1', 403)):
                reload(under_test, file, f'monitor_allow: ["{networks}"]',
                       'Reloaded server configuration')
                assert statuses() == [expected] * 3, (networks, statuses())
        finally:
            under_test.close()


def test_reload_names_options_that_it_cannot_change():
    with tempfile.TemporaryDirectory() as folder:
        under_test, file = configured(folder, '')
        try:
            for option in (f'control_socket: "{folder}/socket"', 'control_listen: "127.0.0.1:1"',
                           f'control: external, control_link: "{folder}/link"'):
                log = reload(under_test, file, 'max_payload: 7\n' + option, 'Failed to reload')
                name = option.split(':', 1)[0]
                assert f'config reload not supported for {name}: old=' in log, log
            assert under_test.get('/varz').json['max_payload'] != 7, 'all or nothing'
        finally:
            under_test.close()


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
