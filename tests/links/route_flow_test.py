"""Back-pressure, data connections and heartbeats on the routes between Wirebird servers."""

import contextlib
import json
import os
import signal

from tests.engine.engines import NO_PEERS
from tests.harness import (WIREBIRD, Connection, Server, certificates, cluster, expect, free_port,
                           main, newest, repeat, settle, wait_for)
from tests.harness.processes import children_of
from tests.links.burst import read_burst, start_burst
from tests.links.pairs import jetstream

LOGIN = 'authorization { user: r, password: secret, timeout: 60 }\n'
SMALL_BUFFERS = 'max_pending: 2MB, write_deadline: "10m"\n'


def flow_of(server, peer=None):
    found = [each['wirebird'] for each in server.routes() if peer in (None, each['remote_name'])]
    return found[0] if len(found) == 1 else {}


def wait_for_connections(server, count, peer=None):
    """Returns the workers that have them."""
    def workers():
        found = [each['worker'] for each in flow_of(server, peer).get('connections', [])]
        return len(found) == count and found

    return wait_for(f'{count} connections', workers)


def pair(workers=(2, 2), top='', inside='', connections=8):
    """The second server dials the first."""
    ports, servers = (free_port(), free_port()), []
    for port, count in zip(ports, workers):
        routes = f'routes: ["nats://r:secret@127.0.0.1:{ports[0]}"]' if servers else ''
        servers.append(Server(workers=count, config=f'''{top}
            cluster {{ name: c, listen: "127.0.0.1:{port}", connections_per_peer: {connections}
                      {inside}\n{routes} }}'''))
        servers[-1].route_port = port
    return servers


def expect_requests(asking, answering):
    """Each request follows the SUB of its inbox at once. There is a requester on every worker."""
    responder = answering.client().subscribe('service')
    requesters = [asking.client() for _ in range(3)]
    settle(requesters, [responder])
    for requester in requesters * 10:
        inbox = requester.send_request('service')
        responder.publish(responder.take('service').reply, 'answer')
        expect(requester.take(inbox).body, 'answer')
    responder.close()


def test_each_worker_has_a_connection_with_tls_a_login_and_compression():
    first, second = pair((3, 2), inside=LOGIN + certificates.block() + 'compression: s2_fast')
    with first, second:
        expect(wait_for_connections(first, 3), [0, 1, 2])
        expect(set(wait_for_connections(second, 3)), {0, 1})
        expect_requests(first, second)
        expect_requests(second, first)
        route, = first.routes()
        parts = [each['out_msgs'] for each in route['wirebird']['connections']]
        assert sum(parts) == route['out_msgs'] and sorted(parts)[1] > 0, route
        expect(first.samples('route_connections'), [3])
        expect(first.read_log().count('Route connection created'), 1)


def test_workers_beyond_the_cap_share_the_connections():
    first, second = pair((3, 3), connections=2)
    wait_for_connections(first, 2)
    expect_requests(first, second)
    expect(len(flow_of(first)['connections']), 2)


def expect_separate_directions(first, second):
    wait_for_connections(first, 2)
    wait_for_connections(second, 2)
    for asking, answering in (first, second), (second, first):
        expect_requests(asking, answering)
        subscriber, publisher = answering.client().subscribe('one.way'), asking.client()
        settle([publisher], [subscriber])
        for _ in range(500):
            publisher.publish('one.way')
        for _ in range(500):
            subscriber.take('one.way')
    for server in first, second:
        route, = server.routes()
        expect(sorted((each['in_msgs'] >= 500, each['out_msgs'] >= 500)
                      for each in route['wirebird']['connections']), [(False, True), (True, False)])
        expect(server.json_of('/varz')['routes'], 1)


def test_eight_workers_separate_the_directions_with_tls_compression_accounts_and_reloads():
    first, second = pair(
        (8, 8), 'accounts { A { users: [{user: a, password: a}] } }, no_auth_user: a',
        LOGIN + certificates.block() + 'compression: s2_fast\n'
        'permissions { export { deny: "private" } }', 'auto')
    expect_separate_directions(first, second)
    subscriber, publisher = first.client().subscribe('*'), second.client()
    settle([publisher], [subscriber])
    publisher.publish('private')
    publisher.publish('public')
    expect(subscriber.take().subject, 'public')
    subscriber.close()

    def reconnect(old, new):
        rid = first.routes()[0]['rid']
        assert second.reload_with(old, new)
        wait_for('a new route', lambda: [each for each in first.routes() if each['rid'] != rid])

    reconnect('s2_fast', 'off')
    expect_separate_directions(first, second)
    assert second.reload_with('per_peer: auto', 'per_peer: 1')
    reconnect('"private"', '"secret"')
    expect_requests(second, first)
    expect(len(flow_of(first)['connections']), 1)


def test_seven_workers_keep_one_connection():
    first, second = pair((8, 7), connections='auto')
    expect_requests(second, first)
    expect(len(flow_of(first)['connections']), 1)


def test_a_data_connection_needs_the_login_and_closes_with_it():
    first, second = pair(inside=LOGIN)
    wait_for_connections(first, 2)
    route, = first.routes()
    for password, server_id in ('wrong', route['remote_id']), ('secret', 'another'):
        peer = Connection(first.route_port).greeted()
        connect = {'user': 'r', 'pass': password, 'wirebird_route': route['rid']}
        info = {'server_id': server_id, 'wirebird_flow': {'connection': 1}}
        peer.send(f'CONNECT {json.dumps(connect)}\r\nINFO {json.dumps(info)}\r\n')
        answer = peer.rest()
        expect(b'Authorization Violation' in answer, password == 'wrong')
        assert b'FLOW' not in answer
    expect([each['rid'] for each in first.routes()], [route['rid']])

    assert first.reload_with('password: secret', 'password: changed')
    wait_for('the end of the route', lambda: not first.routes())
    assert first.reload_with('password: changed', 'password: secret')
    wait_for_connections(first, 2)
    wait_for_connections(second, 2)
    expect_requests(second, first)


def test_a_burst_waits_for_a_subscriber_on_another_node():
    first, second = pair(top=SMALL_BUFFERS)
    wait_for_connections(first, 2)
    subscriber, publisher = second.client().subscribe('burst', 1), first.client()
    settle([publisher], [subscriber])
    burst = start_burst(publisher, 80)
    wait_for('a wait', lambda: flow_of(first)['waits_received'])
    expect_requests(first, second)
    assert burst.is_alive()
    expect(read_burst(subscriber, 80), 1)
    assert flow_of(second)['waits_sent'] and first.samples('route_waits_total')[0]


def test_a_burst_waits_for_the_storage_engine_of_another_node():
    def config(index):
        return SMALL_BUFFERS + (jetstream() if index else '')

    plain, *storing = cluster([WIREBIRD] * 3, config)
    client = plain.client()
    stream = json.dumps({'name': 'S', 'subjects': ['burst'], 'storage': 'memory', 'max_msgs': 10})
    repeat(client, '$JS.API.STREAM.CREATE.S', lambda answer: '"config"' in answer.body, stream,
           despite=[NO_PEERS])
    repeat(client, 'burst', lambda answer: '"seq"' in answer.body)
    engines = [children_of(each.child_named('wirebird-keeper'))[0] for each in storing]
    with frozen(engines):
        burst = start_burst(plain.client(), 40)
        wait_for('a wait', lambda: any(plain.samples('route_waits_total')))
    burst.join()
    wait_for('the whole burst', lambda: (
        sum(each.json_of('/varz')['out_bytes'] for each in storing) > 39_000_000))
    for each in storing:
        expect(sum(each.samples('broker_engine_dropped_msgs_total')), 0)


def test_a_replicated_stream_works_across_separate_directions():
    servers = cluster([WIREBIRD] * 3, lambda _: jetstream(), workers=8)
    wait_for('the connections', lambda: all(
        each.samples('route_connections') == [2, 2] for each in servers))
    clients = [each.client() for each in servers]
    stream = json.dumps({'name': 'S', 'subjects': ['s'], 'storage': 'memory', 'num_replicas': 3})
    repeat(clients[0], '$JS.API.STREAM.CREATE.S', lambda answer: '"config"' in answer.body, stream,
           despite=[NO_PEERS])
    for client in clients:
        repeat(client, 's', lambda answer: '"seq"' in answer.body)
        assert client.request('nobody').is_no_responders


def test_queue_groups_avoid_a_frozen_node_beside_nats_server():
    asking, stopping, foreign = cluster([WIREBIRD, WIREBIRD, newest()], workers=2)
    wait_for_connections(asking, 1, 'c2')
    assert 'connections' not in flow_of(asking, 'c3')
    members = [each.client().subscribe('work q') for each in (stopping, foreign)]
    publisher = asking.client()
    settle([publisher], members)
    with frozen([stopping.child.pid]):
        wait_for('silence', lambda: all(
            each['is_silent'] for each in flow_of(asking, 'c2')['connections']))
        for number in range(40):
            publisher.publish('work', str(number))
            expect(members[1].take('work').body, str(number))
        expect(asking.samples('route_silent', '"c2"'), [1])

    def is_used():
        publisher.publish('work')
        return members[0].flush().messages

    wait_for('a message at the second node', is_used)


@contextlib.contextmanager
def frozen(processes):
    for each in processes:
        os.kill(each, signal.SIGSTOP)
    try:
        yield
    finally:
        for each in processes:
            os.kill(each, signal.SIGCONT)


if __name__ == '__main__':
    main(globals())
