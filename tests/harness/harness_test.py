"""The client and the server class of the harness, with both kinds of server."""

import concurrent.futures
import json
import subprocess
import sys
import unittest

from tests.harness import (WIREBIRD, Client, Connection, Failure, Server, certificates, cluster,
                           expect, free_port, main, minting, newest, on_both, repeat, settle)


@on_both
def test_a_reload_keeps_subscriptions(binary):
    server = Server(binary, config='authorization { users: [{user: a, password: a}] }', workers=2)
    client = server.client('a').subscribe('news')
    expect(Client(server, 'b').outcome, 'Authorization Violation')
    assert server.reload_with('[', '[{user: b, password: b}, ')
    assert not server.reload('no_such_option: 1')
    server.client('b').publish('news', 'hello')
    expect(client.take().body, 'hello')


def test_a_payload_that_looks_like_the_protocol_arrives_unchanged():
    servers = cluster([WIREBIRD, newest()])
    sender, receiver = (each.client() for each in servers)
    settle([sender], [receiver.subscribe('a')])
    payload = b'\xff\r\nPING\r\nPONG\r\nMSG a 1 0\r\n' * 5000
    sender.publish('a', payload, 'back', {'Name': 'é'})
    message = receiver.take('a')
    expect((message.reply, message.fields, message.data), ('back', {'Name': 'é'}, payload))
    assert sender.request('absent').is_no_responders
    expect(Connection(servers[0]).greeted().logged_in().lines_after('SUB b 1\r\nPUB b 0\r\n\r\n'),
           ['MSG b 1 0', '', 'PONG'])


@on_both
def test_a_token_logs_in_over_tls(binary):
    operator, account, user = (minting.Key(role) for role in 'OAU')
    config = (f'operator: "{minting.operator(operator)}"\nresolver: MEMORY\n{certificates.block()}'
              f'resolver_preload {{ {account.public}: "{minting.account(account, operator)}" }}\n'
              'authorization { timeout: 60 }')
    with Server(binary, config=config) as server:
        client = server.client(key=user, jwt=minting.user(user, account),
                               tls=certificates.context())
        expect(client.errors_of('SUB a..b 1\r\n'), ['Invalid Subject'])


def test_a_request_is_repeated_only_for_named_errors():
    server = Server(workers=1)
    client, service = server.client(), server.client().subscribe('api')

    def serve(*codes):
        for code in codes:
            error = {'error': {'code': 503, 'err_code': code}} if code else {}
            service.publish(service.take().reply, json.dumps(error))

    def call(*codes, despite=()):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(serve, *codes)
            return repeat(client, 'api', lambda each: each.body == '{}', despite=despite)

    assert call(10008, 10005, 0, despite=[10005])
    service.flush().messages.clear()
    client.patience = 5  # after a pause of the machine, it waits for the answer to a repetition
    with unittest.TestCase().assertRaisesRegex(Failure, 'api has failed.*10039'):
        call(10039)


def test_tokens_that_differ_only_in_their_time_have_different_ids():
    operator, account = minting.Key('O'), minting.Key('A')
    tokens = [minting.account(account, operator, top={'iat': time}) for time in range(1, 6)]
    expect(len({minting.decode(each)['jti'] for each in tokens}), len(tokens))


def test_parallel_programs_get_different_ports():
    own = {free_port() for _ in range(2000)}
    script = 'from tests.harness import free_port; print(*(free_port() for _ in range(2000)))'
    other = set(map(int, subprocess.check_output([sys.executable, '-c', script]).split()))
    expect((len(own), len(other), own & other), (2000, 2000, set()))


if __name__ == '__main__':
    main(globals())
