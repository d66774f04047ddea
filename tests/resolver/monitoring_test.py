#!/usr/bin/env python3
"""What endpoints and events show of the tokens of users, accounts and operators."""

import json

from tests import harness as server
from tests.harness import minting, on_both
from tests.resolver.operators import REFUSED, Client, Operator
from tests.tls import lab

USER_KEYS = ('jwt', 'issuer_key', 'name_tag', 'tags')


def about_token(row):
    return {key: row[key] for key in USER_KEYS if key in row}


def listen_to_events(op, node):
    """Returns a client of the system account, once the server publishes events."""
    listener = op.system.log_in(node).subscribe('$SYS.ACCOUNT.*.*')

    def hears_one():
        op.system.log_in(node).close()
        return any(each.subject.endswith('.CONNECT') for each in listener.flush().messages)
    server.wait_for('events', hears_one)
    return listener


def event_of(listener, account, kind, client):
    while True:
        found = json.loads(listener.take(f'$SYS.ACCOUNT.{account.public}.{kind}').data)['client']
        if found['id'] == client.info['client_id']:
            return found


def wait_for_row(node, client, wanted, state='open'):
    server.wait_for(f'{wanted} in /connz', lambda: about_token(node.row(client, state)) == wanted)


@on_both
def test_connz_and_events_show_the_user_token(binary):
    with Operator() as op:
        signer, user = minting.Key('A'), minting.Key('U')
        account = op.account(name='shop', signing_keys=[signer.public])
        node = op.start(binary, preload=[account])
        listener = listen_to_events(op, node)
        tags = ['team:x', 'a "b"\n']
        own = minting.user(user, account.key, name='ann')
        signed = minting.user(user, signer, account.key, tags=tags)
        bearer = minting.user(user, account.key, bearer_token=True, tags=tags)
        for token, shown in ((own, {'jwt': own, 'issuer_key': account.public}),
                             (signed, {'jwt': signed, 'issuer_key': signer.public, 'tags': tags}),
                             (bearer, {'issuer_key': account.public, 'tags': tags})):
            shown['name_tag'] = 'shop'
            client = Client(node, token, user)
            wait_for_row(node, client, shown)
            assert token not in node.text_of('/connz')
            # nats-server publishes even a bearer token.
            in_events = shown if binary == lab.ours() else shown | {'jwt': token}
            lab.expect(about_token(event_of(listener, account, 'CONNECT', client)), in_events)
            client.close()
            lab.expect(about_token(event_of(listener, account, 'DISCONNECT', client)), in_events)
            wait_for_row(node, client, shown, 'closed')


def test_no_token_is_shown_that_could_log_in_or_that_was_refused():
    with Operator() as op:
        scoped, user = minting.Key('A'), minting.Key('U')
        account = op.account(signing_keys=[minting.scope(scoped, bearer_token=True)])
        node = op.start(lab.ours(), preload=[account], more='max_control_line: 64KB')
        listener = listen_to_events(op, node).subscribe('$SYS.SERVER.*.CLIENT.AUTH.ERR')
        by_scope = minting.user(user, scoped, account.key, scoped=True)
        elsewhere = minting.user(user, account.key, bearer_token=True, src=['10.0.0.0/8'])
        large = minting.user(user, account.key, name='x' * 20_000, tags=['large'])
        clients = [Client(node, each, user) for each in (by_scope, elsewhere, large)]
        lab.expect([each.outcome for each in clients], ['PONG', REFUSED, 'PONG'])
        wait_for_row(node, clients[2], {'jwt': large} |
                     {'issuer_key': account.public, 'name_tag': 'account', 'tags': ['large']})
        again = account.log_in(node)
        again.send(f'CONNECT {json.dumps({"jwt": elsewhere})}\r\n')
        lab.expect(again.ending(), REFUSED)
        malformed = account.log_in(node)
        malformed.send(f'CONNECT {json.dumps({"jwt": elsewhere, "lang": 5})}\r\n')
        clients[0].close()
        for each in *clients[:2], again, malformed:
            node.row(each, 'closed')
        server.wait_for('the events', lambda: 2 == sum(
            each.subject.endswith('AUTH.ERR') for each in listener.flush().messages))
        shown = node.text_of('/connz?auth=1&state=any') + str(listener.messages)
        assert op.system.user_token in shown
        assert by_scope not in shown and elsewhere not in shown


def test_tokens_of_closed_clients_are_bounded_and_the_newest_stay():
    op = Operator()
    account = op.account()
    tags = [[letter * 16_000] for letter in 'abc']
    tokens = [minting.user(account.user, account.key, bearer_token=True, tags=one) for one in tags]
    text = op.configuration('MEMORY', [account], 'max_control_line: 64KB')
    with lab.Server(lab.ours(), text, '--workers', '1') as node:
        clients = []
        for number in range(540):  # more than 8 MiB
            clients.append(Client(node, tokens[number % 3], None))
            clients[-1].close()
        for number in 537, 538, 539:
            lab.expect(node.row(clients[number], 'closed')['tags'], tags[number % 3])
        assert 'tags' not in node.row(clients[0], 'closed')


@on_both
def test_accountz_and_varz_show_the_tokens_and_their_claims(binary):
    with Operator(tags=['region:eu']) as op:
        revoked = minting.Key('U').public
        account = op.account(name='shop', revocations={revoked: 1_700_000_000},
                             exports=[{'subject': 'feed', 'type': 'stream'}])
        node = op.start_with(binary, 'full', preload=[account])
        admin = op.administrator(node)
        account.log_in(node)

        def detail():
            return node.page(f'/accountz?acc={account.public}')['account_detail']

        def by_request():
            answer = admin.data_of(f'$SYS.REQ.ACCOUNT.{account.public}.INFO')
            return answer and json.loads(answer).get('data')
        for found in detail(), server.wait_for('an answer', by_request):
            lab.expect((found['jwt'], found['exports'][0]['subject']), (account.token, 'feed'))
            claims = found['decoded_jwt']
            lab.expect((claims['sub'], claims['name'], claims['nats']['limits']['conn']),
                       (account.public, 'shop', -1))
            assert found['revoked_user'][revoked].startswith('2023-11-1'), found
        admin.push(account.issue())
        server.wait_for('the new token', lambda: detail()['jwt'] == account.token)
        assert 'revoked_user' not in detail()

        varz = node.page('/varz')
        lab.expect(varz['trusted_operators_jwt'], [op.token])
        [claims] = varz['trusted_operators_claim']
        lab.expect((claims['sub'], claims['nats']['tags']), (op.key.public, ['region:eu']))


if __name__ == '__main__':
    server.main(globals())
