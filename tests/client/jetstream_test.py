#!/usr/bin/env python3
"""Streams, consumers and buckets through libwirebird."""

import json
import signal
import uuid

from tests.client.driving import LONG, LONG_US, Library
from tests.client.library_test import Site
from tests.client.mocks import Mock
from tests.client.storage import add_bucket, add_consumer, add_stream, api, jetstream_block
from tests.harness import WIREBIRD, Server, expect, main, on_both, repeat, wait_for

IN_STREAM, IN_SUBJECT = 1, 2


def start(binary, config=''):
    site = Site(binary, jetstream_block(binary) + config)
    peer = site.server.client('peer' if 'users' in config else None)
    add_stream(peer)
    return site, peer


def store(peer, subject, body, headers=None):
    """A slow answer makes `repeat` publish again. The ID lets the stream drop the second copy."""
    repeat(peer, subject, lambda answer: '"seq"' in answer.body, body,
           {'Nats-Msg-Id': uuid.uuid4()} | (headers or {}))


def delivered(nats):
    """The payload, sequence, attempts, key and whether it is deleted, of the next message."""
    payload = nats('wait', 'descriptor')[1]
    sequence, attempts, _, is_deleted, key = nats('delivery')
    return payload, int(sequence), int(attempts), key, is_deleted == '1'


@on_both
def test_a_publish_has_its_sequence_or_the_error_of_the_stream(binary):
    site, peer = start(binary)
    nats = Library(site.urls[-1].replace('tls', 'nats'))
    expect(nats.call('store', 'orders', 'a', 'id').sequence, 1)
    expect(nats.call('store', 'orders', 'a', 'id')[3:5], (1, True))
    expect(nats.call('store', 'orders', 'b', '', IN_STREAM, 1)[3:5], (2, False))
    for expects, sequence in (IN_STREAM, 1), (IN_SUBJECT, 0):
        ended = nats.call('store', 'orders', 'c', '', expects, sequence, gives='conflict')
        expect((ended.code, ended.sequence, ended.reason), (10071, 0, 'wrong last sequence: 2'))
    stored = peer.request('$JS.API.STREAM.MSG.GET.ORDERS', '{"seq":1}').json['message']
    assert 'hdrs' in stored and api(peer, 'STREAM.INFO.ORDERS')['state']['messages'] == 2
    nats.call('store', 'absent', 'x', gives='no_responders')
    add_stream(peer, 'SMALL', max_msg_size=5)
    expect(nats.call('store', 'small', 'too long', gives='refused').code, 10054)
    peer.subscribe('service')
    nats('store', 1, LONG_US, 'service')
    peer.publish(peer.take('service').reply, '{}')
    expect(nats.outcome().reason, 'the reply is not from JetStream')

    expect(json.loads(nats.call('start_request', '$JS.API.STREAM.INFO.ORDERS').payload)
           ['state']['last_seq'], 2)
    expect(nats.call('start_request', '$JS.API.STREAM.INFO.NONE', gives='refused').code, 10059)
    for cause, *call in (
            ('line break', 'store', 1, 1, 'orders', '', 'a\r\nB: c'),
            ('needs an expectation', 'store', 1, 1, 'orders', '', '', 0, 5),
            ('max_payload', 'store', 1, 1, 'orders', 'x' * (2**20 - 30), 'an ID that is too long'),
            ('wirebird_consume', 'start_request', 1, 1, '$JS.API.CONSUMER.MSG.NEXT.ORDERS.a'),
            ('bucket', 'get', 1, 1, 'a.b', 'key'), ('key', 'put', 1, 1, 'state', 'a.*'),
            ('key', 'get', 1, 1, 'state', 'a"'), ('key', 'get', 1, 1, 'state', ''),
            ('key', 'watch', 'state', '>.a'), ('name', 'consume', 'ORDERS', 'a.b', 1),
            ('batch', 'consume', 'ORDERS', 'a', 0), ('not from a consumer', 'ack')):
        assert cause in nats(*call, gives='invalid')[0], call
    expect(nats.info().open_calls, 0)


@on_both
def test_the_calls_of_a_bucket(binary):
    site, peer = start(binary)
    nats = Library(site.urls[0])
    for bucket, allows_direct in ('direct', True), ('leader', False):
        add_bucket(peer, bucket, allow_direct=allows_direct)
        nats.call('get', bucket, 'a.b', gives='not_found')
        expect(nats.call('create', bucket, 'a.b', 'one').sequence, 1)
        expect(nats.call('create', bucket, 'a.b', 'two', gives='conflict').code, 10071)
        expect(nats.call('update', bucket, 'a.b', 'é\r\n\0', 1).sequence, 2)
        nats.call('update', bucket, 'a.b', 'stale', 1, gives='conflict')
        found = nats.call('get', bucket, 'a.b')
        expect((found.payload, found.sequence), ('é\r\n\0', 2))
        nats.call('delete', bucket, 'a.b', 1, gives='conflict')
        expect(nats.call('delete', bucket, 'a.b', 2).sequence, 3)
        nats.call('get', bucket, 'a.b', gives='not_found')
        for tag in 1, 2:
            nats('create', tag, LONG_US, bucket, 'a.b', tag)
        expect(sorted(nats.outcome().status for _ in range(2)), ['conflict', 'ok'])
        store(peer, f'$KV.{bucket}.a.b', '', {'KV-Operation': 'PURGE', 'Nats-Rollup': 'sub'})
        nats.call('get', bucket, 'a.b', gives='not_found')
        expect(nats.call('put', bucket, 'a.b', '').sequence, 6)
        expect(nats.call('get', bucket, 'a.b').payload, '')
    expect(nats.call('get', 'absent', 'a', gives='refused').code, 10059)
    nats.call('put', 'absent', 'a', 'b', gives='no_responders')


@on_both
def test_a_consumer_keeps_one_batch_under_way_and_passes_on_each_verdict(binary):
    site, peer = start(binary)
    add_consumer(peer, max_batch=4, max_expires=500_000_000)
    for number in range(1, 21):
        store(peer, 'orders', str(number))
    nats = Library(site.urls[0])
    number, = nats('consume', 'ORDERS', 'all', 10)
    expect(delivered(nats), ('1', 1, 1, '', False))
    nats('nak', 0)
    nats('flush', LONG)
    assert api(peer, 'CONSUMER.INFO.ORDERS.all')['num_pending'] >= 16
    attempts = {}
    while len(attempts) < 20 or attempts[2] < 2:
        _, sequence, attempts[sequence], *_ = delivered(nats)
        if (sequence, attempts[sequence]) == (2, 1):
            nats('nak', 100_000)
        else:
            nats(*(['term'] if sequence == 3 else ['ack', 'more']))
    expect(attempts, {each: 1 + (each < 3) for each in range(1, 21)})
    nats('next', 700, gives='timeout')  # a pull expires
    wait_for('the verdicts', lambda: api(peer, 'CONSUMER.INFO.ORDERS.all')['num_ack_pending'] == 0)
    store(peer, 'orders', 'later')
    expect(delivered(nats)[:2], ('later', 21))
    api(peer, 'CONSUMER.DELETE.ORDERS.all')
    stopped = nats.outcome('stopped')
    expect((stopped.status, stopped.code, stopped.subscription), ('refused', 10014, int(number)))
    nats('unsubscribe', number, gives='invalid')

    add_consumer(peer, 'bulk', deliver_policy='new', max_ack_pending=-1)
    nats('consume', 'ORDERS', 'bulk', 500)
    nats('burst', 'orders', 2000)
    assert int(nats('burst', 'orders', 1000)[0]) < 10


@on_both
def test_a_consumer_or_a_watch_that_cannot_work_says_why(binary):
    site, peer = start(binary, '''authorization { timeout: 60, users: [{user: peer, password: peer},
        {user: ann, password: ann, permissions: {publish: {deny: [
            "$JS.API.CONSUMER.MSG.NEXT.ORDERS.secret", "$JS.API.CONSUMER.CREATE.>"]}}}] }''')
    add_consumer(peer, 'pushed', deliver_subject='out')
    add_bucket(peer)
    nats = Library(site.urls[0], user='ann', password='ann')
    for status, code, *call in (
            ('refused', 10059, 'consume', 'NONE', 'a', 1), ('refused', 10059, 'watch', 'none', '>'),
            ('refused', 10014, 'consume', 'ORDERS', 'none', 1),
            ('refused', 409, 'consume', 'ORDERS', 'pushed', 1),
            ('denied', 0, 'consume', 'ORDERS', 'secret', 1), ('denied', 0, 'watch', 'state', '>')):
        number, = nats(*call)
        stopped = nats.outcome('stopped')
        expect((stopped.status, stopped.code, stopped.subscription), (status, code, int(number)))
    nats = Library(f'127.0.0.1:{Server(binary).port}')
    nats('consume', 'ORDERS', 'all', 1)
    assert nats.outcome('stopped').status in ('no_responders', 'refused')


@on_both
def test_a_watch_has_the_latest_values_and_then_each_change_also_across_a_restart(binary):
    site, peer = start(binary)
    add_bucket(peer)
    add_consumer(peer)
    nats, worker = (Library(site.urls[0], reconnect_pause_ms=50) for _ in range(2))
    worker('consume', 'ORDERS', 'all', 1)
    worker('next', 0, gives='timeout')
    number, = nats('watch', 'state', 'a.*')
    expect(nats.outcome('caught_up').subscription, int(number))
    nats('unsubscribe', number)
    wait_for('the end of its consumer',
             lambda: api(peer, 'STREAM.INFO.KV_state')['state']['consumer_count'] == 0)
    for key, value in ('a.0', 'old'), ('other', ''), *((f'a.{i}', f'v{i}') for i in range(70)):
        store(peer, f'$KV.state.{key}', value)
    nats('watch', 'state', 'a.*')
    expect([delivered(nats) for _ in range(70)],
           [(f'v{i}', i + 3, 1, f'a.{i}', False) for i in range(70)])
    nats.outcome('caught_up')
    store(peer, '$KV.state.a.1', '', {'KV-Operation': 'DEL'})
    expect(delivered(nats), ('', 73, 1, 'a.1', True))

    site.server.stop()
    peer = site.start().client()
    for value in 'xy':
        store(peer, '$KV.state.a.2', value)
    store(peer, 'orders', 'order')
    for each in nats, worker:
        each('wait', 'descriptor', gives='disconnected')
        each('wait', 'descriptor', gives='reconnected')
    expect([delivered(nats)[:2], delivered(nats)[:2], delivered(worker)[:2]],
           [('x', 74), ('y', 75), ('order', 1)])
    api(peer, 'STREAM.DELETE.KV_state')
    add_bucket(peer)
    expect(nats.outcome('stopped').code, 10059)


def test_a_watch_has_caught_up_only_with_the_keys_that_have_changed_meanwhile():
    site, peer = start(WIREBIRD)
    add_bucket(peer, max_msgs_per_subject=1, storage='memory')
    keys = [str(each) for each in range(100)]
    for key in keys:
        store(peer, f'$KV.state.{key}', 'old')
    nats = Library(site.urls[0])
    nats('watch', 'state', '>')
    seen = [delivered(nats)[3]]
    for key in keys[70:]:
        store(peer, f'$KV.state.{key}', 'new')
    expect(seen + [delivered(nats)[3] for _ in keys[1:]], keys)
    nats.outcome('caught_up')


def test_a_consumer_and_a_watch_outlast_their_storage_engine():
    site, peer = start(WIREBIRD)
    add_bucket(peer)
    add_consumer(peer)
    nats = Library(site.urls[-1])
    nats('consume', 'ORDERS', 'all', 8)
    nats('watch', 'state', '>')
    nats.outcome('caught_up')
    for value in 'before', 'after':
        store(peer, 'orders', value)
        store(peer, '$KV.state.a', value)
        seen = set()
        while len(seen) < 2:  # an acknowledgement may be lost with the engine
            payload, _, _, key, _ = delivered(nats)
            seen |= {key} if payload == value else set()
        if value == 'before':
            site.server.kill_child('wirebird-engine', signal.SIGKILL)


def test_a_message_that_both_servers_of_a_move_deliver_is_returned_once():
    def deliver(mock, *numbers):
        mock.send(''.join(f'MSG orders {number} $JS.ACK.S.C.1.{each}.{each}.0.0 0\r\n\r\n'
                          for each in numbers))

    old, new = Mock(), Mock()
    nats = Library(old.url)
    number, = nats('consume', 'S', 'C', 10)
    nats('next', 0, gives='timeout')
    old.on_ping = lambda peer: None  # holds up the move
    old.send(f'INFO {json.dumps({"ldm": True, "connect_urls": [new.url]})}\r\n')
    wait_for('the move', lambda: nats('next', 5, gives='timeout') and old.lines.count('PING') > 1)
    deliver(old, 1, 2)
    deliver(new, 1, 2, 3)
    expect([delivered(nats)[1] for _ in range(2)], [1, 2])
    del old.on_ping
    old.send('PONG\r\n')
    expect(delivered(nats)[1], 3)


if __name__ == '__main__':
    main(globals())
