#!/usr/bin/env python3
"""The packages and the image, beside a root that holds only Debian's own packages.

The C++ runtime of the machine that built them may be newer than Debian's, and would hide a missing
one. The root is of the same Debian release as this machine, and has Debian's own compiler.
"""

import contextlib
import filecmp
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys

from tests import harness as server
from tests.packaging import shipped
from tests.packaging.shipped import ROOT, attempt, output

EXAMPLES = '/usr/share/doc/libwirebird-dev/examples'
# The functions and variables through which libstdc++ reaches the state of a process.
RUNTIME_STATE = re.compile(r'__cxa_(throw|rethrow|\w+_catch|\w+_exception|get_globals\w*)$'
                           r'|__gxx_personality|_ZNSt6locale(C[12]Ev|7classic)')
BINDING = re.compile(r"binding file (\S+) \[0\] to (\S+) \[0\]: normal symbol `(\w+)'")


def root():
    return pathlib.Path(os.environ['WIREBIRD_STOCK_ROOT'])


def inside(*command):
    return [ROOT / 'tools/lib/in_root', root(), *command]


def bootstrap():
    """Returns a new root in which apt has installed the packages and their dependencies."""
    shipped.require('mmdebstrap', 'dpkg-buildpackage', 'dh', root=True)
    packages = shipped.made_by('package').parent.glob('*.deb')
    target = shipped.temporary_folder() / 'root'
    output(ROOT / 'tools/lib/debian_root', platform.freedesktop_os_release()['VERSION_CODENAME'],
           target, '--hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount',
           '--include=g++,pkgconf,libssl-dev,libsodium-dev,busybox-static',
           *(f'--include={package}' for package in packages), timeout=1800)
    return target


@contextlib.contextmanager
def serving():
    """Yields the server's address and that of its monitoring."""
    port, monitor = server.free_port(), server.free_port()
    with shipped.running(*inside('wirebird', '-a', '127.0.0.1', '-p', port, '-m', monitor),
                         stderr=subprocess.DEVNULL):
        server.wait_for('the server', lambda: shipped.info_of(port))
        yield f'127.0.0.1:{port}', f'127.0.0.1:{monitor}'


def compiled(source, library):
    """Builds a program in the root, with a `shared` or the `static` library, or with `nic`."""
    flags = {'shared': '$(pkg-config --libs wirebird)', 'nic': '$(pkg-config --libs wirebird-nic)',
             'static': '$(pkg-config --static --libs wirebird | '
                       'sed s/-lwirebird/-l:libwirebird.a/)'}[library]
    compiler = 'cc -std=c99' if source.endswith('.c') else 'c++ -std=c++17'
    program = f'/tmp/{pathlib.PurePath(source).stem}_{library}'
    output(*inside('sh', '-c', f'{compiler} -Wall -Werror {source} -o {program} {flags}'))
    return program


def test_a_program_without_its_runtime_does_not_start():
    """Otherwise, the other tests would also pass if the runtime were left out."""
    source = server.folder() / 'main.cc'
    source.write_text('#include <atomic>\nlong long value = 1;\n'
                      'int main() { std::atomic_ref(value).wait(0); }\n')
    output('c++', '-std=c++23', source, '-o', root() / 'tmp/without_runtime')
    assert 'GLIBCXX' in attempt(*inside('/tmp/without_runtime')).stdout
    output('c++', '-std=c++23', '-static-libstdc++', source, '-o', root() / 'tmp/with_runtime')
    output(*inside('/tmp/with_runtime'))


def test_all_four_programs_do_their_work():
    with serving() as (address, monitor):
        shipped.assert_sub_receives_from_pub(inside('wirebird'), '-s', address)
        output(*inside('wirebird', 'bench', 'throughput', '--server', address, '--count', '100'))
        # wirebird-control renders this page in a task of oneTBB.
        page = inside('busybox', 'wget', '-qO-', f'http://{monitor}/connz?sort=subs')
        server.wait_for('monitoring', lambda: '"num_connections"' in attempt(*page).stdout)
        # This loads libcurl.
        assert 'ready' in output(*inside('wirebird', 'status', '-s', f'http://{monitor}'))


def test_the_programs_catch_the_exceptions_of_boost():
    for command in ['pub'], ['bench', 'throughput']:
        done = attempt(*inside('wirebird', *command, '--no-such-flag'))
        assert done.returncode == 2 and 'no-such-flag' in done.stdout, done


def test_debians_libraries_use_the_runtime_state_of_the_program():
    for name in 'wirebird', 'wirebird-control', 'wirebird-client', 'wirebird-bench':
        program = f'/usr/bin/{name}'
        trace = attempt(*inside('env', 'LD_BIND_NOW=1', 'LD_DEBUG=bindings', program, '--help'))
        bindings = [each for each in BINDING.findall(trace.stdout) if RUNTIME_STATE.match(each[2])]
        assert any('libboost' in user for user, _, _ in bindings), name
        server.expect([each for each in bindings if each[1] != program], [])


def test_programs_of_debians_compiler_use_the_libraries():
    with serving() as (address, _):
        for library in 'shared', 'static':
            assert 'usage' in attempt(*inside(compiled(f'{EXAMPLES}/subscribe.c', library))).stdout
            request = compiled(f'{EXAMPLES}/request.cc', library)
            with shipped.running(*inside('wirebird', 'reply', '-s', address, 'echo', 'tea'),
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
                server.wait_for('the reply', lambda: attempt(
                    *inside(request, address, 'echo', 'hello')).stdout == 'tea\n')
    (root() / 'tmp/nic.c').write_text(
        '#include <wirebird.h>\nint main(void) {\n'
        '  return wirebird_use_nic(wirebird_new(), "", "", 0) != WIREBIRD_INVALID;\n}\n')
    output(*inside(compiled('/tmp/nic.c', 'nic')))


def test_the_library_catches_the_exceptions_of_the_application():
    shutil.copy(ROOT / 'tests/packaging/failing_allocations.cc', root() / 'tmp')
    with serving() as (address, _):
        for library in 'shared', 'static':
            printed = output(*inside(compiled('/tmp/failing_allocations.cc', library), address))
            assert re.fullmatch(r'[1-9]\d* thrown, 0 uncaught\n', printed), printed


def test_the_image_has_debians_own_runtime():
    """image_test.py runs the image."""
    image = server.folder() / 'image'
    output(ROOT / 'tools/image', '--build', shipped.build(), '--root', image)
    for name in 'libstdc++.so.6', 'libgcc_s.so.1':
        ours, = image.rglob(name)
        assert filecmp.cmp(ours, root() / ours.relative_to(image), shallow=False), ours


if __name__ == '__main__':
    if 'WIREBIRD_STOCK_ROOT' in os.environ:
        server.main(globals())
    # The tests run in a network namespace, in which apt would reach no mirror.
    try:
        os.environ['WIREBIRD_STOCK_ROOT'] = str(bootstrap())
    except server.Skipped as reason:
        print(f'skip   test_stock_root: {reason}')
        sys.exit()
    sys.exit(subprocess.run([sys.executable, *sys.orig_argv[1:]], check=False).returncode)
