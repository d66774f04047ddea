#!/usr/bin/env python3
"""What endpoints, metrics, requests and events say about accounts, beside nats-server."""

import json
import re
import subprocess

from tests import harness as server
from tests.harness import Client, nodes
from tests.harness.nodes import SYSTEM, operator_of

# These two names differ only behind the 63 bytes that a connection's row has for the name.
LONG, LONGER = 'L' * 63, 'L' * 63 + 'X'
CONFIGURATION = f'''
accounts {{
  A {{
    users: [{{user: a, password: a}}]
    mappings {{ "old.*": "new.{{{{wildcard(1)}}}}" }}
    imports: [{{stream: {{account: S, subject: "feed.>"}}, prefix: imp}}
              {{stream: {{account: S, subject: "ev.*.*"}}, to: "e.$2.$1"}}
              {{service: {{account: S, subject: many}}, to: local, share: true}}]
  }}
  S {{
    users: [{{user: s, password: s}}]
    exports: [{{stream: "feed.>"}}, {{stream: "ev.*.*", accounts: [A]}}
              {{service: many, response_type: stream}}
              {{service: lat, latency: {{sampling: 50, subject: results}}}}]
  }}
  PING {{ users: [{{user: ping, password: ping}}] }}
  {LONG} {{ users: [{{user: long, password: long}}] }}
  {LONGER} {{ users: [{{user: longer, password: longer}}] }}
  {SYSTEM}
}}
authorization {{ users: [{{user: g, password: g}}], timeout: 60 }}
system_account: SYS
'''


def ours(text=CONFIGURATION):
    return nodes.Node(nodes.BINARY, 'n1', text, cluster=None)


def both():
    return [nodes.Node(nodes.NEWER[-1], 'n1', CONFIGURATION, cluster=None), ours()]


def agree(describe):
    """`describe` takes a node, and must return the same for both servers."""
    expected, found = (describe(node) for node in both())
    assert expected == found, f'\nnats-server: {expected}\nwirebird:    {found}'
    return found


def in_order(items):
    return sorted(items, key=lambda each: json.dumps(each, sort_keys=True))


def converse(node):
    sessions = [Client(node, user) for user in ('a', 'a', 's', 'g')]
    for number, each in enumerate(sessions):
        each.subscribe(f'topic.{number}')
        for _ in range(number + 1):
            each.publish(f'topic.{number}', 'hello')
        each.flush()
        each.flush()  # nats-server may send a PONG before it counts the messages in front of it
    return sessions


def statistics(node, account):
    return next(each for each in node.get('/accstatz?unused=1').json['account_statz']
                if each['acc'] == account)


def test_accountz_shows_exports_imports_and_mappings():
    def describe(node):
        converse(node)
        details = [node.get('/accountz?acc=' + name).json['account_detail']
                   for name in ('A', 'S', '$G')]
        return sorted(node.get('/accountz').json['accounts']), [
            (list(each), each['client_connections'], each.get('mappings'),
             in_order(each.get('exports', [])), in_order(each['imports'])) for each in details]
    agree(describe)


def test_accstatz_has_the_traffic_of_each_account():
    def describe(node):
        converse(node)
        listed = node.get('/accstatz').json['account_statz']
        named = operator_of(node).ask('ACCOUNT.PING.STATZ', accounts=['S', 'unknown'])
        assert [each['acc'] for each in named['data']['account_statz']] == ['S']
        # nats-server counts service imports as subscriptions.
        return in_order({**each, 'num_subscriptions': None} for each in listed)
    assert [each['conns'] for each in agree(describe)] == [1, 2, 1]


def test_connz_and_subsz_filter_by_account():
    def describe(node):
        converse(node)
        operator = operator_of(node)
        pages = [node.get(f'/connz?auth=1&acc={name}').json for name in ('A', 'S', '$G')]
        pages += [operator.ask('ACCOUNT.A.CONNZ', filter_subject=each, auth=True)['data']
                  for each in ('topic.1', '*.*', 'other')]
        lists = [node.get(f'/subsz?subs=1&acc={name}&test=topic.{number}').json.get(
            'subscriptions_list', []) for name in ('A', 'S', '$G') for number in (1, 2, 3)]
        return ([[(each.get('account'), each['authorized_user'], each['in_msgs'])
                  for each in page['connections'] or ()] for page in pages],
                [[(each['account'], each['subject']) for each in one] for one in lists],
                operator.ask('SERVER.PING.CONNZ', filter_subject='a')['error'],
                [operator.ask('ACCOUNT.NSUBS', acc='A', subject=each)
                 for each in ('topic.0', 'topic.*', 'topic.2')])
    agree(describe)


def test_events_name_the_account():
    def describe(node):
        operator = operator_of(node)
        operator.subscribe('$SYS.ACCOUNT.>')
        seen = []
        for user, account in (('a', 'A'), ('longer', LONGER), ('g', '$G')):
            session = Client(node, user)
            connected = operator.event(f'$SYS.ACCOUNT.{account}.CONNECT')
            if account != '$G':
                seen.append(operator.event(f'$SYS.ACCOUNT.{account}.SERVER.CONNS')['conns'])
            session.close()
            left = operator.event(f'$SYS.ACCOUNT.{account}.DISCONNECT')
            seen += [(each['client']['acc'], each['client']['user']) for each in (connected, left)]
        return seen
    agree(describe)


def test_an_account_sees_only_its_own_data():
    """CVE-2025-30215: the services that every account imports must check who asks."""
    node = ours()
    operator_of(node)
    sessions = {name: Client(node, user) for name, user in (
        ('A', 'a'), ('PING', 'ping'), (LONG, 'long'), (LONGER, 'longer'), ('$G', 'g'))}
    assert Client(node, 'intruder').is_closed
    for name, session in sessions.items():
        other = sessions['A' if name != 'A' else '$G']
        for options in ({}, {'acc': 'SYS'}, {'account': 'A'}, {'accounts': ['A', 'SYS']},
                        {'state': 2}, {'cid': other.cid}, {'include_unused': True}):
            for subject in ('ACCOUNT.PING.CONNZ', 'SERVER.PING.CONNZ'):
                listed = session.ask(subject, **options)['data']['connections']
                expected = [] if 'cid' in options else [session.cid]
                assert [each['cid'] for each in listed] == expected, (name, options, listed)
            listed = session.ask('ACCOUNT.PING.STATZ', **options)['data']['account_statz']
            assert [each['acc'] for each in listed] == [name], (name, options, listed)
        for subject in ('ACCOUNT.SYS.CONNZ', 'ACCOUNT.A.INFO', 'ACCOUNT.NSUBS', 'SERVER.PING'):
            assert session.ask(subject) is None, (name, subject)


def test_a_huge_offset_and_limit_do_not_overflow():
    node = ours()
    operator, session = operator_of(node), Client(node, 'a')
    control = node.children()
    for offset, limit, count in ((2**63 - 1, 2**63 - 1, 0), (0, 2**63 - 1, 1), (1, 2**63 - 1, 0),
                                 (2**63 - 1, 1, 0), (-2**63, -2**63, 1)):
        answer = session.ask('ACCOUNT.PING.CONNZ', offset=offset, limit=limit)
        assert answer['data']['num_connections'] == count, answer
        assert 'data' in operator.ask('ACCOUNT.A.SUBSZ', offset=offset, limit=limit)
    assert node.children() == control


def test_a_flood_of_requests_leaves_other_accounts_their_answers():
    node = ours()
    operator, flooder, other = operator_of(node), Client(node, 'a'), Client(node, 's')
    flooder.subscribe('inbox')
    for _ in range(3):
        flooder.send('PUB $SYS.REQ.ACCOUNT.PING.CONNZ inbox 0\r\n\r\n' * 300)
        assert other.ask('ACCOUNT.PING.CONNZ')['data']['num_connections'] == 1
        assert operator.ask('SERVER.PING')


def test_a_reload_changes_the_accounts_and_keeps_their_system_imports():
    node = ours()
    operator, (session, *_) = operator_of(node), converse(node)
    node.file.write_text(node.file.read_text().replace(
        'PING { users: [{user: ping, password: ping}] }',
        'NEW { users: [{user: new, password: new}] }'))
    assert 'error' not in operator.ask(f'SERVER.{node.id}.RELOAD')
    names = node.get('/accountz').json['accounts']
    assert 'NEW' in names and 'PING' not in names
    assert node.get('/accountz?acc=PING').status == 400
    for each, name in ((session, 'A'), (Client(node, 'new'), 'NEW')):
        assert each.ask('ACCOUNT.PING.STATZ')['data']['account_statz'][0]['acc'] == name
    assert statistics(node, 'A')['received']['bytes'] == 15


def test_a_slow_consumer_is_booked_to_its_own_account():
    node = ours(CONFIGURATION + 'max_pending: 100000\nmax_payload: 50000\nwrite_deadline: "100ms"')
    for user, account in (('sys', 'SYS'), ('s', 'S')):
        Client(node, user).subscribe('flood')
        publisher = Client(node, user)

        def has_overrun(publisher=publisher, account=account):
            for _ in range(20):
                publisher.publish('flood', 'x' * 50000)
            return statistics(node, account)['slow_consumers']
        server.wait_for('a slow consumer', has_overrun)
    assert [statistics(node, each)['slow_consumers'] for each in ('SYS', 'S', 'A', '$G')] == [
        1, 1, 0, 0]


def test_metrics_have_a_bounded_number_of_accounts():
    node = ours('accounts {\n' + ''.join(
        f'A{n} {{ users: [{{user: u{n}, password: u{n}}}] }}\n' for n in range(300)) + '}')
    for number in (0, 150, 299):
        session = Client(node, f'u{number}')
        session.publish('a', 'hello')
        session.flush()

    def series(query):
        return dict(re.findall(r'^wirebird_account_in_bytes_total{account="(.*)"} (\d+)$',
                               node.get('/metrics' + query).body, re.M))
    usual = series('')
    assert len(usual) == 101 and (usual['A0'], usual['all others']) == ('5', '10'), usual
    assert series('?accounts=1000')['A299'] == '5' and list(series('?accounts=0')) == ['all others']
    checked = subprocess.run([nodes.PEERS / 'promtool', 'check', 'metrics'], text=True,
                             input=node.get('/metrics').body, capture_output=True)
    assert 'account' not in checked.stdout + checked.stderr, checked


def test_services_name_their_account():
    node = ours(CONFIGURATION + 'services { catalogue: true }\nno_auth_user: s')
    for user in ('a', 'a', 's'):
        Client(node, user).subscribe('work group')
    page = server.wait_for('the catalogue', lambda: (
        answer := node.get('/servicez')).status == 200 and answer.json)
    assert page['account'] == 'S'
    assert [(each['name'], each['account'], each['num_instances'])
            for each in page['services']] == [('work', 'A', 2), ('work', 'S', 1)]
    assert node.get('/servicez?acc=A').json['num_services'] == 1
    assert 'wirebird_catalogue_info{account="S"} 1' in node.get('/metrics').body


if __name__ == '__main__':
    nodes.main(globals())
