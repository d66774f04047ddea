#!/usr/bin/env python3
"""Each request that does not block has exactly one outcome, and a status is not taken for data."""

import select
import time

from tests.client.driving import LONG, LONG_US, Library
from tests.client.library_test import Site
from tests.client.mocks import Mock
from tests.harness import Server, expect, main, on_both, retry, wait_for

PERMISSIONS = '''mappings { renamed: "secret.x" }\nmax_subscriptions: 2
    authorization { timeout: 60, users: [{user: peer, password: peer}, {user: ann, password: ann,
        permissions: {publish: {deny: ["secret.>"]}, subscribe: {deny: "secret.>"}}}] }'''


def outcomes(nats, count):
    """The statuses of so many calls by their tags. No further event may be due."""
    found = [nats.outcome() for _ in range(count)]
    nats('flush', LONG)
    nats('next', 0, gives='timeout')
    expect(len({each.tag for each in found}), count)
    return {each.tag: each.status for each in found}


@on_both
def test_replies_come_in_any_order_and_only_once(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('service')
    for nats in site.libraries():
        for tag, subject, timeout in ((1, 'service', LONG_US), (2, 'service', LONG_US),
                                      (3, 'service', 1), (2**64 - 1, 'absent', LONG_US)):
            nats('start_request', tag, timeout, subject, tag)
        expect(outcomes(nats, 2), {3: 'timeout', 2**64 - 1: 'no_responders'})
        expect(nats.info().open_calls, 2)
        first, second, late = peer.take(), peer.take(), peer.take()
        for request in late, second, second, first:
            peer.publish(request.reply, f'to {request.body}')
        peer.publish(first.reply + 'x', 'to no call')
        peer.flush()
        expect([(each.tag, each.payload) for each in (nats.outcome(), nats.outcome())],
               [(2, 'to 2'), (1, 'to 1')])
        expect(outcomes(nats, 0), {})


@on_both
def test_thousands_are_open_and_none_allocates(binary):
    site = Site(binary)
    for url, nats in zip(site.urls, site.libraries()):
        number = nats.subscribe('echo')
        nats('burst', 'echo', 3000)
        # A buffer grows again if the timing gives it a new maximum.
        assert url.startswith('tls') or int(nats('burst', 'echo', 2000)[0]) < 10
        nats('unsubscribe', number)
        nats('flush', LONG)


def test_the_descriptor_wakes_for_each_timeout():
    nats, start = Library(Mock().url), time.monotonic()
    for tag in 3, 1, 2:
        nats('start_request', tag, 100_000 * tag, 'a')
    for _ in range(3):
        ended = nats.outcome()
        assert ended.status == 'timeout' and time.monotonic() - start >= 0.1 * ended.tag
    nats('start_request', 4, 1000, 'a')
    expect(nats('wait', 'block', gives='outcome')[:2], ['4', 'timeout'])


def test_a_reply_counts_although_the_program_was_busy_and_a_flood_hides_no_timeout():
    mock = Mock()
    nats = Library(mock.url)
    number = nats.subscribe('flood')
    for tag in 1, 2:
        nats('start_request', tag, 1000, f'service{tag}')
    wait_for('the requests', lambda: any('PUB service2' in each for each in mock.lines))
    words = {' '.join(each.split()[:2]): each.split() for each in mock.lines}
    inbox = [each for name, each in words.items() if name.startswith('SUB _INBOX')][0][2]
    mock.send(f'MSG flood {number} 0\r\n\r\n' * 1000 +
              f'MSG {words["PUB service1"][2]} {inbox} 2\r\nok\r\n')
    select.select([], [], [], 0.1)  # the timeouts pass
    expect(nats.outcome()[:2], (2, 'timeout'))
    nats('skip', 1000)
    expect(nats.outcome()[:2], (1, 'ok'))


@on_both
def test_statuses_and_errors_of_services_are_failures(binary):
    server = Server(binary)
    nats, peer = Library(f'127.0.0.1:{server.port}'), server.client().subscribe('service')
    for block, wanted in (
            (' 404 No Messages', ('refused', 404, 'No Messages')),
            ('\r\nNats-Service-Error: sold out\r\nNats-Service-Error-Code: 409',
             ('refused', 409, 'sold out')), ('\r\nA: 503', ('ok', 0, ''))):
        nats('start_request', 1, LONG_US, 'service')
        text = f'NATS/1.0{block}\r\n\r\n'
        peer.send(f'HPUB {peer.take().reply} {len(text)} {len(text)}\r\n{text}\r\n')
        ended = nats.outcome()
        expect((ended.status, ended.code, ended.reason), wanted)
    nats.subscribe('back')
    nats('publish', 'absent', '', 'back')
    nats('next', LONG)
    expect(nats('status')[0], '503')
    nats('publish', 'back', '', '', 'NATS/1.0 408 Request Timeout\r\nA: 1\r\nB:\r\nA: 2\r\n\r\n')
    nats('publish', 'back')
    for wanted in ['408', 'Request Timeout', 'A=1', 'B=', 'A=2'], ['0', '']:
        nats('next', LONG)
        expect(nats('status'), wanted)


@on_both
def test_a_denial_ends_only_the_calls_that_it_concerns(binary):
    server = Server(binary, config=PERMISSIONS)
    url, peer = f'ann:ann@127.0.0.1:{server.port}', server.client('peer').subscribe('service')
    nats = Library(url)
    expect(nats.call('start_request', 'renamed', gives='denied').code, 0)
    subjects = ['service', 'secret.a', 'secret.a', 'secret."é\u200b', 'absent']
    for tag, subject in enumerate(subjects):
        nats('start_request', tag, LONG_US, subject)
    assert 'secret.own' in nats('request', 'secret.own', '', LONG, gives='server_error')[0]
    expect(outcomes(nats, 4), {1: 'denied', 2: 'denied', 3: 'denied', 4: 'no_responders'})
    nats('start_request', 5, LONG_US, 'secret.a')
    nats('publish', 'secret.plain')
    assert 'secret.plain' in nats('flush', LONG, gives='server_error')[0]
    expect(outcomes(nats, 1), {5: 'denied'})

    # The first request is being served when its subject is forbidden.
    assert server.reload_with('deny: ["', 'deny: [service, "')
    assert 'Permissions Violation' in nats.call('start_request', 'service', gives='denied').reason
    peer.publish(peer.take().reply)
    expect(outcomes(nats, 1), {0: 'ok'})

    denied, full = Library(url, inbox_prefix='secret'), Library(url)
    for subject in 'ab':
        full.subscribe(subject)
    peer.subscribe('mute')
    for each in denied, full, denied, full:
        assert 'ubscription' in each.call('start_request', 'mute', gives='server_error').reason


def test_a_denial_that_may_be_for_another_call_ends_none():
    def is_reported_as_an_error():
        """After a pause of the machine, a PING lies between the requests and tells them apart."""
        mock = Mock()
        nats = Library(mock.url, linger_ms=0)
        for tag, timeout in (1, LONG_US), (2, second_timeout):
            nats('start_request', tag, timeout, 'service')
        if second_timeout == 1:
            expect(nats.outcome()[:2], (2, 'timeout'))
        wait_for('the requests', lambda: sum('PUB service' in each for each in mock.lines) == 2)
        if mock.lines.count('PING') != 3:
            return False
        mock.send('-ERR \'Permissions Violation for Publish to "service"\'\r\n')
        nats('wait', 'descriptor', gives='server_error')
        expect(nats.info().open_calls, 1 if second_timeout == 1 else 2)
        return True

    for second_timeout in LONG_US, 1:
        retry('two requests in a row', is_reported_as_an_error, most=10)


@on_both
def test_open_calls_end_with_their_connection(binary):
    site = Site(binary)
    peer = site.server.client().subscribe('service')
    libraries = site.libraries(reconnect_ms=0)
    for nats in libraries:
        for tag in range(3):
            nats('start_request', tag, 10 * LONG_US, 'service')
        peer.publish([peer.take() for _ in range(3)][1].reply)
        peer.flush()
        nats('flush', LONG)
    again = Library(site.urls[0])
    for url, result in (site.urls[0], 'ok'), ('127.0.0.1:1', 'failed'):
        again('start_request', 5, LONG_US, 'service')
        again('connect', url, gives=result)
        expect(again('next', 0, gives='outcome')[:2], ['5', 'unknown'])
    again('next', 0, gives='closed')
    site.server.kill()
    for nats in libraries:
        expect(nats.outcome()[:2], (1, 'ok'))
        nats('next', LONG, gives='disconnected')
        expect([nats.outcome()[:2] for _ in range(2)], [(0, 'unknown'), (2, 'unknown')])
        nats('next', LONG, gives='closed')
        nats('start_request', 3, 1, 'service', gives='closed')


def test_a_drain_waits_for_the_outcomes_and_the_number_of_calls_is_limited():
    server = Server()
    peer = server.client().subscribe('service')
    nats = Library(f'127.0.0.1:{server.port}', open_calls=1)
    nats('start_request', 1, LONG_US, 'service')
    nats('start_request', 2, LONG_US, 'service', gives='full')
    nats('drain')
    nats('flush', LONG)
    nats('next', 10, gives='timeout')
    peer.publish(peer.take().reply)
    expect(nats.outcome()[:2], (1, 'ok'))
    nats('wait', 'descriptor', gives='closed')


if __name__ == '__main__':
    main(globals())
