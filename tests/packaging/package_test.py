#!/usr/bin/env python3
"""The Debian package, unpacked but not installed. fresh_root_test.py installs it."""

import functools
import re
import shutil
import subprocess
import sys

from tests import harness as server
from tests.packaging import shipped
from tests.packaging.shipped import output, require


@functools.cache
def package():
    require('dpkg-buildpackage', 'dh')
    return shipped.made_by('package')


@functools.cache
def files():
    folder = shipped.temporary_folder()
    output('dpkg-deb', '--extract', package(), folder)
    return folder


def unit():
    return next(files().glob('**/wirebird.service'))


def test_lintian_finds_no_error_or_warning():
    require('lintian')
    output('lintian', '--allow-root', '--fail-on', 'error,warning', package())


def test_default_configuration_serves_this_machine():
    require(root=True)  # for a network in which the default ports are free
    wirebird = files() / 'usr/bin/wirebird'
    with shipped.running(wirebird, '-c', files() / 'etc/wirebird/wirebird.conf',
                         stderr=subprocess.DEVNULL):
        info = server.wait_for('the server', lambda: shipped.info_of(4222))
        assert 'wirebird' in info and info['host'] == '127.0.0.1'
        shipped.assert_sub_receives_from_pub([wirebird])


def test_commented_examples_are_valid():
    require('openssl')
    folder = shipped.temporary_folder()
    output('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test',
           '-keyout', folder / 'server-key.pem', '-out', folder / 'server.pem')
    text = (files() / 'etc/wirebird/wirebird.conf').read_text()
    text = re.sub(r'^#(?=\S|  \S)', '', text, flags=re.MULTILINE)
    (folder / 'conf').write_text(text.replace('/etc/wirebird', str(folder)))
    assert 'af_xdp:eth0' in output(files() / 'usr/bin/wirebird', '-c', folder / 'conf',
                                   '--effective')


def test_dependencies_exist_and_have_only_our_drivers():
    fields = output('dpkg-deb', '--field', package(), 'Depends', 'Recommends')
    names = set(re.findall(r'(?:, |: )([a-z][\w.+-]+)', fields))
    drivers = {name for name in names if name.startswith('librte-')}
    # libdpdk-dev installs every driver, so dpkg knows each name that is spelled right.
    output('dpkg-query', '--status', *drivers)
    assert any('net-virtio' in name for name in drivers), drivers
    assert not [name for name in names if re.search('-dev$|^dpdk|crypto-|event|meta', name)]


def test_nats_server_is_only_suggested():
    """Its service would take port 4222."""
    assert 'nats-server' in output('dpkg-deb', '--field', package(), 'Suggests')
    assert 'nats-server' not in output('dpkg-deb', '--field', package(), 'Depends', 'Recommends')


def test_no_file_is_one_of_nats_server():
    require('/usr/sbin/nats-server')
    ours = {f'/{path.relative_to(files())}' for path in files().rglob('*') if not path.is_dir()}
    assert '/usr/bin/wirebird' in ours
    assert not ours & set(output('dpkg-query', '--listfiles', 'nats-server').splitlines())


def test_unit_is_valid_with_and_without_the_drop_in():
    require('systemd-analyze')
    folder = shipped.temporary_folder()
    copy = folder / 'wirebird.service'
    assert 'ExecStart=/usr/bin/wirebird ' in unit().read_text()
    copy.write_text(unit().read_text().replace('/usr/bin/', f'{files()}/usr/bin/'))
    assert output('systemd-analyze', 'verify', '--man=no', copy) == ''
    (folder / 'wirebird.service.d').mkdir()
    shutil.copy(files() / 'usr/share/wirebird/nic.conf', folder / 'wirebird.service.d')
    assert output('systemd-analyze', 'verify', '--man=no', copy) == ''


def test_unit_has_an_exposure_of_at_most_2_5():
    require('systemd-analyze')
    report = output('systemd-analyze', 'security', '--offline=yes', '--threshold=25', unit())
    print('      ', report.splitlines()[-1])


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
