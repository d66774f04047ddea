#!/usr/bin/env python3
"""The engine of a node that has not reached its peers answers monitoring, but does not campaign."""

from tests.engine import engines
from tests.engine.engines import NEWEST, Node, insist, store_when_heard
from tests.engine.quorum import Deployment
from tests.harness import NEWER, OLDEST, WIREBIRD, Server, expect, free_port, repeat, wait_for
from tests.harness.nodes import SYSTEM

WAITING = 'Waiting for routing to be established'  # at most once a second


def stay_isolated(node, seconds):
    first = node.read_log().count(WAITING)
    for count in range(seconds + 1):
        node.wait_for_line(WAITING, first + count + 1)


def meta_term(node):
    report = repeat(node.client('sys'), '$SYS.REQ.SERVER.PING.RAFTZ',
                    lambda answer: '"_meta_"' in answer.body)
    return report.json['data']['SYS']['_meta_']['term']


def test_each_release_waits_and_can_be_probed_and_reloaded_meanwhile():
    for engine in OLDEST, *NEWER:
        node = Node(f'accounts {{ {SYSTEM} }}, system_account: SYS', engine, cluster='c',
                    routes=[free_port(), free_port()], is_healthy=False)
        if engine == NEWEST:
            node.kill_child('wirebird-engine')
            node.wait_for_restart()
        assert Server.reload(node, node.file.read_text() + 'max_payload: 2MB')
        node.wait_for_line('Reloaded the storage engine')
        stay_isolated(node, 1)
        node.wait_for_status('/healthz?js-enabled-only=true')
        expect(node.get('/healthz').status, 503)
        assert 'meta_cluster' in node.json_of('/jsz')
        if engine == NEWEST:
            node.wait_for_status('/healthz?js-server-only=true')
            expect(meta_term(node), 0)
        node.close()


def test_a_gateway_ends_the_wait():
    cluster = Deployment([WIREBIRD] * 2, 'gateways')
    cluster.start(0)
    stay_isolated(cluster.running[0], 1)
    cluster.complete()


def test_a_member_that_restarts_without_its_peers_waits_and_then_catches_up():
    first, _, last = engines.cluster(3)
    client = first.client()
    insist(client, 'STREAM.CREATE.S', name='S', num_replicas=3)
    store_when_heard(client, 'S')
    wait_for('the replica', lambda: last.json_of('/jsz')['messages'] == 1)
    last.close()
    nowhere = free_port()
    late = Node(store=last.store, name='n3', cluster='c', routes=[nowhere], is_healthy=False)
    late.client()
    stay_isolated(late, 2)
    store_when_heard(client, 'S')
    assert Server.reload(late, late.file.read_text().replace(f':{nowhere}', f':{first.route_port}'))
    late.wait_for_status('/healthz')
    expect(store_when_heard(late.client(), 'S'), 3)


def test_the_first_client_of_a_lone_member_finds_its_stream_with_one_replica():
    nodes = engines.cluster(2)
    client = nodes[0].client()
    insist(client, 'STREAM.CREATE.S', name='S')
    store_when_heard(client, 'S')
    owner = [node.json_of('/jsz')['messages'] for node in nodes].index(1)
    for node in nodes:
        node.close()
    lone = Node(store=nodes[owner].store, name=f'n{owner + 1}', cluster='c', routes=[free_port()],
                is_healthy=False)
    stay_isolated(lone, 2)
    client = lone.client()
    expect(store_when_heard(client, 'S'), 2)
    lone.kill_child('wirebird-engine')
    lone.wait_for_restart()
    expect(store_when_heard(client, 'S'), 3)


if __name__ == '__main__':
    engines.main(globals())
