#!/usr/bin/env python3
"""How a client finds its first server and its best transport, how it ends, and what a fork does."""

import signal

from tests.client.driving import LONG, Library
from tests.client.library_test import Site, listener_of
from tests.client.mocks import Mock
from tests.client.traffic import client_names
from tests.harness import (WIREBIRD, Server, cluster, expect, folder, free_port, main, on_both,
                           wait_for)

GRACE = 'lame_duck_grace_period: "100s"\n'


def test_the_info_describes_each_transport():
    site = Site(config='server_name: one\nmax_payload: 100000\n' + GRACE)
    expect(Library().info()[:5], ('closed', 'none', '', '', 0))
    libraries = site.libraries()
    for nats, url, transport in zip(libraries, site.urls, ('tcp', 'tcp', 'unix', 'shm')):
        address = url.split('//')[1] if transport == 'tcp' else url
        expect(nats.info(), ('ok', transport, address, 'one', 100000, 0, 0, 'tls' in url[:3], 0))
    site.server.signal(signal.SIGSTOP)
    libraries[-1]('fill', gives='full')
    assert libraries[-1].info().backlog >= 8 << 20
    site.server.signal(signal.SIGCONT)
    site.server.signal(signal.SIGUSR2)
    for nats in libraries:
        wait_for('the notice',
                 lambda: nats('next', 5, gives='timeout') and nats.info().is_lame_duck)
    site.server.kill()
    for nats in libraries:
        nats('next', LONG, gives='disconnected')
        expect(nats.info()[:2], ('disconnected', 'none'))


@on_both
def test_the_first_connect_can_wait_in_the_background(binary):
    port, login = free_port(), 'authorization { timeout: 60, token: right }'
    early, wrong = (Library(f'{token}@127.0.0.1:{port}', background_connect='true',
                            reconnect_pause_ms=20) for token in ('right', 'wrong'))
    early('subscribe', 'news')
    early('publish', 'news', gives='disconnected')
    early('next', 100, gives='timeout')
    expect(early.info().status, 'disconnected')
    early.start('wait', 'descriptor')
    server = Server(binary, config=login, port=port)
    early.finish('reconnected')
    server.client(auth_token='right').publish('news', 'first')
    expect(early.payload(), 'first')
    assert 'Authorization' in wrong('wait', 'descriptor', gives='login_refused')[0]
    expect(wrong.info().status, 'login_refused')
    wrong.start('wait', 'descriptor')
    assert server.reload_with('right', 'wrong')
    wrong.finish('reconnected')

    nats = Library()
    nats('connect', f'a@127.0.0.1:{port},nats://127.0.0.1:1', gives='failed')
    expect(nats.info().status, 'login_refused')
    nats('connect', '127.0.0.1:1', gives='failed')
    expect(nats.info().status, 'closed')
    nats = Library('127.0.0.1:1', background_connect='true', reconnect_ms=50)
    assert nats('wait', 'descriptor', gives='closed')[0].startswith('cannot connect')


def test_the_pause_between_attempts_is_an_option():
    rare, often = Mock(tls_required='invalid'), Mock(tls_required='invalid')
    for mock, pause in (rare, 10 * LONG), (often, 1):
        Library(mock.url, background_connect='true', reconnect_pause_ms=pause).start('next', LONG)
    wait_for('many attempts', lambda: len(often.peers) >= 200 and rare.peers)
    expect(len(rare.peers), 1)


def test_local_urls_come_first_at_the_start_and_after_each_restart():
    site = Site()
    tcp, _, _, shm = site.urls
    clients = [Library(urls, reconnect_pause_ms=pause, shuffle=shuffle)
               for urls in (f'{shm},{tcp}', f'{tcp},{shm}')
               for pause, shuffle in ((2, 'true'), (100, 'false'))]
    server = site.server
    for _ in range(2):
        expect([nats.info().transport for nats in clients], ['shm'] * 4)
        server.stop()
        for nats in clients:
            nats('next', LONG, gives='disconnected')
            nats.start('next', LONG)
        server = site.start()
        for nats in clients:
            nats.finish('reconnected')
    expect([nats.info().transport for nats in clients], ['shm'] * 4)


def test_a_client_returns_to_shared_memory_as_it_leaves_a_lame_duck():
    hidden, path = folder() / 'nats.sock', folder() / 'nats.sock'
    remote, _, local = cluster([WIREBIRD] * 3, lambda index: GRACE + (
        listener_of(hidden) if index == 2 else ''))
    nats = Library(f'shm://{path},127.0.0.1:{remote.port}', connection_name='desk')
    nats.subscribe('jobs', 'workers')
    expect(nats.info().transport, 'tcp')
    path.symlink_to(hidden)
    remote.client()  # keeps the server running
    nats.start('next', LONG)
    remote.signal(signal.SIGUSR2)
    wait_for('the move', lambda: 'desk' in client_names(local) and
             'desk' not in client_names(remote))
    local.client().publish('jobs', 'job')
    expect(nats.finish()[1], 'job')
    expect(nats.info().transport, 'shm')


@on_both
def test_freeing_sends_what_was_accepted(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('*')
    for nats in site.libraries(linger_ms=LONG, send_buffer=2_000_000, receive_buffer=1):
        nats.subscribe('fill')
        site.server.signal(signal.SIGSTOP)
        count = int(nats('fill', gives='full')[0])
        nats.start('free')
        site.server.signal(signal.SIGCONT)
        for _ in range(count):
            peer.take('fill')
        nats.finish()
    for nats in site.libraries(linger_ms=LONG):
        nats('publish', 'last', '', '', '', 'more')
        nats('free')
        peer.take('last')
    libraries = site.libraries(linger_ms=50)
    site.server.signal(signal.SIGSTOP)
    for nats in libraries:
        nats('fill', gives='full')
        nats('free')
    site.server.signal(signal.SIGCONT)


@on_both
def test_only_the_owner_ends_a_connection(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('out')
    for nats in site.libraries(connection_name='owner', reconnect_ms=0):
        nats('publish', 'out', 'once', '', '', 'more')
        nats('fork', 'helper')
        nats('publish', 'out', 'later')
        nats('flush', LONG)
        expect([peer.take().body, peer.take().body], ['once', 'later'])
        nats('fork', 'sleeper')
        before = client_names(site.server).count('owner')
        nats('free')
        wait_for('its end', lambda: client_names(site.server).count('owner') == before - 1)


def test_a_daemon_keeps_a_socket_or_reconnects():
    site = Site()
    peer = site.server.client().subscribe('out')
    for role in 'daemon', 'heir':
        for url, nats in zip(site.urls, site.libraries(reconnect_pause_ms=10)):
            nats.subscribe('in')
            nats('fork', role)
            if role == 'heir' or url.startswith('shm'):
                nats('publish', 'lost', gives='disconnected')
                nats('wait', 'descriptor', gives='disconnected')
                nats('wait', 'descriptor', gives='reconnected')
            peer.publish('in', url)
            expect(nats.payload(), url)
            nats('publish', 'out', url, '', '', 'more')
            nats.close()
            expect(peer.take().body, url)


def test_a_daemon_whose_parent_has_ended_waits_for_the_confirmation():
    mock = Mock()
    nats = Library(mock.url, linger_ms=LONG)
    nats('fork', 'orphan')
    nats.child.wait()
    nats('publish', 'last')
    nats('free')
    expect(mock.lines[-3:], ['PUB last 0', '', 'PING'])
    nats.child.stdin.close()
    nats.child.stdout.read()


if __name__ == '__main__':
    main(globals())
