"""Queue messages that the permissions of members deny, in a cluster with other servers."""

import itertools

from tests.harness import (WIREBIRD, Connection, Server, cluster, expect, free_port, main, newest,
                           settle, wait_for)
from tests.harness.client import drain
from tests.harness.programs import oldest
from tests.links.pairs import linked

USERS = '''authorization { timeout: 60, users: [{user: app, password: app},
    {user: denied, password: denied, permissions: {subscribe: {deny: "jobs.secret"}}}] }'''
JOBS = 40


def lost(server):
    return sum(server.samples('broker_queue_messages_lost_total'))


def members(server, count=2):
    """Workers take clients in turn, so some members are not on the worker of the route."""
    return [server.client('denied').subscribe('jobs.* q') for _ in range(count)]


def test_a_message_that_all_members_refuse_ends():
    forms = [{}, {'body': 'x', 'reply': 'back'}, {'body': bytes(1_000_000)},
             {'headers': {'Key': 'value'}}, {'headers': {'Nats-Trace-Dest': 'trace'}}]
    for binaries in [WIREBIRD, newest()], [WIREBIRD, oldest()], [WIREBIRD, WIREBIRD, newest()]:
        servers = cluster(binaries, USERS)
        ours, publisher = servers[:-1], servers[0].client('app')
        settle([each.client('app') for each in servers],
               [member for each in servers for member in members(each)])
        for count, form in enumerate(forms, 1):
            publisher.publish('jobs.secret', **form)
            wait_for(f'the end of message {count}', lambda: sum(map(lost, ours)) == count)
        publisher.send('PUB jobs.secret 000000001\r\nx\r\n')
        wait_for('the end of a padded message', lambda: sum(map(lost, ours)) > len(forms))


def test_a_permitted_member_gets_every_one_of_equal_messages():
    ours, refusing, serving = servers = cluster([WIREBIRD, newest(), newest()], USERS)
    member = serving.client('app').subscribe('jobs.* q')
    publishers = [each.client('app') for each in (ours, serving)]
    settle([each.client('app') for each in servers], [member, *members(ours), *members(refusing)])
    for publisher in publishers * 100:
        publisher.publish('jobs.secret', 'x')
    expect([member.take('jobs.secret').body for _ in range(200)], ['x'] * 200)
    expect(lost(ours), 0)


def test_only_a_peer_that_forgets_passes_gets_marks():
    """nats-server offers no FLOW, and does not say how often it has passed a message on."""
    for workers, offer in (1, ''), (3, ''), (1, ',"wirebird_flow":{"connection":1}'):
        port = free_port()
        server = Server(workers=workers,
                        config=f'{USERS}\ncluster {{ name: c, listen: "127.0.0.1:{port}" }}')
        members(server, 1)
        peer = Connection(port).greeted()
        peer.lines_after('CONNECT {"name":"P","cluster":"c","echo":true}\r\n'
                         f'INFO {{"server_id":"P"{offer}}}\r\n'
                         'RS+ $G jobs.* q 1\r\n')
        peer.send('RMSG $G jobs.secret | q q 1\r\nx\r\n')
        line = peer.line('RMSG $G')
        expect(line.strip(), f'RMSG $G jobs.secret | q q q {"1" if offer else "01"}')
        if not offer:
            peer.send('RMSG $G jobs.secret | q q 01\r\nx\r\n')
            wait_for('the end of the message', lambda: lost(server) == 1)


def refuse_jobs(near, far_clients):
    """Publishes on all workers of a server whose only member may not read the jobs."""
    publishers = [near.client('app') for _ in range(4)]
    settle(publishers, members(near, 1) + far_clients)
    for each in publishers * (JOBS // 4):
        each.publish('jobs.secret')
    return publishers


def expect_each_job_once(publishers, audit):
    settle(publishers, [audit])
    expect(len(drain(audit)), JOBS)


def test_a_link_with_plain_interest_gets_a_refused_job_unless_it_would_repeat_it():
    for kind, binary in itertools.product(('hub', 'leaf', 'gateway'), (WIREBIRD, newest())):
        here, there = linked(kind)
        near = Server(config=f'{USERS}\n{here}', workers=4)
        login = 'app:app@' if kind == 'leaf' else ''
        far = Server(binary, config=there.replace('nats://', 'nats://' + login), workers=2)
        member, audit = far.client().subscribe('jobs.* q'), far.client().subscribe('jobs.>')
        publishers = refuse_jobs(near, [member, audit])
        wait_for('the jobs', lambda: len(member.flush().messages) + lost(near) == JOBS)
        assert binary != WIREBIRD or lost(near) == 0, kind
        expect_each_job_once(publishers, audit)


def test_a_hub_keeps_a_second_copy_from_the_nats_servers_behind_it():
    for is_routed in True, False:
        here, there = linked('hub')
        hub, far = (cluster([WIREBIRD, newest()], lambda index: '' if index else there, workers=2)
                    if is_routed else
                    (Server(config=there, workers=2), Server(newest(), config=here)))
        near = Server(config=f'{USERS}\n{here}', workers=4)
        member, audit = far.client().subscribe('jobs.* q'), far.client().subscribe('jobs.>')
        publishers = refuse_jobs(near, [member, audit])
        wait_for('the jobs', lambda: len(member.flush().messages) + lost(hub) == JOBS)
        expect_each_job_once(publishers, audit)

        drain(member)
        group = [member, hub.client().subscribe('jobs.* q')]
        publishers = refuse_jobs(near, [*group, audit])
        wait_for('the jobs', lambda: sum(len(each.flush().messages) for each in group) == JOBS)
        expect_each_job_once(publishers, audit)


def test_a_refused_job_returns_to_its_hub_and_ends_beside_a_nats_server():
    here, there = (f'{USERS}\n' + each.replace('nats://', 'nats://app:app@')
                   for each in linked('leaf'))
    hub, refusing, stock = Server(config=here), Server(config=there), Server(newest(), config=there)
    member = stock.client('app').subscribe('jobs.* q', 'job')
    publisher = hub.client('app')
    settle([publisher, refusing.client('app')], [member, *members(refusing)])
    for _ in range(JOBS):
        publisher.publish('jobs.secret', 'x')
    expect([member.take('jobs.secret').body for _ in range(JOBS)], ['x'] * JOBS)

    # nats-server returns the jobs too, but forgets how often they have been passed on.
    member.send('UNSUB job\r\n')
    settle([publisher, refusing.client('app')], [member.flush(), *members(stock)])
    for _ in range(JOBS):
        publisher.publish('jobs.secret', 'x')
    wait_for('the end of the jobs', lambda: lost(hub) + lost(refusing) == JOBS)


def test_a_refused_job_of_one_hub_does_not_reach_another_hub():
    ports = [free_port() for _ in range(2)]
    first, second = (Server(config=f'{USERS}\nleafnodes {{ listen: "127.0.0.1:{port}" }}')
                     for port in ports)
    remotes = ', '.join(f'{{url: "nats://app:app@127.0.0.1:{port}"}}' for port in ports)
    spokes = cluster([WIREBIRD] * 2, f'{USERS}\nleafnodes {{ remotes: [{remotes}] }}')
    publisher, member = first.client('app'), second.client('app').subscribe('jobs.* q')
    refusing = [one for each in spokes for one in members(each)]
    settle([each.client('app') for each in spokes], [member, *refusing])
    settle([publisher], refusing)
    for _ in range(JOBS):
        publisher.publish('jobs.secret', 'x')
    wait_for('the end of the jobs', lambda: lost(first) == JOBS)
    expect(member.flush().messages, [])


if __name__ == '__main__':
    main(globals())
