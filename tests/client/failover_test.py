#!/usr/bin/env python3
"""Which servers a client tries. No attempt has a timeout here, so a client that waits for a silent
address never connects."""

from tests.client.driving import LONG, Library, with_hosts
from tests.client.mocks import Mock, NameServer, silent_address
from tests.control.commands.invoking import FAILED, finish, run, start
from tests.harness import expect, main, retry, wait_for


def reconnect(*clients, how='block'):
    for nats in clients:
        nats('next', LONG, gives='disconnected')
        nats.start('wait', how)
    for nats in clients:
        nats.finish('reconnected')


def test_silent_and_invalid_announced_addresses_are_passed():
    silent = [silent_address() for _ in range(50)]
    mock = Mock(connect_urls=[*silent, '', 'a b', '127.0.0.1:x', 'unix:///a', '/a'])
    nats = Library(mock.url, timeout_ms=-1)
    for how in 'block', 'descriptor':
        mock.drop_clients()
        reconnect(nats, how=how)
    nats.close()


def test_silent_given_addresses_are_passed():
    frozen, good = Mock(), Mock('127.0.0.3')
    frozen.is_frozen = True
    silent_address('127.0.0.2', good.port)
    Library(f'{silent_address()},{frozen.url},tier:{good.port}', timeout_ms=-1,
            prefix=with_hosts('127.0.0.2 tier\n127.0.0.3 tier'))
    expect(len(good.logins), 1)


def test_a_slow_lookup_is_passed_and_its_late_result_is_used():
    prefix = *with_hosts(''), 'env', 'RES_OPTIONS=timeout:30 attempts:5'
    names, first, named, last = NameServer('slow'), Mock(), Mock(), Mock()
    nats = Library(f'{first.url},slow:{named.port},{last.url}', prefix=prefix)
    first.kill()
    reconnect(nats)
    expect(len(last.logins), 1)
    last.info['tls_required'] = 'invalid'
    last.drop_clients()
    nats('next', LONG, gives='disconnected')
    nats.start('wait', 'descriptor')
    wait_for('two rounds', lambda: len(last.peers) >= 2)
    wait_for('the login', lambda: names.release() or named.logins)
    nats.finish('reconnected')


def test_a_frozen_server_is_tried_once_while_the_others_are_repeated():
    frozen, other = Mock(), Mock(tls_required='invalid')
    frozen.info['connect_urls'] = [frozen.url, other.url]
    nats = Library(f'localhost:{frozen.port}', timeout_ms=-1)
    frozen.is_frozen = True
    frozen.drop_clients()
    nats('next', LONG, gives='disconnected')
    nats.start('wait', 'descriptor')
    wait_for('three rounds', lambda: len(other.peers) >= 3)
    del other.info['tls_required']
    nats.finish('reconnected')
    expect(len(frozen.peers), 1)


def test_given_urls_keep_their_order_unless_they_are_shuffled():
    def visits_in_order():
        """A machine that pauses can use up a head start."""
        mocks = [Mock() for _ in range(3)]
        for each in mocks:
            each.info['connect_urls'] = [one.url for one in mocks]
        nats = Library(','.join(each.url for each in mocks))
        for each in *mocks, mocks[0]:
            if [one for one in mocks if one.peers] != [each]:
                return False
            each.drop_clients()
            reconnect(nats)
        return True

    retry('a tour of the servers', visits_in_order)
    first, second = Mock(), Mock()
    nats, urls = Library(shuffle='true'), f'{first.url},{second.url}'
    for connect in (lambda: nats('connect', urls),
                    lambda: run('--shuffle', 'pub', 'a', 'b', '-s', urls)):
        first.logins, second.logins = [], []
        retry('a login at each server', lambda: [connect()] and first.logins and second.logins, 40)


def test_the_clients_of_a_failed_server_spread():
    others = [Mock() for _ in range(20)]
    first = Mock(connect_urls=[each.url for each in others])
    clients = [Library(first.url) for _ in range(8)]
    first.kill()
    reconnect(*clients)
    assert sum(bool(each.logins) for each in others) > 1


def test_announced_servers_can_be_skipped():
    other = Mock()
    first = Mock(connect_urls=[other.url])
    command = start('sub', 'a', '-s', first.url, '--skip-announced', '--reconnect', '300ms')
    wait_for('the subscription', lambda: first.lines.count('PING') == 2)
    nats = Library(first.url, skip_announced='true', reconnect_ms=300)
    first.kill()
    nats('next', LONG, gives='disconnected')
    nats('next', LONG, gives='closed')
    finish(command, FAILED)
    expect(other.peers, [])


if __name__ == '__main__':
    main(globals())
