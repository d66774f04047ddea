"""The last input of clients, through every transport and filter of the real server.

tests/worker/last_input_test.cc has the other reasons to pause, and the time limits."""

import itertools
import json
import signal
import socket

from tests.ends.ways import (close, expect_numbers, frozen, numbered, reset,
                             wait_for_acknowledgement)
from tests.harness import (WIREBIRD, Client, Connection, Server, Skipped, certificates, cleanup,
                           connect, expect, folder, free_port, is_privileged, local, main, wait_for)
from tests.tls import lab
from tests.websocket import peer

COUNT = 50
HASHED = '$2b$06$q0KOg35euj4a0NcDxkiXZOZLQYpd687DxTMVit72EQpOOkG6z19Zi'  # of "login"
CRAWLING = 'rate_limit { bytes_per_sec: 1 }'
USERS = f'''write_deadline: "10m", max_pending: 8MB
    accounts {{ SYS {{}}, A {{ users: [
      {{ user: free, password: free }}
      {{ user: login, password: "{HASHED}", permissions {{ publish: "result.>" }} }}
      {{ user: rate, password: rate
        {CRAWLING}
      }}
    ] }} }}
    system_account: SYS, authorization {{ timeout: 60 }}\n'''
PROXY_HEADER = 'PROXY TCP4 192.0.2.7 192.0.2.1 5000 4222\r\n'


def login(user):
    return 'CONNECT ' + json.dumps({'verbose': False, 'user': user, 'pass': user}) + '\r\n'


def serving(tap=False):
    """WebSocket has TLS on TAP, and none on kernel sockets."""
    if tap and not is_privileged():
        raise Skipped('important: a TAP device needs root')
    port, path = free_port(), folder() / 'socket'
    tls = certificates.block()
    server = lab.Server(WIREBIRD, f'''{USERS}{tls}
        allow_non_tls: true, unix_socket {{ path: "{path}" }}
        websocket {{ port: {port}, compression: true, handshake_timeout: "60s"
          {tls if tap else "no_tls: true"}
        }}''', '--workers', '2', tap=tap)
    server.address, server.is_secure, server.path = (server.host, port), tap, path
    return server


def send_over(server, kind, text):
    """Returns the socket."""
    if kind in ('websocket', 'deflate'):
        made = peer.Peer(server, peer.DEFLATE if kind == 'deflate' else None)
        made.input.close()
        if kind == 'deflate':
            made.send(peer.deflated(text.encode()), peer.FINAL | peer.BINARY | peer.COMPRESSED)
        else:
            made.send(text.encode())
        return made.socket
    local_kinds = {'unix': local.unix, 'rings': local.Rings}
    made = Connection(local_kinds[kind](server.path) if kind in local_kinds else server).greeted()
    if kind.startswith('TLS'):
        made.secured(certificates.context(version=kind))
    made.send(text)
    return made.socket


def check_table(server, kinds):
    collector = connect(server, 'free').subscribe('>')
    subjects = []
    for kind, pause, end in itertools.product(kinds, ('login', 'rate'), (close, reset)):
        subjects.append(f'result.{kind}.{pause}.{end.__name__}')
        # The PONG provokes a reset after a close. The padding spans several blocks of a decoder.
        padding = 'PUB denied 40000\r\n' + 'x' * 40000 + '\r\n'
        end(send_over(server, kind, login(pause) + 'PING\r\n' + padding +
                      numbered('PUB ' + subjects[-1], range(COUNT))))
    for subject in subjects:
        if '.login.' in subject:
            expect_numbers(collector, subject, COUNT)
    # Permissions and rate limits apply: nothing else has passed but the limited user's padding.
    assert not [each for each in collector.flush().messages if each.subject != 'denied']
    assert server.reload_with(CRAWLING, '')
    for subject in subjects:
        if '.rate.' in subject:
            expect_numbers(collector, subject, COUNT)
    expect(len(collector.flush().messages), len(subjects) // 2)
    wait_for('the closes', lambda: server.json_of('/varz')['connections'] == 1)
    expect(server.count('broker_input_discarded_bytes'), 0)


NETWORK_KINDS = ['clear', 'TLSv1_2', 'TLSv1_3', 'websocket', 'deflate']


def test_kernel_sockets_and_shared_memory():
    with serving() as server:
        check_table(server, NETWORK_KINDS + ['unix', 'rings'])


def test_the_own_stack():
    with serving(tap=True) as server:
        check_table(server, NETWORK_KINDS)


def test_a_reset_before_the_accept_keeps_the_address_of_a_trusted_proxy():
    config = USERS + 'proxy_protocol: true, proxy_protocol_trusted: ["127.0.0.1"]'
    with Server(config=config, workers=3) as server:
        behind_proxy = Connection(server)
        behind_proxy.send(PROXY_HEADER)
        collector = connect(behind_proxy.socket, 'free').subscribe('>')
        with frozen(server):
            for number in range(9):
                job = Connection(server)
                job.send(PROXY_HEADER + login('login') + numbered(f'PUB result.{number}', range(3)))
                reset(job.socket)
        for number in range(9):
            expect_numbers(collector, f'result.{number}', 3)


def test_a_reset_during_the_last_step_of_a_handshake_that_comes_first():
    with Server(config=USERS + certificates.block('handshake_first: true')) as server:
        collector = connect(Connection(server).secured().socket, 'free').subscribe('>')
        for number in range(20):
            job = Connection(server).secured()
            job.send(login('login') + numbered(f'PUB result.{number}', range(3)))
            reset(job.socket)
            expect_numbers(collector, f'result.{number}', 3)


def crawling_job(server, collector):
    job = connect(server, 'rate').subscribe('>')
    job.publish('first', 'x' * 10000)
    collector.take('first')
    job.send(numbered('PUB result', range(COUNT)))
    reset(job.socket)
    wait_for('the reset', lambda: server.row(job)['subscriptions'] == 0)


def test_a_reload_that_removes_the_user_discards_the_rest():
    with serving() as server:
        collector = connect(server, 'free').subscribe('>')
        crawling_job(server, collector)
        assert server.reload_with('user: rate', 'user: another')
        server.counts('broker_input_discarded_bytes', len(numbered('PUB result', range(COUNT))))
        expect(collector.flush().messages, [])


def test_a_reload_that_changes_permissions_applies_to_the_rest():
    with serving() as server:
        collector = connect(server, 'free').subscribe('>')
        crawling_job(server, collector)
        assert server.reload_with(CRAWLING, 'permissions { publish: other }')
        server.counts('broker_publishes_refused', COUNT)
        expect(collector.flush().messages, [])


def test_a_reset_client_can_reconnect_at_the_connection_limits():
    config = 'max_connections: 2\n' + USERS.replace('A {', 'A { limits { max_connections: 2 },')
    with lab.Server(WIREBIRD, config) as server:
        crawling_job(server, connect(server, 'free').subscribe('>'))
        connect(server, 'free')
        expect(Client(server, 'free').outcome, 'maximum connections exceeded')
        assert server.reload_with(CRAWLING, '')


def throttled_job(server):
    """Returns a client that waits for a stopped subscriber, with its results unread."""
    stopped = connect(server, 'free').subscribe('filler')
    job = connect(server, 'free')

    def is_throttled():
        job.publish('filler', 'x' * 30000)
        job.patience = 1
        try:
            job.flush()
        except TimeoutError:
            return sum(server.samples('broker_publishers_throttled_total')) > 0
        return False
    wait_for('the wait for the subscriber', is_throttled, 120)
    job.send(numbered('PUB result', range(COUNT)))
    wait_for_acknowledgement(job.socket)
    return job, stopped


def test_a_shutdown_processes_the_input_of_waiting_clients():
    for tap, end in (False, close), (False, wait_for_acknowledgement), (True, reset):
        server = serving(tap)
        collector = connect(server, 'free').subscribe('result')
        end(throttled_job(server)[0].socket)
        expect(server.stop(), 0)
        expect_numbers(collector, 'result', COUNT)


def test_lame_duck_mode_processes_the_input_of_a_client_before_its_close():
    server = Server(config=USERS + 'lame_duck_grace_period: "10ms"', workers=1)
    collector = connect(server, 'free').subscribe('result')
    job, _ = throttled_job(server)  # the newest client is closed first
    server.signal(signal.SIGUSR2)
    expect_numbers(collector, 'result', COUNT)
    job.patience = collector.patience
    expect(job.ending(), '')


def test_a_shutdown_processes_the_input_of_clients_that_were_not_accepted_yet():
    server = Server(config=USERS, workers=2)
    collector = connect(server, 'free').subscribe('>')
    with frozen(server):
        for number in range(40):
            job = Connection(server)
            job.send(login('login') + numbered(f'PUB result.{number}', range(3)))
            close(job.socket)
        server.signal(signal.SIGINT)
    for number in range(40):
        expect_numbers(collector, f'result.{number}', 3)
    expect(server.wait_for_end(), 0)


def test_a_slow_http_client_gets_the_whole_answer():
    with Server() as server:
        subscriber = server.client()
        readers = []
        # The answers end in the kernel's buffer, in the relay, or in the socket from control.
        for step in range(8):
            subscriber.send(''.join(f'SUB {step}.{each}.{"x" * 1000} {step}.{each}\r\n'
                                    for each in range(100)))
            subscriber.flush()
            target = '/connz?subs=1'
            wait_for('the list', lambda: f'"{step}.99.x' in server.text_of(target))
            end = cleanup.enter_context(socket.socket())
            end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
            end.connect((server.host, server.http_port))
            readers.append(Connection(end))
            readers[-1].send(f'GET {target} HTTP/1.0\r\n\r\n')
            readers[-1].read_through(b'\r\n\r\n')
        # The first PING of a client shows that the 2 s of a closed socket have passed.
        clock = server.client()
        clock.wait(lambda: clock.pings)
        for step, reader in enumerate(readers):
            reader.send('\r\n')  # some clients end a request with an additional line end
            listed = json.loads(reader.rest())['connections'][0]['subscriptions_list']
            expect(len(listed), 100 * (step + 1))


if __name__ == '__main__':
    main(globals())
