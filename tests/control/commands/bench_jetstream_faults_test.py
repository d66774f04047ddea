#!/usr/bin/env python3
"""The JetStream modes of `wirebird bench` notice a wrong message, and name each obstacle."""

import contextlib
import itertools
import json
import socket

from tests.control.commands.bench_jetstream_test import (MODES, start_endless, storage_for,
                                                         storing, streams_of, three_nodes)
from tests.control.commands.bench_test import bench, url_of
from tests.control.commands.invoking import FAILED, USAGE, finish, run, start
from tests.engine import engines
from tests.harness import (WIREBIRD, Server, Skipped, expect, folder, is_privileged, main, newest,
                           on_both)
from tests.links.relay import Relay

SIZE = 77  # Only the messages of the load have this size.


class Tamperer(Relay):
    """Applies `change` to one message of the load, which it counts in one direction."""

    def __init__(self, server, direction, change, number):
        self.direction, self.change, self.number = direction, change, number
        self.numbers = itertools.count(1)
        super().__init__(server.port)

    def copy(self, source, sink, direction):
        with contextlib.suppress(OSError), source.makefile('rb') as stream:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for line in stream:
                words, rest = line.split(), b''
                if words[0] in (b'PUB', b'HPUB', b'MSG', b'HMSG'):
                    rest = stream.read(int(words[-1]) + 2)
                    size = int(words[-1]) - (int(words[-2]) if words[0] == b'HMSG' else 0)
                    if (direction == self.direction and size == SIZE and rest[-3:-2].isalpha()
                            and next(self.numbers) == self.number):
                        line, rest = self.change(line, rest)
                sink.sendall(line + rest)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)


def alter(line, rest):
    return line, rest[:-3] + b'!\r\n'


def drop(_line, _rest):
    return b'', b''


def repeat_without_reply(line, rest):
    verb, subject, _, size = line.split()
    return line, rest + b' '.join([verb, subject, size]) + b'\r\n' + rest


def test_one_dropped_altered_or_repeated_message_fails_each_mode():
    server = storing(WIREBIRD)
    cases = (('up', alter, ['garbled']), ('down', alter, ['garbled']),
             ('up', drop, ['unanswered']), ('down', drop, ['lost', 'unanswered']),
             ('up', repeat_without_reply, ['duplicated']))
    runs = []
    for mode, (direction, change, keys) in itertools.product(MODES, cases):
        # The bucket gets 1,000 values before the load.
        proxy = Tamperer(server, direction, change, 1010 if mode[0] == 'kv' else 10)
        runs.append((keys, start('bench', *mode, '--count', 100, '--size', SIZE, '--json', '-s',
                                 url_of(proxy), '--max-bytes', '1M', '--drain', 4)))
    for keys, child in runs:
        report = json.loads(finish(child, FAILED)[0])
        assert sum(report[key] for key in keys) >= 1 and report['faults'], (child.args, report)
    expect(streams_of(server.client()), [])


def test_a_message_that_the_stream_loses_after_its_acknowledgement_fails_the_run():
    server = storing(WIREBIRD)
    client = server.client()

    def delete_the_first(line, rest):
        [name] = streams_of(client)
        first = engines.call(client, 'STREAM.INFO.' + name)['state']['first_seq']
        engines.call(client, 'STREAM.MSG.DELETE.' + name, seq=first)
        return line, rest

    proxy = Tamperer(server, 'up', delete_the_first, 10)
    report = bench('stream', '--count', 20, '--size', SIZE, '-s', url_of(proxy), '--drain', 3,
                   code=FAILED)
    expect((report['lost'], report['faults'][-1]), (1, '1 messages lost'))


def obstacle(url, *words):
    return run('bench', *(words or ['stream']), '--count', 10, '-s', url, code=USAGE)


@on_both
def test_an_obstacle_is_named_before_the_load(binary):
    assert 'the server has no JetStream' in obstacle(url_of(Server(binary)))
    denied = ['$JS.API.STREAM.CREATE.', '$JS.API.STREAM.DELETE.', '$JS.API.STREAM.PURGE.',
              '$JS.API.CONSUMER.CREATE.', 'wbench.']
    users = ', '.join(
        f'{{user: u{i}, password: p, permissions: {{publish: {{deny: ["{each}>"]}}}}}}'
        for i, each in enumerate(denied))
    server = storing(binary, f'''max_payload: 1000, authorization {{ timeout: 30 }}
        accounts {{
          A {{ jetstream: true, users: [{users}, {{user: a, password: a}},
            {{user: blind, password: p,
              permissions: {{publish: {{deny: ["$JS.API.INFO", "$JS.API.STREAM.NAMES"]}}}}}}] }}
          NONE {{ users: [{{user: none, password: p}}] }}
          SMALL {{ users: [{{user: small, password: small}}],
            jetstream: {{max_file: 100KB, max_mem: 0, max_streams: 1, max_consumers: 1}} }} }}''')
    url = url_of(server)
    for i, subject in enumerate(denied):
        text = obstacle(f'u{i}:p@{url}')
        assert 'a permission is missing' in text and subject in text, text
    bench('stream', '--count', 10, '-s', f'blind:p@{url}')
    assert 'the account has no JetStream' in obstacle(f'none:p@{url}')
    for words, cause in ((('stream', '--replicas', 3), 'too few nodes'),
                         (('stream', '--size', 1001), 'max_payload is only 1000'),
                         (('kv', '--keys', '1M', '--size', 1000), '--max-bytes'),
                         (('kv', '--domain', 'far'), 'no JetStream with the domain far')):
        assert cause in obstacle(f'a:a@{url}', *words), words
    expect(streams_of(server.client('a')), [])
    small = f'small:small@{url}'
    assert 'limit of memory storage' in obstacle(small, 'stream', '--storage', 'memory')
    assert 'limit of file storage' in obstacle(small, 'kv', '--keys', '1k')
    assert 'limit of consumers' in obstacle(small, 'consume', '--clients', 2, '--consumers', 2)
    engines.add_stream(server.client('small'), 'OWN')
    assert 'limit of streams' in obstacle(small)


def test_too_few_nodes_and_a_lost_quorum_are_named():
    nodes = three_nodes(newest())
    url = url_of(nodes[0])
    assert 'too few nodes' in obstacle(url, 'stream', '--replicas', 5)
    child, name = start_endless(nodes[0], 'stream', '--replicas', 3, '--rate', 200, '--pending', 1,
                                '--drain', 3, '-s', url)
    for each in nodes[1:]:
        each.kill()
    out, notes = finish(child, FAILED)
    assert 'no quorum' in out and f'STREAM.DELETE.{name}' in notes, (out, notes)


@on_both
def test_a_full_disk_is_named(binary):
    if not is_privileged():
        raise Skipped('important: only root can mount a small file system')
    store = folder()
    mounting = engines.script(f'mount -t tmpfs -o size=1m small {store} && exec {binary} "$@"')
    server = Server(engines.script(f'exec unshare -m {mounting} "$@"'),
                    config=storage_for(binary, 'max_file: 1GB', store))
    report = bench('stream', '--size', '64KiB', '--count', 1000, '--drain', 3, '-s', url_of(server),
                   code=FAILED)
    assert 'disk is full' in report['faults'][0], report


if __name__ == '__main__':
    main(globals())
