#!/usr/bin/env python3
"""Imports across leaf connections and gateways, with their traces and latency results."""

from tests.harness import WIREBIRD, drain, expect, main, newest, on_both
from tests.topology.sites import Site, settle_accounts


def imports(**of_service):
    """B imports the stream `news` and the service `pay` from A."""
    return {'A': {'exports': [{'stream': 'news'}, {'service': 'pay', **of_service}]},
            'B': {'imports': [{'stream': {'account': 'A', 'subject': 'news'}},
                              {'service': {'account': 'A', 'subject': 'pay'}}]}}


def joined(*sites):
    """Returns the clients of A and those of B, one of each at each server."""
    return [[client for site in sites for client in site.clients(account)] for account in 'AB']


def publish_ten(client, subject):
    for number in range(10):
        client.publish(subject, str(number), 'inbox')


def expect_ten(client):
    messages = drain(client)
    expect(sorted(int(each.body) for each in messages), list(range(10)))
    return messages


@on_both
def test_an_edge_cluster_imports_each_request_of_its_hub_once(binary):
    hub = Site('hub', [binary])
    edge = Site('edge', [binary] * 2, imports(), remotes=hub.dialled_by(2, 'B'))
    a, b = edge.clients('A'), hub.clients('B') + edge.clients('B')
    b[0].subscribe('inbox')
    a[0].subscribe('pay')
    a[1].subscribe('pay workers')
    settle_accounts(a, b)
    publish_ten(b[0], 'pay')
    settle_accounts(a, b)
    expect_ten(a[0])
    for each in expect_ten(a[1]):
        a[1].publish(each.reply, each.body)
    settle_accounts(a, b)
    expect_ten(b[0])


@on_both
def test_imports_of_the_hub_join_two_accounts_of_one_leaf_node(binary):
    for hubs in [binary], [binary, newest()], [newest(), binary]:
        hub = Site('hub', hubs, imports())
        a, b = joined(Site('edge', [binary], remotes=hub.dialled_by(1, 'AB')), hub)
        a[0].subscribe('pay')
        b[0].subscribe('inbox').subscribe('news readers')
        settle_accounts(a, b)
        publish_ten(b[0], 'pay')
        publish_ten(a[0], 'news')
        settle_accounts(a, b)
        expect_ten(b[0])
        for each in expect_ten(a[0]):
            a[0].publish(each.reply, each.body)
        settle_accounts(a, b)
        expect_ten(b[0])


@on_both
def test_opposite_imports_of_hub_and_leaf_node_pass_no_request_around(binary):
    hub = Site('hub', [binary], imports())
    opposite = {'B': {'exports': [{'service': 'pay'}]},
                'A': {'imports': [{'service': {'account': 'B', 'subject': 'pay'}}]}}
    a, b = joined(Site('edge', [binary], opposite, remotes=hub.dialled_by(1, 'AB')), hub)
    a[1].subscribe('pay')
    settle_accounts(a, b)
    publish_ten(b[0], 'pay')
    settle_accounts(a, b, a)
    expect_ten(a[1])


def test_a_single_server_imports_a_service_from_one_hub_for_another():
    one, other = Site('one', [WIREBIRD]), Site('other', [WIREBIRD])
    edge = Site('edge', [WIREBIRD], imports(),
                remotes=[one.dialled_by(1, 'A')[0] + other.dialled_by(1, 'B')[0]])
    a, b = one.clients('A') + edge.clients('A'), other.clients('B') + edge.clients('B')
    a[0].subscribe('pay')
    b[0].subscribe('inbox')
    settle_accounts(a, b)
    b[0].publish('pay', '', 'inbox')
    a[0].publish(a[0].take().reply, 'paid')
    expect(b[0].take().body, 'paid')


@on_both
def test_a_leaf_node_gets_what_the_members_of_its_hub_may_not_read(binary):
    """With so many clients, some member shares its worker with the leaf connection."""
    hub = Site('hub', [binary], permissions={'limitedA': {'subscribe': {'deny': 'job.secret'}}})
    far, = Site('edge', [binary], remotes=hub.dialled_by(1, 'A')).clients('A')
    near = [hub.servers[0].client('limitedA') for _ in range(8)]
    for number, each in enumerate(near):
        each.subscribe(f'job.* group{number}')
        far.subscribe(f'job.* group{number}')
    settle_accounts([far, *near])
    for each in near:
        each.publish('job.secret')
    settle_accounts([far, *near])
    expect(len(drain(far)), 64)


@on_both
def test_a_message_that_is_mapped_at_the_end_of_a_chain_does_not_return(binary):
    middle = Site('middle', [binary], remotes=Site('top', [binary]).dialled_by(1, 'A'))
    end = Site('end', [newest()], {'A': {'mappings': {'old': 'new'}}},
               remotes=middle.dialled_by(1, 'A'))
    clients = middle.clients('A') + end.clients('A')
    clients[0].subscribe('new workers')
    clients[1].subscribe('new')
    settle_accounts(clients)
    publish_ten(clients[0], 'old')
    settle_accounts(clients, clients)
    expect_ten(clients[1])
    expect(drain(clients[0]), [])


@on_both
def test_a_trace_continues_at_a_leaf_node_after_a_service_import(binary):
    hub = Site('hub', [binary], imports(allow_trace=True))
    a, b = joined(Site('edge', [binary], remotes=hub.dialled_by(1, 'AB')), hub)
    a[0].subscribe('pay')
    cases = [(b[1], ['edge0', 'hub0'])]
    if binary == WIREBIRD:  # nats-server loses an event of a request that returns to its leaf node
        cases.append((b[0], ['edge0', 'edge0', 'hub0']))
    for client, path in cases:
        destination = client.new_inbox()
        client.subscribe(destination)
        settle_accounts(a, b)
        client.publish('pay', headers={'Nats-Trace-Dest': destination})
        expect(sorted(client.event(destination)['server']['name'] for _ in path), path)


def test_a_trace_ends_at_the_stream_import_of_a_leaf_node():
    """Otherwise the exporter could make the leaf node publish events in the importer's account."""
    hub = Site('hub', [WIREBIRD], imports())
    a, b = joined(Site('edge', [WIREBIRD], remotes=hub.dialled_by(1, 'AB')), hub)
    b[0].subscribe('news').subscribe('trace')
    a[1].subscribe('trace')
    settle_accounts(a, b)
    for only in 'true', 'false':
        a[1].publish('news', only, headers={'Nats-Trace-Dest': 'trace', 'Nats-Trace-Only': only})
        expect([each['type'] for each in a[1].event('trace')['events']], ['in', 'se'])
    settle_accounts(a, b)
    expect([each.body for each in drain(b[0])], ['false'])


def test_the_first_request_across_a_gateway_has_a_latency_result():
    rules = imports(latency={'sampling': 100, 'subject': 'latency'})
    for asks, answers in (WIREBIRD, WIREBIRD), (newest(), WIREBIRD), (WIREBIRD, newest()):
        west = Site('west', [asks], rules, gateways=[])
        east = Site('east', [answers], rules, gateways=[west])
        a, b = joined(west, east)
        a[0].subscribe('latency')
        a[1].subscribe('pay')
        b[0].subscribe('inbox')
        settle_accounts(a, b, west.clients('SYS') + east.clients('SYS'))
        b[0].publish('pay', '', 'inbox')
        a[1].publish(a[1].take().reply, 'paid')
        result = a[0].event('latency')
        expect((result['status'], result['responder']['server']), (200, 'east0'))


if __name__ == '__main__':
    main(globals())
