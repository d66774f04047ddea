#!/usr/bin/env python3
"""Cuts the power under load, once for each seed and test. `tools/soak power` runs this."""

import concurrent.futures
import os
import random

from tests.engine import engines
from tests.engine.durability import disks
from tests.engine.durability.disks import Disk, PowerCut
from tests.engine.durability.load import AIMS, STREAMS, Load
from tests.harness import NEWER, WIREBIRD, cleanup, expect, free_port, newest
from tests.mqtt.brokers import Broker


def start(disk, binary=WIREBIRD, jetstream='', **how):
    return Broker(binary, jetstream='max_file_store: 1500MB\n' + jetstream, store=disk.store,
                  workers=1, **{'wait': 'ready'} | how)


def cut_alone(kind, seed, is_aimed, streams=STREAMS, **how):
    """Returns the losses. nats-server opens the store after every fourth cut."""
    choices, disk = random.Random(seed), Disk(kind)
    server = start(disk, **how)
    load = Load(server, streams=streams)
    disk.sync()
    aim = choices.choice([each for each in AIMS if each in streams])
    cut = PowerCut([disk], disk.blocks_of(aim) if is_aimed else '')
    device = load.run(cut, choices.randrange(100, 1500))
    cut.wait()
    server.kill()
    device.result()
    disk.restore_power()
    # Only Wirebird finishes an update of a description that the cut has interrupted.
    server = start(disk, **how)
    if seed % 4 == 3:
        expect(server.stop(), 0)
        server = start(disk, newest(), how.get('jetstream', ''))
    return load.losses(server)


class Cluster:
    """Three nodes, each on a disk of its own."""

    def __init__(self, kind):
        self.disks, self.ports = [Disk(kind) for _ in range(3)], [free_port() for _ in range(3)]
        self.nodes = self.start(range(3))

    def start(self, numbers):
        urls = ', '.join(f'"nats://127.0.0.1:{port}"' for port in self.ports)
        nodes = [start(self.disks[number], name=f'n{number}', wait='monitoring', more=(
            f'cluster {{ name: c, listen: "127.0.0.1:{self.ports[number]}", routes: [{urls}] }}'))
            for number in numbers]
        engines.wait_for_leader(nodes)
        return nodes


def kill_together(nodes):
    with concurrent.futures.ThreadPoolExecutor() as threads:
        list(threads.map(Broker.kill, nodes))


def cut_all_nodes(kind, seed):
    choices, cluster = random.Random(seed), Cluster(kind)
    load = Load(cluster.nodes[0], replicas=3)
    for each in cluster.disks:
        each.sync()
    cut = PowerCut(cluster.disks, choices.choice(['', cluster.disks[0].blocks_of('hot')]))
    device = load.run(cut, choices.randrange(100, 1500))
    cut.wait()
    kill_together(cluster.nodes)
    for each in cluster.disks:
        each.restore_power()
    device.result()
    # The metadata's log is synced without a wait, so its last changes can be lost.
    del load.new_streams[-1:], load.new_consumers[-1:]
    load.version -= 1
    return load.losses(cluster.start(range(3))[0])


def cut_one_node_in_a_partition(kind, seed):
    """The last node is away while the others store messages. Then the first loses power, and
    forms a majority with the last, while the second is away."""
    choices, cluster = random.Random(seed), Cluster(kind)
    load = Load(cluster.nodes[0], replicas=3)
    expect(cluster.nodes[2].stop(), 0)
    for each in cluster.disks:
        each.sync()
    cut = PowerCut(cluster.disks[:1], choices.choice(['', cluster.disks[0].blocks_of('hot')]))
    device = load.run(cut, choices.randrange(100, 1500), changes_metadata=False)
    cut.wait()
    kill_together(cluster.nodes[:2])
    device.result()
    cluster.disks[0].restore_power()
    return load.losses(cluster.start([0, 2])[0])


def for_each_seed(cut, share=1):
    """`share`: only every so many seeds, for the slower set-ups."""
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1-100').partition('-')
    seeds, harmful = range(int(first), int(last or first) + 1, share), {}
    for seed in seeds:
        try:
            if lost := cut(seed):
                harmful[seed] = dict(lost)
        except Exception as error:
            error.add_note(f'with WIREBIRD_SEEDS={seed}')
            raise
        cleanup.close()
    print(f'       {len(harmful)} of {len(seeds)} cuts did harm', flush=True)
    expect(harmful, {})


def test_aimed_cuts_of_ext4():
    for_each_seed(lambda seed: cut_alone('ext4', seed, True))


def test_aimed_cuts_of_xfs():
    for_each_seed(lambda seed: cut_alone('xfs', seed, True))


def test_random_cuts():
    for_each_seed(lambda seed: cut_alone(('ext4', 'xfs')[seed % 2], seed, False), 3)


def test_cuts_of_an_encrypted_store():
    for_each_seed(lambda seed: cut_alone(('ext4', 'xfs')[seed % 2], seed, True,
                                         jetstream='key: secret'), 5)


def test_cuts_of_engine_2_10():
    """This release rewrites a block in place in a partial purge, and a description in an update."""
    streams = {name: each for name, each in STREAMS.items() if name not in ('trim', 'updated')}
    for_each_seed(lambda seed: cut_alone(('ext4', 'xfs')[seed % 2], seed, True, streams,
                                         engine=NEWER[0]), 5)


def test_cuts_of_all_nodes():
    for_each_seed(lambda seed: cut_all_nodes(('ext4', 'xfs')[seed % 2], seed), 5)


def test_cuts_of_one_node_in_a_partition():
    for_each_seed(lambda seed: cut_one_node_in_a_partition(('ext4', 'xfs')[seed % 2], seed), 5)


if __name__ == '__main__':
    disks.main(globals())
