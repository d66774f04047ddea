"""A random conversation with JetStream. A seed determines it, and so all of its answers.

A step sends each compared request once. Where JetStream works in the background, the step waits
for the outcome with probes, so no answer depends on timing."""

import dataclasses
import itertools
import json
import random

from tests.engine.engines import NOT_ENABLED
from tests.harness import drain, repeat, settle, wait_for

from .deployment import PROBE
from .normal_form import is_compared, normal_message

ODD_TOKENS = ['plain', 'alice@example.com', '@', 'a@b@c', 'grüße', '$JS.ACK.x', 'a*b', 'q"\\',
              '1.2.3.4.5.6.7.8.9@x', 200 * 'l', 'watched']
NEVER = 3600 * 10 ** 9
WRONG_STREAM = 10060  # the answer of a stream to a probe, as long as that stream exists


@dataclasses.dataclass
class Stream:
    name: str
    config: dict
    consumers: list


class Conversation:
    def __init__(self, deployment, seed):
        self.site, self.random, self.numbers = deployment, random.Random(seed), itertools.count()
        self.streams, self.answers, self.observed, self.deleted = [], [], [], []
        users = deployment.tenancy.users
        self.clients = {(user, place): deployment.login(user, place)
                        for user in users for place in range(deployment.size)}
        self.observers = {user: deployment.login(user, 0) for user in reversed(users)}
        for each, subject in itertools.product(
                self.observers.values(), ('$JS.EVENT.>', 'copy.>', 'wrong.>', 'in.*.watched')):
            each.subscribe(subject)
        settle(deployment.probes, [self.observers['a']])
        deployment.wait_for_answer('PROBE', lambda each: each.body)  # behind that interest
        self.user, self.place = 'a', 0

    def steps(self, rounds):
        """Yields the name and the answers of each step. A round has each kind of step."""
        kinds = [self.add_stream, self.add_consumer, self.update, self.purge, self.delete_consumer,
                 self.delete_stream, self.reload, self.push, self.bad_requests,
                 self.bucket, *2 * [self.leave, self.inspect, self.get], *5 * [self.pull],
                 *8 * [self.publish]]
        for _ in range(rounds):
            for step in self.random.sample(kinds, len(kinds)):
                self.user, self.place = self.random.choice(list(self.clients))
                self.answers = []
                step()
                yield f'{step.__name__} as {self.user} on server {self.place}', self.answers

    def events(self):
        """All that the observers have got. It comes from several sources, in any order."""
        for user, client in self.observers.items():
            self.observed += [(each.subject, f'{user}: {normal_message(each)}')
                              for each in drain(client.flush()) if is_compared(each)]
        # nats-server may discard the advisories that a stream sends while it is deleted.
        return sorted(text for subject, text in self.observed if not any(
            f'.DELETED.{name}.' in subject + '.' for name in self.deleted))

    @property
    def client(self):
        return self.clients[self.user, self.place]

    @property
    def prefix(self):
        return '$JS.API.' if self.user == 'a' else 'a.API.'

    def note(self, message):
        self.answers.append(normal_message(message))
        return message

    def request(self, subject, body='', headers=''):
        return self.note(self.client.request(subject, body, headers))

    def api(self, subject, /, **body):
        return self.request(self.prefix + subject, json.dumps(body) if body else '')

    def stream(self):
        return self.random.choice(self.streams) if self.streams else self.add_stream()

    def consumer(self, stream):
        return self.random.choice(stream.consumers or [self.add_consumer(stream)])

    def state_of(self, stream):
        return self.site.state_of('STREAM.INFO.' + stream)['state']

    def wait_for_consumer(self, consumer, is_wanted):
        return wait_for('the state of ' + consumer, lambda: (
            is_wanted(info := self.site.state_of('CONSUMER.INFO.' + consumer)) and info))

    def pending(self, stream, consumer):
        """Waits until the consumer has seen all changes of its stream."""
        state = self.state_of(stream.name)
        return self.wait_for_consumer(consumer, lambda info: (
            info['num_ack_pending'] == 0 and info['num_pending'] == state['last_seq'] - max(
                info['delivered']['stream_seq'], state['first_seq'] - 1)))['num_pending']

    def create(self, subject, **config):
        self.api('STREAM.CREATE.' + config['name'], **config)
        self.site.wait_for_answer(subject, lambda each: each.body,
                                  headers={'Nats-Expected-Stream': 'none'})
        if config.get('allow_direct'):
            self.site.wait_for_answer('$JS.API.DIRECT.GET.' + config['name'],
                                      lambda each: not each.is_no_responders)

    def add_stream(self):
        name, replicas = f'S{next(self.numbers)}', self.random.choice([1, self.site.size])
        config = {'name': name, 'subjects': [f'in.{name}.>'], 'num_replicas': replicas,
                  'storage': self.random.choice(['file', 'memory']), 'max_msg_size': 20_000,
                  'allow_direct': replicas == 1,  # a follower may answer with an older state
                  'duplicate_window': NEVER,
                  'republish': {'src': f'in.{name}.>', 'dest': f'copy.{name}.>',
                                'headers_only': self.random.random() < 0.3}}
        self.create(f'in.{name}.probe', **config)
        self.streams.append(Stream(name, config, []))
        self.request(f'in.{name}.first', 'first')
        return self.streams[-1]

    def add_consumer(self, stream=None):
        stream, name = stream or self.stream(), f'C{next(self.numbers)}'
        consumer = f'{stream.name}.{name}'
        self.api('CONSUMER.CREATE.' + consumer, stream_name=stream.name, config={
            'durable_name': name, 'ack_policy': 'explicit', 'ack_wait': NEVER,
            'mem_storage': self.random.random() < 0.5})
        self.site.wait_for_answer('$JS.API.CONSUMER.MSG.NEXT.' + consumer,
                                  lambda each: ' 400 ' in each.headers, '{')
        stream.consumers.append(consumer)
        return consumer

    def publish(self):
        name, choice = self.stream().name, self.random.choice
        for _ in range(self.random.randrange(3)):
            self.client.publish(f'in.{name}.{choice(ODD_TOKENS)}', 'without a reply')
        subject = choice([f'in.{name}.{choice(ODD_TOKENS)}', f'old.{name}', 'in.none.x'])
        headers = choice(['', '', {'Nats-Msg-Id': choice('xy')}, {'Own': 'a: b'},
                          {'Nats-Expected-Stream': 'other'}])
        # An empty message would end a streamed response, and with it a pull through the import.
        self.request(f'in.{name}.{choice(ODD_TOKENS)}', 'x')
        self.request(subject, choice([1, 100, 5000, 30_000]) * 'x', headers)

    def fetch(self, consumer, count):
        inbox = self.client.new_inbox()
        self.client.subscribe(inbox, inbox).publish(
            f'{self.prefix}CONSUMER.MSG.NEXT.{consumer}', str(count), inbox)
        return [self.note(self.client.take(lambda each: each.sid == inbox)) for _ in range(count)]

    def consume(self, consumer, count):
        for message in self.fetch(consumer, count):
            verdict = self.random.choice(['', '+ACK', '+TERM', '-NAK', '+WPI'])
            self.request(message.reply, verdict)
            if verdict == '-NAK':
                message, = self.fetch(consumer, 1)
            if verdict in ('-NAK', '+WPI'):
                self.request(message.reply, '+ACK')

    def pull(self):
        consumer = self.consumer(stream := self.stream())
        if pending := self.pending(stream, consumer):
            self.consume(consumer, self.random.randint(1, pending))
        else:
            self.api('CONSUMER.MSG.NEXT.' + consumer, no_wait=True)

    def leave(self):
        """A worker pulls and exits. The next message goes to another one."""
        consumer = self.consumer(stream := self.stream())
        if pending := self.pending(stream, consumer):
            self.consume(consumer, pending)
        if self.site.size > 1:  # nats-server follows an import only within one server
            self.user = 'a'
        self.client.send_request(f'{self.prefix}CONSUMER.MSG.NEXT.{consumer}', '5')
        self.wait_for_consumer(consumer, lambda info: info['num_waiting'] == 1)
        self.client.close()
        self.clients[self.user, self.place] = self.site.login(self.user, self.place)
        self.wait_for_consumer(consumer, lambda info: info['num_waiting'] == 0)
        self.request(f'in.{stream.name}.later', 'for the next worker')
        self.consume(consumer, self.pending(stream, consumer))

    def push(self):
        self.user = 'a'
        stream, name = self.stream().name, f'P{next(self.numbers)}'
        self.api(f'CONSUMER.CREATE.{stream}.{name}', stream_name=stream, config={
            'durable_name': name, 'ack_policy': 'none', 'deliver_subject': 'push.' + name})
        self.client.subscribe('push.' + name, name)
        for _ in range(self.state_of(stream)['messages']):
            self.note(self.client.take(lambda each: each.sid == name))
        self.api(f'CONSUMER.DELETE.{stream}.{name}')

    def get(self):
        name = self.stream().name
        for subject in 'STREAM.MSG.GET.', 'DIRECT.GET.':
            self.api(subject + name, seq=self.random.randint(1, 8))
            self.api(subject + name, last_by_subj=f'in.{name}.{self.random.choice(ODD_TOKENS)}')

    def inspect(self):
        consumer = self.consumer(stream := self.stream())
        self.pending(stream, consumer)
        self.api('CONSUMER.INFO.' + consumer)
        self.api('STREAM.INFO.' + stream.name, subjects_filter='>')
        self.api('STREAM.NAMES', subject=f'in.{stream.name}.x')

    def update(self):
        stream = self.stream()
        self.api('STREAM.UPDATE.' + stream.name, **stream.config | self.random.choice(
            [{'description': 'changed'}, {'retention': 'workqueue'}]))

    def purge(self):
        stream = self.stream()
        for each in stream.consumers:
            self.pending(stream, each)
        self.api('STREAM.PURGE.' + stream.name, keep=self.random.randrange(3))

    def bucket(self):
        self.user, name = 'a', f'B{next(self.numbers)}'
        self.create(f'$KV.{name}.probe', name='KV_' + name, subjects=[f'$KV.{name}.>'],
                    max_msgs_per_subject=2, allow_direct=True, allow_rollup_hdrs=True)
        for number in range(5):
            key = f'$KV.{name}.{self.random.choice("xy")}'
            self.request(key, str(number), self.random.choice([
                '', {'Nats-Expected-Last-Subject-Sequence': number}, {'KV-Operation': 'DEL'},
                {'KV-Operation': 'PURGE', 'Nats-Rollup': 'sub'}]))
            self.api('DIRECT.GET.KV_' + name, last_by_subj=key)

    def bad_requests(self):
        self.api('STREAM.INFO.none')
        self.api('CONSUMER.INFO.none.none')
        self.api('STREAM.CREATE.one', name='other')
        self.request(self.prefix + 'STREAM.CREATE.one', 'no JSON')
        self.request('$JS.API.STREAM.NAMES', '{"subject": "none"}')  # `b` has no JetStream

    def delete_consumer(self):
        consumer = self.consumer(stream := self.stream())
        stream.consumers.remove(consumer)
        self.api('CONSUMER.DELETE.' + consumer)
        self.site.wait_for_answer('$JS.API.CONSUMER.MSG.NEXT.' + consumer,
                                  lambda each: each.is_no_responders, '{')
        self.api('CONSUMER.MSG.NEXT.' + consumer)

    def delete_stream(self):
        self.streams.remove(stream := self.stream())
        self.deleted.append(stream.name)
        self.api('STREAM.DELETE.' + stream.name)
        for subject in f'in.{stream.name}.x', '$JS.API.DIRECT.GET.' + stream.name:
            self.site.wait_for_answer(subject, lambda each: each.is_no_responders,
                                      headers={'Nats-Expected-Stream': 'none'},
                                      despite=[WRONG_STREAM])
        self.request(f'in.{stream.name}.x')
        self.api('DIRECT.GET.' + stream.name, seq=1)

    def reload(self):
        self.site.change()
        if 'b' in self.site.tenancy.users:
            client = self.site.login(f'late{self.site.generation}', self.place)
            self.note(repeat(client, '$JS.API.INFO',
                             lambda each: each.body and 'error' not in each.json, PROBE,
                             despite=[NOT_ENABLED]))  # the reload may still be under way
