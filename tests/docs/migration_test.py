"""Follows docs/migrating.md to Wirebird and back, storing an order through HAProxy at each step."""

import base64
import contextlib
import itertools
import re
import shutil
import subprocess

from tests.docs import machines, manual
from tests.harness import (Client, Failure, Skipped, cleanup, connect, expect, folder,
                           is_privileged, main, newest, repeat, retry)

GUIDE = (manual.ROOT / 'docs/migrating.md').read_text()
HAPROXY = '/usr/sbin/haproxy'


def section(title):
    return machines.section('migrating.md', title)


def start_balancer():
    file = folder() / 'haproxy.cfg'
    file.write_text('global\n  maxconn 100\n' + manual.blocks(GUIDE, 'haproxy')[0])
    balancer = cleanup.enter_context(subprocess.Popen(
        [HAPROXY, '-f', file], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    cleanup.callback(balancer.terminate)


def through_balancer():
    """HAProxy accepts and closes connections until its checks have found a server."""
    def attempt():
        with contextlib.suppress(ConnectionError, Failure):
            return connect(('10.0.0.10', 4222), 'shop')
        return None
    return retry('a login through HAProxy', attempt, most=120, pause=0.25)


def store(order):
    """Returns the sequence number."""
    with contextlib.closing(through_balancer()) as client:
        return repeat(client, 'ORDERS', lambda answer: '"seq"' in answer.body and
                      not answer.error_code, order, {'Nats-Msg-Id': order}).json['seq']


def replace(node, number, title, program):
    """The node's client must be told to move, and exactly one unit must start at the next boot."""
    address = f'10.0.0.{number}', 4222
    client = connect(address, 'shop')
    node.follow(section(title))
    node.follow(''.join(f'```console\n{checks}```\n'
                        for checks in manual.blocks(section('Switch one node'), 'console')))
    # Neither an old script nor an upgrade of the package may undo the step.
    node.run('systemctl enable --now nats-server' if program == 'wirebird' else 'apt upgrade')
    client.ending()
    assert any(info.get('ldm') for info in client.infos)
    with contextlib.closing(Client(address, 'shop')) as successor:
        expect(successor.info['go'].startswith('wirebird-'), program == 'wirebird')
    node.expect('ls /etc/systemd/system/multi-user.target.wants', f'{program}.service\n')


def measure(nodes):
    """The balancer fills the switched node, and both kinds of node report their usage."""
    with contextlib.ExitStack() as clients:
        def is_sent_to_the_new_node():
            with contextlib.closing(through_balancer()) as client:
                return client.info['server_name'] == 'n1'

        def place():
            client = clients.enter_context(contextlib.closing(through_balancer()))
            return client.info['server_name'], client
        retry('the health check of HAProxy', is_sent_to_the_new_node, most=120, pause=0.25)
        for name, client in [place() for _ in range(30)]:
            if name == 'n1':
                client.close()
        # HAProxy may learn of the last closed connections only after the first new ones.
        assert [place()[0] for _ in range(9)].count('n1') >= 6
    for node in nodes[1], nodes[2]:
        code, output = node.run(manual.blocks(section('Measure the node'), 'sh')[0])
        assert code == 0 and re.match(r'\d+ s of CPU time\n.*"mem": [1-9]', output, re.S), output


def test_a_cluster_moves_to_wirebird_and_back_with_its_stream():
    if not is_privileged() or not all(map(shutil.which, ('jq', 'curl', HAPROXY))):
        raise Skipped('important: needs jq, curl, HAProxy, and root for namespaces')
    nodes = machines.prepare_nodes(newest())
    for node in nodes.values():
        node.expect('systemctl enable --now nats-server')
    start_balancer()
    for node in nodes.values():
        node.expect('curl -s 127.0.0.1:8222/healthz | jq -r .status', 'ok\n')
        node.follow(section('Prepare every node'))
    with contextlib.closing(through_balancer()) as client:
        repeat(client, '$JS.API.STREAM.CREATE.ORDERS', lambda answer: '"created"' in answer.body,
               '{"name": "ORDERS", "num_replicas": 3}', despite=(machines.NO_PEERS,))

    orders = {store('first'): 'first'}
    steps = ('Switch one node', 'wirebird'), ('Roll back', 'nats-server')
    for (title, program), (number, node) in itertools.product(steps, nodes.items()):
        replace(node, number, title, program)
        if (program, number) == ('wirebird', 1):
            measure(nodes)
        orders[store(f'{program}-{number}')] = f'{program}-{number}'

    expect(list(orders), list(range(1, 8)))
    client = through_balancer()
    for sequence, order in orders.items():
        answer = repeat(client, '$JS.API.STREAM.MSG.GET.ORDERS',
                        lambda each: '"message"' in each.body, f'{{"seq": {sequence}}}')
        expect(base64.b64decode(answer.json['message']['data']).decode(), order)


if __name__ == '__main__':
    main(globals())
