"""Follows docs/install.md from nats-server 2.10 to the newest engine, on three nodes.

Without Wirebird's feature flag, the old engines panic as soon as a new one leads the mirror."""

import contextlib
import json
import shutil
from http.client import HTTPConnection

from tests.docs import machines, manual
from tests.harness import (NEWER, PATIENCE, Skipped, ask, connect, expect, is_privileged, main,
                           newest, repeat, retry, wait_for)

# What the installation of wirebird-engine does; tests/packaging has the real package.
APT = 'apt() { install -D "$NEWEST" /run/libexec/wirebird/nats-server; }'
STREAMS = ({'name': 'ORDERS', 'subjects': ['orders.*']},
           {'name': 'COPY', 'mirror': {'name': 'ORDERS', 'filter_subject': 'orders.kept'}})


def client_of(number):
    return contextlib.closing(connect((f'10.0.0.{number}', 4222), 'shop'))


def page_of(number, path):
    return json.loads(ask(HTTPConnection(f'10.0.0.{number}', 8222, PATIENCE), 'GET', path)[1])


def call(client, subject, body=''):
    """The status of a mirror can hold an error of its own, which is no failure of the call."""
    return repeat(client, f'$JS.API.STREAM.{subject}', lambda answer: answer.body and
                  'error' not in answer.json, body, despite=(machines.NO_PEERS,)).json


def lead_the_mirror(client, name):
    """Release 2.10 cannot be told which node to choose."""
    def leads():
        leader = call(client, 'INFO.COPY')['cluster'].get('leader')
        if leader not in (None, name):
            client.send_request('$JS.API.STREAM.LEADER.STEPDOWN.COPY')
        return leader == name
    retry(f'{name} as the leader of the mirror', leads, most=120, pause=0.25)


def last_mirrored_by(number):
    accounts = page_of(number, '/jsz?streams=true').get('account_details', [])
    return [stream['state']['last_seq'] for account in accounts
            for stream in account.get('stream_detail', []) if stream['name'] == 'COPY']


def mirror_a_gap(number):
    """This node's engine leads the mirror across two messages that its filter leaves out."""
    with client_of(number) as client:
        lead_the_mirror(client, f'n{number}')
        for index, subject in enumerate(('orders.other', 'orders.other', 'orders.kept')):
            last = repeat(client, subject, lambda answer: '"seq"' in answer.body and
                          not answer.error_code, 'lamp', {'Nats-Msg-Id': f'{number}-{index}'})
        # In a mixed cluster, a new leader of the mirror can need several attempts to resume it.
        wait_for('the order on all replicas of the mirror',
                 lambda: all(last_mirrored_by(each) == [last.json['seq']] for each in (1, 2, 3)),
                 6 * PATIENCE)
        expect(call(client, 'INFO.COPY')['cluster']['leader'], f'n{number}')


def engines():
    return [page_of(number, '/varz')['wirebird']['engine']['version'] for number in (1, 2, 3)]


def test_a_cluster_with_a_mirror_goes_from_2_10_to_the_newest_engine():
    if not is_privileged() or not all(map(shutil.which, ('jq', 'curl'))):
        raise Skipped('important: needs jq, curl, and root for namespaces')
    old, new = (path.rpartition('-')[2] for path in (NEWER[0], newest()))
    expect(old[:5], '2.10.')
    nodes = machines.prepare_nodes(NEWER[0])
    guide = machines.section('install.md', 'Update the engine of a cluster')
    update, set_flag = manual.blocks(guide, 'sh')
    check = '```console\n{}```'.format(*manual.blocks(guide, 'console'))
    for node in nodes.values():
        node.follow(machines.section('migrating.md', 'Prepare every node'))
        node.expect(f'{APT}; systemctl unmask wirebird; systemctl start wirebird')
    for node in nodes.values():
        node.follow(check)
    with client_of(1) as client:
        for stream in STREAMS:
            call(client, f'CREATE.{stream["name"]}', json.dumps(stream | {'num_replicas': 3}))

    for number, node in nodes.items():
        node.expect(update)
        node.follow(check)
        expect(engines(), [new] * number + [old] * (3 - number))
        if number < 3:
            mirror_a_gap(number)
    for node in nodes.values():
        node.expect(set_flag)
        node.follow(check)
        node.expect('curl -s 127.0.0.1:8222/varz | jq .feature_flags.js_raft_delete_range',
                    'true\n')
    mirror_a_gap(3)
    with client_of(1) as client:
        expect(call(client, 'INFO.COPY')['state']['messages'], 3)


if __name__ == '__main__':
    main(globals())
