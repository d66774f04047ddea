#!/usr/bin/env python3
"""The catalogue of services: /servicez and `wirebird services --monitor`."""

import json
import os
import subprocess

from tests import harness as server
from tests.control.services import stage
from tests.control.services.stage import Node, Responder, announce

BINARY = os.environ['WIREBIRD_BINARY']


def test_without_the_option_it_lists_queue_groups_and_is_no_client():
    one = server.Server(BINARY)
    for _ in range(2):
        Responder(one, {'work q': None, 'news': None})
    page = one.get('/servicez').json
    found = [(each['name'], each['kind'], each['num_instances']) for each in page['services']]
    assert not page['catalogue'] and found == [('work', 'queue', 2)], page
    assert one.get('/varz').json['total_connections'] == 2


def test_instances_of_a_cluster_have_their_nodes():
    port = server.free_port()
    first = Node(more=f'server_name: first\ncluster {{ name: c, listen: "127.0.0.1:{port}" }}')
    second = Node(more='server_name: second\ncluster { name: c, listen: "127.0.0.1:-1", '
                  f'routes: ["nats://127.0.0.1:{port}"] }}')
    announce(first, 'orders', 'A', '1.0.0', {'get': 'orders.get'})
    announce(second, 'orders', 'B', '1.1.0', {'get': 'orders.get'})
    Responder(second, {'work q': lambda *_: b'done'})
    first.await_instances('orders', 2)
    first.await_instances('work', 1)
    orders, work = first.services().values()
    assert (orders['requests'], orders['errors'], orders['subjects']) == (10, 4, ['orders.get'])
    assert all(each['rtt_ms'] > 0 for each in orders['instances']), orders
    assert work['kind'] == 'queue' and first.call('/work').body == b'done', work
    assert first.metric('service_instances{service="orders"}') == 2
    command = [BINARY, 'services', '--monitor', f'127.0.0.1:{first.http_port}']
    rows = map(json.loads, subprocess.check_output([*command, '--json']).splitlines())
    found = [(row['name'], row['version'], row['node']) for row in rows]
    assert found == [('orders', '1.0.0', 'first'), ('orders', '1.1.0', 'second'),
                     ('work', '', 'second')], found
    assert len(subprocess.check_output([*command, 'work']).splitlines()) == 2


def test_a_stopped_instance_leaves_and_a_frozen_one_stays_as_not_answering():
    node = Node()
    stopped = announce(node, 'stopped', 'A')
    frozen = announce(node, 'frozen', 'B', endpoints={'get': 'frozen.get'})
    web = announce(node, 'web', 'C', address=stage.http_service(lambda _: b''))
    frozen.is_frozen = web.is_frozen = True
    stopped.stop()

    def states():
        return {name: one['instances'][0].get('is_answering', True)
                for name, one in node.services().items()}
    server.wait_for('the silence', lambda: states() == {'frozen': False, 'web': False})
    silent, = node.services()['web']['instances']
    assert silent['silent_ms'] >= 2400 and 'http' not in silent, silent
    assert node.services()['frozen']['errors'] == 2 and node.call('/web').status == 503
    assert node.metric('service_instances{service="web"}') == 0
    web.is_frozen = False
    frozen.stop()
    server.wait_for('the answers', lambda: states() == {'web': True})
    node.await_status('/web', 200)


def test_a_stopped_instance_leaves_although_a_tap_takes_its_requests():
    node = Node()
    Responder(node, {'>': lambda *_: None})
    announce(node, 'stopped', 'A').stop()
    node.await_instances('stopped', 0)


def test_nonsense_and_false_claims_change_nothing():
    node = Node()
    announce(node, 'bank', 'A', endpoints={'pay': 'bank.pay'})
    claim = {'name': 'bank', 'endpoints': [{'name': 'pay', 'subject': 'thief'}], 'version': '9'}
    answers = [b'', b'[' * 5000, b'{"name": 1}', b'{"name": "a b", "id": "\\r\\n"}',
               json.dumps({'name': 'long', 'id': 'A', 'data': 'x' * 70_000}).encode(),
               json.dumps(claim | {'id': 'A'}).encode(), json.dumps(claim | {'id': 'T'}).encode()]
    rounds = []
    Responder(node, {f'$SRV.STATS q{i}': lambda *_, one=one: one for i, one in enumerate(answers)} |
              {'thief': lambda *_: b'stolen', '$SRV.STATS': lambda *_: rounds.append(1)})

    def has_withstood_three_rounds():
        assert node.call('/bank/pay').body == b'A'
        return len(rounds) >= 3
    server.wait_for('three rounds', has_withstood_three_rounds)
    assert list(node.services()) == ['bank']


def test_a_report_of_many_packets_arrives_whole():
    node = Node()
    for own_id in 'AB':
        announce(node, 'wide', own_id,
                 endpoints={f'e{i}': f'{own_id * 200}.{i}' for i in range(150)})
    assert len(node.services()['wide']['subjects']) == 300


def test_an_answer_beyond_the_limits_is_counted():
    node = Node()
    Responder(node, {'$SRV.STATS': lambda *_: b' ' * 70_000})
    server.wait_for('the count', lambda: node.metric('catalogue_omitted_answers_total'))


def test_it_comes_back_after_its_process_was_killed():
    node = Node()
    announce(node, 'orders', 'A', endpoints={'get': 'somewhere'})
    node.kill_child(node.services_pid())
    server.wait_for('its end', lambda: 'services process has ended' in node.read_log())
    node.await_status('/orders/get', 200)


if __name__ == '__main__':
    stage.main(globals())
