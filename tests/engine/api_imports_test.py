#!/usr/bin/env python3
"""An account that imports JetStream's API without a prefix gets only the exporter's response."""

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, add_stream, call, insist, settings
from tests.harness import Server, expect, folder, main, nodes
from tests.resolver.engine_test import Site, storage
from tests.resolver.operators import Operator

NOT_ENABLED = 10039
IMPORTS = {'whole': ['>'], 'info': ['INFO', 'STREAM.INFO.S'], 'single': ['STREAM.INFO.*']}


def accounts():
    text = ''
    for name, calls in IMPORTS.items():
        rules = ', '.join(f'{{service: {{account: A, subject: "$JS.API.{each}"}}}}'
                          for each in calls)
        text += f'{name} {{ users: [{{user: {name}, password: {name}}}], imports: [{rules}] }}\n'
    return f'''system_account: SYS, accounts {{ {text} {nodes.SYSTEM}
        A {{ jetstream: true, users: [{{user: a, password: a}}]
             exports: [{{service: "$JS.API.>"}}] }} }}'''


def expect_single_responses(client):
    insist(client, 'STREAM.INFO.S')
    client.subscribe('replies', 'replies')
    for _ in range(20):
        client.publish('$JS.API.STREAM.INFO.S', '', 'replies')
    expect([client.take('replies').json.get('error') for _ in range(20)], 20 * [None])


def check(node):
    insist(node.client('a'), 'STREAM.CREATE.S', name='S')
    for name in IMPORTS:
        expect_single_responses(node.client(name))
    expect(engines.api(node.client('info'), 'STREAM.NAMES'), None)
    expect(engines.api(node.client('single'), 'INFO')['error']['err_code'], NOT_ENABLED)


def test_on_a_single_server_and_after_reloads():
    for engine in OLDEST, NEWEST:
        check(node := Server(config=settings(folder(), engine) + accounts(), workers=2))
    client = node.client('info')
    expect(engines.api(client, 'STREAM.NAMES'), None)
    assert node.reload_with('info { ', 'info { jetstream: true, ')
    add_stream(client, 'OWN')
    expect(call(client, 'STREAM.NAMES')['streams'], ['OWN'])
    assert node.reload_with('info { jetstream: true, ', 'info { ')
    check(node)


def test_in_a_cluster():
    for node in engines.cluster(2, accounts(), user='a'):
        check(node)


def test_with_tokens():
    with Operator() as op:
        service = {'subject': '$JS.API.>', 'type': 'service'}
        owner = op.account(limits=storage(1), exports=[service])
        imports = [service | {'account': owner.public, 'subject': '$JS.API.' + each}
                   for each in IMPORTS['info']]
        guest = op.account(imports=imports)
        node = Site(op, [owner, guest]).start()
        add_stream(owner.log_in_soon(node), 'S')
        expect_single_responses(client := guest.log_in(node))
        expect(engines.api(client, 'STREAM.NAMES'), None)
        op.administrator(node).push(guest.issue(imports=imports, limits=storage(1)))
        expect(call(client, 'STREAM.NAMES')['total'], 0)


if __name__ == '__main__':
    main(globals())
