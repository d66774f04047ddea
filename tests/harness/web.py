"""The little of HTTP that tests need."""

import http.client
import json
import socket

from .waits import PATIENCE, Failure, wait_for


class UnixConnection(http.client.HTTPConnection):
    """HTTP over a unix socket."""

    def __init__(self, path):
        super().__init__('localhost', timeout=PATIENCE)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE)
        wait_for('a listener at ' + self.path, self.is_taken)

    def is_taken(self):
        """The file is there a moment before its server listens."""
        try:
            self.sock.connect(self.path)
        except ConnectionRefusedError:
            return False
        return True


def ask(connection, method, target):
    """Status and text of one answer on a connection of its own."""
    try:
        connection.request(method, target)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


class Answer:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    @property
    def kind(self):
        return self.headers.get('content-type')

    @property
    def json(self):
        try:
            return json.loads(self.body)
        except ValueError:
            raise Failure(f'no JSON: {self.status} {self.headers} {self.body[:300]!r}') from None
