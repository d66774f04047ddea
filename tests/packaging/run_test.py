#!/usr/bin/env python3
"""tools/run and tools/setup on a small Meson project, with a stand-in for apt."""

import fcntl
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from tests import harness as server
from tests.packaging import shipped
from tests.packaging.shipped import ROOT

# Its only build step records its process ID and does not end.
PROJECT = '''project('small')
subdir('control')
subdir('perf/load')
'''
STEP = '''custom_target(output: {}, command: ['sh', '-c',
  'echo $$ >>' + meson.project_source_root() / 'steps' + '; exec sleep 600'])
'''
OUTPUTS = {'control': ['wirebird', 'wirebird-control', 'wirebird-client'],
           'perf/load': ['wirebird-bench']}
STAND_INS = {
    'dpkg-query': 'shift 2; [ ! -e installed ] || printf "%s installed\\n" "$@"',
    'apt-get': 'echo "output of apt-get $*"; touch installed',
    'id': 'echo 1000',
    'cmake': 'echo cmake version 4.4',
    # It skips the commands that would change this machine.
    'sudo': '[ "$1" = apt-get ] || [ "$1" = env ] || exit 0; exec "$@"',
}


def small_project():
    root = shipped.temporary_folder()
    scripts = {f'bin/{name}': f'#!/bin/sh\n{body}\n' for name, body in STAND_INS.items()}
    builds = {f'{folder}/meson.build': STEP.format(names) for folder, names in OUTPUTS.items()}
    copies = {path: (ROOT / path).read_text()
              for path in ('tools/run', 'tools/setup', 'tools/lib/steps.sh', 'meson_options.txt',
                           'tools/lib/run_settings.sh', 'tools/lib/toolchain.sh',
                           'tools/lib/conda_tools')}
    for path, text in {'meson.build': PROJECT, **scripts, **builds, **copies}.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
        (root / path).chmod(0o755)
    return root


def is_running(process):
    try:
        return pathlib.Path(f'/proc/{process}/stat').read_text().split()[2] != 'Z'
    except OSError:
        return False


def interrupt_build(root, number, *flags, path=os.environ['PATH']):
    """Runs tools/run without the right to make a TAP device. Returns its output."""
    unprivileged = ['setpriv', '--bounding-set=-net_admin'] if os.geteuid() == 0 else []
    steps = root / 'steps'
    with shipped.running(*unprivileged, shutil.which('bash'), root / 'tools/run', *flags,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         env={**os.environ, 'PATH': f'{root}/bin:{path}'}) as run:
        server.wait_for('the build', lambda: steps.exists() and steps.read_text())
        run.send_signal(number)
        assert run.wait(server.PATIENCE) == 128 + number
        server.wait_for('the end of the build',
                        lambda: not any(map(is_running, steps.read_text().split())))
        return run.stdout.read()


def test_sigterm_stops_the_build_and_sockets_need_no_dpdk():
    root = small_project()
    assert 'output of apt-get' not in interrupt_build(root, signal.SIGTERM)
    log = (root / 'build/setup.log').read_text()
    assert 'libssl-dev' in log and 'dpdk' not in log and 'gtest' not in log, log


def test_sigint_stops_the_build_and_a_nic_needs_dpdk():
    root = small_project()
    interrupt_build(root, signal.SIGINT, '--nic', 'tap:test')
    assert 'libdpdk-dev' in (root / 'build/setup.log').read_text()


def test_without_dpkg_or_apt_the_dependencies_are_named_and_the_build_starts():
    for absent in 'dpkg-query', 'apt-get':
        root = small_project()
        (root / 'bin' / absent).unlink()
        (root / 'system').mkdir()
        programs = {each.name: each for directory in reversed(os.get_exec_path())
                    for each in pathlib.Path(directory).glob('*')}
        for name in programs.keys() - {absent}:
            (root / 'system' / name).symlink_to(programs[name])
        output = interrupt_build(root, signal.SIGTERM, path=root / 'system')
        assert 'cannot be installed' in output and ' libssl-dev ' in output, output
        assert not (root / 'build/setup.log').exists()


def test_waiting_for_another_build_is_announced():
    root = small_project()
    (root / 'installed').touch()
    (root / 'build').mkdir()
    with (root / 'build/release.ninja.lock').open('w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with shipped.running(shutil.which('bash'), root / 'tools/run', stderr=subprocess.PIPE,
                             env={**os.environ, 'PATH': f'{root}/bin:{os.environ["PATH"]}'}) as run:
            assert 'waiting for another build in build/release\n' in run.stderr
            assert not (root / 'steps').exists()
            lock.close()
            server.wait_for('the build', (root / 'steps').exists)
            run.terminate()
            run.wait(server.PATIENCE)


def test_setup_goes_on_without_an_optional_package_but_not_in_ci():
    root = small_project()
    (root / 'bin/sudo').write_text('#!/bin/sh\nexit 1\n')
    for missing, ci, code in ('chromium', '', 0), ('chromium', 'true', 1), ('meson', '', 1):
        (root / 'bin/dpkg-query').write_text(
            f'#!/bin/sh\nshift 2; printf "%s installed\\n" "$@" | grep -v {missing}\n')
        done = shipped.attempt(root / 'tools/setup', env=os.environ | {
            'CI': ci, 'PATH': f'{root}/bin:{os.environ["PATH"]}'})
        assert done.returncode == code and missing in done.stdout, done


if __name__ == '__main__':
    os.environ.pop('CXX', None)  # The builds with clang set it, and tools/setup would check it.
    sys.exit(server.run(globals(), sys.argv[1:]))
