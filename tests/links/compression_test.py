#!/usr/bin/env python3
"""Compression of leaf connections and routes, in each role beside nats-server."""

import random

from tests.harness import (OLDEST, WIREBIRD, Connection, Server, certificates, expect, free_port,
                           main, newest, settle, wait_for)
from tests.links.relay import Relay, json_messages

LOGIN = 'authorization { user: u, password: p, timeout: 60 }'
MESSAGES = json_messages(500)
IDENTIFIER = b'\xff\x06\0\0S2sTwO'


def start(binary, config):
    return Server(binary, config=config, workers=2, wait='monitoring')


def roles():
    return (WIREBIRD, newest()), (newest(), WIREBIRD)


def send_across(source, sink, bodies):
    publisher, subscriber = source.client(), sink.client()
    settle([publisher], [subscriber])
    settle([publisher], [subscriber.subscribe('data')])
    for body in bodies:
        publisher.publish('data', body)
    for body in bodies:
        assert subscriber.take('data').data == (body.encode() if isinstance(body, str) else body)
    subscriber.close()


class Link:
    """Two servers with a relay between them. In each pair, the accepting end comes first."""

    def __init__(self, kind, binaries, modes, more=('', ''), top='', delay=0):
        self.kind, self.port = kind, free_port()
        self.relay = Relay(self.port, delay=delay)
        listen, url = f'listen: "127.0.0.1:{self.port}"', f'u:p@127.0.0.1:{self.relay.port}'
        first, second = (f'compression: {mode}\n' if mode else '' for mode in modes)
        if kind == 'route':
            texts = [f'cluster {{ name: c, {listen}, {LOGIN}\n{first}{more[0]} }}',
                     f'cluster {{ name: c, listen: "127.0.0.1:-1", {LOGIN}\n'
                     f'routes: ["nats://{url}"]\n{second}{more[1]} }}']
        else:
            texts = [f'leafnodes {{ {listen}, {LOGIN}\n{first}{more[0]} }}' if kind == 'nats' else
                     f'leafnodes {{ listen: "127.0.0.1:-1", {LOGIN}\n{first} }}\n'
                     f'websocket {{ {listen}\n{more[0]} }}',
                     f'leafnodes {{ remotes: [{{ url: "{kind}://{url}", first_info_timeout: "60s"\n'
                     f'ignore_discovered_servers: true\n{second}{more[1]} }}] }}']
        self.ends = [start(binary, f'{top}\n{text}') for binary, text in zip(binaries, texts)]
        self.ours = next(each for each in self.ends if each.is_ours)

    def __enter__(self):
        return self

    def __exit__(self, *failure):
        for each in self.ends:
            each.close()

    def rows(self, server):
        return server.routes() if self.kind == 'route' else server.json_of('/leafz')['leafs']

    def wait_for_mode(self, server, mode):
        """Returns the id of the connection."""
        row = wait_for(f'the mode {mode}', lambda: next(
            (each for each in self.rows(server) if each.get('compression') == mode), None))
        return row.get('rid') or row.get('id')

    def wait_for_modes(self, *modes):
        for server, mode in zip(self.ends, modes):
            self.wait_for_mode(server, mode)

    def wait_for_messages(self):
        clients = [each.client() for each in self.ends]
        settle(clients, clients)

    def check_traffic(self, shrinks=True):
        """Large messages compress however the server divides its output into writes."""
        text = '\n'.join(MESSAGES)
        for direction, ends in ('down', self.ends), ('up', self.ends[::-1]):
            before = self.relay.counts[direction]
            send_across(*ends, [text] * 3)
            share = (self.relay.counts[direction] - before) / (3 * len(text))
            assert 0 < share < 0.5 if shrinks else share > 1, (direction, share)
            send_across(*ends, [*MESSAGES[:50], '', bytes(1 << 20),
                                random.Random(1).randbytes(70_000) * 2])


def test_each_level_in_each_role_and_reloads_between_them():
    for kind in 'nats', 'route':
        for binaries in roles():
            with Link(kind, binaries, ('s2_fast', 's2_fast')) as link:
                link.check_traffic()
                connection = link.wait_for_mode(link.ours, 's2_fast')
                for old, new in ('s2_fast', 's2_better'), ('s2_better', 's2_best'):
                    assert all(each.reload_with(old, new) for each in link.ends)
                    link.wait_for_modes(new, new)
                    link.check_traffic()
                expect(link.wait_for_mode(link.ours, 's2_best'), connection)


def test_with_tls_and_websocket():
    tls, first = certificates.block(), certificates.block('handshake_first: true')
    for kind, more in (('nats', (tls, tls)), ('nats', (first, first)), ('route', (tls, tls)),
                       ('ws', ('no_tls: true', 'ws_compression: true')), ('wss', (tls, tls))):
        for binaries in roles():
            with Link(kind, binaries, ('s2_better', 'accept'), more) as link:
                link.wait_for_modes('s2_better', 's2_better')
                link.check_traffic()


def test_ws_compression_replaces_s2():
    tls = certificates.block()
    for binaries in roles():
        with Link('wss', binaries, ('s2_fast', 's2_fast'),
                  (tls + 'compression: true', tls + 'ws_compression: true')) as link:
            link.wait_for_mode(link.ours, 'off')
            link.check_traffic()


def test_it_is_off_unless_both_ends_name_a_mode():
    for kind, binaries, modes, shown in (
            ('nats', (WIREBIRD, newest()), (None, 's2_best'), 'off'),
            ('nats', (WIREBIRD, newest()), ('s2_best', 'off'), 'off'),
            ('nats', (WIREBIRD, WIREBIRD), ('s2_best', None), 'off'),
            ('route', (newest(), WIREBIRD), ('s2_best', None), 'not supported'),
            ('route', (newest(), WIREBIRD), (None, 'accept'), 'off'),
            ('route', (OLDEST, WIREBIRD), (None, 's2_best'), 'not supported'),
            ('route', (WIREBIRD, OLDEST), ('s2_best', None), 'not supported')):
        with Link(kind, binaries, modes) as link:
            link.wait_for_mode(link.ours, shown)
            link.check_traffic(shrinks=False)


def test_reloads_turn_it_on_and_off():
    for kind in 'nats', 'route':
        with Link(kind, (WIREBIRD, WIREBIRD), ('off', 's2_fast')) as link:
            link.wait_for_modes('off', 'off')
            assert link.ends[0].reload_with('compression: off', 'compression: best')
            link.wait_for_modes('s2_best', 's2_fast')
            link.wait_for_messages()
            assert link.ends[1].reload_with('s2_fast', 'false')
            link.wait_for_modes('off', 'off')
            link.wait_for_messages()


def test_auto_follows_the_round_trip_of_pings():
    """TCP sees only the way to the relay, so its estimate is below the first threshold."""
    auto = '{ mode: s2_auto, rtt_thresholds: ["5ms", "6ms", "1h"] }'
    for kind, binaries in zip(('route', 'nats'), roles()):
        with Link(kind, binaries, (auto, auto), top='ping_interval: "100ms", ping_max: 1000',
                  delay=0.004) as link:
            link.wait_for_mode(link.ours, 's2_better')
            assert all(each.reload_with('"5ms", "6ms", ', '') for each in link.ends)
            link.wait_for_modes('s2_uncompressed', 's2_uncompressed')
            link.check_traffic(shrinks=False)


def test_a_damaged_frame_closes_the_link_which_then_returns():
    for kind, more in ('route', ('', '')), ('ws', ('no_tls: true', '')):
        with Link(kind, (newest(), WIREBIRD), ('s2_fast', 's2_fast'), more) as link:
            link.wait_for_messages()
            publisher, subscriber = link.ends[0].client(), link.ours.client().subscribe('data')
            settle([publisher], [subscriber])
            link.relay.corrupts = 'down'
            publisher.publish('data', random.Random(1).randbytes(20_000))
            link.ours.wait_for_line('Compression Error')
            settle([publisher], [subscriber])


def test_bad_frames_close_only_their_connection():
    with Link('nats', (WIREBIRD, WIREBIRD), ('s2_fast', 's2_fast')) as link:
        connection = link.wait_for_mode(link.ours, 's2_fast')
        cases = ((b'\0\x07\0\0sums\x81\x80\x02', 'a block exceeds the size limit'),
                 (b'\0\x07\0\0sums\x04\x01\x01', 'malformed block'),
                 (b'\1\x05\0\0sumsC', 'wrong checksum'), (b'\2\0\0\0', 'unknown frame type'))
        for frame, error in cases:
            peer = Connection(link.port).greeted()
            peer.send('INFO {"compression":"s2_fast"}\r\n')
            peer.read_through(IDENTIFIER)
            peer.send(IDENTIFIER + frame)
            peer.rest()
            link.ours.wait_for_line('Compression Error: ' + error)
        for text, error in (('INFO {"compression":"zip"}\r\n', b'unsupported compression mode'),
                            ('INFO {}\r\nINFO {}\r\n', b'Authorization Violation'),
                            ('INFO {}\r\nLS+ a\r\n', b'Authorization Violation')):
            peer = Connection(link.port).greeted()
            peer.send(text)
            assert error in peer.rest(), text
        wait_for('the counter', lambda: sum(
            link.ours.samples('broker_link_compression_errors_total')) == len(cases))
        link.check_traffic()
        expect(link.wait_for_mode(link.ours, 's2_fast'), connection)


def test_an_invalid_value_is_logged_and_leaves_it_off():
    cases = {'zip': 'unsupported compression mode "zip"', '{ level: 1 }': 'unknown field "level"',
             '{ mode: auto, rtt: ["2s", "1s"] }': 'ascending order',
             '{ mode: auto, rtt: ["0s"] }': 'at least one RTT threshold',
             '{ mode: auto, rtt: ["1s", "2s", "3s", "4s", "5s"] }': 'no more than 4',
             '{ mode: auto, rtt: 5 }': 'must be a list'}
    port = free_port()
    remotes = ', '.join(f'{{ url: "nats://127.0.0.1:{port}", disabled: true, compression: {each} }}'
                        for each in cases)
    server = start(WIREBIRD, f'leafnodes {{ listen: "127.0.0.1:{port}", remotes: [{remotes}]\n'
                             'compression: { mode: auto, rtt: [soon] } }')
    for error in cases.values():
        server.wait_for_line(error)
    expect(Connection(port).greeted().info['compression'], 'off')


if __name__ == '__main__':
    main(globals())
