"""Local and sticky queue groups (docs/queue-groups.md) on real servers."""

import collections
import json

from tests.harness import (WIREBIRD, Server, cluster, expect, free_port, main, newest, settle,
                           wait_for)
from tests.harness.client import drain, repeat
from tests.links.pairs import jetstream, linked
from tests.mqtt.brokers import Broker

SUBJECTS = [f'jobs.{key}.{step}' for step in ('new', 'paid', 'sent') for key in range(150)]
WARNING = 'Sticky queue groups have no affinity'
USERS = '''authorization { timeout: 60, users: [{user: app, password: app},
    {user: denied, password: denied, permissions: {subscribe: {deny: "jobs.*.*"}}}] }'''


def join(servers, queue, login=None, subject='jobs.>'):
    return [each.client(login).subscribe(f'{subject} {queue}')
            for each in servers for _ in range(2)]


def publish(publishers, subjects):
    for each in publishers:
        each.send(''.join(f'PUB {subject} 0\r\n\r\n' for subject in subjects))


def collect(members, count):
    """Returns the subjects, or topics, that each member has received."""
    wait_for('all messages', lambda: sum(len(each.flush().messages) for each in members) >= count)
    shares = [[one[0].replace('/', '.') for one in drain(each)] for each in members]
    expect(sum(map(len, shares)), count)
    return shares


def spread(publishers, members, subjects=SUBJECTS):
    publish(publishers, subjects)
    return collect(members, len(publishers) * len(subjects))


def second_token(subject):
    return subject.split('.')[1]


def is_sticky(shares, key=second_token):
    assert all(shares), 'a member gets nothing'
    members = collections.Counter(each for share in shares for each in set(map(key, share)))
    return max(members.values()) == 1


def test_only_exact_suffixes_have_a_meaning():
    server = Server(workers=2)
    publishers = [server.client(), server.client()]
    for wanted, names in {
            (True, True): 'q~token2 ~token2 q~local~token2',
            (False, True): 'q~subject q~token4 q~token65538 q~token99999999999999999999999',
            (False, False): 'q q~ q~token q~token0 q~token02 q~token2x q~token-2 q~Subject '
                            'q~subject~ subject q~local'}.items():
        for name in names.split():
            shares = spread(publishers, members := join([server], name))
            expect((name, (is_sticky(shares), is_sticky(shares, str))), (name, wanted))
            for each in members:
                each.errors_of('UNKNOWN\r\n')


def test_the_subscriptions_of_one_connection_share_the_keys():
    client = Server().client()
    for sid in 'abc':
        client.subscribe('jobs.> q~token2', sid)
    publish([client], SUBJECTS)
    messages = client.flush().messages
    assert is_sticky([[one.subject for one in messages if one.sid == sid] for sid in 'abc'])


def test_the_option_is_reloaded_and_a_suffix_overrides_it():
    near, _ = servers = cluster(2 * [WIREBIRD], 'local_queue_groups: [z, a]', workers=2)
    groups = {name: join(servers, name) for name in ('a', 'b', 'b~local', 'a~subject')}
    settle([publisher := near.client()], sum(groups.values(), []))

    def local_groups():
        publish([publisher], SUBJECTS)
        return [name for name, members in groups.items()
                if not any(collect(members, len(SUBJECTS))[2:])]
    expect(local_groups(), ['a', 'b~local'])
    assert near.reload_with('[z, a]', 'true')
    expect(local_groups(), ['a', 'b', 'b~local'])
    assert near.reload_with('true', 'false')
    expect(local_groups(), ['b~local'])
    assert not near.reload_with('false', '"*"')
    assert near.has_logged('or true for all groups')


def test_a_leaf_node_publishes_into_a_sticky_group_and_its_members_change_no_rank():
    hub, leaf = linked('leaf')
    servers = cluster(2 * [WIREBIRD], lambda index: '' if index else hub, workers=2)
    edges = [Server(newest(), config=leaf), Server(config=leaf, workers=1)]
    publishers = [each.client() for each in 2 * servers + edges[:1]]
    settle(publishers, [edges[1].client()])
    members = join(servers, 'q~token2')
    settle(publishers, members + join(edges[1:], 'q~token2'))
    assert is_sticky(spread(publishers, members))
    assert not any(each.has_logged(WARNING) for each in servers)


def test_a_burst_from_another_node_passes_denied_members_in_order():
    near, far = cluster(2 * [WIREBIRD], USERS, workers=4)
    denied, members = join(3 * [far], 'q~token2', 'denied'), join([far], 'q~token2', 'app')
    settle([publisher := near.client('app')], denied + members)
    shares = spread([publisher], members, [f'jobs.{n % 100}.{n:05}' for n in range(20_000)])
    assert is_sticky(shares)
    assert all(sorted(each, key=second_token) == sorted(each) for each in shares)


def test_a_burst_from_another_node_passes_denied_members_of_a_random_group():
    near, far = cluster(2 * [WIREBIRD], USERS, workers=4)
    denied, members = join(12 * [far], 'q', 'denied'), [far.client('app').subscribe('jobs.> q')]
    settle([publisher := near.client('app')], denied + members)
    spread([publisher], members, 20_000 * ['jobs.a.b'])


def test_a_message_finds_its_only_permitted_member_behind_four_refusing_nodes():
    servers = cluster(5 * [WIREBIRD], USERS, workers=2)
    publishers = [each.client('app') for each in servers]
    denied = [each for name in ('q', 'q~local') for each in join(2 * servers[1:], name, 'denied')]
    groups = [join(servers[:1], name, 'app') for name in ('q', 'q~local')]
    settle(publishers, sum(groups, denied))
    publish(publishers[1:2], SUBJECTS)
    for members in groups:
        collect(members, len(SUBJECTS))


def test_groups_are_local_and_sticky_across_separate_directions():
    servers = cluster(3 * [WIREBIRD], workers=8)
    wait_for('the connections', lambda: all(
        each.samples('route_connections') == [2, 2] for each in servers))
    sticky, local = join(servers, 'q~token2'), join(servers, 'q~local', subject='near.*')
    settle(publishers := [each.client() for each in 2 * servers], sticky + local)
    for number, each in enumerate(publishers):
        publish([each], [f'jobs.{n % 150}.{number}.{n:03}' for n in range(600)])
        publish([each], 50 * [f'near.{number % 3}'])
    assert is_sticky(shares := collect(sticky, 6 * 600))
    assert all(sorted(each, key=lambda subject: subject[:-3]) == sorted(each) for each in shares)
    expect([set(each) for each in collect(local, 6 * 50)], [{f'near.{n // 2}'} for n in range(6)])


def test_the_cluster_behind_a_gateway_applies_the_suffix():
    ports = {name: [free_port(), free_port()] for name in 'ab'}
    remotes = ', '.join(f'{{name: {name}, url: "nats://127.0.0.1:{ports[name][0]}"}}'
                        for name in ports)
    near, far = (cluster(2 * [WIREBIRD], lambda index: (
        f'gateway {{ name: {name}, listen: "127.0.0.1:{ports[name][index]}"\n'
        f'gateways: [{remotes}] }}'), name, workers=2) for name in ports)
    publishers = [each.client() for each in near + far]
    settle(publishers, [each.client() for each in near + far])
    sticky, local = join(far, 'q~token2'), join(far, 'q~local', subject='near')
    settle(publishers, sticky + local)
    assert is_sticky(spread(publishers, sticky))
    shares = spread(publishers[:1], local, 100 * ['near'])
    assert any(shares[:2]) != any(shares[2:])

    settle(publishers, nearer := join(near, 'q~token2'))
    assert is_sticky(spread(publishers[:2], nearer))
    settle(publishers, sticky)
    collect(sticky, 0)


def test_nothing_is_lost_beside_nats_server():
    ours, theirs = servers = cluster([WIREBIRD, newest()], USERS, workers=3)
    publishers = [each.client('app') for each in 2 * servers]
    local = join(servers, 'q~local', 'app', 'near')
    settle(publishers, local)
    assert not any(spread(publishers[:1], local, 100 * ['near'])[2:])
    assert not ours.has_logged(WARNING)

    join([ours], 'r~local', 'denied')
    groups = [join(servers, 'q~token2', 'app'), join([theirs], 'r~local', 'app'),
              [theirs.client('app').subscribe('jobs.>')]]
    settle(publishers, sum(groups, []))
    publish(publishers[::2], SUBJECTS)
    for members in groups:
        collect(members, 2 * len(SUBJECTS))
    spread(publishers[1::2], groups[0])
    ours.wait_for_line(WARNING)
    expect(ours.read_log().count(WARNING), 1)


def test_imports_use_the_subject_of_the_exporter():
    server = Server(workers=2, config='''accounts {
        A { users: [{user: a, password: a}], exports: [{stream: "jobs.>"}, {service: "api.>"}] }
        B { users: [{user: b, password: b}], imports: [
            {stream: {account: A, subject: "jobs.>"}, prefix: from},
            {service: {account: A, subject: "api.>"}, to: "to.jobs.>"}] } }''')
    shares = spread([server.client('a')], join([server], 'q~token2', 'b', 'from.>'))
    assert is_sticky(shares, lambda subject: subject.split('.')[2])
    assert is_sticky(spread([server.client('b')], join([server], 'q~token2', 'a', 'api.>'),
                            ['to.' + each for each in SUBJECTS]))


def test_a_push_consumer_uses_the_stored_subject():
    server = Server(workers=3, config=jetstream() + 'local_queue_groups: true')
    client, members = server.client(), join(2 * [server], 'q~token2', subject='push')
    consumer = {'deliver_subject': 'push', 'deliver_group': 'q~token2', 'durable_name': 'C'}
    for subject, body in (('STREAM.CREATE.S', {'name': 'S', 'subjects': ['jobs.>']}),
                          ('CONSUMER.CREATE.S.C', {'stream_name': 'S', 'config': consumer})):
        repeat(client, '$JS.API.' + subject, lambda one: '"created"' in one.body, json.dumps(body))
    assert is_sticky(spread([client], members))


def test_shared_subscriptions_of_mqtt_are_sticky():
    server = Broker(workers=3, mqtt='js_api_timeout: "60s"')
    groups = []
    for topic in 'jobs/+/+', '+/+/+':
        groups.append([server.device().subscribe('$share/q~token2/' + topic) for _ in range(3)])
        publish([server.client()], SUBJECTS)
        assert all(is_sticky(collect(each, len(SUBJECTS))) for each in groups)


if __name__ == '__main__':
    main(globals())
