"""A JetStream client that uses the protocol as the official libraries do."""

import itertools
import json

from tests.harness import Client

numbers = itertools.count(1)
SLOW_LINE = 250_000  # bytes a second, which are 2 Mbit/s
TIMEOUT_SECONDS = 5  # of a call in nats.go and nats.js


class WrongResult(Exception):
    """The library would give its program an error or a false answer."""


def require(condition, fault):
    if not condition:
        raise WrongResult(fault)


def sequence_of(delivery):
    """The sequence number in the stream."""
    return int(delivery.reply.split('.')[-4])


def is_last(delivery):
    """Whether the consumer had nothing pending after this delivery."""
    return delivery.reply.endswith('.0')


class Application(Client):
    """All responses arrive on one subscription. Client.request() subscribes for each request, and
    that change of interest would make the server order more than it does for a real library.

    The sid of every other subscription is its subject.

    With a `line_rate` in bytes a second, a call times out if too many bytes precede its response.
    These bytes are counted, so the result does not depend on the speed of the machine."""

    line_rate = None

    def __init__(self, server):
        self.bytes_read, self.bytes_before = 0, {}  # the latter by the subject of a response
        super().__init__(server)
        self.responses = self.new_inbox()
        self.send(f'SUB {self.responses}.* responses\r\n')

    def read_message(self, words, has_headers):
        self.bytes_read += int(words[-1])
        super().read_message(words, has_headers)

    def new_inbox(self):
        return f'_INBOX.{next(numbers)}'

    def listen(self, subject=None):
        """Subscribes without a flush, by default to a new inbox. Returns the subject."""
        subject = subject or self.new_inbox()
        self.send(f'SUB {subject} {subject}\r\n')
        return subject

    def leave(self, subject):
        self.send(f'UNSUB {subject}\r\n')
        return self

    def begin_request(self, subject, body=''):
        """Returns the subject of the response."""
        reply = f'{self.responses}.{next(numbers)}'
        self.bytes_before[reply] = self.bytes_read
        self.publish(subject, body, reply)
        return reply

    def begin_call(self, name, /, **body):
        return self.begin_request('$JS.API.' + name, json.dumps(body) if body else '')

    def response(self, reply):
        """Waits for a response, and returns its JSON."""
        answer = self.take(reply)
        in_front = self.bytes_read - self.bytes_before.pop(reply)
        require(not self.line_rate or in_front < self.line_rate * TIMEOUT_SECONDS,
                'the call times out on a slow line')
        require(answer.body, 'the response is ' + answer.headers.partition('\r')[0])
        require('error' not in (result := answer.json), result.get('error', {}).get('description'))
        return result

    def call(self, name, /, **body):
        return self.response(self.begin_call(name, **body))

    def store(self, subjects, body='x'):
        """Publishes to each subject, awaits all acknowledgements, and returns the last sequence."""
        replies = [self.begin_request(each, body) for each in subjects]
        return [self.response(each)['seq'] for each in replies][-1]

    def arrived(self, inbox):
        """The deliveries that have been read and not yet taken."""
        return [each for each in self.messages if each.sid == inbox and each.reply]

    def delivery(self, inbox):
        """Waits for the next message of a consumer. Heartbeats are left out."""
        message = self.take(lambda each: each.sid == inbox and (
            each.reply or each.is_no_responders))
        require(not message.is_no_responders, 'the pull has no responder')
        return message

    def acknowledge(self, deliveries):
        """Without the flush, nats-server lets the next call overtake them most of the time."""
        for each in deliveries:
            self.publish(each.reply, '+ACK')
        self.flush()
