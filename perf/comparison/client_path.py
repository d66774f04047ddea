# mypy: allow-untyped-calls
"""Runs perf/client/client_path, and the server for it."""

import os
from collections.abc import Callable
from typing import TypeVar

from common import processes, servers
from common.options import Options
from common.processes import Failure, Report
from comparison import placement
from tests import harness

SPIN = ('--idle', 'spin')
FLOOR_SECONDS = 0.05

Subject = TypeVar('Subject')


def start_server(program: str, *flags: str) -> dict[str, str]:
    """Returns its URLs by their schemes. Needs a processes.scope()."""
    socket = harness.folder() / 'nats.sock'
    server = servers.start(program, *flags, '--unix_socket', socket, workers=1)
    return {'tcp': servers.address_of(server), 'unix': f'unix://{socket}', 'shm': f'shm://{socket}'}


def command(options: Options, library: str | None) -> list[object]:
    choice = ['env', f'LD_LIBRARY_PATH={os.path.dirname(library)}'] if library else []
    return ['taskset', '-c', processes.GENERATOR_CPU, *choice, options.path_of('program')]


def require_library(options: Options, library: str) -> None:
    """The dynamic linker silently takes another library if it cannot use the given one."""
    loaded = processes.run(*command(options, library), 'library').strip()
    if os.path.realpath(loaded) != os.path.realpath(library):
        raise Failure(f'client_path loads {loaded} instead of {library}')


def run(options: Options, mode: str, *path: str, size: int = 64, seconds: float | None = None,
        library: str | None = None) -> Report:
    """Without `library`, the program uses the libwirebird that it was linked with."""
    seconds = seconds or options.seconds
    return processes.run_json(*command(options, library), mode, size, seconds, *path,
                              timeout=60 + seconds)


def between_bare_rings(options: Options,
                       measure: Callable[[Subject], Report]) -> Callable[[Subject], Report]:
    """Returns a function that adds the medians of the bare rings before and after each of its
    turns, as the placement of the cores. Only messages without a queue count, so that a pause does
    not pass for a placement. `measure` must leave the server's core free."""
    def floor() -> float:
        return float(run(options, 'latency', 'rings', '', seconds=FLOOR_SECONDS)['unqueued_p50_us'])

    def turn(subject: Subject) -> Report:
        report = measure(subject)
        floors.append(floor())
        return report | {placement.KEY: floors[-2:]}

    floors = [floor()]
    return turn
