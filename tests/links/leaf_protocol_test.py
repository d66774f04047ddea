#!/usr/bin/env python3
"""What a leaf connection sends, line by line, and how it treats peers and files that are wrong."""

import json
import re
import socket
import subprocess
import time

from tests import harness as server
from tests.harness import Client, Connection, expect, nodes, settle
from tests.harness.nodes import BINARY, main
from tests.links.edge import Edge, joined
from tests.links.supercluster import ACCOUNTS

GUARDED = '''accounts { A { users: [{user: a, password: a}, {user: few, password: few,
  permissions: { publish: "up.>", subscribe: ["down.>", "work q"] }}] } }'''


def dial(hub):
    made = Connection(hub.leaf_port)
    made.line('INFO ')
    return made


def connect(user='a', name='edge', **more):
    login = {'user': user, 'pass': user} if user else {}
    return 'CONNECT ' + json.dumps({'name': name, 'cluster': name, 'headers': True, 'protocol': 3,
                                    'version': '2.12.0', **login, **more}) + '\r\n'


def leaf_of(hub, user='a', name='edge', **more):
    made = dial(hub)
    made.send(connect(user, name, **more))
    assert json.loads(made.line('INFO ')[5:])['connect_info']
    made.line('LS+ $LDS.')
    return made


def with_headers(subject, headers, reply=''):
    block = f'NATS/1.0\r\n{headers}\r\n\r\n'
    return f'HMSG {subject} {reply} {len(block)} {len(block)}\r\n{block}\r\n'


class Hub:
    """A listener that Wirebird dials."""

    def __init__(self, in_remote=''):
        self.listener = nodes.cleanup.enter_context(socket.create_server(('127.0.0.1', 0)))
        self.listener.settimeout(server.PATIENCE)
        url = f'nats://u:p@127.0.0.1:{self.listener.getsockname()[1]}'
        self.spoke = Edge(BINARY, 'spoke', [f'url: "{url}", account: A\n{in_remote}'],
                          'reconnect: "20ms"')

    def accept(self):
        return Connection(self.listener.accept()[0])

    @staticmethod
    def info(**more):
        return 'INFO ' + json.dumps({'server_id': 'NHUB', 'client_id': 5, 'headers': True,
                                     'leafnode_urls': ['0.0.0.0:1'], 'info_on_connect': True,
                                     **more}) + '\r\n'


def test_nothing_but_connect_comes_before_the_login():
    hub = Edge(BINARY, 'hub', more=ACCOUNTS + 'no_auth_user: a')
    watcher = Client(hub, 'a')
    watcher.subscribe('>')
    for said, error in (
            ('LS+ x\r\n', 'Authorization Violation'),
            ('LMSG x 1\r\nx\r\n', 'Authorization Violation'),
            ('INFO {"compression":"s2_fast"}\r\n', 'Authorization Violation'),
            ('PING\r\n', 'Authorization Violation'),
            (connect('') + 'LMSG x 1\r\nx\r\n', 'Authorization Violation'),  # no_auth_user
            (connect('wrong') + 'LMSG x 1\r\nx\r\n', 'Authorization Violation'),
            ('CONNECT {"name":5}\r\n', 'malformed CONNECT'),
            ('CONNECT ' + 'x' * 20_000, 'maximum control line exceeded'),
            (connect(lang='go'), 'attempted to connect to leaf node port'),
            (connect() + connect('b'), 'a second CONNECT')):
        peer = dial(hub)
        peer.send(said)
        assert error.lower() in peer.rest().decode().lower(), (said[:50], peer.received)
    watcher.flush()
    expect(watcher.messages, [])
    hub.wait_for_leaves(0)


def test_timeout_version_cluster_name_and_duplicates():
    silent = Edge(BINARY, 'silent', in_leaf='authorization { timeout: 0.05 }')
    assert 'Authentication Timeout' in dial(silent).rest().decode()
    hub = Edge(BINARY, 'hub', in_leaf='min_version: "2.10.0"', cluster='centre')
    for said, error in ((connect(version='2.9.10'), 'minimum version required'),
                        (connect(cluster='centre'), 'same cluster name')):
        peer = dial(hub)
        peer.send(said)
        assert error in peer.rest().decode(), peer.received
    older = leaf_of(hub)
    for _ in range(3):  # on any worker
        newer = leaf_of(hub)
        assert 'Duplicate Remote LeafNode Connection' in older.rest().decode()
        older = newer


def test_a_second_copy_for_a_queue_group_stays_marked_on_the_next_link():
    hub = Edge(BINARY, 'hub')
    sender = leaf_of(hub, name='sender')
    for number in range(4):  # on any worker
        member = leaf_of(hub, name=f'member{number}')
        member.send(f'LS+ x{number} q 1\r\n')
        sender.line(f'LS+ x{number} q')
        for groups in ('q', 'q q'):
            sender.send(f'LMSG x{number} | {groups} 1\r\nx\r\n')
            expect(member.line('LMSG ').strip(), f'LMSG x{number} | {groups} 1')


def test_a_malformed_line_closes_that_link_alone():
    hub = Edge(BINARY, 'hub')
    client, good = Client(hub, 'a'), leaf_of(hub, name='good')
    client.subscribe('x')
    for said in ('LS+\r\n', 'LS+ a q 1 x\r\n', 'LMSG x\r\n', 'LMSG x -1\r\n', 'LMSG x 1\r\nxy\r\n',
                 'HMSG x 9 2\r\nxy\r\n', 'LMSG x 999999999\r\n', 'SUB x 1\r\n', '\x00\x01\r\n',
                 'LS+ ' + 'x' * 40_000 + '\r\n', 'LS+ ' + 'x' * 70_000):
        peer = leaf_of(hub)
        peer.send(said)
        peer.rest()
    server.wait_for('reasons', lambda: hub.read_log().count('Leafnode connection closed: ') == 11)
    good.send('LMSG x 2\r\nok\r\n')
    expect(client.take().body, 'ok')


def test_the_longest_lines_of_a_leaf_node_close_no_route():
    hub = Edge(BINARY, 'hub', cluster='centre')
    neighbour = Edge(BINARY, 'neighbour', cluster='centre', routes=[hub.route_port])
    near, far = Client(hub, 'a'), Client(neighbour, 'a')
    far.subscribe('x')
    settle([near], [far])
    peer, longest = leaf_of(hub, name='n' * 256), 'x' * (31 * 1024)
    peer.line('LS+ x')
    peer.send(f'LS+ {longest}\r\nLMSG x {longest[1:]} 2\r\nok\r\n')
    expect(far.take().body, 'ok')


def test_a_subject_that_grows_too_long_closes_no_link():
    longest, half = 31 * 1024, 'x' * 16_000
    roomy = 'max_control_line: 40000\n' + ACCOUNTS.replace('exports: [', f"""mappings {{
        "twice.*": "news.$1.$1", "{'m' * 40_000}": short }}, exports: [""")
    hub = Edge(BINARY, 'hub', more=roomy)
    spoke = Edge(BINARY, 'spoke', [hub.remote('b', 'B'), hub.remote('a', 'EDGE')])
    publisher, near, far = Client(hub, 'a'), Client(hub, 'b'), Client(spoke, 'b')
    other = Client(spoke, 'edge')
    far.send('SUB from.news.> 1\r\nSUB from.news.> q 2\r\n')
    settle([near], [far])
    settle([publisher], [other])
    fitting = 'r' * (longest - len(f'from.news.{half}'))
    publisher.publish(f'news.{half}', 'lost', fitting + 'r')
    publisher.publish(f'news.{half}', 'fits', fitting)
    publisher.publish('news.' + 'x' * (longest - 8), 'lost')  # the subject alone grows too long
    publisher.publish(f'twice.{half}', 'lost')
    publisher.publish('news.end', 'end')
    expect([far.take().body for _ in range(4)], ['fits', 'fits', 'end', 'end'])
    server.wait_for('three counted losses', lambda: sum(map(int, re.findall(
        r'^wirebird_\w*import_messages_lost_total\S* (\d+)', hub.get('/metrics').body, re.M))) >= 3)
    assert 'connection closed' not in hub.read_log() + spoke.read_log(), (hub.log, spoke.log)


def test_the_longest_message_line_may_name_many_queue_groups():
    _, _, (publisher, subscriber) = joined(BINARY, BINARY,
                                           more=ACCOUNTS + 'max_control_line: 40000')
    subscriber.send(''.join(f'SUB work {i:0100} {i}\r\n' for i in range(100)))
    settle([publisher], [subscriber])
    publisher.publish('work', 'x', 'r' * 31_000)
    expect(sorted(int(subscriber.take().sid) for _ in range(100)), list(range(100)))


def test_leaf_nodes_that_connect_together_learn_all_interest():
    hub, names = Edge(BINARY, 'hub'), [f'site{i}' for i in range(100)]
    peers = {}
    for name in names:
        peers[name] = dial(hub)
        peers[name].send(connect(name=name) + f'LS+ {name}\r\n')
    for name, peer in peers.items():
        missing = set(names) - {name}
        while missing:
            missing.discard(peer.line('LS+ site')[4:])
    client = Client(hub, 'a')
    # Lines of interest may wait for more, but no request overtakes the one for its inbox.
    client.send(''.join(f'SUB in.{one} {one}\r\nPUB {one} in.{one} 0\r\n\r\n' for one in names))
    for name, peer in peers.items():
        assert f'LS+ in.{name}' in peer.lines_through('LMSG '), name


def test_a_leaf_node_stays_in_its_account():
    hub = Edge(BINARY, 'hub')
    other = Client(hub, 'edge')
    other.subscribe('>')
    for said in ('RMSG EDGE x 1\r\nx\r\n', 'RS+ EDGE x\r\n', 'LMSG EDGE x 1\r\nx\r\n'):
        peer = leaf_of(hub, remote_account='EDGE')
        peer.send(said + 'X\r\n')
        peer.rest()
    other.flush()
    expect(other.messages, [])


def test_weights_of_queue_groups_add_up_and_do_not_return():
    hub = Edge(BINARY, 'hub')
    one, two = leaf_of(hub, name='one'), leaf_of(hub, name='two')
    client = Client(hub, 'a')
    client.send('SUB work q 1\r\nSUB work q 2\r\n')
    one.line('LS+ work q 2')
    one.send('LS+ work q 3\r\n')
    two.line('LS+ work q 5')
    expect(leaf_of(hub, name='late').line('LS+ work'), 'LS+ work q 5')
    client.close()
    assert 'LS+ work q 5' not in one.lines_through('LS- work q')
    two.line('LS+ work q 3')
    one.close()
    two.line('LS- work q')


def test_interest_that_changes_during_the_first_list_is_not_lost():
    hub = Edge(BINARY, 'hub')
    client = Client(hub, 'a')
    client.send(''.join(f'SUB old.{i} {i}\r\n' for i in range(20_000)))
    client.flush()
    peer = dial(hub)
    peer.send(connect())
    client.send(''.join(f'UNSUB {i}\r\nSUB new.{i} n{i}\r\n' for i in range(0, 20_000, 10)))
    known, wanted = set(), {f'old.{i}' if i % 10 else f'new.{i}' for i in range(20_000)}
    while len(known) != len(wanted) or known != wanted:
        verb, subject = (peer.line('LS') + ' ').split(' ')[:2]
        if subject.startswith(('old.', 'new.')):
            (known.add if verb == 'LS+' else known.discard)(subject)


def test_isolated_leaf_nodes_learn_nothing_of_each_other():
    hub = Edge(BINARY, 'hub')
    alone, usual = leaf_of(hub, name='alone', isolate=True), leaf_of(hub, name='usual')
    leaf_of(hub).send('LS+ theirs\r\n')
    usual.line('LS+ theirs')
    Client(hub, 'a').subscribe('ours')
    assert 'LS+ theirs' not in alone.lines_through('LS+ ours')


def test_permissions_with_queue_groups_replies_traces_and_loops():
    hub = Edge(BINARY, 'hub', more=GUARDED)
    client, peer = Client(hub, 'a'), leaf_of(hub, 'few')
    client.send('SUB up.x 1\r\nSUB secret 2\r\nSUB _GR_.> 3\r\n')
    client.flush()
    peer.line('LS+ up.x')
    peer.send('LS+ work q 1\r\nLS+ $LDS.behind\r\nLMSG _GR_.aaaaaa.bbbbbb.up.x 1\r\nx\r\n')
    client.take()
    leaf_of(hub, 'few', 'next').line('LS+ $LDS.behind')  # permissions must not hide a loop
    server.wait_for('the group', lambda: 'work' in hub.wanted())
    client.flush()  # its worker may be another one
    client.publish('work', 'x')
    expect(peer.line('LMSG '), 'LMSG work | q 1')
    peer.send(with_headers('up.x', 'Nats-Trace-Dest: secret') + 'LMSG up.x 4\r\nlast\r\n')
    client.take(lambda one: one.body == 'last')
    for said in ('LMSG secret 1\r\nx\r\n', 'LMSG _GR_.aaaaaa.bbbbbb.secret 1\r\nx\r\n',
                 'LS+ secret\r\n', 'LS+ work other 1\r\n'):
        peer = leaf_of(hub, 'few')
        peer.send(said)
        assert 'Permissions Violation' in peer.rest().decode(), said
    client.flush()
    assert not any('secret' in each.subject for each in client.messages), client.messages


def test_a_leaf_node_cannot_forge_the_requester():
    hub = Edge(BINARY, 'hub')
    service = Client(hub, 'a')
    service.subscribe('help.me')
    for user, account in (('a', 'A'), ('b', 'B')):
        peer = leaf_of(hub, user)
        peer.line('LS+ help.')
        peer.send(with_headers('help.me', 'Nats-Request-Info: {"acc":"SYS"}', 'inbox'))
        headers = service.take().headers
        assert 'SYS' not in headers and f'"acc":"{account}"' in headers, headers


def test_a_spoke_waits_for_the_whole_handshake():
    hub = Hub('first_info_timeout: "60s"')
    client = Client(hub.spoke, 'a')
    client.subscribe('x')
    for said in ('LMSG x 1\r\nx\r\n', Hub.info() + 'LMSG x 1\r\nx\r\n', Hub.info() + 'LS+ x\r\n',
                 'INFO {"server_id":"client port"}\r\n', 'INFO [\r\n', 'INFO ' + 'x' * 70_000,
                 Hub.info(tls_required=True) + 'PING\r\n'):
        peer = hub.accept()
        peer.send(said)
        assert 'LS+' not in peer.rest().decode(), said[:50]
    peer = hub.accept()
    for piece in Hub.info(compression='s2_auto'):
        peer.send(piece)
    said = json.loads(peer.line('CONNECT ')[8:])
    expect([said[key] for key in ('user', 'pass', 'compress_mode')], ['u', 'p', 'off'])
    peer.send(Hub.info(connect_info=True) + 'LMSG x 2\r\nok\r\n')
    peer.line('LS+ x')
    expect([client.take().body, client.messages], ['ok', []])


def test_a_silent_hub_is_given_up():
    hub = Hub('first_info_timeout: "50ms"')
    expect(hub.accept().rest(), b'')
    hub.spoke.wait_for_line('first_info_timeout')
    hub.accept()


def test_a_handshake_that_hangs_is_repeated_with_more_time_for_a_slow_login():
    """The timeout of a second remote, whose hub sends nothing, is the spoke's own stopwatch."""
    silent = nodes.cleanup.enter_context(socket.create_server(('127.0.0.1', 0)))
    hub = Hub('first_info_timeout: "3s"}, {first_info_timeout: "19s", account: B\n'
              f'url: "nats://127.0.0.1:{silent.getsockname()[1]}"')
    peer = hub.accept()
    peer.send(Hub.info())
    peer.line('CONNECT ')
    hub.spoke.wait_for_line('the login was not confirmed in time')
    assert 'first_info_timeout' not in hub.spoke.read_log().split('was not confirmed')[0]
    peer = hub.accept()
    peer.send(Hub.info())
    peer.line('CONNECT ')
    time.sleep(5.5)  # a login that is too slow for the first attempt
    peer.send(Hub.info(connect_info=True))
    peer.line('LS+ $LDS.')


def test_a_url_without_a_port_has_the_default_one():
    with socket.create_server(('127.0.74.22', 7422)) as listener:
        listener.settimeout(server.PATIENCE)
        Edge(BINARY, 'spoke', ['url: "nats://127.0.74.22"'])
        listener.accept()[0].close()


def test_faults_in_the_file_are_named():
    for block, error in (
            ('remotes: [{}]', 'has no url'),
            ('remotes: 5', 'Expected remotes field to be an array'),
            ('remotes: ["nats://a:1"]', 'a remote must be a block'),
            ('remotes: [{url: "a:1"}]', 'has no host'),
            ('remotes: [{url: "127.0.0.1:1"}]', 'write nats://HOST:PORT'),
            ('remotes: [{url: "nats://a:70000"}]', 'invalid port'),
            ('remotes: [{urls: ["ws://a:1", "nats://a:2"]}]', 'mix of websocket'),
            ('remotes: [{url: "nats://a:1", account: X}]', 'cannot find local account "X"'),
            ('remotes: [{url: "nats://a:1", nkey: SECRET}]', 'invalid nkey'),
            ('remotes: [{url: "nats://a:1", deny_imports: "a..b"}]', 'not a valid subject'),
            ('port: 1, min_version: "2.7.0"', 'at least 2.8.0'),
            ('port: 1, authorization { users: [] }', 'names no user'),
            ('port: 1, authorization { password: SECRET }', 'requires a user'),
            ('port: 1, authorization { token: SECRET }', 'unknown field "token"'),
            ('port: 1, authorization { user: u, account: X }', 'cannot find account "X"'),
            ('port: 1, tls { verify: true }', 'needs cert_file')):
        for more, is_refused in (('', True), ('ignore_unsupported: true\n', False)):
            file = nodes.configuration(f'{more}leafnodes {{ {block} }}')
            done = subprocess.run([BINARY, '-t', '-c', file], capture_output=True, text=True,
                                  check=False, timeout=server.PATIENCE)
            said = done.stdout + done.stderr
            assert 'SECRET' not in said and bool(done.returncode) == is_refused, (more, block, said)
            assert error in said or not is_refused, (block, said)


if __name__ == '__main__':
    main(globals())
