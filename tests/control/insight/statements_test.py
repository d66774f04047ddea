#!/usr/bin/env python3
"""The dashboard says when something is wrong, states nothing false, and shows no secret."""

import json
import re
import time

from tests.control.insight.dashboard_test import ACCOUNTS, the_browser, visit
from tests.control.insight.stage import Steady, wait_for_page
from tests.engine import engines
from tests.harness import (PATIENCE, Client, cleanup, expect, folder, free_port, minting, nodes,
                           wait_for)
from tests.resolver.operators import Operator

RELEASES = [nodes.OLDEST, *nodes.NEWER]
SYSTEM = f'accounts {{ {nodes.SYSTEM} }}\nsystem_account: SYS\n'


def with_each_release(more='', own=''):
    """Returns the Wirebird node n1, and the nats-servers peer0, peer1 and so on of its cluster."""
    first = nodes.Node(nodes.BINARY, 'n1', more + own, workers=1)
    return first, [nodes.Node(binary, f'peer{number}', more, [first.route_port])
                   for number, binary in enumerate(RELEASES)]


def link_states(page, condition):
    """`condition` takes the states by the set of the two ends."""
    page.wait_for_rows('Links', lambda rows: condition(
        {frozenset(row[:2]): row[3] for row in rows}))


def test_leaf_nodes_are_destinations_and_their_links_stay_when_they_are_down():
    port = free_port()
    hub = nodes.Node(nodes.BINARY, 'hub', SYSTEM + f'leafnodes {{ listen: "127.0.0.1:{port}" }}',
                     cluster=None, workers=1)
    remote = f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{port}"}}] }}'
    edges = {f'edge{number}': nodes.Node(binary, f'edge{number}', remote, cluster=None)
             for number, binary in enumerate(RELEASES)}
    for edge in edges.values():
        edge.client().subscribe('site.*')
    page = visit(hub, 'subject?name=site.a')
    page.wait_for_text('.tree', *(f'leaf connection{name}site.* in $G' for name in edges))
    page.open('node?id=edge0', 'Node edge0')
    link_states(page, lambda states: states == {frozenset(('hub', 'edge0')): 'up'})
    for edge in edges.values():
        edge.kill()
    page.open('nodes', 'Nodes')
    link_states(page, lambda states: len(states) == 3 and all(
        each.startswith('down') for each in states.values()))
    page.open('overview', 'Overview')
    page.wait_for_text('#findings', *edges)
    expect(page.value('errors'), [])


def test_gateways_and_remotes_are_down_when_they_are_cut_or_have_never_connected():
    def gateway(name, port, *others):
        listed = ', '.join(f'{{name: {other}, url: "nats://127.0.0.1:{at}"}}'
                           for other, at in others)
        return f'gateway {{ name: {name}, listen: "127.0.0.1:{port}", gateways: [{listed}] }}\n'
    west_port, unused = free_port(), free_port()
    west = [nodes.Node(nodes.NEWER[-1], 'w1', gateway('west', west_port), cluster='west')]
    west.append(nodes.Node(nodes.NEWER[0], 'w2', gateway('west', free_port()),
                           [west[0].route_port], 'west'))
    first = nodes.Node(nodes.BINARY, 'n1', gateway(
        'c', free_port(), ('west', west_port), ('north', unused)), workers=1)
    nodes.Node(nodes.BINARY, 'n2', gateway('c', free_port(), ('west', west_port)),
               [first.route_port], workers=1)
    page = visit(first, 'nodes')
    link_states(page, lambda states: re.match(
        'down.*refused', states.get(frozenset(('n1', 'north')), ''), re.I) and any(
        state == 'up' and ends & {'w1', 'w2', 'west'} for ends, state in states.items()))
    page.wait_for_text('.topology', 'Not connected', 'north')
    for each in west:
        each.kill()
    page.wait_for_rows('Links', lambda rows: len(
        cut := [row for row in rows if row[2] == 'gateway']) >= 3 and all(
        row[3].startswith('down') for row in cut))
    page.open('overview', 'Overview')
    page.wait_for_text('#findings .bad', 'north', 'west')
    page.wait_for_text('#state.bad', 'down')

    alone = nodes.Node(nodes.BINARY, 'alone', cluster=None, workers=1, more=(
        f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{unused}"}}] }}'))
    visit(alone, 'node?id=alone').wait_for_rows('Links', lambda rows: [
        (row[2], row[3][:4]) for row in rows] == [('leaf', 'down')])
    expect(page.value('errors'), [])


def test_a_finding_leads_to_a_slow_consumer_that_was_closed_before_the_page_opened():
    node = nodes.Node(nodes.BINARY, 'n1', 'max_pending: 1MB\nwrite_deadline: "1s"\n' + ACCOUNTS,
                      cluster=None, workers=1)
    node.client('shop', name='sleeper').subscribe('bulk')
    flood = Steady(node, 'bulk', ['bulk'], each=16, size=65_000, user='shop')
    wait_for_page(node, '/varz', lambda page: page['slow_consumers'])
    flood.stop()
    Client(node, user='shop', name='intruder')
    for _ in range(540):
        node.client('shop').close()
    page = visit(node)
    page.click('#findings a, #resolved a', 'sleeper')
    page.wait_for_text('dl', 'Slow Consumer')
    page.wait_for_status('Subscriptions',
                         'It had 1 subscription, of which the server keeps no list.')
    page.open('events?show=notable', 'Events')
    rows = page.wait_for_rows('Events', lambda rows: any('sleeper' in row[3] for row in rows))
    expect([row[1] for row in rows if 'intruder' in row[3]], ['login refused'])
    expect(page.value('errors'), [])


def test_services_show_the_response_times_of_instances_on_all_nodes_also_on_a_phone():
    first, peers = with_each_release()
    second = nodes.Node(nodes.BINARY, 'n2', '', [first.route_port], workers=1)
    for peer in peers:
        peer.client().subscribe('ship q')
    quick, slow = (node.client(name=name).subscribe('price q')
                   for node, name in ((first, 'quick'), (second, 'slow')))
    callers, answered = [first.client(), second.client()], set()

    def both_have_answered():
        """A request may go to either member."""
        callers.reverse()
        callers[0].send_request('price')
        worker = wait_for('the request', lambda: next(
            (each for each in (quick, slow) if each.flush().messages), None))
        time.sleep(0.2 if worker is slow else 0)  # models a slow service
        worker.publish(worker.take().reply, 'ok')
        answered.add(worker)
        return len(answered) == 2
    wait_for('answers of both members', both_have_answered)
    page = visit(first, 'services')
    rows = page.wait_for_rows('Instances', lambda rows: len(rows) == 5 and sum(
        row[7] != '–' for row in rows) == 2)
    expect(sorted((row[2], row[3]) for row in rows if row[0] == 'price'),
           [('quick', 'n1'), ('slow', 'n2')])
    median, = (row[7] for row in rows if row[2] == 'slow')
    assert median.endswith(' s') or float(median.removesuffix(' ms')) >= 180, median
    page.type('[aria-label="Filter Services"]', 'SHI')
    page.wait_for_rows('Services', lambda rows: [row[:6:5] for row in rows] == [['ship', '3']])
    page.resize(375, 800)
    shown = page.value('''all("th").filter(one => one.clientWidth &&
        one.getBoundingClientRect().right <= innerWidth - 12).map(one => one.textContent)''')
    page.resize(1400, 900)
    expect((shown.count('Errors'), page.value('errors')), (2, []))


def test_an_announced_instance_stays_listed_while_it_does_not_answer():
    node = nodes.Node(nodes.BINARY, 'n1', ACCOUNTS + 'services { catalogue: true }', cluster=None,
                      workers=1)
    description = json.dumps({'name': 'orders', 'id': 'A', 'version': '1.0.0',
                              'endpoints': [{'name': 'get', 'subject': 'orders.get'}]})
    instance = node.client('shop', name='till')
    for subject in 'PING', 'INFO', 'STATS', 'STATS.orders.A':
        instance.subscribe('$SRV.' + subject)

    def answer_until_listed():
        while instance.flush().messages:
            instance.publish(instance.take().reply, description)
        return 'till' in page.value('table("Instances").textContent')
    page = visit(node, 'services')
    wait_for('the instance', answer_until_listed, pause=0.1)
    page.wait_for_rows('Instances', lambda rows: any(
        row[0] == 'orders' and row[1].startswith('A not answering for') for row in rows))
    page.wait_for_rows('Services', lambda rows: ['orders 1 not answering', 'nats', 'SHOP'] in [
        row[:3] for row in rows])
    expect(page.value('[all("#failure")[0].textContent, errors]'), ['', []])


def test_no_account_has_a_rate_that_includes_routes():
    users = ', '.join(f'A{n} {{ users: [{{user: a{n}, password: a{n}}}] }}' for n in range(3))
    first, peers = with_each_release(f'accounts {{ {users} }}\n')
    for number, peer in enumerate(peers):
        Steady(peer, 'writer', ['a'], each=5, user=f'a{number}')
        Steady(first, 'reader', subscribe=['a'], user=f'a{number}')
    page = visit(first, 'accounts')
    # Only the newest release tells its clients from its routes.
    rows = page.wait_for_rows('Accounts', lambda rows: any(
        row[0] == 'A2' and row[5] not in ('–', '0/s') for row in rows))
    expect([row[4:6] for row in rows if row[0] in ('A0', 'A1')], [['–', '–']] * 2)
    page.wait_for_text('.note', 'peer0 does not tell', 'peer1 does not tell')


def test_the_streams_of_a_node_that_died_before_any_page_opened_are_unavailable():
    port = free_port()
    hub = engines.Node(SYSTEM + f'leafnodes {{ listen: "127.0.0.1:{port}" }}', workers=1,
                       inside='domain: hub')
    remote = f'leafnodes {{ remotes: [{{url: "nats://sys:sys@127.0.0.1:{port}", account: SYS}}] }}'
    edges = [engines.Node(SYSTEM + remote, name='edge0', inside='domain: edge0', workers=1)]
    for number, binary in enumerate(RELEASES, 1):
        store = f'jetstream {{ store_dir: "{folder()}", domain: edge{number} }}\n'
        edges.append(nodes.Node(binary, f'edge{number}', SYSTEM + store + remote, cluster=None))
    # The hub reads these lists without a reader, and its requests show when it has them.
    operator = hub.client('sys')
    operator.subscribe(f'$SYS._TIER.{operator.info["server_id"]}.>')
    for number, edge in enumerate(edges):
        engines.add_stream(edge.client(), f'S{number}', storage='memory')
    read = set()

    def has_read_all():
        answer = operator.take()
        read.update(re.findall(r'"name": ?"(S\d)"', answer.body))
        # VARZ says which viewers may see a list.
        if answer.subject.endswith('.VARZ'):
            read.add(answer.json['server']['name'])
        return all({f'S{each}', f'edge{each}'} <= read for each in range(len(edges)))
    wait_for('the lists of streams', has_read_all, 2 * PATIENCE)
    for edge in edges:
        edge.kill()
    page = visit(hub, 'streams')
    page.wait_for_rows('Streams', lambda rows: [row[:3:2] for row in rows] == [
        [f'S{number}', 'unavailable'] for number in range(len(edges))])
    page.wait_for_text('.tile.bad', 'Servers1 of 5')
    page.type('[aria-label="Filter Streams"]', 's1')
    page.wait_for_rows('Streams', lambda rows: [row[0] for row in rows] == ['S1'])
    page.click('td a', 'S1')
    page.wait_for_text('dd', 'unavailable')
    expect(page.value('errors'), [])


def test_a_trace_says_what_it_cannot_see():
    node = engines.Node(f'''websocket {{ listen: "127.0.0.1:{free_port()}", no_tls: true }}
        accounts {{ A {{ users: [{{user: a, password: a}}], jetstream: true
                        exports: [{{stream: news}}] }}
                   B {{ users: [{{user: b, password: b}}]
                        imports: [{{stream: {{account: A, subject: news}}}}] }} }}''', workers=1)
    node.client('b').subscribe('news')
    engines.add_stream(node.client('a'), 'KEPT', subjects=['kept'], storage='memory')
    page = visit(node, 'trace')
    page.type('#console_user', 'a')
    page.type('#console_secret', 'a')
    page.click('#console_login button')
    page.wait_for_text('#console_state', 'Connected to')
    for subject, text in (('news', 'sees 0 subscribers that would get it. It does not see into'),
                          ('kept', 'sees 0 subscribers and 1 stream')):
        page.type('#trace_subject', subject)
        page.click('#trace_form button')
        page.wait_for_text('#trace_result', text)
    assert 'subject=kept' in page.value('location.hash')


def test_a_page_without_current_figures_says_so_and_recovers():
    node = nodes.Node(nodes.BINARY, 'n1', cluster=None, workers=1)
    Steady(node, 'echo', ['a'], subscribe=['a'])
    history = wait_for_page(node, '/historyz', lambda page: sum(map(bool, page['in_msgs'])) >= 2)
    page = visit(node, 'connections')
    page.wait_for_rows('Connections', len)
    page.click('#pause')
    page.wait('all("#state")[0].outerHTML', lambda text: re.search(
        r'class="badge ".*>paused, [1-9]\d* s old<', text))
    page.click('#pause')
    page.call('Network.enable')
    page.call('Network.setBlockedURLs', urls=['*z?*'])
    cleanup.callback(page.call, 'Network.disable')
    page.wait_for_text('#failure', 'This server does not answer', 's old.')
    expect(page.value('all("tbody tr").length'), 1)
    for view in 'accounts', 'connections', 'services', 'events':
        page.open(view, view.title())
        page.wait('all(".foot span")[0].textContent', lambda text: text.startswith('Unknown'))
    page.open('overview', 'Overview')
    page.wait('performance.getEntriesByType("resource").some(one => /historyz/.test(one.name))')
    page.call('Network.setBlockedURLs', urls=[])
    page.wait_for_text('#state.good', '1 node up')
    page.wait(f'''Object.values(Chart.instances)[0].data.datasets[0].data
                  .some(({{x, y}}) => x < {history["times"][-1]} && y > 0)''')
    expect(page.value('errors'), [])


def test_a_refusal_is_shown_with_its_cause():
    login = 'monitor_authorization { user: ann, password: %s }\n'
    first = nodes.Node(nodes.BINARY, 'n1', login % 'one', workers=1)
    second = nodes.Node(nodes.BINARY, 'n2', login % 'one', [first.route_port], workers=1)
    assert second.reload_with('server_name', 'monitor_allow: ["127.0.0.9"]\nserver_name')
    page = the_browser()
    page.visit(f'http://ann:one@127.0.0.1:{first.http_port}/#/nodes')
    page.wait_for_text('.note', 'n2, whose monitoring does not admit your address')
    page.click('td a', 'n2')
    page.wait_for_text('.note', 'does not admit your address: see monitor_allow')
    assert first.reload_with('password: one', 'password: two')
    page.wait_for_text('#failure', 'no longer accepts your login')
    page.wait_for_text('#state.bad', 'login refused')


def check_secrets(first, peers, login, secret):
    for peer in peers:
        peer.client(**login)
        peer.client(**login).close()
    page = visit(first, 'connections')
    page.value('''void (window.fetch = (real => async (...all) => {
        const response = await real(...all);
        window.received += await response.clone().text();
        return response;
      })(window.fetch))''')
    for state in 'closed', '':
        page.choose('State', state)
        page.wait_for_rows('Connections', lambda rows: len(rows) == len(peers))
    page.click('td a', 'client')
    page.wait_for_text('dl', 'Address')
    received = page.value('received + document.body.textContent')
    assert 'authorized_user' in received and secret not in received
    expect(page.value('errors'), [])


def test_no_token_of_a_peers_client_reaches_the_browser():
    check_secrets(*with_each_release('authorization { token: canary }\n'), {'auth_token': 'canary'},
                  'canary')


def test_no_bearer_token_reaches_the_browser_in_operator_mode():
    trust = Operator()
    account = trust.account()
    token = minting.user(account.user, account.key, bearer_token=True)
    first, peers = with_each_release(trust.configuration('MEMORY', [account]))
    check_secrets(first, peers, {'jwt': token}, token)


if __name__ == '__main__':
    nodes.main(globals())
