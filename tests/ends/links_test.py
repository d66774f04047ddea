"""The last messages of routes, data connections, gateways and leaf connections."""

import itertools
import json

from tests.ends.ways import (close, expect_numbers, frozen, numbered, reset,
                             wait_for_acknowledgement)
from tests.harness import Connection, Server, expect, free_port, main, wait_for

COUNT = 100
MESSAGE = {'route': 'RMSG $G', 'gateway': 'RMSG $G', 'leaf': 'LMSG'}


def serving(workers):
    ports = {kind: free_port() for kind in MESSAGE}
    slow = 'authorization { timeout: 60 }'
    server = Server(workers=workers, config=f'''
        write_deadline: "10m", max_pending: 200MB
        accounts {{ SYS {{}} }}, system_account: SYS
        cluster {{ name: east, listen: "127.0.0.1:{ports['route']}", connections_per_peer: 2 }}
        gateway {{ name: east, listen: "127.0.0.1:{ports['gateway']}", {slow} }}
        leafnodes {{ listen: "127.0.0.1:{ports['leaf']}", {slow} }}''')
    server.ports = ports
    # Each message on `wide` pauses its link until the fan-out is complete.
    server.sinks = [server.client() for _ in range(workers)]
    for sink in server.sinks:
        sink.errors_of(''.join(f'SUB wide {sid}\r\n' for sid in range(3000)))
    return server, server.client().subscribe('result.>')


def greeting(kind, name, in_connect=None, **in_info):
    cluster = {'route': {'cluster': 'east'}, 'gateway': {'gateway': name}, 'leaf': {}}[kind]
    connect = {'name': name, **cluster, **(in_connect or {})}
    info = {'server_id': name, 'gateway_nrp': True, 'gateway_iom': True, **cluster, **in_info}
    return (f'CONNECT {json.dumps(connect)}\r\n' +
            ('' if kind == 'leaf' else f'INFO {json.dumps(info)}\r\n'))


def linked(server, kind, *words, **more):
    link = Connection(server.ports[kind]).greeted()
    link.lines_after(greeting(kind, *words, **more))
    return link


def burst(kind, subject):
    return ''.join(numbered(f'{MESSAGE[kind]} {each}', [number])
                   for number in range(COUNT) for each in ('wide', subject))


def test_each_kind_of_link_delivers_its_last_messages():
    server, collector = serving(1)
    for kind, end in itertools.product(MESSAGE, (close, reset)):
        name = kind + end.__name__
        link = linked(server, kind, name)
        # So many changes of interest use up the link's turn.
        interest = 'LS+' if kind == 'leaf' else 'RS+ $G'
        with frozen(server):
            link.send(''.join(f'{interest} s{each}\r\n' for each in range(2000)) + 'PING\r\n' +
                      burst(kind, 'result.' + name))
            end(link.socket)
        expect_numbers(collector, 'result.' + name, COUNT)
    wait_for('the closes', lambda: not server.routes() and not server.json_of('/leafz')['leafs'])
    expect(sum(server.samples('broker_input_discarded_bytes_total')), 0)


def test_a_link_that_ends_before_its_registration_delivers_its_messages():
    server, collector = serving(1)
    for kind in MESSAGE:
        with frozen(server):
            link = Connection(server.ports[kind])
            link.send(greeting(kind, kind) + numbered(f'{MESSAGE[kind]} result.{kind}', range(3)))
            reset(link.socket)
        expect_numbers(collector, 'result.' + kind, 3)


def test_a_replaced_leaf_connection_keeps_the_order_and_changes_no_interest():
    for workers, end in itertools.product((1, 2), (reset, wait_for_acknowledgement)):
        server, collector = serving(workers)
        old, new = linked(server, 'leaf', 'edge'), Connection(server.ports['leaf']).greeted()
        with frozen(server):
            old.send(burst('leaf', 'result.x') + 'LS+ stale\r\nLS- kept\r\n')
            end(old.socket)
            new.send(greeting('leaf', 'edge') + 'LS+ kept\r\n' + numbered('LMSG result.x', [COUNT]))
        expect_numbers(collector, 'result.x', COUNT + 1)
        wait_for('the interest of the successor', lambda: [['kept']] == [
            each.get('subscriptions_list') for each in server.json_of('/leafz?subs=1')['leafs']])


def route_with_fenced_messages(server):
    offer = {'connection': 1, 'workers': 2, 'connections_max': 2}
    route = Connection(server.ports['route']).greeted()
    route.send(greeting('route', 'peer', wirebird_flow=offer))
    route.lines_after('FLOW SYNC 0\r\n' + route.line('FLOW SYNC').replace('SYNC', 'ACK') + '\r\n')
    wait_for('the confirmation', lambda: server.routes()[0]['wirebird'].get('connections'))
    data = linked(server, 'route', 'peer', {'wirebird_route': server.routes()[0]['rid']},
                  wirebird_flow=offer | {'connection': 2, 'worker': 1})
    data.send('FLOW AFTER 1\r\n' + numbered('RMSG $G result.x', range(COUNT, 2 * COUNT)))
    wait_for_acknowledgement(data.socket)
    return route, data


def test_a_protocol_error_on_a_route_discards_the_input_of_its_data_connections():
    server, collector = serving(2)
    route, data = route_with_fenced_messages(server)
    route.send('NONSENSE\r\n')
    data.rest()
    expect(collector.flush().messages, [])


def test_a_data_connection_delivers_what_waits_for_a_mark_of_its_failed_route():
    server, collector = serving(2)
    route, data = route_with_fenced_messages(server)
    route.send(burst('route', 'result.x'))
    reset(route.socket)
    expect_numbers(collector, 'result.x', 2 * COUNT)
    data.rest()


if __name__ == '__main__':
    main(globals())
