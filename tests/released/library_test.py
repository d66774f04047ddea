"""Programs that were compiled against a release's headers work with today's client library.

Functions, constants and types may be added. A released struct may not grow, because callers
allocate it."""

import os
import pathlib
import re
import subprocess
import tarfile

from tests.harness import PATIENCE, Server, cleanup, expect, folder, main
from tests.harness.programs import ROOT
from tests.released.library import symbols_of

HERE = pathlib.Path(__file__).parent
LIBRARIES = pathlib.Path(os.environ.get('WIREBIRD_LIBRARIES', ROOT / 'build/release/client/api'))
HEADERS = ROOT / 'client/include'


def releases():
    paths = sorted(HERE.glob('*-library.tar.xz'))
    assert paths
    for path in paths:
        with tarfile.open(path) as archive:
            archive.extractall(root := folder())
        yield root


def compiled(source, headers):
    program = folder() / 'program'
    subprocess.run(['gcc' if source.suffix == '.c' else 'g++', '-Werror', '-I', headers, source,
                    '-o', program, '-L', LIBRARIES, f'-Wl,-rpath,{LIBRARIES}', '-lwirebird'],
                   check=True)
    return program


def layout_program(header):
    """Returns C source that prints each constant, size and offset of the header. It compiles only
    with headers that give each function and each field the same type."""
    header = re.sub(r'/\*.*?\*/', '', header, flags=re.S)
    values = re.findall(r'\b(WIREBIRD_\w+) [=\d(]', header)
    values += [f'{of}({name})' for name in re.findall(r'^} (\w+);', header, re.M)
               for of in ('sizeof', '_Alignof')]
    statements = []
    for name, body in re.findall(r'struct (\w+) {(.*?)}', header, re.S):
        for kind, field in re.findall(r'(\w.*) (\w+);', body):
            values.append(f'offsetof({name}, {field})')
            statements.append(f'_Generic((({name}*)0)->{field}, {kind}: 0);')
    statements += [f'printf("{each} %lld\\n", (long long){each});' for each in values]
    functions = re.findall(r'^\w[\w *]* wirebird_\w+\([^;]*;', header, re.M)
    assert len(values) >= 24 and len(functions) >= 16, (values, functions)
    return '\n'.join(['#include <stdio.h>', '#include <wirebird.h>', *functions,
                      'int main(void) {', *statements, '}\n'])


def test_sonames_and_versioned_symbols_remain():
    for root in releases():
        lists = sorted(root.glob('*.symbols'))
        assert lists
        for each in lists:
            if '-nic' not in each.name or os.environ.get('WIREBIRD_HAVE_PORT') != 'no':
                expect(set(each.read_text().split()) - symbols_of(LIBRARIES / each.stem), set())


def test_constants_layouts_and_signatures_remain():
    for root in releases():
        (source := root / 'layout.c').write_text(
            layout_program((root / 'include/wirebird.h').read_text()))
        today, released = (subprocess.check_output([compiled(source, headers)], text=True)
                           for headers in (HEADERS, root / 'include'))
        expect(set(today.splitlines()) ^ set(released.splitlines()), set())


def test_a_c_program_with_the_released_header_runs():
    path = folder() / 'socket'
    server = Server(config=f'unix_socket {{ path: "{path}", shared_memory: true }}', workers=1)
    for root in releases():
        program = compiled(HERE / 'library_user.c', root / 'include')
        for url in f'nats://127.0.0.1:{server.port}', f'unix://{path}', f'shm://{path}':
            subprocess.run([program, url], check=True, timeout=PATIENCE)


def test_the_released_cpp_example_runs_with_either_header():
    server = Server(workers=1)
    service = server.client().subscribe('echo')
    for root in releases():
        for headers in root / 'include', HEADERS:
            child = cleanup.enter_context(subprocess.Popen(
                [compiled(root / 'examples/request.cc', headers),
                 f'nats://127.0.0.1:{server.port}', 'echo', 'hello'], stdout=subprocess.PIPE))
            request = service.take()
            service.publish(request.reply, request.body.upper())
            expect(child.communicate(timeout=PATIENCE)[0], b'HELLO\n')


if __name__ == '__main__':
    main(globals())
