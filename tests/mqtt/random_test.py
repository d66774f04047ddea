"""Plays the same random conversation of MQTT and NATS clients against nats-server, Wirebird and a
mixed cluster. After each step, every client must have received exactly what one model predicts.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import functools
import itertools
import os
import random

from tests.harness import WIREBIRD, Failure, expect, main, newest, settle
from tests.mqtt.brokers import Broker, cluster, wait_until_offline

SUBJECTS = {'t/a': 't.a', 't/b': 't.b', 't/a/b': 't.a.b', 't/a/': 't.a./', 't//b': 't./.b',
            't/1.5/b': 't.1//5.b'}
FILTERS = ['t/b', 't/a/b', 't/+', 't/#', 't/a/#', 't/+/b', '+/a/+', 't/1.5/+']
OPTIONS = 'ack_wait: "10m", stream_replicas: 1'


def matches(pattern, topic):
    for wanted, level in itertools.zip_longest(pattern.split('/'), topic.split('/')):
        if wanted == '#':
            return True
        if level is None or wanted not in ('+', level):
            return False
    return True


class Session:
    def __init__(self, name):
        self.name, self.device, self.will = name, None, None
        self.is_stored = self.was_taken_over = False
        self.filters, self.due = {}, []


class Conversation:
    def __init__(self, servers, seed):
        self.servers, self.random, self.step = servers, random.Random(seed), 0
        self.clients = [each.client().subscribe('t.>') for each in servers]
        self.sessions, self.retained = [Session(f'd{number}') for number in range(5)], {}

    def one_of(self, items):
        """Draws the same amount of randomness for any number of servers."""
        return items[int(self.random.random() * len(items))]

    def new_message(self):
        body = self.one_of([0, 1, 1, 1, 40, 6000]) * f'{self.step} '
        return self.one_of(list(SUBJECTS)), body, self.one_of(range(3)), self.random.random() < 0.25

    def on_published(self, topic, body, qos=None, retain=False):
        for client in self.clients:
            message = client.take()
            expect((message.subject, message.body, message.fields),
                   (SUBJECTS[topic], body, {} if qos is None else {'Nmqtt-Pub': str(qos)}))
        for session in self.sessions:
            for pattern, granted in session.filters.items():
                if matches(pattern, topic) and (session.device or qos and granted):
                    session.due.append((topic, body, min(qos or 0, granted), False))
        if retain:
            self.retained[topic] = body, qos
            for server in self.servers:
                server.wait_for_retained(topic, {topic: body} if body else {})

    def log_in(self, session):
        old, clean = session.device, self.random.random() < 0.3
        if old and session.was_taken_over:
            return
        if old and session.will:  # nats-server would discard it
            return
        # Nothing tells when a will has been stored, except its delivery.
        session.will = (*self.new_message()[:2], 0, False) if self.random.random() < 0.5 else None
        session.device = self.one_of(self.servers).device(
            session.name, clean=clean, will=session.will, web=self.random.random() < 0.3).flush()
        expect(session.device.has_session, session.is_stored and not clean)
        if not session.device.has_session:
            session.filters, session.due = {}, []
        session.is_stored, session.was_taken_over = not clean, bool(old)
        if old:
            expect((old.ending(), old.messages), ([], []))

    def leave(self, session):
        device, session.device = session.device, None
        if not session.is_stored:
            session.filters = {}
        if session.will and self.random.random() < 0.7:
            device.close()
            self.on_published(*session.will)
        else:
            device.disconnect()
        wait_until_offline(self.clients[0], session.name)
        if session.was_taken_over:  # its ID may be barred for a second
            self.sessions[self.sessions.index(session)] = Session(f'e{self.step}')

    def subscribe(self, session):
        pattern, qos = self.one_of(FILTERS), self.one_of(range(3))
        if qos:  # nats-server applies a change between 1 and 2 only at the next login
            qos = session.filters.get(pattern) or qos
        session.device.subscribe(pattern, qos=qos)
        session.filters[pattern] = qos
        session.due += [(topic, body, min(qos, own), True) for topic, (body, own)
                        in self.retained.items() if body and matches(pattern, topic)]

    def unsubscribe(self, session):
        pattern = self.one_of([*session.filters, 't/b'])
        if pattern != 't/a/#':  # nats-server would go on delivering t/a
            session.device.unsubscribe(pattern)
            session.filters.pop(pattern, None)

    def publish(self, session):
        session.device.publish(*(message := self.new_message())).flush()
        self.on_published(*message)

    def publish_with_nats(self, _):
        topic, body, *_ = self.new_message()
        self.one_of(self.clients).publish(SUBJECTS[topic], body)
        self.on_published(topic, body)

    def compare(self):
        settle(self.clients, self.clients)
        for each in self.sessions:
            if each.device:
                expect(sorted(each.device.take()[:4] for _ in each.due), sorted(each.due))
                expect((each.device.finish_exchanges().messages, each.device.replies), ([], []))
                each.due = []

    def play(self, steps):
        actions = [self.log_in, self.unsubscribe, self.publish_with_nats, *2 * [self.leave],
                   *4 * [self.subscribe], *7 * [self.publish]]
        for self.step in range(steps):
            session = self.one_of(self.sessions)
            action = self.one_of(actions) if session.device else self.log_in
            try:
                action(session)
                self.compare()
            except Exception as error:
                raise Failure(f'step {self.step}: {action.__name__} of {session.name}') from error


def play(start, seed):
    Conversation(start(), seed).play(150)


def tests_of_seeds():
    starts = {'nats_server': lambda: [Broker(newest(), mqtt=OPTIONS)],
              'wirebird': lambda: [Broker(mqtt=OPTIONS, workers=3)],
              'mixed_cluster': lambda: cluster([WIREBIRD, newest()], OPTIONS)}
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return {f'test_{name}_seed_{seed}': functools.partial(play, start, seed)
            for seed in range(int(first), int(last or first) + 1) for name, start in starts.items()}


if __name__ == '__main__':
    main(tests_of_seeds())
