#!/usr/bin/env python3
"""Findings about nodes and links, in /findingz, the metric, `wirebird check` and `wirebird top`."""

import http.client
import json
import re
import signal
import subprocess

from tests import harness
from tests.control.commands import invoking
from tests.control.findings.reading import (CRITICAL, WARNING, active, check, checked, command,
                                            wait_for_kind, wait_for_kinds, wait_for_reviews)
from tests.control.insight.stage import by, wait_for_page
from tests.docs import manual
from tests.harness import expect, free_port, nodes, wait_for

SYSTEM = f'accounts {{ {nodes.SYSTEM} }}\nsystem_account: SYS\n'


def node(name, more='', binary=nodes.BINARY, **how):
    return nodes.Node(binary, name, more, **{'workers': 1} | how)


def gateway(name, port, **others):
    listed = ', '.join(f'{{name: {each}, url: "nats://127.0.0.1:{at}"}}'
                       for each, at in others.items())
    return f'gateway {{ name: {name}, listen: "127.0.0.1:{port}", gateways: [{listed}] }}\n'


def hub_at(port):
    return f'leafnodes {{ listen: "127.0.0.1:{port}" }}\n'


def remote_at(*ports, login='', account='$G'):
    urls = ', '.join(f'"nats://{login}127.0.0.1:{port}"' for port in ports)
    return f'leafnodes {{ remotes: [{{urls: [{urls}], account: "{account}"}}] }}\n'


def states(of):
    return [(each['kind'], each['state']) for each in of.json_of('/varz')['wirebird']['links']]


def test_links_that_have_never_connected_are_findings_until_they_do():
    own, route, near, far, leaf = (free_port() for _ in range(5))
    first = node('n1', gateway('c', near, west=far) + remote_at(leaf), routes=[own, route],
                 route_port=own)
    page = checked(first, CRITICAL)
    found = by('kind', page['findings'])
    expect(list(found), ['gateway_down', 'leaf_remote_down', 'route_down'])
    expect((page['status'], page['summary']), ('critical', '2 links down'))
    for each in found.values():
        assert re.search('from n1 to .* has never connected: .*refused', each['text']), each
    expect(sorted(states(first)),
           [('gateway', 'down'), ('leaf', 'down'), ('route', 'down'), ('route', 'self')])
    expect(len(first.json_of('/tierz')['down_links']), 3)
    expect(first.samples('findings', 'kind="gateway_down",severity="critical"'), [1])
    text = check(first, '--ignore', 'gateway_down', '--ignore', 'leaf_remote_down', code=WARNING)
    assert 'route_down' in text and 'remove the address' in text and 'west' not in text, text

    node('n2', gateway('c', free_port(), west=far), route_port=route)
    node('w1', gateway('west', far), cluster='west')
    node('hub', hub_at(leaf), cluster=None)
    wait_for_kinds(first)
    text = check(first)
    assert text.count('resolved') >= 3 and 'Nothing needs attention' in text, text
    expect(sorted(states(first)),
           [('gateway', 'up'), ('leaf', 'up'), ('route', 'self'), ('route', 'up')])
    expect(sum(first.samples('findings')), 0)


def test_the_loss_of_another_cluster_names_the_gateway_and_calls_no_server_lost():
    near, far = free_port(), free_port()
    first = node('n1', gateway('c', near, west=far))
    other = node('w1', gateway('west', far, c=near), cluster='west')
    wait_for_page(first, '/tierz', lambda page: len(page['links']) == 2)
    wait_for_kinds(first)
    other.kill()
    found = wait_for_kinds(first, 'gateway_down')['gateway_down']
    assert found['text'].startswith('The gateway from n1 to the cluster west is down'), found
    page = first.json_of('/tierz')
    beyond = by('name', page['nodes'])['w1']
    assert beyond['cut_off'] and [each['to'] for each in page['down_links']] == [beyond['id']], page


def test_a_hub_names_a_leaf_node_that_went_without_a_reader():
    port = free_port()
    hub = node('hub', SYSTEM + hub_at(port), cluster=None)
    hub.client('sys')
    leaves = [node(name, SYSTEM + remote_at(port, login='sys:sys@', account='SYS'), cluster=None)
              for name in ('killed', 'stopped', 'staying')]
    wait_for('the leaf nodes', lambda: hub.json_of('/leafz')['leafnodes'] == 3)
    wait_for_reviews(hub, 4)
    leaves[0].kill()
    leaves[1].stop()
    wait_for_kinds(hub, 'leaf_node_lost', 'leaf_node_lost')
    expect(sorted(each['name'] for each in hub.json_of('/tierz')['down_links']),
           ['killed', 'stopped'])


def test_a_leaf_node_that_moves_to_another_hub_is_not_lost():
    ports = free_port(), free_port()
    first = node('n1', hub_at(ports[0]))
    node('n2', hub_at(ports[1]), routes=[first.route_port])
    edge = node('edge', remote_at(ports[0]), cluster=None)
    wait_for_page(first, '/tierz', lambda page: 'edge' in by('name', page['nodes']))
    wait_for_reviews(first, 4)
    edge.kill()
    wait_for_kinds(first, 'leaf_node_lost')
    node('edge', remote_at(ports[1]), cluster=None)
    wait_for_kinds(first)


def test_the_links_of_each_release_of_nats_server_are_judged_too():
    first = node('n1', SYSTEM + gateway('c', free_port()))
    peers = [nodes.OLDEST, *nodes.NEWER]
    for number, binary in enumerate(peers):
        node(f'old{number}', SYSTEM + remote_at(free_port()) + gateway('c', free_port()), binary,
             routes=[first.route_port])
    wait_for_kinds(first, *['leaf_remote_down'] * len(peers))
    expect(sorted(each['node'] for each in checked(first, CRITICAL)['unchecked']),
           [f'old{number}' for number in range(len(peers))])
    alone = node('old', SYSTEM + gateway('c', free_port(), west=free_port()), nodes.NEWER[-1],
                 routes=[first.route_port])
    assert 'from old to the cluster west' in wait_for_kind(first, 'gateway_down')['text']
    assert 'makes no findings' in invoking.run('check', '-s', f'127.0.0.1:{alone.http_port}',
                                               code=invoking.FAILED)


def test_check_and_top_name_lost_and_frozen_nodes():
    ports = [free_port() for _ in range(3)]
    first, killed, frozen = (node(name, routes=ports, route_port=port)
                             for name, port in zip(('n1', 'killed', 'frozen'), ports))
    wait_for('the routes', lambda: len(first.routes()) == 2)
    wait_for_kinds(first)
    killed.kill()
    frozen.signal(signal.SIGSTOP)
    nodes.cleanup.callback(frozen.signal, signal.SIGCONT)
    wait_for('the metric', lambda: first.samples('findings', '"node_lost"') == [1])
    wait_for_kinds(first, 'node_lost', 'node_silent')
    page = checked(first, CRITICAL)
    expect([each['text'] for each in active(page)],
           ['Node killed was lost.', 'Node frozen has stopped answering.'])
    expect(page['summary'], '2 nodes down')
    frozen.signal(signal.SIGCONT)
    text = command('top', first, '--count', 1)
    assert re.search(r'^killed +lost$', text, re.M) and 'Node killed was lost.' in text, text
    row = json.loads(command('top', first, '--count', 1, '--json').splitlines()[0])
    expect(row['findings'][0]['subject']['node'], 'killed')


def test_a_node_without_a_name_is_back_when_another_one_joins():
    port = free_port()

    def unnamed(listen):
        return harness.Server(workers=1, config=f'''cluster {{
            name: c, listen: "127.0.0.1:{listen}", routes: ["nats://127.0.0.1:{port}"] }}''')

    first, second = unnamed(port), unnamed(free_port())
    wait_for('the route', first.routes)
    wait_for_reviews(first, 2)
    second.kill()
    wait_for('the metric', lambda: first.samples('findings', '"node_lost"') == [1])
    unnamed(free_port())
    wait_for('its end', lambda: first.samples('findings', '"node_lost"') == [0])


def test_a_viewer_gets_only_the_findings_of_the_nodes_that_admit_it():
    subprocess.run(['ip', 'address', 'replace', '192.0.2.7/32', 'dev', 'lo'], check=True)
    first = node('first')
    for name, access in (('allows', 'monitor_allow: ["192.0.2.0/24", "127.0.0.1"]'),
                         ('refuses', 'monitor_allow: ["127.0.0.1"]')):
        node(name, f'{access}\n{remote_at(free_port())}', routes=[first.route_port])
    locked = node('locked', 'monitor_authorization { token: t }\n' + remote_at(free_port()),
                  routes=[first.route_port])
    wait_for_kinds(first, 'leaf_remote_down', 'leaf_remote_down')
    page = json.loads(harness.ask(http.client.HTTPConnection(
        '127.0.0.1', first.http_port, harness.PATIENCE, ('192.0.2.7', 0)), 'GET', '/findingz')[1])
    expect({each['subject']['node'] for each in page['findings']}, {'allows'})
    expect({each['node']: each['reason'] for each in page['unchecked']},
           {'refuses': 'its monitoring does not admit your address',
            'locked': 'its monitoring needs a login'})
    assert 'Not checked: locked' in check(first, code=CRITICAL)
    expect(locked.get('/findingz').status, 401)
    check(locked, code=invoking.FAILED)
    assert 'from locked to' in check(locked, '--login', 't', code=CRITICAL)


def test_malformed_findings_of_a_peer_are_ignored():
    first = node('first', SYSTEM)
    operator = nodes.operator_of(first).subscribe('$SYS.REQ.SERVER.PING.NODEZ')
    first.get('/findingz')
    inbox = operator.take().reply.rpartition('.')[0]
    time = '2027-01-01T00:00:00Z'
    later = {'id': 'x', 'kind': 'of_a_later_release', 'severity': 'critical', 'state': 'active',
             'since': time, 'last_seen': time, 'parts': [{'text': 'bad \x1b[2J'}]}
    odd = [None, -1, 1e300, 'text', '2999-99-99T', [1, [], {}], {'a': None}]
    keys = ('kind', 'name', 'down_ms', 'since_ns', 'parts', 'subject', 'since', 'advice')
    rows = [{'id': 'y', 'state': 'down'} | dict.fromkeys(keys, each) for each in odd] + odd
    nodez = {'monitor_allow': [], 'configured_links': rows,
             'findings': {'list': [later, *rows], 'lost_leaves': odd, 'omitted': {'a': odd}}}

    def is_shown():
        for kind, data in ('VARZ', {'wirebird': {}}), ('NODEZ', nodez):
            operator.publish(f'{inbox}.{kind}', json.dumps({'server': {'id': 'P'}, 'data': data}))
        return first.json_of('/findingz')['summary'] == 'of_a_later_release'
    wait_for('the finding', is_shown, pause=0.2)


def test_the_manual_has_each_kind_with_its_severity():
    metrics = node('n1', cluster=None).text_of('/metrics')
    kinds = set(re.findall(r'^wirebird_findings{kind="(\w+)",severity="(\w+)"', metrics, re.M))
    rows = re.findall(r'^\| ((?:`\w+`(?:, )?)+) \| (critical|warning) \|',
                      (manual.ROOT / 'docs/findings.md').read_text(), re.M)
    assert kinds
    expect({(name, severity) for names, severity in rows for name in re.findall(r'\w+', names)},
           kinds)


if __name__ == '__main__':
    nodes.main(globals())
