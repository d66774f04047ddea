"""Queue messages that the permissions of members deny, in a cluster with other servers."""

from tests.harness import (WIREBIRD, Connection, Server, cluster, expect, free_port, main, newest,
                           settle, wait_for)
from tests.harness.programs import oldest

USERS = '''authorization { timeout: 60, users: [{user: app, password: app},
    {user: denied, password: denied, permissions: {subscribe: {deny: "jobs.secret"}}}] }'''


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
    """Release 09e2da61 speaks FLOW, and returns each message with two names of the group."""
    for workers, offer in (1, ''), (3, ''), (1, ',"counts_passes":true'):
        port = free_port()
        server = Server(workers=workers,
                        config=f'{USERS}\ncluster {{ name: c, listen: "127.0.0.1:{port}" }}')
        members(server, 1)
        peer = Connection(port).greeted()
        peer.lines_after('CONNECT {"name":"P","cluster":"c","echo":true}\r\n'
                         f'INFO {{"server_id":"P","wirebird_flow":{{"connection":1{offer}}}}}\r\n'
                         'RS+ $G jobs.* q 1\r\n')
        peer.send('RMSG $G jobs.secret | q q 1\r\nx\r\n')
        line = peer.line('RMSG $G')
        expect(line.strip(), f'RMSG $G jobs.secret | q q q {"1" if offer else "01"}')
        if not offer:
            peer.send('RMSG $G jobs.secret | q q 01\r\nx\r\n')
            wait_for('the end of the message', lambda: lost(server) == 1)


if __name__ == '__main__':
    main(globals())
