#!/usr/bin/env python3
"""The traffic insight of one server: /trafficz, /historyz, their requests and their metrics."""

import re

from tests import harness as server
from tests.control.insight.stage import Steady, by, wait_for_page
from tests.harness import Client, nodes
from tests.harness.nodes import operator_of

ACCOUNTS = '''
accounts {
  A { users: [{user: a, password: a}], imports: [{service: {account: B, subject: help}},
                                                  {stream: {account: B, subject: news}}] }
  B { users: [{user: b, password: b}], exports: [{service: help}, {stream: news}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
'''


def single(text=''):
    return nodes.Node(nodes.BINARY, 'n1', text, cluster=None)


def names(page, key):
    return [each.get('name', each.get('subject')) for each in page[key]]


def test_a_flood_and_one_misspelt_message_are_both_named():
    node = single()
    Steady(node, 'reader', subscribe=['quiet'])
    Steady(node, 'modest', ['quiet'])
    flooder = Steady(node, 'flooder', ['orders.new'], each=500)
    Steady(node, 'bulky', ['backup'], size=200_000)
    wait_for_page(node, '/trafficz', lambda page: names(page, 'publishers')[:1] == ['flooder'])
    mistaken = Client(node)
    mistaken.publish('ordres.new', 'hello')
    mistaken.flush()
    mistaken.close()
    page = wait_for_page(node, '/trafficz', lambda page: (
        set(names(page, 'no_subscriber')) == {'orders.new', 'backup', 'ordres.new'} and
        names(page, 'publishers')[:1] == ['flooder'] and len(page['publishers']) == 3 and
        names(page, 'subjects')[0] == 'orders.new' and names(page, 'subscribers') == ['reader']))
    first = page['publishers'][0]
    assert (first['name'], first['subject'], first['account']) == ('flooder', 'orders.new', '$G')
    assert page['subjects'][0]['cid'] == first['cid'], page
    missed = by('subject', page['no_subscriber'])
    assert [missed['ordres.new'][key] for key in ('msgs', 'bytes', 'cid')] == [1, 5, mistaken.cid]
    wait_for_page(node, '/trafficz?sort=bytes&limit=1', lambda page: (
        names(page, 'publishers') == ['bulky'] and names(page, 'subjects') == ['backup']))

    flooder.stop()
    wait_for_page(node, '/trafficz', lambda page: (
        'flooder' not in names(page, 'publishers') and
        by('subject', page['subjects'])['orders.new']['msgs_per_sec'] == 0 and
        'ordres.new' in names(page, 'no_subscriber')))


def test_an_account_sees_its_own_traffic_and_imports_count_as_subscribers():
    node = single(ACCOUNTS)
    operator = operator_of(node)
    Steady(node, 'reader of a', subscribe=['news'], user='a')
    Steady(node, 'writer of a', ['shared', 'help'], user='a')
    Steady(node, 'writer of b', ['shared', 'news', 'secret'], user='b')

    def of_tenants(rows):
        return {(each['account'], each['subject']) for each in rows if each['account'] != 'SYS'}
    unmatched = {('A', 'shared'), ('A', 'help'), ('B', 'shared'), ('B', 'secret')}
    wait_for_page(node, '/trafficz', lambda page: (
        of_tenants(page['subjects']) == unmatched | {('B', 'news')} and
        of_tenants(page['no_subscriber']) == unmatched))
    tenant = Client(node, 'a')
    for options in {}, {'acc': 'B'}, {'account': 'B'}:
        def with_writer(options=options):
            found = tenant.ask('ACCOUNT.PING.TRAFFICZ', **options)['data']
            return found['publishers'] and found
        own = server.wait_for('its writer', with_writer)
        lists = [own[key] for key in ('subjects', 'no_subscriber', 'publishers', 'subscribers')]
        assert {each['account'] for one in lists for each in one} == {'A'}, own
        assert 'rates' not in own and 'no_subscriber_total' not in own, own
    assert tenant.ask('SERVER.PING.TRAFFICZ') is None and tenant.ask('ACCOUNT.B.TRAFFICZ') is None
    assert 'secret' in names(operator.ask('ACCOUNT.B.TRAFFICZ')['data'], 'subjects')
    assert len(operator.ask(f'SERVER.{node.id}.TRAFFICZ', limit=2)['data']['subjects']) == 2
    assert 'secret' not in node.get('/trafficz?acc=A').body


def test_the_largest_mistake_stays_first_and_has_its_publishers_name():
    node = single()
    job = node.client(name='nightly')
    job.command('PUB ordres.new 0\r\n\r\n' * 50)
    job.close()
    wait_for_page(node, '/trafficz', lambda page: names(page, 'no_subscriber') == ['ordres.new'])
    node.client().command(''.join(f'PUB once.{n} 0\r\n\r\n' for n in range(8)))
    first = wait_for_page(node, '/trafficz?limit=8',
                          lambda page: len(page['no_subscriber']) == 8)['no_subscriber'][0]
    assert (first['subject'], first['msgs'], first['client']) == ('ordres.new', 50, 'nightly')


def test_a_publisher_with_several_subjects_has_its_rate_and_no_subject():
    node = single()
    Steady(node, 'feed', [f'px.{n}' for n in range(50)], each=2)
    wait_for_page(node, '/trafficz', lambda page: any(
        each['msgs_per_sec'] >= 100 and each['mean_msgs_per_sec'] > 0 and 'subject' not in each
        for each in page['publishers']))


def test_a_violation_of_permissions_names_its_client_and_is_no_drop():
    node = single('authorization { users: [{user: a, password: a, '
                  'permissions: {publish: {deny: "pay.>"}}}] }')
    client = node.client('a', name='till')
    assert len(client.errors_of('PUB pay.card 0\r\n\r\n' * 3)) == 3
    page = wait_for_page(node, '/trafficz', lambda page: sum(
        each['msgs'] for each in page['refused']) == 3)
    one, = page['refused']
    assert (one['subject'], one['client'], one['cid']) == ('pay.card', 'till', client.cid), one
    assert page['refused_total'] == 3 and not page['no_subscriber'], page
    assert not any(node.samples('drops_total', 'what="message"'))


def test_user_names_need_auth():
    node = single(ACCOUNTS)
    Steady(node, 'writer', ['shared'], user='b')
    for target, name, user in (('/trafficz', '"writer"', r'"user": ?"b"'),
                               ('/tierz', '"writer"', r'"user": ?"b"'),
                               ('/metrics', 'name="writer"', 'user="b"')):
        def with_writer(address, name=name):
            return server.wait_for(address,
                                   lambda: name in (body := node.get(address).body) and body)
        assert re.search(user, with_writer(target + '?auth=1')), target
        assert not re.search(user, with_writer(target)), target


def test_lists_and_metrics_stay_bounded_and_valid_whatever_is_published():
    node = single()
    client = node.client()
    client.command(''.join(f'PUB once.{n} 0\r\n\r\nPUB _INBOX.{n} 0\r\n\r\n' for n in range(5000)))
    # Each pair looks the same in a label.
    odd = [b'bad.\xff', b'bad.\xfe', b'L' * 300 + b'1', b'L' * 300 + b'2', b'quote."\\']
    Steady(node, 'line\nfeed "', odd, each=20)
    page = wait_for_page(node, '/trafficz?limit=100000', lambda page: (
        {'bad.\ufffd', 'L' * 198 + '...', 'quote."\\'} == set(names(page, 'no_subscriber')[:3]) and
        by('subject', page['no_subscriber']).get('_INBOX.>', {}).get('msgs') == 5000))
    assert 100 < len(page['no_subscriber']) <= 256 and page['no_subscriber_total'] > 10_000

    def series(target):
        return re.findall(r'^(wirebird_top_\w+\{.*\}) \d+$', node.get(target).body, re.M)
    wanted = {'wirebird_top_no_subscriber_msgs_per_second{account="$G",subject="quote.\\"\\\\"}',
              'wirebird_top_subject_msgs_per_second{account="$G",subject="bad.\ufffd"}',
              'wirebird_top_publisher_msgs_per_second{account="$G",user="",'
              'name="line\\nfeed \\""}'}
    found = server.wait_for('the series', lambda: wanted <= set(now := series('/metrics')) and now)
    assert len(set(found)) == len(found) <= 44, found
    assert len(series('/metrics?top=0')) == 4
    for target, cause in (('/trafficz?sort=name', 'use msgs or bytes'), ('/trafficz?limit=x', 'x'),
                          ('/trafficz?acc=Z', 'Account Z does not exist'),
                          ('/historyz?seconds=3601', 'at most 3600')):
        answer = node.get(target)
        assert answer.status == 400 and cause in answer.body, (target, answer.body)


def test_the_history_needs_no_reader_and_survives_the_control_process():
    node = single()
    Steady(node, 'writer', ['a'], each=10, subscribe=['a'])
    before = wait_for_page(node, '/historyz', lambda page: any(page['out_msgs'][:-1]))
    assert before['times'] == sorted(set(before['times'])) and before['connections'][-1] == 1
    control, = node.children()
    node.kill_child(control)
    server.wait_for('another control', lambda: node.children() not in ([], [control]))
    after = wait_for_page(node, '/historyz', lambda page: page['times'][-1] > before['times'][-1])
    for column in 'times', 'in_msgs', 'out_bytes':
        assert after[column][:len(before[column])] == before[column], (before, after)


def test_the_history_has_the_latency_of_each_second_alone():
    node = single()
    wait_for_page(node, '/historyz', lambda page: page['times'])
    client = node.client().subscribe('a')
    for _ in range(100):
        client.publish('a', 'x')
        client.take()
    page = wait_for_page(node, '/historyz', lambda page: any(page['latency_p50_ns'])
                         and page['latency_max_ns'][-1] == 0)
    columns = [page[f'latency_{name}_ns'] for name in ('p50', 'p99', 'max')]
    for median, p99, longest in zip(*columns):
        assert median <= p99 <= longest and bool(median) == bool(longest), page


if __name__ == '__main__':
    nodes.main(globals())
