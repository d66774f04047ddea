#!/usr/bin/env python3
"""Storage engines behind gateways and leaf connections."""

import contextlib
import itertools
import json

from tests import harness as server
from tests.engine import engines
from tests.engine.engines import NEWEST, Node, add_stream, call, read_stream, store_when_heard
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM
from tests.links.relay import Relay

ACCOUNTS = f'''accounts {{
  A {{ jetstream: true, users: [{{user: a, password: a}}] }}
  B {{ %s users: [{{user: b, password: b}}] }}
  {SYSTEM}
}}
system_account: SYS
'''
NOT_EXTENDED = 'JetStream cannot be extended over a leaf connection'


def wait_for_domain(session, domain, prefix=None):
    """The subjects of its API cross a link one by one."""
    prefix = prefix or f'$JS.{domain}.API'
    engines.repeat(session, prefix + '.INFO', lambda each: f'"domain":"{domain}"' in each.body)
    for subject in 'STREAM.NAMES', 'CONSUMER.NAMES.NONE':
        engines.repeat(session, f'{prefix}.{subject}', lambda each: each.body)


def wait_for_content(session, stream, wanted):
    server.wait_for('the messages of ' + stream, lambda: call(
        session, 'STREAM.INFO.' + stream)['state']['messages'] == len(wanted), 2 * server.PATIENCE)
    assert read_stream(session, stream) == wanted


def pull_until(session, stream, wanted):
    """Like a real client, it repeats requests; a message that is lost on the way comes again."""
    engines.insist(session, f'CONSUMER.DURABLE.CREATE.{stream}.C', stream_name=stream,
                   config={'durable_name': 'C', 'ack_policy': 'explicit', 'ack_wait': 10 ** 9})
    message = engines.repeat(session, f'$JS.API.CONSUMER.MSG.NEXT.{stream}.C',
                             lambda each: each.body == wanted, '2')
    assert message.subject == 'E', message
    engines.repeat(session, message.reply, lambda each: not each.headers, '+ACK')


def test_the_operator_of_a_hub_manages_the_cluster_of_an_edge():
    port = server.free_port()
    hub = Node(ACCOUNTS % '' + f'leafnodes {{ listen: "127.0.0.1:{port}" }}', inside='domain: hub',
               name='hub')
    remote = f'{{url: "nats://sys:sys@127.0.0.1:{port}", account: SYS}}'
    edge = engines.cluster(2, ACCOUNTS % '' + f'leafnodes {{ remotes: [{remote}] }}', user='a',
                           inside='domain: edge')
    for node in hub, edge[0]:
        answer = engines.repeat(Client(node, 'sys'), '$JS.edge.API.ACCOUNT.PURGE.A',
                                lambda each: each.body and not each.error_code)
        assert answer.json['initiated'], answer
    server.wait_for('the purge', lambda: edge[1].json_of('/jsz')['streams'] == 0)


def test_a_hub_and_a_leaf_node_have_a_domain_each():
    port = server.free_port()
    hub = Node(ACCOUNTS % 'jetstream: true,' + f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
               inside='domain: hub', name='hub')
    remotes = ', '.join(f'{{url: "nats://{user}:{user}@127.0.0.1:{port}", account: {account}}}'
                        for user, account in ('aA', 'bB', ('sys', 'SYS')))
    edge = Node(ACCOUNTS % '' + f'leafnodes {{ remotes: [{remotes}] }}\n'
                'default_js_domain { B: hub }', inside='domain: edge', name='edge')
    at_hub, at_edge = Client(hub, 'a'), Client(edge, 'a')
    wait_for_domain(at_hub, 'edge')
    wait_for_domain(at_edge, 'hub')
    add_stream(at_edge, 'SENSORS', subjects=['sensor.>'])
    add_stream(at_edge, 'ORDERS', prefix='$JS.hub.API')
    assert call(at_edge, 'STREAM.NAMES')['streams'] == ['SENSORS']
    assert call(at_hub, 'STREAM.NAMES')['streams'] == ['ORDERS']
    assert store_when_heard(at_edge, 'ORDERS', 'order') == 1
    assert read_stream(at_edge, 'ORDERS', '$JS.hub.API') == ['order']
    assert store_when_heard(at_hub, 'sensor.1', 'warm') == 1
    add_stream(at_hub, 'COPY', mirror={'name': 'SENSORS', 'external': {'api': '$JS.edge.API'}})
    wait_for_content(at_hub, 'COPY', ['warm'])

    # B has no JetStream at the edge, so its plain calls go to its default domain.
    guest = Client(edge, 'b')
    wait_for_domain(guest, 'hub', '$JS.API')
    add_stream(guest, 'OF_B')
    assert call(Client(hub, 'b'), 'STREAM.NAMES')['streams'] == ['OF_B']
    assert 'default_js_domain' not in hub.read_log() + edge.read_log()
    assert NOT_EXTENDED not in hub.log + edge.log


def test_engines_and_nats_server_form_one_jetstream_across_gateways():
    ports = {name: server.free_port() for name in ('east', 'west')}
    remotes = ', '.join(f'{{name: {name}, url: "nats://127.0.0.1:{port}"}}'
                        for name, port in ports.items())

    def site(name):
        return (ACCOUNTS % '' + f'gateway {{ name: {name}, listen: "127.0.0.1:{ports[name]}"\n'
                f'gateways: [{remotes}] }}\n')
    route_port = server.free_port()
    how = {'cluster': 'east', 'routes': [route_port], 'is_healthy': False}
    east = Node(site('east'), name='e1', route_port=route_port, **how)
    nodes.Node(NEWEST, 'e2', site('east').replace(str(ports['east']), str(server.free_port()), 1)
               + f'jetstream {{ store_dir: "{engines.folder()}" }}', **how)
    west = Node(site('west') + 'server_tags: [sunset]', name='w1', cluster='west', is_healthy=False)
    in_east, in_west = Client(east, 'a'), Client(west, 'a')
    engines.insist(in_west, 'STREAM.CREATE.E', name='E', num_replicas=2,
                   placement={'cluster': 'east'})
    assert store_when_heard(in_west, 'E', 'from the west') == 1
    assert store_when_heard(in_east, 'E', 'from the east') == 2
    pull_until(in_west, 'E', 'from the east')
    engines.insist(in_east, 'STREAM.CREATE.W', name='W', mirror={'name': 'E'},
                   placement={'tags': ['sunset']})
    engines.repeat(in_east, '$JS.API.STREAM.INFO.W', lambda each: '"leader":"w1"' in each.body)
    pull_until(in_east, 'W', 'from the east')


def check_retries_of_a_source(hub, port, **placement):
    origin = hub.client('a').subscribe('$JS.far.API.>')
    engines.insist(hub.client('a'), 'STREAM.CREATE.PROBE', name='PROBE', **placement)
    store_when_heard(hub.client('a'), 'PROBE')  # now the engine knows the subscription
    engines.insist(hub.client('a'), 'STREAM.CREATE.COPY', name='COPY', **placement,
                   sources=[{'name': 'S', 'external': {'api': '$JS.far.API'}}])
    names = itertools.count()

    def is_asked_after_a_visit():
        leaf = server.Connection(hub, port).greeted()
        name = f'edge{next(names)}'
        leaf.send(f'CONNECT {json.dumps({"user": "a", "pass": "a", "name": name})}\r\n')
        leaf.line('LS+ $LDS.')
        leaf.lines_after(f'LS+ $LDS.{name}\r\n')
        server.take_arrived([origin], 0.5)
        leaf.close()
        return origin.flush().messages

    # By itself, the engine waits 10 s after the first failure and 20 s after the second.
    for _ in range(2):
        origin.publish(origin.take().reply, '{"error": {"code": 404, "err_code": 10059}}')
        server.retry('a leaf connection', is_asked_after_a_visit, 24)


def test_a_source_is_retried_whenever_a_leaf_node_connects():
    port = server.free_port()
    hub = Node(ACCOUNTS % '' + f'leafnodes {{ listen: "127.0.0.1:{port}" }}')
    check_retries_of_a_source(hub, port)


def test_a_source_is_retried_when_a_leaf_node_connects_to_another_server_of_the_cluster():
    port, *routes = (server.free_port() for _ in range(3))
    how = {'cluster': 'c', 'routes': routes, 'is_healthy': False}
    hub = Node(ACCOUNTS % '' + f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
               route_port=routes[0], **how)
    other = Node(ACCOUNTS % '' + 'server_tags: [other]', name='n2', route_port=routes[1], **how)
    check_retries_of_a_source(hub, port, placement={'tags': ['other']})
    assert 'needs a restart' not in other.read_log()


def test_the_log_says_that_jetstream_cannot_be_extended():
    port = server.free_port()
    hub = Node(ACCOUNTS % '' + f'leafnodes {{ listen: "127.0.0.1:{port}" }}', name='hub')
    remote = (ACCOUNTS % '' + 'leafnodes { remotes: '
              f'[{{url: "nats://sys:sys@127.0.0.1:{port}", account: SYS}}] }}')
    engines.plain_server(NEWEST, engines.folder(), more=remote)
    hub.wait_for_line(NOT_EXTENDED)
    Node(remote, name='edge', cluster='edge', is_healthy=False).wait_for_line(NOT_EXTENDED)


def test_a_request_that_overtakes_its_inbox_at_a_gateway_gets_its_response():
    ports = [server.free_port() for _ in range(2)]
    relays = [Relay(each) for each in ports]

    def start(own):
        route_port = server.free_port()
        return Node(ACCOUNTS % '' + f'''gateway {{ name: c{own}, listen: "127.0.0.1:{ports[own]}"
            advertise: "127.0.0.1:{relays[own].port}"
            gateways: [{{name: c{1 - own}, url: "nats://127.0.0.1:{relays[1 - own].port}"}}] }}''',
                    name=f'n{own}', cluster=f'c{own}', route_port=route_port, routes=[route_port],
                    is_healthy=False)
    storing, far = start(0), start(1)
    engines.insist(near := Client(storing, 'a'), 'STREAM.CREATE.S', name='S')
    store_when_heard(client := Client(far, 'a'), 'S')

    def is_answered():
        """After a pause of the machine, the response is too late to be routed without interest."""
        with contextlib.suppress(server.Failure):
            return server.repeat(client, 'S', lambda each: '"seq"' in each.body, most=8)
        return None

    # Interest returns on the connection that the storing server has dialled.
    with relays[1].locks['down']:
        server.retry('a request with a new inbox', is_answered)
    # The engine's interest in such an inbox ends, so an abandoned pull takes no message.
    engines.insist(near, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S', config={
        'durable_name': 'C', 'ack_policy': 'explicit', 'deliver_policy': 'new'})
    server.wait_for('the pull', lambda: client.send_request('$JS.API.CONSUMER.MSG.NEXT.S.C')
                    and call(near, 'CONSUMER.INFO.S.C').get('num_waiting'), pause=0.1)
    client.close()
    server.wait_for('its end', lambda: call(near, 'CONSUMER.INFO.S.C')['num_waiting'] == 0)


if __name__ == '__main__':
    engines.main(globals())
