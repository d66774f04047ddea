"""A script in the place of a frozen storage engine, which shows the order on the engine's links."""

import contextlib
import json
import os
import pathlib
import re
import signal
import urllib.parse

from tests.harness import Connection
from tests.harness.processes import arguments_of, status_of
from tests.harness.waits import wait_for


@contextlib.contextmanager
def frozen_engine(node):
    os.kill(pid := node.engine(), signal.SIGSTOP)
    try:
        wait_for('the engine to stop', lambda: all(
            status_of(task).get('State', 'T')[0] == 'T'
            for task in os.listdir(f'/proc/{pid}/task')))
        yield pid
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)


class Link(Connection):
    """The leaf connection of one account."""

    def __init__(self, user, password, port):
        super().__init__(int(port))
        login = {'user': user, 'pass': password, 'server_id': 'NSCRIPT'}
        self.greeted().send(f'CONNECT {json.dumps(login)}\r\n')
        self.catch_up()
        self.catch_up()  # follows the PONG for the PING behind the first list of interest

    def catch_up(self):
        """Answers the PINGs that have arrived."""
        self.lines_after('')

    def unanswered_through(self, end):
        """As read_through(), but answers no PING."""
        assert self.read_until(lambda: end in self.received), self.received[-300:]
        taken, self.received = self.received.split(end, 1)
        return taken + end


class ScriptedEngine:
    """Opens the links that the engine with this process id has. `links` has them by account."""

    def __init__(self, pid):
        arguments = arguments_of(pid)
        config = pathlib.Path(arguments[arguments.index('--config') + 1].replace('self', str(pid)))
        self.links = {}
        for user, password, port in re.findall(r'nats://(\S+?):(\w+)@127\.0\.0\.1:(\d+)',
                                               config.read_text(encoding='utf-8')):
            account = urllib.parse.unquote(user)
            self.links[account] = Link(account, password, port)
        self.system = next(iter(self.links.values()))

    def next_call(self):
        """Returns the subject of the next API request without its prefix, and its reply subject."""
        subject, reply = self.system.line('HMSG $JS.API.').split()[1:3]
        return subject.removeprefix('$JS.API.'), reply
