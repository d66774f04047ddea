#!/usr/bin/env python3
"""JetStream readers on a server with the memory of a small pod."""

import contextlib
import os
import pathlib
import re

from tests.engine import engines
from tests.engine.engines import Node, add_stream, call, store_message
from tests.harness import WIREBIRD, Server, Skipped, cleanup, expect, folder, wait_for
from tests.released.limits import in_container
from tests.resolver.engine_test import storage
from tests.resolver.operators import Operator

CHUNK = 'x' * 128_000
CHUNKS = 250  # as much as the engine's flow control allows in flight


def start_download(node, name):
    """Returns a client that has read nothing, once the server holds the whole stream for it."""
    reader = node.client().subscribe(name)
    call(node.client(), 'CONSUMER.CREATE.S', stream_name='S',
         config={'deliver_subject': name, 'ack_policy': 'none'})
    wait_for('the deliveries', lambda: all(
        each['out_msgs'] == CHUNKS
        for each in node.json_of(f'/connz?cid={reader.cid}')['connections']
        if 'reason' not in each))
    return reader


def test_a_reader_may_fall_a_whole_window_behind_also_beside_stuck_readers():
    node = Node('write_deadline: "10m", dataplane { memory_limit: 448MB }', workers=1)
    client = node.client()
    add_stream(client, 'S')
    for _ in range(CHUNKS):
        store_message(client, 'S', CHUNK)
    for stuck in 0, 5:
        for number in range(stuck):
            start_download(node, f'stuck.{number}')
        reader = start_download(node, f'reader.{stuck}')
        for _ in range(CHUNKS):
            expect(len(reader.take().body), len(CHUNK))
        expect(node.json_of('/varz')['slow_consumers'] > 0, stuck > 0)


def memory_group(limit):
    """Returns a new cgroup below that of the test."""
    own = pathlib.Path('/proc/self/cgroup').read_text()
    for pattern, root, file in ((':memory:(.*)', '/memory', 'memory.limit_in_bytes'),
                                ('(?m)^0::(.*)', '', 'memory.max')):
        for name in re.findall(pattern, own):
            parent = pathlib.Path(f'/sys/fs/cgroup{root}{name}')
            with contextlib.suppress(OSError):
                (parent / file).stat()
                (group := parent / f'wirebird-{os.getpid()}').mkdir()
                cleanup.callback(group.rmdir)
                cleanup.callback(wait_for, 'an empty cgroup',
                                 lambda: not (group / 'cgroup.procs').read_text())
                (group / file).write_text(str(limit))
                return group
    raise Skipped('no cgroup with a memory limit can be created')


def test_the_engines_heap_follows_a_small_container_unless_the_operator_decides():
    group = memory_group(1 << 30)

    def limits(more='', **variables):
        with Server(config=engines.settings(folder()) + more, workers=1, env=os.environ | variables,
                    preexec_fn=lambda: (group / 'cgroup.procs').write_text('0')) as server:
            engine = server.child_named('storage-engine', server.child_named('wirebird-keeper'))
            return re.findall(r'GOMEMLIMIT=(\w+)',
                              pathlib.Path(f'/proc/{engine}/environ').read_text())
    assert 256 << 20 < int(limits()[0]) <= 512 << 20
    expect(limits(GOMEMLIMIT='900MiB'), ['900MiB'])
    expect(limits('dataplane { memory_limit: 200MB }'), [])


def memory_store_of(server):
    return server.json_of('/jsz')['config']['max_memory']


def wait_for_memory_store(server, mebibytes):
    wait_for('the new limit', lambda: memory_store_of(server) == mebibytes << 20)


def test_memory_streams_get_a_quarter_of_a_container_unless_the_operator_decides():
    binary = in_container(WIREBIRD, 512)
    server = Server(binary, workers=1, config=engines.settings(folder(), inside='max_mem: -1'))
    expect(memory_store_of(server), 128 << 20)
    for old, new, size in ('max_mem: -1', 'max_mem: 9MB', 9), ('max_mem: 9MB', '', 128):
        assert server.reload_with(old, new)
        wait_for_memory_store(server, size)
    expect(memory_store_of(Server(binary, workers=1, config=engines.settings(folder()),
                                  env=os.environ | {'GOMEMLIMIT': '400MiB'})), 300 << 20)


def test_the_default_of_a_container_grows_with_the_limits_of_the_accounts():
    server = Server(in_container(WIREBIRD, 512), workers=1, config=engines.settings(folder()) + '''
        accounts { A { jetstream { max_mem: 100MB }, users: [{user: a, password: a}] }
                   B { jetstream { max_mem: 60MB }, users: [{user: b, password: b}] } }''')
    expect(memory_store_of(server), 160 << 20)
    add_stream(client := server.client('a'), 'S', storage='memory')
    store_message(client, 'S')
    for old, new in ('60MB', '150MB'), ('150MB', '10MB'):
        assert server.reload_with(old, new)
        wait_for_memory_store(server, 250)
        add_stream(server.client('b'), 'S' + new, storage='memory')
    expect(store_message(client, 'S'), 2)


def test_the_default_of_a_container_grows_with_the_tokens_of_the_accounts():
    with Operator() as op:
        config = op.configuration(f'{{type: full, dir: "{folder()}"}}') + engines.settings(folder())
        server = Server(in_container(WIREBIRD, 512), workers=1, config=config)
        admin = op.administrator(server)
        for count in 1, 2:
            account = op.account(limits=storage(1) | {'mem_storage': 150 << 20})
            admin.push(account.token)
            add_stream(account.log_in(server), 'S', storage='memory')
            wait_for_memory_store(server, 150 * count)


if __name__ == '__main__':
    engines.main(globals())
