#!/usr/bin/env python3
"""libraries_test.py SYSTEM_TEST TRANSPORT...: the system tests of libnats and of the JavaScript
client, against a server that requires TLS. Both libraries turn to TLS when INFO says so."""

import os
import shlex
import subprocess
import sys

import lab

SUITES = ('client_options', 'delivery', 'node_client', 'node_login', 'queue', 'request')
IN_CLEAR = ()  # these have a client without a library, too


def main(program, *transports):
    lab.path_of('tls.conf').write_text(lab.block())
    certificate, key = lab.pair('server')
    # A test's own -c comes later and replaces ours; then the flags turn TLS on.
    command = [lab.ours(), '-c', str(lab.path_of('tls.conf')), '--tlscert', certificate,
               '--tlskey', key]
    starter = lab.path_of('nats-server')
    starter.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    starter.chmod(0o755)
    wanted = ':'.join(f'on/{suite}.*/{each}' for suite in SUITES for each in transports)
    unwanted = ':'.join(f'*.{name}*' for name in IN_CLEAR)
    authority = lab.pair('ca')[0]
    return subprocess.run([program, f'--gtest_filter={wanted}-{unwanted}'], check=False,
                          env=os.environ | {'WIREBIRD_BINARY': str(starter),
                                            'SSL_CERT_FILE': authority,
                                            'NODE_EXTRA_CA_CERTS': authority}).returncode


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
