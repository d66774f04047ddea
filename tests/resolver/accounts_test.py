#!/usr/bin/env python3
"""What account tokens define: imports, activations, mappings and limits, and how updates apply."""

import json

from tests import harness as server
from tests.harness import minting, on_both
from tests.resolver import operators
from tests.resolver.operators import REFUSED, UPDATE, Operator, delivers, now
from tests.tls import lab


def stream(subject, exporter=None, **more):
    return {'subject': subject, 'type': 'stream'} | more | (
        {'account': exporter.public} if exporter else {})


def service(subject, exporter=None, **more):
    return stream(subject, exporter, **more) | {'type': 'service'}


def start(op, binary, *accounts):
    """Returns the server and an administrator."""
    node = op.start_with(binary, 'full', preload=accounts)
    return node, op.administrator(node)


def becomes(wanted, *route):
    server.wait_for(f'delivery to be {wanted}', lambda: delivers(*route) == wanted)


@on_both
def test_imports_are_renamed(binary):
    with Operator() as op:
        exporter, importer = op.account(), op.account()
        exporter.issue(exports=[
            stream('feed.>'), stream('ev.*.*'), stream('own.*', account_token_position=2),
            service('api.*'), service('old'), service('many', response_type='Stream')])
        importer.issue(imports=[
            stream('feed.>', exporter, to='in'),
            stream('ev.*.*', exporter, local_subject='e.$2.$1'),
            stream(f'own.{importer.public}', exporter, local_subject='mine'),
            stream(f'own.{exporter.public}', exporter), stream('private', exporter),
            service('api.*', exporter, local_subject='call.*', share=True),
            service('legacy', exporter, to='old'), service('many', exporter)])
        node, _ = start(op, binary, exporter, importer)
        client = importer.log_in(node).subscribe('>')
        source = exporter.log_in(node)
        for subject in ('private', f'own.{exporter.public}', 'feed.a', 'ev.a.b',
                        f'own.{importer.public}'):
            source.publish(subject)
        lab.expect([client.take().subject for _ in range(3)], ['in.feed.a', 'e.b.a', 'mine'])

        client = importer.log_in(node)
        source.subscribe('>')
        for local, remote, answers in (('call.x', 'api.x', 1), ('legacy', 'old', 1),
                                       ('many', 'many', 2)):
            inbox = client.send_request(local)
            request = source.take(remote)
            info = json.loads(request.headers.split('Nats-Request-Info: ')[1])
            lab.expect((info['acc'], 'host' in info), (importer.public, local == 'call.x'))
            for _ in range(2):
                source.publish(request.reply, 'answer')
            source.flush()
            for _ in range(answers):
                lab.expect(client.take(inbox).data, b'answer')
            lab.expect(client.flush().messages, [])


@on_both
def test_activation_follows_the_exporter(binary):
    for kind in stream, service:
        with Operator() as op:
            exporter, importer, uninvited = op.account(), op.account(), op.account()
            signer = minting.Key('A')

            def export(keys=(signer.public,), **more):
                return exporter.issue(exports=[kind('a.>', token_req=True, **more)],
                                      signing_keys=list(keys))
            export()
            token = minting.activation(importer.key, signer, 'a.>', kind('')['type'],
                                       account=exporter.key)
            importer.issue(imports=[kind('a.b', exporter, token=token)])
            uninvited.issue(imports=[kind('a.b', exporter)])
            node, admin = start(op, binary, exporter, importer, uninvited)

            def route(account):
                ends = [exporter.log_in(node), account.log_in(node)][::1 if kind is stream else -1]
                return ends[0], 'a.b', ends[1].subscribe('a.b')
            assert not delivers(*route(uninvited))
            invited = route(importer)
            assert delivers(*invited)
            for change in ({'revocations': {importer.public: now() + 60}},
                           {'revocations': {'*': now() + 60}}, {'keys': []}):
                admin.push(export(**change))
                becomes(False, *invited)
                admin.push(export(revocations={importer.public: now() - 600}))
                admin.push(importer.issue(imports=[kind('a.b', exporter, token=token)]))
                becomes(True, *invited)


@on_both
def test_activation_for_something_else_invalidates_the_account(binary):
    with Operator() as op:
        exporter = op.account(exports=[stream('a.>', token_req=True)])
        importer, other = op.account(), op.account()
        node, admin = start(op, binary, exporter)
        claims = minting.claims_of(importer.token)
        for token in (minting.activation(other.key, exporter.key, 'a.>', 'stream'),
                      minting.activation(importer.key, other.key, 'a.>', 'stream'),
                      minting.activation(importer.key, exporter.key, 'a.>', 'service'),
                      minting.activation(importer.key, exporter.key, 'a.c', 'stream'), 'a.b.c'):
            claims['nats']['imports'] = [stream('a.b', exporter, token=token)]
            lab.expect(admin.result(UPDATE, minting.raw(op.key, claims))['error']['code'], 500)
        assert not operators.file_of(node, importer).exists()
        # Any key can claim to sign for the exporter.
        forged = minting.activation(importer.key, other.key, 'a.>', 'stream', account=exporter.key)
        admin.push(importer.issue(imports=[stream('a.b', exporter, token=forged)]))
        assert not delivers(exporter.log_in(node), 'a.b', importer.log_in(node).subscribe('a.b'))


def test_time_ends_and_begins_activations_and_accounts():
    with Operator() as op:
        exporter = op.account(exports=[stream('>', token_req=True)])
        expiring, importer = op.account(exports=[stream('>')]), op.account()
        early = op.account()
        node, admin = start(op, lab.ours(), exporter, expiring, importer, early)
        source, client = exporter.log_in(node), importer.log_in(node).subscribe('>')
        doomed, revoked_later = expiring.log_in(node), early.log_in(node)
        soon = now() + 2

        def activated(subject, **top):
            return stream(subject, exporter, token=minting.activation(
                importer.key, exporter.key, subject, 'stream', top=top))
        admin.push(importer.issue(imports=[
            activated('ends', exp=soon), activated('begins', nbf=soon),
            activated('stays', exp=2**63 - 1024), activated('never', nbf=soon + 3600),
            stream('other', expiring)]))
        admin.push(expiring.issue(top={'exp': soon}, exports=[stream('>')]))
        admin.push(early.issue(top={'nbf': soon}, revocations={'*': soon}))
        becomes(True, source, 'stays', client)
        assert delivers(source, 'ends', client) or now() >= soon
        becomes(True, source, 'begins', client)
        becomes(False, source, 'ends', client)
        assert now() > soon and delivers(source, 'stays', client)
        assert not delivers(source, 'never', client)
        lab.expect(doomed.ending(), operators.EXPIRED)
        lab.expect(revoked_later.ending(), operators.REVOKED)
        server.wait_for('the expiry', lambda: node.page(
            f'/accountz?acc={expiring.public}')['account_detail']['expired'])


@on_both
def test_import_begins_when_its_exporter_arrives(binary):
    with Operator() as op:
        exporter = op.account(exports=[stream('feed')])
        importer = op.account(name='Imports', tags=['a:b'], imports=[stream('feed', exporter)])
        # nats-server waits for the whole timeout of the lookup.
        resolver = f'{{type: full, dir: "{operators.new_directory()}", timeout: "0.2s"}}'
        node = op.start(binary, resolver, [importer])
        client = importer.log_in(node).subscribe('feed')

        def detail():
            found = node.page(f'/accountz?acc={importer.public}')['account_detail']
            return [found[key] for key in ('complete', 'expired', 'name_tag', 'issuer_key', 'tags')]
        lab.expect(detail(), [False, False, 'Imports', op.key.public, ['a:b']])
        op.administrator(node).push(exporter.token)
        becomes(True, exporter.log_in(node), 'feed', client)
        server.wait_for('a complete account', lambda: detail()[0])


@on_both
def test_update_changes_mappings_and_limits_of_connected_clients(binary):
    with Operator() as op:
        account = op.account(mappings={'a.*': [{'subject': 'b.{{wildcard(1)}}'}]})
        node, admin = start(op, binary, account)
        client = account.log_in(node).subscribe('>')
        client.publish('a.x')
        lab.expect(client.take().subject, 'b.x')
        admin.push(account.issue(mappings={'a.*': [{'subject': 'c.$1', 'weight': 100}]}))
        client.publish('a.x')
        lab.expect(client.take().subject, 'c.x')
        admin.push(account.issue(limits={'payload': 4}))
        client.publish('a.x', 'four')
        lab.expect(client.take().subject, 'a.x')
        client.publish('a.x', 'five!')
        lab.expect(client.ending(), 'Maximum Payload Violation')

        admin.push(account.issue(limits={'subs': 1}))
        client = account.log_in(node).subscribe('a')
        client.send('SUB b 2\r\n')
        lab.expect(client.finish(), 'maximum subscriptions exceeded')


@on_both
def test_lower_connection_limit_closes_the_newest_clients(binary):
    exceeded = 'maximum account active connections exceeded'
    with Operator() as op:
        without_limits = op.account(limits=dict.fromkeys(minting.UNLIMITED))
        node, admin = start(op, binary, without_limits)
        lab.expect(without_limits.attempt(node).outcome, exceeded)
        server.wait_for('one client', lambda: node.page('/connz')['num_connections'] == 1)
        newer = [op.system.log_in(node) for _ in range(3)]
        admin.push(op.system.issue(limits={'conn': 1}))
        lab.expect({each.ending() for each in newer}, {exceeded})
        lab.expect(op.system.attempt(node).outcome, exceeded)
        # The resolver's own client has stayed.
        admin.push(op.system.issue())
        op.system.log_in(node)


@on_both
def test_latency_and_traces_go_where_the_token_says(binary):
    with Operator() as op:
        exporter = op.account(trace={'dest': 'traces', 'sampling': 100}, exports=[
            service('ask', service_latency={'sampling': 100, 'results': 'latency'})])
        importer = op.account(imports=[service('ask', exporter)])
        node, _ = start(op, binary, exporter, importer)
        responder = exporter.log_in(node).subscribe('ask').subscribe('latency').subscribe('traces')
        requester = importer.log_in(node)
        requester.send_request('ask')
        responder.publish(responder.take('ask').reply, 'answer')
        result = json.loads(responder.take('latency').data)
        lab.expect((result['status'], result['requestor']['acc']), (200, importer.public))
        responder.publish('a', headers=f'traceparent: 00-{"1" * 32}-{"2" * 16}-01\r\n')
        lab.expect(json.loads(responder.take('traces').data)['events'][0]['subj'], 'a')


def test_updates_of_other_accounts_lose_and_repeat_no_message():
    with Operator() as op:
        exports = [stream('feed'), service('ask')]
        exporter, other = op.account(exports=exports), op.account()
        importer = op.account(imports=[stream('feed', exporter), service('ask', exporter)])
        node, admin = start(op, lab.ours(), exporter, importer, other)
        source, client = exporter.log_in(node).subscribe('ask'), importer.log_in(node)
        bystander = other.log_in(node)
        inbox = client.subscribe('feed').send_request('ask')
        open_request = source.take('ask')
        for number in range(30):
            for token in exporter.issue(exports=exports), other.issue(), op.account().token:
                pushed = admin.send_request(UPDATE, token)
                source.publish('feed', str(number))
                client.publish('ask', str(number))
            admin.take(pushed)
        assert node.reload(node.file.read_text())
        wanted = [str(number).encode() for number in range(30) for _ in range(3)]
        lab.expect([client.take('feed').data for _ in wanted], wanted)
        lab.expect([source.take('ask').data for _ in wanted], wanted)
        source.publish(open_request.reply, 'late')
        lab.expect(client.take(inbox).data, b'late')
        lab.expect([each.flush().messages for each in (client, source, bystander)], [[]] * 3)


def test_cycles_and_bad_rules_leave_the_rest_of_an_account_working():
    with Operator() as op:
        one, other = op.account(), op.account()
        other.issue(exports=[service('loop')], imports=[service('loop', one)])
        one.issue(exports=[service('loop')], imports=[service('loop', other)],
                  mappings={'bad.*': [{'subject': 'x.{{wildcard(7)}}'}], 'a': [{'subject': 'b'}]})
        null_import = op.account()
        claims = minting.claims_of(null_import.token)
        claims['nats']['imports'] = [None]
        node, admin = start(op, lab.ours(), one, other)
        assert 'error' in admin.result(UPDATE, minting.raw(op.key, claims))
        lab.expect(null_import.attempt(node).outcome, REFUSED)
        client, far = one.log_in(node).subscribe('b'), other.log_in(node).subscribe('loop')
        client.publish('loop')
        client.publish('a')
        client.take('b')
        far.take('loop')
        lab.expect(far.flush().messages, [])
        node.logs('error in the mapping of "bad.*"')


if __name__ == '__main__':
    server.main(globals())
