#!/usr/bin/env python3
"""The Debian package, unpacked but not installed. fresh_root_test.py installs it."""

import functools
import os
import re
import select
import shutil
import subprocess
import sys

from tests import harness as server
from tests.docs import links_test, manual
from tests.packaging import cmake_projects, shipped
from tests.packaging.shipped import output, require

STOCK_PUBLISHER = '''#include <nats/nats.h>
int main(int argc, char** argv) {
  natsOptions* options;
  natsConnection* nats;
  return natsOptions_Create(&options) || natsOptions_SetURL(options, argv[1]) ||
         natsOptions_SetTimeout(options, 30000) || natsConnection_Connect(&nats, options) ||
         natsConnection_PublishString(nats, "prices.tea", "42") || natsConnection_Flush(nats);
}
'''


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
    output('lintian', '--allow-root', '--fail-on', 'error,warning',
           *package().parent.glob('*.deb'))


def test_the_manual_has_no_dead_link():
    folder = files() / 'usr/share/doc/wirebird'
    pages = sorted(folder.rglob('*.md'))
    server.expect(len(pages), len([manual.README, *(manual.ROOT / 'docs').rglob('*.md')]))
    for page in pages:
        server.expect(links_test.broken_links(page), [])
        for picture in re.findall(r'<img src="([^":]+)"', page.read_text()):
            assert (page.parent / picture).exists(), (page, picture)
    server.expect(links_test.reachable_from(folder / 'README.md'), set(pages))


def test_a_link_into_the_source_tree_becomes_its_path():
    folder = server.folder()
    (folder / 'docs').mkdir()
    kept = ('[a](a.md#a) [up](../README.md) [here](#a) [web](https://nats.example/) `[x](../y)`\n'
            '```cpp\nhandlers[0](argument);\n```\n')
    page = folder / 'docs/a.md'
    page.write_text(kept + '[two\nlines](../tests/README.md#seeds), [`a[0]`](../a.hh), '
                    '![a plot](../perf/a.svg), [`tools/setup`](../tools/setup)')
    (folder / 'README.md').write_text('[manual](docs) [tools](tools/)')
    output(shipped.ROOT / 'tools/packaging/manual/source_links.py', folder, 'README.md', 'docs')
    server.expect(page.read_text(), kept + (
        'two\nlines (source: `tests/README.md`), `a[0]` (source: `a.hh`), '
        'a plot (source: `perf/a.svg`), `tools/setup`'))
    server.expect((folder / 'README.md').read_text(), '[manual](docs) tools (source: `tools`)')


@functools.cache
def library_files():
    folder = shipped.temporary_folder()
    for each in package().parent.glob('libwirebird*.deb'):
        output('dpkg-deb', '--extract', each, folder)
    return folder


def library_directory():
    return next(library_files().glob('usr/lib/*/libwirebird.so')).parent


def compiled(compiler, standard, source, library='wirebird'):
    """Builds outside the checkout, with only the flags of the packaged pkg-config file."""
    flags = output('pkg-config', '--cflags', '--libs', library, env=os.environ | {
        'PKG_CONFIG_LIBDIR': str(library_directory() / 'pkgconfig'),
        'PKG_CONFIG_SYSROOT_DIR': str(library_files())})
    folder = shipped.temporary_folder()
    output(compiler, f'-std={standard}', '-Wall', '-Wextra', '-Wpedantic', '-Werror', source,
           *flags.split(), f'-Wl,-rpath,{library_directory()}', cwd=folder)
    return folder / 'a.out'


def test_examples_exchange_messages_with_a_stock_client_on_another_node():
    examples = library_files() / 'usr/share/doc/libwirebird-dev/examples'
    subscribe = compiled('cc', 'c99', examples / 'subscribe.c')
    request = compiled('c++', 'c++17', examples / 'request.cc')
    folder = server.folder()
    (folder / 'stock.c').write_text(STOCK_PUBLISHER)
    output('cc', 'stock.c', '-o', 'stock', '-lnats', cwd=folder)
    near, far = server.cluster([str(files() / 'usr/bin/wirebird')] * 2,
                               lambda index: f'unix_socket {{ path: "{folder}/{index}.sock" }}')
    url = f'shm://{folder}/0.sock'
    with shipped.running(subscribe, url, 'prices.>', stdout=subprocess.PIPE) as subscriber:
        server.wait_for('the interest', lambda: 'prices.>' in str(far.routes()))
        server.settle([far.client()], [near.client()])
        output(folder / 'stock', f'nats://127.0.0.1:{far.port}')
        assert select.select([subscriber.stdout], [], [], server.PATIENCE)[0]
        server.expect(subscriber.stdout.readline(), 'prices.tea 42\n')
    responder = near.client().subscribe('echo')
    with shipped.running(request, url, 'echo', 'hello', stdout=subprocess.PIPE) as requester:
        question = responder.take()
        responder.publish(question.reply, question.body.upper())
        server.expect(requester.communicate(timeout=server.PATIENCE)[0], 'HELLO\n')


def test_cmake_projects_link_the_shared_and_the_static_library():
    cmake_projects.check_installation(library_files() / 'usr', files() / 'usr/bin/wirebird')


def test_pkg_config_names_what_the_static_library_needs():
    flags = output('pkg-config', '--cflags', '--static', '--libs', 'wirebird', env=os.environ | {
        'PKG_CONFIG_LIBDIR': str(library_directory() / 'pkgconfig'),
        'PKG_CONFIG_SYSROOT_DIR': str(library_files())})
    program = server.folder() / 'subscribe'
    output('cc', library_files() / 'usr/share/doc/libwirebird-dev/examples/subscribe.c', '-o',
           program, *flags.replace('-lwirebird', '-l:libwirebird.a').split())
    assert 'usage: subscribe' in shipped.attempt(program).stdout


def test_libraries_export_the_header_and_only_the_optional_one_needs_dpdk():
    exported = set()
    for name in 'libwirebird.so.1', 'libwirebird-nic.so.1':
        dynamic = output('readelf', '--dynamic', library_directory() / name)
        assert f'soname: [{name}]' in dynamic and ('librte_' in dynamic) == ('nic' in name), dynamic
        assert 'jemalloc' not in dynamic, dynamic
        symbols = output('nm', '--dynamic', '--demangle', library_directory() / name)
        assert 'U operator new(unsigned long)' in symbols, "it must be the application's"
        exported |= set(re.findall(r'^\w+ [^A] (.*)', symbols, re.MULTILINE))
    header = (library_files() / 'usr/include/wirebird.h').read_text()
    assert all(re.fullmatch(r'\w+@@WIREBIRD_\d+', each) for each in exported), exported
    server.expect({each.partition('@')[0] for each in exported},
                  set(re.findall(r'(wirebird_\w+)\(', header)))
    source = server.folder() / 'nic.c'
    source.write_text('#include <wirebird.h>\nint main(void) { return wirebird_use_nic('
                      'wirebird_new(), "", "", 0) != WIREBIRD_INVALID; }\n')
    output(compiled('cc', 'c99', source, 'wirebird-nic'))


def test_default_configuration_serves_this_machine():
    require(root=True)  # for a network in which the default ports are free
    wirebird = files() / 'usr/bin/wirebird'
    with shipped.running(wirebird, '-c', files() / 'etc/wirebird/wirebird.conf',
                         stderr=subprocess.DEVNULL):
        info = server.wait_for('the server', lambda: shipped.info_of(4222))
        assert shipped.is_wirebird(info) and info['host'] == '127.0.0.1'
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
    assert {'libjemalloc2', 'libcurl4'} <= names, names
    assert not [name for name in names if re.search('-dev$|^dpdk|crypto-|event|meta', name)]


def test_nats_server_is_only_suggested():
    """Its service would take port 4222."""
    assert 'nats-server' in output('dpkg-deb', '--field', package(), 'Suggests')
    assert 'nats-server' not in output('dpkg-deb', '--field', package(), 'Depends', 'Recommends')


def engine_package():
    server.newest()  # skips without the download
    found, = package().parent.glob('optional/wirebird-engine_*.deb')
    return found


def test_the_server_finds_the_engine_of_the_optional_package():
    root = server.folder()
    for each in package(), engine_package():
        output('dpkg-deb', '--extract', each, root)
    assert 'Apache-2' in (root / 'usr/share/doc/wirebird-engine/copyright').read_text()
    with server.Server(str(root / 'usr/bin/wirebird'), '-js', '-sd', str(root), workers=1) as one:
        assert f'{root}/usr/libexec/wirebird/nats-server' in one.read_log()


def test_the_engine_package_takes_over_a_store_only_with_consent():
    root = server.folder()
    output('dpkg-deb', '--control', engine_package(), root)

    def may(action, **variables):
        return shipped.attempt(root / 'preinst', action, env=os.environ | variables | {
            'DPKG_ROOT': str(root)}).returncode == 0
    shutil.copytree(files() / 'etc', root / 'etc')
    (root / 'usr/sbin').mkdir(parents=True)
    (root / 'usr/sbin/nats-server').symlink_to(server.OLDEST)
    assert may('install')
    (root / 'etc/wirebird/wirebird.conf').write_text('jetstream { store_dir: /srv }')
    assert not may('install')
    (root / 'usr/sbin/nats-server').unlink()
    assert may('install')
    (root / 'var/lib/wirebird/jetstream').mkdir(parents=True)
    assert not may('install')
    assert may('install', WIREBIRD_SWITCH_ENGINE='yes') and may('upgrade')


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
    copy.write_text(unit().read_text().replace('/usr/', f'{files()}/usr/'))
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
