#!/usr/bin/env python3
"""libwirebird on each transport, against nats-server, and against servers that misbehave."""

import collections
import functools
import json
import random
import signal
import socket

from tests.client.driving import LONG, Library
from tests.control.commands.invoking import USAGE, run
from tests.harness import (PATIENCE, WIREBIRD, Failure, Server, certificates, cleanup, cluster,
                           expect, folder, free_port, main, minting, newest, on_both, wait_for)


def listener_of(path, more=''):
    return f'unix_socket {{ path: "{path}", ring_size: 65536, {more} }}\n'


class Site:
    """A server with every transport that it has, which can start again at the same addresses."""

    def __init__(self, binary=WIREBIRD, config=''):
        path, port = folder() / 'nats.sock', free_port()
        self.urls = [f'{scheme}://127.0.0.1:{port}' for scheme in ('nats', 'tls')]
        config += f'\n{certificates.block()}allow_non_tls: true\n'
        if 'authorization' not in config:
            config += 'authorization { timeout: 60 }\n'
        if binary == WIREBIRD:
            config += listener_of(path)
            self.urls += [f'unix://{path}', f'shm://{path}']
        self.start = functools.partial(Server, binary, config=config, port=port, workers=2,
                                       wait='ready')
        self.server = self.start()

    def libraries(self, **options):
        ca = {'tlsca': certificates.pair('ca')[0]}
        return [Library(url, **options, **(ca if url.startswith('tls') else {}))
                for url in self.urls]


def check_messages(nats, peer):
    number = nats.subscribe('in.*')
    peer.publish('in.a', 'a\r\n\0é', 'out', {'Key': 'value'})
    expect(nats('next', LONG),
           ['in.a', 'a\r\n\0é', 'out', 'NATS/1.0\r\nKey: value\r\n\r\n', number])
    expect(nats('header', 'Key') + nats('header', 'key'), ['value', ''])
    nats('respond')
    expect(peer.take().body, 'a\r\n\0é')
    block, = nats('add_header', *nats('add_header', '', 'A', '1'), 'B', '2')
    nats('publish', 'out', '', 'back', block, 'more')
    nats('next', 0, gives='timeout')
    message = peer.take()
    expect((message.reply, message.fields, message.body), ('back', {'A': '1', 'B': '2'}, ''))
    nats('publish', 'in.b', 'has arrived, but is not wanted')
    nats('flush', LONG)
    nats.expect_readable()
    nats('unsubscribe', number)
    nats('next', 1, gives='timeout')
    wait_for('a quiet descriptor',
             lambda: nats('next', 0, gives='timeout') and nats('is_readable') == ['0'])


def check_requests(nats, peer):
    nats.subscribe('beside')
    nats('request', 'absent', '', LONG, gives='no_responders')
    nats('request', 'out', 'first', 1, gives='timeout')
    nats.start('request', 'out', 'second', LONG)
    first, second = peer.take(), peer.take()
    for subject, body in ((first.reply, 'late'), ('beside', '1'), (second.reply, 'answer'),
                          (second.reply, 'surplus'), ('beside', '2')):
        peer.publish(subject, body)
    expect([nats.finish()[1], nats.payload(), nats.payload()], ['answer', '1', '2'])


def check_queue_group_and_drain(nats, peer):
    for _ in range(2):
        nats.subscribe('jobs', 'workers')
    for job in 'abc':
        nats('publish', 'jobs', job, 'out')
    nats('drain')
    nats('publish', 'jobs', 'too late')
    nats('subscribe', 'more', gives='invalid')
    for job in 'abc':
        expect(nats('wait', 'descriptor')[1], job)
        nats('respond')
    assert 'drained' in nats('wait', 'descriptor', gives='closed')[0]
    expect([peer.take().body for _ in 'abc'], list('abc'))
    nats('publish', 'out', gives='closed')


@on_both
def test_messages_requests_and_drain(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('out')
    for url, nats in zip(site.urls, site.libraries()):
        try:
            for check in check_messages, check_requests, check_queue_group_and_drain:
                check(nats, peer)
            nats.close()
        except AssertionError as error:
            raise Failure(url) from error


@on_both
def test_all_sizes_arrive_intact_and_no_message_allocates(binary):
    site = Site(binary)
    for url, nats in zip(site.urls, site.libraries()):
        number = nats.subscribe('stream')
        nats('stream', 'block', 6, 1_000_000, 3)
        nats('stream', 'descriptor', 40, 100_000, 8)
        nats('requests', 1)
        counts = [*nats('stream', 'spin', 2000, 300, 500), *nats('stream', 'block', 50, 64, 1),
                  *nats('stream', 'descriptor', 50, 64, 1), *nats('requests', 20)]
        if not url.startswith('tls'):  # OpenSSL allocates for each record
            expect(counts, ['0'] * 4)
        assert nats('allocations') != nats('allocations'), 'the counter does not work'
        nats('unsubscribe', number)
        nats('flush', LONG)


@on_both
def test_a_killed_server_is_an_error_and_subscriptions_return(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('silent')
    waiting, polling = site.libraries(), site.libraries(reconnect_ms=1)
    requesting = site.libraries(reconnect_ms=0)
    for index, nats in enumerate(waiting):
        nats('unsubscribe', nats.subscribe('gone'))
        nats.subscribe('kept', f'group{index}')
        nats('requests', 1)
        nats.start('wait', 'descriptor')
    for nats in requesting:
        nats.start('request', 'silent', '', 10 * LONG)
        peer.take()
    site.server.kill()
    for nats in waiting + requesting:
        nats.finish('disconnected')
    for nats in requesting:
        nats('flush', LONG, gives='closed')
    for nats in polling:
        nats('fill', gives='disconnected full')  # and no SIGPIPE
        nats('wait', 'spin', gives='disconnected')
    for nats in polling:
        assert 'cannot reconnect: cannot connect' in nats('wait', 'block', gives='closed')[0]
    for nats in waiting:
        nats('publish', 'kept', gives='disconnected')
        nats('subscribe', 'new')
        nats.start('wait', 'descriptor')
    peer = site.start().client()
    for nats in waiting:
        nats.finish('reconnected')
    for subject in 'gone', 'kept', 'new':
        peer.publish(subject, subject)
    for nats in waiting:
        expect(sorted([nats.payload(), nats.payload()]), ['kept', 'new'])
        nats('requests', 1)


def mix_calls(nats, seed):
    """Random calls of a client that sends messages to itself. Returns all that it receives."""
    choices, ids, due, got = random.Random(seed), {}, collections.deque(), []

    def take():
        got.append(nats('next', LONG))
        expect(got[-1], due.popleft())

    for number in range(400):
        subject, action = f'{seed}.{choices.choice("ab")}', choices.randrange(24)
        if subject not in ids:
            ids[subject], = nats('subscribe', subject)
        elif action == 0:
            nats('unsubscribe', ids.pop(subject))
            due = collections.deque(each for each in due if each[0] != subject)
        elif action == 1:
            nats('flush', LONG)
        elif action == 2:
            nats('request', 'nobody', '', LONG, gives='no_responders')
        elif action == 3:
            nats('is_readable')
        elif action == 4:
            nats('publish', 'two words', '', gives='invalid')
        elif action < 14:
            size = choices.choice((0, 9, 10, 99, 100, 999, 1000, 9999, 10000, 40000))
            message = [subject, str(number).ljust(size, '.')[:size], choices.choice(('', 'back')),
                       choices.choice(('', '', '', 'NATS/1.0\r\nA: 1\r\n\r\n'))]
            nats('publish', *message, choices.choice(('', 'more')))
            due.append([*message, ids[subject]])
        elif due:
            take()
        else:
            nats('next', 0, gives='timeout')
    nats('drain')
    while due:
        take()
    nats('next', LONG, gives='closed')
    return got


def test_the_short_paths_of_shared_memory_give_what_a_socket_gives():
    on_socket, on_rings = Site().urls[-2:]
    for seed in (1, 2):
        expect(mix_calls(Library(on_rings), seed), mix_calls(Library(on_socket), seed))


def test_buffers_are_bounded_and_lose_nothing():
    site = Site()
    for nats in site.libraries(send_buffer=100_000, receive_buffer=1):
        number = nats.subscribe('fill')
        site.server.signal(signal.SIGSTOP)
        count = int(nats('fill', gives='full')[0])
        nats('flush', 1, gives='timeout full')
        site.server.signal(signal.SIGCONT)
        nats('flush', LONG, gives='full')
        nats('skip', count)
        nats('flush', LONG)
        nats('unsubscribe', number)
        nats('flush', LONG)


def test_the_client_moves_to_an_announced_server():
    first, second = cluster([WIREBIRD, newest()])
    wait_for('the URL', lambda: len(first.client().info.get('connect_urls', [])) == 2)
    nats = Library(f'127.0.0.1:{free_port()},127.0.0.1:{first.port}', echo='false')
    nats.subscribe('a')
    first.kill()
    nats('next', LONG, gives='disconnected')
    nats('next', LONG, gives='reconnected')
    nats('publish', 'a', 'own')
    nats('flush', LONG)
    second.client().publish('a', 'other')
    expect(nats.payload(), 'other')


def file_of(text):
    (path := folder() / 'secret').write_text(text)
    return path


@on_both
def test_every_kind_of_login(binary):
    operator, account, user = (minting.Key(role) for role in 'OAU')
    site = Site(binary, f'''authorization {{ timeout: 60, users: [{{nkey: {user.public}}},
        {{user: ann, password: "a/b", permissions: {{publish: {{deny: secret}}}}}}] }}''')
    site.libraries(nkey=file_of(user.seed))
    nats = Library(site.urls[-1 if binary == WIREBIRD else 0].replace('//', '//ann:a%2Fb@'))
    assert 'Authorization Violation' in nats('connect', site.urls[0], gives='failed')[0]
    for nats in site.libraries(user='ann', password='a/b'):
        nats('publish', 'secret')
        assert 'Permissions Violation' in nats('flush', LONG, gives='server_error')[0]
        nats('flush', LONG)
    Site(binary, 'authorization { timeout: 60, token: sesame }').libraries(token='sesame')
    site = Site(binary, f'''operator: {minting.operator(operator)}\nresolver: MEMORY
        resolver_preload: {{ {account.public}: {minting.account(account, operator)} }}''')
    site.libraries(creds=file_of(minting.creds(minting.user(user, account), user)))
    Library(site.urls[0], jwt=minting.user(user, account, bearer_token=True))
    server = Server(binary, config=certificates.block('verify: true', 'handshake_first: true'))
    certificate, key = certificates.pair('ann')
    nats = Library(tlsfirst='true', tlscert=certificate, tlskey=key)
    assert 'the option tlsca' in nats('connect', f'localhost:{server.port}', gives='failed')[0]
    nats('set', 'tlsca', certificates.pair('ca')[0])
    nats('connect', f'localhost:{server.port}')


def test_mistakes_are_named_and_keep_the_connection():
    path = folder() / 'nats.sock'
    Server(config='max_payload: 20\n' + listener_of(path, 'shared_memory: false'))
    nats = Library()
    nats('next', 0, gives='closed')
    for url, cause in ((path, 'the server says'), (f'{path}2', 'No such file'),
                       (f'{path}{"x" * 200}', 'too long')):
        assert cause in nats('connect', f'shm://{url}', gives='failed')[0]
    nats('connect', f'unix://{path}')
    for cause, *call in (
            ('absolute', 'connect', 'shm://nats.sock'), ('nats://', 'connect', 'ws://a'),
            ('empty', 'connect', ''), ('no option', 'set', 'colour', 'red'),
            ('whole number', 'set', 'ping-ms', '1s'), ('true or', 'set', 'echo', '1'),
            ('wildcards', 'set', 'inbox-prefix', 'a.*'), ('empty', 'publish', ''),
            ('spaces', 'publish', 'a\r\nPING'), ('spaces', 'publish', 'a', '', 'b c'),
            ('NATS/1.0', 'publish', 'a', '', '', 'A: b'), ('of 20', 'publish', 'a', 'x' * 21),
            ('of 20', 'publish', 'a', 'x' * 9, '', 'NATS/1.0\r\n\r\n'),
            ('not valid', 'subscribe', 'a..b'), ('spaces', 'subscribe', 'a', 'b c'),
            ('ID', 'unsubscribe', 7), ('', 'add_header', '', 'A:', 'b'),
            ('', 'add_header', '', 'A', 'b\nC: d')):
        assert cause in nats(*call, gives='invalid')[0], call
    nats('add_header', '', 'A', 'x' * 23)
    nats('add_header', '', 'A', 'x' * 24, gives='full')
    nats('publish', 'a', 'x' * 20)
    nats('flush', LONG)


def read_through(peer, end):
    text = b''
    while not text.endswith(end):
        text += (byte := peer.recv(1))
        assert byte, text


def connect_to_mock(nats):
    with socket.create_server(('127.0.0.1', 0)) as listener:
        listener.settimeout(PATIENCE)
        nats.start('connect', f'127.0.0.1:{listener.getsockname()[1]}')
        peer = cleanup.enter_context(listener.accept()[0])
    peer.settimeout(PATIENCE)
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    peer.sendall(b'INFO {}\r\n')
    read_through(peer, b'PING\r\n')
    peer.sendall(b'PONG\r\n')
    nats.finish()
    return peer


def test_split_malformed_and_missing_input():
    patient = Library(ping_ms=1, timeout_ms=5000)
    silent = connect_to_mock(patient)
    patient.start('wait', 'descriptor')
    read_through(silent, b'PING\r\n')
    nats = Library(reconnect_ms=0)
    peer = connect_to_mock(nats)
    nats('subscribe', 'a')
    for text in (b'PING\r\n+OK\r\nPONG\r\nMSG a 9 0\r\n\r\nMSG a 1 2\r\nhi\r',
                 b'INFO {}\r\nhmsg\ta 1 b 12 14\r\nNATS/1.0\r\n\r\nhi\r'):
        for byte in text:
            peer.sendall(bytes([byte]))
            nats('next', 0, gives='timeout')
        peer.sendall(b'\n')
        expect(nats.payload(), 'hi')
    read_through(peer, b'PONG\r\n')
    for text in (b'HTTP/1.1', b'MSG \r\n', b'MSG a 1 -1\r\n', b'MSG a 1 1\r\nabc',
                 b'MSG a x 0\r\n\r\n', b'HMSG a 1 5 2\r\n', b'MSG a 1 99999999999\r\n',
                 b'PING'.ljust(128 * 1024 + 1)):
        peer = connect_to_mock(nats)
        nats.start('next', LONG)
        peer.sendall(text)
        expect(nats.finish('disconnected'), ['the server does not speak NATS'])
    expect(patient.finish('disconnected'), ['the server does not answer'])
    nats.close()


def test_commands_and_the_benchmark_take_local_urls():
    site = Site()
    peer = site.server.client().subscribe('a')
    for url in site.urls[2:]:
        run('pub', 'a', url, '-s', url)
        expect(peer.take().body, url)
        for mode in ('throughput', '--size', '100k', '--count', '30'), ('ticks', '--count', '500'):
            expect(json.loads(run('bench', *mode, '-s', url, '--json'))['server'], url)
    assert 'absolute path' in run('pub', 'a', 'b', '-s', 'shm://relative', code=USAGE)


def test_calls_that_never_wait_finish_a_flush_and_notice_a_killed_server():
    def repeat_until(wanted, otherwise, *call):
        def is_wanted():
            nats(*call, gives=f'{wanted} {otherwise}')
            return nats.status == wanted

        wait_for(f'{call[0]} to give {wanted}', is_wanted)

    site = Site()
    libraries = site.libraries()
    for nats in libraries:
        repeat_until('ok', 'timeout', 'flush', 0)
    site.server.kill()
    for nats in libraries:
        repeat_until('disconnected', 'ok', 'publish', 'out', '')


if __name__ == '__main__':
    main(globals())
