#!/usr/bin/env python3
"""Every option of the block websocket, and frames of every kind: the same answers as nats-server.

Each test is a generator of observations. It runs with each server."""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.tls import lab
from tests.websocket import peer
from tests.websocket.peer import (BINARY, CLOSE, COMPRESSED, FINAL, MORE, PING, PONG, TEXT, Peer,
                                  logged_in, masked, serving)

ORACLE = os.environ['WIREBIRD_ORACLE']
ORACLE_RUNS_MAX = 10
USERS = '''authorization {timeout: 30, users: [
  {user: any, password: p}, {user: web, password: p, allowed_connection_types: [WEBSOCKET]},
  {user: tcp, password: p, allowed_connection_types: [STANDARD]},
  {user: guest, password: p, permissions: {publish: open}}]}\n'''


def same_as(oracle):
    def compared(observe):
        def test():
            ours = list(observe(peer.WIREBIRD))
            if oracle is None:
                raise server.Skipped('not compared: there is no nats-server 2.12 or newer')
            if not os.access(oracle, os.X_OK):
                raise server.Skipped(f'important: {oracle} is missing; run tools/setup peers')
            # nats-server sometimes closes before it has sent its last frames, so it is enough that
            # it does the same in one of several runs.
            unseen, theirs = range(len(ours)), None
            for _ in range(ORACLE_RUNS_MAX):
                with contextlib.suppress(OSError, AssertionError, server.Failure):
                    theirs = list(observe(oracle))
                    unseen = [i for i in unseen if ours[i] != theirs[i]]
                if not unseen:
                    return
            assert theirs is not None, 'no run with nats-server has reached its end'
            raise server.Failure('\n    '.join(f'{ours[i]} but {theirs[i]}' for i in unseen))
        return test
    return compared


@same_as(ORACLE)
def test_requests(binary):
    with serving(binary=binary) as one:
        yield Peer(one, peer.DEFLATE).headers
        for line in ('POST / HTTP/1.1', 'GET /any/path?x=1 HTTP/1.1', 'GET /', 'get / HTTP/9'):
            yield line, Peer(one, line=line).status
        for headers in ({'Host': None}, {'Upgrade': None}, {'Upgrade': 'h2c'},
                        {'Upgrade': 'WebSocket'}, {'Connection': 'close'},
                        {'Connection': 'keep-alive, upgrade'}, {'Sec-WebSocket-Key': None},
                        {'Sec-WebSocket-Version': '8'}, {'Origin': 'https://anywhere'}):
            yield headers, Peer(one, headers).status


@same_as(ORACLE)
def test_origins(binary):
    for block in ('same_origin: true', 'origin: "https://a.example"',
                  'allowed_origins: ["http://example.org", "http://[::1]:81/path"]',
                  'same_origin: true, origins: ["https://a.example"]'):
        with serving(block, binary=binary) as one:
            for origin in (None, 'null', 'http://example.org', 'http://EXAMPLE.org:80',
                           'https://example.org', 'http://example.org:81', 'https://a.example:443',
                           'http://a.example:443', 'https://a.example.evil', 'http://[::1]:81'):
                yield block, origin, Peer(one, {'Origin': origin}).status


@same_as(ORACLE)
def test_frames(binary):
    ping, packed = masked(FINAL | BINARY, b'PING\r\n'), peer.deflated(b'PING\r\n')
    cases = {
        'text': masked(FINAL | TEXT, b'PING\r\n'),
        'two messages': masked(FINAL | BINARY, b'PI') + masked(FINAL | BINARY, b'NG\r\n'),
        'ping between fragments': masked(BINARY, b'PIN') + masked(FINAL | PING, b'abc') +
                                  masked(MORE) + masked(FINAL, b'G\r\n'),
        'compressed fragments': masked(COMPRESSED | BINARY, packed[:3]) + masked(FINAL, packed[3:]),
        'pong': masked(FINAL | PONG, b'abc') + ping,
        'close': masked(FINAL | CLOSE, b'\x03\xe9bye'),
        'no mask': b'\x82\x06PING\r\n',
        'opcode': masked(FINAL | 3),
        'lone continuation': masked(FINAL, b'x'),
        'message within another': masked(BINARY, b'P') + ping,
        'long ping': masked(FINAL | PING, bytes(126)),
        'fragmented ping': masked(PING),
        'no NATS': masked(FINAL | BINARY, b'what\r\n'),
        'large payload': masked(FINAL | BINARY, b'PUB a 9999999\r\n'),
    }
    with serving('compression: true', binary=binary) as one:
        for name, frames in cases.items():
            client = logged_in(one, peer.DEFLATE)
            client.socket.sendall(frames)
            yield name, client.read_through(b'PONG\r\n'), client.controls


@same_as(ORACLE)
def test_compression(binary):
    message = b' 90000\r\n' + b'abc' * 30000 + b'\r\n'
    with serving('compress: true', binary=binary) as one:
        for offer in (None, 'other', 'other; a=1, permessage-deflate', *peer.DEFLATE.values()):
            client = logged_in(one, {'Sec-WebSocket-Extensions': offer})
            assert client.command(b'SUB a 1\r\nPUB a' + message) == b'MSG a 1%sPONG\r\n' % message
            yield offer, client.headers, client.compressed > 0


@same_as(ORACLE)
def test_logins(binary):
    token = 'authorization {token: usual, timeout: 30}'
    for block, rest in (('', token), ('authorization {token: own, timeout: 30}', ''),
                        ('authentication {user: web, pass: p, timeout: 30}', token), ('', USERS),
                        ('no_auth_user: guest', USERS), ('', USERS + 'no_auth_user: tcp'),
                        ('no_auth_user: guest', USERS + 'no_auth_user: any')):
        with serving(block, rest, binary) as one:
            for said in ({}, {'auth_token': 'usual'}, {'auth_token': 'own'},
                         {'user': 'web', 'pass': 'wrong'},
                         *({'user': name, 'pass': 'p'} for name in ('any', 'web', 'tcp'))):
                client = Peer(one)
                outcome = client.login(**said) and client.command(b'PUB closed 0\r\n\r\n')
                yield block, said, outcome, client.controls, is_admitted_plainly(one, said)


def is_admitted_plainly(one, said):
    try:
        one.client(**said).close()
    except server.Failure:
        return False
    return True


def close_reason(one):
    closed = server.wait_for('an end', lambda: one.get('/connz?state=closed').json['connections'])
    return closed[0]['reason']


@same_as(ORACLE)
def test_timeouts(binary):
    with serving('authorization {timeout: 0.1}', 'authorization {token: t, timeout: 300}',
                 binary) as one:
        client = Peer(one)
        yield client.info['auth_required'], close_reason(one)
    with serving('handshake_timeout: "100ms"', binary=binary) as one:
        with socket.create_connection(one.address, server.PATIENCE) as silent:
            yield silent.recv(100)


@same_as(ORACLE)
def test_pages_log_and_ports_file(binary):
    block = '''advertise: "a.example:1", no_auth_user: guest, handshake_timeout: 30, compress: true
               same_origin: true, origin: "http://a", authorization {timeout: 30.5}'''
    with tempfile.TemporaryDirectory() as folder, \
         serving(block, f'{USERS}debug: true, ports_file_dir: "{folder}"', binary) as one:
        client = logged_in(one)
        shown = one.get('/varz').json['websocket']
        assert shown.pop('port') == one.address[1]
        yield list(shown.items())
        yield [(row['kind'], row['type']) for row in one.get('/connz').json['connections']]
        for line in (f'Listening for websocket clients on {one.url}', 'not configured with TLS',
                     f'wid:{client.info["client_id"]} - '):
            server.wait_for(line, lambda line=line: line in one.read_log())
        ports = server.wait_for('the ports file', lambda: b''.join(
            each.read_bytes() for each in pathlib.Path(folder).iterdir()))
        assert json.loads(ports)['websocket'] == [one.url]


def reload(one, old, new):
    """Returns how the log says it ended."""
    known = len(one.read_log())
    one.file.write_text(one.file.read_text().replace(old, new))
    one.child.send_signal(signal.SIGHUP)
    return server.wait_for('the reload', lambda: re.search(
        r'Reloaded server configuration|not supported for \w+:', one.read_log()[known:]))[0]


@same_as(ORACLE)
def test_reload(binary):
    with serving('authorization {token: first, timeout: 30}', 'ping_max: 3', binary) as one:
        client = logged_in(one, auth_token='first')
        for old, new in (('max: 3', 'max: 4'), ('first', 'second'),
                         ('second, timeout: 30}', 'first, timeout: 30}, compress: on')):
            yield reload(one, old, new), client.command(), Peer(one).login()


def is_admitted_with(one, certificate):
    try:
        return Peer(one, shows=certificate).login()
    except OSError:
        return False


@same_as(ORACLE)
def test_tls(binary):
    ann = 'authorization {timeout: 30, users: [{user: "ann@example.org"}]}'
    for more, rest in (('verify: true', ''), ('verify_and_map: true', ann),
                       (f'verify: true, pinned_certs: [{lab.pin("bob")}]', '')):
        with serving(lab.block(more), rest, binary) as one:
            yield more, [is_admitted_with(one, name) for name in (None, 'bob', 'stranger')]
            # nats-server 2.9.10 ignores pins on this port.
            assert is_admitted_with(one, 'ann') != ('pinned' in more and one.is_ours)
            yield one.get('/varz').json['websocket'] | {'port': 0, 'tls_cert_not_after': None}
    with serving(lab.block() + 'same_origin: true', binary=binary) as one:
        client = logged_in(one, {'Host': 'a', 'Origin': 'https://a:443'})
        assert not one.is_ours or one.get('/connz').json['connections'][0]['tls_version'] == '1.3'
        yield reload(one, lab.files('server'), lab.files('renewed')), client.command()
        yield Peer(one).socket.getpeercert()['subject']
    with serving('', lab.block(), binary) as one:
        client = logged_in(one)
        assert not one.is_ours or 'tls_required' not in client.info


@same_as(ORACLE)
def test_refused_configurations(binary):
    file = lab.path_of('refused.conf')
    for block, rest, words in (
            ('no_tls: false', '', 'websocket requires TLS configuration'),
            ('origin: "http://a:b"', '', 'unable to parse allowed origin'),
            ('origins: [true]', '', 'allowed origins: unsupported type in array bool'),
            ('no_auth_user: other', USERS, 'no_auth_user: "other" not present'),
            ('authorization {user: a, pass: b}', USERS, 'username not compatible with presence'),
            ('authorization {token: a}', USERS, 'token not compatible with presence'),
            ('handshake_timeout: soon', '', 'invalid duration'),
            ('advertise: "a:b"', '', 'Unable to get websocket connect URLs'),
            ('net: 192.0.2.1', '', 'Unable to listen for websocket connections'),
            ('jwt_cookie: a', '', 'cookie'), ('other: 1', '', 'unknown field "other"')):
        file.write_text(f'ws {{port: -1, no_tls: true, net: 127.0.0.1, {block}}}\n{rest}')
        ended = subprocess.run([binary, '-a', '127.0.0.1', '-p', '-1', '-c', file], text=True,
                               capture_output=True, timeout=server.PATIENCE, check=False)
        assert words in ended.stderr, (binary, block, ended.stderr)
        yield block, ended.returncode


@same_as(ORACLE)
def test_clients_learn_the_websocket_ports_of_the_cluster(binary):
    port = server.free_port()
    cluster = 'cluster {name: c, listen: "127.0.0.1:%d", routes: [%s]}'
    with serving('advertise: "first:1"', cluster % (port, ''), binary) as one:
        client = logged_in(one)
        with serving('advertise: "second:2"',
                     cluster % (server.free_port(), f'"nats://127.0.0.1:{port}"'), ORACLE) as other:
            yield server.wait_for('other servers', lambda: client.next_info().get('connect_urls'))
            for each in (one, other):
                yield server.wait_for('the list', lambda each=each: each.get('/varz').json.get(
                    'ws_connect_urls'))
        server.wait_for('its end', lambda: client.next_info().get('connect_urls') == ['first:1'])


@same_as(peer.lab.newest_oracle())
def test_options_of_newer_servers(binary):
    block = 'same_origin: true, user_cookie: u, pass_cookie: w, headers {X-Frame-Options: DENY}'
    with serving(block, USERS, binary) as one:
        assert Peer(one).headers['x-frame-options'] == 'DENY'
        assert Peer(one).info['port'] == one.address[1]
        logged_in(one, {'Cookie': 'u=web; w=p'})
        for cookies in ('a=b; w="p";u=web', 'u=web', 'u=tcp; w=p', 'uu=web; w=p', 'U=web; w=p'):
            for said in ({}, {'pass': 'p'}, {'user': 'any', 'pass': 'wrong'}):
                yield cookies, said, Peer(one, {'Cookie': cookies}).login(**said)
    with serving('same_origin: true, token_cookie: t', 'authorization {token: word, timeout: 30}',
                 binary) as one:
        yield [Peer(one, {'Cookie': each}).login() for each in ('t=word', 't=other', None)]
    with serving('ping_interval: "100ms"', binary=binary) as one:
        client = Peer(one)
        with contextlib.suppress(ConnectionError):
            client.send(b'CONNECT {}\r\n')
        yield close_reason(one)


if __name__ == '__main__':
    sys.exit(server.run(dict(globals()), sys.argv[1:]))
