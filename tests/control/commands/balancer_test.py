#!/usr/bin/env python3
"""`wirebird lb render` writes what HAProxy and nginx accept, and follows the servers."""

import base64
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time

from tests import harness as server
from tests.control.discovery_test import ROUTE_PORT, Etcd, Tool, start, wait_for_mesh

BINARY = os.environ['WIREBIRD_BINARY']


def render(*arguments):
    done = subprocess.run([BINARY, 'lb', 'render', *arguments], text=True, capture_output=True,
                          timeout=server.PATIENCE)
    assert done.returncode == 0, done.stderr
    return done.stdout


def announce(etcd, number, **more):
    """As a server does."""
    entry = {'id': f'ID{number}', 'name': f'n{number}', 'client': f'10.0.0.{number}:4222',
             'version': '1'} | more
    key, value = (base64.b64encode(text.encode()).decode()
                  for text in (f'/wirebird/nats/{number}', json.dumps(entry)))
    assert etcd.ask('/v3/kv/put', key=key, value=value)


def test_any_number_of_servers_gives_valid_files():
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        file = pathlib.Path(folder, 'file')
        checks = {'haproxy': ['/usr/sbin/haproxy', '-c', '-f', file],
                  'nginx': ['/usr/sbin/nginx', '-t', '-c', file, '-g',
                            f'pid {folder}/pid; error_log /dev/null;']}
        known = 0
        for count in 0, 1, 2, 50:
            for known in range(known + 1, count + 1):
                announce(etcd, known, monitor=f'10.0.0.{known}:8222')
            for program, check in checks.items():
                for options in [], ['--proxy_protocol', '--http_port', '0', '--advertise', 'lb:1',
                                    '--round_robin', '--check', '/varz',
                                    '--gateway_port', str(server.free_port())]:
                    text = render(program, '--etcd', etcd.url, '--port', str(server.free_port()),
                                  *(options or ['--http_port', str(server.free_port())]))
                    assert len(re.findall(r'^ *server .*:4222', text, re.M)) == count, text
                    file.write_text(text, encoding='ascii')
                    done = subprocess.run(check, capture_output=True, check=False)
                    assert done.returncode == 0, (program, count, options, done.stderr, text)
        announce(etcd, 51)  # without monitoring
        assert 'httpchk' not in render('haproxy', '--etcd', etcd.url)


def test_template_of_ones_own():
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, 'template')
        file.write_text('{{#nodes}}{{client_host}} {{/nodes}}{{count}}', encoding='ascii')
        text = render('--template', str(file), '--node', '10.0.0.1:1', '--node', '10.0.0.2:1')
        assert text == '10.0.0.1 10.0.0.2 2', text


def test_instances_cannot_write_configuration():
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        file = pathlib.Path(folder, 'template')
        file.write_text('{{#services}}{{name}}{{#instances}} {{address}} {{version}}{{/instances}}'
                        '{{/services}}', encoding='ascii')
        for number, address in enumerate(['[::1]:80', 'x; }:80', '10.0.0.1\0;}:80', 'unknown:80']):
            announce(etcd, number, client='', http=address, name='a{b', version='1\n2')
        assert render('--template', file, '--etcd', etcd.url) == 'a_b [::1]:80 1_2'


def test_monitoring_pages_name_the_servers():
    one = start(2)
    text = render('haproxy', '--server', f'127.0.0.1:{one.http_port}')
    assert f' 127.0.0.1:{one.port} check port {one.http_port}\n' in text, text


def test_server_in_lame_duck_mode_is_left_out():
    with tempfile.NamedTemporaryFile('w') as file:
        print('lame_duck_duration: "20m"\nlame_duck_grace_period: "10m"', file=file, flush=True)
        try:
            both = [start(2, '-n', 'leaves', '-c', file.name),
                    start(3, '-n', 'stays', '--routes', f'nats://127.0.0.2:{ROUTE_PORT}')]
            wait_for_mesh(*both)
            client = both[0].client()  # keeps a lame duck alive
            both[0].child.send_signal(signal.SIGUSR2)
            for one in both:
                def names():
                    said = render('--json', '--server', f'127.0.0.1:{one.http_port}')
                    return [each['name'] for each in json.loads(said)['nodes']]
                server.wait_for('one server', lambda: names() == ['stays'])
            client.command('')
        finally:
            server.close_all(server.started)


def test_haproxy_follows_the_servers_without_losing_a_connection():
    follow_servers('haproxy', lambda file: ('-W', '-db', '-f', file), 'USR2')


def test_nginx_follows_the_servers_without_losing_a_connection():
    follow_servers('nginx', lambda file: (
        '-c', file, '-g', f'daemon off; pid {file}.pid; error_log /dev/null;'), 'HUP')


def follow_servers(program, arguments_for, reload_signal):
    servers = []
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        file, port = pathlib.Path(folder, 'file'), server.free_port()
        options = [program, '--etcd', etcd.url, '--port', str(port), '--http_port', '0',
                   '--output', str(file)]

        def names():
            """Of the servers behind the balancer."""
            def ask():
                try:
                    with socket.create_connection(('127.0.0.1', port), 5) as client:
                        greeting = client.recv(65536)
                except OSError:  # it went to the server that was killed
                    return None
                return json.loads(greeting[5:])['server_name'] if greeting else None
            return {ask() for _ in range(6)} - {None}

        try:
            flags = ('--discovery_etcd', etcd.url)
            servers = [start(number, '-n', f'n{number}', *flags) for number in (2, 3)]
            server.wait_for('two servers', lambda: etcd.servers() == 2)
            render(*options)
            with Tool(program, *arguments_for(file)) as balancer:
                def can_connect():
                    with socket.socket() as probe:
                        return probe.connect_ex(('127.0.0.1', port)) == 0
                server.wait_for(program, can_connect)
                client = server.connect(port)
                reload = f'kill -{reload_signal} {balancer.child.pid}'
                with subprocess.Popen([BINARY, 'lb', 'render', *options, '--watch', '--exec',
                                       reload]) as watcher:
                    try:
                        servers.append(start(4, '-n', 'n4', *flags))
                        begin = time.monotonic()
                        server.wait_for('the third server', lambda: 'n4' in names())
                        print(f'        in use after {time.monotonic() - begin:.1f} s')
                        assert client.command('').endswith(b'PONG\r\n')  # maybe behind an INFO
                        servers.pop(0).kill()
                        server.wait_for('its removal', lambda: 'for 2 servers' in file.read_text())
                        server.wait_for('the other two', lambda: names() == {'n3', 'n4'})
                    finally:
                        watcher.close()
        finally:
            server.close_all(servers)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
