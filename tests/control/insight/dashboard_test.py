#!/usr/bin/env python3
"""The dashboard in Chromium, on a tier of two Wirebird nodes and a nats-server.

WIREBIRD_SCREENSHOTS=FOLDER saves a picture of each view. WIREBIRD_DASHBOARD_SECONDS=N, for a quiet
machine, fails the test if the dashboards take longer to name a fault."""

import atexit
import functools
import json
import os
import re
import subprocess
import time

from tests import harness as server
from tests.control.insight.browser import Browser
from tests.control.insight.stage import Steady, wait_for_page
from tests.harness import Client, nodes

MARKUP = '<img/src=x/onerror=errors.push(1)>'
ACCOUNTS = '''accounts { SHOP { users: [{user: shop, password: shop}]
                                mappings { "old.*": "orders.{{wildcard(1)}}" } } }
authorization { timeout: 60 }\n'''


@functools.cache
def the_browser():
    made = Browser()
    atexit.register(made.close)
    return made


def start_tier(more=''):
    """Returns two Wirebird nodes, which have WebSocket listeners, and a nats-server."""
    def wirebird(name, routes):
        listener = f'websocket {{ listen: "127.0.0.1:{server.free_port()}", no_tls: true }}\n'
        return nodes.Node(nodes.BINARY, name, listener + more, routes, workers=1)
    first = wirebird('n1', [])
    return first, wirebird('n2', [first.route_port]), nodes.Node(
        nodes.NEWER[-1], 'n3', more, [first.route_port])


def visit(node, view=''):
    the_browser().visit(f'http://127.0.0.1:{node.http_port}/' + (view and '#/' + view))
    return the_browser()


def test_any_node_names_the_flooder_its_subject_a_misspelt_subject_and_a_killed_node():
    first, second, nats = start_tier()
    Steady(first, 'billing', subscribe=['orders.new'])
    for viewed, flooded in (first, second), (second, first):
        page = visit(viewed)
        page.wait_for_text('#state', '3 nodes up')
        name = 'n2' if flooded is second else 'n1'
        began = time.monotonic()
        flooder = Steady(flooded, 'flooder-' + name, ['orders.new'], each=1000)
        mistaken = Client(flooded)
        mistaken.publish('ordres.' + name)
        mistaken.flush()
        nats.kill()
        page.wait_for_text('#findings', f'flooder-{name} on {name} publishes', 'to orders.new',
                           f'ordres.{name} find no subscriber', 'Node n3 was lost')
        took = time.monotonic() - began
        print(f'       named after {took:.1f} s')
        assert took <= float(os.environ.get('WIREBIRD_DASHBOARD_SECONDS', 'inf')), took
        page.wait_for_text('#state.bad', '1 node down')
        page.open('nodes', 'Nodes')
        page.wait_for_text('.node.lost', 'n3')
        red, green, blue = map(int, page.value(
            'getComputedStyle(all(".node.lost rect")[0]).stroke.match(/\\d+/g)'))
        assert red > 2 * max(green, blue), (red, green, blue)
        page.open('events', 'Events')
        page.wait_for_rows('Events', lambda rows: ['node lost', 'n3'] in [row[1:3] for row in rows])
        flooder.stop()
        if viewed is first:
            nats = nodes.Node(nodes.NEWER[-1], 'n3', '', [first.route_port, second.route_port])
    second.kill()
    page.wait_for_text('#state.bad', 'no answer')
    assert page.value('errors') == []


def check_tables(page):
    page.open('connections', 'Connections')
    page.wait_for_rows('Connections', lambda rows: len(rows) == 5 and rows[0][:3] == [
        'checkout', 'n2', 'SHOP'])
    page.click('th button', 'Client')
    ordered = page.wait_for_rows('Connections', lambda rows: rows[-1][0] == 'worker')
    page.click('th button', 'Client')
    page.wait_for_rows('Connections', lambda rows: [row[0] for row in rows] == [
        row[0] for row in reversed(ordered)])
    page.type('input[type=search]', 'N3 aud')
    page.wait_for_rows('Connections', lambda rows: [row[0] for row in rows] == ['audit'])
    page.click('td a', 'audit')
    page.wait_for_rows('Subscriptions', lambda rows: rows and rows[0][0] == 'orders.>')
    return page.value('location.hash.slice(2)')


def check_trace(page, reader):
    def trace(subject, *wanted):
        """Tries again, because the form waits only 2 s for the servers."""
        def attempt():
            page.click('#trace_form button')
            text = page.wait('all("#trace_result")[0].textContent', lambda text: text != 'Tracing…')
            return all(part in text for part in wanted)
        page.type('#trace_subject', subject)
        server.wait_for(f'a trace with {wanted}', attempt)

    def log_in(password, wanted):
        page.type('#console_user', 'shop')
        page.type('#console_secret', password)
        page.click('#console_login button')
        page.wait_for_text('#console_state', wanted)
    page.open('trace', 'Trace')
    trace('old.traced', 'Log in first')
    log_in('wrong', 'Not connected: Authorization Violation')
    log_in('shop', 'Connected to')
    trace('two words', 'no blanks')
    trace('nowhere', 'None that this account can see')
    trace('old.traced', 'mapped toorders.traced', 'by routen2', 'subscribertraced reader',
          'by routen3', 'subscriberaudit', 'queue group pickersworker', '3 subscribers')
    # A message from the same node follows the trace on the route.
    page.open('console', 'Console')
    page.type('#console_subject', 'orders.traced')
    page.type('#console_payload', 'real')
    page.click('#console_publish button')
    assert reader.take().body == 'real' and not reader.messages
    page.open('trace', 'Trace')


def test_every_view_works_at_desktop_and_phone_width():
    first, second, nats = start_tier(ACCOUNTS)
    Steady(second, 'checkout', ['orders.new'], each=20, user='shop')
    Steady(first, MARKUP, [MARKUP, 'long' * 100], user='shop')
    Steady(nats, 'audit', subscribe=['orders.>'], user='shop')
    Steady(first, 'worker', subscribe=['orders.* pickers'], user='shop')
    reader = Client(second, 'shop', name='traced reader')
    reader.subscribe('orders.traced')
    for subject in 'orders.traced', 'orders.>':
        first.wait_for_interest(subject)
    history = wait_for_page(second, '/historyz', lambda page: sum(map(bool, page['in_msgs'])) >= 3)
    page = visit(first)
    opened = page.value('performance.timeOrigin')
    assert history['times'][-2] < opened
    page.wait(f'''Object.values(Chart.instances)[0].data.datasets[0].data
                  .some(({{x, y}}) => x < {opened} && y > 0)''')
    assert page.value('Object.values(Chart.instances)[0].scales.y.ticks.length') > 1
    connection = check_tables(page)
    check_trace(page, reader)
    node = 'node?id=' + second.get('/varz').json['server_id']
    views = [('overview', 'Overview', '#findings', MARKUP + ' find no subscriber'),
             ('nodes', 'Nodes', '.topology', 'nats-server'),
             (node, 'Node n2', 'main', 'since start'),
             ('connections', 'Connections', 'tbody', MARKUP),
             (connection, 'Connection', 'main', 'orders.>'),
             ('subjects', 'Subjects', 'tbody', 'longlong'),
             ('subject?name=orders.new&account=SHOP', 'Subject', '.tree', 'orders.> in SHOP'),
             ('accounts', 'Accounts', 'tbody', 'SHOP'),
             ('account?name=SHOP', 'Account', 'tbody', 'old.*'),
             ('services', 'Services', 'tbody', 'orders.*queueSHOP'),
             ('events', 'Events', 'tbody', 'node joined'),
             ('trace', 'Trace', 'main', 'never delivered'),
             ('console', 'Console', 'main', 'Log out')]
    for width in 1400, 375:
        page.resize(width, 800)
        for view, title, selector, text in views:
            page.open(view, title)
            page.wait_for_text(selector, text)
            page.wait('[all("img").length, all("#failure")[0].textContent, errors, '
                      'document.documentElement.scrollWidth <= innerWidth]',
                      lambda state: state == [0, '', [], True])
            assert page.value('''all("nav a").map(one => one.getBoundingClientRect())
                .every(box => box.left >= 0 && box.right <= innerWidth)''')
            if folder := os.environ.get('WIREBIRD_SCREENSHOTS'):
                page.screenshot(f'{folder}/{title.split()[0].lower()}-{width}.png')
    page.resize(1400, 900)
    origins = page.value(
        'performance.getEntriesByType("resource").map(one => new URL(one.name).host)')
    assert set(origins) == {f'127.0.0.1:{first.http_port}'}, set(origins)


def test_latency_is_shown_and_internal_subjects_are_left_out_unless_asked():
    first, second, nats = start_tier(ACCOUNTS)
    Steady(second, 'checkout', ['orders.new', '$JS.API.INFO', '_INBOX.a.b'], each=2, user='shop')
    Steady(first, 'billing', subscribe=['orders.new'], user='shop')
    Steady(nats, 'audit', subscribe=['orders.>'], user='shop')
    page = visit(first)
    page.wait_for_rows('Nodes', lambda rows: [
        [bool(re.fullmatch(r'[\d.]+ [nµm]?s', cell)) for cell in row[7:9]] for row in rows
    ] == [[True, True], [True, True], [False, False]])
    page.wait('all(".tile").map(one => one.textContent).join()',
              lambda text: re.search(r'Median latency[\d.]+ .?sp99: \d.*No subscriber0/s', text))
    page.wait_for_rows('Busiest subjects', lambda rows: [row[0] for row in rows] == ['orders.new'])
    page.wait_for_text('#findings', 'The nodes that were checked have no findings')

    def subscriptions_are(condition):
        page.wait_for_rows('Accounts', lambda rows: condition(
            {row[0]: int(row[3].replace(',', '')) for row in rows if row[3] not in '0–'}))
    page.open('accounts', 'Accounts')
    subscriptions_are(lambda counts: counts == {'SHOP': 2})
    page.open('node?id=' + nats.get('/varz').json['server_id'], 'Node n3')
    page.wait_for_text('dl', 'Subscriptions1CPU')
    page.click('#internal')
    page.wait_for_text('dl', 'Subscriptions1With internal subscriptions')
    page.click('nav a', 'Accounts')
    subscriptions_are(lambda counts: counts.get('$SYS', 0) > 10)
    page.click('nav a', 'Subjects')
    page.wait_for_text('tbody', '$JS.API.INFO', '_INBOX.>')
    assert page.value('errors') == []


LATENCY_POINTS = '''Object.values(Chart.instances)
    .find(chart => chart.canvas.ariaLabel.startsWith('Latency')).data.datasets[1].data'''


def test_the_latency_chart_dates_a_spike_from_before_the_dashboard_was_opened():
    first, second, _ = start_tier()
    Steady(second, 'echo', ['a'], subscribe=['a'])
    history = wait_for_page(second, '/historyz', lambda page: sum(
        map(bool, page['latency_p99_ns'])) >= 3)
    page = visit(first)
    opened = page.value('performance.timeOrigin')
    page.wait(f'{LATENCY_POINTS}.some(({{x}}) => x < {opened})')
    page.wait(f'{LATENCY_POINTS}.some(({{x}}) => x > {opened} + 3000)')
    # No machine pauses for this long. The other node's history now has one such second.
    spike_ms, spike_ns = history['times'][1], 3_000_000_000_000
    page.value(f'''void (window.fetch = (real => async (target, options) => {{
        const response = await real(target, options);
        if (!response.ok || !String(target).includes('endpoint=historyz')) return response;
        const history = await response.json();
        history.times.forEach((time, i) => {{
          if (time === {spike_ms}) history.latency_p99_ns[i] = {spike_ns};
        }});
        return Response.json(history);
      }})(window.fetch))''')
    node = 'node?id=' + second.get('/varz').json['server_id']
    for view, title, seconds in (node, 'Node n2', 3600), ('overview', 'Overview', 300):
        page.open(view, title)
        page.wait(f'''(choice => choice.options.length && (choice.value = {seconds},
            choice.dispatchEvent(new Event('change'))))(all('[aria-label="Time range"]')[0])''')
        spike, = page.wait(f'{LATENCY_POINTS}.filter(({{y}}) => y === {spike_ns})')
        # The page's clock is late by the time that the answer took.
        assert -1000 * seconds / 300 <= spike['x'] - spike_ms <= 20_000, (spike, spike_ms)
        assert spike['x'] <= page.value('Date.now()')
    assert page.value('errors') == []


def test_replaced_messages_are_shown_by_nodes_that_count_them():
    """tests/control/flow_test.py shows the counters of a server. A nats-server lacks them."""
    first, second, _ = start_tier()
    screens = [node.client(name='screen') for node in (first, second)]
    page = visit(first)
    page.wait_for_text('#state', '3 nodes up')
    page.value('''void (window.fetch = (real => async (target, options) => {
        const response = await real(target, options);
        if (!response.ok) return response;
        const answer = await response.json();
        const counts = is_self => is_self
          ? {dropped_msgs: 50, replaced_msgs: 40, conflated_msgs: 7000, unreported_msgs: 3}
          : {dropped_msgs: 9, replaced_msgs: undefined, conflated_msgs: undefined};
        for (const {status = {}, is_self} of answer.nodes ?? [])
          Object.assign(status, counts(is_self));
        for (const one of Array.isArray(answer.connections) ? answer.connections : [])
          one.wirebird = {dropped_bytes: 800, ...counts(!String(target).includes('node='))};
        return Response.json(answer);
      })(window.fetch))''')
    page.wait_for_text('.tile', '59 msgs dropped, 40 of them replaced')
    page.open('connections', 'Connections')
    page.wait_for_rows('Connections', lambda rows: sorted(row[0] for row in rows) == [
        'screen 50 dropped, 40 of them replaced 7k conflated', 'screen 9 dropped'])
    for node, name, screen in zip((first, second), ('n1', 'n2'), screens):
        node_id = node.get('/varz').json['server_id']
        for view, title in ((f'connection?node={node_id}&cid={screen.cid}',
                             'Connection'), (f'node?id={node_id}', 'Node ' + name)):
            page.open(view, title)
            if node is first:
                page.wait_for_text('dl', 'ropped50', 'Of these, replaced40',
                                   'Conflated by an interval7,000')
            else:
                assert 'replaced' not in page.wait_for_text('dl', 'ropped9')
    assert page.value('errors') == []


def test_services_and_events_describe_the_clients_of_other_nodes():
    first, second, nats = start_tier(ACCOUNTS)
    login = {'user': 'shop', 'pass': 'shop'}
    members = [node.client(name='till\u202e1', **login) for node in (second, second, nats)]
    for member, subject in zip(members, ('pay', 'pay', 'ship')):
        member.command(f'SUB {subject} q 1\r\n')
    members[0].command('PUB pay 0\r\n\r\n' * 7 + 'PUB a\u202eb 0\r\n\r\n')
    page = visit(first)
    page.wait_for_text('#findings', r'Messages to a\u202eb find no subscriber')
    page.open('services', 'Services')
    page.wait_for_rows('Services', lambda rows: [(row[0], row[5], row[7]) for row in rows] == [
        ('pay', '2', '7'), ('ship', '1', '–')])
    page.open('events', 'Events')
    page.wait_for_rows('Events', lambda rows: any(
        row[3].startswith(r'till\u202e1 from') and row[4:] == ['shop', 'SHOP'] for row in rows))
    assert page.value('errors') == []


def test_a_single_server_below_a_base_path_shows_announced_services():
    class BelowBasePath(nodes.Node):
        def get(self, target, *more):
            return super().get('/mon' + target, *more)
    node = BelowBasePath(nodes.BINARY, 'alone',
                         'http_base_path: "/mon"\nservices { catalogue: true }',
                         cluster=None, workers=1)
    service = subprocess.Popen(
        [nodes.BINARY, 'reply', '-s', f'127.0.0.1:{node.port}', '$SRV.>', json.dumps({
            'name': 'orders', 'id': 'A', 'version': MARKUP,
            'endpoints': [{'name': 'get', 'subject': 'orders.get'}]})], stdout=subprocess.DEVNULL)
    nodes.cleanup.callback(service.close)
    page = the_browser()
    page.visit(f'http://127.0.0.1:{node.http_port}/mon#/services')
    page.wait_for_rows('Services', lambda rows: rows and rows[0][:4] == [
        'orders', 'nats', '$G', MARKUP])
    page.open('trace', 'Trace')
    page.wait_for_text('pre', 'websocket { listen: "127.0.0.1:8080", no_tls: true, '
                       f'allowed_origins: ["http://127.0.0.1:{node.http_port}"] }}')
    page.type('#trace_subject', '$SRV.PING')
    page.click('#trace_form button')
    page.wait_for_text('.tree', '$SRV.> in $G')
    assert page.value('errors') == []


def test_monitor_allow_keeps_other_sites_from_reading_endpoints():
    node, site, page = server.Server(config='ping_max: 2'), server.Server(), the_browser()

    def readable_from(origin):
        page.call('Page.navigate', url=origin + '/healthz')
        page.wait(f'origin === "{origin}" && document.readyState === "complete"')
        return page.call('Runtime.evaluate', awaitPromise=True, expression=f'''
            fetch("http://127.0.0.1:{node.http_port}/varz").then(() => true, () => false)
        ''')['result']['value']

    origins = [f'http://127.0.0.1:{site.http_port}', f'http://localhost:{site.http_port}',
               f'http://127.0.0.1:{node.http_port}']
    server.expect([readable_from(each) for each in origins], [True, True, True])
    assert node.reload('monitor_allow: ["127.0.0.1"]')
    server.expect([readable_from(each) for each in origins], [False, False, True])
    assert visit(node).value('errors') == []


if __name__ == '__main__':
    nodes.main(globals())
