"""The client library's interface as the last release had it. To record that of a new release:

    python3 -m tests.released.library SOURCE BUILD tests/released/COMMIT-library.tar.xz

The archive has the headers, the examples, and the symbols of each library in SONAME.symbols."""

import pathlib
import re
import shutil
import subprocess
import sys
import tarfile

from tests.harness import folder


def symbols_of(library):
    """Names with their versions, such as wirebird_new@WIREBIRD_1."""
    text = subprocess.check_output(['nm', '--dynamic', '--defined-only', library], text=True)
    return set(re.findall(r' [A-Z] (wirebird_\S+)', text.replace('@@', '@')))


def record(source, build, path):
    root = folder()
    for name in 'include', 'examples':
        shutil.copytree(source / 'client' / name, root / name)
    for library in build.glob('client/api/lib*.so.[0-9]'):
        (root / f'{library.name}.symbols').write_text('\n'.join(sorted(symbols_of(library))))
    with tarfile.open(path, 'w:xz') as archive:
        archive.add(root, '.')


if __name__ == '__main__':
    record(*map(pathlib.Path, sys.argv[1:]))
