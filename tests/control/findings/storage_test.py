#!/usr/bin/env python3
"""Findings in a tier with JetStream: none while it works, and the streams of a lost node."""

import json

from tests import harness
from tests.control.commands import invoking
from tests.control.findings.reading import CRITICAL, check, wait_for_kinds, wait_for_reviews
from tests.engine import engines
from tests.harness import expect, folder, free_port, repeat, settle, wait_for
from tests.mqtt.brokers import Broker, exchange


def test_services_streams_and_devices_cause_no_finding_around_a_rolling_restart():
    ports, stores = [free_port() for _ in range(3)], [folder() for _ in range(3)]
    urls = ', '.join(f'"nats://127.0.0.1:{port}"' for port in ports)

    def start(index):
        return Broker(more=f'cluster {{ name: c, listen: "127.0.0.1:{ports[index]}", '
                           f'routes: [{urls}] }}',
                      name=f'n{index + 1}', store=stores[index], wait='monitoring', workers=1)

    def use_everything():
        caller, service, tap = (each.client() for each in servers)
        settle([caller], [service.subscribe('quote q'), tap.subscribe('quote')])
        for _ in range(20):
            inbox = caller.send_request('quote')
            service.publish(service.take('quote').reply, 'ok')
            caller.take(inbox)
        engines.store_when_heard(caller, 'orders')
        order = repeat(caller, '$JS.API.CONSUMER.MSG.NEXT.ORDERS.billing', lambda each: each.body)
        caller.request(order.reply, '+ACK')
        device = servers[0].device_soon()
        exchange(device, device)
        device.publish('alarms', 'for a device that sleeps', 1)
        device.disconnect()

    servers = [start(index) for index in range(3)]
    admin = servers[0].client()
    engines.insist(admin, 'STREAM.CREATE.ORDERS', name='ORDERS', subjects=['orders'],
                   num_replicas=3)
    engines.insist(admin, 'CONSUMER.DURABLE.CREATE.ORDERS.billing', stream_name='ORDERS',
                   config={'durable_name': 'billing', 'ack_policy': 'explicit'})
    servers[1].device_soon('sleeper', clean=False).subscribe('alarms', qos=1).disconnect()
    use_everything()
    wait_for_kinds(servers[0])
    for index in range(3):
        expect(servers[index].stop(), 0)
        servers[index] = start(index)
        servers[index].wait_for_status('/healthz')
    use_everything()
    for each in servers:
        wait_for_kinds(each)
    assert check(servers[2]).endswith('Nothing needs attention.\n')
    listed = invoking.start('services', 'quote', '--json', '--monitor',
                            f'127.0.0.1:{servers[0].http_port}')
    expect([json.loads(row)['node'] for row in invoking.finish(listed)[0].splitlines()], ['n2'])


def test_the_first_check_after_the_loss_of_a_node_names_its_streams():
    ports = [free_port() for _ in range(3)]
    first, *others = [engines.Node(f'server_tags: [t{port}]', name=f'n{number}', cluster='c',
                                   routes=ports, route_port=port, is_healthy=False, workers=1)
                      for number, port in enumerate(ports)]
    engines.insist(first.client(), 'STREAM.CREATE.ALONE', name='ALONE',
                   placement={'tags': [f't{ports[2]}']})
    # A node asks each other node for its streams every 5 s, and has no page that shows when it did.
    wait_for_reviews(first, 12)
    others[1].kill()
    wait_for('the metric', lambda: first.samples('findings', '"node_lost"') == [1])
    assert 'Stream ALONE is unavailable: n2 does not serve it.' in check(first, code=CRITICAL)


if __name__ == '__main__':
    harness.main(globals())
