#!/usr/bin/env python3
"""/tierz: the nodes of a mixed tier, their states, and which viewer may see what."""

import http.client
import json
import signal
import subprocess

from tests import harness as server
from tests.control.insight.stage import Steady, by, wait_for_page
from tests.harness import Client, minting, nodes
from tests.harness.nodes import operator_of
from tests.resolver.operators import Operator

BINARY = nodes.BINARY
SYSTEM = 'accounts { SYS { users: [{user: sys, password: sys}] } }\nsystem_account: SYS\n'


def wait_for_tier(node, condition):
    """`condition` takes the nodes by name. Returns them and the whole answer."""
    page = wait_for_page(node, '/tierz', lambda page: condition(by('name', page['nodes'])))
    return by('name', page['nodes']), page


def answering(*wanted):
    def has_answered(node):
        return ('traffic' if node.get('kind') == 'wirebird' else 'rates') in node
    return lambda found: all(has_answered(found.get(name, {})) for name in wanted)


def in_state(name, state):
    return lambda found: found.get(name, {}).get('state') == state


def events(page, name):
    return [each['type'] for each in page['events'] if each['node'] == name]


def test_one_node_shows_the_traffic_and_the_endpoints_of_all():
    first = nodes.Node(BINARY, 'first', workers=1)
    second = nodes.Node(BINARY, 'second', routes=[first.route_port], workers=1)
    old = nodes.Node(nodes.OLDEST, 'old', routes=[first.route_port])
    nodes.Node(nodes.NEWER[-1], 'new', routes=[first.route_port])
    Steady(second, 'reader', subscribe=['from.old'])
    Steady(old, 'writer', ['from.old'], each=20)
    found, _ = wait_for_tier(first, lambda found: (
        answering('first', 'second', 'old', 'new')(found) and found['old']['rates']['in_msgs'] and
        any(each['link_msgs_per_sec'] for each in found['second']['traffic']['subjects'])))
    assert found['second']['traffic']['subjects'][0]['subject'] == 'from.old', found['second']
    assert [found[name]['kind'] for name in ('first', 'old')] == ['wirebird', 'nats-server']
    wait_for_page(first, '/tierz', lambda page: len(page['links']) == 12)

    def through(name, rest):
        return first.get(f'/tierz?node={found[name]["id"]}&endpoint={rest}')
    for name, client in ('old', 'writer'), ('second', 'reader'):
        row, = through(name, 'connz&auth=1&subs=detail&sort=msgs_from').json['connections']
        assert row['name'] == client, row
        assert through(name, f'connz&state=closed&cid={row["cid"]}').json['num_connections'] == 0
    for name in found:
        for endpoint in 'varz', 'accstatz&unused=1', 'subsz&subs=1&test=a', 'historyz', 'routez':
            assert through(name, endpoint).json['server_id'] == found[name]['id'], (name, endpoint)
    assert any(through('old', 'historyz').json['in_msgs'])
    assert through('second', 'workerz&buckets=1').json['workers'][0]['latency']['buckets']
    assert through('second', 'netz&limit=7').json['limit'] == 7
    for name, rest, cause in (('second', 'reload', 'endpoint must be one of'),
                              ('old', 'workerz', 'old does not serve workerz'),
                              ('second', 'connz&sort=size', 'invalid sorting option'),
                              ('second', 'connz&limit=x', 'x')):
        answer = through(name, rest)
        assert answer.status == 400 and cause in answer.body, (rest, answer.body)
    assert first.get('/tierz?node=none&endpoint=varz').status == 404


def lists_of_peers(first, more, login, refused_login):
    """Joins each release to `first`, with an open, a closed and a refused client. Returns the
    answers of `first` about their connections, by peer and query."""
    peers = {f'peer{number}': nodes.Node(binary, f'peer{number}', more, [first.route_port])
             for number, binary in enumerate([nodes.OLDEST, *nodes.NEWER])}
    for peer in peers.values():
        peer.client(**login)
        peer.client(**login).close()
        assert Client(peer, **refused_login).outcome != 'PONG'
    found, _ = wait_for_tier(first, answering(*peers))
    return {(name, rest): json.dumps(wait_for_page(
        first, f'/tierz?node={found[name]["id"]}&endpoint=connz&{rest}',
        lambda page: len(page['connections']) == count))
        for name in peers for rest, count in (('auth=1', 1), ('state=all&auth=1', 3),
                                              ('state=closed', 2), ('state=closed&auth=1', 2))}


def test_the_token_of_a_peers_client_is_never_shown():
    token, users = 'authorization { token: canary }', 'authorization { user: ann, password: ann }'
    first = nodes.Node(BINARY, 'first', users, workers=1)
    lists = lists_of_peers(first, token, {'auth_token': 'canary'}, {'auth_token': 'canary2'})
    assert not [asked for asked, text in lists.items() if 'canary' in text], lists
    nodes.Node(nodes.OLDEST, 'named', users, [first.route_port]).client('ann')
    found, _ = wait_for_tier(first, answering('named'))
    named = first.json_of(f'/tierz?node={found["named"]["id"]}&endpoint=connz&auth=1')
    assert named['connections'][0]['authorized_user'] == 'ann'


def test_the_bearer_token_of_a_peers_client_is_never_shown():
    trust = Operator()
    account = trust.account()
    config = trust.configuration('MEMORY', [account])
    accepted, refused = (minting.user(account.user, signer, bearer_token=True)
                         for signer in (account.key, minting.Key('A')))
    lists = lists_of_peers(nodes.Node(BINARY, 'first', config, workers=1), config,
                           {'jwt': accepted}, {'jwt': refused})
    assert not [asked for asked, text in lists.items() if accepted in text or refused in text]


def test_a_node_that_goes_stays_listed_until_it_returns():
    first = nodes.Node(BINARY, 'first', workers=1)
    killed, stopped, frozen = (nodes.Node(BINARY, name, routes=[first.route_port], workers=1)
                               for name in ('killed', 'stopped', 'frozen'))
    wait_for_tier(first, answering('killed', 'stopped', 'frozen'))
    killed.kill()
    stopped.stop()
    frozen.child.send_signal(signal.SIGSTOP)
    found, page = wait_for_tier(first, lambda found: [found[name]['state'] for name in (
        'killed', 'stopped', 'frozen')] == ['lost', 'left', 'silent'])
    assert 'rates' not in found['killed'] and 'rates' not in found['frozen'], found
    assert [events(page, name)[-1] for name in ('killed', 'stopped', 'frozen')] == [
        'node_lost', 'node_left', 'node_silent'], page['events']
    frozen.child.send_signal(signal.SIGCONT)
    nodes.Node(BINARY, 'killed', routes=[first.route_port], workers=1)
    _, page = wait_for_tier(first, answering('killed', 'frozen'))
    assert len(page['nodes']) == 4 and events(page, 'killed')[-1] == 'node_back', page


def test_leaf_nodes_and_gateways_of_a_peer_are_nodes_too():
    leaf_port, near_port, far_port = (server.free_port() for _ in range(3))
    first = nodes.Node(BINARY, 'first', workers=1)
    hub = nodes.Node(nodes.NEWER[-1], 'hub', f'leafnodes {{ listen: "127.0.0.1:{leaf_port}" }}\n',
                     routes=[first.route_port])
    edge = nodes.Node(nodes.NEWER[-1], 'edge', cluster=None, more=(
        f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{leaf_port}"}}] }}'))
    nodes.Node(nodes.NEWER[-1], 'far', cluster=None,
               more=f'gateway {{ name: west, listen: "127.0.0.1:{far_port}" }}')
    nodes.Node(nodes.NEWER[-1], 'near', routes=[hub.route_port], more=(
        f'gateway {{ name: c, listen: "127.0.0.1:{near_port}", '
        f'gateways: [{{name: west, url: "nats://127.0.0.1:{far_port}"}}] }}'))

    def ends(page):
        known = by('id', page['nodes'])
        return {(each['kind'], known[each['from']]['name'], known[each['to']].get('cluster'))
                for each in page['links']}
    wanted = {('leaf', 'hub', None), ('gateway', 'near', 'west')}
    page = wait_for_page(first, '/tierz', lambda page: wanted <= ends(page))
    found = by('name', page['nodes'])
    assert (found['edge']['kind'], found['edge']['via']) == ('leaf', found['hub']['id'])
    edge.kill()
    _, page = wait_for_tier(first, in_state('edge', 'lost'))
    assert events(page, 'edge')[-1] == 'node_lost'


def test_each_node_decides_which_viewers_see_it():
    subprocess.run(['ip', 'address', 'replace', '192.0.2.7/32', 'dev', 'lo'], check=True)
    first = nodes.Node(BINARY, 'first', workers=1)

    def peer(binary, name, more=''):
        made = nodes.Node(binary, name, more, routes=[first.route_port], workers=1)
        made.client(name='client of ' + name)
    peer(BINARY, 'allows', 'monitor_allow: ["192.0.2.0/24", "127.0.0.1"]')
    peer(BINARY, 'refuses', 'monitor_allow: ["127.0.0.1"]')
    peer(BINARY, 'on_loopback')
    peer(nodes.OLDEST, 'nats_on_loopback')
    found, _ = wait_for_tier(first,
                             answering('allows', 'refuses', 'on_loopback', 'nats_on_loopback'))

    def from_outside(target):
        return server.ask(http.client.HTTPConnection(
            '127.0.0.1', first.http_port, server.PATIENCE, ('192.0.2.7', 0)), 'GET', target)
    text = from_outside('/tierz')[1]
    assert 'monitor_allow' not in text
    page = json.loads(text)
    for name, one in by('name', page['nodes']).items():
        is_open = name in ('first', 'allows')
        status, body = from_outside(f'/tierz?node={one["id"]}&endpoint=connz')
        assert status == (200 if is_open else 403), (name, body)
        if not is_open:
            assert set(one) == {'id', 'name', 'cluster', 'kind', 'state', 'since', 'is_self',
                                'restricted'}, one
            assert all(each['from'] != one['id'] for each in page['links'])
    from_inside = first.get(f'/tierz?node={found["refuses"]["id"]}&endpoint=connz')
    assert 'client of refuses' in from_inside.body


def test_it_asks_only_for_a_reader_and_ignores_malformed_answers():
    node = nodes.Node(BINARY, 'first', SYSTEM, workers=1)
    operator = operator_of(node)
    operator.subscribe('$SYS.REQ.SERVER.PING.>')
    wait_for_page(node, '/historyz', lambda page: len(page['times']) >= 2)
    operator.flush()
    assert not operator.messages, operator.messages
    node.get('/tierz')
    inbox = operator.take().reply.rpartition('.')[0]
    odd = [None, -1, 1e300, 'text', [1, [], {}], {'a': None}]
    for kind in 'STATSZ', 'VARZ', 'NODEZ', 'TRAFFICZ', 'ROUTEZ', 'LEAFZ', 'GATEWAYZ', '7':
        operator.publish(f'{inbox}.{kind}', '{"server":' + '[' * 100_000)
        for value in odd:
            members = dict.fromkeys(('routes', 'leafs', 'outbound_gateways', 'inbound_gateways',
                                     'rates', 'monitor_allow', 'sent', 'wirebird'), value)
            operator.publish(f'{inbox}.{kind}', json.dumps(
                {'server': {'id': 'a b', 'name': value}, 'data': members, 'statsz': members}))
    operator.publish(f'{inbox}.LEAFZ', json.dumps({'server': {'id': 'a b'}, 'data': {
        'leafs': [{'name': f'leaf{n}'} for n in range(1500)]}}))
    operator.publish(f'{inbox}.VARZ', json.dumps({'server': {'id': 'a b'}, 'data': {}}))
    wait_for_page(node, '/tierz', lambda page: len(page['nodes']) == 1024)
    assert 'cannot be part of a subject' in node.get('/tierz?node=a+b&endpoint=varz').body
    assert Client(node).ask('SERVER.PING.NODEZ') is None


def test_a_single_server_without_a_system_account_shows_itself_and_its_discovery():
    node = nodes.Node(BINARY, 'first', 'no_system_account: true\ndiscovery { dns: ["localhost:1"], '
                      f'etcd: ["http://127.0.0.1:{server.free_port()}"] }}', workers=1)

    def sources(found):
        return by('source', found['first']['status']['discovery'])
    found, _ = wait_for_tier(node, lambda found: {'etcd', 'localhost:1'} <= set(sources(found)))
    assert sources(found)['etcd']['error'] and 'error' not in sources(found)['localhost:1'], found
    assert sources(found)['localhost:1']['servers'] >= 1 and found['first']['is_self']


if __name__ == '__main__':
    nodes.main(globals())
