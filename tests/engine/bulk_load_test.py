"""Ordinary programs beside a backlog of publishes, which interest and acknowledgements pass."""

import contextlib
import json
import signal

from tests.engine import engines
from tests.engine.engines import OLDEST, Node, add_stream, call, store_message
from tests.engine.scripted_engine import frozen_engine
from tests.harness import NEWER, expect, retry
from tests.harness.mqtt import PUBACK, PUBREC
from tests.mqtt.brokers import Broker

FLOODED = 30_000  # seven times the window
JOBS = 10
# The engine applies acknowledgements in a thread of their own. So in nats-server too, a call that
# follows them at once can be first. A call that overtakes them in Wirebird is always first.
RACES_MAX = 30


@contextlib.contextmanager
def backlog(node):
    """What the block sends arrives while the engine has a backlog. Yields the engine's id."""
    shipper = node.client()
    add_stream(shipper, 'FLOOD', storage='memory', max_msgs=10)
    with frozen_engine(node) as pid:
        shipper.send(b'PUB FLOOD 1\r\nx\r\n' * FLOODED)
        shipper.flush()
        yield pid


def wait_for_backlog(client, stream):
    """A publish does not pass the backlog. Returns its sequence number."""
    return store_message(client, stream)


def send_call(client, subject, **body):
    """Unlike send_request(), this changes no interest. The response arrives on `answers`."""
    client.publish('$JS.API.' + subject, json.dumps(body) if body else '', 'answers')
    client.flush()


def response(client):
    found = client.take('answers').json
    assert 'error' not in found, found
    return found


def consumer(stream, **config):
    return {'subject': f'CONSUMER.DURABLE.CREATE.{stream}.C', 'stream_name': stream,
            'config': {'durable_name': 'C', 'ack_policy': 'explicit', **config}}


def receive_jobs(node, stream, is_push, **config):
    """Returns a client, and the jobs that it has got on its subscription `old`."""
    client = node.client().subscribe('answers').subscribe(f'old.{stream}', 'old')
    add_stream(client, stream, storage='memory', **config)
    for _ in range(JOBS):
        store_message(client, stream)
    call(client, **consumer(stream, **{'deliver_subject': f'old.{stream}'} if is_push else {}))
    if not is_push:
        client.publish(f'$JS.API.CONSUMER.MSG.NEXT.{stream}.C', str(JOBS), f'old.{stream}')
    jobs = [client.take(lambda each: each.sid == 'old') for _ in range(JOBS)]
    call(client, 'INFO')
    return client, jobs


def check_move(node, has_results=False):
    def delivers_nothing_twice():
        client, jobs = receive_jobs(node, stream := f'S{next(numbers)}', is_push=True)
        with backlog(node):
            for each in jobs:
                if has_results:  # which keep the acknowledgements in the backlog
                    client.publish('FLOOD', 'result')
                client.publish(each.reply)
            client.send(f'UNSUB old\r\nSUB new.{stream} new\r\n')
            send_call(client, **consumer(stream, deliver_subject=f'new.{stream}'))
        response(client)
        store_message(client, stream, 'next')
        return client.take().body == 'next'

    numbers = iter(range(RACES_MAX))
    retry('a move behind acknowledgements', delivers_nothing_twice, RACES_MAX)


def test_a_consumer_moves_behind_its_acknowledgements_with_each_engine():
    for engine in OLDEST, *NEWER:
        with Node(engine=engine) as node:
            check_move(node)


def test_a_consumer_moves_behind_acknowledgements_that_follow_results():
    check_move(Node(), has_results=True)


def test_acknowledged_jobs_leave_a_work_queue_whose_consumer_is_deleted():
    def leaves_no_job(is_push):
        client, jobs = receive_jobs(node, stream := f'S{next(numbers)}', is_push,
                                    retention='workqueue')
        send_call(client, 'INFO')
        response(client)
        with backlog(node):
            for each in jobs:
                client.publish(each.reply)
            client.send('UNSUB old\r\n' if is_push else '')
            send_call(client, f'CONSUMER.DELETE.{stream}.C')
        response(client)
        wait_for_backlog(client, stream)
        return call(client, 'STREAM.INFO.' + stream)['state']['messages'] == 1

    node, numbers = Node(), iter(range(2 * RACES_MAX))
    for is_push in True, False:
        retry('a deletion behind acknowledgements', lambda: leaves_no_job(is_push), RACES_MAX)


def test_an_inbox_may_end_before_the_engine_has_read_its_publish():
    node = Node()
    client = node.client()
    add_stream(client, 'S')
    with backlog(node):
        client.send('SUB once 1\r\nUNSUB 1 1\r\nPUB S once 5\r\nfirst\r\n'
                    'SUB left 2\r\nPUB S left 6\r\nsecond\r\nUNSUB 2\r\n')
        client.flush()
    expect(client.take('once').json['seq'], 1)
    expect(wait_for_backlog(client, 'S'), 3)


def test_a_pull_whose_inbox_is_left_gets_no_message():
    node = Node()
    client = node.client()
    add_stream(client, 'S')
    store_message(client, 'S', 'job')
    call(client, **consumer('S', ack_wait=3600 * 10**9))
    with backlog(node):
        client.send('SUB left 1\r\nPUB $JS.API.CONSUMER.MSG.NEXT.S.C left 0\r\n\r\nUNSUB 1\r\n')
        client.send_request('$JS.API.CONSUMER.MSG.NEXT.S.C')
        client.flush()
    expect(client.take().body, 'job')


def test_a_new_engine_starts_without_the_backlog_of_the_last():
    node = Node()
    client = node.client().subscribe('answers')
    add_stream(client, 'S')
    store_message(client, 'S')
    with backlog(node) as pid:
        client.subscribe('inbox')
        send_call(client, 'STREAM.INFO.S')  # waits for a PONG that never comes
        node.kill_child(pid)
    node.wait_for_restart()
    expect(engines.store_when_heard(client, 'S'), 2)
    check_move(node)


def test_lame_duck_mode_serves_calls_and_stores_the_backlog():
    node = Node('lame_duck_grace_period: "280s", lame_duck_duration: "300s"')
    client = node.client().subscribe('answers')
    add_stream(client, 'S')
    with backlog(node):
        client.publish('S', 'behind the backlog')
        node.signal(signal.SIGUSR2)
        client.wait(lambda: client.info.get('ldm'))
        client.subscribe('inbox', 'inbox')
        send_call(client, **consumer('S', deliver_subject='inbox'))
    response(client)
    expect(client.take().body, 'behind the backlog')


def test_mqtt_sessions_lose_and_repeat_nothing():
    for qos in 1, 2:
        with Broker(mqtt='js_api_timeout: "60s"') as node:
            reader = node.device('reader', clean=False).subscribe('first', qos=qos)
            writer, reader.acknowledges = node.device(), False
            for number in range(JOBS):
                writer.publish('first', str(number), qos)
            reader.wait(lambda: len(reader.messages) == JOBS)
            with backlog(node):
                for each in reader.messages:
                    reader.answer(PUBACK if qos == 1 else PUBREC, each.id)
                reader.acknowledges = True
            reader.subscribe('second', qos=qos).disconnect()
            writer.publish('first', 'offline', qos).publish('second', 'last', qos)
            reader = node.device('reader', clean=False)
            expect(sorted(reader.take().body for _ in range(2)), ['last', 'offline'])


if __name__ == '__main__':
    engines.main(globals())
