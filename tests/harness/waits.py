"""Expectations, waits with a deadline, and retries with a bound."""

import select
import time

PATIENCE = 30.0


class Failure(Exception):
    """What a test reports."""


def expect(found, wanted):
    assert found == wanted, f'{found!r} is not {wanted!r}'


def wait_for(what, condition, patience=PATIENCE, pause=0.01):
    """Polls until condition() returns something true, and returns that."""
    end = time.monotonic() + patience
    while True:
        found = condition()
        if found:
            return found
        if time.monotonic() > end:
            raise Failure('waited in vain for ' + what)
        select.select([], [], [], pause)


def print_retries(what, attempts, most):
    """tools/summary counts these lines."""
    if attempts > 1:
        print(f'retry  {what}: {attempts} attempts of at most {most}', flush=True)


def retry(what, attempt, most=3, pause=0):
    """Repeats an action until attempt() returns something true, and returns that.

    A retry can hide a fault, so the number of attempts is bounded and printed."""
    for number in range(1, most + 1):
        if found := attempt():
            print_retries(what, number, most)
            return found
        select.select([], [], [], pause)
    raise Failure(f'{what}: all {most} attempts failed')
