#!/usr/bin/env python3
"""Grafana's queries, the dashboard and `wirebird top` agree on a known load.

In a JetStream cluster, routes and storage engines carry many times the traffic of the clients. The
load is paced by the clock, so each check waits for a period in which the machine has kept up."""

import contextlib
import json
import math
import re

from tests.control.commands.invoking import start
from tests.control.insight.browser import Browser
from tests.control.insight.stage import Steady
from tests.engine import engines
from tests.harness import PATIENCE, Failure, Server, expect, main, retry, wait_for
from tests.monitoring import grafana

RATE, SIZE = 100, 200  # Steady publishes 20 times a second
ACCOUNTS = '''accounts { SHOP { jetstream: true, users: [{user: shop, password: shop}] } }
authorization { timeout: 60 }\n'''
# Messages a second that the clients of each node publish and receive, and their subscriptions.
LOAD = {'n1': (RATE, 0, 1), 'n2': (0, RATE, 1), 'n3': (0, RATE, 1)}
CLIENTS = 4  # engines.cluster() leaves one on n1, with the subscription of its inbox


def start_load(servers):
    """A stream with three replicas stores what n1 gets. n3's reader gets the stream's copies."""
    session = servers[0].client('shop')
    engines.insist(session, 'STREAM.CREATE.ORDERS', name='ORDERS', subjects=['orders.*'],
                   storage='memory', num_replicas=3, republish={'src': '>', 'dest': 'copy.>'})
    session.close()
    Steady(servers[0], 'checkout', ['orders.new'], each=RATE // 20, user='shop', size=SIZE)
    Steady(servers[1], 'billing', subscribe=['orders.new'], user='shop')
    Steady(servers[2], 'audit', subscribe=['copy.>'], user='shop')


def wait_for_figures(what, read, wanted):
    """Each wanted figure must be within 15 %, and one of 0 below 3."""
    last = None

    def agrees():
        nonlocal last
        last = read()
        return all(abs(last.get(key, math.nan) - value) <= (0.15 * value or 3)
                   for key, value in wanted.items())
    try:
        wait_for(what, agrees, 2 * PATIENCE, pause=0.3)
    except Failure as failure:
        raise Failure(f'{failure}: {last} is not {wanted}') from None


def check_grafana(prometheus, unnamed):
    def wait_for_panel(title, wanted):
        wait_for_figures(title, lambda: prometheus.shown_in(title), wanted)

    address = f'127.0.0.1:{unnamed.http_port}'
    wait_for_panel('Messages', {f'{name} {way}': figures[i] for name, figures in LOAD.items()
                                for i, way in enumerate(('in', 'out'))} | {address + ' in': 0})
    wait_for_panel('Payload', {'n1 in': RATE * SIZE, 'n2 out': RATE * SIZE})
    wait_for('the names of peers', lambda: 'n1 to n2' in prometheus.shown_in('Messages to peers'))
    wait_for_panel('Stored messages', {'SHOP ORDERS': RATE})
    wait_for_panel('Subscriptions', {'': 3})
    wait_for_panel('Clients', {'': CLIENTS})
    wait_for('all servers', lambda: prometheus.shown_in('Servers') == {'up': 4, 'down': 0})
    for title, panel in grafana.panels().items():
        legends = list(prometheus.shown_in(title))
        assert legends or 'noValue' in panel['fieldConfig']['defaults'], title
        assert not [each for each in legends if '127.0.0.1' in each.replace(address, '')], legends
    # An empty list of faults is good news. Panels of unused features are in collapsed rows.
    for title in set(grafana.panels(with_collapsed=False)) - {
            'Drops', 'Streams in trouble', 'Consumers in trouble', 'Consumer backlog',
            'Links with refused interest'}:
        wait_for('data in ' + title, lambda: prometheus.shown_in(title), pause=0.3)


def check_top(entry):
    def top(*words):
        """A loaded machine may hold up the monitoring port for longer than top waits."""
        def attempt():
            child = start('top', '--count', 1, '-s', f'127.0.0.1:{entry.http_port}', *words)
            out, error = child.communicate(timeout=PATIENCE)
            assert child.returncode == 0 or 'no response within' in error, error
            return out
        return retry('top', attempt)

    wanted = {(name, i): figure for name, figures in LOAD.items()
              for i, figure in enumerate(figures)}
    rows = []

    def read_json():
        rows[:] = map(json.loads, top('--json').splitlines())
        return {(row['server'], i): row[key] for row in rows for i, key in enumerate((
            'in_client_msgs_rate', 'out_client_msgs_rate', 'client_subscriptions',
            'in_client_bytes_rate'))}

    def read_text():
        table = top().partition('CLIENTS ONLY')[2].split('\n\n')[0].splitlines()[1:]
        return {(cells[2], i): float(cells[column]) for cells in map(str.split, table)
                for i, column in enumerate((4, 5, 3))}

    wait_for_figures('the JSON of top', read_json, wanted | {('n1', 3): RATE * SIZE})
    # The other figures include the routes and the engine.
    assert all(row['subscriptions'] > 20 and row['in_msgs_rate'] > RATE / 2 for row in rows), rows
    wait_for_figures('the text of top', read_text, wanted)
    assert sum(line.startswith('n1 ') for line in top().splitlines()) == 1
    assert 'CLIENTS ONLY' not in top('--limit', 0)


def number_in(text):
    found = re.match(r'([\d.]+)(k?)', text)
    return float(found[1]) * (1000 if found[2] else 1) if found else math.nan


def check_dashboard(entry):
    def cells(title, *columns):
        return {(row[0], i): number_in(row[column]) for row in page.wait_for_rows(title, bool)
                for i, column in enumerate(columns)}

    with contextlib.closing(Browser()) as page:
        page.visit(f'http://127.0.0.1:{entry.http_port}/')
        wait_for_figures('the tiles', lambda: {name: number_in(text) for name, text in page.value(
            'all(".tile").map(one => [one.children[0].textContent, one.children[1].textContent])')},
            {'Connections': CLIENTS, 'Published': RATE, 'Delivered': 2 * RATE})
        wait_for_figures('the nodes', lambda: cells('Nodes', 5, 6), {
            (name, i): figures[i] for name, figures in LOAD.items() for i in (0, 1)})
        page.open('accounts', 'Accounts')
        wait_for_figures('the accounts', lambda: cells('Accounts', 4, 5, 3),
                         {('SHOP', 0): RATE, ('SHOP', 1): 2 * RATE, ('SHOP', 2): 3})
        expect(page.value('errors'), [])


def test_all_views_show_what_the_clients_of_a_jetstream_cluster_do():
    unnamed = Server(workers=1)
    servers = engines.cluster(3, ACCOUNTS, user='shop', workers=1)
    prometheus = grafana.Prometheus([*servers, unnamed])
    start_load(servers)
    check_top(servers[0])
    check_grafana(prometheus, unnamed)
    check_dashboard(servers[1])
    unnamed.kill()
    wait_for('a server that is down', pause=0.3,
             condition=lambda: prometheus.shown_in('Servers') == {'up': 3, 'down': 1})


if __name__ == '__main__':
    main(globals())
