"""A nats-server whose route is refused redials slowly, and other routes still come about."""

import datetime
import re

from tests.harness import (WIREBIRD, Connection, certificates, expect, free_port, newest, retry,
                           settle, wait_for)
from tests.harness.nodes import Node, main

HASH = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW'  # of U*U
# nats-server makes two attempts a second against its own kind, and a thousand in its fastest loop.
ATTEMPTS_A_SECOND_MAX = 25


def login(password, timeout=60):
    return f'authorization {{ user: r, password: "{password}", timeout: {timeout} }}\n'


def expect_slow_attempts(dialler):
    """A busy machine only lowers the rate."""
    def rate():
        stamps = re.findall(r'(\S+ \S+) \[INF\] .*Route connection created', dialler.read_log())
        times = [datetime.datetime.strptime(each, '%Y/%m/%d %H:%M:%S.%f')
                 for each in stamps[:1] + stamps[-1:]]
        seconds = (times[-1] - times[0]).total_seconds() if times else 0
        return seconds >= 3 and len(stamps) / seconds
    found = wait_for('three seconds of attempts', rate)
    assert found < ATTEMPTS_A_SECOND_MAX, (found, dialler.file.read_text())


def test_each_kind_of_refusal_is_repeated_slowly():
    plain = Node(WIREBIRD, 'plain', in_cluster=login('new'), workers=4)
    hashed = Node(WIREBIRD, 'hashed', in_cluster=login(HASH) + 'compression: s2_auto', workers=1)
    secure = Node(WIREBIRD, 'secure', in_cluster=login('new') + certificates.block(), workers=1)
    reloaded = Node(WIREBIRD, 'reloaded', in_cluster=login('old'), workers=1)
    diallers = [
        Node(newest(), name, routes=[ours.route_port], login=said, in_cluster=more)
        for name, ours, said, more in (
            ('old_password', plain, 'r:old@', ''), ('no_login', plain, '', 'compression: off'),
            ('plain', plain, 'r:new@', ''),  # the name is taken
            ('of_hash', hashed, 'r:old@', ''), ('of_tls', secure, 'r:old@', certificates.block()),
            ('of_reload', reloaded, 'r:old@', login('old')))]
    reloaded.wait_for_route()
    assert reloaded.reload_with('"old"', '"new"')
    for each in diallers:
        expect_slow_attempts(each)
    expect([each.routes() for each in (plain, hashed, secure)], 3 * [[]])


def test_routes_with_the_right_password_form_beside_a_refused_one():
    port, connections = free_port(), 'connections_per_peer: 2, compression: s2_fast'
    ours = Node(WIREBIRD, 'ours', in_cluster=login('new') + connections, login='r:old@')
    stale = Node(newest(), 'stale', routes=[ours.route_port], login='r:old@',
                 in_cluster=login('old'), route_port=port)
    ours.wait_for_line('Authentication Failure')
    joined = [Node(binary, name, routes=[ours.route_port], login='r:new@',
                   in_cluster=login('new') + more)
              for binary, name, more in ((newest(), 'stock', ''), (WIREBIRD, 'twin', connections))]
    wait_for('the routes and the data connection', lambda: {
        each['remote_name']: len(each['wirebird']['connections']) for each in ours.routes()
        if each['remote_name'] == 'twin'} == {'twin': 2} and len(ours.routes()) == 2)
    # The refused server must not take its attempts for a route, or it would refuse this one.
    assert ours.reload_with('routes: []', f'routes: ["nats://r:old@127.0.0.1:{port}"]')
    for other in stale, *joined:
        clients = [ours.client(), other.client()]
        settle(clients, clients)


def test_after_a_failed_login_only_a_wrong_login_gets_no_info():
    ours = Node(WIREBIRD, 'ours', in_cluster=login('new', timeout=2))

    def first_line(password):
        peer = Connection(ours.route_port)
        peer.send(f'CONNECT {{"user":"r","pass":"{password}","name":"x","cluster":"c"}}\r\n')
        return peer.line()
    assert first_line('old').startswith('INFO ')
    ours.wait_for_line('Authentication Failure')
    # A CONNECT that a busy machine delays gets the INFO of a silent peer.
    retry('a refusal without INFO', lambda: first_line('old').startswith('-ERR '), 5)
    assert first_line('new').startswith('INFO ')
    silent = Connection(ours.route_port).greeted()
    assert silent.rest().endswith(b"-ERR 'Authentication Timeout'\r\n"), silent.received


if __name__ == '__main__':
    main(globals())
