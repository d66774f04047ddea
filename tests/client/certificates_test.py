#!/usr/bin/env python3
"""The server's certificate tests, run against the library, the commands and the benchmark."""

import ssl
import subprocess

from tests.client.driving import Library, with_hosts
from tests.client.mocks import Mock
from tests.control.commands.invoking import run
from tests.harness import PATIENCE, WIREBIRD, Server, certificates, expect, main
from tests.tls.certificates_test import (AUTHORITY, HOST, NAMES_AND_USAGES, PEM_EDITS, Certificate,
                                         chains, edited_files, saved, showing)

USERS = ['library', 'pub', 'bench', 'top']


class MonitoringPort(Mock):
    def serve(self, peer):
        with self.tls.wrap_socket(peer, server_side=True) as secure:
            if secure.recv(4096):
                self.logins.append({})
            secure.sendall(b'HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n')


def who_accepts(chain, authorities, host='127.0.0.1', prefix=()):
    context = showing(chain, ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER))
    ports = {user: (MonitoringPort if user == 'top' else Mock)(tls=context) for user in USERS}
    nats = Library(prefix=prefix, tlsca=authorities)
    nats('connect', f'{host}:{ports["library"].port}', gives='ok failed')
    nats.close()
    for words in (('pub', 'a', 'b'), ('top', '--json', '--count', '1'),
                  ('bench', 'idle', '--subscribers', '1', '--seconds', '1ms', '--warm-up', '0')):
        subprocess.run([*prefix, WIREBIRD, *words, '-s', f'{host}:{ports[words[0]].port}',
                        '--tlsca', authorities], env={}, capture_output=True, timeout=PATIENCE)
    for each in ports.values():
        each.kill()
    return [user for user in USERS if ports[user].logins]


def test_chains_of_servers():
    trusted, cases = chains(other_role='extendedKeyUsage=clientAuth')
    authorities = saved(''.join(each.text for each in trusted))
    for name, (is_accepted, chain) in cases.items():
        expect((name, who_accepts(chain, authorities)), (name, USERS * is_accepted))


def test_names_and_usage_of_servers():
    authority, compose = Certificate('/CN=names', None, *AUTHORITY), 'shop_nats_1.shop.test'
    prefix = with_hosts(f'127.0.0.1 {HOST} {compose}')
    for host, name, usage, is_accepted in (
            *((HOST, *each) for each in NAMES_AND_USAGES),
            (compose, '*.shop.test', 'serverAuth', True),
            ('127.0.0.1', '127.0.0.1', 'serverAuth', False)):
        shown = Certificate('/CN=' + host, authority, f'subjectAltName=DNS:{name}',
                            f'extendedKeyUsage={usage}')
        expect((name, who_accepts(shown.chain(), authority.path, host, prefix)),
               (name, USERS * is_accepted))


def test_only_a_monitoring_port_may_be_named_by_its_common_name():
    free = Certificate('/CN=free', None, *AUTHORITY)
    limited = Certificate('/CN=limited', None, *AUTHORITY, 'nameConstraints=permitted;DNS:a.test')
    prefix, trusted = with_hosts('127.0.0.1 b.test'), saved(free.text + limited.text)
    for name, issuer, users in (('b.test', free, ['top']), ('c.test', free, []),
                                ('b.test', limited, []), ('b.test', None, [])):
        shown = Certificate('/CN=' + name, issuer, 'basicConstraints=CA:FALSE')
        expect(who_accepts(shown.chain(), trusted, 'b.test', prefix), users)


def test_pem_files_as_editors_leave_them():
    url = f'127.0.0.1:{Server(config=certificates.block("verify: true")).port}'
    for change, _ in PEM_EDITS:
        files = dict(zip(('tlscert', 'tlskey', 'tlsca'), edited_files('bob', change)))
        Library(url, **files)
        for words in ('pub', 'a', 'b'), ('bench', 'throughput', '--count', 1):
            run(*words, '-s', url, *(f'--{name}={path}' for name, path in files.items()))
    expect(who_accepts(certificates.pair('server'), files['tlsca']), USERS)


if __name__ == '__main__':
    main(globals())
