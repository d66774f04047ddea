"""A frozen peer is found although messages keep going to it."""

import contextlib
import os
import signal

from tests.harness import WIREBIRD, Client, Server, main, newest, on_both, wait_for
from tests.harness.processes import children_of
from tests.links.pairs import KINDS, jetstream, linked

QUICK = 'ping_interval: "200ms", ping_max: 2\n'


def wait_for_responder(server, subject, exists=True):
    """Each request has a new client, because a delay of this script makes a client stale."""
    def is_as_wanted():
        with contextlib.closing(Client(server)) as client:
            client.subscribe(inbox := client.new_inbox()).publish(subject, '', inbox)
            is_refused = any(each.is_no_responders for each in client.flush().messages)
            return not client.is_closed and is_refused != exists

    wait_for(f'{"a" if exists else "no"} responder', is_as_wanted)


def with_frozen_peer(binary, kind, top='', inside=''):
    own, other = linked(kind, inside)
    peer = Server(newest(), config=other, wait='ready')
    peer.client().subscribe('work q')
    server = Server(binary, config=top + own, wait='ready')
    wait_for_responder(server, 'work')
    peer.signal(signal.SIGSTOP)
    return server


@on_both
def test_a_frozen_server_stops_taking_requests(binary):
    for kind in KINDS:
        server = with_frozen_peer(binary, kind, **{'inside' if kind == 'route' else 'top': QUICK})
        wait_for_responder(server, 'work', exists=False)
        server.wait_for_line('Stale Connection')


def test_each_kind_of_link_has_its_own_write_deadline():
    for kind in 'route', 'gateway', 'hub':
        server = with_frozen_peer(WIREBIRD, kind, 'write_deadline: "1h"\n',
                                  'write_deadline: "300ms"')
        client = server.client()
        for _ in range(24):
            client.publish('work', bytes(500_000))
        server.wait_for_line('WriteDeadline of 300ms')


def test_links_inherit_a_configured_write_deadline():
    for kind in 'route', 'gateway', 'hub':
        server = with_frozen_peer(WIREBIRD, kind, 'write_deadline: "1s"\n')
        client = server.client()
        for _ in range(24):
            client.publish('work', bytes(500_000))
        server.wait_for_line('WriteDeadline of 1s')


@on_both
def test_a_frozen_client_stops_taking_requests(binary):
    server = Server(binary, config=QUICK)
    frozen = Client(server).subscribe('work q')
    wait_for_responder(server, 'work', exists=False)
    assert frozen.ending() == 'Stale Connection'


def test_a_frozen_engine_gives_no_responders_and_returns():
    server = Server(config=QUICK + jetstream())
    engine, = children_of(server.child_named('wirebird-keeper'))
    wait_for_responder(server, '$JS.API.INFO')
    os.kill(engine, signal.SIGSTOP)
    wait_for_responder(server, '$JS.API.INFO', exists=False)
    server.wait_for_status('/healthz', 503)
    os.kill(engine, signal.SIGCONT)
    wait_for_responder(server, '$JS.API.INFO')
    server.wait_for_status('/healthz')


if __name__ == '__main__':
    main(globals())
