"""Each `$SYS` request gets a reply or an error, however many there are and however large."""
import json

from tests.control.presence_test import ACCOUNTS, crowd
from tests.harness import (WIREBIRD, Server, cluster, expect, free_port, main, newest, settle,
                           wait_for)


def ask_at_once(client, subject, bodies):
    client.subscribe('answers')
    client.send(''.join(f'PUB $SYS.REQ.{subject} answers {len(body)}\r\n{body}\r\n'
                        for body in bodies))


def error_codes(client, count):
    assert client.wait(lambda: len(client.messages) >= count)
    return {each.json.get('error', {}).get('code') for each in client.messages}


def add_long_report(server):
    """Makes the CONNZ of account A 3 MB long."""
    subscriptions = (f'SUB {"x" * 3000} {sid}\r\n' for sid in range(1000))
    expect(server.client('a').errors_of(''.join(subscriptions)), [])


def report(client, **options):
    return client.ask('SERVER.PING.CONNZ', subscriptions=True, **options)


def test_parallel_kicks_all_succeed():
    server = Server(config=ACCOUNTS, workers=4)
    clients, operator = crowd(server, 1200), server.client('sys')
    ask_at_once(operator, f'SERVER.{operator.infos[0]["server_id"]}.KICK',
                [json.dumps({'cid': each.cid}) for each in clients])
    expect(error_codes(operator, len(clients)), {None})
    wait_for('the end of all', lambda: server.json_of('/varz')['connections'] == 1)


def test_a_flood_of_requests_gets_errors_and_other_accounts_get_replies():
    server = Server(config=ACCOUNTS + 'dataplane {memory_limit: 96MB}', workers=1)
    flooder, other = server.client('a'), server.client('b')
    ask_at_once(flooder, 'ACCOUNT.PING.STATZ', ['{' + ' ' * 2000 + '}'] * 2000)
    ask_at_once(other, 'ACCOUNT.PING.STATZ', [''] * 300)
    expect(error_codes(other, 300), {None})
    assert error_codes(flooder, 2000) <= {None, 429}
    expect(other.ask('ACCOUNT.PING.CONNZ', user='u' * 70_000)['error']['code'], 400)


def test_the_backlog_of_a_client_that_has_left_does_not_block_its_account():
    """Behind these 2 GB of reports, a request would become overdue and get an error."""
    server = Server(config=ACCOUNTS, workers=2)
    gone, patient = server.client('a'), server.client('a')
    expect(patient.errors_of(''.join(f'SUB {"x" * 3000} {sid}\r\n' for sid in range(33))), [])
    ask_at_once(gone, 'ACCOUNT.PING.CONNZ', ['{"subscriptions":true}'] * 20_000)
    gone.flush().close()
    answer = patient.ask('ACCOUNT.PING.CONNZ', user='a')
    assert 'error' not in answer and answer['data']['connections'], answer


def test_a_flood_of_large_replies_closes_nobody():
    server = Server(config=ACCOUNTS + 'dataplane {memory_limit: 128MB}', workers=1)
    add_long_report(server)
    flooder, other = server.client('a'), server.client('b')
    ask_at_once(flooder, 'ACCOUNT.PING.CONNZ', ['{"subscriptions":true}'] * 12)
    ask_at_once(other, 'ACCOUNT.PING.CONNZ', [''] * 100)
    expect(error_codes(other, 100), {None})
    assert {None} <= error_codes(flooder, 12) <= {None, 429, 500}


def test_a_large_reply_crosses_a_route_or_becomes_an_error():
    limits = ['', 'max_pending: 2MB', '']
    servers = cluster([WIREBIRD] * 3, lambda index: ACCOUNTS + limits[index], workers=2)
    for each in servers[:2]:
        add_long_report(each)
    for login in 'sys', 'a':
        _, small, large = clients = [each.client(login) for each in servers]
        settle(clients, clients)
        assert len(str(report(large, server_name='c1')['data'])) > 3_000_000
        for client, name in (small, 'c1'), (small, 'c2'), (large, 'c2'):
            answer = report(client, server_name=name)
            expect(answer['server']['name'], name)
            assert 'exceeds max_pending' in answer['error']['description']
    expect([each.json_of('/varz')['slow_consumers'] for each in servers], [0] * 3)


def test_a_route_survives_a_reply_that_its_receiver_has_no_memory_for():
    limits = ['', 'dataplane {memory_limit: 72MB}']
    large, small = cluster([WIREBIRD] * 2, lambda index: ACCOUNTS + limits[index], workers=1)
    add_long_report(large)
    clients = [large.client('sys'), small.client('sys')]
    settle(clients, clients)
    before = [route['rid'] for route in small.routes()]
    answer = report(clients[1], server_name='c1')
    expect(answer['server']['name'], 'c1')
    assert 'exceeds the memory' in answer['error']['description']
    wait_for('the drop', lambda: sum(small.samples('broker_deliveries_no_memory_total')) == 1)
    expect([route['rid'] for route in small.routes()], before)


def test_a_reply_that_a_leaf_connection_would_refuse_becomes_an_error():
    for binaries in (WIREBIRD, newest()), (newest(), WIREBIRD), (WIREBIRD, WIREBIRD):
        address = f'127.0.0.1:{free_port()}'
        hub = Server(binaries[0], workers=1,
                     config=ACCOUNTS + f'server_name: hub, leafnodes {{ listen: "{address}" }}')
        leaf = Server(binaries[1], workers=1, config=ACCOUNTS + f'''server_name: leaf
            leafnodes {{ remotes: [{{url: "nats://sys:sys@{address}", account: SYS}}] }}''')
        clients = [hub.client('sys'), leaf.client('sys')]
        settle(clients, clients)
        for server, name, client in (hub, 'hub', clients[1]), (leaf, 'leaf', clients[0]):
            if not server.is_ours:
                continue
            add_long_report(server)
            answer = report(client, server_name=name)
            if server is hub and leaf.is_ours:
                assert len(str(answer['data'])) > 3_000_000
            else:
                assert 'max_payload' in answer['error']['description']


if __name__ == '__main__':
    main(globals())
