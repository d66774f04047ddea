#!/usr/bin/env python3
"""Workers batch their sends through io_uring, and do without it where it is forbidden."""

import contextlib
import ctypes
import errno
import os
import pathlib
import resource

from tests.control.service_manager_test import ENOSYS, KILL_PROCESS, outer_filter
from tests.harness import WIREBIRD, Server, Skipped, certificates, expect, folder, main, wait_for
from tests.harness.processes import name_of, status_of
from tests.websocket import peer

KILL_THREAD, TRAP, EPERM = 0, 0x00030000, 0x00050000 | errno.EPERM
CALLS = 'io_uring_setup', 'io_uring_register', 'io_uring_enter'
BODIES = 'one', 'x' * 3000, 'three'


def require_io_uring():
    """Skips the test unless the kernel creates a ring with the flags of Linux 6.1."""
    io_uring_setup, single_issuer, defer_taskrun = 425, 1 << 12, 1 << 13
    parameters = (ctypes.c_uint32 * 30)(0, 0, single_issuer | defer_taskrun)
    ring = ctypes.CDLL(None).syscall(io_uring_setup, 1, parameters)
    if ring < 0:
        raise Skipped('important: the kernel refuses io_uring')
    os.close(ring)


def rings_of(pid):
    count = 0
    for each in pathlib.Path(f'/proc/{pid}/fd').iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(each) == 'anon_inode:[io_uring]'
    return count


def fan_out(server, **how):
    subscribers = [server.client(**how).subscribe('news') for _ in range(12)]
    publisher = server.client(**how)
    for body in BODIES:
        publisher.publish('news', body)
        for each in subscribers:
            expect(each.take().body, body)


def batched_sends(server):
    return sum(server.samples('sockets_batched_sends_total'))


def expect_batches(server):
    wait_for('batched sends', lambda: batched_sends(server) > 0)


def expect_single_sends(server):
    fan_out(server)
    wait_for('the counters', lambda: sum(server.samples('sockets_sends_total')) >= 12 * len(BODIES))
    expect((batched_sends(server), rings_of(server.child.pid)), (0, 0))
    expect(server.stop(), 0)
    assert 'io_uring' not in server.log, server.log


def test_each_worker_has_a_ring_and_no_other_process_has_one():
    require_io_uring()
    server = Server(WIREBIRD, '--cores', 'any', '--idle', 'sleep', workers=2)
    assert 'sleeps between messages (--idle sleep)' in server.read_log()
    fan_out(server)
    wait_for('batched sends of both workers', lambda: (
        all(server.samples('sockets_batched_sends_total')) or fan_out(server)))
    expect(rings_of(server.child.pid), 2)
    if os.geteuid() == 0:
        expect([rings_of(each) for each in server.children()], [0])


def test_tls_records_are_batched():
    require_io_uring()
    server = Server(config=certificates.block(), workers=1)
    fan_out(server, tls=certificates.context())
    expect_batches(server)


def test_websocket_frames_are_batched():
    require_io_uring()
    with peer.serving(rest='dataplane { workers: 1, cores: any }') as server:
        subscribers = [peer.logged_in(server) for _ in range(12)]
        for each in subscribers:
            each.command(b'SUB news 1\r\n')
        server.client().publish('news', 'hello')
        for each in subscribers:
            expect(each.read_through(b'hello\r\n'), b'MSG news 1 5\r\nhello\r\n')
        expect_batches(server)


def test_a_filter_that_permits_io_uring_changes_nothing():
    require_io_uring()
    server = Server(workers=1, preexec_fn=outer_filter(KILL_PROCESS, 'reboot'))
    fan_out(server)
    expect_batches(server)


def test_the_option_turns_the_ring_off():
    expect_single_sends(Server(config='dataplane { no_io_uring: true }'))


def test_a_filter_that_returns_an_error():
    for action, call in zip((EPERM, ENOSYS, EPERM), CALLS):
        expect_single_sends(Server(preexec_fn=outer_filter(action, call)))


def test_a_filter_that_kills_leaves_the_server_running_and_no_core_dump():
    for action, call in zip((KILL_PROCESS, TRAP, KILL_THREAD), CALLS):
        install, directory = outer_filter(action, call), folder()

        def prepare(install=install):
            _, most = resource.getrlimit(resource.RLIMIT_CORE)
            resource.setrlimit(resource.RLIMIT_CORE, (most, most))
            install()

        expect_single_sends(Server(os.path.abspath(WIREBIRD), preexec_fn=prepare, cwd=directory))
        expect(list(directory.iterdir()), [])


def test_an_idle_worker_sleeps_if_calls_that_only_add_speed_are_refused():
    calls = ('epoll_pwait2', 'sched_getattr', 'sched_setattr', 'close_range', 'pidfd_open', 'mbind',
             'set_mempolicy', 'mlock', *CALLS)
    for action in EPERM, ENOSYS:
        with Server(workers=1, preexec_fn=outer_filter(action, *calls)) as server:
            fan_out(server)
            worker, = (each for each in os.listdir(f'/proc/{server.child.pid}/task')
                       if name_of(each) == 'worker 0')

            def sleeps():
                return int(status_of(worker)['voluntary_ctxt_switches'][0])
            client, before = server.client(), sleeps()
            wait_for('sleeps between PINGs', lambda: client.flush() and sleeps() > before + 20)


if __name__ == '__main__':
    main(globals())
