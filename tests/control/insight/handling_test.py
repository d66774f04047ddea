#!/usr/bin/env python3
"""The dashboard keeps the operator's place, and its details of MQTT, buckets and the console."""

from tests.control.insight.dashboard_test import the_browser, visit
from tests.control.insight.stage import Steady
from tests.control.insight.statements_test import with_each_release
from tests.engine import engines
from tests.harness import Server, certificates, cleanup, expect, free_port, mqtt, mqtt5, nodes

ARROW_DOWN = 'ArrowDown', 40
FILTER = '[aria-label="Filter Connections"]'


def wait_for_names(page, *wanted):
    page.wait_for_rows('Connections', lambda rows: tuple(row[0] for row in rows) == wanted)


def test_a_search_finds_rows_that_are_not_loaded_and_the_address_restores_it():
    first, peers = with_each_release()
    # Closed connections make lists as long as open ones, and need no descriptors.
    for name, node in zip('nabc', [first, *peers]):
        node.client(name='needle-' + name).close()
        for number in range(260):
            node.client(name=f'device{number}').close()
    page = visit(first, 'connections')
    page.choose('State', 'closed')
    page.wait_for_status('Connections', '25 of 1,044 rows')
    page.click('th button', 'Client')
    page.click('th button', 'Client')
    wanted = ['needle-' + name for name in 'ncba']
    page.wait_for_rows('Connections', lambda rows: [row[0] for row in rows[:5]] == [
        *wanted, 'device259'])
    page.type(FILTER, 'NEEDLE')
    wait_for_names(page, *wanted)
    page.reload()
    wait_for_names(page, *wanted)
    page.click('td a', 'needle-a')
    page.wait_for_text('dl', 'needle-a', 'closed')
    page.value('history.back()')
    wait_for_names(page, *wanted)
    expect(page.value(f'[all({FILTER!r})[0].value, all("select")[1].value]'), ['NEEDLE', 'closed'])
    page.type(FILTER, 'peer1 needle')
    wait_for_names(page, 'needle-b')
    page.type(FILTER, 'haystack')
    page.wait_for_status('Connections', 'No row matches the filter.')
    expect(page.value('errors'), [])


def test_views_follow_a_node_through_its_restart():
    def start_second():
        return nodes.Node(nodes.BINARY, 'n2', '', [first.route_port], workers=1)
    first = nodes.Node(nodes.BINARY, 'n1', workers=1)
    second = start_second()
    first.client(name='elsewhere')
    second.client(name='before')
    page = visit(first, 'connections')
    page.choose('Node', 'n2')
    wait_for_names(page, 'before')
    connection = page.value('all("td a")[0].hash.slice(2)')
    second.kill()
    page.wait_for_status('Connections', 'Unknown, because no node has answered.')
    second = start_second()
    second.client(name='after')
    wait_for_names(page, 'after')
    page.click('td a', 'n2')
    page.wait_for_text('dl', second.json_of('/varz')['server_id'])
    expect(page.value('location.hash'), '#/node?id=n2')
    # The new client has the id of the old one.
    page.open(connection, 'Connection')
    page.wait_for_text('.note', 'Its node has restarted')
    expect(page.value('errors'), [])


def test_the_focus_stays_on_a_drop_down_and_on_a_client_whose_row_moves():
    node = nodes.Node(nodes.BINARY, 'n1', cluster=None, workers=1)
    clients = {name: node.client(name=name) for name in ('ant', 'bee', 'cat')}
    node.client(name='gone').close()
    page = visit(node, 'connections?connections.sort=-subs')
    wait_for_names(page, 'ant', 'bee', 'cat')
    page.value('all("td a").find(one => one.text === "bee").focus()')
    for name, count, order in ('bee', 1, 'bee ant cat'), ('cat', 2, 'cat bee ant'), (
            'ant', 3, 'ant cat bee'):
        for number in range(count):
            clients[name].subscribe(f'a{number}')
        wait_for_names(page, *order.split())
        expect(page.value('document.activeElement.text'), 'bee')
    page.value('all("select")[1].focus()')
    page.press(*ARROW_DOWN)
    wait_for_names(page, 'gone')
    expect(page.value('[document.activeElement.ariaLabel, errors]'), ['State', []])


def test_the_server_searches_a_clients_long_list_of_subscriptions():
    first = nodes.Node(nodes.BINARY, 'n1', workers=1)
    second = nodes.Node(nodes.BINARY, 'n2', '', [first.route_port], workers=1)
    client = second.client()
    client.command(''.join(f'SUB item.{number} {number}\r\n' for number in range(1200)))
    page = visit(first, f'connection?node={client.info["server_id"]}&cid={client.cid}')
    page.wait_for_status('Subscriptions', '25 of 1,200 rows')
    page.type('[aria-label="Filter Subscriptions"]', 'ITEM.1199')
    page.wait_for_rows('Subscriptions', lambda rows: [row[0] for row in rows] == ['item.1199'])
    expect(page.value('[all("#failure")[0].textContent, errors]'), ['', []])


def test_mqtt_and_buckets_are_shown_in_their_own_terms():
    port = free_port()
    node = engines.Node(f'mqtt {{ listen: "127.0.0.1:{port}" }}', workers=1)
    for kind, name in (mqtt.Device, 'lamp'), (mqtt5.Device5, 'lamp5'):
        device = kind(node, port)
        device.login(name, clean=False)
        device.subscribe('home/#', 'v1.2/+/Living Room', qos=1)
    client = node.client()
    engines.add_stream(client, 'KV_flags', subjects=['$KV.flags.>'], max_age=90 * 10**9)
    engines.add_stream(client, 'OBJ_files', subjects=['$O.files.>'])
    Steady(node, 'sensor', ['v1//2.x', 'long.' * 43 + 'tail'])
    page = visit(node, 'connections?connections.filter=mqtt')
    page.wait_for_rows('Connections', lambda rows: [row[:6:5] for row in rows] == [
        ['lamp', 'mqtt'], ['lamp5', 'mqtt']])
    page.click('td a', 'lamp5')
    page.wait_for_rows('Subscriptions', lambda rows: sorted(row[:2] for row in rows) == [
        ['home/#', 'home.>'], ['v1.2/+/Living Room', 'v1//2.*.Living/%20Room']])
    page.open('subjects', 'Subjects')
    page.wait_for_text('td', 'v1//2.x MQTT: v1.2/x')
    page.type('[aria-label="Filter Busiest publishers"]', 'nothing')
    page.wait_for_status('Busiest publishers', 'No row matches the filter.')
    page.type('[aria-label="Filter Busiest publishers"]', 'SENS')
    page.wait_for_rows('Busiest publishers', lambda rows: [row[0] for row in rows] == ['sensor'])
    page.click('td a', 'long.long')
    page.wait_for_text('.note', 'only the front of this long subject')
    page.open('streams', 'Streams')
    page.wait_for_rows('Buckets', lambda rows: [row[:6:5] for row in rows] == [
        ['flags', '1 min 30 s'], ['files', '–']])
    page.wait_for_text('th', 'Keys, with deleted')
    page.wait_for_status('Streams', 'There are no streams.')
    page.wait_for_status('Consumers', 'There are no consumers.')
    page.click('#internal')
    page.reload()
    page.wait_for_text('td', '$MQTT_sess', 'MQTT client lamp')
    page.click('td a', 'files')
    assert 'Subjects in use' not in page.wait_for_text('dl', 'files (objects)')
    expect(page.value('errors'), [])


def test_the_console_shows_each_message_once_and_only_to_its_user():
    def submit(form, answer, **fields):
        for name, text in fields.items():
            page.type('#console_' + name, text)
        page.click(f'#console_{form} button')
        page.wait_for_text('#console_state', answer)

    def rows():
        return page.value('all("#console_messages tr").map(one => one.cells[4].textContent)')
    node = Server(workers=1, config=f'''
        websocket {{ listen: "127.0.0.1:{free_port()}", no_tls: true }}
        authorization {{ users: [{{user: a, password: a}}, {{user: b, password: b}}] }}''')
    other = node.client('b').subscribe('m.>')
    page = visit(node, 'console')
    page.type('#console_user', 'a')
    page.type('#console_secret', 'a')
    page.value('''[1, 2].forEach(detail => all("#console_login button")[0].dispatchEvent(
        new MouseEvent("click", {detail, bubbles: true, cancelable: true})))''')
    page.wait_for_text('#console_state', 'Connected to')
    submit('subscribe', 'Subscribed to m.*', pattern='m.*')
    submit('subscribe', 'Already subscribed to m.*')
    submit('publish', 'Not published', subject='m.*', payload='wild')
    submit('publish', 'Published to m.a', subject='m.a', payload='first')
    expect(other.take().body, 'first')
    other.publish('m.b', 'second', headers={'Colour': '<b>red'})
    page.wait_for_text('#console_messages', 'second')
    expect(rows(), ['Colour: <b>redsecond', 'first'])
    submit('login', 'Not connected.')
    submit('login', 'Connected to', user='b', secret='b')
    expect((rows(), page.value('errors')), ([], []))


def test_the_dashboard_works_over_https_and_in_dark_mode():
    port, page = free_port(), the_browser()
    Server(workers=1, listen=False, wait='ready', config=f'''{certificates.block()}
        listen: "127.0.0.1:{free_port()}", https: "127.0.0.1:{port}"''')
    page.call('Emulation.setEmulatedMedia',
              features=[{'name': 'prefers-color-scheme', 'value': 'dark'}])
    cleanup.callback(page.call, 'Emulation.setEmulatedMedia', features=[])
    page.visit(f'https://127.0.0.1:{port}/')
    page.wait_for_text('#findings', 'Nothing needs attention')
    ink, ground = (sum(map(int, page.value(
        f'getComputedStyle(all(".tile")[0]).{name}.match(/\\d+/g)')))
        for name in ('color', 'backgroundColor'))
    assert ink > 600 and ground < 150, (ink, ground)
    expect(page.value('errors'), [])


if __name__ == '__main__':
    nodes.main(globals())
