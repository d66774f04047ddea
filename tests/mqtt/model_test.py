"""Checks a random scenario against a model of the MQTT specification. It draws sessions,
filters, QoS, Receive Maximum, broken connections, reloads, pauses and kills.

Mosquitto plays the same stories, which shows that the model asks no more than the specification.
It is not stopped or killed, because it keeps its sessions in memory.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import collections
import contextlib
import functools
import os
import random
import signal

from tests.harness import WIREBIRD, Failure, expect, main, mqtt, settle, wait_for
from tests.harness.mqtt5 import Device5
from tests.mqtt.brokers import Broker, accounts, cluster, wait_until_acknowledged
from tests.mqtt.mosquitto import Mosquitto
from tests.mqtt.random_test import matches

TOPICS = ['t', 't/a', 't/b', 't/a/b', 't/c/b']
FILTERS = ['t/#', 't/+', 't/a/#', 't/+/b', *TOPICS]
# No repetition after a timeout may hide a lost message.
OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s", stream_replicas: 1'
Copy = collections.namedtuple('Copy', 'topic body qos retain')


class Peer:
    """Mosquitto. The methods are a scenario's events, and do nothing where a broker has none."""
    user, can_restart = None, False
    drops_will_at_resumption = True  # against section 3.1.2.5

    def __init__(self):
        self.nodes = [Mosquitto('allow_duplicate_messages true\nmax_queued_messages 0')]

    @contextlib.contextmanager
    def paused(self):
        self.nodes[0].child.send_signal(signal.SIGSTOP)
        yield
        self.nodes[0].child.send_signal(signal.SIGCONT)

    def reloaded(self):
        self.nodes[0].child.send_signal(signal.SIGHUP)
        return contextlib.nullcontext()

    def kill_engine(self):
        pass

    def settle(self):
        pass


class Cluster(Peer):
    drops_will_at_resumption = False

    def __init__(self):
        self.nodes = cluster(3 * [WIREBIRD], OPTIONS)
        self.clients = [each.client() for each in self.nodes]

    @contextlib.contextmanager
    def paused(self):
        with self.nodes[0].engine_stopped():
            yield

    def reloaded(self):
        for each in self.nodes:
            assert each.reload_with('timeout: 60', 'timeout: 60')
        return contextlib.nullcontext()

    def settle(self):
        settle(self.clients, self.clients)


class Node(Cluster):
    user, can_restart = 'u', True

    def __init__(self, store=None):
        self.nodes = [Broker(more=accounts('permissions { subscribe { deny: none } }'),
                             mqtt=OPTIONS, store=store, workers=3)]

    @contextlib.contextmanager
    def reloaded(self):
        """No device may receive the topics meanwhile."""
        def subscriptions():
            return {each['cid']: each['subscriptions'] for each in self.nodes[0].connections()}
        before = subscriptions()
        assert self.nodes[0].reload_with('deny: none', 'deny: [t, "t.>"]')
        yield
        assert self.nodes[0].reload_with('deny: [t, "t.>"]', 'deny: none')
        wait_for('the filters', lambda: all(
            count == before.get(cid, count) for cid, count in subscriptions().items()))

    def kill_engine(self):
        server = self.nodes[0]
        wait_until_acknowledged(client := server.client('a'))
        client.close()
        restarts = server.state()['restarts']
        server.kill_child(server.engine())
        server.wait_for_restart(restarts + 1)
        server.device_soon(user='a').disconnect()

    def restart(self, is_orderly):
        self.nodes[0].stop() if is_orderly else self.nodes[0].kill()
        self.__init__(self.nodes[0].store)

    def settle(self):
        pass


class Session:
    """What the specification demands for one client ID."""

    def __init__(self, name):
        self.name, self.device, self.will, self.window = name, None, None, None
        self.is_stored = self.was_taken_over = False
        self.clear()

    def clear(self):
        self.filters, self.due, self.optional = {}, collections.Counter(), collections.Counter()
        self.unacknowledged = set()  # packet identifiers with their copies
        self.seen, self.repeatable, self.latest = set(), set(), {}

    def accept(self, message, lanes):
        copy = Copy(*message[:4])
        self.unacknowledged.discard((message.id, copy))
        if self.due[copy] or self.optional[copy]:
            (self.due if self.due[copy] else self.optional).subtract([copy])
        else:
            assert copy in self.repeatable, f'{self.name} has got {message[:6]}'[:200]
        if copy not in self.seen and not copy.retain and copy.body in lanes:
            lane, serial = lanes[copy.body]
            assert serial >= self.latest.get((lane, copy.qos), 0), f'{serial} is out of order'
            self.latest[lane, copy.qos] = serial
        self.seen.add(copy)

    def receive(self, lanes):
        try:
            while self.due.total():
                self.accept(self.device.take(), lanes)
        except Failure as error:
            missing = [(each.topic, each.body[:8], *each[2:]) for each in +self.due]
            raise Failure(f'{self.name} with {self.filters} lacks {missing}') from error
        while self.device.finish_exchanges().messages:
            self.accept(self.device.take(), lanes)
        expect((self.name, self.unacknowledged, self.device.replies), (self.name, set(), []))

    def excuse(self, is_meant):
        for copy in filter(is_meant, list(+self.due)):
            self.optional[copy] += self.due.pop(copy)
        self.unacknowledged = {each for each in self.unacknowledged if not is_meant(each[1])}

    def on_kill(self):
        """An acknowledgement with QoS 1 may be lost, and so may its packet identifier."""
        self.repeatable |= {each for each in self.seen if each.qos == 1}
        self.unacknowledged = {each for each in self.unacknowledged if each[1].qos == 2}


class Story:
    def __init__(self, broker, seed):
        self.broker, self.random, self.serial = broker, random.Random(seed), 0
        self.sessions = [Session(f'd{number}') for number in range(4)]
        self.retained, self.lanes, self.witness = {}, {}, Session('witness')
        self.witness.is_stored = True
        self.connect_helpers()
        self.witness.device.subscribe('will', qos=1)

    def dial(self, kind, *fields, **login):
        nodes = self.broker.nodes
        device = kind(nodes[self.random.randrange(6) % len(nodes)].mqtt_port)
        expect(device.login(*fields, **login), 0)
        return device

    def connect_helpers(self):
        self.writer = self.dial(mqtt.Device, '', self.broker.user)
        self.witness.device = self.dial(mqtt.Device, 'witness', self.broker.user, clean=False)

    def on_end(self, session, has_will=True):
        if session.will and has_will:
            self.witness.due[Copy('will', session.will, 1, False)] += 1
        session.device = session.will = None
        session.excuse(lambda copy: copy.qos == 0)
        if not session.is_stored:
            session.clear()

    def log_in(self, session):
        old, clean = session.device, self.random.random() < 0.2
        if old and session.was_taken_over:  # Wirebird refuses a second takeover for a second
            return
        if old:
            self.on_end(session, clean or not session.is_stored or
                        not self.broker.drops_will_at_resumption)
        self.serial += 1
        session.will = self.random.choice([None, f'will {self.serial}'])
        session.window = self.random.choice([None, None, 1, 3, 100])
        will = session.will and ('will', session.will, 1, False)
        login = session.name, self.broker.user, clean
        if session.window:
            session.device = self.dial(Device5, *login, will and (*will, {}),
                                       session=0 if clean else 3600, receive=session.window)
        else:
            session.device = self.dial(mqtt.Device, *login[:2], clean=clean, will=will)
        expect(session.device.has_session, session.is_stored and not clean)
        if clean:
            session.clear()
        session.is_stored, session.was_taken_over = not clean, bool(old)
        if old:
            old.ending()

    def leave(self, session):
        session.device.disconnect()
        self.on_end(session, has_will=False)

    def break_off(self, session):
        """The device gets messages, and is gone before it has acknowledged them."""
        device, device.acknowledges = session.device, False
        self.random.choice([self.publish, self.subscribe])(session)
        count = sum(number for copy, number in session.due.items() if copy.qos)
        wanted = min(count, session.window or 10, self.random.randrange(8))

        def open_messages():
            return {(each.id, Copy(*each[:4])) for each in device.messages if each.qos}
        device.wait(lambda: len(open_messages()) >= wanted)
        device.flush().close()
        assert len(open_messages()) <= (session.window or 1 << 16), 'beyond the Receive Maximum'
        session.unacknowledged = {each for each in open_messages() if session.due[each[1]]}
        self.on_end(session)

    def subscribe(self, session):
        pattern, qos = self.random.choice(FILTERS), self.random.choice([0, 1, 1, 2, 2])
        session.device.subscribe(pattern, qos=session.filters.setdefault(pattern, qos))
        session.due.update(Copy(topic, body, min(session.filters[pattern], own), True)
                           for topic, (body, own) in self.retained.items()
                           if matches(pattern, topic))
        self.broker.settle()

    def unsubscribe(self, session):
        pattern = self.random.choice(FILTERS)
        session.device.unsubscribe(pattern)
        session.filters.pop(pattern, None)

    def new_message(self, qos):
        self.serial += 1
        body = self.random.choice([1, 1, 1, 40, 8000]) * f'{self.serial} '
        topic, retain = self.random.choice(TOPICS), self.random.random() < 0.1
        self.lanes[body] = qos, self.serial
        if retain:
            self.retained[topic] = body, qos
        for session in self.sessions:
            if retain:
                session.excuse(lambda copy: copy.retain and copy.topic == topic)
            session.due.update(Copy(topic, body, min(qos, granted), False)
                               for pattern, granted in session.filters.items()
                               if matches(pattern, topic) and (session.device or qos and granted))
        return topic, body, qos, retain

    def publish(self, _, meanwhile=contextlib.nullcontext):
        """All messages of a burst are in flight at once."""
        qos, ids = self.random.choice([0, 1, 1, 2, 2]), range(1, self.random.choice([2, 5, 20]))
        with meanwhile():
            self.writer.send(b''.join(
                mqtt.publish_packet(*self.new_message(qos), id=each) for each in ids))
        for each in ids if qos else ():
            self.writer.reply(mqtt.PUBACK if qos == 1 else mqtt.PUBREC, each)
        if qos == 2:
            self.writer.send(b''.join(mqtt.packet(mqtt.PUBREL, mqtt.word(each)) for each in ids))
            for each in ids:
                self.writer.reply(mqtt.PUBCOMP, each)
        self.writer.unsubscribe('flush')
        self.broker.settle()

    def pause(self, session):
        self.publish(session, self.broker.paused)

    def reload(self, session):
        with self.broker.reloaded():
            self.publish(session)
        for each in self.sessions:
            each.excuse(lambda copy: copy.qos == 0)

    def kill_engine(self, session):
        self.broker.kill_engine()
        for each in self.witness, *self.sessions:
            each.on_kill()
        self.publish(session)

    def restart(self, _):
        is_orderly = self.random.random() < 0.4
        if not self.broker.can_restart:
            return
        self.broker.restart(is_orderly)
        for each in *self.sessions, self.witness:
            self.on_end(each)
            each.on_kill()
        self.witness.repeatable |= set(self.witness.due)
        self.connect_helpers()

    def play(self, steps):
        weights = {self.log_in: 3, self.leave: 5, self.break_off: 6, self.subscribe: 12,
                   self.unsubscribe: 4, self.publish: 14, self.pause: 2, self.reload: 2,
                   self.kill_engine: 1, self.restart: 1}
        for step in range(steps):
            session = self.random.choice(self.sessions)
            action = self.random.choices(list(weights), list(weights.values()))[0]
            if not session.device and action != self.publish:
                action = self.log_in
            try:
                action(session)
                for each in self.witness, *self.sessions:
                    if each.device:
                        each.receive(self.lanes)
                self.broker.settle()
            except Exception as error:
                raise Failure(f'step {step}: {action.__name__} of {session.name}') from error


def play(broker, seed):
    Story(broker(), seed).play(120)


def cases_of_seeds():
    brokers = {'mosquitto': Peer, 'one_node': Node, 'three_nodes': Cluster}
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return {f'test_{name}_seed_{seed}': functools.partial(play, broker, seed)
            for seed in range(int(first), int(last or first) + 1)
            for name, broker in brokers.items()}


if __name__ == '__main__':
    main(cases_of_seeds())
