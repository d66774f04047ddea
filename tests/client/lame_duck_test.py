#!/usr/bin/env python3
"""How a client leaves a server in lame duck mode. The grace period outlasts each test."""

import contextlib
import json
import queue
import select
import signal
import socket
import threading
import time

from tests.client.driving import LONG, Library
from tests.client.mocks import Mock, shut
from tests.client.traffic import Traffic, client_names
from tests.control.commands.invoking import finish, start
from tests.harness import (WIREBIRD, Server, cleanup, cluster, expect, folder, free_port, main,
                           newest, on_both, retry, wait_for)
from tests.harness.nodes import SYSTEM, operator_of

GRACE = 'lame_duck_grace_period: "100s"\n'
STAYING = 'watcher', 'publisher2', 'requester2'


def drain_first(servers, logins=None):
    first, *others = servers
    traffic = Traffic(lambda name: '{}@127.0.0.1:{}'.format(
        (logins or {}).get(name, ''), (others[-1] if name in STAYING else first).port))
    traffic.start(servers)
    first.signal(signal.SIGUSR2)
    traffic.await_departure(first)
    traffic.stop(others)
    traffic.check_lossless(set(Traffic.NAMES) - set(STAYING))
    for nats in traffic.clients.values():
        nats.close()


class SlowLine(Mock):
    """Relays connections to a port, and delays all bytes."""

    def __init__(self, target):
        self.target = target
        super().__init__()

    def serve(self, peer):
        other = cleanup.enter_context(socket.create_connection(('127.0.0.1', self.target)))
        threading.Thread(target=self.relay, args=[other, peer], daemon=True).start()
        self.relay(peer, other)

    def relay(self, source, sink):
        def deliver():
            with contextlib.suppress(OSError):
                for data, due in iter(line.get, None):
                    select.select([], [], [], max(0, due - time.monotonic()))
                    sink.sendall(data)

        line = queue.SimpleQueue()
        threading.Thread(target=deliver, daemon=True).start()
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                line.put((data, time.monotonic() + 0.15))
        line.put(None)


def slow_pair(first_binary, second_binary, config=''):
    def node(binary, port, more=''):
        return Server(binary, config=GRACE + config + f'''cluster {{
            name: c, listen: "127.0.0.1:{port}", pool_size: -1, {more} }}''')

    first = node(first_binary, port := free_port())
    second = node(second_binary, free_port(), f'routes: ["nats://{SlowLine(port).url}"]')
    wait_for('the route', lambda: first.routes() and second.routes())
    return first, second


def expect_each_once(bystander):
    numbers = [int(each.body) for each in bystander.flush().messages]
    assert numbers and numbers == list(range(len(numbers)))


def test_nothing_is_lost_across_a_slow_route():
    """The bystander's interest forbids passing a late message back, except with FLOW."""
    for pair in (WIREBIRD, newest()), (WIREBIRD, WIREBIRD), (newest(), WIREBIRD):
        first, second = slow_pair(*pair)
        bystander = second.client().subscribe('jobs.2')
        drain_first([first, second])
        if first.is_ours:
            expect_each_once(bystander)
        cleanup.close()


def test_a_queue_member_that_is_asked_to_move_loses_nothing():
    servers = first, second = slow_pair(WIREBIRD, newest(), f'''no_auth_user: a
        accounts {{ {SYSTEM}, A {{ users: [{{user: a, password: a}}] }} }}, system_account: SYS
        ''')
    operator, bystander = operator_of(first), second.client().subscribe('jobs.2')
    traffic = Traffic(lambda name: f'127.0.0.1:{(first if name == "worker" else second).port}')
    traffic.start(servers)
    cid, = (each['cid'] for each in first.json_of('/connz')['connections']
            if each.get('name') == 'worker')
    operator.ask(f'SERVER.{first.id}.LDM', cid=cid)
    traffic.await_departure(first)
    traffic.stop(servers)
    traffic.check_lossless(['worker'])
    expect_each_once(bystander)


@on_both
def test_clients_with_narrow_permissions_move(binary):
    drain_first(cluster([binary] * 2, GRACE + '''no_auth_user: any
        authorization { timeout: 60, users: [{user: any, password: any},
            {user: service, password: a, permissions: {subscribe: echo, allow_responses: true}}]}
        '''), {'responder': 'service:a'})


def test_a_pending_request_a_pure_publisher_and_a_command_move():
    first, second = cluster([newest(), WIREBIRD], GRACE + 'max_subscriptions: 1')
    url, peer = f'127.0.0.1:{first.port}', second.client().subscribe('slow')
    command = start('sub', 'news', '--count', 1, '-s', url)
    wait_for('the subscriptions', lambda: all(
        subject in first.text_of('/connz?subs=1') + first.text_of('/routez?subs=1')
        for subject in ('"news"', '"slow"')))
    requester, publisher = (Library(url, connection_name='library') for _ in range(2))
    requester.start('request', 'slow', '', 2 * LONG)
    request, idle = peer.take(), first.client(name='idle')
    first.signal(signal.SIGUSR2)
    idle.wait(lambda: idle.info.get('ldm'))
    publisher('flush', LONG)
    wait_for('a login by publishing alone', lambda: (
        not publisher('publish', 'a') and client_names(second).count('library') == 2))
    wait_for('the moves', lambda: not publisher('flush', LONG) and client_names(first) == ['idle'])
    peer.publish(request.reply, 'answer')
    expect(requester.finish()[1], 'answer')
    requester('flush', LONG)
    assert 'lame duck mode; reconnecting' in command.stderr.readline()
    assert f'reconnected to 127.0.0.1:{second.port}' in command.stderr.readline()
    peer.publish('news', 'text')
    expect(finish(command)[0], 'news text\n')


def test_some_clients_stay():
    path = folder() / 'nats.sock'
    server, port = Server(config=GRACE + f'unix_socket {{ path: "{path}" }}'), free_port()
    refusing = Server(config='authorization { token: other }')
    url, peer = f'127.0.0.1:{server.port}', server.client()
    clients = [Library(url), Library(f'{url},127.0.0.1:{refusing.port}'),
               Library(f'{url},127.0.0.1:{port}', reconnect_ms=0),
               *(Library(f'{scheme}://{path},127.0.0.1:{port}') for scheme in ('shm', 'unix'))]
    other = Mock(port=port)
    for nats in clients:
        nats.subscribe('a')
        nats.start('next', LONG)
    server.signal(signal.SIGUSR2)
    wait_for('three refused logins', lambda: refusing.json_of('/varz')['total_connections'] >= 3)
    peer.publish('a', 'still here')
    expect([nats.finish()[1] for nats in clients], ['still here'] * 5)
    expect(other.peers, [])


def test_one_flush_after_a_pause_completes_the_move():
    def moves():
        """A machine that pauses can use up the time that the flush spends on the move."""
        new = Mock()
        old = Mock(ldm=True, connect_urls=[new.url])
        nats = Library(old.url)
        select.select([], [], [], 0.3)  # the pause of the program
        nats('flush', LONG)
        nats('publish', 'a')
        nats('flush', LONG)
        return 'PUB a 0' in new.lines

    retry('a move within a flush', moves)


def halfway(pings):
    """A client whose old server has stopped answering at that PING of the move, and both mocks."""
    old, new = Mock(), Mock()
    nats = Library(old.url, send_buffer=100)
    nats('subscribe', 'jobs', 'workers')
    nats.subscribe('news')
    old.lines.clear()
    old.unanswered = []
    old.on_ping = lambda peer: (Mock.on_ping(old, peer) if old.lines.count('PING') < pings
                                else old.unanswered.append(peer))
    shut(old.listener)
    old.send(f'INFO {json.dumps({"ldm": True, "connect_urls": [new.url]})}\r\n')
    wait_for('the step', lambda: nats('next', 5, gives='timeout') and old.unanswered)
    new.send('MSG jobs 1 3\r\njob\r\n')
    nats('publish', 'out', 'x' * 100)
    return nats, old, new


def resume(mock):
    del mock.on_ping
    mock.send('PONG\r\n' * len(mock.unanswered))


def test_either_server_fails_or_the_program_drains_at_each_step():
    for pings in 1, 2, 3:
        is_holding = pings == 3
        nats, old, new = halfway(pings)
        nats('publish', 'more', gives='full' if is_holding else 'ok')
        old.kill()
        nats('next', LONG, gives='disconnected')
        nats('next', LONG, gives='reconnected')
        expect(nats.payload(), 'job')
        expect([new.lines.count(each) for each in ('SUB news 2', 'PUB out 100')], [1, is_holding])
        nats.close()

        nats, old, new = halfway(pings)
        new.kill()
        nats('next', LONG, gives='disconnected')
        wait_for('the PING', lambda: len(old.unanswered) == 2)
        resume(old)
        nats('next', LONG, gives='reconnected')
        expect(nats.payload(), 'job')
        expect([old.lines.count(each) for each in ('SUB news 2', 'PUB out 100')], [pings > 1, 1])
        nats.close()

        nats, old, new = halfway(pings)
        nats('drain')
        resume(old)
        expect(nats('wait', 'descriptor')[1], 'job')
        assert 'drained' in nats('wait', 'descriptor', gives='closed')[0]
        expect((old.lines + new.lines).count('PUB out 100'), 1)
        nats.close()


if __name__ == '__main__':
    main(globals())
