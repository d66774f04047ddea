"""The MQTT 5 client of the tests. Properties are dicts, in which `user` is a list of pairs."""

import collections
import io

from . import mqtt
from .connection import as_bytes, as_text
from .mqtt import length, packet, string, word

NO_LOCAL, KEEP_RETAIN, RETAINED_IF_NEW, NO_RETAINED = 4, 8, 16, 32
# The identifier, and the bytes of a number or another kind of value.
PROPERTIES = {
    'format': (1, 1), 'expiry': (2, 4), 'type': (3, 'text'), 'response': (8, 'text'),
    'correlation': (9, 'bytes'), 'identifier': (11, 'variable'), 'session': (17, 4),
    'assigned': (18, 'text'), 'keep_alive': (19, 2), 'method': (21, 'text'), 'delay': (24, 4),
    'receive': (33, 2), 'aliases': (34, 2), 'alias': (35, 2), 'max_qos': (36, 1),
    'user': (38, 'pair'), 'size': (39, 4)}

Publish = collections.namedtuple('Publish', [*mqtt.Publish._fields, 'properties'])


def section(properties):
    body = b''
    for name, value in properties.items():
        number, kind = PROPERTIES[name]
        if kind == 'pair':
            body += b''.join(bytes([number]) + string(key) + string(text) for key, text in value)
        else:
            body += bytes([number]) + (value.to_bytes(kind, 'big') if isinstance(kind, int) else
                                       length(value) if kind == 'variable' else string(value))
    return length(len(body)) + body


def read_value(source, kind):
    if isinstance(kind, int):
        return int.from_bytes(source.read(kind), 'big')
    if kind == 'variable':
        digit = read_value(source, 1)
        return digit if digit < 128 else digit & 127 | read_value(source, kind) << 7
    if kind == 'pair':
        return read_value(source, 'text'), read_value(source, 'text')
    data = source.read(read_value(source, 2))
    return data.decode() if kind == 'text' else data


def split_section(data):
    """Returns the properties at the front, and the bytes behind them."""
    source, found = io.BytesIO(data), {}
    names = {number: name for name, (number, _) in PROPERTIES.items()}
    end = read_value(source, 'variable') + source.tell()
    while source.tell() < end:
        name = names[read_value(source, 1)]
        value = read_value(source, PROPERTIES[name][1])
        assert name == 'user' or name not in found, data
        found[name] = [*found.get(name, []), value] if name == 'user' else value
    return found, data[end:]


def connect_packet(name='', login=None, clean=True, will=None, keep_alive=0, password=None,
                   **properties):
    """The default password is the user `login`. `will` is (topic, body, qos, retain, dict)."""
    flags, rest = 2 * clean, string(name)
    if will:
        flags |= 4 | will[2] << 3 | will[3] << 5
        rest += section(will[4]) + string(will[0]) + string(will[1])
    if login:
        flags |= 0xc0
        rest += string(login) + string(login if password is None else password)
    return packet(mqtt.CONNECT, string('MQTT'), bytes([5, flags]), word(keep_alive),
                  section(properties), rest)


def publish_packet(topic, body='', qos=0, retain=False, number=1, **properties):
    return mqtt.publish_packet(topic, section(properties) + as_bytes(body), qos, retain, id=number)


class Device5(mqtt.Device):
    announced = None  # the properties of CONNACK
    code = None  # of the last PUBACK or PUBREC
    codes = None  # of the last UNSUBACK

    def login(self, *fields, **named):
        self.send(connect_packet(*fields, **named))
        body = self.reply(mqtt.CONNACK)
        self.has_session, self.announced = bool(body[0]), split_section(body[2:])[0]
        return body[1]

    def publish(self, topic, body='', qos=0, retain=False, **properties):
        number = next(self.ids)
        self.send(publish_packet(topic, body, qos, retain, number, **properties))
        if qos:
            self.code = (self.reply(mqtt.PUBACK if qos == 1 else mqtt.PUBREC, number) + b'\0')[2]
        if qos == 2 and self.code < mqtt.REFUSED:
            self.answer(mqtt.PUBREL, number).reply(mqtt.PUBCOMP, number)
        return self

    def granted(self, *filters, qos=0, options=0, **properties):
        number = next(self.ids)
        self.send(packet(mqtt.SUBSCRIBE, word(number), section(properties),
                         *(string(one) + bytes([qos | options]) for one in filters)))
        return list(split_section(self.reply(mqtt.SUBACK, number)[2:])[1])

    def unsubscribe(self, *filters):
        number = next(self.ids)
        self.send(packet(mqtt.UNSUBSCRIBE, word(number), section({}), *map(string, filters)))
        self.codes = list(split_section(self.reply(mqtt.UNSUBACK, number)[2:])[1])
        return self

    def leave(self, code=0, **properties):
        self.send(packet(mqtt.DISCONNECT, bytes([code]), section(properties)))
        return self.ending()

    def reason(self):
        """Waits for the server's DISCONNECT, and returns its code."""
        return self.reply(mqtt.DISCONNECT)[0]

    def keep(self, topic, rest, *fields):
        properties, body = split_section(rest)
        self.messages.append(Publish(topic, as_text(body), *fields, properties))
