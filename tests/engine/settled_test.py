"""A settled cluster answers every request the first time.

Other tests repeat requests while servers elect leaders or restart, which would hide a request that
a route or the link to an engine loses. Here nothing is repeated once the cluster has formed."""

import itertools

from tests.engine import engines
from tests.harness import expect, main, newest, repeat, settle
from tests.harness.nodes import SYSTEM, operator_of

ACCOUNTS = f'''accounts {{
  A {{ jetstream: true, users: [{{user: a, password: a}}], exports: [{{service: "echo.*"}}] }}
  B {{ users: [{{user: b, password: b}}]
      imports: [{{service: {{account: A, subject: "echo.*"}}}}] }}
  {SYSTEM}
}}
system_account: SYS
authorization {{ timeout: 60 }}
'''
FETCH = '$JS.API.CONSUMER.MSG.NEXT.PROBE.C'
ROUNDS = 10
BURST = 20


def check_services(clients, responders):
    for client, (number, responder) in itertools.product(clients, enumerate(responders)):
        inbox = client.send_request(f'echo.{number}', 'ping')
        responder.publish(responder.take(f'echo.{number}').reply, f'from {number}')
        expect(client.take(inbox).body, f'from {number}')


def check_stream(client, stored):
    """Adds a burst of messages to the `stored` ones, and consumes it."""
    numbers = list(range(stored + 1, stored + BURST + 1))
    inboxes = [client.send_request('PROBE', str(number)) for number in numbers]
    expect([client.take(inbox).json.get('seq') for inbox in inboxes], numbers)
    expect(engines.call(client, 'STREAM.NAMES')['streams'], ['PROBE'])
    expect(engines.call(client, 'STREAM.INFO.PROBE')['state']['messages'], numbers[-1])
    client.send_request(FETCH, str(BURST))
    fetched = [client.take('PROBE') for _ in numbers]
    expect([int(each.body) for each in fetched], numbers)
    expect(client.request(fetched[-1].reply, '+ACK').headers, '')


def test_a_settled_cluster_answers_every_request_the_first_time():
    servers = engines.cluster(3, ACCOUNTS, newest(), user='a')
    operators = [operator_of(each) for each in servers]
    responders = [each.client('a').subscribe(f'echo.{n}') for n, each in enumerate(servers)]
    engines.insist(responders[0], 'CONSUMER.DURABLE.CREATE.PROBE.C', stream_name='PROBE',
                   config={'durable_name': 'C', 'ack_policy': 'all', 'ack_wait': 10 ** 12})
    for each in responders:  # until each server knows where the consumer is
        repeat(each, FETCH, lambda answer: ' 404 ' in answer.headers, '{"no_wait": true}')
    for group in operators, responders:
        settle(group, group)

    for turn, (server, operator) in enumerate(list(zip(servers, operators)) * ROUNDS):
        # New connections spread over the workers, and each request has a new inbox.
        client, importer = server.client('a'), server.client('b')
        check_stream(client, turn * BURST)
        check_services([client, importer], responders)
        expect(importer.ask('USER.INFO')['data']['account'], 'B')
        for asked in servers:
            expect(operator.ask(f'SERVER.{asked.id}.VARZ')['server']['id'], asked.id)
        client.close()
        importer.close()


if __name__ == '__main__':
    main(globals())
