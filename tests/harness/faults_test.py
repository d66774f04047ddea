"""Each kind of fault in a process must fail its test, even if all assertions hold."""

import contextlib
import io
import os
import resource
import signal
import subprocess
import sys
from unittest import mock

from tests.engine.engines import Node
from tests.harness import (WIREBIRD, Failure, Server, cleanup, expect, faults, folder, free_port,
                           main, newest, runner, wait_for, waits)
from tests.harness.processes import status_of

CONTROL = 'wirebird-control'


@contextlib.contextmanager
def fails_with(*texts):
    """Ends the block as the runner ends a test. The failure must contain one of the texts."""
    try:
        with faults.checked(), cleanup:
            yield
    except Failure as failure:
        assert any(each in str(failure) for each in texts), failure
    else:
        raise AssertionError(f'nothing has noticed {texts}')


def crash(pid, number=signal.SIGSEGV):
    os.kill(pid, number)
    wait_for('the crash', lambda: not status_of(pid))


def test_servers_are_stopped_cleanly_and_side_by_side():
    with faults.checked(), cleanup:
        servers = [Server(workers=1), Server(workers=1)]
        servers[0].signal(signal.SIGSTOP)
        # The runner waits for the last server first. The other one must end meanwhile.
        wait_for_end = servers[1].wait_for_end
        servers[1].wait_for_end = lambda: [servers[0].child.wait(waits.PATIENCE), wait_for_end()][1]
    expect([each.child.returncode for each in servers], [0, 0])


def test_only_a_paused_process_gets_sigcont_at_the_end():
    """SIGCONT would make the leak check of an exiting process hang."""
    with mock.patch('os.kill', wraps=os.kill) as kill, faults.checked(), cleanup:
        paused, _ = Server(workers=1), Server(workers=1)
        paused.signal(signal.SIGSTOP)
    expect([each.args[0] for each in kill.call_args_list if each.args[1] == signal.SIGCONT],
           [paused.child.pid])


def test_the_runner_reports_a_fault_beside_an_exception():
    def test():
        subprocess.run(['sh', '-c', 'kill -ABRT $$'], check=False)
        raise KeyError('missing')

    with contextlib.redirect_stdout(io.StringIO()) as output:
        assert not runner.run_one('test_a', test)
    assert all(each in output.getvalue() for each in ('FAILED test_a', 'KeyError', 'Aborted'))


def test_a_program_without_the_runner_fails_at_its_exit():
    script = 'import subprocess, tests.harness; subprocess.run(["sh", "-c", "kill -SEGV $$"])'
    done = subprocess.run([sys.executable, '-c', script], capture_output=True, check=False)
    assert done.returncode == 1 and b'has crashed: Segmentation fault' in done.stderr, done


def test_a_crash_of_the_server():
    with fails_with('has crashed'):
        crash(Server(workers=1).child.pid)


def test_a_crash_of_a_command():
    with fails_with('has crashed'):
        server = Server(workers=1)
        command = subprocess.Popen([WIREBIRD, 'sub', 'a', '-s', f'127.0.0.1:{server.port}'], env={})
        wait_for('the command', lambda: server.json_of('/connz')['connections'])
        crash(command.pid, signal.SIGABRT)
        command.kill()  # too late to excuse the crash


def test_a_crash_of_control_that_is_logged_elsewhere():
    with fails_with(CONTROL + ' has ended', 'sanitizer report'):
        log = folder() / 'log'
        server = Server(config=f'log_file: "{log}"', workers=1, wait=None)
        wait_for('the start', lambda: log.exists() and 'Server is ready' in log.read_text())
        server.wait_for_status('/healthz')
        crash(server.child_named(CONTROL))


def test_a_crash_of_a_helper_of_control_that_no_log_shows():
    with fails_with('(wirebird-srv) has crashed'):
        server = Server(WIREBIRD, '--catalogue', workers=1, stderr=subprocess.DEVNULL, wait=None)
        crash(wait_for('the helper', lambda: (
            (control := server.child_named(CONTROL)) and
            server.child_named('wirebird-srv', control))))


def test_the_end_of_the_keeper_or_the_engine():
    newest()
    for find, name in (Node.keeper, 'wirebird-keeper'), (Node.engine, 'wirebird-engine'):
        with fails_with(name + ' has ended 1 times'):
            node = Node(workers=1)
            crash(find(node), signal.SIGKILL)
            node.wait_for_line('started again')


def test_a_crash_of_the_keeper_during_the_stop():
    newest()
    with fails_with('wirebird-keeper has ended (Killed)'):
        node = Node(workers=1)
        engine = node.engine()
        os.kill(engine, signal.SIGSTOP)
        node.signal(signal.SIGINT)
        wait_for('the stop of the engine', lambda: (
            int(status_of(engine)['ShdPnd'][0], 16) & 1 << signal.SIGINT - 1))
        crash(node.keeper(), signal.SIGKILL)


def test_a_kill_must_be_declared_each_time():
    with fails_with('was killed, which the test has not declared'):
        crash(Server(workers=1).child.pid, signal.SIGKILL)
    with fails_with('has ended 2 times, but the test has declared 1'):
        server = Server(workers=1)
        server.kill_child(CONTROL)
        server.wait_for_line('started again')
        crash(wait_for('control', lambda: server.child_named(CONTROL)), signal.SIGKILL)
        server.wait_for_line('started again', 2)
    server = Server(workers=1)
    server.kill_child(CONTROL, signal.SIGSEGV)
    server.wait_for_line('started again')
    server.kill()


def test_an_exit_that_the_test_has_not_seen():
    program = folder() / 'failing'
    program.write_text('#!/bin/sh\necho "Server is ready" >&2\nexit 1\n')
    program.chmod(0o755)
    with fails_with('has ended with exit code 1'):
        pid = Server(str(program), wait=None).child.pid
        wait_for('the exit', lambda: not status_of(pid))


def test_a_report_file_of_a_sanitizer():
    write = ['sh', '-c', 'path=${ASAN_OPTIONS##*=\\"}; echo "$0" >"${path%\\"}.$$"']
    with fails_with('detected memory leaks'):
        subprocess.run([*write, '==1==ERROR: LeakSanitizer: detected memory leaks'], check=True)
    subprocess.run([*write, '==1==Running thread 2 was not suspended.'], check=True)


def test_lines_of_a_log():
    program = folder() / 'wirebird'
    program.symlink_to('/bin/sh')
    for line in ('==1==ERROR: AddressSanitizer: SEGV', 'a.cc:1:2: runtime error: overflow',
                 'WARNING: ThreadSanitizer: data race', 'wirebird: a.cc:7: void f(): check failed',
                 '[1] [WRN] Leftovers: chunks=2 sessions=0', 'system call 0041 is not allowed'):
        subprocess.run([program, '-c', 'echo "$0" >&2', line], capture_output=True, check=True)
        expect(faults.take_faults(), ['the log has: ' + line])


def test_a_process_that_is_left_over():
    for wrapper in [], ['setsid', '--fork']:
        with mock.patch.object(faults, 'LEFTOVER_PATIENCE', 0.1), fails_with('is left over'):
            port = free_port()
            subprocess.Popen([*wrapper, WIREBIRD, '-a', '127.0.0.1', '-p', str(port), '--workers',
                              '1', '-l', log := folder() / 'log'])
            wait_for('the server', lambda log=log: log.exists() and 'is ready' in log.read_text())


if __name__ == '__main__':
    resource.setrlimit(resource.RLIMIT_CORE, (0, resource.getrlimit(resource.RLIMIT_CORE)[1]))
    main(globals())
