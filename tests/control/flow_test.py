#!/usr/bin/env python3
"""Rate limits and slow-consumer policies of the real server: on kernel sockets and on TAP, in clear
and with TLS, WebSocket and both. No test depends on how fast the machine is."""

import contextlib
import json
import re
import socket
import sys
import time

from tests import harness as server
from tests.tls import lab
from tests.websocket import peer

KINDS = ('clear', 'tls', 'websocket')
RATE = 2000
BURST_SECONDS = 0.11  # saved rate, and the run that may exceed it
SUBJECTS = 500
MESSAGE = re.compile(rb'MSG (\S+) 1 (\d+)\r\n(\d+)(\.*)\r\n')


def configuration(port, is_secure, crawling='rate_limit {bytes_per_sec: 1}'):
    listener = lab.block() if is_secure else 'no_tls: true'
    return f"""
{lab.block()}
allow_non_tls: true
websocket {{
  port: {port}
  {listener}
}}
write_deadline: "60s"
accounts {{
  APP {{
    slow_consumer {{policy: drop_oldest, max_pending: 1MB}}
    users: [
      {{user: free, password: p}}
      {{user: limited, password: p, rate_limit {{msgs_per_sec: {RATE}}}}}
      {{user: crawling, password: p
        {crawling}}}
      {{user: drop_oldest, password: p}}
      {{user: drop_newest, password: p, slow_consumer {{policy: drop_newest, max_pending: 1MB}}}}
      {{user: keep_last, password: p, slow_consumer: keep_last}}
    ]
  }}
  SYS {{users: [{{user: sys, password: p}}]}}
}}
system_account: SYS
"""


@contextlib.contextmanager
def serving(tap):
    """WebSocket has TLS on TAP, and none on kernel sockets."""
    if tap and not server.is_privileged():
        raise server.Skipped('important: a TAP device needs root')
    port = server.free_port()
    with lab.Server(lab.ours(), configuration(port, tap), '--workers', '2', tap=tap) as one:
        one.address, one.is_secure, one.is_ours = (one.host, port), tap, True
        yield one


class Session:
    """A client of any kind."""

    def __init__(self, node, kind, user):
        login = {'user': user, 'pass': 'p'}
        self.is_websocket = kind == 'websocket'
        if self.is_websocket:
            self.link = peer.logged_in(node, **login)
        else:
            self.link = lab.Client(node).greeted()
            if kind == 'tls':
                self.link.secured()
            self.link.logged_in(**login)
        self.link.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * 1024)
        self.node = node

    def send(self, data):
        if self.is_websocket:
            self.link.send(data)
        else:
            self.link.socket.sendall(data)

    def command(self, data=b''):
        """Returns what has arrived in front of the PONG."""
        self.send(data + b'PING\r\n')
        return self.until_pong()

    def until_pong(self):
        return self.link.read_through(b'PONG\r\n').removesuffix(b'PONG\r\n')

    def shown(self):
        return self.node.row(self.link)['wirebird']


def publications(count, size, subjects=1):
    return b''.join(b'PUB s.%d %d\r\n%s\r\n' % (n % subjects, size, (b'%d' % n).ljust(size, b'.'))
                    for n in range(count))


def numbers_in(data):
    """The numbers of the messages, which must be whole, with nothing between them."""
    found = list(MESSAGE.finditer(data))
    assert sum(len(each[0]) for each in found) == len(data)
    assert all(int(each[2]) == len(each[3]) + len(each[4]) for each in found)
    return [int(each[3]) for each in found]


def check_rate_limit(node):
    reader = Session(node, 'clear', 'free')
    reader.command(b'SUB s.* 1\r\n')
    for kind in KINDS:
        # Before the logins, because a worker may have read its clock long before its sockets.
        start = time.monotonic()
        writers = [Session(node, kind, 'limited') for _ in range(3)]
        for each in writers:
            each.send(publications(300, 16) + b'PING\r\n')
        for each in writers:
            each.until_pong()
        # Each writer may be one run of 10 ms ahead.
        assert time.monotonic() - start > 900 / RATE - BURST_SECONDS - 0.03, kind
        assert sorted(numbers_in(reader.command())) == sorted(3 * list(range(300))), kind
        assert writers[0].shown()['rate_limit'] == {'msgs_per_sec': RATE}
    reader.command(b'UNSUB 1\r\n')


def check_reload(node):
    reader = Session(node, 'clear', 'free')
    reader.command(b'SUB s.* 1\r\n')
    writers = [Session(node, kind, 'crawling') for kind in KINDS]
    for each in writers:
        each.send(publications(20, 1000) + b'PING\r\n')
        server.wait_for('the throttle', lambda each=each: each.shown()['throttled'])
    first = numbers_in(reader.command())
    assert first == [0], first
    assert node.count('broker_rate_limit_pauses') >= len(KINDS)
    assert node.reload(configuration(node.address[1], node.is_secure, ''))
    for each in writers:
        each.until_pong()
        assert 'rate_limit' not in each.shown()
    assert sorted(first + numbers_in(reader.command())) == sorted(len(KINDS) * list(range(20)))
    reader.command(b'UNSUB 1\r\n')


def check_survivors(policy, numbers, count):
    assert len(numbers) < count
    if policy == 'keep_last':
        last = {number % SUBJECTS: number for number in numbers}
        assert sorted(last.values()) == list(range(count - SUBJECTS, count))
    else:
        assert numbers == sorted(set(numbers))
        # A late window update of TCP lets drop_newest accept a few more, even the very last one.
        has_the_end = numbers[-200:] == list(range(count - 200, count))
        assert has_the_end == (policy == 'drop_oldest'), (policy, numbers[-200:])


def check_policies(node):
    count, size = 3000, 2000
    observer = Session(node, 'clear', 'sys')
    observer.command(b'SUB $SYS.ACCOUNT.APP.SLOW_CONSUMER.DROPPED 1\r\n')
    readers = [(policy, Session(node, kind, policy)) for kind in KINDS
               for policy in ('drop_newest', 'drop_oldest', 'keep_last')]
    for _, each in readers:
        each.command(b'SUB s.* 1\r\n')
    Session(node, 'clear', 'free').command(publications(count, size, SUBJECTS))
    dropped = {}
    for policy, each in readers:
        numbers = numbers_in(each.command())
        check_survivors(policy, numbers, count)
        lost = dropped[each.link.info['client_id']] = count - len(numbers)
        shown = each.shown()
        assert (shown['slow_consumer_policy'], shown['dropped_msgs'], shown['dropped_bytes']) == (
            policy, lost, lost * size), shown
    node.counts('broker_policy_dropped_msgs', sum(dropped.values()))
    node.logs('dropping messages by the policy keep_last')
    announced = dict.fromkeys(dropped, 0)
    while announced != dropped:
        observer.link.read_through(b'\r\n')
        advisory = json.loads(observer.link.read_through(b'\r\n'))
        announced[advisory['client']['id']] += advisory['dropped_msgs']
        assert announced[advisory['client']['id']] == advisory['total_dropped_msgs']


def check_all(tap):
    with serving(tap) as node:
        check_rate_limit(node)
        check_reload(node)
        check_policies(node)


def test_on_kernel_sockets():
    check_all(tap=False)


def test_on_tap():
    check_all(tap=True)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
