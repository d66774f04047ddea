#!/usr/bin/env python3
"""`wirebird register` announces an HTTP server while it is healthy, and `lb render` shows it."""

import contextlib
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.control.commands.balancer_test import render
from tests.control.commands.messages_test import BINARY, DONE, FAILED, NO_RESPONDERS, USAGE, run
from tests.control.discovery_test import ROUTE_PORT, Consul, Etcd, start, wait_for_mesh

TEMPLATE = ('{{count}};{{#services}} {{name}}={{count}}{{/services}};'
            '{{#service.web}} {{address}} {{version}}{{#tags}} {{tag}}{{/tags}}{{/service.web}}'
            '{{^service.web}} sink{{/service.web}}')


class Instance(subprocess.Popen):
    """Python's file server under `register`. It is healthy while the file `health` exists."""

    def __init__(self, name, *options):
        self.folder = tempfile.TemporaryDirectory()
        self.health = pathlib.Path(self.folder.name, 'health')
        self.health.touch()
        self.port = server.free_port()
        self.address = f'127.0.0.1:{self.port}'
        super().__init__(
            [os.path.abspath(BINARY), 'register', name, '--port', str(self.port), '--json',
             '--check', '/health', '--interval', '0.1', *options, '--', 'sh', '-c',
             f'exec {sys.executable} -m http.server -b 127.0.0.1 $PORT >/dev/null 2>&1'],
            cwd=self.folder.name, stdout=subprocess.PIPE)

    def __exit__(self, *how):
        self.kill()
        super().__exit__(*how)
        self.folder.cleanup()

    def signal_server(self, number):
        os.kill(int(pathlib.Path(f'/proc/{self.pid}/task/{self.pid}/children').read_text()), number)

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', self.port)) == 0


@contextlib.contextmanager
def one_server(*flags):
    one = server.Server(BINARY, *flags)
    try:
        yield one, ('--server', f'127.0.0.1:{one.port}')
    finally:
        one.close()


def answer_to(subject, one):
    def ask():
        code, out = run('req', subject, '', at=one)
        return code == DONE and json.loads(out)
    return server.wait_for('an answer to ' + subject, ask)


def wait_until_withdrawn(one):
    server.wait_for('the withdrawal',
                    lambda: run('req', '$SRV.PING', '', '-t', '1', at=one)[0] == NO_RESPONDERS)


@contextlib.contextmanager
def watching(*source):
    """Yields a function that waits until `lb render --watch` has written a text."""
    with tempfile.TemporaryDirectory() as folder:
        template, file = pathlib.Path(folder, 'template'), pathlib.Path(folder, 'file')
        template.write_text(TEMPLATE, encoding='ascii')
        file.touch()
        with subprocess.Popen([BINARY, 'lb', 'render', '--template', template, *source, '--watch',
                               '--output', file]) as watcher:
            try:
                yield lambda text: server.wait_for(text, lambda: file.read_text() == text)
            finally:
                watcher.close()


def test_instance_is_announced_while_it_is_healthy():
    with one_server() as (one, there), Instance('web', *there, '--version', '2.1.0') as web:
        known = answer_to('$SRV.PING', one)
        assert (known['name'], known['version']) == ('web', '2.1.0'), known
        for verb, rest in ('PING', '.web'), ('INFO', ''), ('STATS', f'.web.{known["id"]}'):
            said = answer_to(f'$SRV.{verb}{rest}', one)
            assert said['type'] == f'io.nats.micro.v1.{verb.lower()}_response', said
            assert said['metadata'] == {'http': web.address}, said
        web.health.unlink()
        wait_until_withdrawn(one)
        web.health.touch()
        assert answer_to('$SRV.PING', one) == known
        web.signal_server(signal.SIGKILL)
        assert web.wait(server.PATIENCE) == 128 + signal.SIGKILL
        wait_until_withdrawn(one)
        events = {json.loads(line)['event'] for line in web.stdout}
        assert events >= {'healthy', 'announced', 'unhealthy', 'withdrawn', 'ended'}, events


def test_server_that_hangs_is_withdrawn_and_killed_in_the_end():
    options = '--failures', '1', '--drain', '0', '--grace', '0.1'
    with one_server() as (one, there), Instance('web', *there, *options) as web:
        answer_to('$SRV.PING', one)
        web.signal_server(signal.SIGSTOP)
        wait_until_withdrawn(one)
        web.terminate()
        assert web.wait(server.PATIENCE) == DONE and not web.listens()


def test_instance_is_withdrawn_before_its_server_stops():
    with one_server() as (one, there), Instance('web', *there, '--drain', '1000') as web:
        answer_to('$SRV.PING', one)
        web.terminate()
        wait_until_withdrawn(one)
        assert web.listens()
        web.terminate()  # a second signal ends the wait
        assert web.wait(server.PATIENCE) == DONE and not web.listens()


def test_server_that_runs_already_is_only_watched():
    with one_server() as (one, there):
        with subprocess.Popen([BINARY, 'register', 'pages', '--port', str(one.http_port),
                               '--check', '/healthz', *there]) as watcher:
            try:
                answer_to('$SRV.PING.pages', one)
            finally:
                watcher.terminate()
        assert watcher.returncode == DONE
        wait_until_withdrawn(one)


def test_instance_moves_to_servers_that_it_has_learnt():
    with tempfile.NamedTemporaryFile('w') as file:
        print('lame_duck_duration: "20m"\nlame_duck_grace_period: "10m"', file=file, flush=True)
        routes = f'nats://127.0.0.2:{ROUTE_PORT},nats://127.0.0.3:{ROUTE_PORT}'
        try:
            servers = [start(number, '-c', file.name, '--routes', routes) for number in (2, 3, 4)]
            wait_for_mesh(*servers)

            def hosts():
                return [one for one in servers if '$SRV.PING.web' in one.get('/connz?subs=1').body]
            with Instance('web', '--server', f'127.0.0.1:{servers[0].port}'):
                answer_to('$SRV.PING', servers[0])
                servers[0].child.send_signal(signal.SIGUSR2)
                leaving = servers.pop(0)
                second = server.wait_for('a move from the lame duck', hosts)[0]
                answer_to('$SRV.PING', second)
                servers.remove(second)
                leaving.kill()
                second.kill()
                answer_to('$SRV.PING', servers[0])
        finally:
            server.close_all(server.started)


def test_gateway_and_templates_follow_the_catalogue():
    port = server.free_port()

    def status():
        return server.ask(http.client.HTTPConnection('127.0.0.1', port), 'GET', '/web/health')[0]
    with one_server('--http_gateway', f'127.0.0.1:{port}') as (one, there), \
            watching('--server', f'127.0.0.1:{one.http_port}') as expect:
        expect('1;; sink')
        with Instance('web', *there) as web:
            expect(f'1; web=1; {web.address} 1.0.0')
            server.wait_for('a proxied request', lambda: status() == 200)
            web.health.unlink()
            expect('1;; sink')
            server.wait_for('no responders', lambda: status() == 503)


def test_server_without_a_catalogue_empties_no_list():
    with one_server() as (one, _), tempfile.NamedTemporaryFile('w') as file:
        print(TEMPLATE, file=file, flush=True)
        assert run('lb', 'render', '--template', file.name,
                   '--server', f'127.0.0.1:{one.http_port}') == (FAILED, '')


def follow_services(registry):
    with watching(*registry) as expect:
        expect('0;; sink')
        with Instance('web', *registry, '--tag', 'a;b', '--ttl', '3600', '--drain', '0') as web, \
                Instance('shop', *registry, '--ttl', '3') as shop:
            expect(f'0; shop=1 web=1; {web.address} 1.0.0 a_b')
            listed = json.loads(render('--json', *registry))
            assert listed['nodes'] == [] and listed['services'][-1]['http'] == web.address, listed
            assert json.loads(render('--json', *registry, '--service', 'other'))['services'] == []
            web.terminate()
            expect('0; shop=1; sink')
            shop.kill()
            expect('0;; sink')
            server.wait_for('the end of its server', lambda: not shop.listens())


def test_templates_follow_services_in_etcd():
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        follow_services(('--etcd', etcd.url))


def test_templates_follow_services_in_consul():
    Consul.require()
    with tempfile.NamedTemporaryFile('w') as token, Consul() as consul:
        print('secret', file=token, flush=True)
        follow_services(('--consul', f'127.0.0.1:{consul.port}', '--consul_token_file', token.name))


def test_wrong_words_and_missing_programs():
    for words in ('web', 'a.b -p 1', 'nats -p 1', 'web -p 65536', 'web -p 1 --check health',
                  'web -p 1 --address a.example', 'web -p 1 --ttl 1', 'web -p 1 true'):
        assert run('register', *words.split())[0] == USAGE, words
    assert run('register', 'web', '-p', '1', '--', '/no/such/program')[0] == 127
    assert run('register', 'web', '-p', '7', '--', 'sh', '-c', 'exit $PORT')[0] == 7


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
