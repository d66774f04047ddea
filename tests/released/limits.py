"""The effective limits of a server in containers of several sizes. This records those of a release:

    WIREBIRD_BINARY=BINARY python3 -m tests.released.limits COMMIT
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import sys

from tests.engine import engines
from tests.harness import WIREBIRD, Server, Skipped, folder, is_privileged, newest, wait_for
from tests.harness.processes import arguments_of, descendants_of
from tests.harness.runner import run

SIZES = 256, 512, 1024, 2048  # MiB
# The workers, the contents of the block `jetstream`, and the rest of the file.
FILES = {
    'account limits': (1, '', 'accounts { A { jetstream { max_mem: 512MB, max_file: 1MB } } }'),
    'server limits': (2, 'max_memory_store: 100MB', 'max_pending: 32MB, max_payload: 4MB'),
}


def in_container(binary, mebibytes):
    """Returns a program that finds this memory limit in its cgroup. Nothing enforces the limit, and
    nothing counts against it, so the server's shares are the same in each run."""
    if not is_privileged():
        raise Skipped('important: only root can mount over the cgroups in a private namespace')
    mounts = [line.split() for line in pathlib.Path('/proc/self/mounts').read_text().splitlines()]
    steps = [f'mount -t tmpfs none {path} && echo {mebibytes << 20} | '
             f'tee {path}/memory.max >{path}/memory.limit_in_bytes'
             for _, path, kind, options, *_ in mounts
             if kind == 'cgroup2' or (kind == 'cgroup' and 'memory' in options.split(','))]
    if not steps:
        raise Skipped('no memory cgroup is mounted')
    inside = shlex.quote(' && '.join([*steps, 'exec "$0" "$@"']))
    return engines.script(f'exec unshare --mount sh -c {inside} {shlex.quote(binary)} "$@"')


def limits_of(server, store):
    """Limits that follow the machine are fractions of it. One that the machine lowers is absent."""
    varz, stores = server.json_of('/varz'), server.json_of('/jsz')['config']
    found = {name: varz[name] for name in ('max_pending', 'max_payload', 'max_control_line')}
    if 'files may be open' not in server.read_log():
        found['max_connections'] = varz['max_connections']
    shares = re.findall(r'Memory: .*of the cgroup.*?; (.*)', server.log)
    if not shares:
        raise Skipped('this machine has less free memory than the container')
    for name, size in re.findall(r'(\w+) (?:\d+ x )?(\d+) MiB', shares[0]):
        found[f'MiB for {name}'] = int(size)
    if stores['max_memory'] == 100 << 20:
        found['max_memory_store'] = stores['max_memory']
    else:
        memory = os.sysconf('SC_PHYS_PAGES') * os.sysconf('SC_PAGE_SIZE')
        found['max_memory_store of the machine'] = round(stores['max_memory'] / memory, 2)
    # Other tests change the free space meanwhile.
    quarters = round(4 * stores['max_storage'] / shutil.disk_usage(store).free)
    found['max_file_store of the free space'] = quarters / 4
    engine = next(pid for pid in descendants_of(server.child.pid)
                  if '--config' in arguments_of(pid))
    for limit in re.findall(rb'GOMEMLIMIT=(\d+)',
                            pathlib.Path(f'/proc/{engine}/environ').read_bytes()):
        found['GOMEMLIMIT'] = int(limit)
    return found


def measure(binary):
    """Returns the limits by case; None for a case in which the server does not start."""
    cases = {}
    variables = {name: value for name, value in os.environ.items() if name != 'GOMEMLIMIT'}
    for size in SIZES:
        for name, (workers, inside, more) in FILES.items():
            store = folder()
            server = Server(in_container(binary, size), workers=workers, env=variables, wait=None,
                            config=engines.settings(store, newest(), inside) + more)
            wait_for('the start', lambda: (
                server.child.poll() is not None or 'Server is ready' in server.read_log()))
            is_running = server.child.poll() is None
            cases[f'{size} MiB, {name}'] = limits_of(server, store) if is_running else None
            server.close()
    return cases


def record(commit):
    path = pathlib.Path(__file__).with_name(f'{commit}-limits.json')
    path.write_text(json.dumps(measure(WIREBIRD), indent=1) + '\n')


if __name__ == '__main__':
    sys.exit(run({'test_record': lambda: record(sys.argv[1])}, []))
