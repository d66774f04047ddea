#!/usr/bin/env python3
"""The engine of a node that has not reached its peers answers monitoring, but does not campaign."""

from tests.engine import engines
from tests.engine.engines import NEWEST, Node, insist, store_message, store_when_heard
from tests.engine.quorum import Deployment
from tests.harness import NEWER, OLDEST, WIREBIRD, Server, expect, free_port, wait_for

WAITING = 'Waiting for routing to be established'  # at most once a second
ELECTION_SECONDS_MAX = 9


def stay_isolated(node, seconds):
    first = node.read_log().count(WAITING)
    for count in range(seconds + 1):
        node.wait_for_line(WAITING, first + count + 1)


def terms_of(node):
    return [group['term'] for account in node.json_of('/raftz').values()
            for group in account.values()]


def test_each_release_waits_and_can_be_probed_and_reloaded_meanwhile():
    for engine in OLDEST, *NEWER:
        node = Node('', engine, cluster='c', routes=[free_port(), free_port()], is_healthy=False)
        if engine == NEWEST:
            node.kill_child('wirebird-engine')
            node.wait_for_restart()
        assert Server.reload(node, node.file.read_text() + 'max_payload: 2MB')
        node.wait_for_line('Reloaded the storage engine')
        stay_isolated(node, 1)
        for probe in 'js-server-only', 'js-enabled-only':
            node.wait_for_status(f'/healthz?{probe}=true')
        expect(node.get('/healthz').status, 503)
        assert 'meta_cluster' in node.json_of('/jsz')
        if engine == NEWEST:
            expect(terms_of(node), [0])
        node.close()


def test_a_gateway_ends_the_wait():
    cluster = Deployment([WIREBIRD] * 2, 'gateways')
    cluster.start(0)
    stay_isolated(cluster.running[0], 1)
    cluster.complete()


def test_a_node_that_joins_late_deposes_no_leader():
    first, _, last = engines.cluster(3)
    client = first.client()
    insist(client, 'STREAM.CREATE.S', name='S', num_replicas=3)
    store_when_heard(client, 'S')
    wait_for('the replica', lambda: last.json_of('/jsz')['messages'] == 1)
    last.close()
    nowhere = free_port()
    late = Node(store=last.store, name='n3', cluster='c', routes=[nowhere], is_healthy=False)
    stay_isolated(late, ELECTION_SECONDS_MAX)
    store_when_heard(client, 'S')
    first.wait_for_status('/healthz')
    before = terms_of(first)
    assert Server.reload(late, late.file.read_text().replace(f':{nowhere}', f':{first.route_port}'))
    wait_for('the late node', lambda: (
        store_message(client, 'S') and late.get('/healthz').status == 200))
    expect(terms_of(first), before)


if __name__ == '__main__':
    engines.main(globals())
