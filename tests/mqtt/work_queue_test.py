"""Members of a shared subscription that hang, are slow, or use one name for several filters."""

import collections
import time

from tests.engine import engines
from tests.harness import WIREBIRD, expect, free_port, main, newest, settle, wait_for
from tests.harness.mqtt import PUBACK, packet, publish_packet, word
from tests.mqtt.brokers import (Broker, accounts, cluster, consumers, hash_of,
                                wait_until_acknowledged, wait_until_offline)
from tests.mqtt.lines import Sites

OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s", stream_replicas: 1, max_ack_pending: 64'
WINDOW = 64 // 16  # before the first acknowledgement


def publish_many(source, count, topic='t', qos=1):
    source.send(b''.join(publish_packet(topic, str(each), qos, id=each + 1)
                         for each in range(count)))
    source.unsubscribe('nothing').replies.clear()


def expect_once(members, count, what='all jobs'):
    def bodies():
        return sorted(int(one.body) for each in members for one in each.flush().messages)
    wait_for(what, lambda: len(bodies()) >= count)
    expect(bodies(), list(range(count)))


def work_beside_hung_members(near, far):
    """The hung members have the whole backlog before the others join."""
    hung = [near.device(), far.device(), near.device5(receive=2)]
    for each in hung:
        each.subscribe('$share/g/t', qos=1).acknowledges = False
    settle(clients := [near.client(), far.client()], clients)
    publish_many(near.device(), 300)
    wait_for('full windows', lambda: [len(each.flush().messages)
                                      for each in hung] == [WINDOW, WINDOW, 2])
    healthy = [far.device().subscribe('$share/g/t', qos=1),
               far.device5(receive=1).subscribe('$share/g/t', qos=1)]
    expect_once(hung + healthy, 300)
    assert not any(one.dup for each in healthy for one in each.messages)
    for each in hung:
        each.close()
    expect_once(healthy, 300)
    wait_until_acknowledged(near.client())


def test_hung_members_hold_only_their_windows():
    work_beside_hung_members(server := Broker(mqtt=OPTIONS, workers=3), server)


def test_hung_members_in_a_cluster():
    work_beside_hung_members(*cluster(2 * [WIREBIRD], OPTIONS))


def test_members_that_hang_one_after_another_leave_room_for_the_next():
    server, members = Broker(mqtt=OPTIONS, workers=1), []
    windows = 8 * [WINDOW]
    for window in windows:
        (hung := server.device()).acknowledges = False
        members.append(hung.subscribe('$share/g/t', qos=1))
        if len(members) == 1:
            publish_many(server.device(), 100)
        wait_for(f'a window of {window}', lambda: len(hung.flush().messages) == window)
    expect_once([*members, server.device().subscribe('$share/g/t', qos=1)], 100)
    expect([len(each.messages) for each in members], windows)


def test_members_that_return_one_after_another_share_the_backlog():
    server, members = Broker(mqtt='ack_wait: "1h", js_api_timeout: "60s"', workers=3), []
    names = [f'worker{number}' for number in range(5)]
    for name in names:
        server.device(name, clean=False).subscribe('$share/g/t', qos=1).disconnect()
    wait_until_offline(server.client(), None)
    publish_many(server.device(), 5 * 64)
    for name in names:
        (member := server.dial()).acknowledges = False
        expect(member.login(name, clean=False), 0)
        members.append(member)
        wait_for('a full window', lambda: len(member.flush().messages) >= 64)
    expect([len(each.flush().messages) for each in members], 5 * [64])


def test_a_member_that_acknowledges_in_batches_reaches_half_of_the_limit():
    server = Broker(mqtt=OPTIONS)
    (member := server.device().subscribe('$share/g/t', qos=1)).acknowledges = False
    publish_many(server.device(), 200)
    for window in WINDOW, 4 * WINDOW, 32:
        wait_for(f'a window of {window}', lambda: len(member.flush().messages) >= window)
        batch, member.messages[:] = member.messages[:], []
        member.send(b''.join(packet(PUBACK, word(each.id)) for each in batch))


def test_a_skipped_job_returns_while_the_client_acknowledges_others():
    server = Broker(mqtt='ack_wait: "1s", js_api_timeout: "60s"')
    source = server.device()
    for topic, prefix in ('plain', ''), ('shared', '$share/g/'):
        (worker := server.device().subscribe(prefix + topic, qos=1)).acknowledges = False
        source.publish(topic, 'failed', 1)
        expect(worker.take().body, 'failed')

        def work():
            source.publish(topic, 'other', 1)
            worker.answer(PUBACK, (job := worker.take()).id)
            return job.body == 'failed'
        wait_for('the repeat', work)


def test_a_client_that_keeps_acknowledging_gets_nothing_twice():
    ack_wait = 4
    server = Broker(mqtt=f'ack_wait: "{ack_wait}s", js_api_timeout: "60s", max_ack_pending: 256')
    silent = server.device().subscribe('t', qos=1)
    workers = [server.device().subscribe(name, qos=1) for name in ('t', '$share/g/t')]
    workers.append(server.device5(receive=1).subscribe('$share/h/t', qos=1))
    for each in silent, *workers:
        each.acknowledges = False
    publish_many(server.device(), 60)
    done = collections.defaultdict(list)
    for _ in range(60):
        time.sleep(1.5 * ack_wait / 60)  # the duration of a job
        for each in workers:
            done[each].append((job := each.take()).body)
            each.answer(PUBACK, job.id)
    for each in workers:
        expect((sorted(map(int, done[each])), each.flush().messages), (list(range(60)), []))
    silent.wait(lambda: any(each.dup for each in silent.messages))


def share_one_name(nodes):
    clients = [each.client() for each in nodes]
    archive = [each.device().subscribe('$share/app/site/#', qos=1) for each in nodes]
    pager = [each.device5().subscribe('$share/app/site/+/alarm') for each in nodes]
    other = nodes[0].device().subscribe('$share/app/site/+/state', '$share/other/site/2/+')
    settle(clients, clients)
    for qos in 0, 1, None:
        if qos is None:
            for number in range(40):
                clients[-1].publish('site.1.alarm', str(number))
        else:
            publish_many(nodes[0].device(), 40, 'site/1/alarm', qos)
        for group in archive, pager:
            expect_once(group, 40)
            for each in group:
                each.messages.clear()
    service = nodes[-1].client().subscribe('site.> app')
    settle(clients, clients)
    publish_many(nodes[0].device(), 40, 'site/1/alarm', 0)
    for group in archive, pager:
        expect_once([*group, service], 40)
    expect(other.flush().messages, [])


def test_filters_with_one_name_are_different_groups():
    share_one_name([Broker(mqtt=OPTIONS, workers=3)])


def test_filters_with_one_name_on_both_sides_of_a_leaf_connection():
    sites = Sites()
    share_one_name([sites.hub, sites.edge()])


def expect_only_near(client, denied, near, far):
    client.publish(denied, 'denied')
    expect(near.take().body, 'denied')
    client.publish('t.open', 'open')
    expect([near.take().body, far.take().body], ['open', 'open'])


def test_a_relayed_message_obeys_the_permissions_of_a_leaf_connection():
    sites = Sites()
    edge = sites.edge('deny_exports: t.up, deny_imports: t.down')
    servers = sites.hub, edge
    members = [each.device().subscribe('$share/g/' + name)
               for each, name in zip(servers, ('t/+', 't/#'))]
    clients = [each.client() for each in servers]
    settle(clients, clients)
    for side, denied in enumerate(('t.down', 't.up')):
        expect_only_near(clients[side], denied, members[side], members[1 - side])


def test_no_message_is_relayed_through_a_server_that_checks_only_its_envelope():
    sites = Sites(newest())
    sites.binary = WIREBIRD
    edges = [sites.edge(name=each) for each in 'ab']
    members = [each.device().subscribe('$share/g/' + name)
               for each, name in zip(edges, ('t/+', 't/#'))]
    spy = sites.hub.client().subscribe('$MQTT.JSA.*.GL.>')
    clients = [each.client() for each in edges]
    settle(clients, clients)
    for client, member in zip(clients, members):
        client.publish('t.a', 'local')
        expect(member.take().body, 'local')
    settle(clients, [sites.hub.client()])
    expect(spy.flush().messages, [])


def test_a_client_gets_no_envelope_with_a_message_that_it_is_denied():
    server = Broker(mqtt=OPTIONS, workers=1, more=accounts('permissions: {subscribe: {deny: t.a}}'))
    members = [server.device(user='a').subscribe('$share/g/' + each) for each in ('t/+', 't/#')]
    spies = [server.client('u').subscribe(each) for each in ('*.*.*.GL.>', '$MQTT.JSA.*.GL.>')]
    client = server.client('a').subscribe('$MQTT.JSA.groups.t.* 12345678g')  # asks for envelopes
    for name in 'ab':
        client.publish('t.' + name, name)
        expect([each.take().body for each in members], [name, name])
    expect([each.take().body for each in spies], ['b', 'b'])


def test_a_relayed_message_obeys_the_permissions_of_a_route():
    for rule in 'export: {deny: t.secret}', 'import: {deny: t.secret}':
        ports = free_port(), free_port()
        routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
        nodes = [Broker(more=f'cluster {{ name: c, listen: "127.0.0.1:{own}", routes: [{routes}]\n'
                             f'permissions {{ {rule} }} }}', mqtt=OPTIONS, name=f'n{own}',
                        wait='monitoring') for own in ports]
        engines.insist(nodes[0].client(), 'STREAM.CREATE.PROBE', name='PROBE', storage='memory')
        near = nodes[0].device_soon().subscribe('$share/g/t/+')
        far = nodes[1].device_soon().subscribe('$share/g/t/secret', '$share/g/t/open')
        settle([client := nodes[0].client()], [nodes[1].client()])
        expect_only_near(client, 't.secret', near, far)


def test_a_relayed_request_finds_a_member_with_the_permission():
    server = Broker(mqtt=OPTIONS, workers=1, more=accounts('permissions: {subscribe: {deny: t.a}}'))
    denied = server.device(user='u').subscribe('$share/g/t/+')
    members = [server.device5(login='a').subscribe('$share/g/' + each) for each in ('t/+', '+/a')]
    client = server.client('a')
    expect({each['qgroup'] for one in server.connections('subs=detail')
            for each in one.get('subscriptions_list_detail', [])}, {'g'})
    for number in range(10):
        client.send(f'PUB t.a answer.{number} 1\r\n{number}\r\n')
    for each in members:
        expect([(one := each.take()).body + one.properties['response'] for _ in range(10)],
               [f'{number}answer/{number}' for number in range(10)])
    expect(denied.flush().messages, [])


def test_malformed_envelopes_and_announcements_are_ignored():
    server = Broker(mqtt=OPTIONS, workers=1)
    client, key = server.client(), hash_of('$share.g.t')
    device = server.device().subscribe('$share/g/t', qos=1)
    for rest in 'x', '0a.0', '0.0.t', '0a.4294967296', '0a.9.t':
        for address in key + '.GL.', 'unstored.GL.':
            client.publish(f'$MQTT.JSA.{address}{rest}', 'malformed')
    client.subscribe('$MQTT.JSA.groups.t x').publish(f'$MQTT.JSA.{key}.GL.0a.0.t', 'valid')
    expect(device.take().body, 'valid')
    expect(device.publish('t', 'live').take().body, 'live')


def test_a_member_that_lowers_its_qos_gets_the_backlog():
    server = Broker(mqtt=OPTIONS)
    client, source = server.client(), server.device()
    (device := server.device().subscribe('$share/g/t', qos=1)).acknowledges = False
    publish_many(source, 100)
    device.subscribe('$share/g/t', qos=0).acknowledges = True
    source.publish('t', '100', 1)
    for each in [one for one in device.messages if one.qos]:
        device.answer(PUBACK, each.id)
    expect_once([device], 101)
    wait_for('the end of the consumer', lambda: not consumers(client))
    expect_once([device], 101)


if __name__ == '__main__':
    main(globals())
