"""Finds the crashes, sanitizer reports and leftovers among the processes of a test.

This module replaces subprocess.Popen, so that no way of starting a process escapes the checks.
There are four sources, because none of them covers every process in every build:

- the exit status of each child;
- the exit status of each orphan, which the kernel hands to this program as the subreaper;
- the report files of the sanitizers, whose options all descendants inherit;
- the logs, in which a server reports its leftovers and the ends of its own children.

tests/support/process_faults.hh does the same for the C++ tests.
"""

import collections
import contextlib
import ctypes
import functools
import os
import pathlib
import re
import shutil
import signal
import stat
import subprocess
import tempfile

from . import waits
from .processes import (arguments_of, children_of, files_appended_by, name_of, resume_if_paused,
                        status_of)

CRASH_SIGNALS = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV,
                 signal.SIGSYS, signal.SIGTRAP}
OUR_PROGRAM = re.compile(r'wirebird(-control|-client|-bench)?|driver')
# Sanitizers also write harmless notes.
SANITIZER_REPORT = (r'ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|Sanitizer.*(fatal|CHECK failed)'
                    r'|: runtime error: ')
# A session remains, with its timer and its output, if its peer takes no last bytes.
LEAKED_RESOURCES = r'Leftovers:.*=[1-9].* sessions=0'
FAULT_LINE = re.compile(rf'{SANITIZER_REPORT}|{LEAKED_RESOURCES}|^wirebird: \S+\.(cc|hh):\d+: '
                        r'|system call \d+ is not allowed')
# A server restarts these children. An external wirebird-control is a child of the test instead.
END_LINES = {
    'wirebird-control': re.compile(r'wirebird-control (has ended|cannot be greeted'
                                   r'|is silent \((?!Killed))(?!.*the next one)'),
    'wirebird-keeper': re.compile(r'wirebird-keeper has ended'),
    'wirebird-engine': re.compile(r'The storage engine (has ended|does not end)')}
# After these reloads, wirebird-control exits so that its successor can start other helpers.
PLANNED_END_LINE = re.compile(r'(services have|discovery has) other options'
                              r'|leafnodes has its first remote')
# A pause of the machine can cause these, so they count as retries.
TIMEOUT_LINE = re.compile(r'wirebird-control (is silent|does not exit)')
LEFTOVER_PATIENCE = waits.PATIENCE
PR_SET_CHILD_SUBREAPER = 36

processes = []  # those that were running at the last check, and all later ones
logs = {}  # open files by device and inode; each check continues where the last one has stopped
expected_ends = collections.Counter()  # by the keys of END_LINES
killed_pids = set()


@functools.cache
def report_directory():
    """Every user may write there, because our processes give up their privileges."""
    path = tempfile.mkdtemp(prefix='wirebird-reports-')
    os.chmod(path, 0o1777)
    return pathlib.Path(path)


def remove_reports():
    if report_directory.cache_info().currsize:
        shutil.rmtree(report_directory(), ignore_errors=True)


def sanitizer_options(environment):
    """Each finding aborts the process. Each abort, as after a failed check(), leaves a report."""
    defaults = {'ASAN_OPTIONS': 'handle_abort=1:handle_sigill=1', 'TSAN_OPTIONS': 'halt_on_error=1',
                'UBSAN_OPTIONS': 'halt_on_error=1:print_stacktrace=1'}
    common = f'abort_on_error=1:log_path="{report_directory()}/report"'
    return {name: ':'.join(filter(None, (options, environment.get(name), common)))
            for name, options in defaults.items()}


def watch_log(path):
    """Ignores pipes and devices, and the output of this program itself."""
    with contextlib.suppress(OSError):
        found = os.stat(path)
        key = found.st_dev, found.st_ino
        if (stat.S_ISREG(found.st_mode) and key not in logs and
                not any(os.path.samestat(found, os.fstat(own)) for own in (1, 2))):
            logs[key] = open(path, 'rb')


class Process(subprocess.Popen):
    """A child process whose end is checked. kill() declares an intended SIGKILL."""

    def __init__(self, args, *more, env=None, **how):
        words = [args] if isinstance(args, (str, bytes, os.PathLike)) else list(args)
        self.is_ours = any(OUR_PROGRAM.fullmatch(os.path.basename(os.fsdecode(word)))
                           for word in words)
        self.is_killed, self.outlives_tests, self.captured = False, False, ''
        environment = os.environ if env is None else env
        super().__init__(args, *more, env={**environment, **sanitizer_options(environment)}, **how)
        processes.append(self)
        errors = how.get('stdout') if how.get('stderr') == subprocess.STDOUT else how.get('stderr')
        if self.is_ours and hasattr(errors, 'fileno'):
            watch_log(f'/proc/self/fd/{errors.fileno()}')

    def watch_own_logs(self):
        """Finds the log files that flags or the configuration name."""
        if self.is_ours and self.returncode is None:
            for path in files_appended_by(self.pid):
                watch_log(path)

    def send_signal(self, sig):
        self.watch_own_logs()
        self.is_killed = self.is_killed or sig == signal.SIGKILL
        super().send_signal(sig)

    def communicate(self, *arguments, **how):
        output, errors = super().communicate(*arguments, **how)
        if self.is_ours and errors:
            self.captured = errors if isinstance(errors, str) else errors.decode(errors='replace')
        return output, errors

    def close(self):
        """Ends the process by SIGINT, so that its leak check runs."""
        self.send_signal(signal.SIGINT)
        if self.returncode is None:
            resume_if_paused(self.pid)
        try:
            self.wait(waits.PATIENCE)
        finally:
            self.kill()

    def describe(self):
        return f'process {self.pid} ({str(self.args)[:150]})'


def expect_end(name, times=1):
    """Declares that the test makes so many children of this name end; see END_LINES."""
    assert name in END_LINES, name
    expected_ends[name] += times


def kill_on_purpose(pid, number=signal.SIGKILL):
    """Signals a child or a later descendant of a server, and declares its end."""
    name = name_of(pid)
    if name in ('wirebird-contro', 'wirebird-srv'):  # control ends with each of its helpers
        expect_end('wirebird-control')
    elif name != 'wirebird-spare':
        expect_end(name if name == 'wirebird-keeper' else 'wirebird-engine')
    killed_pids.add(pid)
    os.kill(pid, number)


def is_our_orphan(pid):
    return name_of(pid).startswith('wirebird') or arguments_of(pid)[:1] == ['wirebird-engine']


def reap_orphans(faults):
    """Returns the orphans of ours that still run."""
    running, children = [], {each.pid for each in processes if each.returncode is None}
    for pid in set(children_of(os.getpid())) - children:
        name, is_ours = name_of(pid), is_our_orphan(pid)
        with contextlib.suppress(ChildProcessError):
            reaped, status = os.waitpid(pid, os.WNOHANG)
            number = -os.waitstatus_to_exitcode(status)
            if reaped and is_ours and number in CRASH_SIGNALS and pid not in killed_pids:
                faults.append(f'process {pid} ({name}) has crashed: {signal.strsignal(number)}')
            if is_ours:  # also if it has just ended, because its children are orphans now
                running.append(pid)
    return running


def find_leftover_processes(faults):
    """A process that is already ending gets time for that. The others are killed."""
    def running():
        return [each.pid for each in processes if each.poll() is None and each.is_ours and
                not each.outlives_tests] + reap_orphans(faults)

    try:
        waits.wait_for('the end of all processes', lambda: not running(), LEFTOVER_PATIENCE)
    except waits.Failure:
        for pid in filter(status_of, running()):
            faults.append(f'process {pid} ({name_of(pid)}) is left over: {arguments_of(pid)}')
            killed_pids.add(pid)
            os.kill(pid, signal.SIGKILL)
        with contextlib.suppress(waits.Failure):
            waits.wait_for('the end of the leftovers', lambda: not running())


def find_crashes(faults):
    for each in processes:
        number = -(each.returncode or 0)
        if number in CRASH_SIGNALS:
            faults.append(f'{each.describe()} has crashed: {signal.strsignal(number)}')
        elif number == signal.SIGKILL and each.is_ours and not (
                each.is_killed or each.pid in killed_pids):
            faults.append(f'{each.describe()} was killed, which the test has not declared')


def find_reports(faults):
    for path in sorted(report_directory().iterdir()):
        text, pid = path.read_text(errors='replace'), int(path.suffix[1:])
        if re.search(SANITIZER_REPORT, text) and pid not in killed_pids:
            faults.append(f'process {pid} has a sanitizer report:\n{text[:8000]}')
            path.unlink()
        elif not status_of(pid):  # otherwise the process may still append a report
            path.unlink()


def find_logged_faults(faults):
    texts = [file.read().decode(errors='replace') for file in logs.values()]
    texts += [each.captured for each in processes]
    # Most lines of a large log are at these levels, which have nothing of interest.
    lines = [line for text in texts for line in text.splitlines()
             if '[TRC]' not in line and ('[DBG]' not in line or 'Leftovers' in line)]
    faults += ['the log has: ' + line for line in lines if FAULT_LINE.search(line)]
    expect_end('wirebird-control', len(list(filter(PLANNED_END_LINE.search, lines))))
    for name, pattern in END_LINES.items():
        ends = list(filter(pattern.search, lines))
        if len(ends) > expected_ends[name]:
            faults.append(f'{name} has ended {len(ends)} times, but the test has declared '
                          f'{expected_ends[name]}:\n' + '\n'.join(ends[:10]))
    timeouts = sum(TIMEOUT_LINE.search(line) is not None for line in lines)
    if timeouts > expected_ends['wirebird-control']:
        waits.print_retries('a wirebird-control that answers in time', timeouts + 1, timeouts + 1)


def take_faults():
    """Returns the faults since the last call, and forgets the declarations."""
    faults = []
    for each in processes:
        each.watch_own_logs()
    for find in find_leftover_processes, find_crashes, find_reports, find_logged_faults:
        find(faults)
    processes[:] = [each for each in processes if each.returncode is None]
    while logs and not any(each.outlives_tests for each in processes):
        logs.popitem()[1].close()
    expected_ends.clear()
    killed_pids.clear()
    return faults


@contextlib.contextmanager
def checked():
    """Raises a Failure for the faults of the processes, even beside another exception."""
    try:
        yield
    finally:
        if faults := take_faults():
            raise waits.Failure('\n'.join(faults))


@contextlib.contextmanager
def beyond_tests():
    """The processes that run now serve all tests, so they are not left over after one of them."""
    lasting = [each for each in processes if each.is_ours]
    for each in lasting:
        each.outlives_tests = True
    try:
        yield
    finally:
        for each in lasting:
            each.outlives_tests = False


subprocess.Popen = Process
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
