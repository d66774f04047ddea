#!/usr/bin/env python3
"""Clusters of 2 to 7 nodes need as many nodes for a leader as with nats-server. This takes about
an hour, so only `tools/soak quorum` runs it."""

import functools

from tests.engine import engines
from tests.engine.quorum import Deployment
from tests.harness import NEWER, OLDEST, WIREBIRD, expect, folder, newest, wait_for


def quorums(cluster, restarts):
    """The nodes that a new cluster needs. With `restarts`, also those that it needs after a
    restart, and after another one in which the first disk is replaced."""
    found = [cluster.start_until(cluster.elects_leader)]
    # Two empty nodes that expect only two servers and start together can elect a second leader.
    if cluster.naming in ('seed', 'name', 'discovery'):
        for node in cluster.nodes[len(cluster.running):]:
            cluster.start(node)
            wait_for('the new member', lambda: all(
                each['cluster_size'] == len(cluster.running) for each in cluster.meta_groups()))
    cluster.complete()
    for replaces_disk in (False, True) if restarts else ():
        # Beside nodes without storage, nats-server does not restore the size after a restart.
        if not replaces_disk or len(cluster.stores) == len(cluster.nodes):
            cluster.wait_for_size()
        cluster.stop()
        if replaces_disk:
            cluster.stores[min(cluster.stores)] = folder()
        found.append(cluster.start_until(cluster.elects_leader))
        cluster.complete()
    cluster.stop()
    return found


def compare(size, naming, without_storage=(), restarts=False, engine=None, stock=()):
    """`stock`: the nodes that stay nats-server."""
    peer = engine or newest()
    ours = [peer if each in stock else WIREBIRD for each in range(size)]
    wanted, found = (quorums(Deployment(binaries, naming, without_storage, peer), restarts)
                     for binaries in ([peer] * size, ours))
    print(f'       nats-server {wanted}, Wirebird {found}')
    expect(found, wanted)


def layouts():
    for size in range(2, 8):
        for naming in 'peers', 'all', 'seed', 'name', 'discovery', 'gateways':
            yield f'{size}_{naming}', (size, naming), {'restarts': naming == 'peers'}
        if size >= 3:
            yield f'{size}_one_without_storage', (size, 'peers', [0]), {'restarts': size == 5}
            yield f'{size}_two_with_storage', (size, 'all', range(2, size)), {}
            yield f'{size}_beside_nats_server', (size, 'peers'), {
                'stock': [0], 'restarts': size == 5}
    yield '6_gateways_without_storage', (6, 'gateways', [2, 3]), {}
    yield '5_mixed_without_storage', (5, 'all', [3, 4]), {'stock': [0, 3]}
    yield '5_mixed_without_storage_first', (5, 'peers', [0]), {'stock': [1]}
    for name, engine in zip(('2_9', '2_10'), (OLDEST, *NEWER)):
        yield f'5_peers_{name}', (5, 'peers'), {'engine': engine}
        yield f'5_two_with_storage_{name}', (5, 'all', [2, 3, 4]), {'engine': engine}


if __name__ == '__main__':
    engines.main({'test_' + name: functools.partial(compare, *layout, **how)
                  for name, layout, how in layouts()} | globals())
