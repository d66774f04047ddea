#!/usr/bin/env python3
"""Superclusters of Wirebird, nats-server 2.9.10 and the newest nats-server."""

import json
import signal

from tests import harness as server
from tests.harness import Client, drain, expect, newest, settle
from tests.harness.nodes import BINARY, OLDEST, Node, main
from tests.links.supercluster import ACCOUNTS, Site, connected, document_of

QUICK_PINGS = 'ping_interval: "200ms", ping_max: 1000\n'


def peers():
    return (BINARY, OLDEST, newest())


def pair(binary, **how):
    ours = Site(BINARY, 'east', **how)
    return ours, Site(binary, 'west', {'east': ours.dialled_port})


def check_messages(publisher, subscriber):
    subscriber.subscribe('m.*', 'm')
    settle([publisher], [subscriber])
    sent = [(str(i) * (1 if i % 50 else 30_000), f'r.{i}' if i % 3 == 0 else '',
             f'N: {i}\r\n' if i % 7 == 0 else '') for i in range(200)]
    for body, reply, headers in sent:
        publisher.publish('m.x', body, reply, headers)
    settle([publisher], [subscriber])
    got = [(each.body, each.reply, each.headers[10:-2]) for each in drain(subscriber)]
    assert got == sent, next((one for one in zip(got, sent) if one[0] != one[1]), len(got))
    subscriber.send('UNSUB m\r\n')


def check_unwanted(publisher, subscriber):
    subscriber.send('SUB gone 1\r\nSUB gone q 2\r\n')
    settle([publisher], [subscriber])
    subscriber.send('UNSUB 1\r\nUNSUB 2\r\n')
    settle([publisher], [subscriber])
    for subject in ('gone', 'never'):
        assert publisher.request(subject).headers.startswith('NATS/1.0 503')


def check_trace(publisher, subscriber):
    publisher.subscribe('trace', 't')
    subscriber.subscribe('traced', 'd')
    settle([publisher, subscriber], [publisher, subscriber])
    publisher.publish('traced', headers='Nats-Trace-Dest: trace\r\n')
    subscriber.take()
    steps = sorted([(step['type'], step['kind']) for step in publisher.event('trace')['events']]
                   for _ in range(2))
    expect(steps, [[('in', 0), ('eg', 2)], [('in', 2), ('eg', 0)]])
    publisher.send('UNSUB t\r\n')
    subscriber.send('UNSUB d\r\n')
    settle([publisher, subscriber], [publisher, subscriber])


def check_imports(importer_site, exporter_site):
    importer, exporter = Client(importer_site, 'b'), Client(exporter_site, 'a')
    exporter.subscribe('help.me', 'h')
    importer.subscribe('from.news.>', 'n')
    helper = Client(importer_site, 'a')
    settle([helper, exporter], [helper, exporter])
    importer.subscribe('inbox', 'i')
    importer.publish('help.me', 'please', 'inbox')
    request = exporter.take()
    assert request.reply.startswith('_R_.') and '"acc":"B"' in request.headers, request
    exporter.publish(request.reply, 'here')
    expect(importer.take().body, 'here')
    exporter.publish('news.today', 'rain')
    expect(importer.take()[::4], ('from.news.today', 'rain'))
    importer.close()
    exporter.send('UNSUB h\r\n')
    settle([helper, exporter], [helper, exporter])


def check_system_requests(site, names):
    operator = Client(site, 'sys')
    operator.subscribe('answers', 'a')

    def are_all_there():
        operator.publish('$SYS.REQ.SERVER.PING.GATEWAYZ', '{"accounts":true}', 'answers')
        operator.flush()
        found = [json.loads(each.body) for each in operator.messages if each.body]
        return names == {each['data']['name'] for each in found
                         if each['data']['outbound_gateways']}

    server.wait_for('an answer from each cluster', are_all_there)


def test_messages_accounts_and_system_requests_cross_in_both_directions():
    for binary in peers():
        sites = pair(binary)
        sessions = connected(*sites)
        bystander = Client(sites[0], 'edge')
        bystander.subscribe('>')
        for step in (1, -1):
            check_messages(*sessions[::step])
            check_unwanted(*sessions[::step])
            if binary != OLDEST:
                check_trace(*sessions[::step])
            check_imports(*sites[::step])
            check_system_requests(sites[::step][0], {'east', 'west'})
        bystander.flush()
        expect(bystander.messages, [])
        for each in sites:
            expect(each.outbound().popitem()[1]['configured'], each is sites[1])


def test_a_response_arrives_before_the_interest_in_it():
    """The cables hold back all interest, so only the prefix _GR_ can lead a response home. Each
    cluster has two servers, so requests and responses also take routes."""
    for binary in peers():
        east = Site(BINARY, 'east', beside=True, delay=0)
        west = Site(binary, 'west', {'east': east.dialled_port}, beside=True, delay=0)
        sites = [east, Site(binary, 'east', beside=east, delay=0),
                 west, Site(BINARY, 'west', beside=west, delay=0)]
        sessions = connected(*sites)
        for number, each in enumerate(sessions):
            each.subscribe(f'ask.{number}', 'ask')
        settle(sessions, sessions)
        for each in sites:
            each.cable.answers_pass.clear()
        for asker in range(4):
            for asked in ((2, 3) if asker < 2 else (0, 1)):
                server.wait_for(f'a response from {asked} to {asker}',
                                responds(sessions[asker], sessions[asked], f'ask.{asked}'))


def responds(requester, responder, subject):
    """A server remembers the prefix for 2 s only, so on a machine that pauses it takes several
    requests."""
    def attempt():
        if any(each.body == subject for each in requester.messages):
            return True
        requester.requests += 1
        inbox = f'in.{subject}.{requester.infos[0]["server_id"]}.{requester.requests}'
        requester.send(f'SUB {inbox} r{requester.requests}\r\n')
        requester.publish(subject, '', inbox)
        expect(responder.take(lambda one: one.subject == subject).reply, inbox)
        responder.publish(inbox, subject)
        requester.flush()
        return False
    return attempt


def test_gossip_completes_the_supercluster_and_queue_groups_stay_near():
    for binary in peers():
        far = Site(binary, 'far', delay=0.1)
        near = Site(binary, 'near', {'far': far.gateway_port})
        near.wait_for_outbound('far')  # nats-server gossips only what it knows at a handshake
        ours = Site(BINARY, 'ours', {'near': near.gateway_port}, more=ACCOUNTS + QUICK_PINGS)
        ours.wait_for_outbound('near', 'far')
        far.wait_for_outbound('near', 'ours')
        sessions = connected(ours, near, far)
        for each in sessions:
            each.subscribe('work q', 'w')
        settle(sessions, sessions)

        def shares(sessions=sessions):
            for _ in range(20):
                sessions[0].publish('work')
            settle(sessions[:1], sessions)
            counts = [len(drain(each)) for each in sessions]
            expect(sum(counts), 20)
            return counts

        expect(shares(), [20, 0, 0])
        sessions[0].send('UNSUB w\r\n')
        server.wait_for('the round trips', lambda: shares() == [0, 20, 0])
        sessions[1].send('UNSUB w\r\n')
        settle(sessions[:1], sessions[1:2])
        expect(shares(), [0, 0, 20])


def test_another_server_of_the_cluster_takes_over():
    for binary in peers():
        first = Site(binary, 'west', beside=True)
        ours = Site(BINARY, 'east', {'west': first.gateway_port})
        ours.wait_for_outbound('west')
        second = Site(binary, 'west', beside=first)
        here, there = connected(ours, second)
        there.subscribe('work q', 'w')
        settle([here], [there])
        first.kill()
        server.wait_for('the other server', lambda: [
            each['connection']['port'] for each in ours.outbound().values()
        ] == [second.gateway_port])
        server.wait_for('the queue group', lambda: here.publish('work') or settle(
            [here], [there]) or drain(there))


def test_killing_control_loses_nothing():
    ours, theirs = pair(newest())
    sessions = connected(ours, theirs)
    for number, each in enumerate(sessions):
        each.subscribe(f'to.{number}', 't')
    settle(sessions, sessions)

    def links():
        shown = document_of(ours, '/gatewayz')
        return shown and (
            [each['connection']['cid'] for each in shown['outbound_gateways'].values()],
            [each['connection']['cid'] for each in shown['inbound_gateways'].get('west', [])])

    before = links()
    ours.kill_child('wirebird-control')
    for i in range(100):
        for number, each in enumerate(sessions):
            each.publish(f'to.{1 - number}', str(i))
    settle(sessions, sessions)
    for each in sessions:
        expect([one.body for one in drain(each)], [str(i) for i in range(100)])
    server.wait_for('the same links', lambda: links() == before)
    # The new control knows the cluster that the old one had learnt, and tells others of it.
    Site(BINARY, 'north', {'east': ours.gateway_port}).wait_for_outbound('east', 'west')


def test_a_reload_adds_and_removes_clusters():
    west, north = Site(BINARY, 'west'), Site(OLDEST, 'north')
    ours = Site(BINARY, 'east', {'west': west.gateway_port}, in_gateway='reject_unknown: true')
    connected(ours, west)
    ours.file.write_text(ours.file.read_text().replace('name: west', 'name: north').replace(
        f':{west.gateway_port}', f':{north.gateway_port}'))
    ours.child.send_signal(signal.SIGHUP)
    connected(ours, north)
    ours.wait_for_line('Connection to gateway "west" rejected')
    expect(list(ours.outbound()), ['north'])
    expect(list(ours.get('/gatewayz').json['inbound_gateways']), ['north'])


def test_connection_limits_count_all_clusters():
    ours, theirs = pair(newest())
    check_system_requests(ours, {'east', 'west'})
    held = [Client(theirs, 'few') for _ in range(2)]

    def is_refused():
        extra = Client(ours, 'few')
        extra.close()
        held[:] = [Client(theirs, 'few') if each.flush().is_closed else each
                   for each in held]
        return extra.errors == ['maximum account active connections exceeded']

    server.wait_for('the limit', is_refused)


def keys_of(document):
    if isinstance(document, list):
        return keys_of(document[0])
    if not isinstance(document, dict):
        return None
    return {key: keys_of(value) for key, value in document.items()}


def test_endpoints_have_the_fields_of_nats_server():
    hub = Site(newest(), 'hub')
    sites = [Site(BINARY, 'ours', {'hub': hub.gateway_port})]
    hub.wait_for_outbound('ours')  # nats-server gossips only what it knows at a handshake
    sites.append(Site(newest(), 'theirs', {'hub': hub.gateway_port}))
    sessions = connected(hub, *sites)
    sessions[0].send('SUB a 1\r\nSUB b q 2\r\n')
    settle(sessions, sessions)

    def has_round_trips():
        shown = sites[0].get('/gatewayz').json
        return all('rtt' in each['connection'] for each in
                   (shown['outbound_gateways']['hub'], *shown['inbound_gateways']['hub']))

    server.wait_for('the first round trips', has_round_trips)
    pages = [each.get('/gatewayz?gw_name=hub&acc_name=A&subs=1').json for each in sites]
    ours, theirs = (keys_of(each) for each in pages)
    expect(set(ours), set(theirs))
    for direction in ('outbound_gateways', 'inbound_gateways'):
        expect(list(ours[direction]), ['hub'])
        for part in ('connection', 'accounts'):
            missing = set(theirs[direction]['hub'][part]) - set(ours[direction]['hub'][part])
            expect(missing, set())
    account, = pages[0]['outbound_gateways']['hub']['accounts']
    assert {'a', 'b'} <= set(account['subscriptions_list']) and account['num_queue_subs'] == 1
    ours, theirs = (each.get('/varz').json['gateway'] for each in sites)
    expect(set(theirs) - set(ours), set())
    expect(ours['gateways'], [{'name': 'hub', 'urls': [f'127.0.0.1:{hub.gateway_port}']}])
    assert b'wirebird_gateway_up{gateway="hub"} 1' in sites[0].get('/metrics').body.encode()
    assert 'warnings' not in sites[0].get('/healthz').json


def with_leaf(hub_binary, leaf_binary, name, knows=None, rules=''):
    port = server.free_port()
    accounts = ACCOUNTS.replace('{user: a, password: a}',
                                f'{{user: a, password: a}}, {{user: l, password: l, {rules}}}')
    hub = Site(hub_binary, name, knows, delay=0,
               more=accounts + f'leafnodes {{ listen: "127.0.0.1:{port}" }}\n')
    remote = f'leafnodes {{ remotes: [{{ url: "nats://l:l@127.0.0.1:{port}" }}] }}'
    return hub, Node(leaf_binary, name + '-leaf', remote, cluster=None)


def test_leaf_nodes_behind_gateways():
    """A queue group gets each message once, and keeps its interest when one of its members leaves
    or a link returns. The permissions of a leaf node apply to the subject behind _GR_."""
    rules = 'permissions { publish: ["work", "mark.*", "in.>"] }'
    for other in (BINARY, newest()):
        east, east_leaf = with_leaf(BINARY, other, 'east')
        west, west_leaf = with_leaf(BINARY, other, 'west', {'east': east.dialled_port}, rules)
        north, north_leaf = with_leaf(other, BINARY, 'north', {'east': east.dialled_port})
        sessions = [Client(each, 'a') for each in
                    (east, east_leaf, west, west_leaf, north, north_leaf)]
        for each in sessions:
            each.subscribe('work q', 'w')
        for leaving in (None, 0, 2, 1, 4, 'cut', 5):
            if leaving == 'cut':
                west.cable.cut()
            elif leaving is not None:
                sessions[leaving].send('UNSUB w\r\n')

            def count(sessions=sessions):
                settle(sessions, sessions)
                for number, each in enumerate(sessions):
                    each.publish('work', str(number))
                settle(sessions, sessions)
                bodies = sorted(one.body for each in sessions for one in drain(each))
                expect(bodies, sorted(set(bodies)))
                return len(bodies)

            server.wait_for('one delivery of each message', lambda: count() == len(sessions))
        for number in (3, 5):
            sessions[number].subscribe(f'ask.{number}', 'ask')
        settle(sessions, sessions)
        east.cable.answers_pass.clear()
        for number in (3, 5):
            server.wait_for('a response',
                            responds(sessions[1], sessions[number], f'ask.{number}'))


if __name__ == '__main__':
    main(globals())
