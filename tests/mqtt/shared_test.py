"""Shared subscriptions as queue groups, with both versions of MQTT."""

import json

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, settle, wait_for
from tests.mqtt.brokers import (Broker, accounts, cluster, consumers, count_of, hash_of,
                                wait_until_offline)
from tests.mqtt.lines import Sites

OPTIONS = 'ack_wait: "1h", js_api_timeout: "60s", stream_replicas: 1'
JOBS = sorted(map(str, range(60)))


def expect_each_job_once(members):
    def bodies():
        return sorted(one.body for each in members for one in each.flush().messages)
    wait_for('all jobs', lambda: len(bodies()) >= len(JOBS))
    expect(bodies(), JOBS)


def share_jobs(nodes):
    clients, sources = [each.client() for each in nodes], [each.device() for each in nodes]
    old, new = nodes[0].device(), nodes[-1].device5()
    sources[0].publish('jobs/retained', 'x', 1, True)
    service = nodes[len(nodes) // 2].client().subscribe('jobs.> v1.0')
    for qos, members in (0, [old, new, service]), (1, [old, new]):
        for each in old, new:
            each.subscribe('$share/v1.0/jobs/#', qos=qos).acknowledges = False
            each.messages.clear()
        settle(clients, clients)
        for job in JOBS:
            sources[int(job) % len(nodes)].publish('jobs/a', job, qos)
        expect_each_job_once(members)
    staying, leaving = sorted([old, new], key=lambda each: len(each.messages))
    leaving.close()
    expect_each_job_once([staying])
    staying.unsubscribe('$share/v1.0/jobs/#')
    wait_for('the end of the group', lambda: not consumers(clients[0]))


def test_on_one_node():
    share_jobs([Broker(mqtt=OPTIONS, workers=3)])


def test_on_three_nodes():
    share_jobs(nodes := cluster(3 * [WIREBIRD], OPTIONS))
    # A login on another node discards or publishes a delayed will.
    watcher = nodes[0].device().subscribe('will', qos=1)
    for name in 'resumed', 'new':
        will = 'will', name, 1, False, {'delay': 3600}
        nodes[0].device5(name, session=3600, will=will).leave(4)
        nodes[1].device5(name, clean=name == 'new')
    expect(watcher.take().body, 'new')


def test_an_absent_member_keeps_the_group():
    server = Broker(mqtt=OPTIONS)
    client = server.client()
    for name in 'absent', '':
        server.device(name, clean=not name).subscribe('$share/g/#', qos=1).disconnect()
    wait_until_offline(client, None)
    server.device().publish('t', 'x', 1)
    expect((back := server.device('absent', clean=False)).take()[:3], ('t', 'x', 1))
    back.disconnect()
    server.device('absent')
    wait_for('the end of the group', lambda: not consumers(client))


def test_permissions_apply_behind_the_name():
    server = Broker(mqtt=OPTIONS, more=accounts(
        'permissions: {subscribe: {allow: ["$share.>", "jobs.* g"], deny: "jobs.secret"}}'))
    source = server.device(user='a')
    record = {'id': 'd', 'subs': {'$share.g.secret': 1, '$share.h.jobs.*': 0, '$share.g.jobs.*': 1}}
    engines.store_message(server.client('a'), '$MQTT.sess.' + hash_of('d'), json.dumps(record))
    device = server.device('d', 'u', clean=False)
    expect(device.granted('$share/g/x', '$share/h/jobs/a', 'jobs/a', '$share/+/jobs/a'), 4 * [0x80])
    expect(source.granted('$share/g/$MQTT/#'), [0x80])
    other = server.device(user='a').subscribe('$share/g/jobs/+', qos=1)
    for job in JOBS:
        source.publish('secret', job, int(job) % 2).publish('jobs/secret', job, int(job) % 2)
    expect_each_job_once([other])
    other.unsubscribe('$share/g/jobs/+').publish('jobs/a', 'x')
    expect((device.take().topic, device.flush().messages), ('jobs/a', []))


def test_a_denied_message_waits_for_a_member_with_the_permission():
    server = Broker(mqtt=OPTIONS, more=accounts('permissions: {subscribe: {deny: "*.secret"}}'))
    client = server.client('a')
    server.device('away', 'a', clean=False).subscribe('$share/g/jobs/+', qos=1).disconnect()
    device = server.device(user='u').subscribe('$share/g/jobs/+', '$share/h/+/+', qos=1)
    device.publish('jobs/secret', 'x', 1).publish('$hidden/a', 'x', 1)

    def group(name):
        return next(each for each in consumers(client) if each['config']['description'][-1] == name)
    wait_for('the group without a receiver', lambda: group('h')['ack_floor']['stream_seq'] == 2)
    assert group('h')['delivered']['consumer_seq'] < 40
    wait_for('further offers', lambda: group('g')['delivered']['consumer_seq'] > 22)
    device.disconnect()
    expect((server.device('away', 'a', clean=False).take().body, device.messages), ('x', []))


def test_a_member_joins_while_the_last_one_leaves():
    sites = Sites()
    far, near = sites.edge().device().subscribe('$share/g/t', qos=1), sites.hub.device()
    replies = sites.hub.client().subscribe('$MQTT.JSA.*.API.*')
    sites.line.delay = 0.1
    far.close()
    while 'no message found' not in replies.take().body:
        pass
    sites.hub.device('d', clean=False).subscribe('$share/g/t', qos=1).disconnect()
    near.publish('t', 'x', 1)
    client = sites.hub.client()
    wait_for('the end of the old member', lambda: count_of(client, '$MQTT_sess') == 3)
    expect(sites.hub.device('d', clean=False).take().body, 'x')


def test_a_member_that_left_on_another_server_does_not_keep_the_group():
    server = Broker(mqtt=OPTIONS)
    client = server.client()
    server.device('d', clean=False).subscribe('$share/g/t', '$share/h/t', qos=1).disconnect()
    engines.store_message(client, '$MQTT.sess.' + hash_of('d'), '{"id": "d"}')
    server.device().subscribe('$share/g/t', qos=1).unsubscribe('$share/g/t')
    assert len(consumers(client)) < 2
    server.stop()
    server = Broker(mqtt=OPTIONS, store=server.store)
    client = server.client()
    server.device()
    wait_for('the end of the group', lambda: not consumers(client))


def test_a_group_gets_the_messages_of_a_service_import():
    server = Broker(mqtt=OPTIONS, more=accounts(
        a='imports: [{service: {account: B, subject: t}}]', b='exports: [{service: ">"}]'))
    member = server.device(user='b').subscribe('$share/g/t', qos=1)
    server.device(user='a').publish('t', 'x', 1)
    expect(member.take().body, 'x')


if __name__ == '__main__':
    main(globals())
