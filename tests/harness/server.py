"""The server under test: Wirebird or a release of nats-server."""

import contextlib
import http.client
import os
import pathlib
import re
import signal
import subprocess
from signal import SIGKILL

from .client import connect
from .faults import Process, kill_on_purpose, watch_log
from .processes import (arguments_of, children_of, descendants_of, name_of, program_of,
                        resume_if_paused, status_of)
from .programs import OLDEST, WIREBIRD, oldest
from .runner import cleanup, folder, free_port, started
from .waits import PATIENCE, Failure, wait_for
from .web import Answer

LOST_DEVICE = 69  # an exit code that the clean-up causes if it removes a network device first


class Server:
    """A server process, by default on free ports of the loopback. At the end of the test or of a
    `with` block it is stopped, and must exit cleanly.

    `config` is the text of its configuration file. `workers` is ignored for nats-server. `wait` is
    'healthy' (/healthz), 'monitoring' (/varz), 'ready' (the log line) or None. With listen=False
    the command line gets no address and no ports, and `host`, `port` and `http_port` only say where
    the server is. Other keywords go to subprocess.Popen."""

    def __init__(self, binary=WIREBIRD, *flags, config=None, workers=None, wait='healthy',
                 host='127.0.0.1', port=None, http_port=None, listen=True, **how):
        if binary == OLDEST:
            oldest()  # skips the test if that release is missing
        self.binary, self.is_ours = binary, 'nats-server' not in pathlib.Path(binary).name
        self.host, self.port, self.http_port = host, port or free_port(), http_port or free_port()
        directory = folder()
        self.log, self.log_file = '', directory / 'server.log'
        command = [binary]
        if listen:
            command += ['-a', host, '-p', str(self.port), '-m', str(self.http_port)]
        if config is not None:
            self.file = directory / 'server.conf'
            self.file.write_text(config, encoding='utf-8')
            command += ['-c', str(self.file)]
        if workers and self.is_ours:
            command += ['--workers', str(workers)]
        with self.log_file.open('ab') as log:
            self.child = Process([*command, *flags], **{'stderr': log} | how)
        if self.is_ours:  # also behind a wrapper
            self.child.is_ours = True
            watch_log(self.log_file)
        started.append(self)
        cleanup.callback(lambda: close_all([self, *started]))
        if wait:
            wait_for('the server to be ready', self.is_ready)
        if wait not in (None, 'ready'):
            self.text_of({'healthy': '/healthz', 'monitoring': '/varz'}[wait])

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure is None:
            assert self.stop() == 0, self.log
            assert not re.search(r'\[DBG\] Leftovers:.*=[1-9]', self.log), self.log
        else:
            self.close()

    def client(self, login=None, /, **options):
        """Returns a Client that the server has admitted."""
        return connect(self, login, **options)

    def read_log(self):
        with contextlib.suppress(FileNotFoundError):  # removed at the end of its test
            self.log = self.log_file.read_bytes().decode(errors='replace')
        return self.log

    def has_logged(self, text, times=1):
        """Fails if the server has ended without logging it."""
        has_ended = self.child.poll() is not None
        found = self.read_log().count(text) >= times
        if has_ended and not found:
            raise Failure(f'the server has ended without {text!r}:\n{self.log}')
        return found

    def is_ready(self):
        return self.has_logged('Server is ready')

    def wait_for_line(self, text, times=1):
        wait_for(f'{text!r} in the log', lambda: self.has_logged(text, times))

    def monitoring_connection(self):
        return http.client.HTTPConnection(self.host, self.http_port, timeout=PATIENCE)

    def get(self, target, method='GET', headers=None):
        """Sends one request to the monitoring port."""
        with contextlib.closing(self.monitoring_connection()) as connection:
            connection.request(method, target, headers=headers or {})
            response = connection.getresponse()
            lower = {name.lower(): value for name, value in response.getheaders()}
            return Answer(response.status, lower, response.read().decode())

    def wait_for_status(self, target, status=200):
        return wait_for(f'status {status} of {target}',
                        lambda: (answer := self.get(target)).status == status and answer)

    def text_of(self, target):
        """The body of an endpoint, as soon as its status is 200."""
        return self.wait_for_status(target).body

    def json_of(self, target):
        return self.wait_for_status(target).json

    def samples(self, name, labels=''):
        """The values of the metric wirebird_NAME whose labels contain `labels`."""
        found = re.findall(rf'^wirebird_{name}({{.*}})? (\S+)$', self.text_of('/metrics'), re.M)
        return [float(value) for own, value in found if labels in own]

    def routes(self):
        return self.json_of('/routez?subs=1')['routes']

    def wait_for_jetstream_of(self, account):
        """A route's subscription can make nats-server load an account's token while a login or a
        call does the same. The server then uses the unfinished account, and refuses JetStream calls
        with error 10039 until it has applied the token."""
        wait_for('JetStream for the account', lambda: self.json_of(
            '/accountz?acc=' + account)['account_detail']['jetstream_enabled'])

    def reload(self, config):
        """Replaces the configuration file. Returns whether the server has accepted it."""
        def outcomes():
            return re.findall(r'(Reloaded|Failed to reload) server configuration', self.read_log())

        before = len(outcomes())
        self.file.write_text(config, encoding='utf-8')
        self.signal(signal.SIGHUP)
        return wait_for('the reload', lambda: outcomes()[before:])[0] == 'Reloaded'

    def reload_with(self, old, new):
        """As reload(), with one text of the file replaced."""
        config = self.file.read_text(encoding='utf-8')
        assert old in config, old
        return self.reload(config.replace(old, new))

    def children(self):
        return children_of(self.child.pid)

    def child_named(self, name, parent=None):
        """Returns a process id or None. The kernel cuts names to 15 characters."""
        return next((pid for pid in children_of(parent or self.child.pid)
                     if status_of(pid).get('Name') == [name[:15]]), None)

    def signal(self, number):
        self.child.send_signal(number)

    def wait_for_end(self):
        """Returns the exit code."""
        code = self.child.wait(PATIENCE)
        self.read_log()
        return code

    def stop(self):
        """Ends the server by SIGINT. Returns the exit code."""
        self.signal(signal.SIGINT)
        return self.wait_for_end()

    def close(self):
        """Ends the server as the end of its test does, for example to reuse its ports."""
        close_all([self])

    def kill(self):
        """Declares and sends SIGKILL. Returns when its storage engine, if it has one, no longer
        writes to the store."""
        keeper = self.child.poll() is None and self.child_named('wirebird-keeper')
        others = [keeper, *children_of(keeper)] if keeper else []
        self.child.kill()
        self.wait_for_end()
        wait_for('the end of the engine', lambda: not any(map(status_of, others)))

    def kill_child(self, name, number=SIGKILL):
        """Signals a descendant on purpose, and declares that it may end. Returns its process id.

        `name` is a process id, 'wirebird-control', 'wirebird-srv', 'wirebird-keeper' or
        'wirebird-engine'."""
        def find():
            return next((pid for pid in descendants_of(self.child.pid) if status_of(pid) and
                         (name_of(pid).startswith(name[:15]) or arguments_of(pid)[:1] == [name]) and
                         not {'-t', '-v', '--version'} & set(arguments_of(pid))), None)

        pid = name if isinstance(name, int) else wait_for('the process ' + name, find)
        kill_on_purpose(pid, number)
        return pid

    def begin_close(self):
        """Sends SIGINT to Wirebird, which may be paused or run below a wrapper. Nothing is checked
        at the end of any other program, so that is killed. Returns whether it was Wirebird."""
        self.child.watch_own_logs()
        family = [self.child.pid, *descendants_of(self.child.pid)]
        pid = next((each for each in family if program_of(each) == 'wirebird'), None)
        if pid is None and (self.child.poll() is not None or program_of(self.child.pid) == ''):
            return self.is_ours  # it has ended by itself, or is doing so
        if pid is None:
            self.child.kill()
            return False
        for each in family:
            resume_if_paused(each)
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGINT)
        return True


def close_all(servers):
    """Stops the servers side by side. The test itself judges those whose end it has seen."""
    running = [each for each in dict.fromkeys(servers) if each.child.returncode is None]
    errors = []
    for server, is_wirebird in [(each, each.begin_close()) for each in running]:
        try:
            code = server.wait_for_end()
        except subprocess.TimeoutExpired:
            server.kill()
            errors.append(f'process {server.child.pid} does not stop')
            continue
        # A failed start gives exit code 1. faults.py finds fatal signals.
        if is_wirebird and 0 < code != LOST_DEVICE and 'Server is ready' in server.log:
            errors.append(f'process {server.child.pid} has ended with exit code {code}')
    if errors:
        raise Failure('\n'.join(errors))


def cluster(binaries, config='', name='c', **how):
    """Returns the servers NAME1, NAME2... when all are healthy and have routes to each other.

    `config` is text, or a function from the index of a server to text."""
    ports, servers = [free_port() for _ in binaries], []
    urls = ', '.join(f'"nats://127.0.0.1:{port}"' for port in ports)
    for index, (binary, port) in enumerate(zip(binaries, ports)):
        text = (f'server_name: {name}{index + 1}\n{config(index) if callable(config) else config}\n'
                f'cluster {{ name: {name}, listen: "127.0.0.1:{port}", routes: [{urls}] }}\n')
        servers.append(Server(binary, config=text, wait='monitoring', **how))
        servers[-1].route_port = port
    for each in servers:
        wait_for('the routes', lambda: (
            len({route['remote_id'] for route in each.routes()}) == len(servers) - 1))
        each.wait_for_status('/healthz')
    return servers
