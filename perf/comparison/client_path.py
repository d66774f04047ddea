# mypy: allow-untyped-calls
"""Runs perf/client/client_path, and the server for it."""

import os

from common import processes, servers
from common.options import Options
from common.processes import Failure, Report
from tests import harness

SPIN = ('--idle', 'spin')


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
