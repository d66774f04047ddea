#!/usr/bin/env python3
"""Three nodes are replaced in turn under nats.go clients, and no request stays unanswered."""

import signal
import subprocess

from tests.ends.services import build
from tests.harness import (WIREBIRD, Server, Skipped, certificates, cleanup, expect, free_port,
                           is_privileged, main, newest, settle, wait_for)

TAP_GATEWAY = '10.222.0.1'
# A member may answer only on the connection of the request, so a reconnect hides no early close.
USERS = '''no_auth_user: any, authorization { timeout: 60, users: [{user: any, password: any},
    {user: member, password: member, permissions: {allow_responses: true}}] }'''


class Tier:
    """Node 0 is a nats-server, node 1 is on TAP, and the others have four workers."""

    def __init__(self):
        self.ports, self.route_ports = ([free_port() for _ in range(4)] for _ in range(2))
        subprocess.run(['ip', 'address', 'add', TAP_GATEWAY, 'dev', 'lo'], check=True)
        self.hosts = [TAP_GATEWAY, certificates.TAP_ADDRESS, TAP_GATEWAY, TAP_GATEWAY]
        self.nodes = [self.start(index) for index in range(4)]

    def start(self, index):
        routes = [f'nats://{host}:{port}' for host, port in zip(self.hosts, self.route_ports)]
        config = f'''{certificates.block()}{USERS}
            lame_duck_grace_period: "2s"
            cluster {{ name: c, listen: "{routes.pop(index)[7:]}", routes: {routes} }}'''
        if index != 1:
            return Server(WIREBIRD if index else newest(), config=config, workers=4,
                          port=self.ports[index])
        node = Server(WIREBIRD, '--nic', 'tap:wbstop', '--ip', self.hosts[1] + '/24', '--no-huge',
                      config=config, host=self.hosts[1], port=self.ports[1], wait='ready')
        for words in f'address add {TAP_GATEWAY}/24 dev wbstop', 'link set wbstop up':
            subprocess.run(['ip', *words.split()], check=True)
        return node

    def settle(self):
        peers = [each.client(tls=certificates.context()) for each in self.nodes]
        settle(peers, peers)
        for each in peers:
            each.close()


def test_three_nodes_are_replaced_and_every_request_is_answered():
    if not is_privileged():
        raise Skipped('important: needs root for a TAP device')
    program = build('service')
    tier = Tier()
    tier.settle()
    clients = cleanup.enter_context(subprocess.Popen(
        [program, certificates.pair('ca')[0], *(f'tls://{n.host}:{n.port}' for n in tier.nodes)],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    cleanup.callback(clients.kill)

    def count_answers():
        print(file=clients.stdin, flush=True)
        answered, lost = map(int, clients.stdout.readline().split())
        assert lost == 0, f'{lost} of {answered + lost} requests got no answer'
        return answered

    expect(clients.stdout.readline(), 'subscribed\n')
    tier.settle()
    print(file=clients.stdin, flush=True)
    for index in 1, 2, 3:
        before = wait_for('answers', count_answers)
        tier.nodes[index].signal(signal.SIGUSR2)
        expect(tier.nodes[index].wait_for_end(), 0)
        assert count_answers() > before
        tier.nodes[index] = tier.start(index)
        tier.settle()
    wait_for('all members', lambda: sum(
        each.text_of('/connz').count('"member"') for each in tier.nodes) == 8)


if __name__ == '__main__':
    main(globals())
