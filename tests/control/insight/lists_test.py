#!/usr/bin/env python3
"""`search` and `order` on the lists of a server, and of each kind of peer through /tierz."""

from tests.control.insight.stage import Steady, wait_for_page
from tests.control.insight.tier_test import answering, wait_for_tier
from tests.engine import engines
from tests.harness import Client, expect, folder, free_port, nodes

ACCOUNTS = '''accounts { SHOP { users: [{user: ann, password: ann}] }
                         FLEET { users: [{user: bob, password: bob}] } }
authorization { timeout: 60 }\n'''
RELEASES = [nodes.OLDEST, *nodes.NEWER]


def join_all(more, binaries):
    """Returns a node, and its peers with the beginning of a request for one of their endpoints."""
    first = nodes.Node(nodes.BINARY, 'first', more, workers=1)
    peers = {f'peer{number}': nodes.Node(binary, f'peer{number}', more, [first.route_port],
                                         workers=1) for number, binary in enumerate(binaries)}
    found, _ = wait_for_tier(first, answering(*peers))
    return first, [(peer, f'/tierz?node={found[name]["id"]}&endpoint=')
                   for name, peer in peers.items()]


def values(rows, key):
    return [row.get(key) for row in rows]


def test_connections_are_searched_and_sorted_alike_on_every_kind_of_node():
    first, peers = join_all(ACCOUNTS, [nodes.BINARY, *RELEASES])
    for peer, through in peers:
        peer.client('ann')
        tills = [peer.client('ann', name=name) for name in ('Till 10', 'till 9', 'till 100')]
        truck = peer.client('bob', name='truck')
        tills[1].command('PUB a 0\r\n\r\n' * 10)
        truck.command('PUB a 0\r\n\r\n' * 9)
        for name in 'left', 'left later':
            peer.client('bob', name=name).close()
            wait_for_page(peer, '/connz?state=closed',
                          lambda page: name in values(page['connections'], 'name'))

        def names(rest, matched):
            page = first.json_of(f'{through}connz&{rest}')
            expect(page['selection'], {'matched': matched, 'complete': True})
            expect(page['num_connections'], len(page['connections']))
            return values(page['connections'], 'name')
        expect(names('order=name', 5), ['till 9', 'Till 10', 'till 100', 'truck', None])
        expect(names('order=-name', 5), ['truck', 'till 100', 'Till 10', 'till 9', None])
        expect(names('search=NATS+till&order=-cid&limit=1', 3), ['till 100'])
        expect(names('search=till&order=name&limit=1&offset=1', 3), ['Till 10'])
        expect(names('search=t&order=-in_msgs&limit=2', 5), ['till 9', 'truck'])
        if peer.is_ours:  # nats-server reports whole seconds
            expect(names('search=till&order=uptime', 3), ['till 100', 'till 9', 'Till 10'])
        expect(names(f'search=127.0.0.1:{truck.socket.getsockname()[1]}', 1), ['truck'])
        expect(names('search=fleet+bob&auth=1', 1), ['truck'])
        expect(names('search=bob', 0), [])  # the response has no users without `auth`
        expect(names('state=closed&order=-stop&search=closed', 2), ['left later', 'left'])
        accounts = first.json_of(f'{through}accstatz&search=sho')['account_statz']
        expect(values(accounts, 'acc'), ['SHOP'])
        for rest, cause in (('connz&order=size', 'order must be one of: cid name'),
                            ('connz&order=-', 'order needs a field'),
                            ('connz&list=x', 'list must be one of: connections'),
                            ('connz&search=' + 'a+' * 17, 'at most 16 words'),
                            ('connz&search=a&limit=2049', 'may add up to 2048'),
                            ('varz&search=a', 'varz has no list')):
            answer = first.get(through + rest)
            assert answer.status == 400 and cause in answer.body, (rest, answer.body)


def test_a_search_reads_all_pages_of_a_peer_and_finds_no_token():
    first, ((old, through),) = join_all('authorization { token: canary, timeout: 60 }',
                                        [nodes.OLDEST])
    # The list of closed connections is as long as one of open ones, and needs no descriptors.
    for number in range(1100):
        old.client(auth_token='canary', name=f'device{number}').close()
    old.client(auth_token='canary')
    wait_for_page(old, '/connz?state=closed&limit=1', lambda page: page['total'] == 1100)
    page = first.json_of(through + 'connz&state=closed&search=device10&order=-name&limit=2')
    expect(values(page['connections'], 'name'), ['device1099', 'device1098'])
    expect(page['selection'], {'matched': 111, 'complete': True})
    for search, matched in ('canar', 0), ('redacted', 1):
        page = first.json_of(f'{through}connz&auth=1&search={search}')
        expect(page['selection']['matched'], matched)


def test_events_and_traffic_are_searched_beyond_their_limits():
    node = nodes.Node(nodes.BINARY, 'first', ACCOUNTS, workers=1)
    Client(node, user='ann', name='intruder')
    node.client('ann', name='idle')
    Steady(node, 'quiet', ['rare.one'], user='bob')
    Steady(node, 'loud', ['busy.one'], each=20, user='ann')
    page = wait_for_page(node, '/eventz?auth=1&search=refused&order=-time',
                         lambda page: len(page['events']) == 2)
    expect([(each['type'], each['name']) for each in page['events']],
           [('connection_closed', 'intruder'), ('connection_opened', 'intruder')])
    page = wait_for_page(node, '/trafficz?list=publishers&order=msgs_per_sec&limit=1',
                         lambda page: page['selection']['matched'] == 2)
    expect((values(page['publishers'], 'name'), page['no_subscriber']), (['quiet'], []))
    page = node.json_of('/trafficz?list=no_subscriber&search=fleet&limit=1')
    expect(values(page['no_subscriber'], 'subject'), ['rare.one'])
    wait_for_page(node, '/connz?order=-in_rate&limit=2',
                  lambda page: values(page['connections'], 'name') == ['loud', 'quiet'])
    expect(node.json_of('/netz?list=lossy_clients&search=x')['selection']['matched'], 0)
    assert 'selection' not in node.json_of('/connz') | node.json_of('/eventz')


def test_streams_buckets_and_consumers_are_searched():
    port = free_port()
    system = f'accounts {{ {nodes.SYSTEM} }}\nsystem_account: SYS\n'
    hub = engines.Node(system + f'leafnodes {{ listen: "127.0.0.1:{port}" }}', workers=1,
                       inside='domain: hub')
    edge = nodes.Node(nodes.NEWER[-1], 'edge', cluster=None, more=f'''
        jetstream {{ store_dir: "{folder()}", domain: edge }}
        {system}
        leafnodes {{ remotes: [{{url: "nats://sys:sys@127.0.0.1:{port}", account: SYS}}] }}''')
    found, _ = wait_for_tier(hub, answering('edge'))
    for node, through in (hub, '/streamz?'), (
            edge, f'/tierz?node={found["edge"]["id"]}&endpoint=streamz&'):
        client = node.client()
        for name in 'A', 'B', 'KV_b', '$MQTT_x':
            engines.add_stream(client, name, subjects=[name.strip('$') + '.>'], storage='memory')
        engines.store_message(client, 'B.1')
        engines.call(client, 'CONSUMER.DURABLE.CREATE.B.reader', stream_name='B',
                     config={'durable_name': 'reader', 'ack_policy': 'explicit'})
        wait_for_page(hub, through, lambda page: page['consumers'])
        for rest, key, wanted in (('list=streams&order=-messages&limit=1', 'streams', ['B']),
                                  ('list=streams&search=mqtt', 'streams', ['$MQTT_x']),
                                  ('list=streams&no_internal=1&order=-rank', 'streams', ['B', 'A']),
                                  ('list=buckets', 'streams', ['KV_b']),
                                  ('list=consumers&search=READ', 'consumers', ['B']),
                                  ('list=consumers&search=writer', 'consumers', [])):
            expect(values(hub.json_of(through + rest)[key], 'stream'), wanted)


if __name__ == '__main__':
    nodes.main(globals())
