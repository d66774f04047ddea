#!/usr/bin/env python3
"""libraries_test.py SYSTEM_TEST TRANSPORT...: the system tests of libnats and of the JavaScript
client, against a server that requires TLS. Both libraries turn to TLS when INFO says so."""

import os
import shlex
import subprocess
import sys

from tests.tls import lab

SUITES = ('client_options', 'delivery', 'drop_in', 'login', 'node_client',
          'node_client_of_a_lame_duck', 'node_login', 'queue_group', 'request', 'token_login')
# These have a client without a library, too, which speaks no TLS.
IN_CLEAR = ('a_repeated_connect', 'client_that_answers_no_ping', 'nonce_is_valid',
            'one_publisher_reaches', 'wrong_credentials')


def with_tls(binary, name):
    """Returns a script that starts the server with TLS."""
    certificate, key = lab.pair('server')
    # A test's own -c comes later and replaces ours; then the flags turn TLS on.
    lab.path_of('tls.conf').write_text(lab.block())
    command = [binary, '-c', str(lab.path_of('tls.conf')), '--tlscert', certificate,
               '--tlskey', key]
    script = lab.path_of(name)
    script.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    script.chmod(0o755)
    return str(script)


def main(program, *transports):
    wanted = ':'.join(f'on/{suite}.*/{each}' for suite in SUITES for each in transports)
    unwanted = ':'.join(f'*.{name}*' for name in IN_CLEAR)
    authority = lab.pair('ca')[0]
    os.environ.update(WIREBIRD_BINARY=with_tls(lab.ours(), 'wirebird'),
                      WIREBIRD_ORACLE=with_tls(lab.server.OLDEST, 'nats-server'),
                      SSL_CERT_FILE=authority, NODE_EXTRA_CA_CERTS=authority)
    return subprocess.run([program, f'--gtest_filter={wanted}-{unwanted}'], check=False).returncode


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
