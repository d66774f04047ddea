"""Shared subscriptions as queue groups, with both versions of MQTT."""

import json
import time

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, settle, wait_for
from tests.harness.mqtt import PUBACK
from tests.mqtt.brokers import (Broker, accounts, cluster, consumers, count_of, hash_of,
                                wait_until_acknowledged, wait_until_offline)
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
    share_with_mixed_qos(nodes)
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
    back = server.device('away', 'a', clean=False).unsubscribe('nothing')
    device.disconnect()
    expect((back.take().body, device.messages), ('x', []))


def test_a_member_joins_while_the_last_one_leaves():
    sites = Sites()
    far, near = sites.edge().device().subscribe('$share/g/t', qos=1), sites.hub.device()
    replies = sites.hub.client().subscribe('$MQTT.JSA.*.API.*')
    sites.line.delay = 0.1
    far.close()
    while 'no message found' not in replies.take().body:
        pass
    sites.hub.device('d', clean=False).subscribe('$share/g/t', qos=1).disconnect()
    wait_until_offline(client := sites.hub.client(), None)
    near.publish('t', 'x', 1)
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


def test_an_import_ends_another_group_of_the_same_message():
    server = Broker(mqtt=OPTIONS, workers=1, more=accounts(
        a='imports: [{service: {account: B, subject: t}}], exports: [{service: back}]',
        b='exports: [{service: t}], imports: [{service: {account: A, subject: back}, to: t}]'))
    member = server.device(user='a').subscribe('$share/g/t', qos=1)
    once = server.client('a').subscribe('* ending', 'once')
    once.send('UNSUB once 1\r\n')
    once.flush()
    server.device(user='a').publish('t', 'x', 1)
    expect(member.take().body, 'x')
    expect([each.subject for each in once.flush().messages], ['back'])


def publish_jobs(*sources):
    for job in JOBS:
        sources[int(job) % len(sources)].publish('t', job, 1 + int(job) // 7 % 2)


def finish_jobs(members, client):
    """A stored duplicate has arrived when the consumer has all acknowledgements."""
    expect_each_job_once(members)
    wait_until_acknowledged(client)
    expect_each_job_once(members)
    for each in members:
        each.messages.clear()


def share_with_mixed_qos(nodes):
    clients, sources = [each.client() for each in nodes], [each.device() for each in nodes]
    members = [nodes[0].device().subscribe('$share/g/t'),
               nodes[-1].client().subscribe('t g', '1')]
    other_group = nodes[-1].client().subscribe('t h')

    def run_jobs(*more):
        settle(clients, clients)
        publish_jobs(*sources)
        expect_each_job_once([*members, *more])
        expect({each.qos for each in members[0].messages} - {0}, set())
        finish_jobs([*members, *more], clients[0])
        finish_jobs([other_group], clients[0])
    run_jobs()
    run_jobs(reliable := nodes[-1].device5('d', session=3600).subscribe('$share/g/t', qos=1))
    members[-1].send('UNSUB 1\r\n')
    members.pop().flush()
    members.append(nodes[-1].device5().subscribe('$share/g/t'))
    reliable.disconnect()
    run_jobs()
    run_jobs(reliable := nodes[0].device5('d', clean=False))
    reliable.acknowledges = False
    publish_jobs(*sources)
    expect_each_job_once([*members, reliable])
    reliable.close()
    expect_each_job_once(members)
    wait_for('the end of the consumer', lambda: not consumers(clients[0]))
    for group in members, [other_group]:
        finish_jobs(group, clients[0])
    run_jobs()


def test_members_with_mixed_qos():
    share_with_mixed_qos([Broker(mqtt=OPTIONS, workers=3)])


def test_a_nats_member_gets_what_a_reload_denies_to_the_device():
    server = Broker(mqtt=OPTIONS, workers=1, more=accounts(
        'permissions: {subscribe: {deny: "x.y"}}', 'imports: [{service: {account: B, subject: t}}]',
        'exports: [{service: t}]'))
    service, exporter = server.client('a').subscribe('t g'), server.client('b').subscribe('t')
    device, source = server.device(user='u').subscribe('$share/g/+', qos=1), server.device(user='a')
    publish_jobs(source)
    finish_jobs([device, service], server.client('a'))
    expect_each_job_once([exporter])
    assert server.reload_with('x.y', 't')
    device.subscribe('after/the/reload')
    publish_jobs(source)
    expect_each_job_once([service])


def test_a_leaf_connection_that_blocks_the_stored_copies():
    sites = Sites()
    client, local = sites.hub.client(), sites.hub.device()
    members = [sites.hub.device().subscribe('$share/g/t', qos=qos) for qos in (1, 1, 0)]
    edge = sites.edge('deny_exports: "$MQTT.msgs.>"', jetstream='domain: edge')
    source = edge.device()
    settle([edge.client()], [client])
    for sources in [source, local], [local], [source]:
        publish_jobs(*sources)
        finish_jobs(members, client)


def test_members_on_both_sides_of_a_leaf_connection():
    sites = Sites()
    servers = sites.hub, sites.edge()
    members = [each.device5().subscribe('$share/g/t', qos=1) for each in 2 * servers]
    clients = [each.client() for each in servers]
    settle(clients, clients)
    publish_jobs(*(each.device() for each in servers))
    finish_jobs(members, clients[0])


def test_a_forwarded_message_is_paired_with_the_copy_of_another_member():
    server = Broker(mqtt=OPTIONS, workers=3)
    client = server.client()
    members = [server.device().subscribe('$share/g/+', qos=qos) for qos in (1, 1, 1, 0)]
    for job in JOBS:
        for subject in ('$MQTT.msgs.t', 't') if job in JOBS[:30] else ('unstored',):
            client.publish(subject, job, headers={'Nmqtt-Pub': '1'})
    finish_jobs(members, client)


def test_a_slow_member_does_not_get_what_another_has_taken_over():
    server = Broker(mqtt='ack_wait: "200ms", js_api_timeout: "60s"', workers=1)
    (slow := server.device5(receive=1).subscribe('$share/g/t', qos=1)).acknowledges = False
    client, other = server.client(), server.device()
    other.publish('t', 'sent', 1).publish('t', 'queued', 1)
    first = slow.take()
    other.subscribe('$share/g/t', qos=1)
    other.wait(lambda: len({each.body for each in other.messages}) == 2)
    wait_until_acknowledged(client)
    slow.subscribe('last', qos=1)
    time.sleep(0.25)  # the last offer to the slow member has to be older than ack_wait
    other.publish('last', 'x', 1)
    expect(slow.answer(PUBACK, first.id).take().topic, 'last')


def test_a_wildcard_subscription_announces_no_consumer():
    server = Broker(mqtt=OPTIONS, more=accounts('permissions: {subscribe: {deny: ["$MQTT.>", t]}}'))
    service = server.client('a').subscribe('t g')
    other = server.client('u').subscribe('*.*.*.t consumer:0123456789abcdefg')
    server.device(user='a').publish('t', 'stored', 1).publish('t', 'live')
    expect((service.take().body, other.flush().messages), ('stored', []))


def test_no_ending_acknowledges_a_job_for_a_member():
    sites = Sites()
    source = sites.hub.device()
    staying = sites.hub.device().subscribe('$share/g/t', qos=1)
    for ending, clean in ('stop', True), ('stop', False), ('close', True), ('takeover', False):
        edge = sites.edge()
        leaving = edge.device('d', clean=clean).subscribe('$share/g/t', qos=1)
        leaving.acknowledges = False
        settle([edge.client()], [sites.hub.client()])
        # The consumer prefers the member on its own server, so that one leaves for a while.
        staying.unsubscribe('$share/g/t')
        publish_jobs(source)
        expect_each_job_once([leaving])
        staying.subscribe('$share/g/t', qos=1)
        if ending == 'close':
            leaving.close()
        if ending == 'takeover':
            edge.device('d')
        if ending == 'stop':
            edge.stop()
        finish_jobs([staying], sites.hub.client())
        leaving.close()
        if ending != 'stop':
            edge.stop()


if __name__ == '__main__':
    main(globals())
