#!/usr/bin/env python3
"""Requests to the server in the system account, and what it tells there of itself and of clients:
the same requests to nats-server and to wirebird, whose answers must have the same shape."""

import json
import os
import signal
import sys
import tempfile

from tests import harness as server
from tests.control.pages_test import same, shape

CONFIGURATION = '''
server_name: n1
server_tags: [red, tall]
accounts {
  APP { users = [{user: app, password: app}] }
  SYS { users = [{user: sys, password: sys}] }
}
system_account: SYS
'''
# Request and body. Each is answered once.
REQUESTS = [('SERVER.PING', '')] + [
    ('SERVER.PING.' + name, '') for name in (
        'STATSZ', 'VARZ', 'SUBSZ', 'CONNZ', 'ROUTEZ', 'GATEWAYZ', 'LEAFZ', 'ACCOUNTZ', 'JSZ',
        'HEALTHZ')] + [
    ('SERVER.PING.CONNZ', json.dumps(body)) for body in (
        {'auth': True}, {'subscriptions': True}, {'subscriptions_detail': True, 'auth': True},
        {'limit': 1}, {'state': 1}, {'state': 2}, {'acc': 'APP'}, {'acc': 'NOPE'}, {'user': 'app'},
        {'sort': 'zz'}, {'server_name': 'n1', 'tags': ['tall']}, {'host': '127'})] + [
    ('SERVER.PING.SUBSZ', '{"subscriptions":true,"account":"APP"}'),
    ('SERVER.PING.SUBSZ', '{"test":"foo.*"}'),
    ('SERVER.PING.ACCOUNTZ', '{"account":"APP"}'),
    ('SERVER.PING.ACCOUNTZ', '{"account":"NOPE"}'),
    ('SERVER.PING', '{"server_name":"n1"}')] + [
    (f'ACCOUNT.{account}.{name}', '') for account in ('APP', 'SYS') for name in (
        'SUBSZ', 'CONNZ', 'LEAFZ', 'JSZ', 'INFO', 'STATZ', 'CONNS')] + [
    ('ACCOUNT.PING.STATZ', ''), ('ACCOUNT.PING.STATZ', '{"include_unused":true}'),
    ('ACCOUNT.NOPE.INFO', ''), ('ACCOUNT.NOPE.CONNZ', ''), ('ACCOUNT.NOPE.SUBSZ', '')]
# Members that only wirebird or newer servers have, and those of features that wirebird lacks.
LEFT_OUT = {'wirebird', 'status_code', 'imports', 'exports'}


class Account(server.Client):
    """A client of one of the accounts that reads whole messages."""

    def __init__(self, target, name):
        super().__init__(target.port, user=name, **{'pass': name}, name='cli ' + name)
        self.command('')

    def message(self):
        """Subject and text of the next message."""
        message = self.take()
        return message.subject, message.body

    def ask(self, subject, body=''):
        """The answer as JSON."""
        self.send(f'PUB $SYS.REQ.{subject} answer {len(body)}\r\n{body}\r\n')
        found, text = self.message()
        assert found == 'answer', (subject, found)
        return json.loads(text)


class Pair:
    """Both servers, each with an operator in the system account and a client in the other."""

    def __init__(self):
        with tempfile.NamedTemporaryFile('w', suffix='.conf') as file:
            file.write(CONFIGURATION)
            file.flush()
            self.servers = [server.Server(os.environ[name], '-c', file.name)
                            for name in ('WIREBIRD_ORACLE', 'WIREBIRD_BINARY')]
        self.operators = [Account(each, 'sys') for each in self.servers]
        for each in self.operators:
            each.command('SUB answer 1\r\n')
            server.wait_for('answers', lambda one=each: is_served(one))
        self.clients = [Account(each, 'app') for each in self.servers]
        for each in self.clients:
            each.command('SUB orders.> 1\r\nSUB work q 2\r\nPUB orders.eu 2\r\nhi\r\n')


def is_served(operator):
    said = operator.command('PUB $SYS.REQ.SERVER.PING.HEALTHZ answer 0\r\n\r\n')
    if b'503' in said:
        return False
    if b'"status"' not in said:
        operator.message()
    return True


PAIR = None


def test_answers_have_the_same_shape():
    for subject, body in REQUESTS:
        theirs, ours = (each.ask(subject, body) for each in PAIR.operators)
        same(f'{subject} {body}', shape(theirs, LEFT_OUT), shape(ours, LEFT_OUT))
        same(f'{subject} {body} error', theirs.get('error'), ours.get('error'))


def test_the_server_is_named_by_its_id():
    for each in PAIR.operators:
        own = each.ask('SERVER.PING')['server']['id']
        assert each.ask(f'SERVER.{own}.VARZ')['data']['server_id'] == own
        assert b'503' in each.command(f'PUB $SYS.REQ.SERVER.N{own}.VARZ answer 0\r\n\r\n')


def test_events_tell_of_clients():
    """A client connects, disconnects, fails to log in; its round trip may not be measured yet."""
    seen = []
    for target, watcher in zip(PAIR.servers, PAIR.operators):
        watcher.command('SUB $SYS.ACCOUNT.APP.> 2\r\nSUB $SYS.SERVER.ACCOUNT.APP.> 3\r\n'
                        'SUB $SYS.SERVER.*.CLIENT.AUTH.ERR 4\r\n')
        client = Account(target, 'app')
        events = [watcher.message() for _ in range(3)]
        client.command('PUB orders.us 2\r\nhi\r\n')
        client.close()
        events += [watcher.message() for _ in range(3)]
        try:
            server.connect(target.port, user='unknown', **{'pass': 'x'}, name='stranger')
            raise AssertionError('a user that is not configured logged in')
        except (server.Failure, OSError):
            pass
        events.append(watcher.message())
        watcher.command('UNSUB 2\r\nUNSUB 3\r\nUNSUB 4\r\n')
        own = json.loads(events[0][1])['server']['id']
        texts = [json.loads(text) for _, text in events]
        seen.append([(subject.replace(own, 'ID'), one['type'], one.get('reason'), one.get('conns'),
                      shape(one, {'rtt'})) for (subject, _), one in zip(events, texts)])
    for theirs, ours in zip(*seen):
        same(theirs[0], theirs, ours)


def test_clients_may_ask_about_their_own_account():
    for each in PAIR.clients:
        each.command('SUB answer 3\r\n')
    for subject in ('SERVER.PING.CONNZ', 'ACCOUNT.PING.CONNZ', 'ACCOUNT.PING.STATZ'):
        for body in ('', '{"acc":"SYS"}'):
            theirs, ours = (each.ask(subject, body) for each in PAIR.clients)
            same(f'{subject} {body}', shape(theirs, LEFT_OUT), shape(ours, LEFT_OUT))
            if 'connections' in ours['data']:
                assert ours['data']['num_connections'] == 1, 'clients of other accounts'
    for subject in ('SERVER.PING', 'SERVER.PING.VARZ', 'ACCOUNT.APP.CONNZ', 'ACCOUNT.PING.SUBSZ'):
        for each in PAIR.clients:
            assert b'503' in each.command(f'PUB $SYS.REQ.{subject} answer 0\r\n\r\n'), subject


def test_clients_learn_nothing_of_other_accounts():
    """nats-server 2.9.10 shows every client that a request names by its id."""
    operator, client = PAIR.operators[1], PAIR.clients[1]
    client.command('SUB answer 3\r\n')
    listed = operator.ask('SERVER.PING.CONNZ', '{"auth":true}')['data']['connections']
    assert {each['account'] for each in listed} == {'APP', 'SYS'}
    for each in listed:
        told = client.ask('ACCOUNT.PING.CONNZ', json.dumps({'cid': each['cid']}))['data']
        assert told['num_connections'] == (each['account'] == 'APP'), each


def test_last_message_tells_of_the_end():
    """Ends both servers, so no test may follow."""
    seen = []
    for target, watcher in zip(PAIR.servers, PAIR.operators):
        watcher.command('SUB $SYS.SERVER.*.SHUTDOWN 5\r\n')
        target.child.send_signal(signal.SIGTERM)
        subject, text = watcher.message()
        said = json.loads(text)
        seen.append((subject.replace(said['id'], 'ID'), shape(said, LEFT_OUT)))
    same('SHUTDOWN', *seen)


def main():
    global PAIR
    if not os.access(os.environ.get('WIREBIRD_ORACLE', ''), os.X_OK):
        print('important: no nats-server to compare with')
        return 77
    server.enter_own_network()
    PAIR = Pair()
    return server.run(globals(), sys.argv[1:])


if __name__ == '__main__':
    sys.exit(main())
