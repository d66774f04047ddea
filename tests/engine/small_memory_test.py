#!/usr/bin/env python3
"""JetStream readers on a server with the memory of a small pod."""

from tests.engine import engines
from tests.engine.engines import Node, add_stream, call, store_message
from tests.harness import expect, wait_for

CHUNK = 'x' * 128_000
CHUNKS = 250  # as much as the engine's flow control allows in flight


def start_download(node, name):
    """Returns a client that has not read anything, once the server holds the whole stream for it."""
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


if __name__ == '__main__':
    engines.main(globals())
