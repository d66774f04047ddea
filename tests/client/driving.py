"""A process that calls libwirebird for a test; see driver.cc."""

import collections
import os
import select
import subprocess
import urllib.parse

from tests.harness import PATIENCE, Skipped, cleanup, folder, retry

STATUSES = ('ok timeout full no_responders server_error disconnected reconnected closed invalid '
            'failed login_refused outcome caught_up stopped').split()
LONG = int(PATIENCE * 1000)
LONG_US = 1000 * LONG

Outcome = collections.namedtuple(
    'Outcome', 'tag status code sequence is_duplicate subscription payload reason')
Info = collections.namedtuple(
    'Info', 'status transport address name max_payload backlog open_calls is_tls is_lame_duck')


def with_hosts(text):
    """The prefix of a command that knows these hosts, and asks 127.0.0.1 about other names."""
    if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
        raise Skipped('important: needs root for a network namespace')
    files = folder()
    (files / 'hosts').write_text(f'127.0.0.1 localhost\n{text}\n')
    (files / 'resolv.conf').write_text('nameserver 127.0.0.1\n')
    mounts = (f'mount --bind "$0/{name}" /etc/{name} && ' for name in ('hosts', 'resolv.conf'))
    return 'unshare', '-m', 'sh', '-c', ''.join(mounts) + 'exec "$@"', files


class Library:
    def __init__(self, url=None, /, prefix=(), **options):
        self.child = cleanup.enter_context(subprocess.Popen(
            [*prefix, os.environ['WIREBIRD_DRIVER']], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        self.is_in_call = False
        cleanup.callback(self.end)
        # A periodic PING would hide a lost wake-up.
        for name, value in ({'ping_ms': -1} | options).items():
            self('set', name.replace('_', '-'), value)
        if url:
            self('connect', url)

    def start(self, *words):
        line = ''.join(urllib.parse.quote(str(word)) + ' ' for word in words)
        self.is_in_call = True
        self.child.stdin.write(line.encode() + b'\n')
        self.child.stdin.flush()

    def finish(self, gives='ok'):
        """Returns the results of the call. After an error, the last one is its text."""
        assert select.select([self.child.stdout], [], [], 2 * PATIENCE)[0], 'the call hangs'
        line = self.child.stdout.readline()
        assert line, f'the driver has ended with {self.child.wait()}'
        self.is_in_call = False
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

    def outcome(self, event='outcome'):
        """Sleeps on the descriptor until the next event, which must be of this kind."""
        tag, status, *numbers, payload, reason = self('wait', 'descriptor', gives=event)
        return Outcome(int(tag), status, *map(int, numbers), payload, reason)

    def call(self, verb, *words, gives='ok'):
        """Starts a call, and returns its outcome."""
        self(verb, 7, LONG_US, *words)
        ended = self.outcome()
        assert ended.tag == 7 and ended.status in gives.split(), ended
        return ended

    def info(self):
        words = self('info')
        return Info(*words[:4], *map(int, words[4:]))

    def expect_readable(self):
        """A timer that expires at once signals buffered input, and its interrupt can be late."""
        retry('a readable descriptor', lambda: self('is_readable') == ['1'], most=20)

    def stop_work(self):
        """Ends the call `work`. Sets `sent`, `events`, and `numbers` for each subject."""
        *words, sent = self()
        self.sent, self.events, self.numbers = int(sent), [], collections.defaultdict(list)
        for word in words:
            if '=' in word:
                subject, number = word.split('=')
                self.numbers[subject].append(int(number))
            else:
                call, status = word.split(':')
                self.events.append(f'{call} {STATUSES[int(status)]}')
        return self

    def close(self):
        self.child.stdin.close()
        assert self.child.wait(PATIENCE) == 0

    def end(self):
        """Only a driver that exits by itself checks for leaks. A call may never return."""
        try:
            if not self.is_in_call and self.child.returncode is None:
                self.close()
        finally:
            self.child.kill()
