#!/usr/bin/env python3
"""Pulls, leaders, mirrors and sources when a server stops or returns."""

import json
import os
import signal

from tests.engine import engines
from tests.engine.engines import Node, add_stream, insist, store_message, store_when_heard
from tests.harness import Connection, cluster, expect, folder, free_port, repeat, wait_for
from tests.harness.programs import WIREBIRD

EXTERNAL = {'name': 'ORIGIN', 'external': {'api': '$JS.edge.API'}}


def wait_at_consumer(clients, stream):
    """Returns each client with the inbox of its waiting pull."""
    def is_waiting(count):
        return lambda each: each.body and each.json.get('num_waiting', 0) >= count
    insist(clients[0], f'CONSUMER.DURABLE.CREATE.{stream}.C', stream_name=stream,
           config={'durable_name': 'C', 'ack_policy': 'explicit'})
    subject, pulls = f'$JS.API.CONSUMER.MSG.NEXT.{stream}.C', []
    for client in clients:
        repeat(client, subject, lambda each: ' 404 ' in each.headers, '{"no_wait": true}')
        pulls.append((client, client.send_request(subject, json.dumps({'expires': 10 ** 12}))))
        repeat(client, f'$JS.API.CONSUMER.INFO.{stream}.C', is_waiting(len(pulls)))
    return pulls


def expect_shutdown_status(pulls):
    for client, inbox in pulls:
        expect(client.take(inbox).headers.split('\r\n')[0], 'NATS/1.0 409 Server Shutdown')


def test_a_stopping_node_answers_waiting_pulls():
    """A stopping nats-server gives the goroutine that sends these answers 50 ms. With one thread,
    a busy machine cannot pause that goroutine while the rest of the shutdown continues."""
    nodes = cluster([WIREBIRD] * 3, lambda index: (
        engines.settings(folder()) + f'server_tags: [t{index}]'), workers=2,
        env=os.environ | {'GOMAXPROCS': '1'})
    far = nodes[2].client()
    for index in range(2):
        insist(far, f'STREAM.CREATE.S{index}', name=f'S{index}', placement={'tags': [f't{index}']})
    at_first = wait_at_consumer([far, nodes[0].client(), nodes[0].client()], 'S0')
    at_second = wait_at_consumer([far], 'S1')
    nodes[0].signal(signal.SIGTERM)
    expect_shutdown_status(at_first)
    nodes[1].signal(signal.SIGUSR2)
    expect_shutdown_status(at_second)


def wait_for_copies(client, count):
    """By itself, the engine repeats a lost request after 40 s, which is beyond this wait."""
    wait_for('the mirror and the source', lambda: all(
        repeat(client, '$JS.API.STREAM.INFO.' + name, lambda each: '"state"' in each.body)
        .json['state']['messages'] == count for name in ('MIRROR', 'SOURCE')))


def add_copies(client, origin, **placement):
    insist(client, 'STREAM.CREATE.MIRROR', name='MIRROR', mirror=origin, **placement)
    insist(client, 'STREAM.CREATE.SOURCE', name='SOURCE', sources=[origin], **placement)


def visit(hub, port, name):
    """Returns a leaf connection that answers no request."""
    leaf = Connection(hub, port).greeted()
    leaf.send(f'CONNECT {json.dumps({"name": name})}\r\n')
    leaf.line('LS+ $LDS.')
    return leaf


def check_the_return_of_an_edge(hub, port, is_silent, **placement):
    """`is_silent`: the requests vanish in a dead connection. Otherwise they have no responder."""
    edge = Node(inside='domain: edge', name='edge')
    add_stream(edge.client(), 'ORIGIN')
    store_message(edge.client(), 'ORIGIN')
    edge.stop()
    leaf, client = visit(hub, port, 'dead'), hub.client()
    leaf.lines_after('LS+ $JS.edge.API.CONSUMER.>\r\n' if is_silent else '')
    insist(client, 'STREAM.CREATE.PROBE', name='PROBE', **placement)
    store_when_heard(client, 'PROBE')  # now the engine knows that interest
    add_copies(client, EXTERNAL, **placement)
    wanted = b'MSG $JS.edge.API.CONSUMER.' if is_silent else b'LS+ $JSC.R.'
    leaf.read_until(lambda: leaf.received.count(wanted) >= 2)
    leaf.close()
    Node(f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}', store=edge.store,
         inside='domain: edge', name='edge')
    wait_for_copies(client, 1)
    assert 'not reachable' not in hub.read_log()


def start_hub(port, **how):
    return Node(f'leafnodes {{ listen: "127.0.0.1:{port}" }}', inside='domain: hub', **how)


def test_copies_resume_after_requests_without_a_responder():
    check_the_return_of_an_edge(start_hub(port := free_port()), port, is_silent=False)


def test_copies_in_a_cluster_resume_after_requests_into_a_dead_connection():
    port, *routes = (free_port() for _ in range(3))
    how = {'cluster': 'c', 'routes': routes, 'is_healthy': False}
    hub = start_hub(port, route_port=routes[0], **how)
    Node('server_tags: [other]', inside='domain: hub', name='n2', route_port=routes[1], **how)
    check_the_return_of_an_edge(hub, port, is_silent=True, placement={'tags': ['other']})


def test_a_slow_origin_keeps_its_request_when_another_leaf_node_connects():
    hub = start_hub(port := free_port())
    slow, client = hub.client().subscribe('$JS.slow.API.>'), hub.client()
    add_stream(client, 'PROBE')
    store_message(client, 'PROBE')
    leaf = visit(hub, port, 'other')
    add_stream(client, 'COPY',
               sources=[EXTERNAL, {'name': 'S', 'external': {'api': '$JS.slow.API'}}])
    reply = slow.take().reply
    leaf.read_until(lambda: leaf.received.count(b'LS+ $JSC.R.') >= 2)
    leaf.send('LS+ $LDS.other\r\n')
    leaf.read_until(lambda: leaf.received.count(b'LS+ $JSC.R.') >= 3)  # the retry for the edge
    assert f'LS- {reply}'.encode() not in leaf.received


if __name__ == '__main__':
    engines.main(globals())
