#!/usr/bin/env python3
"""Installs, upgrades and purges the package in a freshly bootstrapped Debian 12 root."""

import os
import shutil
import subprocess
import sys
import time

from tests import harness as server
from tests.harness.runner import run_one
from tests.packaging import shipped
from tests.packaging.shipped import ROOT, output

APT = ('apt-get', '--yes', '-o', 'Dpkg::Use-Pty=0')
CHANGE = 'server_name: changed\n'


def first_message(inside):
    """Starts the server as the unit does. Only this part is in a network of its own."""
    offline = [*sys.orig_argv, '--first-message', *inside]
    output('unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', *offline)


def serve_first_message(inside):
    with shipped.running(*inside, 'setpriv', '--reuid=wirebird', '--regid=wirebird',
                         '--init-groups', 'wirebird', '--config', '/etc/wirebird/wirebird.conf',
                         stderr=subprocess.DEVNULL):
        assert shipped.is_wirebird(server.wait_for('the server', lambda: shipped.info_of(4222)))
        shipped.assert_sub_receives_from_pub([*inside, 'wirebird'])


def traces_of_wirebird(root):
    paths = [path for path in root.rglob('*wirebird*') if path.suffix != '.deb']
    records = ('etc/passwd', 'etc/group', 'etc/shadow', 'etc/gshadow', 'var/lib/dpkg/status',
               'var/lib/dpkg/statoverride')
    return paths + [name for name in records
                    if (root / name).exists() and 'wirebird' in (root / name).read_text()]


def check_log_rotation(root, inside):
    output(*inside, *APT, 'install', '--no-install-recommends', 'logrotate')
    output(*inside, 'install', '-d', '-m', '750', '-o', 'wirebird', '/var/log/wirebird')
    (root / 'var/log/wirebird/wirebird.log').write_text('a line\n')
    output(*inside, 'logrotate', '--force', '--state', '/dev/null', '/etc/logrotate.d/wirebird')
    assert (root / 'var/log/wirebird/wirebird.log.1').read_text() == 'a line\n'


def test_install_upgrade_purge():
    shipped.require('mmdebstrap', root=True)
    root = shipped.temporary_folder() / 'root'
    inside = [ROOT / 'tools/lib/in_root', root]
    packages = [shipped.made_by('package', '--version', version) for version in ('1', '2')]
    output(ROOT / 'tools/lib/debian_root', 'bookworm', root, timeout=3600)
    old, new = (shutil.copy(package, root / 'tmp') for package in packages)
    output(*inside, *APT, 'update')

    begin = time.monotonic()
    log = output(*inside, *APT, 'install', '/tmp/' + os.path.basename(old))
    first_message(inside)
    seconds = time.monotonic() - begin
    print(*(f'       {line}' for line in log.splitlines() if 'newly' in line or 'Need to' in line),
          f'       from apt install to the first message: {seconds:.0f} s', sep='\n')
    assert output(*inside, 'stat', '-c', '%a %U %G', '/etc/wirebird') == '750 root wirebird\n'
    output(*inside, *APT, 'install', '--no-install-recommends', 'nats-server')
    check_log_rotation(root, inside)

    configuration = root / 'etc/wirebird/wirebird.conf'
    configuration.write_text(configuration.read_text() + CHANGE)
    output(*inside, *APT, 'install', '/tmp/' + os.path.basename(new))
    assert output(*inside, 'dpkg-query', '-W', '-f', '${Version}', 'wirebird') == '2'
    assert configuration.read_text().endswith(CHANGE)
    first_message(inside)

    assert traces_of_wirebird(root)
    output(*inside, *APT, 'purge', 'wirebird')
    assert not traces_of_wirebird(root), traces_of_wirebird(root)
    assert seconds <= 60


if __name__ == '__main__':
    if sys.argv[1:2] == ['--first-message']:
        serve_first_message(sys.argv[2:])
    else:
        # server.run() would enter a network namespace, in which apt reaches no mirror.
        sys.exit(not run_one('test_install_upgrade_purge', test_install_upgrade_purge))
