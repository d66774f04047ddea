#!/usr/bin/env python3
"""What the dashboard calls servers, clients and their traffic."""

from tests import harness as server
from tests.control.insight.dashboard_test import ACCOUNTS, visit
from tests.control.insight.stage import Steady
from tests.harness import local, nodes


def test_a_feed_is_named_and_no_subject_gets_the_rate_of_all():
    node = nodes.Node(nodes.BINARY, 'n1', workers=1)
    Steady(node, 'screen', subscribe=['feed.*'])
    Steady(node, 'feed', [f'feed.S{number}' for number in range(100)], each=2)
    page = visit(node)
    page.wait_for_rows('Busiest publishers',
                       lambda rows: rows and rows[0][:3] == ['feed', 'n1', '–'])
    page.wait_for_text('#findings', 'feed on n1 publishes', 'a second to several subjects')
    assert page.value('errors') == []


def test_servers_and_clients_without_a_name_go_by_what_is_known_of_them():
    path, route_port = server.folder() / 'socket', server.free_port()
    routes = f'routes: ["nats://127.0.0.1:{route_port}"]'
    first = server.Server(workers=1, config=f'''{ACCOUNTS} unix_socket {{ path: "{path}" }}
        cluster {{ name: c, listen: "127.0.0.1:{route_port}" }}''')
    port, http_port = server.free_port(), server.free_port()
    second = server.Server(workers=1, listen=False, port=port, http_port=http_port, config=f'''
        port: {port}, http: "127.0.0.1:{http_port}", {ACCOUNTS}
        cluster {{ name: c, listen: "127.0.0.1:-1", {routes} }}''')
    names = [f'127.0.0.1:{each.port}' for each in (first, second)]
    clients = {address: server.connect(to, 'shop') for address, to in (
        ('127.0.0.1:', first), ('shared memory, pid', local.Rings(path)),
        ('Unix socket, pid', local.unix(path)))}
    page = visit(first)
    page.wait_for_rows('Nodes', lambda rows: sorted(row[0] for row in rows) == sorted(names))
    page.wait_for_text('aside p, title', names[0] + 'Wirebird', names[0] + ' – Wirebird')
    page.open('connections', 'Connections')
    page.wait_for_rows('Connections', lambda rows: all(
        any(row[0] == f'shop (client {each.cid})' and row[4].startswith(address) for row in rows)
        for address, each in clients.items()))
    page.open('node?id=' + second.json_of('/varz')['server_id'], 'Node ' + names[1])
    second.kill()
    page.open('overview', 'Overview')
    page.wait_for_text('#findings', f'Node {names[1]} was lost')
    page.open('events', 'Events')
    page.wait_for_rows('Events', lambda rows: ['node lost', names[1]] in [row[1:3] for row in rows])
    assert page.value('errors') == []


if __name__ == '__main__':
    server.main(globals())
