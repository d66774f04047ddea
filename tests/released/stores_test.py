"""The stores, resolver directories and OCSP files of each release open whole, and stay usable."""

import functools
import json
import pathlib
import tarfile

from tests.engine.engines import store_when_heard
from tests.harness import WIREBIRD, expect, folder, main, wait_for
from tests.released import ocsp_files, stores


def tokens_in(root):
    return {path: path.read_text() for path in root.glob('resolver*/**/*.jwt')}


def check(path, name):
    with tarfile.open(path) as archive:
        archive.extractall(unpacked := folder())
    root = unpacked / name
    setup, tokens = json.loads((root / 'setup.json').read_text()), tokens_in(root)
    assert set(setup.get('pushed', [])) <= set(tokens.values())
    setup['config'] += '\nauthorization { timeout: 60 }'
    server = stores.start(WIREBIRD, root, setup)[-1]
    for login, content in zip(setup['logins'], setup['content'], strict=True):
        client = server.client(**login)
        if setup['size'] > 1:  # without a leader, a replica may answer with a part of the state
            wait_for('the leaders', lambda: stores.content_of(client) == content)
        expect(stores.content_of(client), content)
        expect(store_when_heard(client, 'orders.6'), 6)
        expect(stores.fetch(client).body, 'order 3')
    expect(tokens_in(root), tokens)


def check_ocsp(path):
    with tarfile.open(path) as archive:
        archive.extractall(root := folder())
    server = ocsp_files.use(WIREBIRD, root / 'ocsp')
    wait_for('two hits', lambda: (
        server.json_of('/varz').get('ocsp_peer_cache', {}).get('cache_hits') == 2))


def tests_of_archives():
    tests = {f'test_ocsp_of_{path.name.split("-")[0]}': functools.partial(check_ocsp, path)
             for path in sorted(pathlib.Path(__file__).parent.glob('*-ocsp.tar.xz'))}
    for path in sorted(pathlib.Path(__file__).parent.glob('*-stores.tar.xz')):
        with tarfile.open(path) as archive:
            tests |= {f'test_{name}_of_{path.name.split("-")[0]}':
                      functools.partial(check, path, name)
                      for name in archive.getnames() if '/' not in name}
    return tests


if __name__ == '__main__':
    main(tests_of_archives())
