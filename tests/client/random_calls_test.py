#!/usr/bin/env python3
"""Each call has exactly one outcome, and a true one, while servers restart, enter lame duck mode
and change permissions. The clients use a cluster of two, whose streams are at a hub.
random_calls.cc keeps the books.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import collections
import os
import random
import select
import signal
import subprocess

from tests.client.library_test import listener_of
from tests.client.storage import add_bucket, add_consumer, add_stream, jetstream_block
from tests.harness import (PATIENCE, WIREBIRD, Server, cleanup, expect, folder, free_port, main,
                           on_both, repeat, wait_for)

EVENTS = ['kill', 'stop', 'lame_duck', 'lame_duck', 'restart_hub', *['reload'] * 4]
ALLOWED, FORBIDDEN = 'deny: [secret]', 'deny: [secret, "service.guarded", orders]'


class Story:
    def __init__(self, binary, seed):
        self.binary, self.random = binary, random.Random(seed)
        self.hub_port, self.leaf_port, self.socket = free_port(), free_port(), folder() / 'socket'
        self.ports, self.route_ports = ([free_port(), free_port()] for _ in range(2))
        self.hub_config = jetstream_block(binary, 'domain: hub') + f'''
            leafnodes {{ listen: "127.0.0.1:{self.leaf_port}" }}'''
        self.start_hub()
        peer = self.hub.client()
        add_stream(peer)
        add_consumer(peer, ack_wait=1_000_000_000)
        add_bucket(peer)
        self.nodes = [self.start_node(index) for index in range(2)]
        urls = [f'nats://{{0}}:{{0}}@127.0.0.1:{port}' for port in self.ports]
        if binary == WIREBIRD:
            urls.append(f'shm://{{0}}:{{0}}@{self.socket}')
        self.program = cleanup.enter_context(subprocess.Popen(
            [os.environ['WIREBIRD_RANDOM_CALLS'], str(seed), ','.join(urls).format('caller'),
             ','.join(urls[1::-1]).format('service'), '$JS.hub.API'],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(self.program.kill)

    def start_hub(self):
        self.hub = Server(self.binary, config=self.hub_config, port=self.hub_port)

    def start_node(self, index):
        routes = ', '.join(f'"nats://127.0.0.1:{port}"' for port in self.route_ports)
        local = listener_of(self.socket) if self.binary == WIREBIRD and index == 0 else ''
        node = Server(self.binary, port=self.ports[index], config=f'''{local}
            server_name: node{index}, lame_duck_grace_period: "100s"
            cluster {{ name: edge, listen: "127.0.0.1:{self.route_ports[index]}",
                routes: [{routes}] }}
            leafnodes {{ remotes: [{{ url: "nats://127.0.0.1:{self.leaf_port}" }}] }}
            authorization {{ timeout: 60, users: [{{user: service, password: service}},
                {{user: caller, password: caller, permissions: {{publish: {{{ALLOWED}}}}}}}] }}''')
        self.await_streams(node)
        return node

    @staticmethod
    def await_streams(node):
        peer = node.client('service')
        repeat(peer, '$JS.hub.API.STREAM.INFO.KV_state', lambda answer: '"state"' in answer.body)
        peer.close()

    def counts(self):
        self.program.stdin.write('\n')
        self.program.stdin.flush()
        assert select.select([self.program.stdout], [], [], PATIENCE)[0], 'the program hangs'
        line = self.program.stdout.readline()
        assert line, 'the program has failed'
        pairs = (word.split('=') for word in line.split())
        return collections.Counter({name: int(count) for name, count in pairs})

    def await_successes(self):
        wanted = self.counts()['ok'] + self.random.randint(10, 60)
        wait_for('calls that succeed', lambda: self.counts()['ok'] >= wanted)

    def play(self, event):
        def clients_of(node):
            return [each for each in node.json_of('/connz?auth=1')['connections']
                    if each.get('lang') == 'wirebird']

        node = wait_for('the caller', lambda: next((each for each in self.nodes if any(
            client['authorized_user'] == 'caller' for client in clients_of(each))), None))
        if event == 'reload':
            is_allowed = ALLOWED in node.file.read_text()
            assert node.reload_with(*(ALLOWED, FORBIDDEN)[::1 if is_allowed else -1])
            return
        if event == 'restart_hub':
            self.hub.stop()
            self.start_hub()
            for each in self.nodes:
                self.await_streams(each)
            return
        index = self.nodes.index(node)
        if event == 'lame_duck':
            node.client('service')  # keeps the server running
            node.signal(signal.SIGUSR2)
            # A client stays on shared memory.
            wait_for('the moves', lambda: all('shm' in str(each) for each in clients_of(node)))
            self.await_successes()
        (node.stop if event == 'stop' else node.kill)()
        self.nodes[index] = self.start_node(index)


@on_both
def test_each_call_has_one_true_outcome(binary):
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1').partition('-')
    for seed in range(int(first), int(last or first) + 1):
        story = Story(binary, seed)
        for event in story.random.sample(EVENTS, len(EVENTS)):
            story.await_successes()
            print(f'seed {seed}: {event}', flush=True)
            story.play(event)
        story.await_successes()
        counts = story.counts()
        print(dict(counts), flush=True)
        story.program.stdin.close()
        expect(story.program.wait(3 * PATIENCE), 0)
        assert all(counts[each] for each in ('timeout', 'no_responders', 'denied', 'unknown'))
        cleanup.close()


if __name__ == '__main__':
    main(globals())
