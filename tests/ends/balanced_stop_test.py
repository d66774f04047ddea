#!/usr/bin/env python3
"""Three loaded nodes behind HAProxy are replaced in turn, beside three nats-servers."""

import os
import signal
import subprocess

from tests.ends.services import LoadedService, build
from tests.engine import engines
from tests.harness import (WIREBIRD, Server, Skipped, cleanup, expect, folder, free_port, main,
                           newest, repeat, settle, wait_for)

HAPROXY = '/usr/sbin/haproxy'
NOT_FOUND = 10059  # a restarted server may answer before it has opened the stream
MEMBERS, REQUESTS_A_SECOND = 12, 60  # half of their capacity


class Tier:
    def __init__(self, binary, program):
        self.binary, self.service = binary, LoadedService(program)
        self.ports, self.route_ports = ([free_port() for _ in range(3)] for _ in range(2))
        self.stores = [folder() for _ in range(3)]
        self.nodes = [self.start(index) for index in range(3)]
        self.port = free_port()
        self.url = f'nats://127.0.0.1:{self.port}'

    def start(self, index):
        routes = [f'nats://127.0.0.1:{port}' for port in self.route_ports]
        engine = f'jetstream_engine: "{newest()}"' if self.binary == WIREBIRD else ''
        return Server(self.binary, workers=2, port=self.ports[index], wait='monitoring', config=f'''
            server_name: n{index}, lame_duck_grace_period: "5s"
            jetstream {{ store_dir: "{self.stores[index]}" }}
            {engine}
            cluster {{ name: c, listen: "{routes[index][7:]}", routes: {routes}
                       no_advertise: true }}''')

    def wait_until_whole(self):
        for each in self.nodes:
            each.wait_for_status('/healthz')
        peers = [each.client() for each in self.nodes]
        settle(peers, peers)
        for each in peers:
            each.close()

    def start_balancer(self):
        """It needs no health check, because a lame duck refuses connections."""
        file = folder() / 'haproxy.cfg'
        file.write_text(f'''listen nats
            bind 127.0.0.1:{self.port}
            balance leastconn
            option redispatch 1
            timeout connect 30s
            timeout client 1h
            timeout server 1h\n''' + ''.join(
                f'server n{index} 127.0.0.1:{port}\n' for index, port in enumerate(self.ports)))
        balancer = cleanup.enter_context(subprocess.Popen([HAPROXY, '-db', '-f', file]))
        cleanup.callback(balancer.kill)
        wait_for('HAProxy', lambda: subprocess.run(
            ['ss', '-Hltn', f'sport = {self.port}'], capture_output=True, check=True).stdout)

    def stream_info(self):
        """Waits until the stream has a leader and two current followers."""
        session = self.nodes[0].client()
        info = repeat(session, '$JS.API.STREAM.INFO.ORDERS',
                      lambda each: each.body.count('"current":true') == 2, despite=[NOT_FOUND])
        session.close()
        return info.json

    def start_load(self):
        self.wait_until_whole()
        session = self.nodes[0].client()
        engines.insist(session, 'STREAM.CREATE.ORDERS', name='ORDERS', subjects=['orders'],
                       num_replicas=3)
        session.close()
        self.start_balancer()
        self.service.command('members', MEMBERS, self.url)
        self.service.command('requesters', 3, self.url)
        self.wait_until_whole()
        self.service.command('start', REQUESTS_A_SECOND)
        self.service.command('stream', self.url)


def test_three_loaded_nodes_are_replaced_behind_haproxy():
    if not os.path.exists(HAPROXY):
        raise Skipped('important: needs HAProxy')
    program = build('loaded_service')
    tiers = {'Wirebird': Tier(WIREBIRD, program), 'nats-server': Tier(newest(), program)}
    for tier in tiers.values():
        tier.start_load()
    for index in range(3):
        for tier in tiers.values():
            tier.stream_info()
            tier.service.command('stopping', f'n{index}')
            tier.nodes[index].signal(signal.SIGUSR2)
        for tier in tiers.values():
            expect(tier.nodes[index].wait_for_end(), 0)
            tier.nodes[index] = tier.start(index)
        for tier in tiers.values():
            tier.wait_until_whole()
            tier.service.command('stopping', 'none')
            tier.service.command('requesters', 1, tier.url)  # the new node has the fewest
    for tier in tiers.values():
        tier.service.end_load()
    counts = {name: tier.service.counts() for name, tier in tiers.items()}
    for name, each in counts.items():
        print(f'{name}: of {each["requests"]} requests, {each["missed"]} missed 2 s and '
              f'{each["lost"]} were lost, {each["lost_on_staying"]} from nodes that stayed; '
              f'{each["unacknowledged"]} of {each["publishes"]} publishes were not acknowledged')
    ours = counts['Wirebird']
    assert ours['requests'] > ours['lost'] and ours['publishes'] > ours['unacknowledged']
    expect(ours['lost_on_staying'], 0)
    stored = tiers['Wirebird'].stream_info()['state']['messages']
    assert stored >= ours['publishes'] - ours['unacknowledged'], stored


if __name__ == '__main__':
    main(globals())
