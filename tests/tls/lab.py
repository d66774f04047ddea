"""Certificates, servers and a client for the tests of TLS."""

import base64
import contextlib
import functools
import hashlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / 'control'))
import server  # noqa: E402  (lies there)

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


def terms(name=None, version=None, suites=None, curve=None):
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


def ours():
    return os.environ['WIREBIRD_BINARY']


def oracle():
    return os.environ['WIREBIRD_ORACLE']


def newer_oracle():
    """The oldest of the newer nats-servers: Debian 13's, which does not change."""
    found = sorted(pathlib.Path(os.environ['WIREBIRD_PEERS']).glob('nats-server-*'))
    if not found:
        raise server.Failure('no newer nats-server: run tools/setup peers')
    return str(found[0])


def newest_oracle():
    """A nats-server from 2.12 on; None where tools/setup could not fetch one."""
    found = pathlib.Path(os.environ['WIREBIRD_PEERS']).glob('nats-server-2.*')
    return next((str(each) for each in found if int(each.name.split('.')[1]) >= 12), None)


class Client(server.Client):
    """Connects, and then does only what it is told."""

    def __init__(self, to, port=None):  # pylint: disable=super-init-not-called
        self.socket = socket.create_connection((to.host, port or to.port), server.PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received = b''
        self.info = {}

    def greeted(self):
        self.info = json.loads(self.read_through(b'\r\n')[5:])
        return self

    def secured(self, by=None, host='localhost', **how):
        self.socket = (by or terms()).wrap_socket(self.socket, server_hostname=host, **how)
        return self

    def logged_in(self, **options):
        self.command('CONNECT ' + json.dumps({'verbose': False} | options) + '\r\n')
        return self

    def server_name(self):
        return self.socket.getpeercert()['subject'][0][0][1]

    def rest(self):
        """Everything until the server closes."""
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            while piece := self.socket.recv(1 << 20):
                self.received += piece
        return self.received


class Server(server.Server):
    """wirebird or nats-server with a configuration, for `with`. It must end cleanly."""

    def __init__(self, binary, text, *flags, tap=False, pages='-m'):
        # pylint: disable=super-init-not-called
        self.started.append(self)
        self.port, self.http_port = server.free_port(), server.free_port()
        self.host, self.pages, self.log = TAP_ADDRESS if tap else '127.0.0.1', pages, ''
        self.file, self.log_file = path_of(f'{self.port}.conf'), path_of(f'{self.port}.log')
        self.file.write_text(text)
        where = ['--nic', 'tap:wbtls', '--ip', self.host + '/24', '--no-huge'] if tap else [
            '-a', self.host]
        with self.log_file.open('w') as log:
            self.child = subprocess.Popen(
                [binary, '-D', *where, '-p', str(self.port), '-c', self.file, *flags,
                 *([pages, str(self.http_port)] if pages else [])], stderr=log)
        try:
            server.wait_for('the server to be ready', self.is_ready)
            for words in ('address add 10.222.0.1/24 dev wbtls', 'link set wbtls up') * tap:
                subprocess.run(['ip', *words.split()], check=True)
        except Exception:
            self.kill()
            raise

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        try:
            if failure is None:
                assert self.stop() == 0, self.log
                assert not re.search(r'Leftovers:.*=[1-9]|runtime error', self.log), self.log
        finally:
            self.kill()
            self.read_log()

    def read_log(self):
        self.log = self.log_file.read_text(errors='replace')
        return self.log

    def logs(self, text):
        server.wait_for(f'"{text}" in the log', lambda: text in self.read_log())

    def client(self, by=None, **options):
        return Client(self).greeted().secured(by).logged_in(**options)

    def text_of(self, target):
        def attempt():
            address = {'host': self.host, 'port': self.http_port, 'timeout': server.PATIENCE}
            status, text = server.ask(
                http.client.HTTPSConnection(**address, context=terms()) if self.pages == '-ms'
                else http.client.HTTPConnection(**address), 'GET', target)
            return status == 200 and text
        return server.wait_for(target, attempt)

    def page(self, target):
        return json.loads(self.text_of(target))

    def row(self, client, state='open'):
        """What /connz says of the client, as soon as it does."""
        target = f'/connz?auth=1&state={state}&cid={client.info["client_id"]}'
        return server.wait_for(target, lambda: self.page(target)['connections'])[0]

    def reason(self, client):
        return self.row(client, 'closed')['reason']

    def count(self, name):
        lines = re.findall(rf'^wirebird_{name}_total\S* (\d+)', self.text_of('/metrics'), re.M)
        assert lines, name
        return sum(map(int, lines))

    def counts(self, name, number):
        server.wait_for(f'{name} to be {number}', lambda: self.count(name) == number)

    def reload(self, text):
        """Returns whether the server has taken it."""
        def outcomes():
            return re.findall(r'(Reloaded|Failed to reload) server configuration', self.read_log())
        before = len(outcomes())
        self.file.write_text(text)
        self.child.send_signal(signal.SIGHUP)
        return server.wait_for('the reload', lambda: outcomes()[before:])[0] == 'Reloaded'


def is_refused(attempt, *arguments, **options):
    """Whether the server closes the connection; one that is silent fails the test."""
    try:
        attempt(*arguments, **options)
    except (ssl.SSLError, ConnectionError, server.Failure):
        return True
    return False


def expect(found, wanted):
    assert found == wanted, f'{found!r} is not {wanted!r}'


def about_tls(fields):
    """Without `tls_cert_not_after`, which nats-server 2.9.10 lacks."""
    return {key: value for key, value in fields.items()
            if key.startswith(('tls', 'auth_')) and key != 'tls_cert_not_after'}
