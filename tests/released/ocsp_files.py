"""The OCSP cache and the staples as a release stored them. To record those of a new release:

    python3 -m tests.released.ocsp_files BINARY tests/released/COMMIT-ocsp.tar.xz

The certificates and responses in the archive are valid from 2020 for a hundred years."""

import os
import shutil
import ssl
import sys
import tarfile
import types

from tests.harness import Server, enter_own_network, expect, folder
from tests.tls.authority import Authority
from tests.tls.ocsp_peers_test import admits
from tests.tls.ocsp_staples_test import staple_at

DAYS = '36500'
# Only its stored response refuses the revoked peer, because the responder may be unreachable.
CONFIG = '''store_dir: store, ocsp { mode: always }, ocsp_cache { local_store: cache }
tls { cert_file: server.pem, key_file: server.pem, ca_file: ca.pem, timeout: 60, verify: true
      ocsp_peer { verify: true, ca_timeout: 60, allow_when_ca_unreachable: true } }
websocket { listen: "127.0.0.1:-1"
            tls { cert_file: server.pem, key_file: server.pem, ca_file: ca.pem, timeout: 60 } }'''


def peer(root, name):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(root / 'ca.pem')
    context.load_cert_chain(root / f'{name}.pem')
    return types.SimpleNamespace(context=lambda: context)


def use(binary, root):
    """Returns the server after it has checked both peers and has shown its staple."""
    server = Server(binary, config=CONFIG, workers=1, cwd=root)
    expect([admits(server, peer(root, name)) for name in ('good', 'revoked')], [True, False])
    expect(staple_at(server.json_of('/varz')['websocket']['port'])[1], 'good')
    return server


def backdate_openssl():
    wrapper = folder() / 'openssl'
    wrapper.write_text(f'#!/bin/sh\n[ "$1" != req ] || set -- "$@" -days {DAYS}\n'
                       f'exec faketime 2020-01-02 {shutil.which("openssl")} "$@"\n')
    wrapper.chmod(0o755)
    os.environ['PATH'] = f'{wrapper.parent}:{os.environ["PATH"]}'


def record(binary, path):
    backdate_openssl()
    ca, root = Authority(), folder()
    ca.validity = ['-ndays', DAYS]
    shutil.copy(ca.path, root / 'ca.pem')
    for name, status in ('server', 'good'), ('good', 'good'), ('revoked', 'revoked'):
        made = ca.issue(status=status)
        (root / f'{name}.pem').write_text(made.path.read_text() + made.key.read_text())
    expect(use(binary, root).stop(), 0)
    with tarfile.open(path, 'w:xz') as archive:
        archive.add(root, 'ocsp')


if __name__ == '__main__':
    enter_own_network()
    record(*sys.argv[1:])
