"""The sequences of calls that nats.py, nats.go and nats.js make, and the result that each expects.

A sequence takes a Trial, and raises WrongResult. It calls trial.interlude() where the library or
its program does other work, so that traffic of other connections can come in between."""

from tests.engine.ordering.application import is_last, require, sequence_of
from tests.engine.ordering.trial import KEYS, REVISIONS

ORDERED = {'ack_policy': 'none', 'max_deliver': 1, 'mem_storage': True, 'num_replicas': 1}
ORDERED_PUSH = ORDERED | {'flow_control': True, 'idle_heartbeat': 5 * 10**9}
STORED = list(range(1, KEYS * REVISIONS + 1))  # the sequence numbers in the bucket


def add_watcher(trial, inbox):
    """Creates the consumer for a bucket's keys, its values or the history of one key. Returns the
    response, and the sequence numbers that have to arrive."""
    key = trial.random.randrange(KEYS)
    keys, policy, wanted = trial.random.choice([
        ('>', 'last_per_subject', STORED[-KEYS:]), (key, 'all', STORED[key::KEYS])])
    return trial.add_consumer(
        trial.bucket, deliver_subject=inbox, deliver_policy=policy, **ORDERED_PUSH,
        filter_subject=f'$KV.{trial.name}.{keys}', headers_only=trial.random.random() < 0.5), wanted


def require_rest(app, inbox, wanted):
    """Reads until a delivery says that nothing is pending."""
    found = [app.delivery(inbox)]
    while not is_last(found[-1]):
        found.append(app.delivery(inbox))
    require(list(map(sequence_of, found)) == wanted, 'messages are missing or repeated')


def list_bucket_python(trial):
    """nats.py reports no keys if nothing is pending and nothing has arrived before that answer."""
    app, inbox = trial.app, trial.app.new_inbox()
    _, wanted = add_watcher(trial, inbox)
    app.listen(inbox)
    trial.interlude()
    require(trial.consumer_info()['num_pending'] or app.arrived(inbox), 'the bucket looks empty')
    require_rest(app, inbox, wanted)


def list_bucket_go(trial):
    """nats.go subscribes first, and takes the number of entries from the creation's response."""
    trial.interlude()
    inbox = trial.app.listen()
    info, wanted = add_watcher(trial, inbox)
    require(info['num_pending'] + info['delivered']['consumer_seq'], 'the bucket looks empty')
    require_rest(trial.app, inbox, wanted)


def list_bucket_js(trial):
    """nats.js subscribes last, and only if something is pending."""
    inbox = trial.app.new_inbox()
    _, wanted = add_watcher(trial, inbox)
    trial.interlude()
    require(trial.consumer_info()['num_pending'], 'the bucket looks empty')
    require_rest(trial.app, trial.app.listen(inbox), wanted)


def watch_key(trial):
    """A watcher gets a current value and then each change."""
    app, writer = trial.app, trial.connect()
    first = writer.store([trial.state])
    trial.interlude()
    writer.publish(trial.state, 'x')
    inbox = app.listen()
    trial.add_consumer(trial.state, deliver_subject=inbox, deliver_policy='last_per_subject',
                       filter_subject=trial.state, **ORDERED_PUSH)
    last = writer.store([trial.state] * trial.count)
    found = [sequence_of(app.delivery(inbox))]
    while found[-1] < last:
        found.append(sequence_of(app.delivery(inbox)))
    require(found[0] in (first, first + 1) and found == list(range(found[0], last + 1)),
            'changes are missing or repeated')


def reset_ordered(trial, start):
    """After a gap, an ordered consumer continues with a new inbox and a new consumer. nats.js also
    deletes the old consumer, and does not wait for that. start(inbox, sequence) creates one."""
    app, inbox = trial.app, trial.app.listen()
    start(inbox, 1)
    taken = [sequence_of(app.delivery(inbox)) for _ in range(trial.count)]
    require(taken == STORED[:trial.count], 'messages are missing or repeated')
    trial.interlude()
    if trial.random.random() < 0.5:
        app.begin_call('CONSUMER.DELETE.' + trial.consumers[-1])
    inbox = app.leave(inbox).listen()
    start(inbox, trial.count + 1)
    require_rest(app, inbox, STORED[trial.count:])


def reset_ordered_push(trial):
    reset_ordered(trial, lambda inbox, sequence: trial.add_consumer(
        trial.bucket, deliver_subject=inbox, deliver_policy='by_start_sequence',
        opt_start_seq=sequence, **ORDERED_PUSH))


def reset_ordered_pull(trial):
    def start(inbox, sequence):
        trial.add_consumer(trial.bucket, deliver_policy='by_start_sequence', opt_start_seq=sequence,
                           **ORDERED)
        trial.pull(inbox, len(STORED))
    reset_ordered(trial, start)


def take_jobs(trial, is_push=True):
    """A durable consumer of the work queue delivers some jobs. Returns its inbox and the jobs."""
    app, inbox = trial.app, trial.app.listen()
    app.store([trial.jobs] * trial.count)
    if is_push:
        trial.add_durable(deliver_subject=inbox)
    else:
        trial.add_durable()
        trial.pull(inbox, trial.count)
    jobs = [app.delivery(inbox) for _ in range(trial.count)]
    trial.interlude()
    return inbox, jobs


def bind_durable(trial):
    """Each library refuses to subscribe to a consumer that is bound, here by another instance."""
    other = trial.connect()
    inbox = other.new_inbox()
    trial.add_durable(deliver_subject=inbox)
    trial.interlude()
    other.listen(inbox)
    other.flush()
    require(trial.consumer_info().get('push_bound'), 'a second subscription is accepted')


def pause_durable(trial):
    inbox, _ = take_jobs(trial)
    trial.app.leave(inbox).flush()
    require(not trial.consumer_info().get('push_bound'), 'the consumer is already bound')


def rebind_durable(trial):
    """The program restarts."""
    take_jobs(trial)
    trial.app.close()
    trial.interlude()
    trial.app = trial.connect()
    require(not trial.consumer_info().get('push_bound'), 'the consumer is already bound')


def move_durable(trial):
    """JetStream refuses the move while the old inbox has a subscriber, and after the move it
    repeats every delivery that is not acknowledged."""
    inbox, jobs = take_jobs(trial)
    trial.app.acknowledge(jobs)
    info = trial.add_durable(deliver_subject=trial.app.leave(inbox).listen())
    require(not info['num_ack_pending'], 'acknowledged jobs are delivered again')


def drain(trial):
    """A drained subscription has got every job that the consumer had counted as delivered."""
    app, inbox = trial.app, trial.app.new_inbox()
    app.store([trial.jobs] * trial.count)
    trial.add_durable(deliver_subject=inbox)
    app.listen(inbox)
    trial.interlude()
    delivered = trial.consumer_info()['delivered']['consumer_seq']
    app.leave(inbox).flush()
    require(len(app.arrived(inbox)) >= delivered, 'delivered jobs are lost')


def delete_consumer(trial):
    trial.app.call('CONSUMER.DELETE.' + trial.consumers.pop())
    require(not trial.app.call('STREAM.INFO.' + trial.jobs)['state']['messages'],
            'acknowledged jobs remain')


def unsubscribe_and_delete(trial):
    """Unsubscribe() of nats.go deletes a consumer that the library has created."""
    inbox, jobs = take_jobs(trial)
    trial.app.acknowledge(jobs)
    trial.app.leave(inbox)
    delete_consumer(trial)


def drain_and_delete(trial):
    """So does Drain(), after the program has handled the jobs that had arrived."""
    inbox, jobs = take_jobs(trial)
    trial.app.leave(inbox).flush()
    trial.interlude()
    trial.app.acknowledge(jobs)
    delete_consumer(trial)


def fetch_and_delete(trial):
    """The inbox of a pull subscription outlasts its fetches."""
    _, jobs = take_jobs(trial, is_push=False)
    trial.app.acknowledge(jobs)
    delete_consumer(trial)


def read_snapshot(trial, read):
    """The republished changes must continue the state whose sequence number read() returns."""
    app, writer = trial.app, trial.connect()
    writer.store([trial.state])
    trial.interlude()
    for _ in range(trial.count):
        writer.publish(trial.state, 'x')
    writer.flush()
    changes = app.listen('changed.' + trial.state)
    app.flush()
    state, last, seen = read(), writer.store([trial.state]), set()
    while last not in seen:
        seen.add(int(app.take(changes).fields['Nats-Sequence']))
    require(seen.issuperset(range(state + 1, last)), 'changes after the snapshot are missing')


def snapshot_by_api(trial):
    read_snapshot(trial, lambda: trial.app.call(
        'STREAM.MSG.GET.' + trial.state, last_by_subj=trial.state)['message']['seq'])


def snapshot_by_direct_get(trial):
    read_snapshot(trial, lambda: int(trial.app.take(trial.app.begin_call(
        f'DIRECT.GET.{trial.state}.{trial.state}')).fields['Nats-Sequence']))


SEQUENCES = [
    list_bucket_python, list_bucket_go, list_bucket_js, watch_key, reset_ordered_push,
    reset_ordered_pull, bind_durable, pause_durable, rebind_durable, move_durable, drain,
    unsubscribe_and_delete, drain_and_delete, fetch_and_delete, snapshot_by_api,
    snapshot_by_direct_get]
