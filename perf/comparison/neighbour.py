"""A process that competes with the server for its CPU."""

import contextlib
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator

from comparison import networks

BUSY_SECONDS = 0.002
SLEEP_SECONDS = 0.008


@contextlib.contextmanager
def running_on(cpu: int) -> Iterator[None]:
    """Runs a process that uses a fifth of this CPU, in bursts."""
    command = [*networks.DIE_WITH_US, 'taskset', '-c', str(cpu), sys.executable, '-m', __name__]
    folder = pathlib.Path(__file__).parents[1]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE) as process:
        try:
            if process.stdout is None or not process.stdout.readline():
                raise RuntimeError('the neighbour process did not start')
            yield
        finally:
            process.kill()


def main() -> None:
    print('ready', flush=True)
    while True:
        end = time.thread_time() + BUSY_SECONDS
        while time.thread_time() < end:
            pass
        time.sleep(SLEEP_SECONDS)


if __name__ == '__main__':
    main()
