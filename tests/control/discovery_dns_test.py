#!/usr/bin/env python3
"""DNS discovery with TLS, search lists, failing names and long times to live."""

import contextlib
import os
import pathlib
import socket
import struct
import sys
import tempfile
import threading

from tests import harness as server
from tests.control.discovery_test import (BINARY, ROUTE_PORT, Names, options_file, peers_of,
                                          start, wait_for_mesh)
from tests.harness.certificates import CERTIFICATES
from tests.tls import lab

A, SRV = 1, 33
SERVFAIL, NXDOMAIN = 2, 3


def encoded(name):
    return b''.join(bytes([len(each)]) + each.encode() for each in name.split('.') if each) + b'\0'


class Zone:
    """A DNS server whose records live for 600 s. Names that end in `broken` get SERVFAIL."""

    def __init__(self, records, host='127.0.0.1', port=0):
        self.records, self.asked = records, []
        family = socket.AF_INET6 if ':' in host else socket.AF_INET
        self.socket = socket.socket(family, socket.SOCK_DGRAM)
        self.socket.bind((host, port))
        self.port = self.socket.getsockname()[1]
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.sendto(b'', self.socket.getsockname())
        self.thread.join()
        self.socket.close()

    def serve(self):
        while (received := self.socket.recvfrom(512))[0]:
            self.socket.sendto(self.answer(received[0]), received[1])

    def answer(self, query):
        at, labels = 12, []
        while query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode())
            at += 1 + query[at]
        name, kind = '.'.join(labels), query[at + 2]
        values = self.records.get(name, []) if kind == (SRV if name[:1] == '_' else A) else []
        self.asked.append(name)
        code = SERVFAIL if name.endswith('broken') else 0 if name in self.records else NXDOMAIN
        made = query[:2] + struct.pack('>5H', 0x8580 | code, 1, len(values), 0, 0)
        made += query[12:at + 5]
        for each in values:
            data = (socket.inet_aton(each) if kind == A
                    else struct.pack('>3H', 0, 0, ROUTE_PORT) + encoded(each))
            made += struct.pack('>3HIH', 0xc00c, kind, 1, 600, len(data)) + data
        return made


@contextlib.contextmanager
def scene():
    """A folder that control can read; the servers end with it."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        try:
            yield pathlib.Path(folder)
        finally:
            server.close_all(server.started)


def wrapper(folder, command):
    """The path of a script that runs `command` with the server's command line behind it."""
    path = folder / 'wrapper'
    path.write_text(f'#!/bin/sh\nexec {command} "{BINARY}" "$@"\n', encoding='utf-8')
    path.chmod(0o755)
    return str(path)


def require_root():
    if not server.is_privileged():
        raise server.Skipped('namespaces need root')


def start_with_tls(folder, number, names, more=''):
    """`names`: the alternative names of the server's certificate."""
    CERTIFICATES[names] = ('ca', '/CN=node', names)
    certificate, key = lab.pair(names)
    file = folder / f'{number}.conf'
    file.write_text(f'cluster {{ tls {{ cert_file: "{certificate}", key_file: "{key}", '
                    f'ca_file: "{lab.pair("ca")[0]}", timeout: 20 }}\n{more}', encoding='utf-8')
    return start(number, '-c', str(file))


def check_tls(entry, certified, routes='', is_accepted=True):
    with scene() as folder, Names(folder, '127.0.0.2') as names:
        found = start_with_tls(folder, 2, certified, '}')
        seeker = start_with_tls(
            folder, 3, 'DNS:other.test',
            f'{routes} }}\ndiscovery {{ dns: ["{entry}"], dns_server: "127.0.0.1:{names.port}" }}')
        if is_accepted:
            wait_for_mesh(found, seeker)
        else:
            server.wait_for('a refusal', lambda: 'TLS handshake error' in seeker.read_log())
            assert not peers_of(seeker)


def test_certificate_may_have_the_name_that_was_looked_up():
    check_tls(f'tasks.nats.test:{ROUTE_PORT}', 'DNS:tasks.nats.test')
    check_tls('_nats._tcp.test', 'DNS:server1.test')


def test_certificate_may_have_the_address_or_the_name_of_a_configured_route():
    check_tls(f'tasks.nats.test:{ROUTE_PORT}', 'IP:127.0.0.2')
    check_tls(f'tasks.nats.test:{ROUTE_PORT}', 'DNS:localhost', 'routes: ["nats://localhost:1"]')


def test_certificate_with_another_name_is_refused():
    check_tls('_nats._tcp.test', 'DNS:server2.test', is_accepted=False)


def test_bad_srv_targets_hide_no_good_one():
    records = {'_nats._tcp.test': ['.', 'a.broken', 'good.test'], 'good.test': ['127.0.0.2']}
    with scene() as folder, Zone(records, '::1') as zone:
        file = options_file(folder, f'dns: [_nats._tcp.test], dns_server: "[::1]:{zone.port}"')
        seeker = start(3, '-c', file)
        wait_for_mesh(start(2), seeker)
        server.wait_for('a line on the target', lambda: 'a.broken: the DNS server failed'
                        in seeker.read_log())


def test_search_list_applies_to_names_and_not_to_targets():
    require_root()
    records = {'_route._tcp.nats.svc.test': ['pod.test'], 'pod.test': ['127.0.0.2'],
               'nats.svc.test': ['127.0.0.2']}
    for entry in '_route._tcp.nats', f'nats:{ROUTE_PORT}':
        for more in '', ', dns_server: "127.0.0.1:53"':
            with scene() as folder, Zone(records, port=53) as zone:
                (folder / 'resolv.conf').write_text(
                    'nameserver 127.0.0.1\nsearch broken svc.test\noptions ndots:5\n')
                program = wrapper(folder, f'unshare -m sh -c \'mount --bind {folder}/resolv.conf '
                                  '/etc/resolv.conf && exec "$0" "$@"\'')
                wait_for_mesh(start(2), server.Server(
                    program, '--cluster', f'nats://127.0.0.3:{ROUTE_PORT}', '--cluster_name', 'c',
                    '-c', options_file(folder, f'dns: ["{entry}"]{more}')))
                assert not [each for each in zone.asked if each.startswith('pod.test.')]


def test_server_that_is_alone_does_not_wait_for_the_time_to_live():
    with scene() as folder, Zone({'tasks.test': ['127.0.0.3']}) as zone:
        seeker = start(3, '-c', options_file(
            folder, f'dns: ["tasks.test:{ROUTE_PORT}"], dns_server: "127.0.0.1:{zone.port}"'))
        server.wait_for('the first lookup', lambda: zone.asked)
        zone.records = {'tasks.test': ['127.0.0.3', '127.0.0.2']}
        wait_for_mesh(start(2), seeker)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
