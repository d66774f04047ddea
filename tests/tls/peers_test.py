#!/usr/bin/env python3
"""Slow, hasty, many and hostile clients of TLS, on kernel sockets and on our own TCP."""

import concurrent.futures
import contextlib
import random
import socket
import ssl
import sys

from tests import harness as server
from tests.harness import expect
from tests.tls import lab
from tests.tls.lab import Client, Server, block, terms


def on_both_transports(text='', *flags, pages='-m'):
    def make_test(scenario):
        def test():
            for tap in (False, True):
                with Server(lab.ours(), block() + text, *flags, tap=tap, pages=pages) as one:
                    scenario(one)
        return test
    return make_test


class Forger(Client):
    """Has done a handshake but for sending its end, and hands its records to the test."""

    def __init__(self, to):
        super().__init__(to)
        self.greeted()
        incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = terms().wrap_bio(incoming, self.outgoing, server_hostname='localhost')
        while self.tls.version() is None:
            try:
                self.tls.do_handshake()
            except ssl.SSLWantReadError:
                self.socket.sendall(self.outgoing.read())
                assert incoming.write(self.socket.recv(65536)), 'closed'

    def records(self, *texts):
        for text in texts:
            self.tls.write(text)
        return self.outgoing.read()

    def leave_after(self, last):
        self.socket.sendall(last)
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_WR)
        self.rest()


@on_both_transports()
def test_each_bad_end_is_counted_and_costs_others_nothing(one):
    watcher = one.client()
    watcher.command('SUB a 1\r\n')
    good, lost = b'PUB a 4\r\ngood\r\n', b'PUB a 4\r\nlost\r\n'
    for counter, reason, spoil in (
            ('closed_without_alert', 'Client Closed', lambda record: b''),
            ('truncated', 'Client Closed', lambda record: record[:-1]),
            ('bad_records', 'Read Error', lambda record: record[:-1] + bytes([record[-1] ^ 1]))):
        client = Forger(one)
        client.leave_after(client.records(good) + spoil(client.records(lost)))
        expect(watcher.read_through(b'good\r\n'), b'MSG a 1 4\r\ngood\r\n')
        expect(one.reason(client), reason)
        one.counts('tls_' + counter, 1)
    client = Forger(one)
    client.leave_after(b'')
    expect(one.reason(client), 'TLS Handshake Failure')
    one.counts('tls_abandoned', 1)
    client = Forger(one)
    client.leave_after(client.records() + lost)  # in clear
    one.counts('tls_bad_records', 2)
    client = Forger(one)
    client.leave_after(client.records(*(bytes([each]) for each in good * 200)))
    for _ in range(200):
        expect(watcher.read_through(b'good\r\n'), b'MSG a 1 4\r\ngood\r\n')
    expect(watcher.command(''), b'PONG\r\n')


@on_both_transports('', '--workers', '2', pages='-ms')
def test_a_crowd_gets_in_and_returns_by_its_tickets(one):
    offers = [terms(version='1.2'), terms(version='1.3')] * 50

    def enter(offer, before=None):
        session = before and before.socket.session
        return Client(one).greeted().secured(offer, session=session).logged_in()
    with concurrent.futures.ThreadPoolExecutor(len(offers)) as threads:
        first = list(threads.map(enter, offers))
        again = list(threads.map(enter, offers, first))
    assert all(client.socket.session_reused for client in again)
    one.counts('tls_resumed', len(offers))
    expect(len(one.page('/connz')['connections']), 2 * len(offers))
    assert one.reload(block())
    assert not enter(offers[0], again[0]).socket.session_reused
    one.unfinished = [Forger(one), Client(one), Client(one, one.http_port)]  # at the server's end


@on_both_transports('write_deadline: "60s"')
def test_a_backlog_arrives_intact(one):
    reader, writer = one.client(), one.client()
    reader.command('SUB a 1\r\n')
    texts = [random.Random(size).randbytes(size).hex()
             for size in (0, 8, 8185, 8192, 40_000, 500_000) * 12]
    writer.command(''.join(f'PUB a {len(text)}\r\n{text}\r\n' for text in texts))
    server.wait_for('a backlog', lambda: one.row(reader)['pending_bytes'] > 1_000_000)
    lines = (line for line in reader.socket.makefile(newline='') if line != 'PING\r\n')
    for text in texts:
        assert (next(lines), next(lines)) == (f'MSG a 1 {len(text)}\r\n', text + '\r\n')
    server.wait_for('no backlog', lambda: one.row(reader)['pending_bytes'] == 0)


LARGE = f'PUB a 60000\r\n{"x" * 59999}!\r\n'


@on_both_transports('max_pending: 2MB, write_deadline: "60s"')
def test_a_stopped_reader_is_cut_at_max_pending_for_one_that_keeps_up(one):
    stopped, reader, writer = one.client(), one.client(), one.client()
    for each in (stopped, reader):
        each.command('SUB a 1\r\n')
    for _ in range(250):
        writer.send(LARGE)
        reader.read_through(b'!')
    expect(one.reason(stopped), 'Slow Consumer (Pending Bytes)')


@on_both_transports('max_pending: 2MB, write_deadline: "2m"')
def test_a_publisher_waits_for_its_only_reader(one):
    reader, writer = one.client(), one.client()
    reader.command('SUB a 1\r\n')
    with concurrent.futures.ThreadPoolExecutor() as threads:
        threads.submit(writer.send, LARGE * 250)
        server.wait_for('back-pressure', lambda: one.count('broker_publishers_throttled'))
        for _ in range(250):
            reader.read_through(b'!')


@on_both_transports('write_deadline: "2s"')
def test_a_stopped_reader_is_cut_at_the_write_deadline(one):
    stopped, writer = one.client(), one.client()
    stopped.command('SUB a 1\r\n')
    writer.send(LARGE * 250)
    expect(one.reason(stopped), 'Slow Consumer (Write Deadline)')


def test_a_client_may_publish_with_its_handshake_and_close():
    with Server(lab.ours(), block(), pages=None) as one:
        watcher = one.client()
        watcher.command('SUB a 1\r\n')
        for count in (1, 900):
            client = Forger(one)
            client.socket.sendall(client.records(b'CONNECT {"verbose":false}\r\n',
                                                 *[b'PUB a 1\r\n!\r\n'] * count))
            client.close()
            for _ in range(count):
                watcher.read_through(b'!')


def test_proxy_header_comes_before_tls_and_a_full_server_says_so():
    with Server(lab.ours(), block() + 'proxy_protocol: true, max_connections: 1') as one:
        def behind_balancer():
            client = Client(one)
            client.send('PROXY TCP4 192.0.2.7 192.0.2.1 1000 4222\r\n')
            return client.greeted()
        client = behind_balancer().secured().logged_in()
        expect(one.row(client)['ip'], '192.0.2.7')
        expect(behind_balancer().rest(), b"-ERR 'maximum connections exceeded'\r\n")


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
