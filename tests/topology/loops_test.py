#!/usr/bin/env python3
"""A loop of leaf connections is found, and ends with its newest connection."""

import json

from tests.harness import (WIREBIRD, Connection, drain, expect, free_port, main, newest, settle,
                           wait_for)
from tests.topology.sites import Site, leaves_of, remote


def wait_for_loop(*sites):
    wait_for('a loop', lambda: any(
        server.has_logged('Loop detected') for site in sites for server in site.servers))


def test_two_sites_that_name_each_other():
    for ones, others in (([WIREBIRD], [WIREBIRD]), ([WIREBIRD], [newest()]),
                         ([WIREBIRD] * 2, [WIREBIRD] * 2)):
        ports = [free_port() for _ in others]
        one = Site('one', ones, remotes=[[remote(port, 'A')] for port in reversed(ports)])
        other = Site('other', others, remotes=one.dialled_by(len(others), 'A'), leaf_ports=ports)
        wait_for_loop(one, other)


def test_only_the_newest_connection_of_a_loop_closes():
    for binary in WIREBIRD, newest():
        nowhere = free_port()
        first = Site('first', [WIREBIRD], remotes=[[remote(nowhere, 'A')]])
        second = Site('second', [binary], remotes=first.dialled_by(1, 'A'))
        third = Site('third', [WIREBIRD], remotes=second.dialled_by(1, 'A'))
        branch = Site('branch', [binary], remotes=first.dialled_by(1, 'A'))
        sites = first, second, third, branch
        clients = [each.clients('A')[0] for each in sites]
        settle(clients, clients)
        assert first.servers[0].reload_with(f':{nowhere}', f':{third.leaf_ports[0]}')
        wait_for_loop(first, third)
        wait_for('the older connections alone',
                 lambda: [len(leaves_of(each.servers[0])) for each in sites] == [2, 2, 1, 1])
        for each in clients:
            each.subscribe('news')
        settle(clients, clients)
        clients[0].publish('news')
        settle(clients, clients)
        expect([len(drain(each)) for each in clients], [1] * 4)
        assert not any(each.servers[0].has_logged('Loop detected') for each in (second, branch))


def leaf_node_of(hub, name):
    """Returns the connection, and the hub's subject for loop detection."""
    peer = Connection(hub.leaf_ports[0])
    peer.line('INFO')
    peer.send(f'CONNECT {json.dumps({"user": "A", "pass": "A", "name": name})}\r\n')
    return peer, peer.line('LS+ $LDS.').split()[1]


def test_an_older_connection_closes_only_if_the_loop_lasts():
    hub = Site('hub', [WIREBIRD])
    innocent, subject = leaf_node_of(hub, 'innocent')
    innocent.send('LS+ $LDS.twice\r\n')
    guilty, _ = leaf_node_of(hub, 'guilty')
    guilty.line('LS+ $LDS.twice')
    guilty.send('LS+ $LDS.twice\r\n')
    innocent.line('LS+ $LDS.twice')  # it was held back until neither connection was new
    innocent.send(f'LS+ {subject}\r\nLS- {subject}\r\nPING\r\n')
    innocent.line('PONG')
    guilty.send(f'LS+ {subject}\r\n')
    guilty.line("-ERR 'Loop detected")
    innocent.line('LS- $LDS.twice')
    innocent.send('PING\r\n')
    innocent.line('PONG')


if __name__ == '__main__':
    main(globals())
