#!/usr/bin/env python3
"""Servers find each other by DNS (dnsmasq) and by registries (etcd, Consul), without a list of
routes."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

from tests import harness as server

BINARY = os.environ['WIREBIRD_BINARY']
ROUTE_PORT = server.free_port()


class Tool:
    """A program that a test starts, by its name or path."""

    def __init__(self, name, *arguments):
        program = shutil.which(name, path='/usr/sbin:/usr/bin:/usr/local/bin')
        if program is None:
            raise server.Failure(f'{name} is missing: tools/setup installs it')
        self.child = subprocess.Popen([program, *arguments], stdout=subprocess.DEVNULL,
                                      stderr=subprocess.DEVNULL, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.child.is_ours:
            self.child.close()
        elif self.child.returncode is None:
            os.killpg(self.child.pid, signal.SIGKILL)  # with its workers
        self.child.wait()


class Names(Tool):
    """dnsmasq with addresses that a test changes."""

    def __init__(self, folder, *addresses):
        self.port, self.hosts = server.free_port(), pathlib.Path(folder, 'hosts')
        self.write(addresses)
        os.chmod(folder, 0o755)
        super().__init__(
            'dnsmasq', '--keep-in-foreground', '--conf-file=/dev/null', f'--port={self.port}',
            '--listen-address=127.0.0.1', '--bind-interfaces', '--no-resolv', '--no-hosts',
            f'--addn-hosts={self.hosts}', '--local-ttl=1', '--pid-file=', '--local=/test/',
            *(f'--srv-host=_nats._tcp.test,server{number}.test,{ROUTE_PORT}'
              for number in (1, 2, 9)))  # the last target has no address

    def write(self, addresses):
        lines = [f'{address} tasks.nats.test server{number}.test\n'
                 for number, address in enumerate(addresses, 1)]
        self.hosts.write_text(''.join(lines), encoding='ascii')

    def change(self, *addresses):
        self.write(addresses)
        self.child.send_signal(signal.SIGHUP)


class Etcd(Tool):
    def __init__(self, folder, port=None):
        self.port = port or server.free_port()
        self.url = f'http://127.0.0.1:{self.port}'
        peer = f'http://127.0.0.1:{server.free_port()}'
        super().__init__('etcd', '--data-dir', folder + '/etcd', '--listen-client-urls', self.url,
                         '--advertise-client-urls', self.url, '--listen-peer-urls', peer,
                         '--initial-advertise-peer-urls', peer, '--initial-cluster',
                         'default=' + peer, '--unsafe-no-fsync')
        server.wait_for('etcd', lambda: self.ask('/v3/maintenance/status'))

    def ask(self, target, **what):
        """The answer, or None while etcd has none."""
        asked = urllib.request.Request(self.url + target, json.dumps(what).encode())
        try:
            with urllib.request.urlopen(asked, timeout=server.PATIENCE) as answered:
                return json.load(answered)
        except (urllib.error.URLError, ConnectionError):
            return None

    def servers(self):
        """How many are announced."""
        answer = self.ask('/v3/kv/range', key='Lw==', range_end='MA==')  # from / to 0
        return int(answer.get('count', 0))


class Consul(Tool):
    """With a token, `secret`, for all that it does."""

    programs = sorted(pathlib.Path(os.environ.get('WIREBIRD_PEERS', '')).glob('consul-*'))

    @classmethod
    def require(cls):
        if not cls.programs:
            raise server.Skipped('important: no Consul; tools/setup peers fetches it')

    def __init__(self):
        program = str(self.programs[-1])
        self.port = server.free_port()
        ports = (f'-{name}-port={server.free_port()}'
                 for name in ('serf-lan', 'serf-wan', 'server'))
        super().__init__(
            program, 'agent', '-dev', '-bind=127.0.0.1', f'-http-port={self.port}', *ports,
            '-dns-port=-1', '-grpc-port=-1', '-hcl',
            'acl { enabled = true, default_policy = "deny", tokens { master = "secret" } }')
        server.wait_for('Consul', lambda: self.servers() == [])

    def servers(self):
        """Addresses for clients of all that are alive; None while Consul is not ready."""
        asked = urllib.request.Request(
            f'http://127.0.0.1:{self.port}/v1/health/service/nats?passing=true',
            headers={'X-Consul-Token': 'secret'})
        try:
            with urllib.request.urlopen(asked, timeout=server.PATIENCE) as answered:
                found = [each['Service'] for each in json.load(answered)]
        except (urllib.error.URLError, ConnectionError):
            return None
        return sorted(f'{each["Address"]}:{each["Port"]}' for each in found)


def start(number, *flags, **how):
    """A server at 127.0.0.NUMBER; all have the same port for routes."""
    return server.Server(BINARY, '--cluster', f'nats://127.0.0.{number}:{ROUTE_PORT}',
                         '--cluster_name', 'c', *flags, **how)


def page(one, target):
    """Another control may be about to start."""
    def answer():
        found = one.get(target)
        return found if found.status == 200 else None
    return server.wait_for(target, answer).json


def peers_of(one):
    return {route['wirebird']['remote_name'] for route in page(one, '/routez')['routes']}


def wait_for_mesh(*servers):
    names = {page(one, '/varz')['server_name'] for one in servers}
    for one in servers:
        own = {page(one, '/varz')['server_name']}
        server.wait_for('a route to every other server', lambda: peers_of(one) == names - own)


def options_file(folder, text):
    path = pathlib.Path(folder, 'server.conf')
    path.write_text('discovery {' + text + '}', encoding='ascii')
    return str(path)


def lose_everything(one):
    """Kills a server with all its processes, as a power cut does: nothing can be said any more."""
    control = one.children()[0]
    with open(f'/proc/{control}/task/{control}/children', encoding='ascii') as children:
        helpers = children.read().split()
    for each in [*map(int, helpers), control]:
        with contextlib.suppress(ProcessLookupError):  # the end of one process may end the others
            one.kill_child(each)
    one.kill()


def test_servers_find_each_other_by_dns_names():
    servers = []
    with tempfile.TemporaryDirectory() as folder, \
            Names(folder, '127.0.0.2', '127.0.0.3') as names:
        try:
            for number, name in (2, f'"tasks.nats.test:{ROUTE_PORT}"'), (3, '_nats._tcp.test'):
                file = options_file(folder, f'dns: [{name}], '
                                    f'dns_server: "127.0.0.1:{names.port}"')
                servers.append(start(number, '-c', file))
            wait_for_mesh(*servers)
            # The third has no option for discovery, and the records change: the first finds it.
            servers.append(start(4))
            assert not peers_of(servers[2])
            names.change('127.0.0.2', '127.0.0.3', '127.0.0.4')
            wait_for_mesh(*servers)
            names.child.kill()  # the last view counts
            servers.pop(1).kill()
            wait_for_mesh(*servers)
        finally:
            server.close_all(servers)


def test_srv_record_without_an_address_hides_no_other():
    with tempfile.TemporaryDirectory() as folder, Names(folder, '127.0.0.2') as names:
        file = options_file(folder, f'dns: [_nats._tcp.test], dns_server: "127.0.0.1:{names.port}"')
        try:
            wait_for_mesh(start(2), start(3, '-c', file))
        finally:
            server.close_all(server.started)


def test_aaaa_records_count():
    with tempfile.TemporaryDirectory() as folder, Names(folder, '::1') as names:
        file = options_file(folder, f'dns: ["tasks.nats.test:{ROUTE_PORT}"], '
                            f'dns_server: "127.0.0.1:{names.port}"')
        try:
            wait_for_mesh(start(3, '-c', file), server.Server(
                BINARY, '--cluster', f'nats://[::1]:{ROUTE_PORT}', '--cluster_name', 'c'))
        finally:
            server.close_all(server.started)


def test_only_healthy_servers_stay_in_a_registry():
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        file = pathlib.Path(folder, 'server.conf')
        file.write_text('lame_duck_duration: "20m"\nlame_duck_grace_period: "10m"')
        one = start(2, '-c', file, '--discovery_etcd', etcd.url, '--discovery_ttl', '3s')
        try:
            client = one.client()  # keeps a lame duck alive
            server.wait_for('the server in etcd', etcd.servers)
            for sent, count in (signal.SIGSTOP, 0), (signal.SIGCONT, 1), (signal.SIGUSR2, 0):
                begin = time.monotonic()
                one.child.send_signal(sent)
                server.wait_for(f'{count} after {sent.name}', lambda: etcd.servers() == count)
                print(f'        {sent.name}: {time.monotonic() - begin:.1f} s')
            client.command('')
        finally:
            one.close()


def test_servers_find_each_other_in_etcd():
    servers = []
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        flags = ('--discovery_etcd', etcd.url, '--discovery_ttl', '3s')
        try:
            servers = [start(number, *flags) for number in (2, 3, 4)]
            wait_for_mesh(*servers)
            server.wait_for('all in etcd', lambda: etcd.servers() == 3)
            # Killed at once with all its processes, a server is forgotten when its time is over.
            lose_everything(servers.pop())
            server.wait_for('etcd to forget it', lambda: etcd.servers() == 2)
            # Killed alone, it is withdrawn; stopped, too.
            servers.append(start(5, *flags))
            server.wait_for('a third server', lambda: etcd.servers() == 3)
            servers.pop().kill()
            server.wait_for('etcd to forget it', lambda: etcd.servers() == 2)
            assert servers.pop().stop() == 0
            server.wait_for('etcd to forget it', lambda: etcd.servers() == 1)
            # Another control goes on with the announcement.
            servers[0].kill_child('wirebird-control')
            servers.append(start(6, *flags))
            wait_for_mesh(*servers)
            server.wait_for('both in etcd', lambda: etcd.servers() == 2)
        finally:
            server.close_all(servers)


def test_etcd_with_a_password_may_fail_and_come_back():
    servers = []
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        secret = pathlib.Path(folder, 'password')
        secret.write_text('secret\n', encoding='ascii')
        with Etcd(folder) as etcd:
            etcd.ask('/v3/auth/user/add', name='root', password='secret')
            etcd.ask('/v3/auth/role/add', name='root')
            etcd.ask('/v3/auth/user/grant', user='root', role='root')
            etcd.ask('/v3/auth/enable')
            file = options_file(folder, f'etcd: "{etcd.url}", etcd_user: root, ttl: "3s", '
                                f'etcd_password_file: "{secret}"')
            try:
                servers = [start(number, '-c', file) for number in (2, 3)]
                wait_for_mesh(*servers)
            except BaseException:
                server.close_all(servers)
                raise
        try:
            server.wait_for('a line on the loss', lambda: 'discovery: etcd: ' in
                            servers[0].read_log())
            assert len(peers_of(servers[0])) == 1
            with Etcd(folder, etcd.port):
                servers.append(start(4, '-c', file))
                wait_for_mesh(*servers)
            assert not any('secret' in each.read_log() for each in servers)
        finally:
            server.close_all(servers)


def test_servers_find_each_other_in_consul():
    Consul.require()
    servers = []
    with tempfile.TemporaryDirectory() as folder, Consul() as consul:
        os.chmod(folder, 0o755)
        secret = pathlib.Path(folder, 'token')
        secret.write_text('secret', encoding='ascii')
        file = options_file(folder, f'consul: "http://127.0.0.1:{consul.port}", ttl: "3s", '
                            f'consul_token_file: "{secret}"')
        try:
            servers = [start(number, '-c', file) for number in (2, 3, 4)]
            wait_for_mesh(*servers)
            addresses = sorted(f'127.0.0.1:{each.port}' for each in servers)
            server.wait_for('all in Consul', lambda: consul.servers() == addresses)
            servers.pop().kill()
            server.wait_for('Consul to forget it', lambda: len(consul.servers()) == 2)
            lose_everything(servers.pop())
            server.wait_for('Consul to forget it', lambda: len(consul.servers()) == 1)
        finally:
            server.close_all(servers)


def test_reload_changes_discovery():
    servers = []
    with tempfile.TemporaryDirectory() as folder, Etcd(folder) as etcd:
        try:
            file = options_file(folder, '')
            servers = [start(2, '-c', file), start(3, '--discovery_etcd', etcd.url)]
            options_file(folder, f'etcd: "{etcd.url}"')
            servers[0].child.send_signal(signal.SIGHUP)
            wait_for_mesh(*servers)
        finally:
            server.close_all(servers)


def test_answer_that_ends_within_its_last_chunk_is_only_a_failure():
    with socket.create_server(('127.0.0.1', 0)) as registry:
        registry.settimeout(server.PATIENCE)
        url = f'http://127.0.0.1:{registry.getsockname()[1]}'
        with subprocess.Popen([BINARY, 'lb', 'render', 'nginx', '--etcd', url]) as command:
            with registry.accept()[0] as asker:
                registry.close()
                asker.sendall(b'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n')
                unread = ['ss', '-Htn', f'dport = :{asker.getsockname()[1]}']
                server.wait_for('a read', lambda: command.poll()
                                or b'0' in subprocess.check_output(unread).split()[:2])
                asker.sendall(b'\r')
                asker.shutdown(socket.SHUT_WR)
                assert command.wait(server.PATIENCE) == 1


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
