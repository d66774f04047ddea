#!/usr/bin/env python3
"""The requests, events and monitoring keys that core NATS gained after 2.9, beside the newest
nats-server, and the version that Wirebird reports."""

import json
import os
import re
import signal
import subprocess

from tests import harness as server
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM, operator_of

LONG_USER = 'u' * 300
CONFIGURATION = f"""
server_tags: [red]
server_metadata {{ zone: b, rack: "7" }}
accounts {{
  APP {{ users: [{{user: app, password: app}}, {{user: {LONG_USER}, password: {LONG_USER}}}] }}
  {SYSTEM}
}}
system_account: SYS
"""
# Switches of JetStream, and text that nats-server's own subscriptions have.
THEIRS_ALONE = {'feature_flags', 'git_commit', 'http_req_stats', 'subscriptions_list', 'leafs'}


def both(text=CONFIGURATION, **more):
    return [nodes.Node(binary, 'n1', text, **more) for binary in (nodes.NEWER[-1], nodes.BINARY)]


def key_paths(value, path=''):
    if isinstance(value, list):
        return {found for each in value for found in key_paths(each, path)}
    if not isinstance(value, dict):
        return {(path, 'number' if isinstance(value, (int, float)) else type(value).__name__)}
    return {found for key, inner in value.items() if key not in THEIRS_ALONE
            for found in key_paths(inner, f'{path}.{key}')}


def test_no_key_of_the_newest_release_is_missing():
    seen = []
    for node in both():
        nodes.Node(nodes.OLDEST, 'n2', f'accounts {{ APP: {{}}, {SYSTEM} }}\nsystem_account: SYS',
                   routes=[node.route_port])
        node.wait_for_route()
        operator = operator_of(node)
        Client(node, 'app').subscribe('a')
        answers = {path: node.get(path).json
                   for path in ('/varz', '/routez', '/connz?auth=1', '/subsz', '/jsz')}
        for name in ('STATSZ', 'IDZ', 'VARZ', 'HEALTHZ'):
            answers[name] = operator.ask(f'SERVER.{node.id}.{name}')
        assert answers['/varz']['metadata'] == {'rack': '7', 'zone': 'b'}
        assert answers['/routez']['routes'][0]['remote_name'] == 'n2'
        assert answers['IDZ'] == {'name': 'n1', 'host': '127.0.0.1', 'id': node.id}
        assert operator.ask('SERVER.PING.IDZ') == answers['IDZ']
        seen.append(key_paths(answers))
    assert not seen[0] - seen[1], sorted(seen[0] - seen[1])


def test_kick_closes_one_client_without_an_error():
    for node in both():
        operator, client, other = operator_of(node), Client(node, 'app'), Client(node, 'app')
        assert list(operator.ask(f'SERVER.{node.id}.KICK', cid=client.cid)) == ['server']
        client.wait(lambda: False)
        other.flush()
        assert not client.errors and not other.is_closed
        closed = server.wait_for('the closed client', lambda node=node: node.get(
            '/connz?state=closed').json['connections'])
        assert [(each['cid'], each['reason']) for each in closed] == [(client.cid, 'Kicked')]


def test_ldm_tells_one_client_which_stays():
    for node in both():
        operator, client, other = operator_of(node), Client(node, 'app'), Client(node, 'app')
        assert list(operator.ask(f'SERVER.{node.id}.LDM', cid=client.cid)) == ['server']
        assert client.wait(lambda client=client: client.infos[-1].get('ldm'))
        client.flush()
        other.flush()
        assert not client.is_closed and 'ldm' not in other.infos[-1]
        assert node.get('/healthz').status == 200


def test_commands_fail_with_the_same_errors():
    seen = []
    for node in both():
        operator, old = operator_of(node), Client(node, 'app', protocol=0)
        seen.append([operator.ask(f'SERVER.{node.id}.{name}', cid=cid)['error']
                     for name, cid in (('KICK', 9999), ('LDM', 9999), ('LDM', old.cid))])
        for name in ('KICK', 'LDM', 'RELOAD'):
            assert operator.ask('SERVER.PING.' + name, cid=old.cid) is None
            assert old.ask(f'SERVER.{node.id}.{name}', cid=old.cid) is None
    assert seen[0] == seen[1], seen
    for body in ('x', '{"cid":-1}', '{"cid":"1"}'):
        answer = operator.request(f'$SYS.REQ.SERVER.{node.id}.KICK', body)
        assert json.loads(answer.body)['error']['code'] == 400, answer


def test_reload_applies_the_file_or_says_why_not():
    for node in both():
        operator = operator_of(node)
        path = node.file
        text, digest = path.read_text(), node.get('/varz').json['config_digest']
        assert re.fullmatch('sha256:[0-9a-f]{64}', digest)
        path.write_text(text + 'max_payload: 1234\n')
        assert list(operator.ask(f'SERVER.{node.id}.RELOAD')) == ['server']
        varz = node.get('/varz').json
        assert varz['max_payload'] == 1234 and varz['config_digest'] != digest
        path.write_text(text + 'no_such_option: 1\n')
        error = operator.ask(f'SERVER.{node.id}.RELOAD')['error']
        assert error['code'] == 500 and 'unknown field "no_such_option"' in error['description']


def test_a_neighbour_hears_of_lame_duck_mode():
    """The leaving server has no client, so it ends at once."""
    for binary in (nodes.NEWER[-1], nodes.BINARY):
        seed = nodes.Node(nodes.NEWER[-1], 'seed', CONFIGURATION)
        operator = operator_of(seed)
        operator.subscribe('$SYS.SERVER.*.LAMEDUCK')
        node = nodes.Node(binary, 'leaving', CONFIGURATION, routes=[seed.route_port])
        own = node.get('/varz').json['server_id']
        node.wait_for_interest('$SYS.SERVER.*.LAMEDUCK')
        if binary != nodes.BINARY:
            Client(node, 'app')  # without a client, nats-server may end before the event is sent
        node.child.send_signal(signal.SIGUSR2)
        event = operator.event(f'$SYS.SERVER.{own}.LAMEDUCK')
        assert (event['name'], event['id']) == ('leaving', own), event


def test_user_info_shows_the_login_of_the_client_that_asks():
    limited = '''{user: few, password: few, permissions: {allow_responses: true
        publish: {allow: "$SYS.>", deny: x}, subscribe: {deny: "y group"}}}'''
    for text, users in (('', [None]), (CONFIGURATION.replace('users: [', f'users: [{limited},', 1),
                                       ['app', 'few', 'sys'])):
        seen = []
        for node in both(text):
            # A neighbour must not answer too.
            nodes.Node(nodes.NEWER[-1], 'n2', text, routes=[node.route_port])
            node.wait_for_route()
            answers = [Client(node, each).ask('USER.INFO') for each in users]
            assert {each['server']['name'] for each in answers} == {'n1'}
            seen.append([each['data'] for each in answers])
        assert seen[0] == seen[1], seen
    assert seen[1][1]['permissions']['subscribe'] == {'deny': ['y group']}


def test_user_info_needs_a_system_account_but_no_control():
    node = nodes.Node(nodes.BINARY, 'n1', cluster=None)
    node.kill_child('wirebird-control')
    assert Client(node).ask('USER.INFO')['data']['account'] == '$G'
    for node in both('no_system_account: true'):
        assert Client(node).ask('USER.INFO') is None


def test_a_long_user_name_is_shown_whole():
    for node in both():
        operator = operator_of(node)
        operator.subscribe('$SYS.ACCOUNT.APP.CONNECT')
        Client(node, LONG_USER)
        assert operator.event('$SYS.ACCOUNT.APP.CONNECT')['client']['user'] == LONG_USER
        listed = node.get('/connz?auth=1&user=' + LONG_USER).json['connections']
        assert [each['authorized_user'] for each in listed] == [LONG_USER]


def test_the_reported_version_can_be_pinned():
    default = subprocess.run([nodes.BINARY, '--version'], capture_output=True, text=True,
                             check=True).stdout
    for text in ('', 'reported_version: "2.9.10"'):
        node = nodes.Node(nodes.BINARY, 'n1', CONFIGURATION + text)
        operator = operator_of(node)
        versions = {operator.infos[0]['version'], node.get('/varz').json['version'],
                    operator.ask('SERVER.PING')['server']['ver']}
        assert versions == {'2.9.10' if text else re.search(r'server ([\d.]+)', default)[1]}


def test_a_version_must_be_three_numbers():
    for wrong in ('2.10', '"2.10"', 'v2.10.1', '"2..1"', '"2.1.1."', '"2.1.1-rc"', '[2]',
                  '"2.1. 1"', '"2.1.99999"'):
        path = nodes.configuration(f'reported_version: {wrong}\n')
        done = subprocess.run([nodes.BINARY, '-t', '-c', path], capture_output=True, text=True)
        assert done.returncode == 1 and f'{os.path.basename(path)}:1:' in done.stderr, wrong
        assert 'must be three numbers' in done.stderr, done.stderr


if __name__ == '__main__':
    nodes.main(globals())
