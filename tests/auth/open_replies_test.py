"""What the server remembers for replies grows with the traffic, within its account's memory."""

import itertools

from tests.auth.private_inboxes_test import users
from tests.harness import WIREBIRD, Client, Server, expect, main, settle, wait_for
from tests.harness.mqtt5 import publish_packet
from tests.links.edge import Edge
from tests.links.supercluster import Site
from tests.mqtt.brokers import Broker, accounts

SERVICE = 'permissions: {subscribe: work, allow_responses: {expires: "1h"}}'
SMALL = 'dataplane { memory_limit: 128MB }\n'
TENANTS = 'authorization { timeout: 60 }\naccounts {\n' + ''.join(
    f'''{name} {{ imports: [{{service: {{account: S, subject: "far.{name}"}}}}]
        users: [{{user: {name}, password: {name}}},
                {{user: {name}_service, password: {name}_service, {SERVICE}}}] }}\n'''
    for name in ('greedy', 'modest')) + '''S { users: [{user: s, password: s}]
        exports: [{service: "far.*", response_threshold: "1h"}] } }\n'''


def take_replies(service: Client, count: int) -> list[str]:
    assert service.wait(lambda: len(service.messages) == count), service.errors
    replies = [each.reply for each in service.messages]
    service.messages.clear()
    return replies


def ask(client: Client, service: Client, subject: str, count: int, inbox: str = 'in') -> list[str]:
    client.send(''.join(f'PUB {subject} {inbox}.{n} 0\r\n\r\n' for n in range(count)))
    return take_replies(service, count)


def answer(service: Client, replies: list[str]) -> None:
    expect(service.errors_of(''.join(f'PUB {each} 0\r\n\r\n' for each in replies)), [])


def count_of(server: Server, name: str) -> float:
    return sum(server.samples(f'broker_{name}_total'))


def test_a_backlog_outlasts_a_reload_also_behind_a_leaf_connection() -> None:
    hub = Edge(WIREBIRD, 'hub', more=users('subscribe: "work.*", allow_responses: {expires: "1h"}'),
               workers=4)
    client = hub.client('a').subscribe('in.*')
    near = hub.client('u').subscribe('work.near')
    spoke = Edge(WIREBIRD, 'spoke', [hub.remote('u')])
    far = spoke.client('a').subscribe('work.far')
    wait_for('the interest', lambda: 'work.far' in hub.wanted() and 'in.*' in spoke.wanted())
    answer(far, ask(client, far, 'work.far', 17_000))
    take_replies(client, 17_000)
    replies = ask(client, near, 'work.near', 17_000)
    assert hub.reload_with('"1h"', '"2h"')
    answer(near, replies)
    take_replies(client, 17_000)
    expect(len(near.errors_of('PUB in.0 0\r\n\r\n')), 1)


def test_floods_of_permits_and_imported_requests_harm_no_other_account() -> None:
    server = Server(config=SMALL + TENANTS, workers=2)
    exporter = server.client('s').subscribe('far.*')
    modest, greedy = (server.client(each).subscribe('in.*') for each in ('modest', 'greedy'))
    service = server.client('modest_service').subscribe('work')
    local, imported = ask(modest, service, 'work', 1000), ask(modest, exporter, 'far.modest', 1000)
    deaf = server.client('greedy_service').subscribe('work')
    for turn in range(10):
        ask(greedy, deaf, 'work', 5000, f'in{turn}')
        ask(greedy, exporter, 'far.greedy', 500, 'x' * 2000)
    for name in 'reply_permissions_dropped', 'reply_mappings_evicted':
        wait_for(name, lambda: count_of(server, name))
    answer(service, local)
    answer(exporter, imported)
    take_replies(modest, 2000)
    for name in 'modest', 'greedy':
        expect(server.client(name).errors_of(''.join(f'SUB {n} {n}\r\n' for n in range(1000))), [])


def test_an_importer_that_floods_a_service_displaces_only_its_own_permits() -> None:
    rules = SERVICE.replace('work', '"far.*"')
    server = Server(config=SMALL + TENANTS.replace('password: s}', f'password: s, {rules}}}'),
                    workers=2)
    exporter = server.client('s').subscribe('far.*')
    modest, greedy = (server.client(each).subscribe('in.*') for each in ('modest', 'greedy'))
    replies = ask(modest, exporter, 'far.modest', 100)

    def flood() -> float:
        ask(greedy, exporter, 'far.greedy', 5000)
        return count_of(server, 'reply_permissions_dropped')
    wait_for('drops', flood)
    answer(exporter, replies)
    take_replies(modest, 100)


def test_a_flood_through_a_gateway_is_counted() -> None:
    west = Site(WIREBIRD, 'west', more=SMALL + TENANTS, workers=1)
    east = Site(WIREBIRD, 'east', {'west': west.dialled_port}, more=TENANTS, workers=1)
    deaf, service = (west.client(each).subscribe('work') for each in ('greedy', 'modest'))
    greedy, modest = east.client('greedy'), east.client('modest')
    settle([greedy], [deaf])
    settle([modest, service], [modest, service])
    turns = itertools.count()

    def flood() -> float:
        # Only the reply subjects of a new subscription get a prefix.
        inbox = f'{next(turns)}{"x" * 3000}'
        ask(greedy.subscribe(inbox + '.*'), deaf, 'work', 2000, inbox)
        return count_of(west, 'gateway_reply_prefixes_dropped')
    replies = ask(modest.subscribe('in.*'), service, 'work', 100)
    wait_for('drops', flood)
    answer(service, replies)
    take_replies(modest, 100)


def test_correlation_data_outlasts_newer_requests_and_the_flood_of_another_account() -> None:
    server = Broker(more=SMALL + accounts())
    service, deaf = (server.client(each).subscribe('work') for each in 'ab')
    modest, greedy = (server.device5(login=each).subscribe('in') for each in 'ab')
    sent = [b'%d' % n for n in range(2000)]
    modest.send(b''.join(publish_packet('work', response='in', correlation=each) for each in sent))
    replies = take_replies(service, len(sent))
    for _ in range(20):
        greedy.send(20 * publish_packet('work', response='in', correlation=b'x' * 20_000))
        take_replies(deaf, 20)
    wait_for('drops', lambda: count_of(server, 'mqtt_correlations_dropped'))
    answer(service, replies)
    expect([modest.take().properties['correlation'] for _ in sent], sent)


if __name__ == '__main__':
    main(globals())
