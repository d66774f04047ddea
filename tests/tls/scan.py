#!/usr/bin/env python3
"""testssl.sh against each listener, with the usual settings; any finding above "low" fails.
Takes minutes: tools/soak tls runs it."""

import contextlib
import json
import select
import socketserver
import subprocess
import sys
import threading

from tests import harness as server
from tests.tls import lab
from tests.tls.lab import Client, Server, block

HARMLESS = ('DEBUG', 'INFO', 'OK', 'LOW', 'WARN')  # WARN is about the scan, not about the server
CHECKS = ('--protocols', '--standard', '--pfs', '--server-preference', '--server-defaults',
          '--vulnerable')


@contextlib.contextmanager
def relay_behind_info(one):
    """Gives a port on which TLS begins at once: the relay has read the server's INFO."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with Client(one).greeted().socket as inside, contextlib.suppress(ConnectionError):
                other = {inside: self.request, self.request: inside}
                while ready := select.select(list(other), [], [], server.PATIENCE)[0]:
                    if not (piece := ready[0].recv(65536)):
                        return
                    other[ready[0]].sendall(piece)

    with socketserver.ThreadingTCPServer(('127.0.0.1', 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        yield relay.server_address[1]
        relay.shutdown()


def scan(port):
    report = lab.path_of(f'{port}.json')
    subprocess.run(['testssl', '--quiet', '--color', '0', '--warnings', 'off', '--nodns', 'none',
                    '--add-ca', lab.pair('ca')[0], '--jsonfile', report, '--ip', '127.0.0.1',
                    *CHECKS, f'localhost:{port}'], check=False, stdin=subprocess.DEVNULL,
                   timeout=1800)
    findings = json.loads(report.read_text())
    assert {'TLS1_3', 'heartbleed', 'RC4'} <= {each['id'] for each in findings}, 'no whole scan'
    lab.expect([each for each in findings if each['severity'] not in HARMLESS], [])


def test_clients():
    with Server(lab.ours(), block()) as one, relay_behind_info(one) as port:
        scan(port)


def test_routes():
    port = server.free_port()
    with Server(lab.ours(), f'cluster {{name: a, listen: "127.0.0.1:{port}", {block()}}}'):
        scan(port)


def test_monitoring():
    with Server(lab.ours(), block(name='rsa'), pages='-ms') as one:
        scan(one.http_port)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
