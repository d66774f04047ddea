"""A load that uses all of JetStream until the power fails, and a check of what it was promised."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import select
import time

from tests.engine.engines import insist
from tests.harness import PATIENCE, Failure, repeat, retry

LARGE, SMALL = 60_000 * 'x', 200 * 'x'
KEPT_BY_LIMIT = 40
STREAMS = {'plain': {}, 'kv': {'max_msgs_per_subject': 1}, 'hot': {'max_msgs_per_subject': 1},
           'limit': {'max_msgs': KEPT_BY_LIMIT, 'max_bytes': 8 << 20}, 'trim': {}, 'purge': {},
           'updated': {}}
AIMS = 'kv', 'hot', 'limit', 'trim'  # streams that keep removing or replacing blocks
NOT_FOUND = 10014, 10037, 10059  # a consumer, a message, a stream
REQUEST_SECONDS_MAX = 2  # a cluster loses requests during an election


def stream_config(name, replicas, **more):
    return {'name': name, 'subjects': [name + '.*'], 'num_replicas': replicas,
            'allow_direct': True, **more}


def ask(client, call, **body):
    """Returns the response, which is an error only if the object does not exist. In a group without
    a leader, any replica responds with its own state."""
    def is_final(answer):
        return (answer.body and answer.error_code in (None, *NOT_FOUND) and
                ('cluster' not in answer.json or answer.json['cluster'].get('leader')))

    return repeat(client, '$JS.API.' + call, is_final, json.dumps(body) if body else '').json


class Load:
    """Each lane is a generator that yields a subject and a body. It gets the response as JSON, or
    None if the outcome is unknown."""

    def __init__(self, server, replicas=1, streams=STREAMS):
        self.replicas, self.streams, self.client = replicas, streams, server.client()
        self.acknowledged = collections.defaultdict(list)  # sequence numbers by stream
        self.keys = collections.defaultdict(dict)  # the last of them for each key
        self.sent = collections.Counter()
        self.seen = collections.Counter()  # the highest sequence number that a reader has got
        self.may_be_purged, self.purged = collections.Counter(), collections.Counter()
        self.new_streams, self.new_consumers, self.version, self.labels = [], [], 0, 0
        for name, limits in streams.items():
            insist(self.client, 'STREAM.CREATE.' + name, **stream_config(name, replicas, **limits))
        insist(self.client, 'CONSUMER.DURABLE.CREATE.plain.feed', stream_name='plain', config={
            'durable_name': 'feed', 'deliver_subject': 'feed', 'ack_policy': 'none'})
        self.client.subscribe('feed').subscribe('lane.*.*')
        server.device_soon('printer', clean=False).subscribe('labels', qos=1).disconnect()
        self.till = server.device_soon('till')

    def count(self):
        return sum(map(len, self.acknowledged.values()))

    def put(self, stream, key, body):
        self.sent[stream] += 1
        if answer := (yield f'{stream}.{key}', body):
            self.acknowledged[stream].append(answer['seq'])
            self.keys[stream][key] = answer['seq']

    def puts(self, stream, keys, body):
        for key in keys:
            yield from self.put(stream, key, body)

    def purges(self, stream, count, keep):
        while True:
            yield from self.puts(stream, count * ['a'], LARGE if keep else SMALL)
            first = max(self.acknowledged[stream], default=0) + 1 - keep
            if first <= 1:
                continue
            self.may_be_purged[stream] = first
            if (yield '$JS.API.STREAM.PURGE.' + stream, json.dumps({'seq': first}) if keep else ''):
                self.purged[stream] = first

    def creations(self):
        for number in itertools.count():
            name = f'new{number}'
            config = stream_config(name, self.replicas if number % 2 else 1)
            if (yield '$JS.API.STREAM.CREATE.' + name, json.dumps(config)):
                self.new_streams.append(name)
                yield from self.puts(name, 10 * ['a'], SMALL)
            if (yield '$JS.API.CONSUMER.DURABLE.CREATE.plain.' + name, json.dumps({
                    'stream_name': 'plain',
                    'config': {'durable_name': name, 'ack_policy': 'explicit'}})):
                self.new_consumers.append(name)

    def updates(self):
        for version in itertools.count(1):
            config = stream_config('updated', self.replicas, description=str(version))
            if (yield '$JS.API.STREAM.UPDATE.updated', json.dumps(config)):
                self.version = version
            yield from self.put('updated', 'a', SMALL)

    def gets(self):
        while True:
            yield '$JS.API.DIRECT.GET.hot.hot.k0', ''

    def lanes(self, changes_metadata):
        lanes = [self.puts('plain', itertools.repeat('a'), SMALL) for _ in range(8)]
        lanes += [self.puts(stream, itertools.repeat(f'k{key}'), LARGE)
                  for stream in ('kv', 'hot', 'limit') for key in range(3)]
        lanes += [self.puts('kv', map('cold{}'.format, itertools.count()), SMALL), self.gets(),
                  self.purges('purge', 10, 0)]
        if 'trim' in self.streams:
            lanes.append(self.purges('trim', 50, 10))
        if changes_metadata:
            lanes += [self.creations(), *([self.updates()] if 'updated' in self.streams else [])]
        return lanes

    def publish_labels(self, cut):
        try:
            while self.till.publish('labels', str(self.labels), qos=1) and not cut.has_begun():
                self.labels += 1
        except (Failure, OSError):  # the server closes a device whose message it cannot store
            pass

    def run(self, cut, acknowledgements, changes_metadata=True):
        """Triggers the cut after so many acknowledgements. Returns a future that is done once the
        device's server has ended."""
        lanes, open_requests = self.lanes(changes_metadata), {}
        numbers, has_triggered = itertools.count(), False

        def step(lane, answer):
            subject, body = lanes[lane].send(answer)
            open_requests[lane] = f'lane.{lane}.{next(numbers)}', time.monotonic()
            self.client.publish(subject, body, open_requests[lane][0])

        device = concurrent.futures.ThreadPoolExecutor(1).submit(self.publish_labels, cut)
        for lane in range(len(lanes)):
            step(lane, None)
        deadline = time.monotonic() + 4 * PATIENCE
        while True:
            if self.client.received or select.select([self.client.socket], [], [], 0.05)[0]:
                self.client.read_operation()
            if cut.has_begun():
                return device
            assert time.monotonic() < deadline and not self.client.is_closed, self.sent
            if self.client.messages:
                self.on_message(self.client.messages.pop(), open_requests, step)
            for lane, (_, sent_at) in open_requests.items():
                if self.replicas > 1 and time.monotonic() > sent_at + REQUEST_SECONDS_MAX:
                    step(lane, None)
            if not has_triggered and self.count() >= acknowledgements and all(
                    self.acknowledged[name] for name in ('plain', 'kv', 'hot', 'limit')):
                has_triggered = True
                cut.trigger()

    def on_message(self, message, open_requests, step):
        if message.reply.startswith('$JS.ACK.'):
            self.seen['plain'] = max(self.seen['plain'], int(message.reply.split('.')[-4]))
            return
        if not message.subject.startswith('lane.'):  # a repeated request of the set-up
            return
        if 'Nats-Sequence' in message.fields:
            self.seen['hot'] = max(self.seen['hot'], int(message.fields['Nats-Sequence']))
        lane = int(message.subject.split('.')[1])
        if open_requests[lane][0] == message.subject:
            step(lane, None if message.headers or message.error_code else message.json)

    def losses(self, server):
        """Returns what is wrong with the store of the restarted server, by kind."""
        client, lost = server.client(), collections.Counter()
        self.may_be_purged['limit'] = self.sent['limit'] - KEPT_BY_LIMIT + 1
        for name in [*self.streams, *self.new_streams]:
            info = ask(client, 'STREAM.INFO.' + name, deleted_details=True, subjects_filter='>')
            if 'state' in info:
                lost += self.losses_of_stream(client, name, info)
            else:
                lost['streams gone'] += 1
        for name in ['feed', *self.new_consumers]:
            lost['consumers gone'] += 'error' in ask(client, 'CONSUMER.INFO.plain.' + name)
        missing = set(range(self.labels))

        def resume():
            """The server closes the device if its consumer has no leader yet."""
            printer = server.device_soon('printer', clean=False)
            with contextlib.suppress(TimeoutError):
                while missing and printer.wait(lambda: printer.messages):
                    missing.discard(int(printer.take().body))
            return not missing or not printer.is_closed
        retry('the backlog of the MQTT session', resume, 5)
        lost['MQTT messages'] = len(missing)
        return +lost

    def losses_of_stream(self, client, name, info):
        state, lost = info['state'], collections.Counter()
        gaps = set(state.get('deleted') or ())
        if name in ('kv', 'hot'):
            for key, sequence in self.keys[name].items():
                if f'{name}.{key}' not in (state.get('subjects') or ()):
                    lost['keys gone'] += 1
                elif key.startswith('k'):
                    found = ask(client, 'STREAM.MSG.GET.' + name, last_by_subj=f'{name}.{key}')
                    lost['keys stale'] += found.get('message', {'seq': 0})['seq'] < sequence
        else:
            lost['messages of ' + name.rstrip('0123456789')] = sum(
                not state['first_seq'] <= each <= state['last_seq'] or each in gaps
                for each in self.acknowledged[name] if each >= self.may_be_purged[name])
        lost['purges undone'] += state['messages'] > 0 and state['first_seq'] < self.purged[name]
        lost['sequences reused'] += state['last_seq'] < max(self.acknowledged[name], default=0)
        lost['reads vanished'] += state['last_seq'] < self.seen[name]
        if name == 'updated':
            lost['updates undone'] += int(info['config'].get('description', 0)) < self.version
        if name == 'plain':
            feed = ask(client, 'CONSUMER.INFO.plain.feed').get('delivered', {'stream_seq': 0})
            lost['consumers ahead'] += feed['stream_seq'] > state['last_seq']
        return +lost
