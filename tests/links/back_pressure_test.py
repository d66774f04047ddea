"""Reports and limits of stalls, and back-pressure on leaf connections and gateways."""

from tests.harness import Connection, Server, expect, free_port, main, newest, settle, wait_for
from tests.links.burst import read_burst, start_answers, start_burst
from tests.links.pairs import linked

SMALL_BUFFERS = 'max_pending: 2MB, write_deadline: "10m"\n'


def with_accounts(top='', account='', user=''):
    return f'''{SMALL_BUFFERS} {top}
        system_account: SYS, authorization {{ timeout: 60 }}
        accounts {{ SYS {{ users: [{{user: sys, password: p}}] }}
                    A {{ users: [{{user: a, password: p\n{user} }}]\n{account} }} }}'''


def login(server, user, **more):
    return server.client(**{'user': user, 'pass': 'p'}, **more)


def test_a_subscriber_that_stalls_publishers_is_named():
    with Server(workers=2, config=with_accounts()) as server:
        subject = '$SYS.ACCOUNT.A.SLOW_CONSUMER.STALLING'
        operator = login(server, 'sys').subscribe(subject).flush()
        tap = login(server, 'a', name='tap"1').subscribe('burst', 1).flush()
        start_burst(login(server, 'a'), 30)
        advisory = operator.event(subject)
        expect((advisory['client']['name'], advisory['limit_reached']), ('tap"1', False))
        server.wait_for_line('Publishers Stalled: publishers have waited 2')
        wait_for('the metric', lambda: server.samples('subscriber_stall_seconds', r'tap\"1'))
        expect({each['name'] for each in server.json_of('/eventz')['events']
                if each['type'] == 'publishers_stalled'}, {'tap"1'})
        wait_for('the overview', lambda: any(
            each.get('status', {}).get('stalling_subscribers')
            for each in server.json_of('/tierz')['nodes']))
        expect(read_burst(tap, 30), 1)


def test_a_malformed_name_leaves_the_endpoints_valid():
    with Server(config=SMALL_BUFFERS) as server:
        name = '\\n\u20ac\udcff' + '\u20ac' * 50
        Connection(server).greeted().command(f'CONNECT {{"name":"{name}"}}\r\nSUB burst 1\r\n')
        start_burst(server.client(), 30)
        wait_for('the metric', lambda: server.samples('subscriber_stall_seconds', '\\n\u20ac'))
        wait_for('the overview', lambda: 'stalled_ms' in server.text_of('/tierz'))
        assert server.json_of('/eventz')['events']
        assert '\n\u20ac' not in server.read_log()


def test_the_most_specific_limit_ends_a_stall():
    short, long = 'max_publisher_wait: "200ms"', 'max_publisher_wait: "1h"'
    for places in (short,), (long, short), (long, long, short):
        with Server(config=with_accounts()) as server:
            tap = login(server, 'a').subscribe('burst', 1).flush()
            assert server.reload(with_accounts(*places))
            burst = start_burst(login(server, 'a'), 15)
            server.wait_for_line('Slow Consumer Detected')
            server.wait_for_line('waited 200ms for this connection, which is max_publisher_wait')
            burst.join()
            tap.close()


def test_a_max_pending_above_the_default_applies():
    config = 'max_pending: 256MB, write_deadline: "10m", dataplane { memory_limit: 16GB }'
    with Server(workers=2, config=config) as server:
        assert server.reload(config + ', ping_max: 3')
        expect(server.json_of('/varz')['max_pending'], 256 << 20)
        subscriber, publisher = server.client().subscribe('burst', 1), server.client()
        start_burst(publisher, 100).join()
        publisher.flush()
        expect(sum(server.samples('broker_publishers_throttled_total')), 0)
        expect(read_burst(subscriber, 100), 1)


def test_a_burst_waits_for_a_subscriber_behind_a_link():
    for kind in 'leaf', 'hub', 'gateway':
        near, far = (Server(workers=2, config=SMALL_BUFFERS + each)
                     for each in linked(kind))
        with near, far:
            subscriber, publisher = far.client().subscribe('burst', 1), near.client()
            settle([publisher], [subscriber])
            start_burst(publisher, 60)
            wait_for('a wait', lambda: any(near.samples('broker_route_waits_received_total')))
            expect(read_burst(subscriber, 60), 1)


def test_a_service_tells_unnamed_callers_apart_by_their_inboxes():
    near, far = (Server(workers=2, config=SMALL_BUFFERS + each)
                 for each in linked('leaf'))
    with near, far:
        service, slow, other = near.client().subscribe('get'), far.client(), far.client()
        settle([slow], [service])
        replies = []
        for caller in slow, other:
            caller.send_request('get')
            replies.append(service.take('get').reply)
        start_answers(service, *replies)
        expect(other.take(replies[1]).body, 'done')
        far.wait_for_line('because other callers wait for its answers')


def test_nats_server_ignores_the_offer():
    for kind in 'leaf', 'hub', 'gateway':
        own, other = linked(kind)
        with Server(config=own) as near, Server(newest(), config=other) as far:
            subscriber, publisher = far.client().subscribe('burst', 1), near.client()
            settle([publisher], [subscriber])
            start_burst(publisher, 2)
            expect(read_burst(subscriber, 2), 1)


def leaf_listener(port, more=''):
    return f'leafnodes {{ listen: "127.0.0.1:{port}", authorization {{ timeout: 60 }}\n{more} }}\n'


def offering_leaf(port, name):
    leaf = Connection(port).greeted()
    leaf.lines_after(f'CONNECT {{"name":"{name}","wirebird_back_pressure":true}}\r\n')
    return leaf


def test_each_leaf_node_sees_another_id_of_a_subscriber():
    port = free_port()
    with Server(workers=1, config=leaf_listener(port)) as hub:
        ids = {hub.client().subscribe('x').flush().info['client_id']}
        for name in 'one', 'two':
            leaf = offering_leaf(port, name)
            leaf.send('FLOW FROM 5 1\r\nLMSG x 0\r\n\r\n')
            ids.add(int(leaf.line('FLOW PACE 5 ').split()[3]))
        expect(len(ids), 3)


def test_the_names_of_a_leaf_node_leave_the_reserve_to_light_clients():
    port = free_port()
    with Server(workers=1, config=SMALL_BUFFERS + leaf_listener(port)) as hub:
        hub.client().subscribe('x').flush()
        leaf = offering_leaf(port, 'one')
        for first in range(1, 30_000, 100):
            lines = leaf.lines_after(''.join(f'FLOW FROM {name} 1\r\nLMSG x 1000\r\n{0:1000}\r\n'
                                             for name in range(first, first + 100)))
            if waits := [each.split() for each in lines if each.startswith('FLOW WAIT')]:
                break
        expect(int(waits[0][5]), 2**64 - 1)
        quiet = hub.client()
        for _ in range(4):
            quiet.publish('x', bytes(2000))
            quiet.flush()
        expect(sum(hub.samples('broker_publishers_throttled_total')), 0)


def test_light_publishers_are_named_only_after_a_request_to_wait():
    port = free_port()
    with Server(workers=1, config=leaf_listener(port)) as hub:
        leaf = Connection(port).greeted()
        leaf.lines_after('CONNECT {"name":"spoke"}\r\nFLOW GO 1000000\r\nLS+ degrees\r\n')
        sensors = [hub.client() for _ in range(50)]

        def publish_in_turn():
            for each in sensors * 4:
                each.publish('degrees', '21.5')
                each.flush()
            return [each.split()[2] for each in leaf.lines_after('') if 'FLOW FROM' in each]

        names = publish_in_turn()
        assert 0 < len(names) < 30, names
        latest = [each for each in names if each != '0'][-1]
        leaf.lines_after(f'FLOW WAIT {latest} 9 1 1 1000000\r\n')
        assert len(publish_in_turn()) >= 50


def test_a_leaf_node_cannot_stop_a_light_publisher_or_use_the_lines_of_routes():
    port = free_port()
    with Server(config=leaf_listener(port, 'back_pressure: true')) as hub:
        leaf = Connection(port).greeted()
        leaf.send('CONNECT {"name":"spoke"}\r\nFLOW GO 0\r\nLS+ audit\r\nPING\r\n')
        leaf.line('PONG')
        quiet = hub.client()

        def publish():
            quiet.publish('audit')
            return any(each['out_msgs'] for each in hub.json_of('/leafz')['leafs'])

        wait_for('a message', publish)
        name = leaf.line('FLOW FROM').split()[2]
        leaf.send(f'FLOW WAIT {name} 9 1 1 5000000000\r\nFLOW AFTER 1\r\n')
        hub.wait_for_line('Unexpected FLOW AFTER 1')
        wait_for('the WAIT', lambda: sum(hub.samples('broker_route_waits_received_total')) == 1)
        expect(sum(hub.samples('broker_publishers_throttled_total')), 0)


if __name__ == '__main__':
    main(globals())
