#!/usr/bin/env python3
"""Clusters of wirebird and nats-server 2.9.10: /routez, cluster fields of /varz, metrics of routes,
and routes that outlive control."""

import json
import os
import re
import sys

from tests import harness as server
from tests.control.metrics_test import check_with_promtool
from tests.control.pages_test import same, shape

ORACLE, BINARY = os.environ.get('WIREBIRD_ORACLE', ''), os.environ['WIREBIRD_BINARY']


class Node(server.Server):
    """A server with a cluster port; `seed`: the server that it has as a route."""

    def __init__(self, binary, name, seed=None, *more):
        self.route_port = server.free_port()
        self.name = name
        routes = ['--routes', f'nats://127.0.0.1:{seed.route_port}'] if seed else []
        super().__init__(binary, '--server_name', name, '--cluster_name', 'c', '--cluster',
                         f'nats://127.0.0.1:{self.route_port}', *routes, *more)

    def routes(self):
        answer = self.get('/routez')
        return answer.json['routes'] if answer.status == 200 else []

    def connect_urls(self):
        return sorted(self.get('/varz').json.get('connect_urls', []))


def meshed(*nodes):
    """Whether each has one route to each other."""
    ids = {node.get('/varz').json['server_id'] for node in nodes}
    for node in nodes:
        own = node.get('/varz').json['server_id']
        if sorted(one['remote_id'] for one in node.routes()) != sorted(ids - {own}):
            return False
    return True


def with_nodes(*plan):
    """Runs a test with servers by binary and name; the first is the seed of the others."""
    def decorate(test):
        def run():
            nodes = []
            for binary, name in plan:
                nodes.append(Node(binary, name, nodes[0] if nodes else None))
            server.wait_for('a full mesh', lambda: meshed(*nodes))
            test(*nodes)
        return run
    return decorate


def test_routez_and_varz_have_the_same_shape():
    pages = []
    for binary in (ORACLE, BINARY):
        seed = Node(ORACLE, 'seed')
        node = Node(binary, 'node', seed)
        try:
            server.wait_for('a route', lambda: meshed(seed, node))
            client = node.client()
            client.command('SUB a 1\r\n')
            routes, varz = node.get('/routez').json, node.get('/varz').json
            one = routes['routes'][0]
            assert one['port'] == seed.route_port, one
            assert varz['cluster']['urls'] == [f'127.0.0.1:{seed.route_port}'], varz['cluster']
            pages.append((shape(routes, {'wirebird'}), shape(varz['cluster']),
                          one['did_solicit'], one['is_configured'], one['ip'],
                          varz['routes'], varz['remotes'], len(varz['connect_urls'])))
        finally:
            seed.close()
            node.close()
    for theirs, ours in zip(*pages):
        same('a server with one route', theirs, ours)


def test_routez_lists_what_the_peer_wants():
    """Without counts of messages, and in any order."""
    pages = []
    for binary in (ORACLE, BINARY):
        node = Node(binary, 'node')
        peer = Node(ORACLE, 'peer', node)
        try:
            server.wait_for('a route', lambda: meshed(node, peer))
            client = peer.client()
            client.command('SUB foo 1\r\nSUB foo 2\r\nSUB bar.* q 3\r\nSUB bar.* q 4\r\n')

            def listed(subs, node=node):
                one = node.get('/routez?subs=' + subs).json['routes'][0]
                return [one['subscriptions'], *one.get('subscriptions_list', []),
                        *one.get('subscriptions_list_detail', [])]

            server.wait_for('interest', lambda: {'foo', 'bar.*'} <= set(listed('1')))
            own = sorted((each for each in listed('detail')[1:] if '$G' in each['sid']),
                         key=lambda each: each['sid'])
            rid = node.routes()[0]['rid']
            assert [each.pop('cid') for each in own] == [rid, rid], own
            pages.append((own, len(listed('1')), len(listed('detail')), len(listed('0'))))
        finally:
            node.close()
            peer.close()
    for theirs, ours in zip(*pages):
        same('the interest of a peer', theirs, ours)


@with_nodes((BINARY, 'one'), (BINARY, 'two'), (BINARY, 'three'))
def test_clients_learn_of_servers_that_join_and_leave(one, two, three):
    client = one.client()
    urls = sorted(f'127.0.0.1:{node.port}' for node in (one, two, three))
    server.wait_for('all URLs everywhere', lambda: all(
        node.connect_urls() == urls for node in (one, two, three)))
    client.command('')
    client.received = b''
    three.kill()
    line = client.read_through(b'\r\n')
    info = json.loads(line[line.index(b'{'):])
    assert sorted(info['connect_urls']) == sorted(urls[i] for i in range(3)
                                                  if urls[i] != f'127.0.0.1:{three.port}'), info


@with_nodes((BINARY, 'one'), (ORACLE, 'two'))
def test_routes_outlive_control(one, two):
    reader, writer = one.client(), two.client()
    reader.command('SUB flow 1\r\n')
    before = one.routes()[0]['rid']
    for i in range(3):
        one.kill_child('wirebird-control')
        writer.command(f'PUB flow 1\r\n{i}\r\n')
        reader.read_through(f'MSG flow 1 1\r\n{i}\r\n'.encode())
        server.wait_for('pages with the route', lambda: [each['rid'] for each in one.routes()])
        same('the route', before, one.routes()[0]['rid'])
    assert len(two.routes()) == 1


@with_nodes((BINARY, 'one'), (BINARY, 'two <b>"'))
def test_metrics_of_routes_name_the_peer(one, two):
    reader, writer = one.client(), two.client()
    reader.command('SUB flow 1\r\n')
    server.wait_for('the subject at the other server', lambda: 'flow' in two.get(
        '/routez?subs=1').json['routes'][0].get('subscriptions_list', []))
    # Many, because the servers' own figures cross the route and are counted, too.
    writer.command('PUB flow 5\r\nhello\r\n' * 100)
    reader.read_through(b'hello\r\n')
    sample = r'^wirebird_route_in_msgs_total\{peer="two <b>\\"",peer_id="\w+"\} 1\d\d$'
    server.wait_for('the messages in the metrics',
                    lambda: re.search(sample, one.get('/metrics').body, re.M))
    check_with_promtool(one.get('/metrics').body)


if __name__ == '__main__':
    if not os.access(ORACLE, os.X_OK):
        print('important: no nats-server to compare with')
        sys.exit(77)
    sys.exit(server.run(dict(globals()), sys.argv[1:]))
