#!/usr/bin/env python3
"""The stack of compose.yaml without Docker: three containers, a DNS server and HAProxy."""

import contextlib
import json
import os
import subprocess
import sys

from tests import harness as server
from tests.packaging import container, shipped
from tests.packaging.shipped import ROOT, output

FILES = ROOT / 'tools/container'
HOST = '10.77.0.1'
NODES = ('10.77.0.11', '10.77.0.12', '10.77.0.13')


def add_network(stack, address):
    """Returns the path of a new network namespace with this address on the bridge."""
    holder = stack.enter_context(shipped.running('unshare', '--net', 'sleep', 'infinity'))
    path = f'/proc/{holder.pid}/ns/net'
    server.wait_for('the namespace', lambda: os.readlink(path) != os.readlink('/proc/self/ns/net'))
    link = f'node{address[-2:]}'
    output('ip', 'link', 'add', link, 'up', 'master', 'stack', 'type', 'veth', 'peer', 'name',
           'eth0', 'netns', holder.pid)
    output('nsenter', f'--net={path}', 'sh', '-ec', 'ip link set lo up; ip link set eth0 up; '
           f'ip address add {address}/24 dev eth0')
    return path


def route_count(address):
    routez = json.loads(output('curl', '-sSf', '--noproxy', '*', f'{address}:8222/routez'))
    return len({route['remote_id'] for route in routez['routes']})


def clients_on_different_servers(count):
    clients = {}

    def has_all():
        with contextlib.suppress(OSError, server.Failure):
            client = server.connect((HOST, 4222))
            for address in NODES[-count:]:
                connz = output('curl', '-sSf', '--noproxy', '*', f'{address}:8222/connz')
                if json.loads(connz)['num_connections'] and address not in clients:
                    clients[address] = client
                    break
            else:
                client.close()
        return len(clients) == count
    server.wait_for('a client on every server', has_all)
    return [clients[address] for address in sorted(clients)]


def assert_message_crosses(publisher, subscriber):
    subscriber.command('SUB news 1\r\n')

    def has_arrived():
        publisher.command('PUB news 5\r\nhello\r\n')
        return b'hello' in subscriber.command('')
    server.wait_for('the message', has_arrived)


def test_three_servers_meet_and_one_leaves():
    shipped.require('/usr/sbin/haproxy', '/usr/sbin/dnsmasq', root=True)
    resolver = shipped.temporary_folder() / 'resolv.conf'
    resolver.write_text(f'nameserver {HOST}\noptions ndots:0\n')
    output('sh', '-ec', f'ip link add stack up type bridge; ip address add {HOST}/24 dev stack')
    with contextlib.ExitStack() as stack:
        stack.enter_context(shipped.running(
            '/usr/sbin/dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-resolv',
            '--no-hosts', '--local=/#/', '--local-ttl=600', '--bind-interfaces',
            f'--listen-address={HOST}', *(f'--host-record=nats,{each}' for each in NODES),
            stderr=subprocess.DEVNULL))
        mounts = {'/etc/nats/node.conf': FILES / 'node.conf', '/etc/resolv.conf': resolver}
        nodes = [stack.enter_context(container.started(
            '--config', '/etc/nats/node.conf', mounts=mounts, network=add_network(stack, address)))
            for address in NODES]
        stack.enter_context(shipped.running(
            'unshare', '--mount', 'sh', '-ec', 'mount --bind "$0" /etc/resolv.conf; exec "$@"',
            resolver, '/usr/sbin/haproxy', '-q', '-db', '-f', FILES / 'haproxy.cfg'))
        server.wait_for('the cluster', lambda: all(route_count(each) == 2 for each in NODES))
        assert [one.health() for one in nodes] == [0, 0, 0]
        first, second, third = clients_on_different_servers(3)
        assert_message_crosses(first, third)
        nodes[0].signal('USR2')
        first.read_through(b'"ldm":true')
        first.close()
        assert nodes[0].process.wait(server.PATIENCE) == 0
        assert_message_crosses(server.connect((HOST, 4222)), second)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
