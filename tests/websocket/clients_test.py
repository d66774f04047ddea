#!/usr/bin/env python3
"""The official JavaScript client over WebSocket, in Node and in Chromium, on both transports: the
scenarios of the plain client's system tests. And the live page as a person uses it."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys

from tests import harness as server
from tests.tls import lab
from tests.websocket import peer
from tests.websocket.peer import serving

NODE = pathlib.Path(__file__).resolve().parents[1] / 'system' / 'node'
UNATTENDED = ('connect,connect_options,server_list,flush,slow_consumer,publish_subscribe,request,'
              'no_responders,headers,drain,wildcards,queue')
USERS = (NODE.parent / 'users.hh').read_text(encoding='utf-8').split('R"(')[1].split(')"')[0]
LEAVES_SOON = 'lame_duck_duration: "30s", lame_duck_grace_period: "300ms"'


class Judge:
    """websocket.mjs, which plays scenarios in Node or in a browser."""

    def __init__(self, where):
        server.programs.require_node(browser=where == 'chromium')
        self.child = subprocess.Popen(
            ['node', NODE / 'websocket.mjs', where], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, env=os.environ | {'NODE_EXTRA_CA_CERTS': lab.pair('ca')[0]})

    def play(self, scenario, url, until='done'):
        print(scenario, url, file=self.child.stdin, flush=True)
        self.expect(until)

    def expect(self, word):
        """The judge ends when a scenario fails or is overdue."""
        assert any(line.strip() == word for line in self.child.stdout), f'it never said {word}'

    def close(self):
        self.child.communicate(timeout=4 * server.PATIENCE)


def play_all(judge, block, tap):
    with serving(block, USERS, tap=tap) as one:
        judge.play('login', one.url)
    with serving(block, tap=tap) as one:
        for scenario in UNATTENDED.split(','):
            judge.play(scenario, one.url)
        judge.play('reconnect', one.url, until='ready')
        one.child.send_signal(signal.SIGSTOP)
        judge.expect('staleConnection')
        one.child.send_signal(signal.SIGCONT)
        judge.expect('done')
        judge.play('reconnect', one.url, until='ready')
    with serving(block, LEAVES_SOON, tap=tap, port=one.address[1]) as one:
        judge.expect('done')
        judge.play('lame_duck', one.url, until='ready')
        one.child.send_signal(signal.SIGUSR2)
        judge.expect('done')
        one.child.wait(server.PATIENCE)


def test_node():
    with contextlib.closing(Judge('node')) as judge:
        play_all(judge, 'compression: true', tap=False)
        play_all(judge, lab.block(), tap=True)


def test_chromium():
    with contextlib.closing(Judge('chromium')) as judge:
        play_all(judge, lab.block(), tap=False)
        play_all(judge, 'compression: true', tap=True)


def test_live_page_publishes_and_subscribes_with_the_permissions_of_its_user():
    with contextlib.closing(Judge('chromium')) as judge, serving('', USERS) as one:
        other = one.client(**{'user': 'clear', 'pass': 'word'})
        other.command('SUB > 1\r\n')
        judge.play('live_page', f'http://127.0.0.1:{one.http_port}/#/console', until='ready')
        got = other.read_through(b'</b>\r\n') + other.command('')
        assert got == 'MSG open.a 1 9\r\n<b>ü</b>\r\nPONG\r\n'.encode()
        other.command('UNSUB 1\r\nPUB open.b 100000\r\n' + 'x\n' * 50_000 + '\r\n')
        judge.expect('done')


def test_live_page_has_no_client_without_the_listener():
    one = server.Server(peer.WIREBIRD)
    page = one.get('/')
    assert 'console' not in page.body and 'ws:' not in page.headers['content-security-policy']


if __name__ == '__main__':
    sys.exit(peer.run_as_root(dict(globals())))
