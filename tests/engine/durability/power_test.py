#!/usr/bin/env python3
"""A few power cuts. Each kind of loss is also shown to occur without the part that prevents it."""

import errno

from tests.control.service_manager_test import outer_filter
from tests.engine.durability import disks
from tests.engine.durability.disks import Disk, PowerCut
from tests.engine.durability.power import cut_all_nodes, cut_alone, start
from tests.engine.engines import add_stream, api, call, store_message
from tests.harness import cleanup, expect, wait_for

WITHOUT_HOLD = {'jetstream': 'sync_interval: "2m"'}


def failing(number, *calls):
    """Settings of a server in which these system calls return this error."""
    return {'preexec_fn': outer_filter(0x00050000 | number, *calls)}


def after_a_cut(kind, action, **how):
    """Returns a client of the restarted server."""
    disk = Disk(kind)
    server = start(disk, **how)
    action(server.client(), disk)
    cut = PowerCut([disk], 'now')
    cut.trigger()
    cut.wait()
    server.kill()
    disk.restore_power()
    return start(disk).client()


def kept_orders(**how):
    def order(client, disk):
        add_stream(client, 'ORDERS')
        disk.sync()
        for _ in range(20):
            store_message(client, 'ORDERS')
    return call(after_a_cut('ext4', order, **how), 'STREAM.INFO.ORDERS')['state']['messages']


def keeps_an_overwritten_key(kind, **how):
    """No client waits for the new values, so only the barrier can sync them."""
    def overwrite(client, disk):
        add_stream(client, 'KV', max_msgs_per_subject=1)
        store_message(client, 'KV', 'old')
        disk.sync()
        for _ in range(6):
            client.publish('KV', 1_000_000 * 'x')
        wait_for('the removal of a block', lambda: not (disk.blocks_of('KV') / '1.blk').exists())
    client = after_a_cut(kind, overwrite, **how)
    return 'message' in api(client, 'STREAM.MSG.GET.KV', last_by_subj='KV')


def test_acknowledged_messages_survive_only_with_the_hold():
    expect((kept_orders(), kept_orders(**WITHOUT_HOLD)), (20, 0))


def test_an_overwritten_key_survives_only_with_the_barrier():
    expect([keeps_an_overwritten_key(kind) for kind in ('ext4', 'xfs')], [True, True])
    assert not keeps_an_overwritten_key('xfs', **failing(errno.EPERM, 'seccomp'))


def test_nothing_is_lost_without_inotify():
    expect(kept_orders(**failing(errno.EMFILE, 'inotify_init1')), 20)
    assert keeps_an_overwritten_key('xfs', **failing(errno.ENOSPC, 'inotify_add_watch'))


def test_cuts_under_load_lose_nothing():
    for kind, seed, is_aimed in ('ext4', 1, True), ('xfs', 2, True), ('xfs', 3, False):
        expect(cut_alone(kind, seed, is_aimed), {})
        cleanup.close()


def test_a_cut_of_all_nodes_loses_nothing():
    expect(cut_all_nodes('xfs', 1), {})


if __name__ == '__main__':
    disks.main(globals())
