"""The far end of each kind of connection. A peer records all that an application would see."""

import asyncio
import contextlib
import errno
import json
import random
import socket
import ssl

from tests.harness import certificates, mqtt

PATTERN = random.Random(0).randbytes(1 << 16)


def payload(number, size):
    start = number * 251 % (len(PATTERN) - size)
    return number.to_bytes(4, 'big') + PATTERN[start:start + size - 4]


def line(verb, **fields):
    return f'{verb} {json.dumps(fields)}\r\n'.encode()


class Peer:
    """A NATS client. It subscribes to `inbox`, and publishes numbered messages to `outbox`.

    `received` counts the messages that have arrived whole and in order. `errors` has what the
    server has said about the connection, and `end` says how the connection has ended."""

    port, is_dialled = 'client', False
    SUBSCRIBE, PUBLISH, PING, GARBAGE = b'SUB %s 1\r\n', b'PUB', b'PING\r\n', b'GARBAGE\r\n'

    def __init__(self, connected, inbox, outbox, message_bytes):
        self.socket, self.message_bytes = connected, message_bytes
        self.inbox, self.outbox = inbox.encode(), outbox.encode()
        self.bytes_read = self.sent = self.received = self.pings = self.pongs = self.greetings = 0
        self.errors, self.end, self.is_intact = [], None, True
        self.input, self.output, self.has_said_all = bytearray(), asyncio.Queue(), False
        self.reading = asyncio.Event()
        self.reading.set()
        self.tasks = [asyncio.create_task(each) for each in (self.read(), self.write())]

    async def close(self):
        for task in self.tasks:
            task.cancel()
        for task in self.tasks:
            with contextlib.suppress(asyncio.CancelledError):
                await task
        self.socket.close()

    def on_error(self, number):
        # Linux reports a reset as EPIPE to a second call, and after a FIN.
        is_reset = number in (errno.ECONNRESET, errno.EPIPE, errno.ENOTCONN)
        self.end = self.end or ('reset' if is_reset else errno.errorcode[number])

    def has_failed(self):
        """Finds an error without reading."""
        if number := self.socket.take_error():
            self.on_error(number)
        return self.end

    async def read(self):
        while not self.end:
            await self.reading.wait()
            try:
                data = self.socket.recv(1 << 16)
            except BlockingIOError:
                await self.socket.ready(to_write=False)
            except OSError as error:
                self.on_error(error.errno)
            else:
                self.end = self.end or (None if data else 'closed')
                self.bytes_read += len(data)
                self.input += self.unwrap(data)
                while size := self.parse():
                    del self.input[:size]

    async def write(self):
        try:
            while (data := await self.output.get()) is not None:
                rest = memoryview(data)
                while rest:
                    try:
                        rest = rest[self.socket.send(rest):]
                    except BlockingIOError:
                        await self.socket.ready(to_write=True)
            self.socket.shutdown(socket.SHUT_WR)
        except OSError as error:
            self.on_error(error.errno)

    def wrap(self, data):
        return data

    def unwrap(self, data):
        return data

    def send(self, data):
        if not self.has_said_all:
            self.output.put_nowait(self.wrap(data))

    def parse(self):
        """Handles the first unit of `input`. Returns its size, or 0 if it is incomplete."""
        if not (size := self.input.find(b'\n') + 1):
            return 0
        text = bytes(self.input[:size]).strip()
        verb = text.partition(b' ')[0]
        if verb in (b'MSG', b'RMSG', b'LMSG'):
            end = size + int(text.split()[-1])
            if len(self.input) < end + 2:
                return 0
            if self.inbox in text.split():
                self.on_message(self.input[size:end])
            return end + 2
        if verb == b'PING':
            self.send(b'PONG\r\n')
        elif verb == b'-ERR':
            self.errors.append(text.decode())
        self.pongs += verb == b'PONG'
        self.greetings += verb in (b'INFO', b'CONNECT')
        return size

    def on_message(self, body):
        self.is_intact &= body == payload(self.received, self.message_bytes)
        self.received += 1

    def encode(self, body):
        return b'%s %s %d\r\n%s\r\n' % (self.PUBLISH, self.outbox, len(body), body)

    def publish(self, size):
        """Publishes about so many bytes, and at least one message unless `size` is 0."""
        if size:
            numbers = range(self.sent, self.sent + max(1, size // (self.message_bytes + 40)))
            self.sent = numbers.stop
            self.send(b''.join(self.encode(payload(each, self.message_bytes)) for each in numbers))

    def ping(self):
        self.pings += 1
        self.send(self.PING)

    def has_pongs(self):
        return self.pongs == self.pings

    def half_close(self):
        self.has_said_all = True
        self.output.put_nowait(None)

    def protocol_error(self):
        self.send(self.GARBAGE)
        self.has_said_all = True

    def greet(self):
        """Yields each condition that the handshake has to wait for."""
        yield lambda: self.greetings
        self.send(line('CONNECT', verbose=False))

    def log_in(self):
        yield from self.greet()
        self.send(self.SUBSCRIBE % self.inbox)
        self.ping()
        yield self.has_pongs


class TlsPeer(Peer):
    session = None

    def greet(self):
        yield lambda: self.greetings
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.session = certificates.context().wrap_bio(self.incoming, self.outgoing,
                                                       server_hostname='localhost')
        self.unwrap(b'')
        yield self.session.version
        self.send(line('CONNECT', verbose=False))

    def wrap(self, data):
        self.session.write(data)
        return self.outgoing.read()

    def unwrap(self, data):
        if not self.session:
            return data
        self.incoming.write(data)
        plain = bytearray()
        with contextlib.suppress(ssl.SSLWantReadError):
            while piece := self.session.read(1 << 16):
                plain += piece
            if 'close_notify' not in self.errors:
                self.errors.append('close_notify')
        if self.outgoing.pending:
            self.output.put_nowait(self.outgoing.read())
        return plain


class WebSocketPeer(Peer):
    port, frames, is_upgraded = 'websocket', b'', False

    def greet(self):
        self.output.put_nowait(
            b'GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
            b'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n')
        yield from super().greet()

    def wrap(self, data):
        size = len(data)
        coded = (bytes([0x80 | size]) if size < 126 else b'\xfe' + mqtt.word(size) if size < 1 << 16
                 else b'\xff' + size.to_bytes(8, 'big'))
        return b'\x82' + coded + bytes(4) + data  # a mask of zeros changes nothing

    def unwrap(self, data):
        self.frames += data
        if not self.is_upgraded and b'\r\n\r\n' in self.frames:
            self.is_upgraded, self.frames = True, self.frames.partition(b'\r\n\r\n')[2]
        plain = bytearray()
        while self.is_upgraded and len(self.frames) >= 2:
            start = {126: 4, 127: 10}.get(self.frames[1], 2)
            end = start + int.from_bytes(self.frames[2:start] or self.frames[1:2], 'big')
            if len(self.frames) < end:
                break
            if self.frames[0] == 0x88:
                self.errors.append(f'close frame {self.frames[start:end]}')
            else:
                plain += self.frames[start:end]
            self.frames = self.frames[end:]
        return plain


class MqttPeer(Peer):
    port, PING, GARBAGE = 'mqtt', mqtt.packet(mqtt.PINGREQ), mqtt.packet(0)

    def log_in(self):
        self.send(mqtt.connect_packet(self.inbox))
        yield lambda: self.greetings == 1
        self.send(mqtt.packet(mqtt.SUBSCRIBE, mqtt.word(1), mqtt.string(self.inbox), b'\0'))
        yield lambda: self.greetings == 2

    def encode(self, body):
        return mqtt.publish_packet(self.outbox, body)

    def parse(self):
        size = start = 0
        for index, byte in enumerate(self.input[1:5]):
            size |= (byte & 127) << 7 * index
            if byte < 128:
                start = index + 2
                break
        if not start or len(self.input) < start + size:
            return 0
        if self.input[0] == mqtt.PUBLISH:
            self.on_message(self.input[start + 2 + len(self.inbox):start + size])
        self.greetings += self.input[0] in (mqtt.CONNACK, mqtt.SUBACK)
        return start + size


class RoutePeer(Peer):
    port, SUBSCRIBE, PUBLISH = 'route', b'RS+ $G %s\r\n', b'RMSG $G'

    def greet(self):
        name = self.inbox.decode()
        self.send(line('CONNECT', name=name, cluster='c') + line('INFO', server_id=name))
        yield lambda: self.greetings


class DialledRoutePeer(RoutePeer):
    is_dialled = True

    def greet(self):
        self.send(line('INFO', server_id=self.inbox.decode(), cluster='c'))
        yield lambda: self.greetings


class LeafPeer(Peer):
    port, SUBSCRIBE, PUBLISH = 'leaf', b'LS+ %s\r\n', b'LMSG'

    def greet(self):
        yield lambda: self.greetings
        name = self.inbox.decode()
        self.send(line('CONNECT', name=name, cluster=name, protocol=3, version='2.12.0'))
        yield lambda: self.greetings > 1


class DialledLeafPeer(LeafPeer):
    is_dialled = True

    def greet(self):
        name = self.inbox.decode()
        self.send(line('INFO', server_id=name, server_name=name, cluster=name, client_id=1,
                       leafnode_urls=['0.0.0.0:1']))
        yield lambda: self.greetings


PEERS = {'client': Peer, 'tls': TlsPeer, 'websocket': WebSocketPeer, 'mqtt': MqttPeer,
         'route': RoutePeer, 'dialled route': DialledRoutePeer,
         'leaf': LeafPeer, 'dialled leaf': DialledLeafPeer}
