"""The NATS client of the tests."""

import collections
import itertools
import json
import re
import select
import time

from .connection import Connection, as_bytes, as_text
from .waits import Failure, retry, wait_for

# JetStream has no leader at the moment, or a stream or a consumer is offline. Clients retry these.
UNAVAILABLE = 10008, 10118, 10119

marks = itertools.count()


class Message(collections.namedtuple('Message', 'subject sid reply headers body')):
    """All fields are text. `headers` is the whole block, or empty."""

    @property
    def data(self):
        """The body as the bytes that were sent."""
        return as_bytes(self.body)

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def fields(self):
        """The headers by name."""
        pairs = (line.partition(':') for line in self.headers.split('\r\n')[1:-2])
        return {name: value.removeprefix(' ') for name, _, value in pairs}

    @property
    def error_code(self):
        """The `err_code` of a JetStream error, or None."""
        found = re.search(r'"error": ?{[^}]*"err_code": ?(\d+)', self.body)
        return int(found[1]) if found else None

    @property
    def is_no_responders(self):
        return self.headers.startswith('NATS/1.0 503')


class Client(Connection):
    """Connects, logs in, and sorts what it reads into `messages`, `errors` and `infos`.

    `login` is a user whose password is its name, `key` signs the nonce, `tls` is an SSLContext, and
    other keywords go into CONNECT. A refused login raises nothing: `outcome` is 'PONG', the text of
    an -ERR, or 'closed'. With wait=False, finish() waits for the outcome."""

    def __init__(self, to, login=None, /, *, key=None, tls=None, wait=True, **options):
        super().__init__(to)
        self.messages, self.errors, self.infos = [], [], []
        self.pings = self.pongs = self.requests = 0
        self.outcome = None
        if not self.wait(lambda: self.infos):
            raise Failure(f'closed without INFO: {self.errors}')
        self.cid = self.info.get('client_id')
        if tls:
            self.secured(tls)
        connect = {'verbose': False, 'pedantic': False, 'lang': 'py', 'version': '1.2.3',
                   'protocol': 1, 'headers': True, 'no_responders': options.get('headers', True)}
        if login:
            connect |= {'user': login, 'pass': login}
        if key:
            connect['sig'] = key.sign(self.info['nonce'])
        self.send(f'CONNECT {json.dumps(connect | options)}\r\nPING\r\n')
        if wait and self.finish() != 'PONG':
            self.wait(lambda: self.pongs)  # after a refusal, until the server closes

    def finish(self):
        """Waits for the next PONG or error, and returns the outcome."""
        pongs, errors = self.pongs, len(self.errors)
        self.wait(lambda: self.pongs > pongs or self.errors[errors:])
        if self.received.startswith(b'INFO '):  # `connect_info` arrives with the first PONG
            self.read_operation()
        self.outcome = 'PONG' if self.pongs > pongs else (self.errors[errors:] or ['closed'])[0]
        return self.outcome

    def ending(self):
        """Waits for the server to close the connection. Returns its last error, or ''."""
        self.wait(lambda: False)
        return self.errors[-1] if self.errors else ''

    def publish(self, subject, body='', reply='', headers=''):
        """`body`: text or bytes. `headers`: a dict, or lines that end in CRLF."""
        if isinstance(headers, dict):
            headers = ''.join(f'{name}: {value}\r\n' for name, value in headers.items())
        block = as_bytes(f'NATS/1.0\r\n{headers}\r\n' if headers else '')
        data = block + as_bytes(body)
        words = ['HPUB' if block else 'PUB', subject, reply, len(block), str(len(data))]
        line = ' '.join(str(each) for each in words if each)
        self.send(as_bytes(line) + b'\r\n' + data + b'\r\n')

    def subscribe(self, subject, sid=None):
        """`subject` may be followed by a queue group. The default `sid` is a new one."""
        self.send(f'SUB {subject} {f"s{next(marks)}" if sid is None else sid}\r\n')
        return self.flush()

    def flush(self):
        """Returns when the server has handled all that was sent, or has closed the connection."""
        wanted = self.pongs + 1
        self.send('PING\r\n')
        self.wait(lambda: self.pongs >= wanted)
        return self

    def errors_of(self, text):
        """Sends operations, and returns the errors that they cause."""
        before = len(self.errors)
        self.send(text)
        return self.flush().errors[before:]

    def wait(self, condition):
        """Reads until the condition holds or the connection ends. Returns the condition."""
        deadline = time.monotonic() + self.patience
        while not condition() and not self.is_closed:
            self.read_operation(deadline)
        return condition()

    def take(self, wanted=None):
        """Waits for the first message, and removes it from `messages`. `wanted` restricts that to
        a subject, or to the messages for which a function is true."""
        matches = wanted if callable(wanted) else lambda each: wanted in (None, each.subject)
        found = self.wait(lambda: next(filter(matches, self.messages), None))
        if not found:
            raise Failure(f'closed while waiting for a message: {self.errors}')
        self.messages.remove(found)
        return found

    def event(self, subject):
        return self.take(subject).json

    def new_inbox(self):
        self.requests += 1
        return f'_INBOX.{self.infos[0]["server_id"]}.{self.cid}.{self.requests}'

    def send_request(self, subject, body='', headers=''):
        """Returns the subject on which any number of answers arrive."""
        inbox = self.new_inbox()
        self.send(f'SUB {inbox} r{self.requests}\r\n')
        self.publish(subject, body, inbox, headers)
        return inbox

    def request(self, subject, body='', headers=''):
        """Sends a request once, and returns the first answer."""
        inbox = self.new_inbox()
        self.send(f'SUB {inbox} r{self.requests}\r\nUNSUB r{self.requests} 1\r\n')
        self.publish(subject, body, inbox, headers)
        return self.take(inbox)

    def ask(self, subject, /, **options):
        """The answer to `$SYS.REQ.subject` as JSON; None if there is no responder."""
        answer = self.request('$SYS.REQ.' + subject, json.dumps(options) if options else '')
        return None if answer.is_no_responders else answer.json

    def read_operation(self, deadline=None):
        if not self.read_until(lambda: b'\r\n' in self.received, deadline):
            return
        line, self.received = self.received.split(b'\r\n', 1)
        verb, _, rest = as_text(line).partition(' ')
        if verb in ('MSG', 'HMSG'):
            self.read_message(rest.split(), verb == 'HMSG')
        elif verb == 'INFO':
            self.info = json.loads(rest)
            self.infos.append(self.info)
        elif verb == '-ERR':
            self.errors.append(rest.strip("'"))
        elif verb == 'PING':
            self.pings += 1
            self.send('PONG\r\n')
        elif verb == 'PONG':
            self.pongs += 1

    def read_message(self, words, has_headers):
        total = int(words.pop())
        split = int(words.pop()) if has_headers else 0
        if not self.read_until(lambda: len(self.received) >= total + 2):
            return
        data, self.received = self.received[:total], self.received[total + 2:]
        self.messages.append(Message(words[0], words[1], ''.join(words[2:]),
                                     as_text(data[:split]), as_text(data[split:])))


def connect(to, login=None, /, **options):
    """Returns a Client that the server has admitted."""
    made = Client(to, login, **options)
    if made.outcome != 'PONG':
        raise Failure(f'the login failed: {made.outcome}')
    return made


def repeat(client, subject, is_wanted, body='', headers='', most=240, despite=()):
    """Sends a request four times a second until an answer is wanted, and returns that answer.

    This is for servers that are known to drop requests, such as a cluster without a leader. A
    JetStream error fails the test, unless its code is in UNAVAILABLE or in `despite`."""
    inbox, answers, sent = client.new_inbox(), [], 0
    client.subscribe(inbox, inbox)

    def wanted_within(seconds):
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            take_arrived([client], left)
            if client.is_closed:
                raise Failure(f'closed while waiting for an answer to {subject}: {client.errors}')
            answers[:] = [each for each in client.messages if each.sid == inbox]
            if found := next(filter(is_wanted, answers), None):
                return found
        return None

    def attempt():
        nonlocal sent
        sent += 1
        client.publish(subject, body, inbox, headers)
        if found := wanted_within(0.25):
            return found
        refusals = [one for one in answers if one.error_code not in (None, *UNAVAILABLE, *despite)]
        # A slow request can succeed after the server has refused a repetition of it.
        if refusals and not (found := len(answers) < sent and wanted_within(client.patience)):
            raise Failure(f'{subject} has failed: {refusals[0].body}')
        return found
    return retry('a request to ' + subject, attempt, most)


def retry_login(log_in, *errors, most=300):
    """Calls log_in() until it returns an admitted Client. Any refusal but `errors` fails."""
    def attempt():
        client = log_in()
        if client.outcome not in ('PONG', *errors):
            raise Failure(f'the login failed: {client.outcome}')
        return client.outcome == 'PONG' and client
    return retry('a login', attempt, most, 0.1)


def take_arrived(clients, seconds=0.02):
    """Reads what arrives at any of the clients within that time."""
    poller = select.poll()  # select() fails once a test has more than 1024 descriptors
    for each in clients:
        poller.register(each.socket, select.POLLIN)
    ready = dict(poller.poll(1000 * seconds))
    for each in clients:
        if each.socket.fileno() in ready or each.received:
            each.flush()


def settle(publishers, subscribers):
    """Returns when each publisher's server knows what the subscribers have asked for, and all that
    the publishers have sent has arrived. The clients are of one account, and their links have
    sent their first lists of interest."""
    mark = f'mark.{next(marks)}'
    for each in subscribers:
        each.subscribe(mark, mark)

    def has_arrived():
        missing = [
            number for number in range(len(publishers)) if not all(
                any(one.subject == mark and one.body == str(number) for one in each.messages)
                for each in subscribers)]
        for number in missing:
            publishers[number].publish(mark, str(number))
        take_arrived(subscribers, 0.05 if missing else 0)
        return not missing

    wait_for('a marker from each publisher', has_arrived)
    for each in subscribers:
        each.send(f'UNSUB {mark}\r\n')
        each.flush()
        each.messages = [one for one in each.messages if one.subject != mark]


def drain(client):
    """Returns the messages that the client has got, and forgets them."""
    taken, client.messages = client.messages, []
    return taken
