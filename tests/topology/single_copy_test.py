#!/usr/bin/env python3
"""Imports, mappings and gateways give each subscriber behind a leaf connection a single copy."""

import json

from tests.harness import WIREBIRD, drain, expect, main, newest, wait_for
from tests.topology.imports_test import expect_ten, imports, joined, publish_ten
from tests.topology.sites import Site, leaves_of, remote, settle_accounts

ONE, TWO = [WIREBIRD], [WIREBIRD] * 2


def bodies(*clients):
    return sorted(int(each.body) for client in clients for each in drain(client))


def expect_ten_at(*clients):
    expect(bodies(*clients), list(range(10)))


def test_each_group_of_a_site_cluster_gets_an_imported_request_once():
    hub = Site('hub', TWO)
    edge = Site('edge', [WIREBIRD] * 3, imports(), remotes=hub.dialled_by(3, 'B'))
    b = hub.clients('B') + edge.clients('B')
    everywhere = [each.subscribe('pay all') for each in edge.clients('A')]
    plain = [each.subscribe('pay') for each in edge.clients('A')]
    lone = edge.servers[2].client('A').subscribe('pay lone')
    a = [*everywhere, *plain, lone]
    b[0].subscribe('inbox')
    settle_accounts(a, b)
    publish_ten(b[0], 'pay')
    settle_accounts(a, b)
    expect_ten_at(*everywhere)
    for each in plain:
        expect_ten(each)
    requests = drain(lone)
    expect([int(each.body) for each in requests], list(range(10)))
    for each in requests:
        lone.publish(each.reply, each.body)
    settle_accounts(a, b)
    expect_ten(b[0])


def test_all_groups_of_the_new_subject_get_a_mapped_message_once():
    """The group on the old subject makes the hub name a group that the new one lacks."""
    rules = {'A': {'mappings': {'old.*': 'new.{{wildcard(1)}}',
                                'either': [{'destination': 'new.a', 'weight': '50%'},
                                           {'destination': 'new.b', 'weight': '50%'}]}}}
    hub = Site('hub', ONE)
    for size in 1, 2:
        edge = Site(f'edge{size}', [WIREBIRD] * size, rules, remotes=hub.dialled_by(size, 'A'))
        first, second, old = ([each.subscribe(text) for each in edge.clients('A')]
                              for text in ('new.a first', 'new.b second', 'old.* old'))
        publisher, = hub.clients('A')
        clients = [publisher, *first, *second, *old]
        settle_accounts(clients)
        publish_ten(publisher, 'old.a')
        settle_accounts(clients, clients)
        expect_ten_at(*first)
        for _ in range(5):
            publish_ten(publisher, 'either')
            settle_accounts(clients, clients)
            expect_ten_at(*first, *second)
        expect(bodies(*old), [])


def test_two_site_clusters_of_one_name_each_get_the_request():
    hub = Site('hub', ONE)
    sites = [Site('edge', TWO, imports(), remotes=hub.dialled_by(2, 'B'), prefix=each)
             for each in 'xy']
    groups = [[each.subscribe('pay workers') for each in site.clients('A')] for site in sites]
    publisher, = hub.clients('B')

    def settle_all():
        for site, group in zip(sites, groups):
            settle_accounts(group, [publisher, *site.clients('B')])
    settle_all()
    publish_ten(publisher, 'pay')
    settle_all()
    for group in groups:
        expect_ten_at(*group)


def test_a_site_cluster_loses_no_request_beside_nats_server():
    for hubs, edges in ([newest(), WIREBIRD], TWO), (TWO, [WIREBIRD, newest()]):
        hub = Site('hub', hubs)
        edge = Site('edge', edges, imports(), remotes=hub.dialled_by(2, 'B'))
        a = [each.subscribe(f'pay group{number}') for number, each in enumerate(edge.clients('A'))]
        b = hub.clients('B') + edge.clients('B')
        settle_accounts(a, b)
        for publisher in b[:2]:
            publish_ten(publisher, 'pay')
            settle_accounts(a, b)
            for each in a:
                expect_ten(each)


def expect_single_copies(a, b):
    """The clients have subscribed to `pay` in A, and to `news` in B."""
    for publishers, subject, readers in (a, 'news', b), (b, 'pay', a):
        for publisher in publishers:
            publish_ten(publisher, subject)
            settle_accounts(a, b)
            for each in readers:
                expect_ten(each)


def subscribed(*sites):
    a, b = joined(*sites)
    settle_accounts([each.subscribe('pay') for each in a], [each.subscribe('news') for each in b])
    settle_accounts(a, b)
    return a, b


def test_imports_at_both_ends_of_a_chain_of_clusters():
    hub = Site('hub', TWO, imports())
    middle = Site('middle', TWO, imports(), remotes=hub.dialled_by(2, 'AB'))
    end = Site('end', ONE, imports(), remotes=middle.dialled_by(1, 'AB'))
    expect_single_copies(*subscribed(hub, middle, end))


def test_imports_at_both_ends_with_a_connection_in_each_region():
    west = Site('west', ONE, imports(), gateways=[])
    east = Site('east', ONE, imports(), gateways=[west])
    edge = Site('edge', ONE, imports(),
                remotes=[west.dialled_by(1, 'A')[0] + east.dialled_by(1, 'B')[0]])
    expect_single_copies(*subscribed(west, east, edge))


def test_an_import_at_both_ends_continues_without_the_exporters_connection():
    hub = Site('hub', ONE, imports())
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'))
    a, b = subscribed(hub, edge)
    expect_single_copies(a, b)
    config = json.loads(edge.configs[0])
    del config['leafnodes']['remotes'][0]
    assert edge.servers[0].reload(json.dumps(config, indent=1))
    wait_for('the end of the connection', lambda: len(leaves_of(hub.servers[0])) == 1)
    settle_accounts(b, b)
    for publisher in a:
        publish_ten(publisher.flush(), 'news')
        publisher.flush()
        settle_accounts(b)
        for each in b:
            expect_ten(each)


def fill_limit(hub, client):
    """Subscribes until the hub refuses interest of the client's leaf connection."""
    for number in range(40):
        client.subscribe(f'filler.{number}')
    hub.servers[0].wait_for_line('maximum subscriptions exceeded')


def test_an_import_at_both_ends_continues_while_the_exporters_interest_is_refused():
    rules = imports()
    rules['A']['limits'] = {'max_subscriptions': 30}
    hub = Site('hub', ONE, rules)
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'))
    a, b = joined(hub, edge)
    settle_accounts(a, b)
    fill_limit(hub, leaking := edge.servers[0].client('A'))

    def markers():
        return [each for link in leaves_of(hub.servers[0]) for each in link['subscriptions_list']
                if each.startswith('$LDS.open.')]
    wait_for('the end of the sharing', lambda: not markers())
    reader = b[1].subscribe('news')
    settle_accounts(b, b)
    publish_ten(a[0], 'news')
    a[0].flush()
    settle_accounts(b)
    expect_ten(reader)
    leaking.close()
    wait_for('the sharing', markers)
    expect_single_copies(*subscribed(hub, edge))


def test_the_groups_of_a_site_cluster_do_not_count_as_its_subscriptions():
    hub = Site('hub', ONE, {'B': {'limits': {'max_subscriptions': 30}}})
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'B'), is_cluster=True)
    (publisher,), (local,) = hub.clients('B'), edge.clients('B')
    settle_accounts([publisher, local])
    fill_limit(hub, local)
    member = edge.servers[0].client('A').subscribe('pay workers').flush()
    wait_for('the entry group', lambda: (
        leaves_of(hub.servers[0])[0]['subscriptions_list'].count('pay') == 2))
    publish_ten(publisher, 'pay')
    wait_for('the requests', lambda: len(member.flush().messages) == 10)


def test_a_service_that_only_the_hub_exports_with_many_responses_keeps_them():
    hub = Site('hub', ONE, imports(response_type='stream'))
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'))
    a, b = joined(hub, edge)
    a[0].subscribe('pay')
    b[1].subscribe('inbox')
    settle_accounts(a, b)
    b[1].publish('pay', '', 'inbox')
    settle_accounts(a, b)
    for request in drain(a[0]):
        publish_ten(a[0], request.reply)
    settle_accounts(a, b)
    expect(set(bodies(b[1])), set(range(10)))


def test_an_import_that_the_exporters_connection_cannot_carry_stays_on_the_other():
    rules = imports()
    rules['A']['exports'] = [{'stream': '>'}]
    rules['B']['imports'] = [{'stream': {'account': 'A', 'subject': '>'}, 'prefix': 'a'}]
    hub = Site('hub', ONE, rules)
    open_edge = Site('open', ONE, rules, remotes=hub.dialled_by(1, 'AB'))
    port = hub.leaf_ports[0]
    denied = Site('denied', ONE, rules,
                  remotes=[[remote(port, 'A', deny_imports=['news']), remote(port, 'B')]])
    a, b = joined(hub, open_edge, denied)
    settle_accounts(a, [each.subscribe('a.news').subscribe('a.$KV.key') for each in b])
    settle_accounts(a, b)
    for subject in 'news', '$KV.key':
        publish_ten(a[0], subject)
        settle_accounts(a, b)
        for each in b:
            expect_ten(each)


def test_imports_at_both_ends_with_permissions_for_one_direction():
    hub = Site('hub', ONE, imports(), permissions={'leafA': {
        'publish': {'deny': ['news']}, 'subscribe': {'deny': ['pay']}}})
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'))
    expect_single_copies(*subscribed(hub, edge))


def test_a_request_stays_on_the_importers_connection_if_the_other_denies_its_response():
    hub = Site('hub', ONE, imports(), permissions={'leafA': {'subscribe': {'deny': ['_R_.>']}}})
    edge = Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'))
    a, b = joined(hub, edge)
    responder, requester = a[0].subscribe('pay'), b[1].subscribe('inbox')
    for _ in range(2):
        settle_accounts(a, b)
    requester.publish('pay', 'x', 'inbox')
    requester.flush()
    settle_accounts(a, b)
    for each in drain(responder):
        responder.publish(each.reply, 'paid')
    expect(requester.take('inbox').body, 'paid')


def test_imports_at_both_ends_of_isolated_sites():
    hub = Site('hub', TWO, imports(), isolates=True)
    sites = [Site(name, ONE, imports(), remotes=hub.dialled_by(1, 'AB')) for name in 'xy']
    a, b = subscribed(hub, sites[0])
    expect_single_copies(a, b)

    # The requester's site cannot see the group of the other site.
    far_a, far_b = joined(hub, sites[1])
    responder = far_a[-1].subscribe('pay workers')
    for _ in range(2):
        settle_accounts(far_a, far_b, a, b)
    publish_ten(b[-1], 'pay')
    settle_accounts(b, far_a)
    expect_ten(responder)


def test_sites_of_one_name_still_hear_each_other_through_the_hubs_import():
    hub = Site('hub', ONE, imports())
    sites = [Site('edge', ONE, imports(), remotes=hub.dialled_by(1, 'AB'), is_cluster=True,
                  prefix=each) for each in 'xy']
    (here_a, here_b), (there_a, there_b) = (joined(hub, each) for each in sites)
    reader = there_b[1].subscribe('news')
    for _ in range(2):
        settle_accounts(there_a, there_b, here_a, here_b)
    publish_ten(here_a[1], 'news')
    settle_accounts(here_a, there_b)
    expect_ten(reader)


def test_a_site_in_two_regions_and_its_own_leaf_node_get_one_copy():
    west = Site('west', TWO, gateways=[])
    east = Site('east', TWO, gateways=[west])
    edge = Site('edge', [WIREBIRD] * 3, remotes=west.dialled_by(1, 'A') + east.dialled_by(2, 'A'))
    end = Site('end', ONE, remotes=edge.dialled_by(1, 'A'))
    plain = [each.subscribe('parts') for site in (west, east, edge, end)
             for each in site.clients('A')]
    member = end.servers[0].client('A').subscribe('parts workers')
    clients = [*plain, member]
    settle_accounts(clients, clients)
    for publisher in plain:
        publish_ten(publisher, 'parts')
        settle_accounts(clients, clients)
        for each in clients:
            expect_ten(each)
    assert 'Loop detected' not in end.servers[0].read_log()


if __name__ == '__main__':
    main(globals())
