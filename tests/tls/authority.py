"""A certificate authority whose OCSP responder is `openssl ocsp`."""

import base64
import contextlib
import http.server
import itertools
import ssl
import subprocess
import threading
import urllib.parse

from tests.harness import certificates, cleanup, folder

serials = itertools.count(0x1000)
IS_AUTHORITY = 'basicConstraints=CA:TRUE', 'keyUsage=keyCertSign'


class Certificate:
    def __init__(self, issuer, extensions, name=None):
        self.issuer, self.serial, self.status = issuer, next(serials), 'good'
        self.name, directory = name or f'n{self.serial}', folder()
        self.path, self.key = directory / 'certificate.pem', directory / 'key.pem'
        words = ['-CA', issuer.path, '-CAkey', issuer.key] if issuer else []
        for each in extensions:
            words += ['-addext', each]
        certificates.openssl('req', '-x509', '-nodes', '-subj', f'/CN={self.name}', '-set_serial',
                             str(self.serial), '-out', self.path, '-keyout', self.key, '-newkey',
                             'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', *words)
        self.root = issuer.root if issuer else self
        if issuer:
            issuer.issued.append(self)
            if issuer.issuer:
                self.path.write_text(self.path.read_text() + issuer.path.read_text())

    def files(self):
        return f'cert_file: "{self.path}", key_file: "{self.key}"'

    def block(self, more=''):
        return f'tls {{ {self.files()}, ca_file: "{self.root.path}", timeout: 60\n{more}\n}}\n'

    def context(self, version=ssl.TLSVersion.TLSv1_3):
        made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        made.load_verify_locations(self.root.path)
        made.load_cert_chain(self.path, self.key)
        made.maximum_version = version
        return made


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(base64.b64decode(urllib.parse.unquote(self.path[1:])))

    def do_POST(self):
        self.answer(self.rfile.read(int(self.headers['Content-Length'])))

    def answer(self, request):
        authority = self.server.authority
        authority.requests += 1
        authority.is_running.wait()
        with contextlib.suppress(OSError):
            if self.command not in authority.methods:
                return authority.refuse(self)
            body = authority.forged or authority.respond(request)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class Authority(Certificate):
    """Serves HTTP itself, because `openssl ocsp -port` listens on all addresses. A test may clear
    `is_running` to delay responses, limit `methods`, or set `forged`, `signer` and `validity`.
    `refuse` gets the Handler of a request with another method."""

    def __init__(self, issuer=None):
        super().__init__(issuer, [*IS_AUTHORITY, *([issuer.access] if issuer else [])])
        self.issued, self.requests, self.methods = [], 0, ['GET', 'POST']
        self.forged, self.last, self.signer = None, None, self
        self.refuse = lambda handler: handler.send_error(503)
        self.validity = ['-ndays', '1']
        self.is_running = threading.Event()
        self.is_running.set()
        listener = cleanup.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
        listener.authority = self
        threading.Thread(target=listener.serve_forever, args=[0.02], daemon=True).start()
        cleanup.callback(listener.shutdown)
        self.url = f'http://127.0.0.1:{listener.server_port}'
        self.access = f'authorityInfoAccess=OCSP;URI:{self.url}'

    def issue(self, *extensions, status='good', names_responder=True, name=None,
              hosts='DNS:localhost,IP:127.0.0.1'):
        made = Certificate(self, [
            'basicConstraints=CA:FALSE', 'subjectAltName=' + hosts, *extensions,
            *([self.access] if names_responder else [])], name)
        made.status = status
        return made

    def respond(self, request):
        rows = {'good': 'V\t491231000000Z\t', 'revoked': 'R\t491231000000Z\t200101000000Z'}
        index = self.path.with_name(f'index{threading.get_ident()}')
        index.write_text(''.join(
            f'{rows[each.status]}\t{each.serial:X}\tunknown\t/CN={each.serial}\n'
            for each in self.issued if each.status in rows))
        # Go takes an enclosed certificate for that of a delegate.
        enclosed = ['-resp_no_certs'] if self.signer is self else []
        self.last = body = subprocess.run(
            ['openssl', 'ocsp', '-index', index, '-CA', self.path, '-rsigner', self.signer.path,
             '-rkey', self.signer.key, '-reqin', '-', '-respout', '-', '-noverify', '-no-CAfile',
             *enclosed, *self.validity], input=request, capture_output=True).stdout
        return body
