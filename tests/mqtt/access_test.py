"""What has to keep working while rules hold copies back. markers_test.py searches for leaks."""

from tests.harness import WIREBIRD, expect, free_port, main, newest, settle
from tests.mqtt.brokers import (Broker, accounts, consumers, wait_until_acknowledged,
                                wait_until_offline)
from tests.mqtt.imports_test import OPTIONS, imports, move_leader, start_cluster

FEED = imports('stream', 't.>')  # from A to B


class Hub(Broker):
    """Stores for its sites, of which each has a leaf connection for A and one for B."""

    def __init__(self, binary=WIREBIRD, more=imports('stream', 'unused')):
        self.leaf_port = free_port()
        super().__init__(binary, f'{more}leafnodes {{ listen: "127.0.0.1:{self.leaf_port}" }}',
                         OPTIONS, 'domain: hub', name='hub')

    def site(self, rules='', more=FEED, name='site', login='b'):
        """`rules` and `login` are for the connection of B."""
        at = f'127.0.0.1:{self.leaf_port}'
        site = Broker(
            more=f'{more}leafnodes {{ remotes: [{{url: "nats://a:a@{at}", account: A}}\n'
                 f'{{url: "nats://{login}:{login}@{at}", account: B, {rules}}}] }}',
            mqtt=OPTIONS + ', js_domain: hub, max_ack_pending: 2', jetstream=None, name=name)
        for user in 'ab':
            settle(clients := [site.client(user), self.client(user)], clients)
        return site


def test_a_hub_stores_all_but_the_imported_topics_that_are_denied():
    hub = Hub()
    site = hub.site('deny_exports: t.home')
    near, far = (each.device(user='b').subscribe('t/+', qos=1) for each in (site, hub))
    for user, topic, qos in ('a', 't/open', 1), ('a', 't/home', 0), ('b', 't/home', 1):
        site.device(user=user).publish(topic, user, 1)
        expect(near.take()[:3], (topic, user, qos))
    expect([far.take()[:2] for _ in 'ab'], [('t/open', 'a'), ('t/home', 'b')])


def test_a_hub_stores_a_topic_outside_the_allow_list_for_its_site_alone():
    allowed = '[t.open, "mark.>", "$MQTT.>", "$JS.>"]'
    user = f'{{user: s, password: s, permissions: {{publish: {allowed}, subscribe: {allowed}}}}}'
    hub = Hub(more=imports('stream', 'x').replace('{user: b,', user + ', {user: b,'))
    site, other = hub.site(login='s'), hub.site(more=imports('stream', 'x'), name='other')
    site.device('absent', 'b', clean=False).subscribe('t/+', qos=1).disconnect()
    wait_until_offline(client := hub.client('b'), 'absent')
    member, *strangers = (each.device(user='b').subscribe('$share/g/t/home', qos=1)
                          for each in (site, hub, other))
    readers = [each.device(user='b').subscribe('t/+', qos=1) for each in (hub, other)]
    strangers += [each.client('b').subscribe('>') for each in (hub, other)]
    publisher, bodies = site.device(user='a'), ['secret', 'secret' * 10_000, 'open']
    for topic, body in zip(('t/home', 't/home', 't/open'), bodies):
        publisher.publish(topic, body, 1)
    expect([member.take()[1:3] for _ in '12'], [(each, 1) for each in bodies[:2]])
    returned = site.device('absent', 'b', clean=False)
    expect([returned.take().body for _ in bodies], bodies)
    expect([each.take().body for each in readers], ['open', 'open'])
    wait_until_acknowledged(client)
    assert not any('secret' in one.body for each in strangers for one in each.flush().messages)


def test_a_job_goes_to_the_site_that_may_have_it():
    hub = Hub(more=FEED)
    members = [hub.site(f'deny_imports: t.{name}', imports('stream', 'x'), name).device(user='b')
               .subscribe('$share/g/t/+', qos=1) for name in 'ba']
    publisher = hub.device(user='a')
    for name, member in 5 * list(zip('ab', members)):
        publisher.publish('t/' + name, name, 1)
        expect(member.take()[1:5], (name, 1, False, False))


def test_a_job_that_no_connected_member_may_have_reaches_nobody():
    """An absent member misses it, as it would miss the live message."""
    hub = Hub(more=FEED)
    hub.device('absent', 'b', clean=False).subscribe('$share/g/t/+', qos=1).disconnect()
    site = hub.site('deny_imports: t.secret', imports('stream', 'x'))
    member = site.device(user='b').subscribe('$share/g/t/+', qos=1)
    reader = site.client('b').subscribe('>')
    hub.device(user='a').publish('t/secret', 'secret', 1).publish('t/open', 'open', 1)
    expect(member.take().body, 'open')
    wait_until_acknowledged(hub.client('b'))
    assert not any('secret' in one.body for each in (member, reader)
                   for one in each.flush().messages)


def test_the_route_rules_of_one_node_hold_for_a_renaming_import():
    near, far = start_cluster(2, imports('stream', 't.>', 'o.>', more='prefix: p'), 2,
                              'import: {deny: "t.>"}')
    # JetStream spreads the consumers, so some deliver from the far node's own replica.
    filters = 3 * ['p/+/+'] + ['$share/g/p/+/+', '$share/h/p/+/+']
    devices = [far.device(user='b').subscribe(each, qos=1) for each in filters]
    permitted = near.device(user='b').subscribe('p/t/secret', qos=1)
    reader, publisher = far.client('b').subscribe('>'), near.device(user='a')
    for leader, qos in (near, 1), (far, 0):
        move_leader(leader.client('b'))
        publisher.publish('t/secret', 'private', 1).publish('o/open', 'open', 1)
        expect(permitted.take()[1:3], ('private', qos))
        expect({each.take().body for each in devices}, {'open'})
    expect([one for each in (*devices, reader) for one in each.flush().messages
            if 'private' in one.body], [])


def test_a_wildcard_gets_the_live_message_whose_copy_its_node_refuses():
    """The import rules of routes refuse only the subscriptions that they cover."""
    near, far = start_cluster(2, FEED, 2, 'import: {deny: t.live}')
    devices = [far.device(user='b').subscribe(each, qos=1) for each in ('t/+', '$share/g/t/+')]
    settle([far.client('a')], [near.client('a')])
    for leader in near, far:
        move_leader(leader.client('b'))
        for source in near, far:
            publisher = source.device(user='a')
            for topic, qos in ('t/live', 0), ('t/stored', 1):
                publisher.publish(topic, body := f'{leader.port} {source.port}', 1)
                expect([each.take()[:3] for each in devices], 2 * [(topic, body, qos)])
    expect([each.flush().messages for each in devices], [[], []])


def test_an_import_under_two_names_of_which_one_is_not_stored():
    server = Broker(mqtt=OPTIONS, more=accounts(a='exports: [{stream: "*"}]', b='''
        imports: [{stream: {account: A, subject: t}, prefix: p}
                  {stream: {account: A, subject: "*"}, prefix: q}]
        mappings: {"$MQTT.msgs.q.t": x}'''))
    devices = [server.device(user='b').subscribe(each + '/t', qos=1) for each in 'pq']
    for body in 'first', 'second':
        server.device(user='a').publish('t', body, 1)
        expect([each.take()[:3] for each in devices], [('p/t', body, 1), ('q/t', body, 0)])
    expect([each.flush().messages for each in devices], [[], []])


def check_refused_deliveries(hub, source, site):
    """The refused messages would fill the window of a consumer."""
    readers = [site.device(user='b').subscribe(each, qos=1) for each in ('t/+', '$share/g/t/+')]
    settle([source.client('b')], [site.client('b')])
    publisher = source.device(user='a')
    for size in 1, 100_000:
        publisher.publish('t/secret', 'x' * size, 1)
    publisher.publish('t/open', 'open', 1)
    expect([each.take()[:3] for each in readers], 2 * [('t/open', 'open', 1)])
    wait_until_acknowledged(hub.client('b'))
    expect([each.flush().messages for each in readers], [[], []])


def test_deliveries_that_a_hub_refuses_stall_no_session():
    hub = Hub(more=FEED)
    check_refused_deliveries(hub, hub, hub.site('deny_imports: t.secret', imports('stream', 'x')))


def test_a_site_refuses_the_deliveries_that_nats_server_lets_through():
    hub = Hub(newest())
    site = hub.site('deny_imports: t.secret', imports('stream', 'x'))
    check_refused_deliveries(hub, hub.site(name='source'), site)


def test_jobs_pass_a_link_that_permits_their_deliveries():
    hub = Hub()
    stuck = hub.device5(login='b', receive=1).subscribe('$share/g/t/+', qos=1)
    site = hub.site('deny_imports: ["t.>", "$MQTT.msgs.>"]')
    healthy = site.device(user='b').subscribe('$share/g/t/+', qos=1)
    stuck.acknowledges, publisher = False, hub.device(user='b')
    for body in '12345':
        publisher.publish('t/a', body, 1)
    expect({each.take().body for each in [stuck] + 4 * [healthy]}, set('12345'))


def test_a_forwarder_gets_the_stored_copies_that_nats_server_makes():
    user = '{user: f, password: f, permissions: {subscribe: "$MQTT.msgs.>"}}, {user: b,'
    server = Broker(mqtt=OPTIONS,
                    more=imports('stream', 't.>', '$MQTT.msgs.t.named').replace('{user: b,', user))
    publishers = {each: server.device(user=each) for each in 'ab'}
    forwarder = server.client('f').subscribe('$MQTT.msgs.t.>')
    for user, name in ('a', 'imported'), ('a', 'named'), ('b', 'own'):
        publishers[user].publish('t/' + name, name, 1)
    expect({each.body for each in forwarder.flush().messages}, {'named', 'own'})


def test_the_search_for_a_resumed_session_shows_no_denied_message():
    user = '{user: s, password: s, permissions: {subscribe: {deny: "t.>"}}}, {user: b,'
    server = Broker(mqtt=OPTIONS, more=FEED.replace('{user: b,', user))
    server.device('d', 'b', clean=False).subscribe('t/a', qos=1).disconnect()
    client, publisher = server.client('b'), server.device(user='a')
    # This client takes deliveries that the session does not know of, so it has to search for them.
    client.subscribe(consumers(client)[0]['config']['deliver_subject'], 'taken')
    for _ in range(70):
        publisher.publish('t/a', 'secret', 1)
        client.take('$MQTT.msgs.t.a')
    client.errors_of('UNSUB taken\r\n')
    spies = [server.client(each).subscribe('$MQTT.JSA.>') for each in 'bs']
    device = server.device('d', 'b', clean=False)
    expect({device.take().body for _ in range(70)}, {'secret'})
    expect([any('c2VjcmV0' in one.body for one in each.flush().messages) for each in spies],
           [True, False])


if __name__ == '__main__':
    main(globals())
