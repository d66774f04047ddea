#!/usr/bin/env python3
"""A server that does not join its cluster, or loses messages in it, says so or tries again."""

import json
import math
import os
import pathlib
import re
import select
import shutil
import socket
import subprocess
import sys
import threading

from tests import harness as server
from tests.harness.nodes import BINARY, NEWER, OLDEST, Node, cleanup, configuration, main


def refuse(node, text):
    peer = server.Connection(node.route_port).greeted()
    peer.send(text)
    peer.rest()


def line(verb, **members):
    return f'{verb} {json.dumps(members)}\r\n'


def test_other_cluster_name_is_logged_on_both_sides():
    for other in (BINARY, OLDEST, *NEWER):
        north = Node(BINARY, 'one', cluster='north')
        Node(other, 'two', routes=[north.route_port], cluster='south')
        north.wait_for_line(
            'from 127.0.0.1 is refused: cluster name "south" does not match "north"')
        south = Node(other, 'three', cluster='south')
        north = Node(BINARY, 'four', routes=[south.route_port], cluster='north')
        north.wait_for_line(f'to 127.0.0.1:{south.route_port} is refused: cluster name "south"')


def test_wrong_password_and_same_name_are_logged_on_both_sides():
    strict = Node(BINARY, 'strict', in_cluster='authorization { user: u, password: right }')
    wrong = Node(BINARY, 'wrong', routes=[strict.route_port], login='u:sesame@')
    strict.wait_for_line('Route from 127.0.0.1 failed: Authentication Failure')
    wrong.wait_for_line('Authorization Violation')
    assert 'sesame' not in strict.log + wrong.log
    first = Node(BINARY, 'twin')
    for node in (first, Node(BINARY, 'twin', routes=[first.route_port])):
        node.wait_for_line('another server has our name: "twin"')


def test_each_refusal_is_logged_once():
    node = Node(BINARY, 'one')
    connect = line('CONNECT', name='X', cluster='c')
    refusals = {
        'cluster name "a': line('CONNECT', name='X', cluster='a\nforged' + 'a' * 2000),
        'a client has connected': line('CONNECT', lang='go'),
        'a gateway has connected': line('CONNECT', gateway='G'),
        'asks for an account': line('CONNECT', account='A'),
        'has no id': line('INFO', cluster='c'),
        'INFO is malformed': line('INFO', port='text'),
        'Malformed CONNECT': 'CONNECT {\r\n',
        'a second CONNECT': connect * 2,
        'before the greeting': 'RS+ $G a\r\n'}
    for text in [*refusals.values()] * 3:
        refuse(node, text)
    refuse(node, line('CONNECT', name='X', cluster='last'))
    node.wait_for_line('"last"')
    assert {cause: node.log.count(cause) for cause in refusals} == dict.fromkeys(refusals, 1)
    assert '\nforged' not in node.log
    for number in range(100):
        refuse(node, line('CONNECT', name='X', cluster=f'other{number}'))
    node.wait_for_line('More routes were refused')
    assert node.log.count('is refused') <= 32


def test_connect_without_info_makes_a_route():
    for binary in (OLDEST, BINARY):
        node = Node(binary, 'one')
        peer = server.Connection(node.route_port).greeted()
        assert re.fullmatch(r'[\w-]{15}', peer.info['nonce']), peer.info
        peer.command(line('CONNECT', verbose=False, name='X', cluster='c') + 'RS+ $G a\r\n')
        client = node.client()
        client.command('SUB b 1\r\nPUB a 2\r\nhi\r\n')
        peer.read_through(b'RMSG $G a 2\r\nhi\r\n')
        peer.send('RMSG $G b 2\r\nho\r\n')
        client.read_through(b'MSG b 1 2\r\nho\r\n')


def test_connect_without_info_needs_the_login_and_the_cluster_name():
    node = Node(BINARY, 'one', in_cluster='authorization { user: u, password: p }')
    client = node.client()
    client.command('SUB b 1\r\n')
    for password, cluster in (('wrong', 'c'), ('p', 'other')):
        refuse(node, line('CONNECT', name='X', cluster=cluster, user='u', **{'pass': password})
               + 'RMSG $G b 2\r\nho\r\n')
    assert client.command('') == b'PONG\r\n'


def balance(listener, ports):
    """Relays one connection after the other, each to the next port."""
    for port in ports:
        with listener.accept()[0] as near, socket.create_connection(('127.0.0.1', port)) as far:
            try:
                while True:
                    source = select.select([near, far], [], [])[0][0]
                    piece = source.recv(65536)
                    if not piece:
                        break
                    (far if source is near else near).sendall(piece)
            except ConnectionError:
                pass


def test_balanced_address_that_leads_to_the_server_itself_is_dialled_again():
    other = Node(NEWER[-1], 'other')
    listener = cleanup.enter_context(socket.create_server(('127.0.0.1', server.free_port())))
    ours = Node(BINARY, 'ours', routes=[listener.getsockname()[1]])
    ports = [ours.route_port, ours.route_port, other.route_port]
    threading.Thread(target=balance, args=(listener, ports), daemon=True).start()
    ours.wait_for_route()
    assert ours.routes()[0]['remote_id'] == other.get('/varz').json['server_id']


def test_peer_with_gateways_is_a_warning():
    for binary in (OLDEST, *NEWER):
        ours = Node(BINARY, 'ours')
        gateway = f'gateway {{ name: c, listen: "127.0.0.1:{server.free_port()}" }}'
        peer = Node(binary, 'peer', gateway, [ours.route_port])
        ours.wait_for_line('server "peer" has gateways')
        health = ours.get('/healthz')
        assert (health.status, health.json['status']) == (200, 'ok')
        assert ['has gateways' in each for each in health.json['warnings']] == [True]
        peer.kill()
        server.wait_for('no warning', lambda ours=ours:
                        ours.get('/healthz').body == '{"status":"ok"}')


class Starting(server.Server):
    """A server in the cluster "north" that the test does not wait for."""

    def __init__(self, binary, *more):
        super().__init__(binary, '--cluster_name', 'north', '--cluster',
                         f'nats://127.0.0.1:{server.free_port()}', *more, wait=None)

    def wait_for_error(self):
        server.wait_for('the error', lambda: re.search(
            r'\[ERR\] Cannot join cluster "north" without wirebird-control', self.read_log()))
        assert self.get('/healthz').status == 503
        assert not self.is_ready()


def test_server_without_the_control_program_is_not_ready():
    folder = pathlib.Path(configuration('')).parent
    node = Starting(shutil.copy(BINARY, folder))
    node.wait_for_error()
    assert node.stop() == 0


# Asks for the state of the routes before it is ready, and then gives wirebird no cause to wake up.
SILENT_CONTROL = '''#!{python}
import socket, struct, sys
READY, FOLLOW_ROUTES, ROUTE_STATE_END = 2, 19, 31
link = socket.socket(fileno=3)
link.setblocking(True)
link.recv(65536)
for kind in (FOLLOW_ROUTES, READY):
    link.send(struct.pack('<HHI', kind, 0, 0))
while struct.unpack_from('<H', link.recv(65536))[0] != ROUTE_STATE_END:
    pass
print('control may dial', file=sys.stderr, flush=True)
link.recv(65536)
'''


def test_first_dial_waits_for_no_other_event():
    folder = pathlib.Path(configuration('')).parent
    control = folder / 'wirebird-control'
    control.write_text(SILENT_CONTROL.format(python=sys.executable), encoding='utf-8')
    control.chmod(0o755)
    server.expect_end('wirebird-control', math.inf)  # this one exits after one more message
    node = Starting(shutil.copy(BINARY, folder))
    server.wait_for('the state', lambda: 'control may dial' in node.read_log())
    # Without the answer, wirebird would sleep until it replaces the control that has been ready.
    before = node.log.partition('control may dial')[0]
    assert 'started again' not in before.partition('Server is ready')[2]


def test_server_is_ready_from_its_first_control_on():
    folder = pathlib.Path(configuration('')).parent
    link = folder / 'link'
    node = Starting(BINARY, '--control', 'external', '--control_link', str(link),
                    '--ports_file_dir', str(folder))
    node.wait_for_error()
    assert not list(folder.glob('*.ports'))
    for losses in (1, 2):
        with subprocess.Popen([os.environ['WIREBIRD_CONTROL'], f'--connect={link}']) as control:
            try:
                server.wait_for('health', lambda: node.get('/healthz').status == 200)
            finally:
                control.kill()
        server.wait_for('the loss', lambda losses=losses:
                        node.read_log().count('the next one is waited for') == losses)
    assert (node.log.count('Server is ready'), node.log.count('Cannot join')) == (1, 1)
    assert list(folder.glob('*.ports'))


if __name__ == '__main__':
    main(globals())
