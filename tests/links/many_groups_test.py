"""One message serves more queue groups than an ordinary line between servers can name."""

from tests.harness import (WIREBIRD, Connection, Server, cluster, expect, free_port, main, newest,
                           settle, wait_for)
from tests.harness.client import drain
from tests.harness.programs import oldest
from tests.links.pairs import KINDS, linked

NAME_BYTES = 1000  # Few groups then fill a line.
SHORT_LINE, LONG_LINE, TWO_LONG_LINES = 60, 200, 1100  # numbers of groups
FORMS = {'body': 'x'}, {'body': 'y' * 9000, 'reply': 'back', 'headers': {'Key': 'value'}}


def pair(kind, near=WIREBIRD, far=WIREBIRD):
    """The server that listens starts first, so that the other one need not dial twice."""
    step = 1 if kind == 'leaf' else -1
    parts = list(zip((near, far), linked(kind)))[::step]
    return [Server(binary, config=config, workers=2) for binary, config in parts][::step]


def subscribe(server, subject, groups, has_plain):
    client = server.client()
    client.send(''.join(f'SUB {subject} {sid:0{NAME_BYTES}} {sid}\r\n' for sid in range(groups)))
    return client.subscribe(subject, groups) if has_plain else client.flush()


def serve_all(near, far, groups, has_plain=True):
    """There is a publisher on the worker of the link, and one on the other worker."""
    publishers, subject = [near.client(), near.client()], f'news.{groups}'
    settle(publishers, [far.client()])
    settle(publishers, [members := subscribe(far, subject, groups, has_plain)])
    for publisher in publishers:
        for form in FORMS:
            publisher.publish(subject, **form)
            settle([publisher], [members])
            messages = drain(members)
            expect(sorted(int(each.sid) for each in messages), list(range(groups + has_plain)))
            assert all(each.body == form['body'] for each in messages)


def lost(server):
    return sum(server.samples('broker_queue_messages_lost_total'))


def test_between_wirebird_servers():
    for kind in KINDS:
        serve_all(*pair(kind), TWO_LONG_LINES)


def test_through_a_route_to_a_leaf_node():
    hub, leaf = linked('leaf')
    _, near = cluster(2 * [WIREBIRD], lambda index: '' if index else hub, workers=2)
    serve_all(near, Server(config=leaf, workers=1), LONG_LINE)


def test_towards_nats_server():
    for kind in KINDS:
        servers = pair(kind, far=newest())
        serve_all(*servers, SHORT_LINE)
        serve_all(*servers, LONG_LINE, has_plain=False)


def test_from_nats_server():
    for binary in oldest(), newest():
        serve_all(*pair('route', near=binary), LONG_LINE)


def test_a_plain_subscription_on_nats_server_gets_no_second_copy():
    """Groups beyond one line are counted, unless they have another member."""
    near, far = pair('route', far=newest())
    settle([publisher := near.client()], [far.client()])
    settle([publisher], [members := subscribe(far, 'news', LONG_LINE, True)])
    publisher.publish('news')
    settle([publisher], [members])
    sids = [int(each.sid) for each in drain(members)]
    expect(sids.count(LONG_LINE), 1)
    wait_for('the count', lambda: len(sids) + lost(near) == LONG_LINE + 1)
    others = subscribe(near, 'news', LONG_LINE, False)
    publisher.publish('news')
    settle([publisher], [members, others])
    expect(sorted(int(each.sid) for each in members.messages + others.messages),
           list(range(LONG_LINE + 1)))


def test_only_the_message_line_of_a_registered_link_may_be_long():
    port = free_port()
    server = Server(config=f'cluster {{ name: c, listen: "127.0.0.1:{port}" }}')
    member = server.client().subscribe('news q')

    def route(name):
        peer = Connection(port).greeted()
        peer.lines_after(f'CONNECT {{"name":"{name}","cluster":"c"}}\r\n'
                         f'INFO {{"server_id":"{name}"}}\r\n')
        return peer

    def message(line_bytes):
        return f'RMSG {"$G news | ".ljust(line_bytes - 4, "x")} q 0\r\n\r\n'

    peer = route('P')
    for size in 65_535, 65_536, 65_537, 1 << 20:
        peer.send(message(size))
        member.take()
    route('Q').send(message(1 << 20)[:200_000])  # Its buffer must not become a leftover.
    for each, text in ((peer, message((1 << 20) + 1)), (route('R'), 'RS+ $G ' + 70_000 * 'x'),
                       (Connection(port).greeted(), message(70_000))):
        each.send(text)
        each.read_until(lambda: False)
        assert each.is_closed
    expect(member.flush().messages, [])


if __name__ == '__main__':
    main(globals())
