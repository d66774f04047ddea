"""A purge and a deletion work however full the store's disk is."""

import contextlib
import itertools
import os
import signal

from tests.engine import engines
from tests.engine.engines import add_stream, call, store_message
from tests.engine.store_test import WRITE_FAILED, node_on_tmpfs
from tests.harness import expect, repeat, wait_for

PURGE_FAILED = 10051, 10110  # until the engine has restarted after a failed write
REFUSED = 'publishes to streams are refused'


def fill(disk):
    with contextlib.suppress(OSError), open(disk / 'filler', 'ab', buffering=0) as filler:
        while True:
            filler.write(bytes(1 << 20))


def with_two_streams(options='size=64m'):
    node, disk = node_on_tmpfs(options)
    client = node.client()
    for name in 'KEPT', 'S':
        add_stream(client, name)
    store_message(client, 'KEPT')
    for _ in range(20):
        store_message(client, 'S', 'x' * 1_000_000)
    return node, disk, client


def expect_recovery(node, client):
    node.wait_for_line('has room again')
    repeat(client, 'KEPT', lambda answer: '"seq"' in answer.body and not answer.error_code,
           despite=[WRITE_FAILED])
    expect(call(client, 'STREAM.INFO.KEPT')['state']['first_seq'], 1)


def test_a_purge_works_after_a_write_has_failed():
    """The keeper is paused, so the publisher outruns it."""
    node, disk, client = with_two_streams()
    os.kill(keeper := node.keeper(), signal.SIGSTOP)
    try:
        fill(disk)
        client.publish('S', 'x' * 100_000)
        assert client.request('$JS.API.STREAM.PURGE.S', '').error_code in PURGE_FAILED
    finally:
        os.kill(keeper, signal.SIGCONT)
    repeat(client, '$JS.API.STREAM.PURGE.S', lambda answer: '"success":true' in answer.body,
           despite=PURGE_FAILED)
    expect_recovery(node, client)


def test_a_purge_works_after_others_have_taken_the_freed_room():
    node, disk, client = with_two_streams()
    fill(disk)
    wait_for('room for a purge', lambda: os.statvfs(disk).f_bavail)
    fill(disk)
    repeat(client, '$JS.API.STREAM.PURGE.S', lambda answer: '"success":true' in answer.body,
           despite=PURGE_FAILED)
    expect_recovery(node, client)


def test_a_disk_that_a_neighbour_has_filled_needs_no_restart():
    for name in 'PURGE', 'DELETE':
        node, disk, client = with_two_streams()
        add_stream(client, 'MEMORY', storage='memory')
        store_message(client, 'MEMORY')
        fill(disk)
        node.wait_for_line(REFUSED)
        wait_for('room for a purge', lambda: os.statvfs(disk).f_bavail)
        engines.insist(client, f'STREAM.{name}.S')
        expect_recovery(node, client)
        expect(store_message(client, 'MEMORY'), 2)


def test_a_purge_works_without_free_inodes():
    node, disk, client = with_two_streams('size=64m,nr_inodes=100')
    with contextlib.suppress(OSError):
        for number in itertools.count():
            (disk / f'filler{number}').touch()
    node.wait_for_line(REFUSED)
    wait_for('inodes for a purge', lambda: os.statvfs(disk).f_favail >= 16)
    engines.insist(client, 'STREAM.PURGE.S')


if __name__ == '__main__':
    engines.main(globals())
