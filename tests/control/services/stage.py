"""A server with catalogue and gateway, and services for it to find. All end with the test."""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import tempfile
import threading

from tests import harness as server
from tests.harness import cleanup


def folder():
    """One that the user of wirebird-control can read."""
    scratch = tempfile.TemporaryDirectory(dir='/tmp')
    made = pathlib.Path(cleanup.enter_context(scratch))
    made.chmod(0o755)
    return made


class Node(server.Server):
    """`services`: lines of that block; `more`: other lines of the configuration."""

    def __init__(self, services='', more='', is_healthy=True, **how):
        self.gateway = server.free_port()
        self.file = folder() / 'conf'
        self.write(services, more)
        super().__init__(os.environ['WIREBIRD_BINARY'], '-c', str(self.file), **how)
        if is_healthy:
            self.await_status('/_health', 200)

    def write(self, services, more):
        self.file.write_text(f'services {{ gateway: "127.0.0.1:{self.gateway}"\ntimeout: "60s"\n'
                             f'{services}\n}}\n{more}\n')

    def reload(self, services='', more=''):
        self.write(services, more)
        self.child.send_signal(signal.SIGHUP)

    def connection(self):
        made = http.client.HTTPConnection('127.0.0.1', self.gateway, timeout=server.PATIENCE)
        return cleanup.enter_context(contextlib.closing(made))

    def call(self, target, body=None, method=None, **headers):
        with contextlib.closing(self.connection()) as connection:
            connection.request(method or ('GET' if body is None else 'POST'), target, body,
                               {name.replace('_', '-'): value for name, value in headers.items()})
            response = connection.getresponse()
            return server.Answer(response.status, response.headers, response.read())

    def await_status(self, target, status):
        def has_it():
            self.read_log()
            with contextlib.suppress(ConnectionError):  # control may be restarting
                return self.call(target).status == status
        server.wait_for(f'{status} for {target}', has_it)

    def open(self, sent=b''):
        """A socket to the gateway, which may cut it at any time."""
        made = socket.create_connection(('127.0.0.1', self.gateway), server.PATIENCE)
        made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(ConnectionError):
            made.sendall(sent)
        return cleanup.enter_context(made)

    def services(self):
        answer = self.get('/servicez')
        return {one['name']: one for one in answer.json['services']} if answer.status == 200 else {}

    def await_instances(self, name, count):
        server.wait_for(f'{count} of {name}',
                        lambda: self.services().get(name, {}).get('num_instances', 0) == count)

    def metric(self, name):
        found = re.search(f'^wirebird_{re.escape(name)} (.*)', self.get('/metrics').body, re.M)
        return int(found[1]) if found else 0

    def services_pid(self):
        """Without a cluster, control has no other child."""
        control, = self.children()
        return int(pathlib.Path(f'/proc/{control}/task/{control}/children').read_text())


def rest_of(connection):
    with connection.makefile('rb') as file:
        return file.read()


class Responder:
    """Answers on a thread of its own. `handlers`: for each `SUBJECT [QUEUE]`, a function from
    subject, headers and body to a body, to (headers, body), or to None for no answer."""

    def __init__(self, node, handlers, **login):
        self.client = node.client(**login)
        self.handlers = list(handlers.values())
        self.is_frozen = False
        self.pongs = threading.Semaphore(0)
        self.client.patience = 86400  # it may be idle for as long as the test runs
        self.client.send(''.join(f'SUB {one} {sid}\r\n' for sid, one in enumerate(handlers)))
        threading.Thread(target=self.serve, daemon=True).start()
        cleanup.callback(self.stop)
        self.flush()

    def flush(self):
        self.client.send('PING\r\n')
        assert self.pongs.acquire(timeout=server.PATIENCE)

    def serve(self):
        with contextlib.suppress(OSError):
            while not self.client.is_closed:
                pongs = self.client.pongs
                self.client.read_operation()
                if self.client.pongs > pongs:
                    self.pongs.release()
                for message in server.drain(self.client):
                    self.answer(message)

    def answer(self, message):
        handler = self.handlers[int(message.sid)]
        made = None if self.is_frozen else handler(message.subject, message.fields, message.data)
        if made is None:
            return
        headers, body = made if isinstance(made, tuple) else ({}, made)
        self.client.publish(message.reply, body, headers=headers)

    def stop(self):
        with contextlib.suppress(OSError):
            self.client.socket.shutdown(socket.SHUT_RDWR)
        self.client.close()


def announce(node, name, own_id, version='1.0.0', endpoints=None, address=None, **login):
    """A $SRV service, once a catalogue has confirmed it. `endpoints`: subjects by name; each
    answers with the id."""
    endpoints = endpoints or {}
    stats = json.dumps({
        'name': name, 'id': own_id, 'version': version, 'metadata': address and {'http': address},
        'endpoints': [{'name': key, 'subject': subject, 'num_requests': 5, 'num_errors': 2}
                      for key, subject in endpoints.items()]}).encode()
    asked = threading.Event()
    served = {f'{one} q': lambda *_: own_id.encode() for one in endpoints.values()}
    made = Responder(node, served | {
        f'$SRV.STATS.{name}.{own_id}': lambda *_: asked.set() or stats,
        '$SRV.STATS': lambda *_: stats}, **login)
    assert asked.wait(server.PATIENCE)
    made.flush()  # the thread has answered,
    made.flush()  # and the broker has passed that on
    server.wait_for('its entry', lambda: f'"{own_id}"' in node.get(f'/servicez?name={name}').body)
    return made


def http_service(respond):
    """Calls `respond` with each request, which has `body`. It returns a body, or writes to `wfile`
    and returns None, after which the connection closes. Returns the address."""
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = 'HTTP/1.1'

        def serve(self):
            self.body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
            made = respond(self)
            self.close_connection = made is None
            if made is not None:
                self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n' % len(made) +
                                 (b'' if self.command == 'HEAD' else made))

        do_GET = do_HEAD = do_POST = do_PUT = serve

    made = cleanup.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
    made.handle_error = lambda *_: None  # the gateway may close first
    made.socket.listen(256)
    threading.Thread(target=made.serve_forever, args=[0.02], daemon=True).start()
    cleanup.callback(made.shutdown)
    return f'127.0.0.1:{made.server_port}'


def main(tests):
    os.umask(0o022)
    server.main(tests)
