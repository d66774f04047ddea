#!/usr/bin/env python3
"""Resolvers in clusters of Wirebird and nats-server."""

import itertools
import json
import socket

from tests import harness as server
from tests.harness import minting, on_both
from tests.resolver import operators
from tests.resolver.operators import (EXPIRED, REFUSED, REVOKED, UPDATE, Operator, file_of, now,
                                      stores, success)
from tests.tls import lab

OFTEN = 'interval: "100ms", allow_delete: true'
RARELY = 'interval: "1h"'


def mixed_pair(op, options=RARELY):
    """Returns Wirebird and nats-server, and an administrator of each."""
    nodes = [op.start_with(binary, 'full', options, more=op.cluster())
             for binary in (lab.ours(), server.newest())]
    return nodes, [op.administrator(each, servers=2) for each in nodes]


def directory_with(*accounts):
    directory = operators.new_directory()
    directory.mkdir()
    for each in accounts:
        (directory / f'{each.public}.jwt').write_text(each.token)
    return directory


def push_to_all(admin, token, servers=2):
    """Returns the message of each server."""
    inbox = admin.send_request(UPDATE, token)
    return sorted(json.loads(admin.take(inbox).data)['data']['message'] for _ in range(servers))


def test_revocation_pushed_to_either_kind_of_node_closes_the_user_on_both():
    with Operator() as op:
        nodes, admins = mixed_pair(op)
        for admin in admins:
            account = op.account()
            lab.expect(push_to_all(admin, account.token), ['jwt updated'] * 2)
            clients = [account.log_in(each) for each in nodes]
            other_key = minting.Key('U')
            others = [operators.Client(each, minting.user(other_key, account.key), other_key)
                      for each in nodes]
            push_to_all(admin, account.revoke())
            lab.expect([each.ending() for each in clients], [REVOKED] * 2)
            lab.expect([account.attempt(each).outcome for each in nodes], [REFUSED] * 2)
            for each in others:
                each.flush()


def test_deletion_reaches_both_kinds_of_node():
    with Operator() as op:
        nodes, admins = mixed_pair(op, RARELY + ', allow_delete: true')
        for admin in admins:
            account = op.account()
            push_to_all(admin, account.token)
            clients = [account.log_in(each) for each in nodes]
            admin.send_request('$SYS.REQ.CLAIMS.DELETE',
                               minting.generic(op.key, op.key, accounts=[account.public]))
            ours, theirs = (each.ending() for each in clients)
            lab.expect(ours, EXPIRED)
            # nats-server first sets the account's limits to zero, and may apply them at once.
            assert theirs in (EXPIRED, 'maximum account active connections exceeded'), theirs


def test_directories_synchronise_in_both_directions():
    with Operator() as op:
        only_ours, only_theirs, newer_ours, newer_theirs = (op.account() for _ in range(4))
        many = [op.account() for _ in range(40)]
        ours = directory_with(only_ours, newer_theirs, *many[:20])
        theirs = directory_with(only_theirs, newer_ours, *many[20:])
        first = op.start_with(lab.ours(), 'full', OFTEN, more=op.cluster(), directory=ours)
        client = newer_theirs.log_in(first)
        op.administrator(first).push(newer_ours.issue())
        (theirs / f'{newer_theirs.public}.jwt').write_text(newer_theirs.revoke())
        second = op.start_with(server.newest(), 'full', OFTEN, more=op.cluster(),
                               directory=theirs)
        accounts = [only_ours, only_theirs, newer_ours, newer_theirs, *many]
        for node, (index, account) in itertools.product((first, second), enumerate(accounts)):
            server.wait_for(f'token {index} at {node.binary}', lambda: stores(node, account))
        lab.expect(client.ending(), REVOKED)


def test_each_kind_of_cache_asks_the_other_kind_of_full_resolver():
    for full, cache in itertools.permutations((lab.ours(), server.newest())):
        with Operator() as op:
            used, unused = op.account(), op.account()
            source = op.start_with(full, 'full', RARELY, more=op.cluster(),
                                   directory=directory_with(used, unused))
            node = op.start_with(cache, 'cache', more=op.cluster())
            admin = op.administrator(node, servers=2)
            op.administrator(source, servers=2)
            client = used.log_in(node)
            assert stores(node, used)
            lab.expect(op.account().attempt(node).outcome, REFUSED)
            lab.expect(push_to_all(admin, unused.issue()),
                       ['jwt update cache skipped', 'jwt updated'])
            assert not file_of(node, unused).exists()
            lab.expect(push_to_all(admin, used.revoke()), ['jwt updated', 'jwt updated cache'])
            lab.expect(client.ending(), REVOKED)


@on_both
def test_cache_answers_no_lookup_and_no_pack(binary):
    with Operator() as op:
        admin = op.administrator(op.start_with(binary, 'cache'))
        lab.expect(admin.data_of(f'$SYS.REQ.ACCOUNT.{op.system.public}.CLAIMS.LOOKUP'), None)
        lab.expect(admin.data_of('$SYS.REQ.CLAIMS.PACK', bytes(32)), None)
        lab.expect(admin.result('$SYS.REQ.CLAIMS.LIST'), {'data': [op.system.public]})


def answer_lookup(peer, account, token):
    peer.publish(peer.take(f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.LOOKUP').reply, token)


def begin_login(node, account):
    return server.Client(node, key=account.user, jwt=account.user_token, wait=False)


def test_cache_keeps_its_limit_and_asks_again_after_the_ttl():
    with Operator() as op:
        accounts = [op.account() for _ in range(3)]
        node = op.start_with(lab.ours(), 'cache', 'limit: 2')
        peer = op.administrator(node).subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP')
        for each in accounts:
            login = begin_login(node, each)
            answer_lookup(peer, each, each.token)
            lab.expect(login.finish(), 'PONG')
        lab.expect([stores(node, each) for each in accounts], [False, True, True])
        older = minting.account(accounts[0].key, op.key, top={'iat': 1})
        assert 'older' in peer.result(UPDATE, older)['error']['description']
        accounts[0].log_in(node)

        account = accounts[0]
        node = op.start_with(lab.ours(), 'cache', 'ttl: "200ms"')
        peer = op.administrator(node).subscribe(f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.LOOKUP')
        login = begin_login(node, account)
        answer_lookup(peer, account, account.token)
        lab.expect(login.finish(), 'PONG')
        answer_lookup(peer, account, account.revoke())
        lab.expect(login.ending(), REVOKED)


def test_unanswered_lookup_delays_only_its_own_logins():
    with Operator() as op:
        slow, quick, silent = op.account(), op.account(), op.account()
        node = op.start_with(lab.ours(), 'cache')
        peer = op.administrator(node).subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP')
        waiting = [begin_login(node, slow) for _ in range(20)]
        request = peer.take()
        login = begin_login(node, quick)
        answer_lookup(peer, quick, quick.token)
        lab.expect(login.finish(), 'PONG')
        peer.publish(request.reply, slow.token)
        lab.expect({each.finish() for each in waiting}, {'PONG'})
        lab.expect(peer.flush().messages, [])

        node = op.start(lab.ours(),
                        f'{{type: cache, dir: "{operators.new_directory()}", timeout: "100ms"}}')
        peer = op.administrator(node).subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP')
        lab.expect(silent.attempt(node).outcome, REFUSED)
        node.logs('fetching jwt timed out')


def test_client_that_comes_while_its_exporter_loads_has_the_imports():
    with Operator() as op:
        exporter = op.account(exports=[{'subject': 'feed', 'type': 'stream'}])
        importer = op.account(
            imports=[{'subject': 'feed', 'type': 'stream', 'account': exporter.public}])
        # A login waits for its exporters for half of the timeout.
        node = op.start_with(lab.ours(), 'cache', timeout=80)
        peer = op.administrator(node).subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP')
        logins = [begin_login(node, importer)]
        answer_lookup(peer, importer, importer.token)
        request = peer.take(f'$SYS.REQ.ACCOUNT.{exporter.public}.CLAIMS.LOOKUP')
        server.wait_for('the importer', lambda: importer.public in node.text_of('/accountz'))
        logins.append(begin_login(node, importer))
        lab.expect([each['account'] for each in node.page('/connz?auth=1')['connections']
                    if each.get('account') == importer.public], [])
        peer.publish(request.reply, exporter.token)
        for each in logins:
            lab.expect(each.finish(), 'PONG')
            each.command('SUB feed 1\r\n')
        exporter.log_in(node).publish('feed', 'first')
        for each in logins:
            each.read_through(b'first\r\n')


def test_peer_cannot_write_other_paths_or_bring_back_old_tokens():
    with Operator() as op:
        good, revoked, same_second, deleted = (op.account() for _ in range(4))
        foreign, older = operators.Account(minting.Key('O')), revoked.token
        unrevoked = same_second.token
        same_second.issued -= 1
        node = op.start_with(lab.ours(), 'full', OFTEN, preload=[deleted])
        peer = op.administrator(node)
        for each in revoked, same_second:
            peer.push(each.revoke())
        lab.expect(peer.result('$SYS.REQ.CLAIMS.DELETE',
                               minting.generic(op.key, op.key, accounts=[deleted.public])),
                   success('deleted 1 accounts'))
        before = set(node.directory.parent.rglob('*.jwt'))
        path_token = minting.raw(op.key, minting.claims_of(good.token) | {'sub': '../escape'})
        reply = peer.subscribe('$SYS.REQ.CLAIMS.PACK').take('$SYS.REQ.CLAIMS.PACK').reply
        # In one message, so that the end of another comparison cannot split the count.
        peer.publish(reply, '\n'.join((
            f'../escape|{path_token}', f'../escape|{good.token}', f'|{good.token}', '|', 'x',
            f'{foreign.public}|{good.token}', f'{foreign.public}|{foreign.token}',
            f'{revoked.public}|{older}', f'{same_second.public}|{unrevoked}',
            f'{deleted.public}|{deleted.token}', f'{good.public}|{good.token}')))
        peer.publish(reply)
        node.logs('Refused 10 account JWTs from another server')
        assert 'error' in peer.result(UPDATE, path_token)
        lab.expect(peer.data_of('$SYS.REQ.ACCOUNT./etc/passwd.CLAIMS.LOOKUP'), b'')
        lab.expect(set(node.directory.parent.rglob('*.jwt')) - before, {file_of(node, good)})
        assert all(stores(node, each) for each in (good, revoked, same_second))


def test_account_that_a_route_names_is_loaded_and_its_limit_is_shared():
    with Operator() as op:
        account = op.account(limits={'conn': 2})
        theirs = op.start_with(server.newest(), 'full', RARELY, more=op.cluster(),
                               preload=[account])
        subscriber = account.log_in(theirs).subscribe('news')
        # The answer to the lookup comes by the route that has named the account.
        ours = op.start_with(lab.ours(), 'cache', more=op.cluster())
        server.wait_for('the account', lambda: account.public in ours.text_of('/accountz'))
        publisher = account.log_in(ours)
        server.wait_for('the interest',
                        lambda: publisher.publish('news') or subscriber.flush().messages)
        publisher.close()
        subscriber.close()
        held = []

        def is_refused():
            """Until the numbers have arrived, a login here can cost the peer a client."""
            held.append(account.attempt(theirs))
            client = account.attempt(ours)
            client.close()
            return client.outcome == 'maximum account active connections exceeded'
        server.wait_for('the limit', is_refused)


def test_accounts_arrive_by_way_of_gateways():
    with Operator() as op:
        ports = {name: server.free_port() for name in 'AB'}
        remotes = ', '.join(f'{{name: {name}, url: "nats://127.0.0.1:{port}"}}'
                            for name, port in ports.items())

        def gateway(name):
            return (f'gateway {{name: {name}, listen: "127.0.0.1:{ports[name]}"\n'
                    f'gateways: [{remotes}]}}')
        account = op.account()
        theirs = op.start_with(server.newest(), 'full', RARELY, [account], gateway('A'))
        far = account.log_in(theirs).subscribe('far')
        # The first lookup precedes the peer's connection to us, and is repeated after its timeout.
        ours = op.start_with(lab.ours(), 'cache', more=gateway('B'), timeout=2)
        server.wait_for('the account', lambda: account.public in ours.text_of('/accountz'))
        near = account.log_in(ours).subscribe('near')
        for sender, subject, receiver in (near, 'far', far), (far, 'near', near):
            server.wait_for(subject, lambda: sender.publish(subject) or receiver.flush().messages)
        push_to_all(op.administrator(theirs, servers=2), account.revoke())
        lab.expect([each.ending() for each in (near, far)], [REVOKED] * 2)


def test_a_gateway_is_read_while_the_account_that_it_names_is_fetched():
    """The token comes on the connection that has carried a message of the account."""
    with Operator() as op, socket.create_server(('127.0.0.1', 0)) as listener:
        account, port, system = op.account(), server.free_port(), op.system.public
        ours = op.start_with(lab.ours(), 'cache', more=(
            f'gateway {{name: B, listen: "127.0.0.1:{port}", authorization {{timeout: 60}}\n'
            f'gateways: [{{name: A, url: "nats://127.0.0.1:{listener.getsockname()[1]}"}}]}}'))
        info = 'INFO ' + json.dumps({'server_id': 'NA', 'gateway': 'A', 'gateway_nrp': True,
                                     'gateway_iom': True}) + '\r\n'
        listener.settimeout(server.PATIENCE)
        inbound, outbound = lab.Client(ours, port), server.Connection(listener.accept()[0])
        inbound.command('CONNECT {"gateway":"A"}\r\n' + info)
        outbound.send(f'{info}RS+ {system} $SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP\r\n'
                      f'RS+ {account.public} far\r\n')
        outbound.read_through(f'.{account.public}.CLAIMS.LOOKUP '.encode())
        reply = outbound.read_through(b' ').decode().strip()
        inbound.command(f'RMSG {account.public} early 0\r\n\r\n')
        inbound.command(f'RMSG {system} {reply} {len(account.token)}\r\n{account.token}\r\n')
        server.wait_for('the account', lambda: account.public in ours.text_of('/accountz'))
        account.log_in(ours).publish('far')
        outbound.read_through(f'RMSG {account.public} far 0'.encode())


def test_leaf_node_with_a_cache_gets_accounts_and_revocations_from_its_hub():
    for hub_binary, leaf_binary in itertools.permutations((lab.ours(), server.newest())):
        with Operator() as op:
            account, port, remotes = op.account(), server.free_port(), ''
            for each in op.system, account:
                key, file = minting.Key('U'), lab.path_of(f'{each.public}.creds')
                file.write_text(minting.creds(minting.user(key, each.key), key))
                remotes += (f'{{url: "nats://127.0.0.1:{port}", account: {each.public}, '
                            f'credentials: "{file}"}}\n')
            hub = op.start_with(hub_binary, 'full', RARELY, [account],
                                f'leafnodes {{listen: "127.0.0.1:{port}"}}')
            # nats-server looks the account up before it has a link, and waits for the timeout.
            resolver = f'{{type: cache, dir: "{operators.new_directory()}", timeout: "0.5s"}}'
            leaf = op.start(leaf_binary, resolver, more=f'leafnodes {{remotes: [{remotes}]}}')
            admin = op.administrator(hub, servers=2)
            far, near = account.log_in(hub).subscribe('news'), account.log_in_soon(leaf)
            server.wait_for('the link', lambda: near.publish('news') or far.flush().messages)
            push_to_all(admin, account.revoke())
            lab.expect([each.ending() for each in (near, far)], [REVOKED] * 2)


def test_imports_work_across_a_mixed_cluster():
    with Operator() as op:
        exporter = op.account(exports=[{'subject': 'ask', 'type': 'service', 'token_req': True}])
        nodes, admins = mixed_pair(op)
        push_to_all(admins[0], exporter.token)
        for near, far in itertools.permutations(nodes):
            importer = op.account()
            token = minting.activation(importer.key, exporter.key, 'ask', 'service',
                                       top={'exp': now() + 600})
            push_to_all(admins[0], importer.issue(imports=[
                {'subject': 'ask', 'type': 'service', 'account': exporter.public, 'token': token}]))
            responder, requester = exporter.log_in(far).subscribe('ask'), importer.log_in(near)
            requester.subscribe('answer')

            def arrives():
                requester.publish('ask', 'question', 'answer')
                return responder.flush().messages
            responder.publish(server.wait_for('the request', arrives)[0].reply, 'done')
            while requester.take('answer').data != b'done':
                continue
            responder.close()


if __name__ == '__main__':
    server.main(globals())
