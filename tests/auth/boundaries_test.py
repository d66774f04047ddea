#!/usr/bin/env python3
"""The system account and client certificates against the classes of faults that advisories about
nats-server describe. README.md maps the advisories to these tests."""

import itertools
import json
import re
import subprocess
import sys

from tests import harness as server
from tests.harness.certificates import CERTIFICATES
from tests.tls import lab

SYSTEM = 'SYS {users: [{user: sys, password: sys}]}'
APP = '{user: app, password: app}'
IN_NAMED_ACCOUNT = (f'accounts {{\n{SYSTEM}\nAPP {{users: [{APP}]}}\n}}\nsystem_account: SYS\n'
                    'authorization {timeout: 60}')
IN_GLOBAL_ACCOUNT = (f'accounts {{{SYSTEM}}}\nsystem_account: SYS\n'
                     f'authorization {{timeout: 60, users: [{APP}]}}')
SERVER_REQUESTS = ('STATSZ VARZ SUBSZ CONNZ ROUTEZ GATEWAYZ LEAFZ ACCOUNTZ JSZ HEALTHZ IDZ '
                   'PROFILEZ EXPVARZ RELOAD KICK LDM').split()
ACCOUNT_REQUESTS = 'CONNZ SUBSZ LEAFZ JSZ INFO STATZ CONNS'.split()
OPEN_TO_CLIENTS = {'SERVER.PING.CONNZ', 'ACCOUNT.PING.CONNZ', 'ACCOUNT.PING.STATZ'}
INT64_MAX = 2**63 - 1


def log_in(node, user):
    client = server.connect(node.port, user=user, name=f'client of {user}', **{'pass': user})
    client.command('SUB reply 1\r\n')
    return client


def publication(subject, body='', headers=None):
    if headers is None:
        return f'PUB {subject} reply {len(body)}\r\n{body}\r\n'
    head = 'NATS/1.0\r\n' + ''.join(f'{name}: {value}\r\n' for name, value in headers) + '\r\n'
    return f'HPUB {subject} reply {len(head)} {len(head + body)}\r\n{head}{body}\r\n'


def request(client, subject, body='', headers=None):
    """Returns the answer, or None for "no responders"."""
    client.send(publication('$SYS.REQ.' + subject, body, headers))
    answer = client.take()
    assert not client.errors, client.errors
    return None if answer.is_no_responders else answer.json


def operator_and_client(node):
    """Returns a client of the system account and an ordinary one, once both get answers."""
    operator, client = log_in(node, 'sys'), log_in(node, 'app')
    server.wait_for('the system services', lambda: request(operator, 'SERVER.PING'))
    server.wait_for('the account services', lambda: request(client, 'ACCOUNT.PING.CONNZ'))
    return operator, client


def test_clients_reach_only_the_requests_about_their_own_account():
    for configuration in IN_NAMED_ACCOUNT, IN_GLOBAL_ACCOUNT:
        with lab.Server(lab.ours(), configuration) as node:
            operator, client = operator_and_client(node)
            server_id = request(operator, 'SERVER.PING')['server']['id']
            subjects = ['SERVER.PING', *map('.'.join, itertools.chain(
                itertools.product(['SERVER'], ['PING', server_id], SERVER_REQUESTS),
                itertools.product(['ACCOUNT'], ['PING', 'SYS', 'APP', '$G'], ACCOUNT_REQUESTS)))]
            answers = {subject: request(client, subject) for subject in subjects}
            lab.expect({subject for subject in subjects if answers[subject]}, OPEN_TO_CLIENTS)
            assert not re.search(r'client of sys|"SYS"', json.dumps(list(answers.values())))


def test_identity_header_does_not_choose_the_account():
    forged = json.dumps({'acc': 'SYS', 'user': 'sys'})
    with lab.Server(lab.ours(), IN_NAMED_ACCOUNT) as node:
        _, client = operator_and_client(node)
        for names in (['Nats-Request-Info'], ['nats-request-info'], ['Nats-Request-Info'] * 2):
            headers = [(name, forged) for name in names]
            for subject in 'ACCOUNT.PING.CONNZ', 'SERVER.PING.CONNZ':
                rows = request(client, subject, '', headers)['data']['connections']
                lab.expect([row['name'] for row in rows], ['client of app'])
            assert request(client, 'SERVER.PING.VARZ', '', headers) is None


def test_trace_destination_needs_a_permission():
    configuration = '''authorization {timeout: 60, users: [{user: watcher, password: watcher},
        {user: app, password: app, permissions: {publish: allowed}}]}'''
    with lab.Server(lab.ours(), configuration) as node:
        watcher, client = log_in(node, 'watcher'), log_in(node, 'app')
        watcher.command('SUB > 2\r\n')
        answer = client.command(publication('allowed', 'traced', [('Nats-Trace-Dest', 'denied')]))
        assert b'Permissions Violation for Publish to "denied"' in answer, answer
        client.command(publication('allowed', 'last'))
        lab.expect(watcher.take().body, 'last')


def test_largest_offset_and_limit_do_not_overflow():
    with lab.Server(lab.ours(), IN_NAMED_ACCOUNT) as node:
        operator, client = operator_and_client(node)
        for offset, limit in itertools.product((0, 1, INT64_MAX), (INT64_MAX - 1, INT64_MAX)):
            def remaining(total):
                return max(total - offset, 0)

            window = {'offset': offset, 'limit': limit}
            own = request(client, 'ACCOUNT.PING.CONNZ', json.dumps(window))['data']
            lab.expect(own['num_connections'], remaining(1))
            for page in (request(operator, 'SERVER.PING.CONNZ', json.dumps(window))['data'],
                         node.page(f'/connz?offset={offset}&limit={limit}')):
                lab.expect(page['num_connections'], remaining(2))
            body = json.dumps(window | {'subscriptions': True, 'account': 'APP', 'test': 'reply'})
            for page in (request(operator, 'SERVER.PING.SUBSZ', body)['data'], node.page(
                    f'/subsz?subs=1&acc=APP&test=reply&offset={offset}&limit={limit}')):
                lab.expect(len(page.get('subscriptions_list', [])), remaining(1))


def test_system_account_beside_authorization_admits_no_anonymous_client():
    with lab.Server(lab.ours(), IN_GLOBAL_ACCOUNT) as node:
        log_in(node, 'app')
        assert lab.is_refused(server.connect, node.port)


def test_import_cycles_are_refused():
    file = lab.path_of('cycle.conf')
    for kind in 'stream', 'service':
        shared = f'exports: [{{{kind}: a}}], imports: [{{{kind}: {{subject: a, account: '
        file.write_text(f'accounts {{APP {{users: [{APP}], {shared}B}}}}]}}\n'
                        f'B {{{shared}APP}}}}]}}}}')
        done = subprocess.run([lab.ours(), '-t', '-c', file], capture_output=True, text=True,
                              timeout=server.PATIENCE, check=False)
        assert done.returncode == 1 and 'import forms a cycle' in done.stderr, done


def test_certificate_subject_must_have_exactly_the_attributes_of_the_user():
    admitted = ['/DC=org/DC=example/OU=ops/CN=ann']
    refused = ['/DC=org/DC=org/OU=ops/CN=ann',  # one value twice, in place of another
               '/DC=org/OU=ops/CN=ann',
               '/DC=org/DC=example/OU=ops/OU=dev/CN=ann',
               '/DC=org/DC=example/OU=ops/CN=ann/CN=ann',
               '/DC=org/DC=example/CN=ops/OU=ann',
               '/DC=org/DC=example/CN=ann,OU=ops',  # one value that reads like two attributes
               r'/DC=org/DC=example/CN=ann\+OU=ops',
               '/DC=org/DC=example/OU=ops/CN=anna']
    users = 'authorization {timeout: 60, users: [{user: "CN=ann,OU=ops,DC=example,DC=org"}]}'
    with lab.Server(lab.ours(), lab.block('verify_and_map: true') + users) as node:
        for number, subject in enumerate(refused + admitted):
            name = f'subject{number}'
            CERTIFICATES[name] = ('ca', subject, None)
            assert lab.is_refused(node.client, lab.terms(name)) == (subject in refused), subject


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
