#!/usr/bin/env python3
"""What the dashboard calls servers, clients and their traffic."""

from tests import harness as server
from tests.control.insight.dashboard_test import ACCOUNTS, visit
from tests.control.insight.stage import Steady
from tests.harness import local, nodes


def test_a_feed_is_no_flood_and_no_subject_gets_the_rate_of_all():
    def set_busiest_worker(share):
        """A loaded machine must not decide whether the node counts as saturated."""
        page.value(f'window.busiest = {share}')

    node = nodes.Node(nodes.BINARY, 'n1', workers=1)
    Steady(node, 'screen', subscribe=['feed.*', 'orders'])
    page = visit(node)
    page.value('''void (window.fetch = (real => async (target, options) => {
        const response = await real(target, options);
        if (!response.ok || !String(target).includes('tierz')) return response;
        const tier = await response.json();
        for (const {status = {}} of tier.nodes ?? []) status.busiest_worker = window.busiest;
        return Response.json(tier);
      })(window.fetch))''')
    set_busiest_worker(0.2)
    Steady(node, 'feed', [f'feed.S{number}' for number in range(100)], each=2)
    page.wait('''all("#findings")[0].textContent.includes("Nothing needs attention") &&
                 /several[\\d.]+k/.test(table("Busiest publishers").textContent)''')
    set_busiest_worker(0.95)
    page.wait_for_text('#findings', 'feed on n1 publishes', 'a second to several subjects')
    set_busiest_worker(0.2)
    page.wait_for_text('#findings', 'Nothing needs attention')
    # Beside other publishers, it is a surge, because the node was quiet a moment ago.
    Steady(node, 'checkout', ['orders'], each=2)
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
