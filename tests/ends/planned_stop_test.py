#!/usr/bin/env python3
"""The handover of queue members in lame duck mode, over each kind of link.

The grace period outlasts most tests, and is so close to the whole duration that all members go on
standby at once. tests/simulator checks the timing."""

import errno
import signal
import socket

from tests.ends.ways import close, expect_numbers, numbered, reset
from tests.harness import (WIREBIRD, Server, cleanup, cluster, drain, expect, free_port, main,
                           newest, settle, take_arrived, wait_for)

ACCOUNTS = '''no_auth_user: a, accounts {
    A { users: [{user: a, password: a}], exports: [{service: work}, {stream: work}] }
    B { users: [{user: b, password: b}], imports: [{service: {account: A, subject: work}}] }
    C { users: [{user: c, password: c}], imports: [{stream: {account: A, subject: work}}] } }
    '''
CONFIG = ACCOUNTS + 'lame_duck_grace_period: "119s"\n'


def member(server, login='a', subject='work'):
    return server.client(login).subscribe(subject + ' workers')


def synchronize(*servers):
    peers = [each.client() for each in servers]
    settle(peers, peers)


def served_by(requester, members):
    """Sends requests, and returns the members that get some. Each has to arrive exactly once."""
    requester.send(numbered('PUB work reply', range(60)))
    wait_for('all requests', lambda: take_arrived(members) or (
        sum(len(each.messages) for each in members) >= 60))
    found = [each for each in members if each.messages]
    expect(sorted(int(one.body) for each in members for one in drain(each)), list(range(60)))
    return found


def check_handover(stopping, requester, leaving, staying):
    """The members leave the work to the one that stays, and resume it when that one leaves."""
    stopping.signal(signal.SIGUSR2)
    wait_for('the handover', lambda: served_by(requester, [*leaving, staying]) == [staying])
    staying.close()
    wait_for('the return', lambda: requester.publish('work') or take_arrived(leaving) or any(
        each.messages for each in leaving))


def test_members_are_handed_over_across_routes_and_imports():
    for neighbour, requester, login in (WIREBIRD, 'b', 'a'), (newest(), 'a', 'c'):
        # With four workers, no member would share a worker with the route.
        stopping, other = cluster([WIREBIRD, neighbour], CONFIG, workers=3)
        other.client().subscribe('>')
        leaving, staying = [member(stopping, login) for _ in range(8)], member(other, subject='*')
        synchronize(stopping, other)
        check_handover(stopping, other.client(requester), leaving, staying)
        stopping.wait_for_line('Lame duck mode: clients left: 9, queue members on standby: ')
        cleanup.close()


def test_members_are_handed_over_across_a_gateway():
    ports = {name: free_port() for name in 'xy'}
    remotes = ', '.join(f'{{name: {n}, url: "nats://127.0.0.1:{p}"}}' for n, p in ports.items())

    def node(binary, name):
        return Server(binary, workers=2, config=CONFIG + f'''gateway {{
            name: {name}, listen: "127.0.0.1:{ports[name]}", gateways: [{remotes}] }}''')

    other, stopping = node(newest(), 'x'), node(WIREBIRD, 'y')
    leaving, staying = member(stopping), member(other)
    synchronize(stopping, other)
    check_handover(stopping, stopping.client('b'), [leaving], staying)


def test_members_of_a_leaf_node_are_handed_over_when_it_or_its_hub_stops():
    for hub_stops in False, True:
        ports = free_port(), free_port()
        hubs = cluster([WIREBIRD] * 2, workers=2, config=lambda index: (
            CONFIG + f'leafnodes {{ listen: "127.0.0.1:{ports[index]}" }}'))
        leaves = [Server(workers=2, config=CONFIG + f'''leafnodes {{
            remotes: [{{url: "nats://a:a@127.0.0.1:{port}", account: A}}] }}''') for port in ports]
        leaving, staying = map(member, leaves)
        synchronize(*hubs, *leaves)
        check_handover((hubs if hub_stops else leaves)[0], hubs[1].client(), [leaving], staying)
        cleanup.close()


def test_the_leaf_port_refuses_new_connections():
    port = free_port()
    hub = Server(workers=2, config=CONFIG + f'leafnodes {{ listen: "127.0.0.1:{port}" }}')
    leaf = Server(config=ACCOUNTS + f'''leafnodes {{
        remotes: [{{url: "nats://a:a@127.0.0.1:{port}", account: A}}] }}''')
    publisher, subscriber = hub.client(), leaf.client().subscribe('news')
    settle([publisher], [subscriber])
    hub.signal(signal.SIGUSR2)

    def is_refused():
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', port)) == errno.ECONNREFUSED
    wait_for('the leaf port to close', is_refused)
    publisher.publish('news', 'still linked')
    expect(subscriber.take().body, 'still linked')


def test_a_subscriber_outlasts_the_input_of_an_ended_publisher():
    for end in close, reset:
        server = Server(workers=2, config='''lame_duck_grace_period: "10ms", authorization {
            users: [{user: a, password: a}, {user: b, password: b, rate_limit {msgs_per_sec: 100}}]
            }''')
        job, collector = server.client('b'), server.client('a').subscribe('result')
        job.send(numbered('PUB other', range(100)) + numbered('PUB result', range(10)))
        end(job.socket)
        server.signal(signal.SIGUSR2)
        expect_numbers(collector, 'result', 10)
        expect(server.wait_for_end(), 0)


if __name__ == '__main__':
    main(globals())
