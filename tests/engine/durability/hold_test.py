#!/usr/bin/env python3
"""Which messages of the storage engine wait for the disk, and what operators see of that."""

import errno
import json
import os
import signal

from tests.engine import engines
from tests.engine.durability import disks
from tests.engine.durability.disks import UnreliableDisk
from tests.engine.durability.power_test import failing
from tests.engine.engines import NEWEST, OLDEST, Node, add_stream, api, call, store_message
from tests.harness import Server, expect, folder, wait_for
from tests.harness.faults import expect_end
from tests.harness.processes import children_of, status_of

ACCOUNTS = '''accounts { A { jetstream: true, users: [{user: a, password: a}] }
                         B { jetstream: true, users: [{user: b, password: b}] } }'''


def durability(server):
    return server.json_of('/jsz')['wirebird']['durability']


def wait_until_held(server, before, count):
    """`before`: an earlier result of durability()."""
    wait_for(f'{count} held messages',
             lambda: durability(server)['messages'] - before['messages'] >= count)


def direct_get(client, stream, key):
    return client.request(f'$JS.API.DIRECT.GET.{stream}.{stream}.{key}').body


def add_bucket(client, name, **config):
    add_stream(client, name, subjects=[name + '.>'], allow_direct=True, **config)


def add_feed(client, stream):
    client.subscribe('feed')
    call(client, f'CONSUMER.CREATE.{stream}', stream_name=stream, config={
        'deliver_subject': 'feed', 'deliver_policy': 'new', 'ack_policy': 'none',
        'mem_storage': True})


def test_only_what_names_unsynced_data_waits_for_a_stalled_disk():
    disk = UnreliableDisk()
    node = Node(ACCOUNTS, store=disk.store, workers=2)
    client, reader, tenant = node.client('a'), node.client('a'), node.client('b')
    add_bucket(client, 'S', republish={'src': 'S.new', 'dest': 'copy'})
    add_bucket(tenant, 'S')
    add_bucket(client, 'OTHER')
    add_bucket(client, 'MEMORY', storage='memory')
    add_bucket(client, 'ASYNC', persist_mode='async')
    for caller, stream in (client, 'S'), (tenant, 'S'), (client, 'OTHER'):
        store_message(caller, stream + '.old', 'old')
    add_feed(client.subscribe('copy'), 'S')
    with disk.stalled():
        before = durability(node)
        inboxes = [client.send_request('S.new', 'new')]
        wait_until_held(node, before, 3)  # the acknowledgement, the delivery and the copy
        inboxes += [client.send_request('$JS.API.DIRECT.GET.S.S.new'),
                    client.send_request('$JS.API.STREAM.MSG.GET.S', '{"seq":2}'),
                    client.send_request('$JS.API.STREAM.INFO.S'),
                    client.send_request('S.new', headers={'Nats-Expected-Last-Sequence': 1})]
        wait_until_held(node, before, 7)

        expect([direct_get(reader, 'S', 'old'), direct_get(tenant, 'S', 'old')], ['old', 'old'])
        expect(call(reader, 'STREAM.MSG.GET.S', seq=1)['message']['seq'], 1)
        expect(call(tenant, 'STREAM.INFO.S')['state']['messages'], 1)
        expect(call(reader, 'STREAM.INFO.OTHER')['state']['messages'], 1)
        expect([store_message(reader, each + '.key') for each in ('MEMORY', 'ASYNC')], [1, 1])
        add_bucket(reader, 'LATER', storage='memory')
        expect(client.flush().messages, [])
        shown = durability(node)
        assert shown['held_bytes'] > 0 and shown['wait_seconds'] > 0, shown
        assert node.samples('commit_held_bytes')[0] > 0
    ack, direct, stored, info, refusal = map(client.take, inboxes)
    expect([ack.json['seq'], stored.json['message']['seq'], info.json['state']['messages']],
           [2, 2, 2])
    expect([direct.body, client.take('copy').body, client.take('S.new').body], 3 * ['new'])
    expect(refusal.error_code, 10071)
    wait_for('an empty hold', lambda: durability(node)['held_bytes'] == 0)


def test_publishes_share_a_sync_and_keep_their_order():
    disk = UnreliableDisk()
    node = Node(store=disk.store, workers=1)
    client = node.client().subscribe('ack')
    add_stream(client, 'S')
    store_message(client, 'S')
    with disk.stalled():
        before = durability(node)
        for _ in range(2000):
            client.publish('S', 'x', 'ack')
        wait_until_held(node, before, 2000)
    expect([client.take().json['seq'] for _ in range(2000)], list(range(2, 2002)))
    assert durability(node)['syncs'] - before['syncs'] <= 3


def test_reads_and_memory_streams_cause_no_sync():
    node = Node(workers=1)
    client = node.client()
    add_bucket(client, 'S')
    store_message(client, 'S.key', 'value')
    call(client, 'STREAM.INFO.S')
    before = durability(node)
    add_bucket(client, 'MEMORY', storage='memory')
    add_bucket(client, 'S')  # as a program does at each start
    for _ in range(20):
        store_message(client, 'MEMORY.key')
        expect(direct_get(client, 'S', 'key'), 'value')
        call(client, 'STREAM.MSG.GET.S', seq=1)
        call(client, 'STREAM.INFO.S')
    add_feed(client, 'S')
    expect(durability(node)['syncs'], before['syncs'])


def test_a_stream_that_is_created_again_holds_its_first_messages():
    disk = UnreliableDisk()
    node = Node(store=disk.store, workers=1)
    client = node.client()
    add_bucket(client, 'S')
    expect([store_message(client, 'S.key') for _ in range(3)], [1, 2, 3])
    call(client, 'STREAM.DELETE.S')
    add_bucket(client, 'S')
    add_feed(client, 'S')
    with disk.stalled():
        before = durability(node)
        client.publish('S.key', 'new')
        wait_until_held(node, before, 1)
        expect(client.flush().messages, [])
    expect(client.take().body, 'new')


def test_a_full_hold_releases_deliveries_but_no_acknowledgement():
    disk = UnreliableDisk()
    node = Node(store=disk.store, workers=1)
    client = node.client().subscribe('copy').subscribe('ack')
    add_stream(client, 'S', republish={'src': 'S', 'dest': 'copy'})
    with disk.stalled():
        for _ in range(20):
            client.publish('S', 1_000_000 * 'x', 'ack')
        expect(client.take().fields['Nats-Sequence'], '1')
        assert durability(node)['unsynced_messages'] > 0
        assert not [each for each in client.flush().messages if each.subject == 'ack']
    expect([client.take('ack').json['seq'] for _ in range(20)], list(range(1, 21)))


def test_a_failed_sync_acknowledges_nothing_until_the_engine_has_restarted():
    disk = UnreliableDisk()
    node = Node(store=disk.store, workers=1)
    client = node.client().subscribe('ack')
    add_stream(client, 'MEMORY', storage='memory')
    add_stream(client, 'S')
    store_message(client, 'S')
    filler = disk.device.path / 'filler'
    with filler.open('wb') as file:
        space = os.statvfs(filler)
        os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_frsize - (1 << 20))
    for _ in range(4):
        client.publish('S', 1_000_000 * 'x')
    client.publish('S', 'last', 'ack')
    node.wait_for_line('Cannot sync')
    filler.unlink()
    client.publish('S', 'later', 'ack')
    wait_for('two drops', lambda: node.samples('commit_dropped_messages_total') == [2])
    expect(node.samples('commit_failed_syncs_total'), [1])
    expect(store_message(client, 'MEMORY'), 1)
    call(client, 'STREAM.INFO.S')
    expect(client.flush().messages, [])
    call(client, 'STREAM.DELETE.MEMORY')
    node.wait_for_restart()
    assert store_message(client, 'S') > 1


def test_an_engine_behind_a_script_ends_with_the_keeper():
    node = Node(engine=engines.script(f'{NEWEST} "$@"\nexit $?'), workers=1)
    client = node.client()
    add_stream(client, 'S')
    server, = children_of(node.engine())
    expect_end('wirebird-engine')
    node.kill_child('wirebird-keeper', signal.SIGKILL)
    wait_for('the end of the engine', lambda: status_of(server).get('State', 'Z')[0] == 'Z')
    node.wait_for_restart()
    expect(store_message(client, 'S'), 1)
    assert durability(node)['barrier']


def test_an_update_that_a_cut_has_interrupted_is_finished_or_undone():
    node = Node(workers=1)
    client = node.client()
    files = {name: node.store / 'jetstream/$G/streams' / name for name in ('EARLY', 'LATE')}
    old = {}
    for name, directory in files.items():
        add_stream(client, name, description='old')
        store_message(client, name)
        old[name] = {each: (directory / each).read_bytes() for each in ('meta.inf', 'meta.sum')}
        call(client, 'STREAM.UPDATE.' + name, name=name, description='new')
        expect(json.loads((directory / 'meta.inf').read_text())['description'], 'new')
        expect(list(directory.glob('*.tmp')), [])
    expect(node.stop(), 0)
    for name, each in ('EARLY', 'meta.inf'), ('EARLY', 'meta.sum'), ('LATE', 'meta.sum'):
        (files[name] / each).rename(files[name] / (each + '.tmp'))
        (files[name] / each).write_bytes(old[name][each])
    client = Node(store=node.store, workers=1).client()
    expect([api(client, 'STREAM.INFO.' + name)['config']['description'] for name in files],
           ['old', 'new'])


def test_the_mode_follows_sync_interval():
    for engine, setting, mode in ((NEWEST, '', 'group_commit'), (OLDEST, '', 'group_commit'),
                                  (NEWEST, 'sync_interval: always', 'always'),
                                  (NEWEST, 'sync: "1s"', 'interval'),
                                  (OLDEST, 'sync_interval: "2m"', 'interval')):
        with Node(engine=engine, inside=setting, workers=1) as node:
            client = node.client()
            add_stream(client, 'S')
            expect(store_message(client, 'S'), 1)
            expect(durability(node)['mode'], mode)
            expect(node.samples('commit_info', f'mode="{mode}"'), [1])
            expect(durability(node).get('syncs', 0) > 0, mode == 'group_commit')


def test_a_reload_cannot_change_the_mode():
    server = Server(config=engines.settings(folder(), inside='# here\n'), workers=1)
    assert not server.reload_with('# here', 'sync_interval: "2m"')
    assert 'its sync_interval has changed' in server.log


def test_without_seccomp_the_log_and_the_endpoints_say_so():
    server = Server(config=engines.settings(folder()), workers=1, **failing(errno.EPERM, 'seccomp'))
    server.wait_for_line('Group commit has no barrier')
    add_stream(client := server.client(), 'S')
    expect(store_message(client, 'S'), 1)
    expect([durability(server)[key] for key in ('mode', 'barrier')], ['group_commit', False])
    expect(server.samples('commit_barrier'), [0])


if __name__ == '__main__':
    disks.main(globals())
