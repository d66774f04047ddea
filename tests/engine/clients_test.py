#!/usr/bin/env python3
"""libnats, nats.js and Mosquitto's clients against one server and against three."""

import os
import pathlib
import re
import shutil
import subprocess

from tests import harness as server
from tests.engine import bulk_load_test, engines
from tests.engine.engines import NEWEST, OLDEST, Node
from tests.harness import Client, nodes
from tests.mqtt import mosquitto

MQTT = 'mqtt { listen: "127.0.0.1:-1" }\n'
NETWORK = '10.223.0'


def address(node):
    return f'{getattr(node, "host", "127.0.0.1")}:{node.port}'


def run_clients(writer, reader, replicas):
    """Writes through one node and reads through another."""
    folder = pathlib.Path(os.environ['WIREBIRD_NODE_TESTS'])
    if not shutil.which('node') or not (folder / 'node_modules/@nats-io/obj').exists():
        raise server.Skipped('important: run `npm ci` in tests/system/node (tools/test does)')
    for program in ['node', folder / 'storage.mjs'], [os.environ['WIREBIRD_LIBNATS_CALLS']]:
        done = subprocess.run([*program, address(writer), address(reader), str(replicas)],
                              capture_output=True, text=True, timeout=4 * server.PATIENCE,
                              check=False)
        assert done.returncode == 0, done

    persistent = '-c', '-i', 'device'
    for node in reader, writer:
        mosquitto.prepare(node)
    server.wait_for('a session', lambda: mosquitto.receive(
        reader, 'orders/+', *persistent, '-E').returncode == 0)
    assert mosquitto.publish(writer, 'orders/1', 'while offline')
    resumed = mosquitto.receive(reader, 'orders/+', *persistent, '-C', '1')
    assert resumed.stdout == 'while offline\n'
    assert mosquitto.publish(writer, 'state', 'retained', '-r')
    assert mosquitto.receive(writer, 'state', '-C', '1').stdout == 'retained\n'


def test_one_server():
    node = Node(MQTT, NEWEST)
    run_clients(node, node, 1)


def test_three_servers():
    first, _, third = engines.cluster(3, MQTT)
    run_clients(first, third, 3)


class TapNode(server.Server):
    """Its own stack has the only address that clients can reach; the kernel does not share it."""

    keeper, engine = Node.keeper, Node.engine

    def __init__(self, number, more='', has_engine=True):
        host = f'{NETWORK}.{number + 1}'
        text = engines.settings(engines.folder(), NEWEST if more else OLDEST)
        text += f'server_name: n{number}\nmqtt {{ port: 1883 }}\n{more}'
        text = text if has_engine else more
        super().__init__(nodes.BINARY, '--nic', f'tap:wbengine{number}', '--ip', host + '/24',
                         '--no-huge', config=text, workers=2, wait='ready', listen=False, host=host,
                         port=4222)
        ip(f'link set wbengine{number} master wbengines up')


def ip(command):
    subprocess.run(['ip', *command.split()], check=True)


def make_bridge():
    if not server.is_privileged() or 'WIREBIRD_HAVE_PORT' not in os.environ:
        raise server.Skipped('a TAP device needs root and a build with DPDK')
    ip('link add wbengines address 02:00:00:00:00:01 up type bridge')
    nodes.cleanup.callback(ip, 'link delete wbengines')
    ip(f'address add {NETWORK}.1/24 dev wbengines')


def assert_the_kernel_listens_on_loopback_only():
    kernel = subprocess.check_output(['ss', '-Hltn'], text=True)
    assert set(re.findall(r'(\S+):\d+ ', kernel)) == {'127.0.0.1'}, kernel


def test_one_server_on_its_own_stack():
    make_bridge()
    node = TapNode(1)
    run_clients(node, node, 1)
    bulk_load_test.check_move(node)
    assert_the_kernel_listens_on_loopback_only()


def test_a_reload_adds_jetstream_on_its_own_stack():
    make_bridge()
    with TapNode(1, has_engine=False) as node:
        client, text = Client(node), engines.settings(engines.folder())
        for number in 1, 2:
            assert node.reload('') and node.reload(text)
            engines.add_stream(client, 'S')
            assert engines.store_message(client, 'S', 500_000 * 'x') == number


def test_a_cluster_on_its_own_stacks():
    make_bridge()
    routes = f'"nats://{NETWORK}.2:6222", "nats://{NETWORK}.3:6222"'
    pair = [TapNode(number, f'cluster {{ name: c, port: 6222, routes: [{routes}] }}')
            for number in (1, 2)]
    engines.wait_for_leader(pair)
    sessions = [Client(each) for each in pair]
    engines.insist(sessions[0], 'STREAM.CREATE.S', name='S', num_replicas=2)
    for number, session in enumerate(sessions, 1):
        assert engines.store_when_heard(session, 'S', str(number) * 100_000) == number
    for session in sessions:
        assert engines.read_stream(session, 'S') == ['1' * 100_000, '2' * 100_000]
    assert_the_kernel_listens_on_loopback_only()


if __name__ == '__main__':
    engines.main(globals())
