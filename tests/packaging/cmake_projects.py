"""Builds outside CMake projects against an installation of libwirebird, and runs their programs."""

import pathlib
import re
import select
import shutil
import subprocess

from tests import harness
from tests.packaging import shipped
from tests.packaging.shipped import ROOT, output, require

SYSTEM_CMAKE, SYSTEM_C, SYSTEM_CXX = '/usr/bin/cmake', '/usr/bin/gcc', '/usr/bin/g++'


def build(source: pathlib.Path, prefix: pathlib.Path, *definitions: str,
          cmake: str = 'cmake') -> pathlib.Path:
    """Builds a copy of the project, so that nothing of the checkout is within its reach."""
    require(cmake)
    folder = harness.folder()
    shutil.copytree(source, folder / 'source')
    output(cmake, '-G', 'Ninja', '-S', 'source', '-B', 'build', f'-DCMAKE_PREFIX_PATH={prefix}',
           *definitions, cwd=folder)
    assert f'wirebird_DIR:PATH={prefix}/' in (folder / 'build/CMakeCache.txt').read_text()
    output(cmake, '--build', 'build', cwd=folder)
    return folder / 'build'


def check_examples(subscribe: pathlib.Path, request: pathlib.Path, wirebird: pathlib.Path,
                   is_shared: bool) -> None:
    for program in subscribe, request:
        needed = output('readelf', '--dynamic', program)
        assert ('libwirebird' in needed) == is_shared and 'boost' not in needed, needed
    socket = harness.folder() / 'nats.sock'
    server = harness.Server(str(wirebird), config=f'unix_socket {{ path: "{socket}" }}')
    client = server.client().subscribe('echo')
    with shipped.running(subscribe, f'shm://{socket}', 'prices.>',
                         stdout=subprocess.PIPE) as subscriber:
        harness.wait_for('the subscription', lambda: 'prices.>' in str(
            server.json_of('/connz?subs=1')))
        client.publish('prices.tea', '42')
        assert select.select([subscriber.stdout], [], [], harness.PATIENCE)[0]
        harness.expect(subscriber.stdout.readline(), 'prices.tea 42\n')
    with shipped.running(request, f'127.0.0.1:{server.port}', 'echo', 'hello',
                         stdout=subprocess.PIPE) as requester:
        question = client.take()
        client.publish(question.reply, question.body.upper())
        harness.expect(requester.communicate(timeout=harness.PATIENCE)[0], 'HELLO\n')
    # The library throws and catches an exception for this error.
    refused = shipped.attempt(request, f'unix://{socket}.missing', 'echo', 'hello')
    assert refused.returncode == 1 and 'nats.sock.missing' in refused.stdout, refused


def check_with_system_tools(prefix: pathlib.Path, examples: pathlib.Path,
                            wirebird: pathlib.Path) -> None:
    """Applications may be built with an older CMake and an older GCC than the library."""
    require(SYSTEM_C, SYSTEM_CXX)
    mixed = build(ROOT / 'tests/packaging/cmake_c_project', prefix, f'-DEXAMPLES={examples}',
                  f'-DCMAKE_C_COMPILER={SYSTEM_C}', f'-DCMAKE_CXX_COMPILER={SYSTEM_CXX}',
                  cmake=SYSTEM_CMAKE)
    check_examples(mixed / 'with_wirebird', mixed / 'unit/shared_library', wirebird, is_shared=True)
    check_examples(mixed / 'with_static', mixed / 'unit/own_runtime', wirebird, is_shared=False)
    needed = output('readelf', '--dynamic', mixed / 'unit/own_runtime')
    assert 'libssl' in needed and 'libstdc++' not in needed, needed


def check_installation(prefix, wirebird):
    """`prefix` is not the directory that the installation was configured for."""
    examples = prefix / 'share/doc/libwirebird-dev/examples'
    shared = build(examples, prefix)
    check_examples(shared / 'subscribe', shared / 'request', wirebird, is_shared=True)
    static = build(ROOT / 'tests/packaging/cmake_project', prefix, f'-DEXAMPLES={examples}')
    check_examples(static / 'subscribe', static / 'request', wirebird, is_shared=False)
    output(static / 'nic')
    check_with_system_tools(prefix, examples, wirebird)

    archive, = prefix.glob('lib*/**/libwirebird.a')
    symbols = output('nm', '--extern-only', '--demangle', archive)
    assert 'U operator new(unsigned long)' in symbols, "it must be the application's"
    declared = set(re.findall(r'(wirebird_\w+)\(', (prefix / 'include/wirebird.h').read_text()))
    harness.expect(set(re.findall(r'^\w+ \w (.*)', symbols, re.MULTILINE)),
                   declared - {'wirebird_use_nic'})
