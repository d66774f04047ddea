"""A machine behind a real HAProxy and a real nginx is gone, without closing its connections."""

import contextlib
import os
import pathlib
import re
import select
import socket
import subprocess
import sys

from tests.control.commands.balancer_options_test import FRONT, PROGRAMS, running
from tests.control.commands.balancer_test import render
from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, cleanup, connect, expect,
                           free_port, is_privileged, main, wait_for)

NEAR, FAR = '192.0.2.1', '192.0.2.10'


def require_own_network():
    if not is_privileged():
        raise Skipped('important: only root can change the settings of a network namespace')
    expect(os.environ['WIREBIRD_TEST_NETWORK'], 'own')


def follow_header(text):
    """Returns the settings that the file names, which then apply until the end of the test."""
    settings = re.findall(r'^#   sysctl (net\.\S+)=(\d+)$', text, re.M)
    for name, value in settings:
        file = pathlib.Path('/proc/sys', *name.split('.'))
        cleanup.callback(file.write_text, file.read_text())
        file.write_text(value)
    return settings


def warnings_of(program):
    return subprocess.run([WIREBIRD, 'lb', 'render', program, '--node', '127.0.0.1:1'], text=True,
                          capture_output=True, check=True).stderr


def far_machine():
    """Returns the command prefix that runs a program there."""
    holder = cleanup.enter_context(subprocess.Popen(['unshare', '--net', 'sleep', 'infinity']))
    cleanup.callback(holder.kill)
    path = f'/proc/{holder.pid}/ns/net'
    wait_for('the namespace', lambda: os.readlink(path) != os.readlink('/proc/self/ns/net'))
    subprocess.run(['sh', '-ec', f'''
        ip link add lan up type veth peer name eth0 netns {holder.pid}
        ip address add {NEAR}/24 dev lan
        nsenter --net={path} ip link set eth0 up'''], check=True)
    return ['nsenter', f'--net={path}']


def connect_from(machine, port):
    """Returns a client whose socket belongs to that machine."""
    here, there = socket.socketpair()
    with here, there:
        subprocess.run([*machine, sys.executable, '-c', 'import socket as s; '
                        f'c = s.create_connection(("{NEAR}", {port})); '
                        's.send_fds(s.socket(fileno=0), [b"x"], [c.fileno()])'],
                       stdin=there, check=True)
        made = socket.socket(fileno=socket.recv_fds(here, 1, 1)[1][0])
    made.settimeout(PATIENCE)
    return connect(made)


def is_closed(client):
    with contextlib.suppress(ConnectionError):
        return bool(select.select([client.socket], [], [], 0)[0]) and not client.socket.recv(4096)
    return True


def test_the_command_warns_until_the_host_has_the_settings_of_the_header():
    require_own_network()
    for program in PROGRAMS:
        before = warnings_of(program)
        settings = follow_header(render(program, '--node', '127.0.0.1:1'))
        assert '='.join(settings[-1]) in before, before
        expect(warnings_of(program), '')


def test_the_clients_of_a_dead_server_are_closed_but_haproxy_keeps_one_whose_network_is_away():
    require_own_network()
    machine = far_machine()

    def set_address(action):
        subprocess.run([*machine, 'ip', 'address', action, f'{FAR}/24', 'dev', 'eth0'], check=True)
    set_address('add')
    Server(*machine, WIREBIRD, '-a', FAR, '--workers=1', '--idle=sleep', listen=False, wait='ready')
    near, clients, away = Server(workers=1), [], {}
    with contextlib.ExitStack() as balancers:
        for program in PROGRAMS:
            port, to_near = free_port(), free_port()
            text = render(program, '--node', f'{FAR}:4222', '--bind', FRONT, f'--port={port}')
            follow_header(text)
            balancers.enter_context(running(program, text, port))
            balancers.enter_context(running(program, render(
                program, '--node', f'127.0.0.1:{near.port}', f'--port={to_near}'), to_near))
            clients += [connect((FRONT, port)) for _ in ('idle', 'publishing')]
            away[program] = connect_from(machine, to_near).subscribe('news')
        set_address('delete')
        near.client().publish('news', 'hello')
        for publisher in clients[1::2]:
            publisher.publish('orders', 'tea')
        for each in clients:
            wait_for('the end of a connection', lambda: is_closed(each), 2 * PATIENCE)
        wait_for('nginx to give its client up', lambda: away['nginx'].cid not in [
            each['cid'] for each in near.json_of('/connz')['connections']])
        set_address('add')
        away['haproxy'].flush()
        expect(away['haproxy'].take().body, 'hello')


if __name__ == '__main__':
    main(globals())
