"""The streams that the sequences use, and one run of a sequence."""

import json
import os
import random

from tests.engine.ordering.application import WrongResult, numbers

KEYS, REVISIONS = 5, 3


def seeds():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    return range(int(first), int(last or first) + 1)


def add_streams(app, name, **common):
    """Creates a full bucket, a work queue, and a stream that republishes its changes."""
    def add(stream, **config):
        app.call('STREAM.CREATE.' + stream, name=stream, storage='memory', **config, **common)

    add('KV_' + name, subjects=[f'$KV.{name}.>'], max_msgs_per_subject=REVISIONS)
    add('JOBS_' + name, retention='workqueue')
    add('STATE_' + name, max_msgs=100, allow_direct=True,
        republish={'src': 'STATE_' + name, 'dest': 'changed.STATE_' + name})
    app.store([f'$KV.{name}.{key}' for key in range(KEYS)] * REVISIONS)


class Trial:
    """Has the streams of add_streams() with this `name` to itself, and leaves them as they were.

    `setting` has the methods connect(random), which returns an Application, and
    interlude(random). The seed decides every choice of the trial and of those methods."""

    def __init__(self, setting, name, seed):
        self.setting, self.name, self.random = setting, name, random.Random(seed)
        self.bucket, self.jobs, self.state = 'KV_' + name, 'JOBS_' + name, 'STATE_' + name
        self.count = self.random.randint(1, 10)  # of jobs, changes or messages
        self.durable = f'worker{next(numbers)}'
        self.connections, self.consumers = [], []  # a consumer is STREAM.NAME
        self.app = self.connect()

    def connect(self):
        self.connections.append(self.setting.connect(self.random))
        return self.connections[-1]

    def interlude(self):
        self.setting.interlude(self.random)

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
        for each in [self.app.begin_call('CONSUMER.DELETE.' + name) for name in self.consumers]:
            self.app.take(each)  # the sequence may have deleted the consumer
        self.app.call('STREAM.PURGE.' + self.jobs)
        for each in self.connections:
            each.close()
        return fault
