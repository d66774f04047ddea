"""tools/run with the real server. Stand-ins replace the build and the download."""

import os
import re
import shutil
import subprocess

from tests.harness import (OLDEST, WIREBIRD, Server, Skipped, folder, free_port, is_privileged,
                           main, newest)
from tests.packaging.shipped import ROOT

# Hides each installed engine, and takes away the right to create a TAP device.
ISOLATE = '''for file in $(type -ap nats-server) /usr/sbin/nats-server; do
  [[ ! -f $file ]] || mount --bind /dev/null "$file"
done
PATH=$PWD/bin:$PATH exec setpriv --bounding-set=-net_admin tools/run "$@"'''


def clone():
    if not is_privileged() or not os.path.exists(OLDEST):
        raise Skipped('important: needs nats-server 2.9, and root for a mount namespace')
    root = folder()
    for path, body in {'bin/ninja': '', 'bin/dpkg-query': 'shift 2; printf "%s installed\\n" "$@"',
                       'tools/lib/steps.sh': 'jobs=1; configure() { :; }; show_progress() { cat; }',
                       'tools/lib/peers': f'echo once >>downloads; echo "{newest()}"',
                       'build/release/control/wirebird': f'exec "{os.path.abspath(WIREBIRD)}" "$@"',
                       }.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(f'#!/bin/sh\n{body}\n')
        (root / path).chmod(0o755)
    for path in 'tools/run', 'tools/setup':
        shutil.copy(ROOT / path, root / path)
    return root


def start(root, *flags):
    return Server('unshare', '--mount', 'bash', '-ec', ISOLATE, 'bash', '-p', str(free_port()),
                  '--workers', '1', *flags, listen=False, wait=None, cwd=root,
                  stdout=subprocess.DEVNULL, env=os.environ | {'container': 'test'})


def log_of(root, *flags):
    with start(root, *flags) as run:
        run.wait_for_line('clients outside')
    return run.log


def test_a_fetched_engine_stays_when_another_is_installed():
    root = clone()
    (root / 'js.conf').write_text('jetstream { store_dir: store }')
    assert f'({root}/build/engine/nats-server)' in log_of(root, '-c', 'js.conf')
    shutil.copy(OLDEST, root / 'bin/nats-server')
    assert f'({root}/build/engine/nats-server)' in log_of(root, '-js', '-sd', 'store')
    assert (root / 'downloads').read_text() == 'once\n'


def test_root_runs_the_engine_of_a_clone_in_a_private_home():
    root = clone()
    os.chown(root, 4711, 4711)
    engine = re.search(r'\((/\S+/nats-server)\)', log_of(root, '-js', '-sd', str(folder())))[1]
    assert not os.path.exists(engine), 'the copy is removed'


def test_nothing_is_fetched_without_need():
    root = clone()
    assert '-a 0.0.0.0' in log_of(root)
    assert '-a 0.0.0.0' not in log_of(root, '-js', '-sd', 'one', '--jetstream_engine', newest(),
                                      '-a', '0.0.0.0')
    shutil.copy(OLDEST, root / 'bin/nats-server')
    assert f'({root}/bin/nats-server)' in log_of(root, '-js', '-sd', 'two')
    assert not (root / 'downloads').exists()


def test_an_existing_store_gets_no_engine_unasked():
    root = clone()
    (root / 'my "store"/jetstream/$G/streams/ORDERS').mkdir(parents=True)
    run = start(root, '-js', '-sd', 'my "store"')
    assert run.wait_for_end() == 1 and 'tools/setup engine' in run.read_log()
    assert not (root / 'downloads').exists()


if __name__ == '__main__':
    main(globals())
