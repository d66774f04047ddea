#!/usr/bin/env python3
"""Certificates and PEM files as people have them: wirebird accepts what nats-server accepts."""

import itertools
import pathlib
import re
import ssl
import subprocess
import sys

from tests import harness as server
from tests.harness import expect
from tests.tls import lab
from tests.tls.lab import Client, Server, block, is_refused

AUTHORITY = ('basicConstraints=critical,CA:TRUE', 'keyUsage=keyCertSign')
WITHOUT_IDS = ('subjectKeyIdentifier=none', 'authorityKeyIdentifier=none')
LOOPBACK = 'subjectAltName=IP:127.0.0.1'
HOST = 'nats-0.nats-headless'  # the Helm chart's default name
# tests/client/certificates_test.py also uses these tables, and chains().
NAMES_AND_USAGES = (
    ('*.nats-headless', 'serverAuth', True), (HOST.upper(), 'anyExtendedKeyUsage', True),
    (HOST, 'clientAuth', False), ('*.*', 'serverAuth', False),
    ('nats-*.nats-headless', 'serverAuth', False), ('*.' + HOST, 'serverAuth', False))
PEM_EDITS = (  # each with whether nats-server reads the result
    (lambda text: text.replace('\n-----END', '\n\n-----END'), True),
    (lambda text: text.replace('\n', '\n\n'), True),
    (lambda text: text.replace('\n', ' \r\n'), True),
    (lambda text: 'Bag Attributes: none\n' + unwrapped(text).rstrip(), True),
    (lambda text: re.sub(r'(?m)^(?=\w)', '  ', text), True),
    (lambda text: '-----BEGIN CERTIFICATE-----\nMIIB\n' + text, True),
    (lambda text: text.replace(' PRIVATE KEY', ' RSA PRIVATE KEY'), True),
    (lambda text: text.replace('-----BEGIN', '\ufeff-----BEGIN'), False),
    (lambda text: '\ufeff' + text.replace('\n', '\r'), False))
serials = itertools.count(1)


def both():
    return lab.newer_oracle(), lab.ours()


def unwrapped(text):
    return ''.join(f'\n{line}\n' if '-' in line else line for line in text.splitlines())


def edited_files(name, change):
    """A certificate, its key, and the authority behind a damaged entry."""
    texts = [pathlib.Path(path).read_text() for path in (*lab.pair(name), lab.pair('ca')[0])]
    texts[2] = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n' + texts[2]
    return [saved(change(text)) for text in texts]


def saved(text):
    path = lab.path_of(f'{next(serials)}.txt')
    path.write_bytes(text.encode())
    return path


class Certificate:
    """`extensions`: in OpenSSL's notation. Without `issuer` it is self-signed."""

    def __init__(self, subject, issuer, *extensions, key=None, days=30, digest='-sha256'):
        self.key = key or saved(lab.openssl(
            'genpkey', '-algorithm', 'EC', '-pkeyopt', 'ec_paramgen_curve:P-256').decode())
        request = saved(lab.openssl('req', '-new', '-utf8', '-key', self.key, '-subj',
                                    subject).decode())
        signer = ['-CA', issuer.path, '-CAkey', issuer.key] if issuer else ['-key', self.key]
        period = ['-days', str(days)]
        # Newer OpenSSL refuses a negative number of days, and has options for dates instead.
        if days < 0 and b'-not_after' in subprocess.check_output(['openssl', 'x509', '-help'],
                                                                 stderr=subprocess.STDOUT):
            period = ['-not_before', '20200101000000Z', '-not_after', '20200102000000Z']
        self.text = lab.openssl(
            'x509', '-req', '-in', request, *signer, *period, digest, '-set_serial',
            str(next(serials)), '-extfile', saved('\n'.join(extensions) + '\n')).decode()
        self.path = saved(self.text)

    def files(self):
        return f'cert_file: "{self.path}", key_file: "{self.key}"'

    def chain(self, *issuers):
        """The paths of the chain and of the key."""
        return saved(''.join(each.text for each in (self, *issuers))), self.key

    def terms(self):
        return showing(self.chain(), lab.terms())


def showing(chain, context):
    context.set_ciphers('DEFAULT:@SECLEVEL=0')
    context.load_cert_chain(*chain)
    return context


def trusting(*authorities, mode='verify'):
    path = saved(''.join(each.text for each in authorities))
    return f'tls {{{lab.files("server")}, ca_file: "{path}", {mode}: true, timeout: 60}}\n'


def chains(other_role='extendedKeyUsage=serverAuth'):
    """The trusted authorities, and for each case whether it is accepted and the peer's chain."""
    def root(name, *more, **how):
        return Certificate('/CN=' + name, None, *AUTHORITY, *more, **how)

    def leaf(issuer, *more, subject='/CN=app', **how):
        return Certificate(subject, issuer, 'basicConstraints=CA:FALSE', LOOPBACK, *more, **how)

    def namesake(issuer, **how):
        return leaf(issuer, *WITHOUT_IDS, subject='/CN=' + names[issuer], **how).chain()

    def below(*extensions):
        middle = Certificate('/CN=middle', plain, *extensions)
        return leaf(middle).chain(middle)

    known_id = 'subjectKeyIdentifier=01:02:03:04'
    plain, old = root('plain', known_id), root('renewed')
    twin, second_twin = root('twin'), root('twin')
    expired, forged = root('expired', days=-1), root('plain')
    limited = root('limited', 'nameConstraints=permitted;DNS:example.org')
    for_others = root('servers', other_role)
    no_authority = Certificate('/CN=peer', None, 'basicConstraints=CA:FALSE', LOOPBACK)
    names = {plain: 'plain', forged: 'plain', expired: 'expired', for_others: 'servers',
             no_authority: 'peer'}
    trusted = (root('plain', known_id, key=plain.key, days=-1), plain, twin, second_twin, expired,
               limited, for_others, no_authority, root('renewed', key=old.key))
    return trusted, {
        'plain': (True, leaf(plain).chain()),
        'any extended usage': (True, leaf(plain, 'extendedKeyUsage=anyExtendedKeyUsage').chain()),
        'only for the other role': (False, leaf(plain, other_role).chain()),
        'key usage': (True, leaf(plain, 'keyUsage=keyEncipherment').chain()),
        'Netscape type': (True, leaf(plain, 'nsCertType=server').chain()),
        'first of two with one name': (True, leaf(twin, *WITHOUT_IDS).chain()),
        'second of two with one name': (True, leaf(second_twin, *WITHOUT_IDS).chain()),
        'renewed authority': (True, leaf(old, 'authorityKeyIdentifier=issuer:always').chain()),
        'forged authority': (False, leaf(forged, *WITHOUT_IDS).chain(forged)),
        'forged key identifier': (False, leaf(root('plain', known_id)).chain()),
        'expired': (False, leaf(plain, days=-1).chain()),
        'expired authority': (False, leaf(expired).chain()),
        'SHA-1': (False, leaf(plain, digest='-sha1').chain()),
        'trusted itself': (True, no_authority.chain()),
        'issued by no authority': (False, leaf(no_authority).chain()),
        'self-signed': (False, leaf(None, *WITHOUT_IDS, subject='/CN=plain').chain()),
        'namesake': (True, namesake(plain)),
        'expired namesake': (False, namesake(plain, days=-1)),
        'namesake with SHA-1': (False, namesake(plain, digest='-sha1')),
        'namesake of a forged authority': (False, namesake(forged)),
        'namesake of an expired authority': (False, namesake(expired)),
        'namesake of an authority for the other role': (False, namesake(for_others)),
        'namesake of no authority': (False, namesake(no_authority)),
        'common name outside constraints': (True, leaf(limited, subject='/CN=app.prod').chain()),
        'host outside constraints': (False, leaf(limited, LOOPBACK + ',DNS:app.prod').chain()),
        'intermediate': (True, below(*AUTHORITY)),
        'intermediate for any usage': (
            True, below(*AUTHORITY, 'extendedKeyUsage=anyExtendedKeyUsage')),
        'intermediate for the other role': (False, below(*AUTHORITY, other_role)),
        'intermediate that is no authority': (False, below('basicConstraints=CA:FALSE')),
        'intermediate that may not sign': (
            False, below('basicConstraints=CA:TRUE', 'keyUsage=digitalSignature')),
        'unknown critical extension': (False, leaf(plain, '1.2.3.4=critical,ASN1:NULL').chain())}


def test_chains_of_clients():
    trusted, cases = chains()
    for binary in both():
        with Server(binary, trusting(*trusted), pages=None) as one:
            wrong = [name for name, (is_accepted, chain) in cases.items()
                     if is_refused(one.client, showing(chain, lab.terms())) == is_accepted]
            expect((binary, wrong), (binary, []))


def knowing(host, binary):
    """A program that runs the binary in a mount namespace in which the host is 127.0.0.1."""
    hosts = saved(f'127.0.0.1 localhost {host}\n')
    flags = '-m' if server.is_privileged() else '-rm'
    if subprocess.run(['unshare', flags, 'true'], check=False).returncode != 0:
        raise server.Skipped('important: no right to create a mount namespace')
    script = saved(f"""#!/bin/sh
exec unshare {flags} sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "{hosts}" "{binary}" "$@"
""")
    script.chmod(0o700)
    return script


def test_names_and_usage_of_a_dialled_server():
    authority = Certificate('/CN=routes', None, *AUTHORITY)
    own = Certificate('/CN=own', authority, 'subjectAltName=DNS:own')

    def cluster(shown, port, more=''):
        return (f'cluster {{name: c, listen: "127.0.0.1:{port}", {more}\n'
                f'tls {{{shown.files()}, ca_file: "{authority.path}", timeout: 60}}}}')

    for name, usage, is_accepted in NAMES_AND_USAGES:
        shown = Certificate('/CN=' + HOST, authority, f'subjectAltName=DNS:{name}',
                            f'extendedKeyUsage={usage}')
        port = server.free_port()
        for binary in both():
            dialling = cluster(own, server.free_port(), f'routes: ["nats://{HOST}:{port}"]')
            with Server(lab.oracle(), cluster(shown, port), pages=None), \
                    Server(knowing(HOST, binary), dialling) as one:
                if is_accepted:
                    server.wait_for(name, lambda: one.page('/routez')['num_routes'])
                else:
                    server.wait_for(name, lambda: 'certificate' in one.read_log())
                    expect(one.page('/routez')['num_routes'], 0)


def test_wildcards_choose_among_our_certificates():
    authority = Certificate('/CN=wild', None, *AUTHORITY)
    pairs = [Certificate(f'/CN={number}', authority, 'subjectAltName=DNS:' + name) for number, name
             in enumerate(('other', '*.nats-headless', '*.my_stack.local', 'a*.partial.org'))]
    text = 'tls {timeout: 60, certs: [' + ', '.join(f'{{{one.files()}}}' for one in pairs) + ']}'
    terms = ssl.create_default_context(cafile=authority.path)
    terms.check_hostname = False
    wanted = {'nats-0.nats-headless': '1', 'NATS_0.Nats-Headless': '1', 'nats-headless': '0',
              'a.b.nats-headless': '0', 'a.my_stack.local': '2', 'ab.partial.org': '0'}
    for binary in both():
        with Server(binary, text, pages=None) as one:
            expect({host: Client(one).greeted().secured(terms, host).logged_in().server_name()
                    for host in wanted}, wanted)


def test_forms_of_a_subject():
    authority = Certificate('/CN=subjects', None, *AUTHORITY)
    mail = '/emailAddress=a@example.org'
    cases = (  # the subject, the users, and the one that it maps to
        ('/O=Acme/CN=app' + mail, ['CN=app,O=Acme'], 0),
        ('/O=Acme/CN=spaced' + mail, ['CN=spaced, O=Acme', 'CN=spaced'], None),
        ('/DC=org/DC=example/CN=dc' + mail, ['CN=dc', 'CN=dc,DC=org,DC=example'], 1),
        ('/DC=org/CN=nodc', ['CN=nodc'], 0),
        ('/DC=org/CN=whole', ['CN=whole', 'DC=org, CN=whole'], 1),
        ('/OU=b/OU=a/CN=units/UID=7', ['CN=units,OU=b+OU=a'], 0),
        ('/CN=first/CN=last', ['CN=first', 'CN=last'], 1),
        ('/CN=all/serialNumber=7/C=DE/ST=s/L=l/street=r/postalCode=1/O=o/OU=u/title=t',
         ['SERIALNUMBER=7,CN=all,OU=u,O=o,POSTALCODE=1,STREET=r,L=l,ST=s,C=DE'], 0),
        ('/O=Müller, Inc./CN=#a;b' + mail, [r'CN=\#a\;b,O=Müller\, Inc.'], 0),
        ('/CN=app,O=Acme' + mail, [], None),
        ('/OU=x/OU=y/CN=order', ['CN=order, OU=x, OU=y', 'CN=order, OU=y, OU=x'], 1))
    users = ''.join(f"{{user: '{name}'}}\n" for _, names, _ in cases for name in names)
    users += '{user: "web@example.org", allowed_connection_types: [WEBSOCKET]}, {user: "CN=web"}'
    shown = [(Certificate(subject, authority, 'basicConstraints=CA:FALSE'),
              None if index is None else names[index]) for subject, names, index in cases]
    shown.append((Certificate('/CN=web', authority, 'subjectAltName=email:web@example.org'),
                  'CN=web'))
    text = trusting(authority, mode='verify_and_map') + f'authorization {{users: [{users}]}}'
    for binary in both():
        with Server(binary, text) as one:
            for certificate, name in shown:
                if name is None:
                    assert is_refused(one.client, certificate.terms()), binary
                else:
                    client = one.client(certificate.terms())
                    # wirebird's /connz shortens long names.
                    expect(one.row(client)['authorized_user'][:60], name[:60])


def test_pem_files_as_editors_leave_them():
    for change, is_portable in PEM_EDITS:
        fields = 'cert_file: "{}", key_file: "{}", ca_file: "{}"'.format(
            *edited_files('server', change))
        for binary in both() if is_portable else [lab.ours()]:
            with Server(binary, f'tls {{{fields}, verify: true, timeout: 60}}', pages=None) as one:
                expect(one.client(lab.terms('bob')).server_name(), 'localhost')


def start_error(text):
    ended = subprocess.run([lab.ours(), '-t', '-c', saved(text)], capture_output=True, text=True)
    expect(ended.returncode, 1)
    return ended.stderr


def test_an_authority_that_is_commented_out_or_indented_is_not_trusted():
    text = pathlib.Path(lab.pair('ca')[0]).read_text()
    for prefix in '# ', '  ':
        unused = saved(re.sub('(?m)^', prefix, text))
        assert 'root ca' in start_error(f'tls {{{lab.files("server")}, ca_file: "{unused}"}}')


def test_a_key_with_a_passphrase_is_named():
    certificate, key = lab.pair('server')
    for form in ([], ['-traditional']):
        locked = lab.openssl('pkey', '-in', key, '-aes128', '-passout', 'pass:word', *form)
        assert 'passphrase' in start_error(
            f'tls {{cert_file: "{certificate}", key_file: "{saved(locked.decode())}"}}')


def test_a_signature_with_sha_1_is_named():
    hint = 'a certificate is signed with SHA-1'
    authority = Certificate('/CN=root', None, *AUTHORITY)
    weak = Certificate('/CN=weak', authority, LOOPBACK, digest='-sha1')
    assert hint in start_error(f'tls {{{weak.files()}}}')
    with Server(lab.ours(), trusting(authority), pages=None) as one:
        assert is_refused(one.client, weak.terms())
        one.logs(hint)
        ended = subprocess.run(
            [lab.ours(), 'pub', '-s', f'tls://127.0.0.1:{one.port}', '--no-context', '--tlscert',
             weak.path, '--tlskey', weak.key, 'a', 'b'], capture_output=True, text=True)
        assert hint in ended.stderr, ended


def test_an_empty_block_offers_the_tls_of_a_proxy():
    proxied = 'tls {}\nallow_non_tls: true\n'
    for binary in both():
        with Server(binary, proxied, pages=None) as one:
            expect(lab.about_tls(Client(one).greeted().logged_in().info), {'tls_available': True})
            assert is_refused(one.client)
            assert one.reload(proxied)
    with Server(lab.ours(), proxied, pages=None) as one:
        assert one.reload(block() + 'allow_non_tls: true')
        one.client()
        assert not one.reload(proxied)
    assert 'certificate must be present' in start_error('tls {}')
    assert 'required for HTTPS' in start_error(proxied + 'https_port: -1')


def test_post_quantum_curves_are_left_out():
    with Server(lab.ours(), block('curve_preferences: [X25519MLKEM768, X25519]')) as one:
        one.logs('X25519MLKEM768 is not supported')
        one.client()
    assert 'is not supported' in start_error(block('curve_preferences: [X25519MLKEM768]'))


def test_a_reload_that_adds_insecure_warns():
    for binary in both():
        start = f'cluster {{name: c, listen: "127.0.0.1:{server.free_port()}"\n'
        with Server(binary, start + block() + '}', pages=None) as one:
            assert 'DO NOT USE IN PRODUCTION' not in one.log
            assert one.reload(start + block('insecure: true') + '}')
            one.logs('will not be verified. DO NOT USE IN PRODUCTION')


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
