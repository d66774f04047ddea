"""The MQTT 3.1.1 client of the tests, and functions that encode its packets."""

import collections
import contextlib
import itertools
import ssl
import time

from .connection import Connection, as_bytes, as_text
from .waits import Failure

# The first byte of each packet.
CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL = 0x10, 0x20, 0x30, 0x40, 0x50, 0x62
PUBCOMP, SUBSCRIBE, SUBACK, UNSUBSCRIBE, UNSUBACK = 0x70, 0x82, 0x90, 0xa2, 0xb0
PINGREQ, PINGRESP, DISCONNECT = 0xc0, 0xd0, 0xe0
NOT_AUTHORIZED, REFUSED = 5, 0x80  # in CONNACK and in SUBACK

Publish = collections.namedtuple('Publish', 'topic body qos retain dup id',
                                 defaults=('', 0, False, False, 0))


def word(number):
    return number.to_bytes(2, 'big')


def string(text):
    return word(len(as_bytes(text))) + as_bytes(text)


def length(size):
    return bytes([size]) if size < 128 else bytes([size & 127 | 128]) + length(size >> 7)


def packet(first, *parts):
    body = b''.join(parts)
    return bytes([first]) + length(len(body)) + body


def connect_packet(name='', user=None, password=None, clean=True, will=None, keep_alive=0):
    """The default password is the user's name. `will` has the first fields of a Publish."""
    flags, fields = 2 * clean, [name]
    if will:
        will = Publish(*will)
        flags |= 4 | will.qos << 3 | will.retain << 5
        fields += will[:2]
    if user is not None:
        flags |= 0xc0
        fields += user, user if password is None else password
    return packet(CONNECT, string('MQTT'), bytes([4, flags]), word(keep_alive),
                  *map(string, fields))


def publish_packet(*fields, **named):
    one = Publish(*fields, **named)
    return packet(PUBLISH | one.dup << 3 | one.qos << 1 | one.retain, string(one.topic),
                  word(one.id) if one.qos else b'', as_bytes(one.body))


class Device(Connection):
    """Sorts what it reads into `messages` and `replies`. It acknowledges each PUBLISH and PUBREL
    unless `acknowledges` is false. `tls` is an SSLContext."""

    def __init__(self, to, port=None, tls=None):
        super().__init__(to, port)
        self.messages, self.replies, self.acknowledges = [], [], True
        self.unreleased = set()  # the ids of QoS 2 messages whose PUBREL has not arrived
        self.has_session = None
        self.ids = itertools.cycle(range(1, 1 << 16))
        if tls:
            self.secured(tls)

    def login(self, *fields, **named):
        self.send(connect_packet(*fields, **named))
        return self.connack()

    def connack(self):
        """Returns the return code, or None if the connection ends first."""
        with contextlib.suppress(ssl.SSLError):
            self.wait(lambda: self.replies or self.messages)
        assert not self.messages, 'CONNACK is not the first packet'
        if not self.replies:
            return None
        body = self.reply(CONNACK)
        self.has_session = bool(body[0])
        return body[1]

    def publish(self, topic, body='', qos=0, retain=False):
        """Returns when the exchange that this QoS requires is complete."""
        number = next(self.ids)
        self.send(publish_packet(topic, body, qos, retain, id=number))
        if qos:
            self.reply(PUBACK if qos == 1 else PUBREC, number)
        if qos == 2:
            self.answer(PUBREL, number).reply(PUBCOMP, number)
        return self

    def granted(self, *filters, qos=0):
        """Subscribes, and returns the codes of SUBACK."""
        number = next(self.ids)
        self.send(packet(SUBSCRIBE, word(number), *(string(one) + bytes([qos]) for one in filters)))
        return list(self.reply(SUBACK, number)[2:])

    def subscribe(self, *filters, qos=0):
        codes = self.granted(*filters, qos=qos)
        assert codes == [qos] * len(filters), (filters, codes)
        return self

    def unsubscribe(self, *filters):
        number = next(self.ids)
        self.send(packet(UNSUBSCRIBE, word(number), *map(string, filters)))
        self.reply(UNSUBACK, number)
        return self

    def answer(self, first, number):
        self.send(packet(first, word(number)))
        return self

    def ping(self):
        self.send(packet(PINGREQ))
        self.reply(PINGRESP)
        return self

    def flush(self):
        """Waits for the answers to all earlier packets. After 0.25 s, PINGRESP may overtake them,
        which UNSUBACK never does."""
        began = time.monotonic()
        self.ping()
        return self if time.monotonic() - began < 0.1 else self.unsubscribe('flush')

    def finish_exchanges(self):
        self.wait(lambda: not self.unreleased)
        return self.flush()

    def disconnect(self):
        self.finish_exchanges().send(packet(DISCONNECT))
        self.rest()
        self.close()

    def ending(self):
        """Waits for the server to close the connection. Returns the replies that nobody took."""
        with contextlib.suppress(ssl.SSLError):
            self.wait(lambda: False)
        return self.replies

    def wait(self, condition):
        """Reads until the condition holds or the connection ends. Returns the condition."""
        deadline = time.monotonic() + self.patience
        while not condition() and self.read_packet(deadline):
            pass
        return condition()

    def reply(self, first, number=None):
        """Waits for such a packet, removes it from `replies`, and returns its body."""
        front = b'' if number is None else word(number)
        found = self.wait(lambda: next((each for each in self.replies
                                        if each[0] == first and each[1].startswith(front)), None))
        if not found:
            raise Failure(f'closed while waiting for packet {first:#x}: {self.replies}')
        self.replies.remove(found)
        return found[1]

    def take(self):
        if not self.wait(lambda: self.messages):
            raise Failure('closed while waiting for a message')
        return self.messages.pop(0)

    def bounds(self):
        """Where the body of the first packet begins and ends, if all of it has arrived."""
        size = 0
        for index, byte in enumerate(self.received[1:5]):
            size |= (byte & 127) << 7 * index
            if byte < 128:
                end = index + 2 + size
                return (index + 2, end) if len(self.received) >= end else None
        return None

    def read_packet(self, deadline=None):
        """Returns False if the connection has ended."""
        if not self.read_until(self.bounds, deadline):
            return False
        begin, end = self.bounds()
        first, body, self.received = self.received[0], self.received[begin:end], self.received[end:]
        if first & 0xf0 == PUBLISH:
            self.on_publish(first, body)
        elif first == PUBREL and self.acknowledges:
            self.unreleased.discard(number := int.from_bytes(body[:2], 'big'))
            self.answer(PUBCOMP, number)
        else:
            self.replies.append((first, body))
        return True

    def keep(self, topic, rest, *fields):
        self.messages.append(Publish(topic, as_text(rest), *fields))

    def on_publish(self, first, body):
        qos, topic_end = first >> 1 & 3, 2 + int.from_bytes(body[:2], 'big')
        id_end = topic_end + (2 if qos else 0)
        number = int.from_bytes(body[topic_end:id_end], 'big')
        assert bool(number) == bool(qos), body
        if qos < 2 or number not in self.unreleased:
            self.keep(as_text(body[2:topic_end]), body[id_end:], qos, bool(first & 1),
                      bool(first & 8), number)
        if qos and self.acknowledges:
            self.answer(PUBACK if qos == 1 else PUBREC, number)
            if qos == 2:
                self.unreleased.add(number)


class WebDevice(Device):
    """The same over WebSocket. Each send() is one frame. `headers` are lines that end in CRLF."""

    def __init__(self, to, port=None, tls=None, headers='', path='/mqtt', protocols='mqtt'):
        super().__init__(to, port, tls)
        self.frames = Connection(self.socket)
        self.frames.send(
            f'GET {path} HTTP/1.1\r\nHost: localhost\r\n'
            'Upgrade: websocket\r\nConnection: Upgrade\r\n'
            'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n'
            f'Sec-WebSocket-Protocol: {protocols}\r\n{headers}\r\n')
        self.response = as_text(self.frames.read_through(b'\r\n\r\n'))
        assert self.response.startswith('HTTP/1.1 101'), self.response

    def send(self, data):
        size = len(data)
        coded = (bytes([0x80 | size]) if size < 126 else b'\xfe' + word(size) if size < 1 << 16
                 else b'\xff' + size.to_bytes(8, 'big'))
        super().send(b'\x82' + coded + 4 * b'\xff' + data.translate(bytes(range(255, -1, -1))))

    def read_until(self, is_enough, deadline=None):
        def read(count):
            frames = self.frames
            self.is_closed |= not frames.read_until(lambda: len(frames.received) >= count, deadline)
            taken, frames.received = frames.received[:count], frames.received[count:]
            return taken

        while not is_enough():
            if self.is_closed or len(head := read(2)) < 2:
                return False
            size = head[1]
            if size >= 126:
                size = int.from_bytes(read(2 if size == 126 else 8), 'big')
            payload = read(size)
            if head[0] == 0x88:
                self.is_closed = True
            else:
                assert head[0] & 0x7f in (0, 2), f'not a binary frame: {head}'
                self.received += payload
        return True
