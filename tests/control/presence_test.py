"""The events and queries with which applications track their clients."""
import collections
import json
import resource
import signal

from tests.harness import Client, Server, expect, main, wait_for

ACCOUNTS = '''accounts {
  SYS { users: [{user: sys, password: sys}] }
  A { users: [{user: a, password: a}, {user: rare, password: rare}] }
  B { users: [{user: b, password: b}] }
}
system_account: SYS
authorization { timeout: 60 }
write_deadline: "5m"
'''


def crowd(server, count):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    return [server.client('a') for _ in range(count)]


def watch(server, account='A'):
    return server.client('sys').subscribe(f'$SYS.ACCOUNT.{account}.*')


def histories(watcher, count):
    """Takes so many events, and returns their kinds by client."""
    watcher.wait(lambda: len(watcher.messages) >= count)
    found = collections.defaultdict(list)
    for each in watcher.messages:
        found[each.json['client']['id']].append(each.subject.split('.')[-1])
    watcher.messages.clear()
    return found


def whole_lives(clients):
    return {each.cid: ['CONNECT', 'DISCONNECT'] for each in clients}


def test_a_burst_of_events_outlasts_a_control_that_hangs_and_dies():
    server = Server(config=ACCOUNTS, workers=4)
    watcher = watch(server)
    clients = crowd(server, 3000)
    watcher.wait(lambda: len(watcher.messages) == len(clients))
    server.kill_child('wirebird-control', signal.SIGSTOP)
    clients += crowd(server, 100)
    for each in clients:
        each.close()
    expect(histories(watcher, 2 * len(clients)), whole_lives(clients))
    expect(server.samples('client_events_dropped_total'), [0])


def test_a_client_that_loses_its_login_or_changes_its_account_disconnects():
    server = Server(config=ACCOUNTS, workers=1)
    watcher, other = watch(server), watch(server, 'B')
    refusals = server.client('sys').subscribe('$SYS.SERVER.*.CLIENT.AUTH.ERR')
    stranger = Client(server, 'unknown')
    moved, mistaken, outdated = clients = crowd(server, 3)
    moved.send('CONNECT {"user":"b","pass":"b"}\r\n')
    moved.flush().close()
    mistaken.send('CONNECT {"pass":"wrong"}\r\n')
    assert server.reload_with('password: a}', 'password: new}')
    expect(histories(watcher, 6), whole_lives(clients))
    expect(histories(other, 2), whole_lives([moved]))
    expect(set(histories(refusals, 3)), {stranger.cid, mistaken.cid, outdated.cid})


def test_a_flood_of_events_is_counted_and_costs_other_accounts_none():
    server = Server(config=ACCOUNTS + 'dataplane {memory_limit: 96MB}, max_control_line: 31KB',
                    workers=1)
    flooded, watcher = watch(server), watch(server, 'B')
    flood, clients = [], []
    while not server.has_logged('client events for $SYS'):
        assert len(flood) < 2000
        server.kill_child('wirebird-control', signal.SIGSTOP)
        for _ in range(60):
            flood.append(server.client('a', name='n' * 30_000))
            clients.append(server.client('b'))
            flood[-1].close()
            clients[-1].close()
    expect(histories(watcher, 2 * len(clients)), whole_lives(clients))
    wait_for('each event to be delivered or counted', lambda: (
        len(flooded.flush().messages) + sum(server.samples('client_events_dropped_total')) ==
        2 * len(flood)))


def test_a_lookup_reflects_each_event_and_leaves_the_long_list_alone():
    server = Server(config=ACCOUNTS, workers=2)
    watcher, tenant = watch(server), server.client('b')
    histories(watcher, len(crowd(server, 700)))

    def found(**query):
        assert len(server.json_of('/connz?offset=700')['connections']) >= 2
        by_request = watcher.ask('SERVER.PING.CONNZ', subscriptions=True, **query)['data']
        by_http = server.json_of('/connz?subs=1&' + '&'.join(f'{k}={v}' for k, v in query.items()))
        first, second = ((page['total'], [(row['cid'], len(row['subscriptions_list']))
                                          for row in page['connections']])
                         for page in (by_request, by_http))
        expect(first, second)
        return first

    for closed in 1, 2, 3:
        client = server.client('rare')
        expect(client.errors_of(''.join(f'SUB s.{sid} {sid}\r\n' for sid in range(200))), [])
        watcher.take('$SYS.ACCOUNT.A.CONNECT')
        for query in {'cid': client.cid}, {'user': 'rare'}:
            expect(found(**query), (703, [(client.cid, 200)]))
            expect(found(**query, acc='A'), (701, [(client.cid, 200)]))
            foreign = tenant.ask('ACCOUNT.PING.CONNZ', **query)['data']
            expect((foreign['total'], foreign['connections']), (1, []))
        client.close()
        watcher.take('$SYS.ACCOUNT.A.DISCONNECT')
        expect([found(cid=client.cid), found(user='rare')], [(702, [])] * 2)
        for query, count in (f'cid={client.cid}', 1), ('user=rare&acc=A', closed), ('user=a', 0):
            page = server.json_of('/connz?state=closed&' + query)
            expect((page['num_connections'], page['total']), (count, closed))


def test_events_and_connz_have_whole_names():
    user = 'u' * 900
    names = {'name': 'é"\n' * 2500, 'lang': 'l' * 32, 'version': '<' * 3000}
    server = Server(config=ACCOUNTS.replace('rare', user) + 'max_control_line: 31KB', workers=2)
    watcher = watch(server)
    client = server.client(user, **names)
    for kind, state in ('CONNECT', 'open'), ('DISCONNECT', 'closed'):
        event = watcher.event('$SYS.ACCOUNT.A.' + kind)['client']
        expect([event[key] for key in ('name', 'lang', 'ver', 'user')], [*names.values(), user])
        for query in 'acc=A', f'cid={client.cid}', f'auth=1&user={user}':
            row, = server.json_of(f'/connz?state={state}&{query}')['connections']
            expect({key: row[key] for key in names}, names)
        expect(row['authorized_user'], user)
        expect(server.json_of(f'/connz?state={state}&user={user[:-1]}')['connections'], [])
        names['lang'] = 'm' * 30_000  # the next event needs several packets
        client.send(f'CONNECT {json.dumps({"lang": names["lang"]})}\r\n')
        client.flush().close()


if __name__ == '__main__':
    main(globals())
