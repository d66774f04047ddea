"""A process that calls libwirebird for a test; see driver.cc."""

import os
import select
import subprocess
import urllib.parse

from tests.harness import PATIENCE, cleanup

STATUSES = ('ok timeout full no_responders server_error disconnected reconnected closed invalid '
            'failed').split()
LONG = int(PATIENCE * 1000)


class Library:
    def __init__(self, url=None, /, **options):
        self.child = cleanup.enter_context(subprocess.Popen(
            os.environ['WIREBIRD_DRIVER'], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        cleanup.callback(self.child.kill)
        # A periodic PING would hide a lost wake-up.
        for name, value in ({'ping_ms': -1} | options).items():
            self('set', name.replace('_', '-'), value)
        if url:
            self('connect', url)

    def start(self, *words):
        line = ''.join(urllib.parse.quote(str(word)) + ' ' for word in words)
        self.child.stdin.write(line.encode() + b'\n')
        self.child.stdin.flush()

    def finish(self, gives='ok'):
        """Returns the results of the call. After an error, the last one is its text."""
        assert select.select([self.child.stdout], [], [], 2 * PATIENCE)[0], 'the call hangs'
        line = self.child.stdout.readline()
        assert line, f'the driver has ended with {self.child.wait()}'
        status, *results = map(urllib.parse.unquote, line.split(b' ')[:-1])
        self.status = STATUSES[int(status)]
        assert self.status in gives.split(), (self.status, results)
        return results

    def __call__(self, *words, gives='ok'):
        self.start(*words)
        return self.finish(gives)

    def subscribe(self, *words):
        number, = self('subscribe', *words)
        self('flush', LONG)
        return number

    def payload(self):
        return self('next', LONG)[1]

    def close(self):
        """A sanitizer reports leaks by the exit code."""
        self.child.stdin.close()
        assert self.child.wait(PATIENCE) == 0
