#!/usr/bin/env python3
"""An account's max_connections holds for the whole cluster, with nats-server in either role."""

import os
import signal

from tests import harness as server
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM, operator_of

REFUSAL = ['maximum account active connections exceeded']


def accounts(limit=3):
    return f'''accounts {{
  APP {{ users: [{{user: app, password: app}}], limits {{ max_connections: {limit} }} }}
  FREE {{ users: [{{user: free, password: free}}] }}
  {SYSTEM}
}}
system_account: SYS
'''


def pair(first, second, workers=2):
    """Only the second server has a low limit. Otherwise either might close a surplus client."""
    one = nodes.Node(first, 'one', accounts(100))
    two = nodes.Node(second, 'two', accounts(), [one.route_port], workers=workers)
    for each in (one, two):
        each.wait_for_interest('$SYS.SERVER.ACCOUNT.*.CONNS')
    return one, two


def admitted(node):
    """A session if the node admits one more client."""
    session = Client(node, 'app')
    assert session.errors in ([], REFUSAL), session.errors
    return None if session.is_closed else session


def wait_until_full(node):
    """A client that comes before the peer's event is closed when that arrives."""
    if session := admitted(node):
        session.wait(lambda: False)
        assert session.errors == REFUSAL, session.errors


def kill_control(node):
    control = node.kill_child('wirebird-control')
    server.wait_for('the end of control', lambda: control not in node.children())


def test_nats_server_counts_our_clients():
    for binary in (nodes.OLDEST, *nodes.NEWER):
        ours, theirs = pair(nodes.BINARY, binary)
        operator = operator_of(theirs)
        operator.subscribe('$SYS.ACCOUNT.APP.SERVER.CONNS')
        ours.wait_for_interest('$SYS.ACCOUNT.APP.SERVER.CONNS')
        clients = [admitted(ours) for _ in range(3)]
        while operator.event('$SYS.ACCOUNT.APP.SERVER.CONNS')['conns'] < 3:
            pass
        wait_until_full(theirs)
        assert not Client(theirs, 'free').is_closed
        clients[0].close()
        server.wait_for('a free place', lambda theirs=theirs: admitted(theirs))


def test_we_count_the_clients_of_any_peer():
    for binary in (nodes.OLDEST, *nodes.NEWER, nodes.BINARY):
        theirs, ours = pair(binary, nodes.BINARY)
        clients = [admitted(theirs) for _ in range(3)]
        wait_until_full(ours)
        assert not Client(ours, 'free').is_closed
        theirs.kill()  # it sends no event
        assert all(clients) and server.wait_for('a free place', lambda ours=ours: admitted(ours))


def test_a_new_server_asks_for_the_numbers():
    """nats-server repeats them only every 30 s, which is the test's timeout."""
    theirs = nodes.Node(nodes.NEWER[-1], 'theirs', accounts(100))
    clients = [admitted(theirs) for _ in range(3)]
    ours = nodes.Node(nodes.BINARY, 'ours', accounts(), [theirs.route_port])
    operator = operator_of(theirs)
    operator.subscribe('$SYS.ACCOUNT.APP.SERVER.CONNS')
    wait_until_full(ours)
    operator.flush()
    assert all(clients) and not any('"name":"theirs"' in each.body for each in operator.messages)


def test_a_lower_limit_closes_the_newest_clients():
    """Each worker knows the order of its own clients only."""
    theirs, ours = pair(nodes.NEWER[-1], nodes.BINARY, workers=1)
    remote, older, newer = admitted(theirs), admitted(ours), admitted(ours)
    wait_until_full(ours)
    ours.file.write_text(ours.file.read_text().replace(accounts(), accounts(2)))
    ours.child.send_signal(signal.SIGHUP)
    newer.wait(lambda: False)
    older.flush()
    assert remote and newer.errors == REFUSAL and not older.is_closed


def test_a_new_control_corrects_the_numbers_of_peers():
    theirs, ours = pair(nodes.NEWER[-1], nodes.BINARY)
    remote = [admitted(theirs) for _ in range(3)]
    wait_until_full(ours)
    kill_control(ours)
    assert not admitted(ours)
    theirs.kill()  # most likely while no control sees the route end
    assert all(remote) and server.wait_for('a free place', lambda: admitted(ours))


def test_a_new_control_tells_peers_what_they_have_missed():
    ours, theirs = pair(nodes.BINARY, nodes.NEWER[-1])
    local = [admitted(ours) for _ in range(3)]
    wait_until_full(theirs)
    control, = ours.children()
    os.kill(control, signal.SIGSTOP)
    for each in local:
        each.close()
    kill_control(ours)
    server.wait_for('a free place', lambda: admitted(theirs))


if __name__ == '__main__':
    nodes.main(globals())
