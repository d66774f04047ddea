"""The streams that the sequences use, and one run of a sequence."""

import json
import os
import random

from tests.engine.ordering.application import WrongResult, numbers

KEYS, REVISIONS = 5, 3
CHUNKS, CHUNK_BYTES = 20, 128 * 1024  # of an object
BACKLOG = 60_000  # small messages, which outlast several calls


def seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return range(int(first), int(last or first) + 1)


def add_streams(app, name, **common):
    """Creates a full bucket, a work queue, a stream that republishes its changes, a stream with an
    object, and a stream for bursts."""
    def add(stream, **config):
        app.call('STREAM.CREATE.' + stream, name=stream, storage='memory', **config, **common)

    add('KV_' + name, subjects=[f'$KV.{name}.>'], max_msgs_per_subject=REVISIONS)
    add('JOBS_' + name, retention='workqueue')
    add('STATE_' + name, max_msgs=100, allow_direct=True,
        republish={'src': 'STATE_' + name, 'dest': 'changed.STATE_' + name})
    add('OBJ_' + name)
    add('SINK_' + name, max_msgs=1000)
    app.store(['OBJ_' + name] * CHUNKS, 'x' * CHUNK_BYTES)
    app.store([f'$KV.{name}.{key}' for key in range(KEYS)] * REVISIONS)


class Trial:
    """Has the streams of add_streams() with this `name` to itself, and leaves them as they were.

    `setting` has the methods connect(random), which returns an Application, and
    interlude(random). The seed decides every choice of the trial and of those methods."""

    def __init__(self, setting, name, seed):
        self.setting, self.name, self.random = setting, name, random.Random(seed)
        self.bucket, self.jobs, self.state = 'KV_' + name, 'JOBS_' + name, 'STATE_' + name
        self.objects, self.sink = 'OBJ_' + name, 'SINK_' + name
        self.count = self.random.randint(1, 10)  # of jobs, changes or messages
        self.durable = f'worker{next(numbers)}'
        self.connections, self.consumers = [], []  # a consumer is STREAM.NAME
        self.streams = set()  # that the sequence has created
        self.app = self.connect()

    def connect(self):
        self.connections.append(self.setting.connect(self.random))
        return self.connections[-1]

    def interlude(self):
        self.setting.interlude(self.random)

    def burst(self):
        """Another connection publishes without acknowledgements, and flushes."""
        shipper = self.connect()
        shipper.send(f'PUB {self.sink} 1\r\nx\r\n' * BACKLOG)
        shipper.flush()

    def add_stream(self, name=None):
        """Returns the name, which is also the stream's subject."""
        self.streams.add(name := name or f'TRIAL{next(numbers)}')
        self.app.call('STREAM.CREATE.' + name, name=name, storage='memory')
        return name

    def update_stream(self, name, *subjects):
        self.app.call('STREAM.UPDATE.' + name, name=name, storage='memory', subjects=subjects)

    def add_consumer(self, stream, **config):
        name = config.get('durable_name') or f'c{next(numbers)}'
        if (consumer := f'{stream}.{name}') not in self.consumers:
            self.consumers.append(consumer)
        return self.app.call('CONSUMER.CREATE.' + consumer, stream_name=stream,
                             config={'name': name, 'inactive_threshold': 300 * 10**9} | config)

    def add_durable(self, **config):
        """Creates or updates the consumer of the work queue."""
        return self.add_consumer(self.jobs, durable_name=self.durable,
                                 ack_policy='explicit', **config)

    def consumer_info(self):
        return self.app.call('CONSUMER.INFO.' + self.consumers[-1])

    def pull(self, inbox, count):
        self.app.publish('$JS.API.CONSUMER.MSG.NEXT.' + self.consumers[-1],
                         json.dumps({'batch': count}), inbox)

    def run(self, sequence):
        """Returns what was wrong, or None."""
        try:
            sequence(self)
            fault = None
        except WrongResult as error:
            fault = str(error)
        except TimeoutError:
            fault = 'a message does not arrive'
        self.app.line_rate = None
        deletions = [*('CONSUMER.DELETE.' + name for name in self.consumers),
                     *('STREAM.DELETE.' + name for name in sorted(self.streams))]
        for each in [self.app.begin_call(name) for name in deletions]:
            self.app.take(each)  # the sequence may have deleted it
        self.app.call('STREAM.PURGE.' + self.jobs)
        for each in self.connections:
            each.close()
        return fault
