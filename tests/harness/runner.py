"""Runs the tests of a script in a network namespace, and releases what each test has used."""

import atexit
import contextlib
import os
import pathlib
import random
import re
import socket
import subprocess
import sys
import tempfile
import textwrap
import threading
import traceback

from . import faults

cleanup = contextlib.ExitStack()  # unwound after each test
started = []  # the servers of the running test

# A server without `store_dir` must neither open nor create a store in the real home directory.
os.environ['XDG_STATE_HOME'] = os.devnull
os.environ.pop('STATE_DIRECTORY', None)


@atexit.register
def check_at_exit():
    """For programs that do not use run(). An exit handler has no other way to set the exit code."""
    try:
        with contextlib.ExitStack() as last:
            last.callback(faults.remove_reports)
            with faults.checked():
                cleanup.close()
    except Exception:
        traceback.print_exc()
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(1)


class Skipped(Exception):
    """The test cannot run here. In CI it fails if the reason begins with `important:`."""


def is_privileged():
    """Whether namespaces and network devices can be created. Root in a container often cannot."""
    net_admin_and_sys_admin = 1 << 12 | 1 << 21
    status = pathlib.Path('/proc/self/status').read_text()
    effective = int(re.search(r'CapEff:\s*(\w+)', status)[1], 16)
    return os.geteuid() == 0 and effective & net_admin_and_sys_admin == net_admin_and_sys_admin


def enter_own_network():
    """Starts this program again in a network namespace of its own, if it has the rights."""
    mark = 'WIREBIRD_TEST_NETWORK'
    if os.environ.get(mark) == 'own':
        subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    elif is_privileged():
        sys.stdout.flush()
        os.environ[mark] = 'own'
        os.execvp('unshare', ['unshare', '-n', sys.executable, *sys.orig_argv[1:]])


def foreign_address(number=1):
    """An address of this test's own network that is no loopback address."""
    if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
        raise Skipped('important: a further address needs a network namespace')
    address = f'192.0.2.{number}'
    subprocess.run(['ip', 'address', 'replace', address, 'dev', 'lo'], check=True)
    return address


def reserved_ports():
    """Yields ports below those that kernels give to clients, from blocks that no other test uses.

    Without privileges, parallel tests share one network. A program owns a block while it holds the
    block's abstract socket. tests/support/transport.cc uses the same names."""
    with contextlib.ExitStack() as held:
        for first in random.sample(range(15000, 32000, 100), 170):
            lock = held.enter_context(socket.socket(socket.AF_UNIX))
            try:
                lock.bind(f'\0wirebird-test-ports-{first}')
            except OSError:
                continue
            yield from range(first, first + 100)


unused_ports = reserved_ports()
port_lock = threading.Lock()


def free_port():
    """One that no running test was given before, and on which nothing listens."""
    while True:
        with port_lock:
            port = next(unused_ports)
        with socket.socket() as probe:
            try:
                probe.bind(('127.0.0.1', port))
            except OSError:
                continue
        return port


def folder():
    """Returns a new directory that lasts until the end of the test."""
    return pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix='wirebird-')))


def run_one(name, test):
    """Runs one test and prints its result in the form that tools/summary counts.

    Returns False if it failed."""
    started.clear()
    try:
        with faults.checked(), cleanup:
            test()
    except Skipped as reason:
        print(f'skip   {name}: {reason}', flush=True)
    except Exception:
        print('FAILED', name)
        print(textwrap.indent(traceback.format_exc(), '    '), end='')
        for line in '\n'.join(each.log for each in started).splitlines():
            if not re.search(r'\[(INF|DBG)\]', line):
                print('       logged:', line)
        sys.stdout.flush()
        return False
    else:
        print('ok    ', name, flush=True)
    return True


def run(tests, arguments):
    """Runs the functions named test_*, all or those named; returns the exit code."""
    known = [name for name in tests if name.startswith('test_')]
    unknown = [name for name in arguments if name not in known]
    if unknown or not known:
        print(f'no such test: {", ".join(unknown) or "test_*"}; this script has:', *known,
              sep='\n    ', file=sys.stderr)
        return 2
    enter_own_network()
    # What the script has started so far serves all of its tests.
    with faults.checked(), cleanup.pop_all(), faults.beyond_tests():
        passed = [run_one(name, tests[name]) for name in known if name in (arguments or known)]
    return 0 if all(passed) else 1


def main(tests):
    """Runs the tests that the command line names, or all of them, and exits."""
    sys.exit(run(tests, sys.argv[1:]))
