#!/usr/bin/env python3
"""API calls of accounts without JetStream: imported ones, and those of the system account."""

from tests.engine import engines
from tests.engine.engines import NEWEST, OLDEST, add_stream, call, insist, settings
from tests.harness import Server, expect, folder, free_port, main, nodes, wait_for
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


def test_a_cluster_refuses_the_system_accounts_own_calls():
    """The calls come from a client, and over a leaf connection of the system account."""
    port = free_port()
    imported = '{service: {account: A, subject: "$JS.API.STREAM.INFO.*"}}'
    more = accounts().replace('SYS { ', f'SYS {{ imports: [{imported}], ')
    first, second = engines.cluster(2, more, user='a', inside='domain: hub')
    insist(first.client('a'), 'STREAM.CREATE.S', name='S')
    hub = engines.Node(more + f'\nleafnodes {{ listen: "127.0.0.1:{port}" }}', name='n3',
                       inside='domain: hub', cluster='c',
                       routes=[first.route_port, second.route_port])
    remote = f'leafnodes {{ remotes: [{{url: "nats://sys:sys@127.0.0.1:{port}"}}] }}'
    site = Server(NEWEST, config=remote + '\ndefault_js_domain { "$G": hub }')

    def errors_of(client, subjects, count, headers=''):
        """Later calls of expect_single_responses() would find a further response."""
        for subject in subjects:
            client.publish('$JS.API.' + subject, '', 'replies', headers)
        return [client.take(lambda each: each.sid == 'replies' and each.body).error_code
                for _ in range(count)]

    for client in first.client('sys'), second.client('sys'), hub.client('sys'), site.client():
        expect_single_responses(client)
        unanswered = ['CONSUMER.MSG.NEXT.S.C', 'DIRECT.GET.S', 'UNKNOWN']
        expect(errors_of(client, [*unanswered, 'STREAM.INFO.S'], 1), [None])
        client.messages.clear()
        for subject in 'STREAM.LIST', 'STREAM.CREATE.NEW', 'CONSUMER.INFO.S.C':
            expect(errors_of(client, [subject] * 3, 3), [NOT_ENABLED] * 3)
        # Only nats-server passes a client's header on. The engine then answers the call itself.
        expect(errors_of(client, ['STREAM.NAMES'], 1, {'Nats-Request-Info': '{}'}), [NOT_ENABLED])
        expect_single_responses(client)


def through_domain(client):
    """Returns the name of the stream that answers, or None."""
    answer = engines.api(client, 'STREAM.INFO.S', prefix='$JS.hub.API')
    return answer and answer['config']['name']


def test_an_importer_gets_the_domains_mapping_only_if_it_has_no_other_use_for_those_subjects():
    plain = '{service: {account: A, subject: "$JS.API.STREAM.INFO.*"}}'
    renamed = '{service: {account: A, subject: "$JS.API.STREAM.INFO.T"}, to: "%s"}'
    cases = {
        'plain': (f'imports: [{plain}]', 'S'),
        'named': (f'imports: [{plain}, {renamed % "$JS.hub.API.STREAM.INFO.S"}]', 'T'),
        'mapped': (f'imports: [{plain}], mappings {{ "$JS.*.API.*.*.*": "$JS.API.STREAM.INFO.T" }}',
                   'T'),
        'exported': (f'imports: [{plain}], exports: [{{service: "$JS.hub.API.>"}}]', None),
        'prefixed': (f'imports: [{renamed % "store.STREAM.INFO.S"}]', None),
        'elsewhere': (f'imports: [{plain}]', None)}
    text = ''.join(f'{name} {{ users: [{{user: {name}, password: {name}}}], {rules} }}\n'
                   for name, (rules, _) in cases.items())
    node = engines.Node(f'''default_js_domain {{ elsewhere: far }}, accounts {{ {text}
        A {{ jetstream: true, users: [{{user: a, password: a}}]
             exports: [{{service: "$JS.API.>"}}] }} }}''', inside='domain: hub')
    for name in 'ST':
        add_stream(node.client('a'), name)
    expect({name: through_domain(node.client(name)) for name in cases},
           {name: stream for name, (_, stream) in cases.items()})


def test_an_importer_of_a_bucket_alone_puts_through_the_domain():
    node = engines.Node('''accounts {
        A { jetstream: true, users: [{user: a, password: a}], exports: [{service: "$KV.>"}] }
        B { users: [{user: b, password: b}]
            imports: [{service: {account: A, subject: "$KV.>"}}] } }''', inside='domain: hub')
    insist(node.client('a'), 'STREAM.CREATE.KV_b', name='KV_b', subjects=['$KV.b.>'])
    answer = node.client('b').request('$JS.hub.API.$KV.b.key', 'value').json
    expect((answer['stream'], answer['seq']), ('KV_b', 1))


def test_the_domain_leads_no_leaf_connection_around_its_deny_rule():
    port = free_port()
    hub = engines.Node(f'''leafnodes {{ listen: "127.0.0.1:{port}" }}, accounts {{
        A {{ jetstream: true, users: [{{user: a, password: a}}]
             exports: [{{service: "$JS.API.>"}}] }}
        B {{ imports: [{{service: {{account: A, subject: "$JS.API.>"}}}}]
             users: [{{user: b, password: b
                       permissions {{ publish {{ deny: "$JS.API.STREAM.DELETE.*" }} }} }}] }} }}''',
                       inside='domain: hub')
    add_stream(hub.client('a'), 'S')
    leaf = Server(config=f'leafnodes {{ remotes: [{{url: "nats://b:b@127.0.0.1:{port}"}}] }}')
    client = leaf.client()
    wait_for('the call through the domain', lambda: through_domain(client) == 'S')
    client.publish('$JS.hub.API.STREAM.DELETE.S', '', client.new_inbox())
    wait_for('the refusal', lambda: sum(hub.samples('broker_publishes_refused_total')) == 1)
    expect(through_domain(client), 'S')


def test_an_importer_with_a_token_gets_the_domains_mapping():
    with Operator() as op:
        service = {'subject': '$JS.API.>', 'type': 'service'}
        owner = op.account(limits=storage(1), exports=[service])
        plain = service | {'account': owner.public, 'subject': '$JS.API.STREAM.INFO.*'}
        guest = op.account(imports=[plain])
        site = Site(op, [owner, guest])
        site.own = site.own.replace('jetstream {', 'jetstream {domain: hub, ')
        node = site.start()
        for name in 'ST':
            add_stream(owner.log_in_soon(node), name)
        expect(through_domain(client := guest.log_in(node)), 'S')
        op.administrator(node).push(guest.issue(imports=[plain, plain | {
            'subject': '$JS.API.STREAM.INFO.T', 'local_subject': '$JS.hub.API.STREAM.INFO.S'}]))
        expect(through_domain(client), 'T')


if __name__ == '__main__':
    main(globals())
