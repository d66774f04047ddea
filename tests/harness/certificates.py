"""Certificates, `tls` blocks and client contexts."""

import base64
import functools
import hashlib
import pathlib
import ssl
import subprocess
import tempfile

TAP_ADDRESS = '10.222.0.2'
SERVER_NAMES = f'DNS:localhost,IP:127.0.0.1,IP:{TAP_ADDRESS}'
CERTIFICATES = {  # name: (issuer, subject, alternative names)
    'ca': (None, '/CN=ca', None),
    'other_ca': (None, '/CN=other ca', None),
    'server': ('ca', '/CN=localhost', SERVER_NAMES),
    'renewed': ('ca', '/CN=renewed', SERVER_NAMES),
    'rsa': ('ca', '/CN=rsa', SERVER_NAMES),
    'named': ('ca', '/CN=named', 'DNS:localhost'),
    'elsewhere': ('ca', '/CN=localhost', 'DNS:*.example.org'),
    'stranger': ('other_ca', '/CN=stranger', SERVER_NAMES + ',email:ann@example.org'),
    'ann': ('ca', '/CN=ann', 'URI:spiffe://example/ann,DNS:ann.example.org,email:ann@example.org'),
    'bob': ('ca', '/O=Birds, Inc./OU=ops/CN=bob', None),
}


@functools.cache
def scratch():
    return tempfile.TemporaryDirectory(prefix='wirebird-tls-')


def path_of(name):
    return pathlib.Path(scratch().name) / name


def openssl(*words):
    return subprocess.run(['openssl', *words], check=True, capture_output=True).stdout


@functools.cache
def pair(name):
    """The paths of a certificate of CERTIFICATES and of its key."""
    issuer, subject, names = CERTIFICATES[name]
    certificate, key = str(path_of(name + '.pem')), str(path_of(name + '.key'))
    words = ['rsa:2048'] if name == 'rsa' else ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256']
    if issuer:
        words += ['-CA', pair(issuer)[0], '-CAkey', pair(issuer)[1],
                  '-addext', 'basicConstraints=CA:FALSE',
                  '-addext', 'crlDistributionPoints=URI:http://localhost/crl']
    else:
        words += ['-addext', 'keyUsage=keyCertSign']
    if names:
        words += ['-addext', 'subjectAltName=' + names]
    openssl('req', '-x509', '-nodes', '-days', '90', '-subj', subject, '-out', certificate,
            '-keyout', key, '-newkey', *words)
    return certificate, key


def pin(name):
    lines = openssl('x509', '-in', pair(name)[0], '-noout', '-pubkey').splitlines()
    return '"' + hashlib.sha256(base64.b64decode(b''.join(lines[1:-1]))).hexdigest() + '"'


def files(name):
    return 'cert_file: "{}", key_file: "{}"'.format(*pair(name))


def block(*more, name='server'):
    """A block `tls`. Its timeout is so long that a busy machine fails nothing."""
    own = [files(name)] if name else []
    return '\n'.join(['tls {', *own, f'ca_file: "{pair("ca")[0]}"', 'timeout: 60', *more, '}\n'])


def context(name=None, version=None, suites=None, curve=None):
    """What a client offers. `name`: of its certificate."""
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    made.load_verify_locations(pair('ca')[0])
    if name:
        made.load_cert_chain(*pair(name))
    if version:
        made.minimum_version = made.maximum_version = ssl.TLSVersion['TLSv1_' + version[-1]]
    if suites:
        made.set_ciphers(suites)
    if curve:
        made.set_ecdh_curve(curve)
    return made
