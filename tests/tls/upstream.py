#!/usr/bin/env python3
"""The TLS tests that client libraries bring along, against nats-server and against wirebird under
that name. Each test must end alike. The arguments are source trees of the libraries.

    tests/tls/upstream.py build/release/control/wirebird --c nats.c-3.4.1 --python nats.py-2.15.0
"""

import argparse
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

C_DEFINES = ('LINUX', '_GNU_SOURCE', '_REENTRANT', 'NATS_HAS_TLS', 'NATS_USE_OPENSSL_1_1',
             'NATS_FORCE_HOST_VERIFICATION')
# The tests use fixed ports, and leave servers behind when they fail.
ALONE = ('unshare', '--net', '--pid', '--fork', '--kill-child', '--mount-proc',
         'sh', '-c', 'ip link set lo up; timeout 120 "$@"', 'sh')


def tests_of_c(tree):
    """Yields (name, folder, command), as the next one does."""
    folder = tree / 'test'
    subprocess.run(['cc', '-w', '-o', 'suite', '-I../src', *('-D' + each for each in C_DEFINES),
                    'test.c', *tree.glob('src/*.c'), *tree.glob('src/unix/*.c'),
                    '-lssl', '-lcrypto', '-lpthread'], cwd=folder, check=True)
    subprocess.run(['./suite'], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    for number, name in enumerate((folder / 'list.txt').read_text().split()):
        if name.startswith('SSL'):
            yield name, folder, ['./suite', str(number), str(number)]


def tests_of_python(tree):
    pytest = ['env', 'PYTHONPATH=nats/src:nats', 'NATS_SERVER_VERSION=main', sys.executable,
              '-m', 'pytest', '-q', '-o', 'addopts=', '--rootdir=.']
    listed = subprocess.run([*pytest, '--collect-only', '-k', 'TLS', 'nats/tests/test_client.py',
                             'nats/tests/test_client_websocket.py'],
                            cwd=tree, check=True, stdout=subprocess.PIPE, text=True).stdout
    for name in re.findall(r'^nats/tests/\S+::\S+$', listed, re.M):
        yield name.partition('::')[2], tree, [*pytest, name]


def verdict(binary, folder, command):
    with tempfile.TemporaryDirectory() as path:
        os.symlink(binary, f'{path}/nats-server')
        ended = subprocess.run([*ALONE, *command], cwd=folder, capture_output=True, check=False,
                               env=os.environ | {'PATH': f'{path}:{os.environ["PATH"]}'})
    if ended.returncode != 0:
        return 'fails'
    return 'skips' if re.search(rb'Skipping|skipped', ended.stdout) else 'passes'


def main():
    def path(text):
        return pathlib.Path(text).resolve()
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('wirebird', type=path)
    parser.add_argument('--oracle', type=path, default=shutil.which('nats-server'),
                        help='from 2.10 on, for handshake_first')
    parser.add_argument('--c', type=path)
    parser.add_argument('--python', type=path, help='after tools/setup upstream')
    options = parser.parse_args()
    alike = []
    for tree, tests_of in ((options.c, tests_of_c), (options.python, tests_of_python)):
        for name, *test in tests_of(tree) if tree else ():
            ours, theirs = (verdict(each, *test) for each in (options.wirebird, options.oracle))
            print(f'{name}: {ours}; with nats-server it {theirs}', flush=True)
            alike.append(ours == theirs)
    print(f'{sum(alike)} passed, {len(alike) - sum(alike)} failed')
    return 0 if alike and all(alike) else 1


if __name__ == '__main__':
    sys.exit(main())
