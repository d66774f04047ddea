"""JetStream clusters that start node by node, and the number of nodes that can elect a leader."""

import json
import os
import re
import time

from tests.harness import (PATIENCE, WIREBIRD, Server, folder, free_port, is_privileged, newest,
                           repeat, wait_for)
from tests.harness.nodes import SYSTEM

ACCOUNTS = f'''system_account: SYS, authorization {{ timeout: 60 }}
accounts {{ A {{ jetstream: true, users: [{{user: a, password: a}}] }}, {SYSTEM} }}
'''
# Until it has had a leader, nats-server logs this every second before it reviews its quorum.
REVIEW = 'Checking JetStream cluster state'
ELECTIONS_SECONDS = 20  # one begins every 4 to 9 s


def with_hosts(binary, hosts):
    """Returns a program of the same name, for which the file `hosts` is /etc/hosts."""
    path = folder() / os.path.basename(binary)
    path.write_text(f'#!/bin/sh\nexec unshare {"-m" if is_privileged() else "-rm"} sh -c '
                    '\'mount --bind "$0" /etc/hosts && exec "$@"\' '
                    f'"{hosts}" "{os.path.abspath(binary)}" "$@"\n')
    path.chmod(0o755)
    return str(path)


def address(node):
    return f'127.0.0.{node + 1}'


def urls(hosts, port):
    return json.dumps([f'nats://{each}:{port}' for each in hosts])


class Deployment:
    """Nodes are numbered from 0. `naming` is how each node finds the others:

    peers: a list without the node itself     all: a list with the node itself
    seed: the first node                      name: one name with all addresses
    discovery: that name in `discovery`       gateways: even and odd nodes form two clusters
    both: that name and the list of all"""

    def __init__(self, binaries, naming, without_storage=(), engine=None, suffix=''):
        self.binaries, self.naming, self.engine = binaries, naming, engine or newest()
        self.nodes = range(len(binaries))
        self.names = [f'n{each}{suffix}' for each in self.nodes]
        self.stores = {each: folder() for each in self.nodes if each not in without_storage}
        self.route_port, self.gateway_port = free_port(), free_port()
        self.hosts = folder() / 'hosts'
        self.hosts.write_text(''.join(f'{address(each)} headless\n' for each in self.nodes))
        self.running = {}

    def links(self, node, is_ours):
        everyone = [address(each) for each in self.nodes]
        site = node % 2 if self.naming == 'gateways' else 0
        routes = {'peers': everyone[:node] + everyone[node + 1:], 'all': everyone,
                  'both': ['headless', *everyone], 'seed': everyone[:1],
                  'gateways': everyone[site::2],
                  # nats-server dials one address of a name, and may not complete the mesh.
                  'name': ['headless'] if is_ours else everyone[:1],
                  # Discovery stands for up to three routes.
                  'discovery': [] if is_ours else everyone[:3]}[self.naming]
        own = f'"{address(node)}:{self.route_port}"'
        text = (f'cluster {{ name: s{site}, listen: {own}, advertise: {own}\n'
                f'routes: {urls(routes, self.route_port)} }}\n')
        if self.naming == 'discovery' and is_ours:
            text += f'discovery {{ dns: ["headless:{self.route_port}"] }}\n'
        if self.naming == 'gateways':
            remotes = ', '.join(
                f'{{name: s{each}, urls: {urls(everyone[each::2], self.gateway_port)}}}'
                for each in range(2))
            text += (f'gateway {{ name: s{site}, listen: "{address(node)}:{self.gateway_port}"\n'
                     f'gateways: [{remotes}] }}\n')
        return text

    def start(self, *nodes):
        for node in nodes:
            binary = self.binaries[node]
            is_ours = binary == WIREBIRD
            text = (f'server_name: {self.names[node]}, server_tags: [n{node}], debug: true\n'
                    + ACCOUNTS + self.links(node, is_ours))
            if node in self.stores:
                text += f'jetstream {{ store_dir: "{self.stores[node]}" }}\n'
                text += f'jetstream_engine: "{self.engine}"\n' if is_ours else ''
            if self.naming in ('name', 'discovery', 'both'):
                binary = with_hosts(binary, self.hosts)
            server = self.running[node] = Server(binary, config=text, workers=2, wait='monitoring')
            server.client('a')  # the server then publishes connection counts too

    def stop(self):
        while self.running:
            self.running.popitem()[1].stop()

    def storing(self):
        return {node: each for node, each in self.running.items() if node in self.stores}

    def meta_groups(self):
        return [each.json_of('/jsz').get('meta_cluster', {}) for each in self.storing().values()]

    def has_leader(self):
        return any(each.get('leader') for each in self.meta_groups())

    def wait_until_all_are_counted(self):
        for each in self.storing().values():
            if each.is_ours:
                each.wait_for_line('The storage engine is ready')
        for node, each in self.storing().items():
            repeat(each.client('sys'), '$SYS.REQ.SERVER.PING', lambda answer: (
                answer.body and answer.json['statsz'].get('active_servers', 1) >= len(self.running)
            ), json.dumps({'tags': [f'n{node}']}))
        reviews = {each: each.read_log().count(REVIEW) + 2 for each in self.storing().values()}
        wait_for('a review of each quorum', lambda: all(
            each.has_logged(REVIEW, count) or re.search('new .*metadata leader', each.log)
            for each, count in reviews.items()))

    def has_quorum(self):
        """Whether any running node takes the running ones for a majority."""
        if len(self.storing()) < 2:
            return self.has_leader()
        self.wait_until_all_are_counted()
        return any(each.get('leader') or 2 * len(self.storing()) > each['cluster_size']
                   for each in self.meta_groups())

    def elects_leader(self):
        """Watches several elections, or waits longer if every expected server can vote."""
        if not self.has_quorum():
            return False
        is_certain = any(len(self.storing()) >= each['cluster_size'] for each in self.meta_groups())
        end = time.monotonic() + (3 * PATIENCE if is_certain else ELECTIONS_SECONDS)
        while not self.has_leader() and time.monotonic() < end:
            time.sleep(0.5)
        return self.has_leader()

    def start_until(self, condition):
        """Returns the number of nodes that it has taken."""
        for node in self.nodes:
            self.start(node)
            if condition():
                return node + 1
        return None

    def complete(self):
        """Starts the other nodes, and waits until exactly those with storage are members."""
        self.start(*(each for each in self.nodes if each not in self.running))
        wanted = {self.names[each] for each in self.stores}
        wait_for('all members', lambda: any(
            {each.get('leader'), *(one['name'] for one in each.get('replicas', []))} == wanted
            for each in self.meta_groups()), 3 * PATIENCE)

    def wait_for_size(self):
        """Returns when each node has learned the final membership."""
        wait_for('the size of the cluster', lambda: all(
            each.get('leader') and each['cluster_size'] == len(self.stores)
            for each in self.meta_groups()), 3 * PATIENCE)
