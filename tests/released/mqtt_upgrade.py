"""A rolling upgrade of three nodes beside an MQTT work queue. Run it before a release:

    WIREBIRD_RELEASE=OLD_BINARY python3 -m tests.released.mqtt_upgrade

The old release stores a backlog. At each stage, every node has a publisher, a member of the group,
and a subscriber behind an import."""

import os

from tests.engine import engines
from tests.harness import WIREBIRD, expect, free_port, main, settle, wait_for
from tests.mqtt.brokers import Broker, accounts, wait_until_acknowledged, wait_until_offline

ACCOUNTS = accounts(a='exports: [{stream: jobs}]',
                    b='imports: [{stream: {account: A, subject: jobs}}]')
OPTIONS = 'ack_wait: "1h", js_api_timeout: "20s", stream_replicas: 3'
GROUP = '$share/workers/jobs'


def start(binary, ports, index, store=None):
    routes = ', '.join(f'"nats://127.0.0.1:{each}"' for each in ports)
    block = f'cluster {{ name: c, listen: "127.0.0.1:{ports[index]}", routes: [{routes}] }}\n'
    return Broker(binary, block + ACCOUNTS, OPTIONS, name=f'n{index}', store=store,
                  wait='monitoring')


def publish(nodes, label):
    sources = [each.device_soon(user='a') for each in nodes]
    jobs = [f'{label} {number:03}' for number in range(150)]
    for number, job in enumerate(jobs):
        sources[number % 3].publish('jobs', job, 1)
    return jobs


def expect_once(devices, jobs, client):
    def bodies():
        return sorted(one.body for each in devices for one in each.flush().messages)
    wait_for('all jobs', lambda: len(bodies()) >= len(jobs))
    wait_until_acknowledged(client)
    expect(bodies(), sorted(jobs))


def work(nodes, backlog):
    """Returns the backlog that it leaves for the next stage."""
    members = [each.device_soon(f'member {index}', 'a', clean=False).subscribe(GROUP, qos=1)
               for index, each in enumerate(nodes)]
    members.append(nodes[-1].device_soon(user='a').subscribe(GROUP))
    watchers = [each.device_soon(user='b').subscribe('jobs', qos=1) for each in nodes]
    clients = [each.client('a') for each in nodes]
    settle(clients, clients)
    settle(importers := [each.client('b') for each in nodes], importers)
    jobs = publish(nodes, 'live')
    expect_once(members, backlog + jobs, clients[0])
    expect_once(watchers, 3 * jobs, importers[0])
    expect([[one.qos for one in each.messages] for each in watchers], 3 * [len(jobs) * [1]])
    for each in members + watchers:
        each.disconnect()
    wait_until_offline(clients[0], None)
    return publish(nodes, 'stored')


def test_a_rolling_upgrade():
    ports = [free_port() for _ in range(3)]
    nodes = [start(os.environ['WIREBIRD_RELEASE'], ports, index) for index in range(3)]
    engines.insist(nodes[0].client('a'), 'STREAM.CREATE.PROBE', name='PROBE', num_replicas=3)
    backlog = work(nodes, [])
    for index in range(3):
        expect(nodes[index].stop(), 0)
        nodes[index] = start(WIREBIRD, ports, index, nodes[index].store)
        wait_for('the new node', nodes[index].is_ready)
        backlog = work(nodes, backlog)


if __name__ == '__main__':
    main(globals())
