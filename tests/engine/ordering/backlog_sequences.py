"""Sequences whose result depends on publishes in a backlog, or on the speed of the client's line.

They have the form of those in sequences.py. publish_order_test.py checks which of their calls wait
for the backlog."""

import time

from tests.engine.ordering.application import numbers, require
from tests.engine.ordering.sequences import (ORDERED_PUSH, delete_consumer, list_bucket_go,
                                             take_jobs)

PUBLISH_WAIT_SECONDS = 1.5  # behind a longer backlog, a call passes the publishes


def has_race(sequence):
    """Marks a sequence that nats-server or the engine gets wrong now and then, even when idle."""
    sequence.has_race = True
    return sequence


def is_prompt(call):
    """Makes the call. Returns whether its response came before the end of the wait."""
    began = time.monotonic()
    call()
    return time.monotonic() - began < PUBLISH_WAIT_SECONDS


@has_race
def download(trial):
    """nats.go and nats.js subscribe first. On a slow line, the response to the consumer's creation
    must not stand behind the object."""
    trial.interlude()
    inbox = trial.app.listen()
    trial.add_consumer(trial.objects, deliver_subject=inbox, **ORDERED_PUSH)
    trial.app.delivery(inbox)
    trial.app.close()
    trial.app = trial.connect()


def reset_stream(trial):
    """A load test deletes its stream and creates it again. The new stream must be empty."""
    name = trial.add_stream()
    trial.burst()
    for _ in range(trial.count):
        trial.app.publish(name, 'old')
    trial.app.flush()
    trial.app.call('STREAM.DELETE.' + name)
    must_be_empty = is_prompt(lambda: trial.add_stream(name))
    require(trial.app.store([name]) == 1 or not must_be_empty, 'the new stream has old messages')


@has_race
def count_own_jobs(trial):
    """A batch program publishes its jobs, creates a pull consumer and asks how many jobs wait."""
    if trial.random.random() < 0.5:
        trial.burst()
    for _ in range(trial.count):
        trial.app.publish(trial.jobs, 'x')
    trial.app.flush()
    must_count_all = is_prompt(trial.add_durable)
    trial.interlude()
    pending = trial.consumer_info()['num_pending']
    trial.app.store([trial.jobs])  # so that no job arrives after the trial
    require(pending == trial.count or not must_count_all, 'flushed jobs are not counted')


@has_race
def purge_own_jobs(trial):
    """A test suite publishes without acknowledgements, flushes and purges. Nothing may remain."""
    app, name = trial.app, trial.add_stream()
    if trial.random.random() < 0.5:
        trial.burst()
    for _ in range(trial.count):
        app.publish(name, 'old')
    app.flush()
    must_be_empty = is_prompt(lambda: app.call('STREAM.PURGE.' + name))
    app.store([name])
    require(app.call('STREAM.INFO.' + name)['state']['messages'] == 1 or not must_be_empty,
            'flushed messages survive the purge')


def repeat_push_creation(trial):
    """Create-or-update has caught up when its response shows nothing pending, so the deliveries
    that the response counts must have arrived."""
    app, inbox = trial.app, trial.app.listen()
    app.store([trial.jobs] * trial.count)
    trial.add_durable(deliver_subject=inbox)
    trial.interlude()
    delivered = trial.add_durable(deliver_subject=inbox)['delivered']['consumer_seq']
    require(len(app.arrived(inbox)) >= delivered, 'the response counts deliveries too early')


@has_race
def move_subject(trial):
    """An operator deletes an unused stream, and moves a subject from one stream to another. The
    first must get the messages that were flushed before."""
    app, moved = trial.app, f'moved.{next(numbers)}'
    unused, giver, taker = (trial.add_stream() for _ in range(3))
    trial.update_stream(giver, giver, moved)
    trial.burst()
    for _ in range(trial.count):
        app.publish(moved, 'x')
    app.flush()
    app.call('STREAM.DELETE.' + unused)
    trial.update_stream(giver, giver)
    stored = app.store([giver]) - 1  # so the backlog leaves between the two updates
    trial.update_stream(taker, taker, moved)
    require(stored == trial.count, 'flushed messages are lost')


def delete_from_other_program(trial):
    """A worker publishes a result for each job, acknowledges the job and exits."""
    _, jobs = take_jobs(trial)
    trial.burst()
    for each in jobs:
        trial.app.publish(trial.sink, 'result')
        trial.app.publish(each.reply, '+ACK')
    trial.app.flush().close()
    trial.app = trial.connect()
    delete_consumer(trial)


def list_bucket_after_log_line(trial):
    """A service with one connection writes a log line, and then lists keys and updates a stream."""
    name = trial.add_stream()
    trial.burst()
    trial.app.publish(trial.sink, 'log line')
    list_bucket_go(trial)
    trial.app.call('CONSUMER.DELETE.' + trial.consumers.pop())
    trial.update_stream(name, name)


def replace_bucket(trial):
    """A scheduler deletes the stream of a finished job, and creates that of the next job."""
    finished = trial.add_stream()
    trial.burst()
    trial.app.call('STREAM.DELETE.' + finished)
    require(trial.app.store([trial.add_stream()]) == 1, 'the new stream has old messages')


BACKLOG_SEQUENCES = [
    download, reset_stream, count_own_jobs, purge_own_jobs, repeat_push_creation, move_subject,
    delete_from_other_program, list_bucket_after_log_line, replace_bucket]
