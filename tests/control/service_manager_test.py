#!/usr/bin/env python3
"""The processes under a service manager: as PID 1, with signals to all, and in a seccomp filter."""

import ctypes
import errno
import os
import pathlib
import signal
import sys

from tests import harness as server
from tests.control.discovery_dns_test import require_root, scene, wrapper
from tests.control.discovery_test import BINARY, ROUTE_PORT, Etcd, page, start

ALLOW, KILL_PROCESS, ENOSYS = 0x7fff0000, 0x80000000, 0x00050000 | errno.ENOSYS
LASTING = ('--discovery_ttl', '1h')  # only a withdrawal removes the entry


def outer_filter(action, *calls):
    """A function for Popen's preexec_fn that applies `action` to these system calls."""
    library = ctypes.CDLL('libseccomp.so.2')
    library.seccomp_init.restype = ctypes.c_void_p

    def install():
        rules = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint32(ALLOW)))
        for each in calls:
            number = library.seccomp_syscall_resolve_name(each.encode())
            assert library.seccomp_rule_add(rules, ctypes.c_uint32(action), number, 0) == 0
        assert library.seccomp_load(rules) == 0
    return install


def children(process):
    text = pathlib.Path(f'/proc/{process}/task/{process}/children').read_text(encoding='ascii')
    return [int(each) for each in text.split()]


def family(process):
    """The process and its descendants, parents first."""
    return [process, *(each for child in children(process) for each in family(child))]


def status(path):
    lines = pathlib.Path(path, 'status').read_text(encoding='ascii').splitlines()
    return {name: value.strip() for name, value in (line.split(':', 1) for line in lines)}


def has_ended(process):
    try:
        return status(f'/proc/{process}')['State'].startswith('Z')
    except OSError:
        return True


def start_as_pid_1(folder, etcd):
    """Returns the server, whose child is unshare, and wirebird's process id."""
    one = server.Server(wrapper(folder, 'unshare --pid --mount-proc --kill-child'), '--cluster',
                        f'nats://127.0.0.2:{ROUTE_PORT}', '--discovery_etcd', etcd.url, *LASTING)
    server.wait_for('the entry', etcd.servers)
    return one, one.children()[0]


def test_pid_1_withdraws_before_it_exits():
    require_root()
    for sent in signal.SIGTERM, signal.SIGUSR2:
        with scene() as folder, Etcd(str(folder)) as etcd:
            one, process = start_as_pid_1(folder, etcd)
            os.kill(process, sent)
            one.child.wait(server.PATIENCE)
            assert etcd.servers() == 0


def test_pid_1_reaps_the_children_of_control():
    require_root()
    with scene() as folder, Etcd(str(folder)) as etcd:
        _, process = start_as_pid_1(folder, etcd)
        control, *helpers = family(process)[1:]
        assert helpers
        server.kill_on_purpose(control)
        server.wait_for('no zombie', lambda: not any(
            os.path.exists(f'/proc/{each}') for each in helpers))


def test_sigterm_to_all_withdraws_the_server():
    with scene() as folder, Etcd(str(folder)) as etcd:
        one = start(2, '--discovery_etcd', etcd.url, *LASTING)
        server.wait_for('the entry', etcd.servers)
        processes = family(one.child.pid)
        for each in reversed(processes):
            os.kill(each, signal.SIGTERM)
        assert one.child.wait(server.PATIENCE) == 0
        assert etcd.servers() == 0
        server.wait_for('the end of all', lambda: all(map(has_ended, processes)))


def test_sigterm_to_all_leaves_control_to_a_lame_duck():
    with scene() as folder:
        file = folder / 'conf'
        file.write_text('lame_duck_duration: "20m"\nlame_duck_grace_period: "10m"')
        one = start(2, '-c', str(file), '--catalogue')
        client = one.client()
        processes = family(one.child.pid)
        one.child.send_signal(signal.SIGUSR2)
        server.wait_for('lame duck mode', lambda: 'lame duck' in one.read_log())
        for each in reversed(processes):
            os.kill(each, signal.SIGTERM)
        client.command('')
        page(one, '/varz')
        assert family(one.child.pid) == processes and not any(map(has_ended, processes))


def test_control_filters_itself_where_seccomp_is_forbidden():
    with scene():
        one = server.Server(BINARY, '--catalogue', preexec_fn=outer_filter(KILL_PROCESS, 'seccomp'))
        server.wait_for('the catalogue', lambda: page(one, '/servicez').get('catalogue'))
        for target in '/connz?subs=1', '/metrics':
            assert one.get(target).status == 200
        outer = int(status(f'/proc/{one.child.pid}')['Seccomp_filters'])
        control, services = family(one.child.pid)[1:]
        for process in control, services:
            for thread in pathlib.Path(f'/proc/{process}/task').iterdir():
                assert int(status(thread)['Seccomp_filters']) == outer + 1
        assert one.stop() == 0
        assert 'system call' not in one.log and 'started again' not in one.log, one.log


def test_children_end_on_a_kernel_without_close_range_and_pidfd():
    with scene() as folder, Etcd(str(folder)) as etcd:
        one = start(2, '--discovery_etcd', etcd.url, *LASTING,
                    preexec_fn=outer_filter(ENOSYS, 'close_range', 'pidfd_open'))
        server.wait_for('the entry', etcd.servers)
        processes = family(one.child.pid)
        assert len(processes) == 4
        one.kill()
        server.wait_for('the end of all', lambda: all(map(has_ended, processes)))


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
