"""Shared subscriptions with one name and overlapping filters keep order and back-pressure."""

import signal
import threading

from tests.harness import WIREBIRD, Server, expect, free_port, main, newest, settle, wait_for
from tests.harness.mqtt import publish_packet
from tests.mqtt.brokers import Broker, accounts, cluster, hub_and_leaf
from tests.mqtt.lines import Sites

OPTIONS = 'js_api_timeout: "60s", stream_replicas: 1'
FILTERS = '$share/g/t/+', '$share/g/+/a'
TOPICS = ['t/a', 't/b', 't/a', 'u/a'] * 50  # for both groups, or for only one of them
WANTED = [[number for number, topic in enumerate(TOPICS) if topic != other]
          for other in ('u/a', 't/b')]


def publish_all(client, prefix=''):
    client.send(''.join(f'PUB {prefix}{topic.replace("/", ".")} 3\r\n{number:03}\r\n'
                        for number, topic in enumerate(TOPICS)))


def numbers_of(member):
    return [int(each.body) for each in member.flush().messages]


def expect_order(groups):
    """Each group has each of its messages once, and each member has its part in order."""
    for group, wanted in zip(groups, WANTED):
        wait_for('all messages', lambda: sum(len(numbers_of(one)) for one in group) >= len(wanted))
        parts = [numbers_of(each) for each in group]
        expect(sorted(sum(parts, [])), wanted)
        expect(parts, [sorted(each) for each in parts])
        assert all(parts), 'a member gets nothing'
    for each in sum(groups, []):
        each.messages.clear()


def keep_order(first, second):
    groups = [[node.device().subscribe(name), node.device5().subscribe(name)]
              for node, name in zip((first, second), FILTERS)]
    clients = [first.client(), second.client()]
    settle(clients, clients)
    publish_all(clients[0])
    expect_order(groups)
    for qos in 0, 1:
        (source := second.device()).send(b''.join(
            publish_packet(topic, str(number), qos, id=number + 1)
            for number, topic in enumerate(TOPICS)))
        expect_order(groups)
        source.close()
    service = second.client().subscribe('t.a g')
    settle(clients, clients)
    publish_all(clients[1])
    expect_order([[*each, service] for each in groups])
    return groups, service


def test_on_one_node():
    keep_order(server := Broker(mqtt=OPTIONS, workers=3), server)


def test_a_burst_slows_its_publisher():
    """The burst exceeds `max_pending` and the buffers of the sockets."""
    server = Broker(more='max_pending: 8MB, write_deadline: "5m"', mqtt=OPTIONS)
    readers, source = [server.device().subscribe(each) for each in FILTERS], server.device()
    burst = b''.join(publish_packet('t/a', str(number).ljust(60_000)) for number in range(400))
    threading.Thread(target=source.send, args=[burst], daemon=True).start()
    wait_for('a pause', lambda: any(server.samples('broker_publishers_throttled_total')))
    for number in range(400):
        expect([int(each.take().body) for each in readers], [number, number])


def test_in_a_cluster():
    groups, service = keep_order(*(nodes := cluster(2 * [WIREBIRD], OPTIONS)))
    publish_all(nodes[0].client())
    expect_order([[*each, service] for each in groups])


def test_across_a_leaf_connection():
    sites = Sites()
    keep_order(sites.hub, sites.edge())


def test_a_planned_stop_moves_the_messages_to_the_member_that_stays():
    hub, edge = hub_and_leaf('lame_duck_grace_period: "5s", lame_duck_duration: "30s"')
    leaving = edge.device_soon().subscribe(FILTERS[0])
    staying, other = [hub.device().subscribe(each) for each in FILTERS]
    settle([client := edge.client()], [hub.client()])
    client.close()
    edge.signal(signal.SIGUSR2)

    def has_moved():
        leaving.publish('t/a').flush()
        other.take()
        return staying.flush().messages
    wait_for('a message for the member that stays', has_moved)
    leaving.close()
    edge.wait_for_end()


def test_behind_an_import_and_after_a_reload():
    server = Broker(mqtt=OPTIONS, workers=3, more=accounts(
        'permissions: {subscribe: {allow: "*.* g", deny: "x.y"}}',
        'imports: [{stream: {account: B, subject: "*.*"}}]', 'exports: [{stream: "*.*"}]'))
    groups = [[server.device(user='u').subscribe(each)] for each in FILTERS]
    publish_all(source := server.client('b'))
    expect_order(groups)
    assert server.reload_with('x.y', 't.y')
    service = server.client('a').subscribe('t.a g')
    publish_all(source)
    expect_order([[*each, service] for each in groups])


def test_a_nats_member_gets_what_all_groups_are_denied():
    server = Broker(mqtt=OPTIONS, workers=3, more=accounts('permissions: {subscribe: {deny: t.a}}'))
    members = [server.device(user='u').subscribe(each) for each in FILTERS]
    service = server.client('a').subscribe('t.a g').flush()
    publish_all(server.client('a'))
    wait_for('all denied messages', lambda: len(numbers_of(service)) == TOPICS.count('t/a'))
    expect([{each.take().topic for _ in range(50)} for each in members], [{'t/b'}, {'u/a'}])


def test_a_topic_that_one_member_is_denied_keeps_its_order():
    server = Broker(mqtt=OPTIONS, workers=3, more=accounts('permissions: {subscribe: {deny: t.a}}'))
    groups = [[server.device(user='a').subscribe(each)] for each in FILTERS]
    denied = server.device(user='u').subscribe('$share/g/+/+')
    service = server.client('a').subscribe('t.a g')
    for _ in range(3):  # a publisher on each worker
        publish_all(server.client('a'))
        expect_order([[*each, service] for each in groups])
    assert all(each.topic != 't/a' for each in denied.flush().messages)


def test_a_topic_with_a_dollar_keeps_its_order():
    server = Broker(mqtt=OPTIONS, workers=3)
    hidden = [server.device().subscribe(f'$share/g/+/{each}') for each in ('+/a', 't/+')]
    service = server.client().subscribe('$x.t.a g')
    publish_all(server.client(), '$x.')
    wait_for('all hidden messages', lambda: len(numbers_of(service)) == TOPICS.count('t/a'))
    expect(numbers_of(service), list(range(0, len(TOPICS), 2)))
    service.messages.clear()
    groups = [[server.device().subscribe(each.replace('/g/', '/g/$x/'))] for each in FILTERS]
    for _ in range(3):
        publish_all(server.client(), '$x.')
        expect_order([[*each, service] for each in groups])
    expect([numbers_of(each) for each in hidden], [[], []])


def test_the_queue_permissions_of_a_leaf_node_apply_by_name():
    sites = Sites(more='''authorization { timeout: 60, users: [{user: a, password: a},
        {user: u, password: u, permissions: {subscribe: {deny: "t.a h"}}}] }''')
    edge = sites.edge(login='u:u@')
    near = sites.hub.device(user='a').subscribe('$share/h/t/+')
    far = edge.device().subscribe('$share/h/+/a')
    settle([client := sites.hub.client('a')], [edge.client()])
    client.publish('t.a', 'denied')
    client.publish('u.a', 'open')
    expect([near.take().body, far.take().body], ['denied', 'open'])


def test_a_nats_server_learns_of_no_subgroup():
    sites = Sites(newest())
    sites.binary = WIREBIRD
    edge = sites.edge()
    groups = [[edge.device().subscribe(each)] for each in FILTERS]
    settle([client := sites.hub.client()], [edge.client()])
    publish_all(client)
    expect_order(groups)


def test_across_a_gateway():
    """Each cluster has a leaf node with its own JetStream for the MQTT clients."""
    ports, edges = {name: free_port() for name in 'ab'}, []
    remotes = ', '.join(f'{{name: {name}, url: "nats://127.0.0.1:{port}"}}'
                        for name, port in ports.items())
    for name, port in ports.items():
        address = f'127.0.0.1:{free_port()}'
        Server(workers=1, config=f'''accounts {{ SYS {{}} }}, system_account: SYS
            leafnodes {{ listen: "{address}" }}
            gateway {{ name: {name}, listen: "127.0.0.1:{port}", gateways: [{remotes}] }}''')
        edges.append(Broker(more=f'leafnodes {{ remotes: [{{url: "nats://{address}"}}] }}',
                            mqtt=OPTIONS, jetstream=f'domain: {name}', name='edge_' + name))
    clients = [each.client() for each in edges]
    settle(clients, clients)
    groups = [[node.device().subscribe(name)] for node, name in zip(edges, FILTERS)]
    settle(clients, clients)
    publish_all(clients[0])
    expect_order(groups)


def test_a_group_without_a_subgroup_gets_one_envelope():
    """The NATS client asks for the envelopes of a group, but joins no subgroup."""
    server = Broker(mqtt=OPTIONS)
    groups = [[server.device().subscribe(each)] for each in FILTERS]
    outsider = server.client().subscribe('$MQTT.JSA.groups.*.* 12345678g')
    outsider.subscribe('$MQTT.JSA.12345678.GL.> members').flush()
    publish_all(server.client())
    expect_order(groups)
    wait_for('the envelopes', lambda: len(numbers_of(outsider)) >= len(TOPICS))
    expect(sorted(numbers_of(outsider)), list(range(len(TOPICS))))
    outsider.send('SUB t.a $MQTT.group:g>12345678 9\r\n')
    server.wait_for_line('Subscription Violation')


if __name__ == '__main__':
    main(globals())
