"""The commands that install a storage engine print the condition for updating a cluster.

Scripts that print a version stand in for the engines."""

import os
import shutil
import subprocess

from tests.docs import manual
from tests.harness import expect, folder, main

DETOUR = 'bring all nodes to 2.14 or 2.15'
# The installed release, the new one, and the advice.
UPDATES = (('2.9.10', '2.16.0', [DETOUR]), ('2.10.27', '2.15.1', []),
           ('2.12.12', '2.16.0', [DETOUR]), ('2.10.27', '2.14.3', []), ('2.14.0', '2.15.1', []),
           ('2.15.1', '2.16.0', []))


def script(path, line):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f'#!/bin/sh\necho "{line}"\n')
    path.chmod(0o755)
    return path


def engine(path, release):
    return script(path, f'nats-server: v{release}')


def advice_of(*command, **variables):
    errors = subprocess.run(command, env=os.environ | variables, stderr=subprocess.PIPE, text=True,
                            check=True).stderr
    return [DETOUR] if DETOUR in errors else []


def packaging(command):
    return 'bash', '-ec', f'source "$0"; {command}', manual.ROOT / 'tools/packaging/engine.sh'


def test_the_package_warns_at_its_installation_and_at_an_upgrade():
    for action, directory in ('install', 'sbin'), ('upgrade', 'libexec/wirebird'):
        for old, new, advice in UPDATES:
            root = folder()
            engine(root / f'usr/{directory}/nats-server', old)
            preinst = subprocess.check_output(packaging(f'write_preinst {new}'), text=True)
            expect(advice_of('sh', '-c', preinst, 'preinst', action, DPKG_ROOT=str(root),
                             WIREBIRD_SWITCH_ENGINE='yes'), advice)


def test_the_package_is_silent_if_it_replaces_no_engine():
    preinst = subprocess.check_output(packaging('write_preinst 2.15.1'), text=True)
    expect(advice_of('sh', '-c', preinst, 'preinst', 'install', DPKG_ROOT=str(folder())), [])


def test_setup_warns_about_its_own_engine_and_about_one_in_the_path():
    for directory in 'build/engine', 'bin':
        for old, new, advice in UPDATES:
            root = folder()
            engine(root / directory / 'nats-server', old)
            script(root / 'tools/lib/peers', engine(root / 'fetched', new))
            shutil.copy(manual.ROOT / 'tools/setup', root / 'tools')
            (root / 'tools/packaging').symlink_to(manual.ROOT / 'tools/packaging')
            expect(advice_of(root / 'tools/setup', 'engine',
                             PATH=f'{root}/bin:{os.environ["PATH"]}'), advice)
            assert new in (root / 'build/engine/nats-server').read_text()


def test_an_image_warns_whenever_its_engine_could_crash_an_older_one():
    for new, advice in ('2.14.3', []), ('2.15.1', []), ('2.16.0', [DETOUR]):
        root = folder()
        expect(advice_of(*packaging('install_engine "$1" "$2"'), engine(root / 'new', new), root),
               advice)


def test_the_manual_has_the_section_and_the_advice_that_the_warning_names():
    guide = (manual.ROOT / 'docs/install.md').read_text()
    assert DETOUR in guide.split('\n## Update the engine of a cluster\n')[1].split('\n## ')[0]


if __name__ == '__main__':
    main(globals())
