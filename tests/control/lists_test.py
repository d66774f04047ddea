#!/usr/bin/env python3
"""Lists of subscriptions are whole, and the workers filter and page them."""

import concurrent.futures
import json
import resource
import signal
import socket
import threading

from tests.harness import PATIENCE, Server, UnixConnection, ask, expect, folder, main, wait_for

ACCOUNTS = '''accounts {
  A { users: [{user: a, password: a}] }
  B { users: [{user: b, password: b}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
'''
EACH = 2000


def crowded():
    """Returns a server whose list takes several pieces and a stream, and its subscriptions."""
    node = Server(config=ACCOUNTS, workers=2)
    clients = [node.client(user) for user in 'aaab']
    for client in clients:
        client.command(''.join(f'SUB orders.{client.cid}.{n} {n}\r\n' for n in range(EACH)))
    return node, clients, sorted((client.cid, f'orders.{client.cid}.{each}')
                                 for client in clients for each in range(EACH))


def pairs(entries):
    return sorted((each['cid'], each['subject']) for each in entries)


def test_a_long_list_is_whole_in_one_response_and_in_pages():
    node, clients, wanted = crowded()
    rows = node.json_of('/connz?subs=detail')['connections']
    expect(pairs(each for row in rows for each in row['subscriptions_list_detail']), wanted)
    rows = node.json_of('/connz?subs=1')['connections']
    expect(sorted((row['cid'], each) for row in rows for each in row['subscriptions_list']), wanted)
    pages = [node.json_of(f'/subsz?subs=1&limit=3000&offset={offset}')
             for offset in range(0, 12_000, 3000)]
    expect([(page['total'], len(page.get('subscriptions_list', []))) for page in pages],
           [(8000, 3000), (8000, 3000), (8000, 2000), (8000, 0)])
    expect(pairs(each for page in pages[:3] for each in page['subscriptions_list']), wanted)
    with socket.create_connection(('127.0.0.1', node.http_port), PATIENCE) as link:
        link.sendall(b'GET /subsz?subs=1&limit=9000 HTTP/1.0\r\n\r\n')
        body = link.makefile('rb').read().split(b'\r\n\r\n', 1)[1]
    expect(pairs(json.loads(body)['subscriptions_list']), wanted)
    own = node.client('sys').ask('ACCOUNT.B.SUBSZ', limit=9000)['data']['subscriptions_list']
    expect(pairs(own), [each for each in wanted if each[0] == clients[3].cid])


def test_subscriptions_that_come_and_go_displace_none_that_stay():
    node, _, wanted = crowded()
    churners, done = [node.client('a') for _ in range(2)], threading.Event()

    def churn():
        while not done.is_set():
            for line in 'SUB t.{0} {0}\r\n', 'UNSUB {0}\r\n':
                for each in churners:
                    each.command(''.join(map(line.format, range(100))))

    with concurrent.futures.ThreadPoolExecutor() as pool:
        churning = pool.submit(churn)
        try:
            for limit in range(9000, 9012):  # another limit needs another list
                page = node.json_of(f'/subsz?subs=1&limit={limit}')
                expect(set(wanted) - set(pairs(page['subscriptions_list'])), set())
        finally:
            done.set()
        churning.result()


def test_filters_and_orders_cover_all_subscriptions():
    node, clients, _ = crowded()
    first, last = clients[0].cid, clients[3].cid
    clients[1].subscribe('*.*.1999 Pickers')
    for _ in range(2):
        clients[0].publish(f'orders.{first}.77')
    clients[0].flush()

    def ask(query):
        page = node.json_of('/subsz?subs=1&' + query)
        return page['total'], [each['subject'] for each in page.get('subscriptions_list', [])]
    expect(ask(f'test=orders.{first}.1999'), (2, [f'orders.{first}.1999', '*.*.1999']))
    expect(ask('search=PICKER'), (1, ['*.*.1999']))
    expect(ask('acc=B&search=.1999'), (1, [f'orders.{last}.1999']))
    expect(ask(f'acc=A&cid={last}'), (0, []))
    expect(ask(f'cid={last}&limit=2'), (EACH, [f'orders.{last}.0', f'orders.{last}.1']))
    expect(ask('sort=msgs&limit=1'), (8001, [f'orders.{first}.77']))
    expect(ask('sort=subject&limit=1'), (8001, ['*.*.1999']))
    found = node.json_of(f'/connz?acc=A&filter_subject=orders.{first}.*')['connections']
    expect([row['cid'] for row in found], [first, clients[1].cid])
    for query in 'sort=size', 'search=' + 'x' * 65:
        expect(node.get('/subsz?subs=1&' + query).status, 400)


def test_a_list_beyond_the_budget_is_an_error_and_its_pages_are_not():
    """The server uses most of its budget from the start, and stores the one subject only once."""
    node = Server(config='dataplane { memory_limit: 72MB, prefault: 8MB }', workers=1)
    for _ in range(8):
        client = node.client()
        client.command(''.join(f'SUB {"x" * 3000} {each}\r\n' for each in range(700)))
    for target in '/connz?subs=1', '/subsz?subs=1&limit=6000':
        answer = node.get(target)
        assert answer.status == 503 and 'memory budget' in answer.body, answer.body[:200]
    page = node.json_of('/subsz?subs=1&limit=100&offset=1000')
    expect((page['total'], len(page['subscriptions_list'])), (5600, 100))
    row, = node.json_of('/connz?subs=1&limit=1')['connections']
    expect(len(row['subscriptions_list']), 700)


def test_the_first_page_of_many_clients_is_the_front_of_the_whole_list():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for workers in (1, 2):
        with Server(workers=workers) as node:
            clients = [node.client() for _ in range(1100)]
            for leaving in clients[:60:2]:  # The server now keeps its clients in another order.
                leaving.close()
            wanted = sorted(each.cid for each in clients[1:60:2] + clients[60:])
            wait_for('the departures', lambda: node.json_of('/varz')['connections'] == len(wanted))
            for query, part in (('', wanted[:1024]), ('offset=1000&limit=24', wanted[1000:1024]),
                                ('offset=1000&limit=25', wanted[1000:1025]), ('limit=2000', wanted),
                                ('sort=cid&subs=1', wanted[:1024]), ('offset=1024', wanted[1024:])):
                page = node.json_of('/connz?' + query)
                expect((page['total'], [row['cid'] for row in page['connections']]),
                       (len(wanted), part))
                assert all('tcp' in row['wirebird'] for row in page['connections']), query
            for each in clients:
                each.close()


def test_a_list_that_a_stalled_server_does_not_finish_is_an_error():
    path = str(folder() / 'admin')
    node = Server(config=f'control_socket: "{path}"', workers=1)
    node.client().subscribe('news')
    node.signal(signal.SIGSTOP)
    try:
        status, body = ask(UnixConnection(path), 'GET', '/subsz?subs=1')
    finally:
        node.signal(signal.SIGCONT)
    assert status == 503 and 'has not answered in time' in body, (status, body)
    expect(node.json_of('/subsz?subs=1')['total'], 1)


if __name__ == '__main__':
    main(globals())
