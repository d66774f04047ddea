"""Stores and resolver directories as a release wrote them. To record those of a new release:

    python3 -m tests.released.stores BINARY tests/released/COMMIT-stores.tar.xz

The archive has a folder for each set-up. `setup.json` in it holds the configuration, the logins,
and all that the release itself read back. `c6165be-tiers-stores.tar.xz` has a set-up that only
that release accepts: `operator_setup(1, tier=3)`."""

import json
import pathlib
import sys
import tarfile

from tests.engine.engines import insist, settings, store_when_heard
from tests.harness import Server, cluster, enter_own_network, folder, minting, newest, repeat

ACCOUNTS = '''accounts {
  A { jetstream: true, users: [{user: a, password: a}] }
  B { jetstream: {max_file: 10MB, max_memory: 1MB}, users: [{user: b, password: b}] }
}'''
STREAMS = {'ORDERS': {'subjects': ['orders.>'], 'compression': 's2'},
           'KV_B': {'subjects': ['$KV.B.>'], 'max_msgs_per_subject': 1, 'allow_direct': True}}
FETCH = '$JS.API.CONSUMER.MSG.NEXT.ORDERS.C'


def start(binary, root, setup):
    def config(index=0):
        return (settings(root / f'store{index}', newest(), setup.get('jetstream', ''))
                + setup['config'].replace('RESOLVER_DIR', str(root / f'resolver{index}')))
    if setup['size'] == 1:
        return [Server(binary, config=config(), workers=2)]
    return cluster(setup['size'] * [binary], config, workers=2)


def ask(client, subject, **body):
    return repeat(client, '$JS.API.' + subject, lambda each: each.body and 'error' not in each.json,
                  json.dumps(body)).json


def content_of(client):
    """All streams of the client's account with their messages, and the state of its consumer."""
    consumer = ask(client, 'CONSUMER.INFO.ORDERS.C')
    content = {'consumer': [consumer['config'], consumer['num_ack_pending'],
                            *(consumer[key]['stream_seq'] for key in ('delivered', 'ack_floor'))]}
    for name in ask(client, 'STREAM.NAMES')['streams']:
        info = ask(client, 'STREAM.INFO.' + name)
        numbers = range(info['state']['first_seq'], info['state']['last_seq'] + 1)
        content[name] = [info['config'], *(
            ask(client, 'STREAM.MSG.GET.' + name, seq=each)['message'] for each in numbers)]
    return content


def fetch(client):
    """Returns the next message of the consumer."""
    repeat(client, FETCH, lambda each: ' 400 ' in each.headers, '{')
    client.send_request(FETCH, '1')
    return client.take(lambda each: each.subject.startswith('orders.'))


def fill(client, replicas):
    for name, config in STREAMS.items():
        insist(client, 'STREAM.CREATE.' + name, name=name, num_replicas=replicas, **config)
    for number in range(1, 6):
        store_when_heard(client, f'orders.{number}', f'order {number}')
        store_when_heard(client, f'$KV.B.{number % 2}', f'value {number}')
    insist(client, 'CONSUMER.CREATE.ORDERS.C', stream_name='ORDERS', config={
        'durable_name': 'C', 'ack_policy': 'explicit', 'ack_wait': 2 ** 62})
    client.request(fetch(client).reply, '+ACK')
    fetch(client)


def operator_setup(size, tier=None):
    """The accounts exist only in the resolver's directory. The keys are discarded."""
    operator, system = minting.Key('O'), minting.Key('A')
    limits = {'disk_storage': 10 ** 7, 'mem_storage': 10 ** 6, 'streams': -1, 'consumer': -1}
    accounts = {minting.Key('A'): limits,
                minting.Key('A'): {'tiered_limits': {f'R{tier or size}': limits}}}

    def login(account):
        return {'jwt': minting.user(minting.Key('U'), account, bearer_token=True)}
    return {
        'size': size, 'admin': login(system), 'logins': [login(each) for each in accounts],
        'pushed': [minting.account(key, operator, limits=own) for key, own in accounts.items()],
        'config': f'operator: "{minting.operator(operator)}"\nsystem_account: {system.public}\n'
                  'resolver { type: full, dir: "RESOLVER_DIR" }\n'
                  f'resolver_preload {{ {system.public}: "{minting.account(system, operator)}" }}'}


def record(binary, root, setup):
    root.mkdir()
    servers = start(binary, root, setup)
    for token in setup.get('pushed', []):
        servers[0].client(**setup['admin']).request('$SYS.REQ.CLAIMS.UPDATE', token)
    clients = [servers[0].client(**login) for login in setup['logins']]
    for client in clients:
        ask(client, 'INFO')
    for client in clients:
        fill(client, setup['size'])
    content = [content_of(client) for client in clients]
    (root / 'setup.json').write_text(json.dumps(setup | {'content': content}, indent=1))
    for each in servers:
        assert each.stop() == 0, each.log


def record_all(binary, path):
    logins = [{'user': name, 'pass': name} for name in 'ab']
    setups = {
        'plain': {'size': 1, 'config': '', 'logins': [{}]},
        'accounts': {'size': 1, 'config': ACCOUNTS, 'logins': logins,
                     'jetstream': 'domain: site, key: "only for this test"'},
        'operator': operator_setup(1) | {'jetstream': 'key: "only for this test"'},
        'operator_cluster': operator_setup(3)}
    with tarfile.open(path, 'w:xz') as archive:
        for name, setup in setups.items():
            record(binary, root := folder() / name, setup)
            archive.add(root, name)


if __name__ == '__main__':
    enter_own_network()
    record_all(sys.argv[1], pathlib.Path(sys.argv[2]))
