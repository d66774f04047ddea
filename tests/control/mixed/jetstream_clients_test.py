#!/usr/bin/env python3
"""nats.js chooses JetStream features by the version of the server that it is connected to."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from tests import harness as server
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM

ACCOUNTS = f'''accounts {{ APP {{ users: [{{user: app, password: app}}], %s }}, {SYSTEM} }}
system_account: SYS
'''


def start_jetstream():
    """Returns the route ports of a cluster of two servers."""
    first, second = server.free_port(), server.free_port()
    for name, port in (('js1', first), ('js2', second)):
        store = nodes.cleanup.enter_context(tempfile.TemporaryDirectory())
        nodes.Node(nodes.NEWER[-1], name, routes=[first, second], route_port=port,
                   more=ACCOUNTS % 'jetstream: true' + f'jetstream {{ store_dir: "{store}" }}',
                   is_healthy=False)
    return [first, second]


def run_client(folder, node):
    session = Client(node, 'app')

    def can_place_a_stream():
        """A request gets no answer while the neighbours have no leader."""
        session.publish('$JS.API.STREAM.CREATE.PROBE',
                        json.dumps({'name': 'PROBE', 'storage': 'memory', 'num_replicas': 2}), 'i')
        session.flush()
        return any('"config"' in each.body for each in session.messages)

    session.subscribe('i')
    server.wait_for('JetStream', can_place_a_stream, 2 * server.PATIENCE)
    return subprocess.run(['node', folder / 'jetstream.mjs', f'127.0.0.1:{node.port}'],
                          capture_output=True, text=True, timeout=4 * server.PATIENCE)


def test_nats_js_updates_a_consumer_and_watches_two_keys():
    folder = pathlib.Path(os.environ['WIREBIRD_NODE_TESTS'])
    if not shutil.which('node') or not (folder / 'node_modules/@nats-io/kv').exists():
        raise server.Skipped('important: run `npm ci` in tests/system/node (tools/test does)')
    routes = start_jetstream()
    done = run_client(folder, nodes.Node(nodes.BINARY, 'new', ACCOUNTS % '', routes))
    assert done.returncode == 0, done.stderr
    pinned = nodes.Node(nodes.BINARY, 'old', ACCOUNTS % '' + 'reported_version: "2.9.10"', routes)
    done = run_client(folder, pinned)
    assert done.returncode != 0 and 'requires server 2.10.0' in done.stderr, done.stderr


if __name__ == '__main__':
    nodes.main(globals())
