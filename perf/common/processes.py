# mypy: allow-untyped-calls
"""Runs programs on the right CPU, and ends them."""

import contextlib
import ctypes
import json
import multiprocessing
import os
import signal
import subprocess
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from typing import Any

from tests import harness
from tests.harness import faults

CPUS = sorted(os.sched_getaffinity(0))
SERVER_CPU, GENERATOR_CPU = CPUS[0], CPUS[:2][-1]
LIBC = ctypes.CDLL(None, use_errno=True)
PR_SET_PDEATHSIG = 1

Failure = harness.Failure
# These end a measurement with a message. Any other exception is a bug, and shows its traceback.
ERRORS = (Failure, harness.Skipped, EOFError, OSError, subprocess.SubprocessError)
Report = dict[str, Any]  # the JSON output of a program


@contextlib.contextmanager
def scope() -> Iterator[None]:
    """At its end, all servers, programs, clients and folders end, and a crash of any process raises
    a Failure. Scopes do not nest. `@scope()` gives one to each call of a function."""
    try:
        with faults.checked(), harness.cleanup:
            yield
    finally:
        harness.started.clear()
        os.sched_setaffinity(0, CPUS)


@contextlib.contextmanager
def on_server_cpu() -> Iterator[None]:
    """What starts in the block stays on the server's CPU. For the rest of the scope, this program
    and what it starts then use the generator's CPU."""
    os.sched_setaffinity(0, {SERVER_CPU})
    try:
        yield
    finally:
        use_generator_cpu()


def use_generator_cpu() -> None:
    os.sched_setaffinity(0, {GENERATOR_CPU})


def die_with_parent() -> None:
    LIBC.prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))


def run(*command: object, timeout: float | None = None) -> str:
    """Returns the standard output of a command that must succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, timeout=timeout, check=False,
                          stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
    if done.returncode != 0:
        raise Failure(f'{" ".join(words)} has failed:\n{done.stdout}{done.stderr}'.strip())
    return done.stdout


def run_json(*command: object, timeout: float | None = None) -> Report:
    """Skips what libraries print in front of the object."""
    return dict(json.loads('{' + run(*command, timeout=timeout).partition('{')[2]))


class Background:
    """A program that runs until the end of the scope, or until stop()."""

    def __init__(self, *command: object, stdout: int | None = subprocess.PIPE) -> None:
        self.name = str(command[0])
        self.child = harness.cleanup.enter_context(subprocess.Popen(
            [str(word) for word in command], stdin=subprocess.PIPE, stdout=stdout,
            stderr=subprocess.STDOUT, text=True, preexec_fn=die_with_parent))
        harness.cleanup.callback(self.stop)

    def read_line(self, containing: str = '') -> str:
        line = ''
        for line in self.child.stdout or ():
            if containing in line:
                return line
        raise Failure(f'{self.name} has ended: {line.strip()}')

    def stop(self) -> None:
        self.child.terminate()
        try:
            self.child.wait(harness.PATIENCE)
        finally:
            self.child.kill()


def fork(function: Callable[[Connection], object]) -> Connection:
    """Calls the function in a process that ends with the scope, and so without this program's
    interpreter lock. Returns a pipe to the function's argument."""
    def run_child() -> None:
        die_with_parent()
        function(far_end)

    near_end, far_end = multiprocessing.Pipe()
    child = multiprocessing.get_context('fork').Process(target=run_child)
    child.start()
    far_end.close()
    harness.cleanup.callback(child.join)
    harness.cleanup.callback(child.kill)
    return near_end
