#!/usr/bin/env python3
"""`wirebird lb render` writes what HAProxy and nginx accept, and follows the servers."""

import base64
import concurrent.futures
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
        file.write_bytes('nodes\r\n{{count}}'.encode('utf-8-sig'))
        assert render('--template', str(file), '--node', '10.0.0.1:1') == 'nodes\n1'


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


def on_two_networks(binaries, more=''):
    """Node N serves clients at 127.0.2.N and routes at 127.0.1.N. Returns when all have routes."""
    port, http_port, made = server.free_port(), server.free_port(), []
    for number, binary in enumerate(binaries, 1):
        host = f'127.0.2.{number}'
        made.append(server.Server(binary, host=host, port=port, http_port=http_port, listen=False,
                                  workers=1, wait='ready', config=f"""
            server_name: n{number}, listen: "{host}:{port}", http: "{host}:{http_port}"
            cluster {{ name: c, listen: "127.0.1.{number}:{ROUTE_PORT}"
                       advertise: "127.0.1.{number}:{ROUTE_PORT}"
                       routes: ["nats://127.0.1.1:{ROUTE_PORT}"] }}
            {more}"""))
    for each in made:
        server.wait_for('the routes', lambda: len(made) - 1 == len(
            {route['remote_id'] for route in each.routes()}))
    return made


def asked(one, *words):
    """Returns the output and the warnings."""
    done = subprocess.run([BINARY, *words, '-s', f'{one.host}:{one.http_port}'], text=True,
                          capture_output=True, timeout=server.PATIENCE, check=True)
    return done.stdout, done.stderr


def wait_for_backends(entry, nodes):
    wanted = [(f'{each.host}:{each.port}', f'{each.host}:{each.http_port}') for each in nodes]

    def backends():
        text, warnings = asked(entry, 'lb', 'render', '--json')
        found = [(each['client'], each['monitor']) for each in json.loads(text)['nodes']]
        return not warnings and found == wanted
    server.wait_for(f'the backends {wanted}', backends)


def test_nodes_are_listed_at_their_own_addresses_whichever_server_is_asked():
    made = on_two_networks([BINARY, BINARY, server.newest()])
    for entry in made[0], made[2]:
        wait_for_backends(entry, made)
        server.wait_for('all in top', lambda: 3 == len(
            asked(entry, 'top', '--json', '--count', '1')[0].splitlines()))


def test_a_balancer_that_the_nodes_announce_is_no_backend():
    made = on_two_networks([BINARY] * 2, 'client_advertise: "127.0.9.9:443"')
    wait_for_backends(made[0], made)


def test_a_node_that_cannot_be_reached_is_named():
    first, second = on_two_networks([BINARY, BINARY])
    second.signal(signal.SIGSTOP)
    os.waitid(os.P_PID, second.child.pid, os.WSTOPPED | os.WNOWAIT)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        top = pool.submit(asked, first, 'top', '--count', '1', '--limit', '0')
        text, warnings = asked(first, 'lb', 'render', 'haproxy')
    assert f'server n2 127.0.2.2:{second.port} ' in text, text
    assert 'cannot reach the monitoring port of n2' in warnings and 'n1' not in warnings, warnings
    assert 'cannot read the statistics of n2' in top.result()[1], top.result()


def test_haproxy_checks_a_monitoring_port_on_another_network():
    port, http_port = server.free_port(), server.free_port()
    one = server.Server(config=f'listen: "127.0.2.1:{port}", http: "127.0.3.1:{http_port}"',
                        host='127.0.3.1', http_port=http_port, listen=False, workers=1)
    text, warnings = asked(one, 'lb', 'render', 'haproxy')
    assert f' 127.0.2.1:{port} check addr 127.0.3.1:{http_port} ' in text, text
    assert 'cannot reach' not in warnings, warnings
    file = server.folder() / 'haproxy.cfg'
    file.write_text(text, encoding='ascii')
    subprocess.run(['/usr/sbin/haproxy', '-q', '-c', '-f', file], check=True)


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


def test_interrupt_ends_the_watcher_while_its_command_runs():
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        announce(etcd, 1)
        with subprocess.Popen([BINARY, 'lb', 'render', 'haproxy', '--etcd', etcd.url, '--watch',
                               '--output', f'{folder}/file', '--exec', 'echo running; exec cat'],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as watcher:
            assert watcher.stdout.readline() == b'running\n'
            watcher.close()
            assert watcher.returncode == -signal.SIGINT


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
