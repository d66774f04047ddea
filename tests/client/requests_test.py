#!/usr/bin/env python3
"""A request of libwirebird gets its own answer: its reply, or its denial."""

import json

from tests.client.driving import LONG, Library
from tests.client.mocks import Mock
from tests.control.commands.invoking import USAGE, run
from tests.harness import Server, expect, folder, main, newest, on_both, wait_for

PERMISSIONS = '''mappings { renamed: "secret.x" }\nmax_subscriptions: 2
    authorization { timeout: 60, users: [{user: peer, password: peer}, {user: ann, password: ann,
        permissions: {publish: {deny: "secret.>"}, subscribe: {deny: "secret.>"}}}] }'''


def check_request(nats, peer, payload='question'):
    nats.start('request', 'secret', payload, LONG)
    peer.publish(peer.take().reply, 'answer')
    expect(nats.finish()[1::3], ['answer', '0'])


@on_both
def test_errors_go_to_the_calls_that_they_concern(binary):
    server = Server(binary, config=PERMISSIONS)
    url, peer = f'ann:ann@127.0.0.1:{server.port}', server.client('peer').subscribe('secret')
    nats = Library(url)
    nats('publish', 'secret.a')
    nats('subscribe', 'secret.b')
    check_request(nats, peer)
    nats.expect_readable()
    assert '"secret.a"' in nats('flush', LONG, gives='server_error')[0]
    assert '"secret.b"' in nats('next', 0, gives='server_error')[0]
    for _ in range(2):
        assert 'secret.x' in nats('request', 'renamed', '', LONG, gives='server_error')[0]
    for earlier in 'permitted', 'secret.earlier':
        nats('publish', earlier)
        assert 'secret.x' in nats('request', 'renamed', '', LONG, gives='server_error')[0]
    assert 'secret.earlier' in nats('next', 0, gives='server_error')[0]
    for subject in 'secret.own', 'secret.own"\\é\x7f\u00ad\u200b\U000f0000':
        nats('publish', 'secret.own2')
        assert 'own2' not in nats('request', subject, '', LONG, gives='server_error')[0]
        assert 'own2' in nats('next', 0, gives='server_error')[0]
    nats('publish', 'secret.twice')
    nats('request', 'secret.twice', '', LONG, gives='server_error')
    check_request(nats, peer)
    nats('flush', LONG, gives='server_error')
    nats('subscribe', 'second')
    nats('subscribe', 'third')
    check_request(nats, peer, payload='')  # may be a pull, so it replaces the inbox
    assert 'maximum subscriptions' in nats('flush', LONG, gives='server_error')[0]
    nats('flush', LONG)

    denied, full = Library(url, inbox_prefix='secret'), Library(url)
    for subject in 'ab':
        full.subscribe(subject)
    for each in denied, full, denied, full:
        assert 'ubscription' in each('request', 'secret', '', LONG, gives='server_error')[0]


def test_a_pull_returns_the_stored_message():
    server = Server(newest(), config=f'jetstream {{ store_dir: "{folder()}" }}')
    nats, pull = Library(f'127.0.0.1:{server.port}'), '$JS.API.CONSUMER.MSG.NEXT.S.C'
    nats('request', '$JS.API.STREAM.CREATE.S', json.dumps({'name': 'S', 'subjects': ['a']}), LONG)
    nats('request', '$JS.API.CONSUMER.CREATE.S.C', json.dumps(
        {'stream_name': 'S', 'config': {'durable_name': 'C', 'ack_policy': 'explicit'}}), LONG)
    nats('request', pull, '', 1, gives='timeout')  # must not use up a later message
    for number in range(5):
        expect(json.loads(nats('request', 'a', number, LONG)[1])['seq'], number + 1)
    for number, batch in enumerate((1, 1, 3)):
        subject, payload, reply, _, subscription = nats('request', pull, batch, LONG)
        expect((subject, payload, subscription), ('a', str(number), '0'))
        expect(nats('request', reply, '+ACK', LONG)[1], '')


def test_a_late_reply_answers_no_other_request():
    mock = Mock()
    nats = Library(mock.url)

    def start_request(name, timeout, payload=''):
        """Returns the reply subject and the ID of its subscription."""
        seen = len(mock.lines)
        nats.start('request', name, payload, timeout)
        wait_for('the request', lambda: any(f'PUB {name} ' in each for each in mock.lines[seen:]))
        latest = {each[:3]: each.split() for each in mock.lines}
        return latest['PUB'][2], latest['SUB'][2]

    for index, answer in enumerate(('', 'MSG stored {1} 0\r\n\r\n', 'MSG {0} {1} 0\r\n\r\n',
                                    'HMSG {0} {1} 16 16\r\nNATS/1.0 100\r\n\r\n\r\n')):
        first = start_request(f'first{index}', LONG if answer else 1)
        mock.send(answer.format(*first))
        nats.finish('ok' if answer else 'timeout')
        second = start_request(f'second{index}', LONG)
        mock.send('MSG stored {1} 4\r\nlate\r\nMSG {0} {1} 4\r\nlate\r\n'.format(*first))
        mock.send('MSG stored {1} 3\r\nown\r\n'.format(*second))
        expect(nats.finish()[1], 'own')

    # Ordinary requests share one subscription, on which they ignore stored messages.
    subscriptions, late = set(), ''
    for name, payload in ('service', ''), ('service', ''), ('other', 'text'):
        reply, number = start_request(name, LONG, payload)
        mock.send(f'{late}MSG {reply} {number} 3\r\nown\r\n')
        expect(nats.finish()[1], 'own')
        late = f'MSG stored {number} 4\r\nlate\r\n'
        subscriptions.add(number)
    expect(len(subscriptions), 1)


def test_a_server_without_headers():
    server = Server(newest(), config='no_header_support: true')
    url, peer = f'127.0.0.1:{server.port}', server.client(headers=False).subscribe('secret')
    nats = Library(url)
    assert 'headers' in nats('publish', 'a', '', '', 'NATS/1.0\r\n\r\n', gives='invalid')[0]
    nats('request', 'absent', '', 1, gives='timeout')
    check_request(nats, peer)
    run('pub', 'secret', 'text', '-s', url)
    expect(peer.take().body, 'text')
    assert 'support headers' in run('pub', 'a', 'b', '-H', 'A: b', '-s', url, code=USAGE)


if __name__ == '__main__':
    main(globals())
