#!/usr/bin/env python3
"""How tools/setup provides GCC, CMake and Node.js, with stand-ins for them, apt and micromamba."""

import pathlib
import shutil
import subprocess
import sys

from tests import harness
from tests.harness import expect

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = ('tools/setup', 'tools/run', 'tools/lib/conda_tools', 'tools/lib/toolchain.sh',
          'tools/lib/steps.sh', 'tools/lib/run_settings.sh')
# PATH holds only these programs of the machine, so that its own compiler plays no part.
UTILITIES = '''bash cat chmod cksum cp dirname env flock grep ln mkdir mv nproc realpath rm sed sort
    tail touch'''.split()
# Installs a compiler whose specs have an rpath, as conda's do.
MICROMAMBA = '''echo "micromamba $*" >>calls
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" "$2/16.2.0"
echo "-rpath $2/lib" >"$2/16.2.0/specs"
for name in cc gcc g++ c++; do
  cp new/c++ "$2/bin/x86_64-conda-linux-gnu-$name"
  cp new/c++ "$2/bin/aarch64-conda-linux-gnu-$name"
done
cp new/cmake new/node new/npm "$2/bin"'''
STAND_INS = {
    'dpkg-query': 'shift 2; [ ! -e installed ] || printf "%s installed\\n" "$@"',
    'apt-get': 'echo "apt-get $*" >>calls; touch installed',
    'apt-cache': 'echo "Candidate: 1"',
    'id': 'echo 1000',
    'uname': 'echo x86_64',
    # It skips the commands that would change this machine.
    'sudo': '[ "$1" = apt-get ] || [ "$1" = env ] || exit 0; exec "$@"',
    'meson': 'echo "meson CXX=$CXX $*" >>calls; mkdir -p "$2"; touch "$2/build.ninja"',
    'micromamba': MICROMAMBA,
}


def compiler(version: str) -> str:
    return f'''case $* in
      *-print-libgcc-file-name) echo "$(dirname "$(realpath "$0")")/../{version}/libgcc.a" ;;
      *-dumpversion) echo {version} ;;
      -dumpspecs) echo built-in ;;
      *) echo "$*" ;;
    esac'''


class Clone:
    """A copy of the scripts, on a machine that has these versions. An empty one is absent."""

    def __init__(self, gcc: str = '16.2.0', cmake: str = '4.4.0', node: str = '26.0.0') -> None:
        self.root: pathlib.Path = harness.folder().resolve()
        for path in COPIED:
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / path, self.root / path)
        for name, body in STAND_INS.items():
            self.write(f'bin/{name}', body)
        for name in UTILITIES:
            (self.root / 'bin' / name).symlink_to(str(shutil.which(name)))
        self.add_tools('bin', gcc, cmake, node)
        self.add_tools('new', '16.2.0', '4.4.4', '26.10.0')

    def write(self, path: str, body: str) -> None:
        (self.root / path).parent.mkdir(exist_ok=True)
        (self.root / path).write_text(f'#!/bin/sh\n{body}\n')
        (self.root / path).chmod(0o755)

    def add_tools(self, folder: str, gcc: str, cmake: str, node: str) -> None:
        for name, version, body in (('c++', gcc, compiler(gcc)),
                                    ('cmake', cmake, f'echo cmake version {cmake}'),
                                    ('node', node, f'echo v{node}'), ('npm', node, 'true')):
            if version:
                self.write(f'{folder}/{name}', body)

    def remove(self, command: str) -> None:
        (self.root / 'bin' / command).unlink()

    def run(self, script: str, code: int = 0) -> str:
        """Returns the output of a shell script, which must end with this exit code."""
        (self.root / 'calls').write_text('')
        done = subprocess.run(['bash', '-c', script], cwd=self.root, check=False, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env={'PATH': str(self.root / 'bin')})
        assert done.returncode == code, done
        return done.stdout

    def calls(self, command: str = '') -> list[str]:
        """Returns the command lines of the stand-ins in the last script."""
        lines = (self.root / 'calls').read_text().splitlines()
        return [line for line in lines if line.startswith(command)]


def test_nothing_is_fetched_or_written_if_the_tools_are_recent() -> None:
    for clone in Clone(), Clone(gcc='17', cmake='4.10.1', node='100.1.0'):
        (clone.root / 'installed').touch()
        clone.remove('sudo')
        expect(clone.run('tools/setup ci'), '')
        expect(clone.calls(), [])
        assert not (clone.root / 'build').exists()


def test_without_micromamba_it_stops_before_apt_and_names_all_that_is_needed() -> None:
    clone = Clone(gcc='12', cmake='4.3.9', node='')
    clone.remove('micromamba')
    output = clone.run('tools/setup', 3)
    for words in ('GCC 16 or later is needed, but this machine has 12', 'CMake 4.4 or later',
                  'Node.js 26 or later is needed, but this machine has none', 'micromamba'):
        assert words in output, output
    expect(clone.calls(), [])


def test_a_set_fetches_only_its_own_tools_and_only_once() -> None:
    for name, tools in (('sockets', ['gcc']), ('basic', ['gcc', 'node']), ('lwip', []),
                        ('test', ['gcc', 'cmake', 'node']), ('cross', ['cross'])):
        clone = Clone(gcc='', cmake='3.25.1', node='18.19.0')
        clone.run(f'tools/setup {name}')
        calls = clone.calls('micromamba')
        expect([call.split(' --prefix ')[1].split()[0] for call in calls],
               [f'{clone.root}/build/toolchain/{tool}' for tool in tools])
        assert all('--override-channels --channel conda-forge' in call for call in calls), calls
        clone.remove('micromamba')
        expect(clone.run(f'tools/setup {name}'), '')
        expect(clone.calls(), [])


def test_apt_installs_the_certificates_before_micromamba_needs_them() -> None:
    clone = Clone(gcc='14')
    clone.run('tools/setup sockets')
    installation, fetch = clone.calls()[-2:]
    assert 'ca-certificates' in installation and fetch.startswith('micromamba'), clone.calls()


def test_a_script_that_was_started_before_the_download_builds_with_the_new_compiler() -> None:
    clone = Clone(gcc='12')
    clone.run('source tools/lib/steps.sh; tools/setup sockets && configure build/a')
    call, = clone.calls('meson')
    assert f' {clone.root}/build/toolchain/bin/c++ setup build/a . -Dwerror=true' in call, call


def test_only_a_program_without_its_own_runtime_gets_an_rpath() -> None:
    clone = Clone(gcc='12')
    clone.run('tools/setup sockets')
    assert 'rpath' not in (clone.root / 'build/toolchain/gcc/16.2.0/specs').read_text()
    for command in 'c++ a.o -static-libstdc++', 'c++ @arguments', 'cc a.o':
        expect(clone.run(f'build/toolchain/bin/{command}'),
               f'--sysroot=/ {command.partition(" ")[2]}\n')
    assert 'rpath.specs' in clone.run('build/toolchain/bin/c++ a.o')


def test_the_compiler_in_cxx_is_never_replaced() -> None:
    clone = Clone(gcc='12')
    clone.run('CXX="env new/c++" tools/setup sockets')
    expect(clone.calls('micromamba'), [])
    clone = Clone()
    clone.write('bin/g++-14', compiler('14'))
    assert 'CXX=g++-14 has 14' in clone.run('CXX=g++-14 tools/setup sockets', 3)
    expect(clone.calls(), [])


def test_a_failed_download_shows_its_cause_and_is_repeated() -> None:
    clone = Clone(gcc='12')
    clone.write('bin/micromamba', f'{MICROMAMBA}\necho no space left; exit 1')
    assert 'no space left' in clone.run('tools/setup sockets', 3)
    clone.write('bin/micromamba', MICROMAMBA)
    clone.run('tools/setup sockets')
    expect(len(clone.calls('micromamba')), 1)


def test_without_dpkg_the_compiler_is_fetched_or_else_no_build_starts() -> None:
    clone = Clone(gcc='12')
    clone.remove('dpkg-query')
    assert 'not a Debian system' in clone.run('tools/setup sockets', 1)
    expect(len(clone.calls('micromamba')), 1)
    clone = Clone(gcc='12')
    clone.remove('dpkg-query')
    clone.remove('micromamba')
    assert 'GCC 16 or later' in clone.run('tools/run -c file', 3)
    expect(clone.calls(), [])


def test_a_build_directory_of_another_compiler_is_set_up_anew() -> None:
    clone = Clone(gcc='12')
    script = 'source tools/lib/toolchain.sh; set_up_build build/a . -Dbuildtype=release'
    stale = clone.root / 'build/a/build.ninja.old'
    stale.parent.mkdir(parents=True)
    stale.with_suffix('').touch()
    for version, is_kept in ('12', False), ('12', True), ('16.2.0', False):
        clone.write('bin/c++', compiler(version))
        stale.touch()
        clone.run(script)
        expect((stale.exists(), not clone.calls('meson')), (is_kept, is_kept))


def test_warnings_are_errors_only_with_the_compilers_of_ci() -> None:
    for gcc, variable, werror in ('16', '', 'true'), ('17', '', 'false'), ('17', '$clang', 'true'):
        clone = Clone(gcc=gcc)
        clone.run(f'source tools/lib/steps.sh; CXX={variable} configure build/a')
        call, = clone.calls('meson')
        assert f'-Dwerror={werror}' in call, call
        expect(f'clang++-22 --gcc-install-dir={clone.root}/{gcc} ' in call, bool(variable))


if __name__ == '__main__':
    sys.exit(harness.run(globals(), sys.argv[1:]))
