"""Plays the same random conversation against Mosquitto and Wirebird. After each step, every client
must have received the same from both. dataplane/mqtt/CONFORMANCE.md lists the differences that the
steps avoid.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import functools
import os
import random
import socket

from tests.harness import WIREBIRD, Failure, expect, main, mqtt, mqtt5, settle, wait_for
from tests.mqtt.brokers import (Broker, cluster, consumers, wait_until_acknowledged,
                                wait_until_offline)
from tests.mqtt.mosquitto import Mosquitto

TOPICS = ['t', 't/a', 't/a/b', 't/a/', '/t', 't//b', 't/1.5/b', 't/Living Room', 't/%20', '$t/ü']
FILTERS = ['#', '+', '+/+', 't/#', 't/+', 't/a/#', 't/+/b', '$t/#', *TOPICS]
NAMES = ['plain', 'host.bridge', 'two words', '*>', 'ü' * 40]
# These always use MQTT 5. Older versions cannot express the options of their sessions.
OPTIONS_OF = {'plain': mqtt5.KEEP_RETAIN, 'two words': mqtt5.NO_LOCAL}
OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s", stream_replicas: 1'


def connect_3_1(*fields, **named):
    whole = mqtt.connect_packet(*fields, **named)
    return mqtt.packet(mqtt.CONNECT, mqtt.string('MQIsdp'), b'\3', whole.partition(b'MQTT\4')[2])


def connect_5(name, clean, will):
    return mqtt5.connect_packet(name, clean=clean, will=will, session=0 if clean else 3600,
                                receive=1000, keep_alive=3600)


VERSIONS = {'3.1': connect_3_1, '3.1.1': mqtt.connect_packet, '5': connect_5}
PROPERTIES = {'format': 1, 'type': 'text/plain', 'response': 'r/1.5', 'correlation': b'\0\r\n',
              'user': [('b', 'ü'), ('Nats-Msg-Id', '1'), ('a b', ' '), ('b', '')]}


class Side:
    """One broker, which may have several nodes. Each action returns the answer to compare."""

    def __init__(self, nodes):
        self.nodes, self.devices = nodes, {}

    def log_in(self, name, node, version, clean, will):
        kind = mqtt5.Device5 if version == '5' else mqtt.Device
        device = self.devices[name] = kind(self.nodes[node % len(self.nodes)].mqtt_port)
        if will and version != '5':
            will = will[:4]
        device.send(VERSIONS[version](name, clean=clean, will=will))
        return device.connack(), device.has_session

    def leave(self, name, is_polite):
        device = self.devices.pop(name)
        device.send(is_polite * mqtt.packet(mqtt.DISCONNECT))
        device.socket.shutdown(socket.SHUT_WR)
        device.rest()
        device.close()

    def take_over(self, name, *login):
        old = self.devices[name]
        # version5_test.py checks the DISCONNECT.
        return self.log_in(name, *login), [
            each for each in old.ending() if (each[0], each[1][:1]) != (mqtt.DISCONNECT, b'\x8e')]

    def stop_acknowledging(self, name):
        self.devices[name].acknowledges = False

    def if_version_5(self, name, arguments):
        return arguments if isinstance(self.devices[name], mqtt5.Device5) else {}

    def subscribe(self, name, filters, qos, more):
        return self.devices[name].granted(*filters, qos=qos, **self.if_version_5(name, more))

    def unsubscribe(self, name, filters):
        return getattr(self.devices[name].unsubscribe(*filters), 'codes', None)

    def publish(self, name, messages):
        for *fields, properties in messages:
            self.devices[name].publish(*fields, **self.if_version_5(name, properties))
        self.devices[name].flush()

    def received(self, name, at_least=0):
        """Returns the messages. MQTT orders only those with the same topic and QoS, and the copies
        for overlapping filters may interleave."""
        device = self.devices[name]

        def without_probes():
            return [(*each[:5], str(sorted(getattr(each, 'properties', {}).items())))
                    for each in device.messages
                    if not each.topic.startswith(('_INBOX/', 'mark/'))]
        device.wait(lambda: len(without_probes()) >= at_least)
        device.flush().finish_exchanges()
        messages, device.messages = without_probes(), []
        expect(device.replies, [])
        return sorted(messages, key=lambda each: (each[0], *each[2:], messages.index(each)))


class OurSide(Side):
    """Waits for the effects that Mosquitto's single thread has finished before its next answer."""

    def __init__(self, nodes):
        super().__init__(nodes)
        self.clients = [each.client() for each in nodes]

    def stop_acknowledging(self, name):
        wait_until_acknowledged(self.clients[0], name)
        super().stop_acknowledging(name)

    def leave(self, name, is_polite):
        if self.devices[name].acknowledges:
            wait_until_acknowledged(self.clients[0], name)
        super().leave(name, is_polite)
        wait_until_offline(self.clients[0], name)

    def take_over(self, name, *login):
        wait_until_acknowledged(self.clients[0], name)
        return super().take_over(name, *login)


class Conversation:
    def __init__(self, nodes, seed):
        self.theirs = Side([Mosquitto('allow_duplicate_messages true\nmax_inflight_messages 1000')])
        self.ours, self.random, self.serial = OurSide(nodes), random.Random(seed), 0
        self.replaceable = set()  # the names whose take-over is the same on both sides
        self.properties = {}  # of the messages of this step
        # Its copy of a will shows that the will is stored.
        self.step('log_in', 'witness', 0, '3.1.1', True, None)
        self.step('subscribe', 'witness', ['#', '$t/#'], 2, {})
        self.step('log_in', 'member', 1, '5', True, None)
        self.step('subscribe', 'member', ['$share/one/t/#'], 1, {})
        self.step('subscribe', 'member', ['$share/two/+/+'], 0, {})

    def chance(self, share):
        return self.random.random() < share

    def message(self, topic, qos, retain):
        self.serial += 1
        body = self.random.choice([1, 1, 1, 40, 4000]) * f'{self.serial} '
        return topic, body, qos, retain, self.properties

    def login(self, name, will=None):
        version = '5' if name in OPTIONS_OF else self.random.choice(list(VERSIONS))
        return self.random.randrange(3), version, self.chance(0.3), will

    def next_step(self):
        choose = self.random.choice
        name, topic, qos = choose(NAMES), choose(TOPICS), choose(range(3))
        self.properties = {key: value for key, value in PROPERTIES.items() if self.chance(0.4)}
        filters = self.random.sample(FILTERS, choose([1, 1, 3]))
        if name not in self.theirs.devices:
            will = self.message(topic, qos, False) if self.chance(0.5) else None
            (self.replaceable.discard if will else self.replaceable.add)(name)
            return 'log_in', name, *self.login(name, will)
        if not self.theirs.devices[name].acknowledges or self.chance(0.12):
            return 'leave', name, self.chance(0.5)
        if name in self.replaceable and self.chance(0.1):
            self.replaceable.remove(name)
            return 'take_over', name, *self.login(name)
        messages = [self.message(topic, qos, self.chance(0.3)) for _ in range(choose([1, 3]))]
        more = {'options': choose([0, mqtt5.RETAINED_IF_NEW, mqtt5.NO_RETAINED])}
        if name in OPTIONS_OF:
            more = {'options': more['options'] | OPTIONS_OF[name], 'identifier': choose([1, 300])}
        return choose([('stop_acknowledging', name), ('unsubscribe', name, filters),
                       ('publish', name, [(topic, '', qos, True, {})]),
                       *4 * [('subscribe', name, filters, qos, more)],
                       *6 * [('publish', name, messages)]])

    def step(self, action, *arguments):
        answer = getattr(self.theirs, action)(*arguments)
        expect(getattr(self.ours, action)(*arguments), answer)
        for name in self.theirs.devices:
            wanted = self.theirs.received(name)
            expect((name, self.ours.received(name, len(wanted))), (name, wanted))
        settle(self.ours.clients, self.ours.clients)


def play(start, seed):
    conversation = Conversation(start(), seed)
    for number in range(150):
        step = conversation.next_step()
        try:
            conversation.step(*step)
        except Exception as error:
            raise Failure(f'step {number}: {step}'[:300]) from error


def test_a_bridge_connects_with_its_defaults():
    server = Broker(mqtt=OPTIONS)
    near, client = server.device().subscribe('up/#', qos=1), server.client()
    far = Mosquitto(f'connection site\naddress 127.0.0.1:{server.mqtt_port}\n'
                    'topic up/# out 1\ntopic down in 1').dial()
    far.login()
    wait_for('the subscription of the bridge', lambda: len(consumers(client)) == 3)
    far.subscribe('down', qos=1).publish('up/Living Room', 'x', 1)
    expect(near.publish('down', 'y', 1).take()[:3], ('up/Living Room', 'x', 1))
    expect(far.take()[:3], ('down', 'y', 1))


def cases_of_seeds():
    starts = {'one_node': lambda: [Broker(mqtt=OPTIONS, workers=3)],
              'three_nodes': lambda: cluster(3 * [WIREBIRD], OPTIONS)}
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return {f'test_{name}_seed_{seed}': functools.partial(play, start, seed)
            for seed in range(int(first), int(last or first) + 1) for name, start in starts.items()}


if __name__ == '__main__':
    main(globals() | cases_of_seeds())
