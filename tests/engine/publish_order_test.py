"""The calls that wait for publishes in the backlog, and the response that does not wait."""

import functools
import json
import time

from tests.engine import engines
from tests.engine.link_order_test import (FLOODED, arrived_calls, arrived_requests, ask,
                                          expect_no_wait, expect_to_wait, flood, next_requests,
                                          scripted)
from tests.harness import expect, retry

PUBLISH_WAIT_SECONDS = 1.5
UNUSED = '"delivered":{"consumer_seq":0,"stream_seq":0},"push_bound":true'


def send_call(client, call, **body):
    client.publish('$JS.hub.API.' + call, json.dumps(body), client.new_inbox())
    client.flush()


def respond(engine, reply, members=''):
    engine.system.send(f'LMSG {reply} {len(members) + 2}\r\n{{{members}}}\r\n')


def answer_pings_so_far(link, idle_client):
    """Returns what the link has carried. An acknowledgement that passes the backlog ends it."""
    idle_client.publish('$JS.ACK.S.END.1')
    read = link.unanswered_through(b'$JS.ACK.S.END.1')
    link.send('PONG\r\n' * read.count(b'PING\r\n'))
    return read


def calls_before(engine, link, end):
    """Lets the backlog advance, and returns the calls that arrive before the engine has confirmed
    the bytes `end`."""
    read, calls = b'', []
    while end not in read:
        read += link.unanswered_through(b'PING\r\n')
        calls += arrived_calls(engine)
        link.send('PONG\r\n')
    return calls


def within_the_wait(scenario):
    """A scenario returns the calls that have passed the backlog, and the expected ones. More calls
    may pass if the machine has delayed it beyond the end of the wait."""
    def attempt():
        with scripted(workers=2) as (node, engine, link):
            began, found, wanted = scenario(node, engine, link)
            if found != wanted and time.monotonic() - began >= PUBLISH_WAIT_SECONDS:
                return False
            expect(found, wanted)
            return True
    return lambda: retry('calls beside a backlog', attempt, 10)


def fill_window(engine, client):
    """Later messages join the backlog, because the worker of the links has written the flood."""
    flood(client)
    arrived_calls(engine)


def withdraw_by(call, node, engine, client, subject):
    """Puts a message with the call's name into the backlog. The engine withdraws its interest while
    it runs the call, whose response does not wait for that message."""
    link = engine.links['A']
    fill_window(engine, client)
    client.publish('flood', call)
    ask(client, call)
    [(_, reply)] = arrived_requests(engine)
    link.send(f'LS- {subject}\r\n')
    respond(engine, reply)
    # This response passes at once, so the server has read the first one when the client has it.
    ask(client, 'STREAM.INFO.S')
    respond(engine, engine.next_call()[1], '"other":1')
    client.take('answers')
    assert call.encode() not in answer_pings_so_far(link, node.client('a'))
    client.take('answers')


def describe(engine, name, *subjects):
    """Answers the request with which the node precedes an update."""
    call, reply = engine.next_call()
    expect(call, 'STREAM.INFO.' + name)
    respond(engine, reply, '"config":' + json.dumps({'subjects': subjects}))


def update(client, name, *subjects):
    send_call(client, 'STREAM.UPDATE.' + name, name=name, subjects=subjects)


def prepare(node, engine, link):
    client = node.client('a').subscribe('answers')
    expect_to_wait(engine, client, 'INFO')
    link.lines_after('LS+ orders.*\r\nLS+ moved\r\n')
    return client


@within_the_wait
def test_only_a_stream_with_a_subject_of_a_deleted_one_waits(node, engine, link):
    client = prepare(node, engine, link)
    withdraw_by('STREAM.DELETE.OLD', node, engine, client, 'orders.*')
    send_call(client, 'STREAM.CREATE.OLD', name='OLD', subjects=['unrelated'])
    expect(arrived_calls(engine), ['STREAM.CREATE.OLD'])
    began = time.monotonic()
    send_call(client, 'STREAM.CREATE.NEW', name='NEW', subjects=['other', 'orders.new'])
    send_call(client, 'STREAM.UPDATE.WIDE', name='WIDE', subjects=['*.old'])
    describe(engine, 'WIDE')
    if not (passed := calls_before(engine, link, b'STREAM.DELETE.OLD')):
        expect([call for call, _ in next_requests(engine)],
               ['STREAM.CREATE.NEW', 'STREAM.UPDATE.WIDE'])
    return began, passed, []


@within_the_wait
def test_only_the_creation_of_a_pull_consumer_waits_for_its_own_publishes(node, engine, link):
    worker, tool = prepare(node, engine, link), node.client('a')
    link.lines_after('LS+ $JS.API.CONSUMER.MSG.NEXT.S.OLD\r\n')
    fill_window(engine, node.client('a'))
    worker.publish('orders.new', 'job')
    for subject in '$JS.API.CONSUMER.MSG.NEXT.S.OLD', '$JS.ACK.S.OLD.1':
        tool.publish(subject)
    began = time.monotonic()
    send_call(worker, 'CONSUMER.CREATE.S.PULL', config={})
    send_call(worker, 'CONSUMER.INFO.S.PULL')
    send_call(worker, 'CONSUMER.CREATE.S.PUSH', config={'deliver_subject': 'inbox'})
    send_call(worker, 'STREAM.INFO.S')
    send_call(tool, 'CONSUMER.CREATE.S.TOOL', config={})
    passed = calls_before(engine, link, b'job')
    wanted = ['CONSUMER.CREATE.S.PUSH', 'STREAM.INFO.S', 'CONSUMER.CREATE.S.TOOL']
    if passed == wanted:
        [(call, reply)] = next_requests(engine)
        expect(call, 'CONSUMER.CREATE.S.PULL')
        respond(engine, reply)
        expect([call for call, _ in next_requests(engine)], ['CONSUMER.INFO.S.PULL'])
    return began, passed, wanted


@within_the_wait
def test_a_purge_waits_only_for_its_own_publishes_in_the_backlog(node, engine, link):
    suite, tool = prepare(node, engine, link), node.client('a')
    fill_window(engine, node.client('a'))
    suite.publish('orders.new', 'job')
    began = time.monotonic()
    send_call(suite, 'STREAM.PURGE.OWN')
    send_call(tool, 'STREAM.PURGE.OTHER')
    passed = calls_before(engine, link, b'job')
    if passed == ['STREAM.PURGE.OTHER']:
        expect([call for call, _ in next_requests(engine)], ['STREAM.PURGE.OWN'])
    return began, passed, ['STREAM.PURGE.OTHER']


@within_the_wait
def test_without_a_backlog_three_calls_wait_for_one_ping_after_a_message(node, engine, link):
    client = prepare(node, engine, link)
    for call in 'STREAM.PURGE.S', 'STREAM.UPDATE.S', 'CONSUMER.CREATE.S.C':
        expect_no_wait(engine, client, call)
        client.publish('orders.new', 'job')
        expect_no_wait(engine, client, 'STREAM.INFO.S')
        began = time.monotonic()
        ask(client, call, 'INFO')
        if early := arrived_calls(engine):
            break
        link.catch_up()
        expect([engine.next_call()[0] for _ in range(2)], [call, 'INFO'])
    return began, early, []


def test_an_update_waits_for_the_backlog_only_if_it_removes_a_subject():
    with scripted(workers=2) as (node, engine, link):
        mover, starter, other = prepare(node, engine, link), node.client('a'), node.client('a')
        other.send('PUB flood 1\r\nx\r\n' * FLOODED)
        fill_window(engine, other)
        other.publish('moved', 'flushed')
        other.flush()
        update(mover, 'GIVER', 'kept')
        describe(engine, 'GIVER', 'kept', 'moved')
        update(starter, 'ORDERS', 'orders.>', 'more')
        describe(engine, 'ORDERS', 'orders.*')
        expect(engine.next_call()[0], 'STREAM.UPDATE.ORDERS')
        # These two keep their subjects, but must not overtake the first update.
        update(mover, 'TAKER', 'moved')
        describe(engine, 'TAKER')
        update(other, 'GIVER', 'kept', 'moved')
        describe(engine, 'GIVER', 'kept', 'moved')
        # An engine that reads slowly extends the wait beyond the 5 s of other calls.
        for _ in range(6):
            answer_pings_so_far(link, starter)
            time.sleep(1)
        expect(calls_before(engine, link, b'flushed'), [])
        [(call, reply)] = next_requests(engine)
        expect(call, 'STREAM.UPDATE.GIVER')
        respond(engine, reply)
        expect([call for call, _ in next_requests(engine)],
               ['STREAM.UPDATE.TAKER', 'STREAM.UPDATE.GIVER'])


def test_an_update_passes_when_the_engine_reads_nothing():
    with scripted(workers=1) as (node, engine, link):
        client = prepare(node, engine, link)
        fill_window(engine, client)
        update(client, 'GIVER', 'kept')
        expect([engine.next_call()[0] for _ in range(2)],
               ['STREAM.INFO.GIVER', 'STREAM.UPDATE.GIVER'])


def test_the_waits_for_publishes_end_although_the_engine_reads_nothing():
    """A call that waits for a change of interest stays behind, because it may wait for 5 s."""
    def attempt(call):
        with scripted(workers=2) as (node, engine, link):
            client = prepare(node, engine, link)
            if call.startswith('STREAM.'):
                withdraw_by('STREAM.DELETE.OLD', node, engine, client, 'orders.*')
            else:
                fill_window(engine, client)
                client.publish('flood', 'own')
            began = time.monotonic()
            send_call(client, call, subjects=['orders.*'])
            send_call(client.subscribe('inbox'), 'STREAM.INFO.S')
            expect(engine.next_call()[0], call)
            assert time.monotonic() - began >= PUBLISH_WAIT_SECONDS
            return arrived_calls(engine) == []

    for each in 'STREAM.CREATE.NEW', 'CONSUMER.CREATE.S.PULL':
        retry('a call behind a backlog that does not move', functools.partial(attempt, each))


def test_only_the_response_that_begins_the_deliveries_of_a_push_consumer_passes_at_once():
    cases = [('CONSUMER.CREATE.S.C', UNUSED, True),
             ('CONSUMER.DURABLE.CREATE.S.C', UNUSED, True),
             ('CONSUMER.CREATE.S.C', UNUSED.replace('seq":0,', 'seq":1,'), False),
             ('CONSUMER.CREATE.S.C', UNUSED.replace(',"push_bound":true', ''), False),
             ('CONSUMER.INFO.S.C', UNUSED, False),
             ('CONSUMER.DURABLE.CREATE.$MQTT_msgs.C', UNUSED, False)]
    with scripted(workers=2) as (node, engine, link):
        client = prepare(node, engine, link)
        for call, members, passes in cases:
            ask(client, call, 'STREAM.INFO.S')
            for each in members, '':
                respond(engine, engine.next_call()[1], each)
            first = client.take().body
            link.catch_up()
            order = [f'{{{members}}}', '{}']
            expect([first, client.take().body], order if passes else order[::-1])


if __name__ == '__main__':
    engines.main(globals())
