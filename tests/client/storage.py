"""Servers with JetStream for the tests of libwirebird."""

import json

from tests.harness import WIREBIRD, folder, newest, repeat


def jetstream_block(binary, inside=''):
    engine = f'jetstream_engine: "{newest()}"\n' if binary == WIREBIRD else ''
    return f'jetstream {{ store_dir: "{folder()}"\n{inside} }}\n{engine}'


def api(peer, call, **body):
    answer = repeat(peer, f'$JS.API.{call}', lambda each: not each.headers and not each.error_code,
                    json.dumps(body) if body else '')
    return answer.json


def add_stream(peer, name='ORDERS', **config):
    api(peer, f'STREAM.CREATE.{name}', **{'name': name, 'subjects': [name.lower()]} | config)


def add_consumer(peer, name='all', **config):
    api(peer, f'CONSUMER.CREATE.ORDERS.{name}', stream_name='ORDERS',
        config={'durable_name': name, 'ack_policy': 'explicit'} | config)


def add_bucket(peer, name='state', **config):
    add_stream(peer, f'KV_{name}', **{
        'subjects': [f'$KV.{name}.>'], 'max_msgs_per_subject': 5, 'allow_direct': True,
        'allow_rollup_hdrs': True, 'discard': 'new'} | config)
