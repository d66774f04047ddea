#!/usr/bin/env python3
"""The response times of services: /servicez, `wirebird services --monitor` and the metrics."""

import json
import subprocess
import time

from tests.control.insight.stage import by, wait_for_page
from tests.control.services.stage import Responder, announce
from tests.harness import WIREBIRD, Server, cluster, expect, main, settle, wait_for


def slowly(*_):
    time.sleep(0.1)  # a slow service
    return b'late'


def services(node, *flags):
    return subprocess.check_output(
        [WIREBIRD, 'services', '--monitor', f'127.0.0.1:{node.http_port}', *flags], text=True)


def test_each_instance_has_its_times_and_a_tap_is_no_service():
    node = Server(config='server_name: n1', workers=2)
    Responder(node, {'price.quote q': slowly}, name='slow "one"')
    Responder(node, {'stock.*': lambda *_: b'7'}, name='plain')
    Responder(node, {'audit q': lambda *_: None}, name='logger')
    node.client(name='tap').subscribe('>')
    caller = node.client()
    for subject in ['price.quote', 'stock.a'] * 3:
        caller.request(subject)
    caller.send_request('audit')
    page = wait_for_page(node, '/servicez', lambda page: sorted(
        each['responses']['samples'] for each in page['responders']) == [0, 3, 3])
    slow, plain, logger = map(by('client', page['responders']).get,
                              ('slow "one"', 'plain', 'logger'))
    expect([slow[key] for key in ('account', 'subject', 'queue', 'ip', 'node')],
           ['$G', 'price.quote', 'q', '127.0.0.1', 'n1'])
    assert 93 <= slow['responses']['median_ms'] <= slow['responses']['p99_ms'], slow
    expect((plain['responses']['requests'], logger['responses']['has_answered']), (3, False))
    expect({each['name']: (each['kind'], each['instances'][0]['cid']) for each in page['services']},
           {'price.quote': ('queue', slow['cid']), 'stock.*': ('plain', plain['cid']),
            'audit': ('queue', logger['cid'])})
    measured = node.json_of('/servicez?measured=1&limit=1')
    assert 'services' not in measured and len(measured['responders']) == 1, measured
    expect(node.json_of('/servicez?measured=1&acc=other')['num_responders'], 0)
    series = [line for line in node.text_of('/metrics').splitlines()
              if line.startswith('wirebird_service_response_median_seconds{')]
    assert len(series) == 2 and any(
        'subject="price.quote",queue="q",name="slow \\"one\\"",ip="127.0.0.1"' in line
        for line in series), series


def test_requests_without_an_answer_are_counted_across_an_import():
    node = Server(config='''accounts {
        A { users: [{user: a, password: a}], imports: [{service: {account: B, subject: work}}] }
        B { users: [{user: b, password: b}], exports: [{service: work}] } }''', workers=2)
    worker = Responder(node, {'work q': lambda *_: b'done'}, user='b', **{'pass': 'b'})
    caller = node.client('a')
    caller.request('work')
    worker.is_frozen = True
    for _ in range(4):
        caller.send_request('work')
    page = wait_for_page(node, '/servicez?measured=1', lambda page: any(
        each['responses']['unanswered'] == 4 for each in page['responders']))
    one, = page['responders']
    found = one['responses']
    expect([one['account'], found['recent_answered'], found['unanswered_in_a_row']], ['B', 1, 4])
    assert found['waiting_ms'] >= 4000, found


def test_the_series_are_bounded():
    node = Server(workers=1)
    subjects = [f'service.{number}' for number in range(110)]
    Responder(node, dict.fromkeys(subjects, lambda *_: b''))
    caller = node.client()
    for subject in subjects:
        caller.request(subject)
    wait_for_page(node, '/servicez?measured=1', lambda page: page['num_responders'] == 110)
    expect(len(node.samples('service_requests_per_second')), 100)


def test_the_command_has_the_times_of_all_nodes():
    near, far = cluster([WIREBIRD] * 2, lambda index: 'services { catalogue: true }' * (index == 0),
                        workers=1)
    wait_for_page(near, '/servicez', lambda page: page['catalogue'])
    Responder(far, {'work q': slowly}, name='worker')
    stats = json.dumps({'name': 'orders', 'id': 'B', 'endpoints': [
        {'subject': 'orders.get', 'num_requests': 4, 'processing_time': 3_600_000_000}]}).encode()
    Responder(far, {'$SRV.STATS': lambda *_: stats, '$SRV.STATS.orders.B': lambda *_: stats,
                    'orders.get q': lambda *_: b'far'}, name='shop')
    announce(near, 'local', 'A', endpoints={'get': 'local.get'})
    caller = near.client()
    settle([caller], [far.client()])
    for subject in 'work', 'orders.get', 'local.get':
        assert not caller.request(subject).is_no_responders

    def all_measured():
        rows = [json.loads(line) for line in services(near, '--json').splitlines()]
        return ['median_ms' in row.get('responses', {}) for row in rows] == [True] * 3 and rows
    local, orders, work = wait_for('the times', all_measured)
    expect([(row['id'][:4], row['node'], row.get('client')) for row in (local, orders, work)],
           [('A', 'c1', None), ('B', 'c2', 'shop'), ('cid-', 'c2', 'worker')])
    expect(orders['average_processing_time'], 900_000_000)
    head, line = services(near, 'orders').splitlines()
    assert 'MEDIAN ms' in head and line.split()[6] == '900.00', (head, line)
    expect(line.split()[-5:], ['0', '$G', 'shop', f'127.0.0.1:{orders["port"]}', 'c2'])


if __name__ == '__main__':
    main(globals())
