"""What the differential tests cannot ask nats-server 2.9.10."""

import json

from tests.harness import WIREBIRD, Client, Connection, Server, expect, free_port, main, on_both
from tests.links.pairs import jetstream

ACCOUNTS = '''system_account: SYS
authorization { timeout: 60 }
accounts {
  SYS { users: [{user: sys, password: sys}] }
  A { users: [{user: a, password: a}], mappings { old: "new", alias: "ask" }
      imports: [{service: {account: B, subject: private}, to: ask}] }
  B { exports: [{service: private}] }
}
'''


def connect_infos(client):
    return [(each.get('connect_info'), each.get('remote_account'), each.get('acc_is_sys'))
            for each in client.flush().flush().infos[1:]]


@on_both
def test_one_info_after_the_first_pong_names_the_account(binary):
    server = Server(binary, config=ACCOUNTS)
    expect(connect_infos(server.client('a')), [(True, 'A', None)])
    expect(connect_infos(server.client('sys')), [(True, 'SYS', True)])
    expect(connect_infos(server.client('a', protocol=0)), [])
    early = Connection(Server(binary)).greeted()
    early.send('PING\r\nCONNECT {"verbose":false,"protocol":1}\r\nPING\r\n')
    *pongs, info = early.lines_through('INFO')
    expect((pongs, json.loads(info[4:])['remote_account']), (['PONG'] * 2, '$G'))


@on_both
def test_a_503_names_the_subject_after_mappings_and_before_imports(binary):
    client = Server(binary, config=ACCOUNTS, workers=2).client('a')
    for subject in 'none', 'old', 'new', 'alias', 'ask', 'é' * 1500:
        named = {'old': 'new', 'alias': 'ask'}.get(subject, subject)
        expect(client.request(subject).headers, f'NATS/1.0 503\r\nNats-Subject: {named}\r\n\r\n')


@on_both
def test_subjects_of_servers_are_reserved(binary):
    server = Server(binary, config=ACCOUNTS)
    for user, arguments, refusal in (
            ('a', '$GR.x', 'to "$GR.x"'), ('sys', '$GR.x', 'to "$GR.x"'),
            ('a', 'x $GR.x', 'with Reply of "$GR.x"'), ('a', '$NRG.x', 'to "$NRG.x"'),
            ('sys', '$NRG.x', None), ('a', 'x $NRG.x', None), ('a', '$GRID.x', None)):
        expect(server.client(user).errors_of(f'PUB {arguments} 0\r\n\r\n'),
               [f'Permissions Violation for Publish {refusal}'] if refusal else [])
    for destination in '$GR.x', '$NRG.x':
        client = server.client('a')
        client.publish('x', headers={'Nats-Trace-Dest': destination})
        expect(client.flush().errors, [f'Permissions Violation for Publish to "{destination}"'])


@on_both
def test_a_new_client_has_a_round_trip(binary):
    server = Server(binary, config=ACCOUNTS)
    watcher = server.client('sys').subscribe('$SYS.ACCOUNT.A.DISCONNECT')
    client = server.client('a')
    assert server.json_of(f'/connz?cid={client.cid}')['connections'][0]['rtt']
    client.close()
    assert watcher.take().json['client']['rtt'] > 0


@on_both
def test_a_client_at_a_port_for_servers_gets_no_pong(binary):
    for block, name in ('cluster', 'route'), ('gateway', 'gateway'):
        port = free_port()
        server = Server(binary, config=f'{block} {{ name: c, listen: "127.0.0.1:{port}" }}')
        server.wait_for_line(f':{port}')
        client = Client(port)
        expect((client.outcome, client.pongs), (f'attempted to connect to {name} port', 0))


@on_both
def test_a_stored_subject_may_hold_an_at_sign(binary):
    client = Server(binary, config=jetstream(binary == WIREBIRD)).client().subscribe('pushed')

    def call(api, **body):
        answer = client.request('$JS.API.' + api, json.dumps(body)).json
        assert 'error' not in answer, answer

    subject = 'mail.alice@example.com'
    call('STREAM.CREATE.S@1', name='S@1', subjects=['mail.>'])
    client.request(subject, 'hello')
    for name, more in ('pull@1', {}), ('push', {'deliver_subject': 'pushed'}):
        call(f'CONSUMER.CREATE.S@1.{name}', stream_name='S@1',
             config={'durable_name': name, 'ack_policy': 'explicit'} | more)
        if not more:
            client.subscribe('pulled')
            client.publish(f'$JS.API.CONSUMER.MSG.NEXT.S@1.{name}', '1', 'pulled')
        message = client.take()
        expect((message.subject, message.body), (subject, 'hello'))
        assert not client.request(message.reply, '+ACK').is_no_responders


if __name__ == '__main__':
    main(globals())
