#!/usr/bin/env python3
"""The resolver of one server: its requests in the system account, and its directory."""

import contextlib
import os
import signal

from tests import harness as server
from tests.harness import minting, on_both
from tests.resolver import operators
from tests.resolver.operators import (EXPIRED, REFUSED, REVOKED, UPDATE, Operator, failure, file_of,
                                      now, stores, success)
from tests.tls import lab

DELETE = '$SYS.REQ.CLAIMS.DELETE'
LIST = '$SYS.REQ.CLAIMS.LIST'
FAILED = 'jwt update resulted in error - '


def update_subjects(account):
    return [f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.UPDATE',
            f'$SYS.ACCOUNT.{account.public}.CLAIMS.UPDATE']


def lookup(key):
    return f'$SYS.REQ.ACCOUNT.{key}.CLAIMS.LOOKUP'


def deletion(key, *accounts):
    return minting.generic(key, key, accounts=[each.public for each in accounts])


def error_of(answer):
    return answer['error']['description']


@on_both
def test_memory_resolver_has_only_preloaded_accounts_and_takes_updates(binary):
    with Operator() as op:
        known, unknown = op.account(), op.account()
        node = op.start(binary, preload=[known])
        admin, client = op.administrator(node), known.log_in(node)
        lab.expect(unknown.attempt(node).outcome, REFUSED)
        for subject in UPDATE, LIST, lookup(known.public):
            lab.expect(admin.data_of(subject, known.token), None)
        lab.expect(admin.result(update_subjects(unknown)[0], unknown.token),
                   success('jwt update skipped', unknown.public))
        lab.expect(unknown.attempt(node).outcome, REFUSED)
        lab.expect(admin.result(update_subjects(known)[1], known.revoke()),
                   success('jwt updated', known.public))
        lab.expect(client.ending(), REVOKED)


@on_both
def test_reload_changes_preloaded_accounts(binary):
    with Operator() as op:
        kept, revoked, removed, added = (op.account() for _ in range(4))
        node = op.start(binary, preload=[kept, revoked, removed])
        clients = [each.log_in(node) for each in (kept, revoked, removed)]
        revoked.revoke()
        assert node.reload(op.configuration('MEMORY', [kept, revoked, added]))
        added.log_in_soon(node)
        for client in clients[1:]:
            client.ending()
        clients[0].flush()
        lab.expect([each.attempt(node).outcome for each in (revoked, removed)], [REFUSED] * 2)


@on_both
def test_full_resolver_answers_the_requests_of_nsc(binary):
    with Operator() as op:
        one, other, expired = op.account(), op.account(), op.account(top={'exp': now() - 10})
        node = op.start_with(binary, 'full')
        admin = op.administrator(node)
        admin.push(other.token)
        admin.push(expired.token)
        for subject in UPDATE, *update_subjects(one):
            lab.expect(admin.result(subject, one.issue()), success('jwt updated', one.public))
            assert stores(node, one)
            lab.expect(admin.result(subject, 'a.b'), failure(FAILED + 'expected 3 chunks', 'n/a'))
        lab.expect(admin.result(update_subjects(other)[0], one.token),
                   failure(FAILED + 'subject does not match jwt content', other.public))
        one.log_in(node)
        lab.expect(expired.attempt(node).outcome, REFUSED)
        lab.expect(admin.data_of(lookup(one.public)), one.token.encode())
        lab.expect(admin.data_of(lookup(minting.Key('A').public)), b'')
        tokens = {each.public: each.token for each in (op.system, one, other)}
        lab.expect(sorted(admin.result(LIST)['data']), sorted(tokens))
        lab.expect(admin.pack(), tokens)


@on_both
def test_pack_is_empty_for_an_equal_digest(binary):
    with Operator() as op:
        account = op.account()
        admin = op.administrator(op.start_with(binary, 'full'))
        for _ in range(2):
            admin.push(account.issue())
            lab.expect(admin.pack(operators.digest_of(op.system.token, account.token)), {})
        assert admin.pack(operators.digest_of(op.system.token))


@on_both
def test_headers_of_a_request_are_not_part_of_the_token(binary):
    with Operator() as op:
        account = op.account()
        node = op.start_with(binary, 'full', 'allow_delete: true')
        admin = op.administrator(node)
        lab.expect(admin.result(UPDATE, account.token, 'A: b\r\n'),
                   success('jwt updated', account.public))
        assert stores(node, account)
        lab.expect(admin.result(DELETE, deletion(op.key, account), 'A: b\r\n'),
                   success('deleted 1 accounts'))


@on_both
def test_delete_closes_clients_and_renames_or_removes_the_file(binary):
    for hard in 'false', 'true':
        with Operator() as op:
            account, foreign = op.account(), minting.Key('O')
            node = op.start_with(binary, 'full', f'allow_delete: true, hard_delete: {hard}')
            admin = op.administrator(node)
            admin.push(account.token)
            client = account.log_in(node)
            not_own = minting.generic(foreign, op.key, accounts=[account.public])
            for key, token, why in (
                    (foreign, deletion(foreign, account), 'not trusted'),
                    (foreign, not_own, 'not self signed'),
                    (op.key, minting.generic(op.key, op.key, accounts=['../a']),
                     'malformed request'),
                    (op.key, deletion(op.key, account, op.system),
                     'not allowed to delete system account')):
                lab.expect(admin.result(DELETE, token),
                           failure(f'delete accounts request by {key.public} failed - {why}'))
            client.flush()
            lab.expect(admin.result(DELETE, deletion(op.key, account)),
                       success('deleted 1 accounts'))
            lab.expect(client.ending(), EXPIRED)
            lab.expect([each.name for each in node.directory.glob(account.public + '*')],
                       [] if hard == 'true' else [account.public + '.jwt.deleted'])
            lab.expect(admin.result(LIST)['data'], [op.system.public])
            admin.push(account.issue())
            account.log_in(node)


@on_both
def test_full_resolver_has_a_limit_and_deletes_only_if_allowed(binary):
    with Operator() as op:
        first, second = op.account(), op.account()
        admin = op.administrator(op.start_with(binary, 'full', 'limit: 2'))
        admin.push(first.token)
        lab.expect(admin.result(UPDATE, second.token),
                   failure(FAILED + 'jwt store is full', second.public))
        admin.push(first.issue())
        assert error_of(admin.result(DELETE, deletion(op.key, first))).endswith(
            'delete must be enabled in server config')


@on_both
def test_strict_operator_signs_only_with_signing_keys(binary):
    signer, account_signer = minting.Key('O'), minting.Key('A')
    with Operator(signer, signing_keys=[signer.public], strict_signing_key_usage=True) as op:
        system = op.system
        own_user_token = system.user_token
        system.issue(signing_keys=[account_signer.public])
        system.user_token = minting.user(system.user, account_signer, account=system.key)
        node = op.start_with(binary, 'full')
        admin = op.administrator(node)
        by_root = operators.Account(op.key)
        lab.expect(admin.result(UPDATE, by_root.token),
                   failure(FAILED + 'operator requires issuer to be a signing key', by_root.public))
        lab.expect(operators.Client(node, own_user_token, system.user).outcome, REFUSED)


@on_both
def test_pinned_accounts_alone_may_log_in(binary):
    with Operator() as op:
        pinned, other = op.account(), op.account()
        node = op.start(binary, preload=[pinned, other],
                        more=f'resolver_pinned_accounts: [{pinned.public}]')
        lab.expect([each.attempt(node).outcome for each in (pinned, op.system, other)],
                   ['PONG', 'PONG', REFUSED])
        node.logs('not listed as operator pinned account')


def test_small_cache_still_has_every_preloaded_account():
    with Operator() as op:
        accounts = [op.account() for _ in range(3)]
        node = op.start_with(lab.ours(), 'cache', 'limit: 1, ttl: "1ms"', accounts)
        for each in op.system, *accounts:
            each.log_in(node)


def test_each_server_opens_the_directory_of_the_other():
    with Operator() as op:
        directory, accounts = operators.new_directory(), []
        for binary in server.newest(), lab.ours(), server.newest():
            node = op.start_with(binary, 'full', directory=directory)
            for each in accounts:
                each.log_in(node)
            accounts.append(op.account())
            op.administrator(node).push(accounts[-1].token)
            op.close()


def test_older_and_foreign_tokens_are_refused():
    with Operator() as op:
        account = op.account()
        older, directory = account.token, operators.new_directory()
        foreign = minting.account(account.key, minting.Key('O'))
        self_signed = minting.account(account.key, account.key)
        account.revoke()
        for step in 'push', 'restart', 'delete', 'restart':
            node = op.start_with(lab.ours(), 'full', 'allow_delete: true', directory=directory)
            admin = op.administrator(node)
            if step == 'push':
                admin.push(account.token)
            if step == 'delete':
                assert stores(node, account)
                admin.result(DELETE, deletion(op.key, account))
            for subject in UPDATE, *update_subjects(account):
                assert 'is older than the stored one' in error_of(admin.result(subject, older))
                for token in foreign, self_signed:
                    assert 'is not trusted' in error_of(admin.result(subject, token))
            lab.expect(account.attempt(node).outcome, REFUSED)
            node.logs('is older than the stored one')
            op.close()


def test_bad_files_are_named_and_skipped():
    with Operator() as op:
        good, cut, misplaced, huge, fifo, later, empty, wide = (op.account() for _ in range(8))
        deleted = op.account()
        foreign = operators.Account(minting.Key('O'))
        directory = operators.new_directory()
        directory.mkdir()
        for account, text in ((good, f'\ufeff{good.token}\r\n'), (cut, cut.token[:-9]),
                              (misplaced, good.token), (foreign, foreign.token),
                              (huge, 'a' * (2 << 20)), (empty, '\n')):
            (directory / f'{account.public}.jwt').write_text(text, 'utf-8')
        (directory / f'{wide.public}.jwt').write_text(wide.token, 'utf-16')
        older = deleted.token
        (directory / f'{deleted.public}.jwt.deleted').write_text(deleted.issue() + '\n')
        os.mkfifo(directory / f'{fifo.public}.jwt')
        unfinished = directory / f'{good.public}.jwt.new'
        unfinished.write_text('eyJ')
        (directory / 'notes.jwt').write_text('kept')
        node = op.start_with(lab.ours(), 'full', directory=directory)
        client = good.log_in(node)
        for account in cut, misplaced, foreign, huge, fifo:
            node.logs(str(file_of(node, account)))
            lab.expect(account.attempt(node).outcome, REFUSED)
            assert file_of(node, account).exists()
        node.logs(f'{empty.public}.jwt is empty')
        node.logs(f'{wide.public}.jwt: has a NUL byte, so it may be UTF-16')
        assert 'is older' in error_of(op.administrator(node).result(UPDATE, older))
        assert not unfinished.exists() and (directory / 'notes.jwt').exists()
        op.administrator(node).push(cut.token)
        cut.log_in(node)
        # A new file is read at the first login, and a changed one at a reload.
        file_of(node, later).write_text(later.token)
        later.log_in(node)
        file_of(node, good).write_text(good.revoke())
        assert node.reload(node.file.read_text())
        lab.expect(client.ending(), REVOKED)


def test_a_write_replaces_the_file_whole_or_not_at_all():
    with Operator() as op:
        account = op.account()
        node = op.start_with(lab.ours(), 'full')
        admin, first = op.administrator(node), account.token
        admin.push(first)
        client = account.log_in(node)
        with file_of(node, account).open() as opened_before:
            admin.push(account.issue())
            lab.expect(opened_before.read(), first)
        stored = account.token
        obstacle = node.directory / f'{account.public}.jwt.new'
        obstacle.mkdir()
        assert str(obstacle) in error_of(admin.result(UPDATE, account.revoke()))
        lab.expect(file_of(node, account).read_text(), stored)
        obstacle.rmdir()
        admin.push(account.token)
        lab.expect(client.ending(), REVOKED)


def test_resolver_works_while_control_is_stopped():
    with Operator() as op:
        account = op.account()
        node = op.start_with(lab.ours(), 'full', tap=server.is_privileged())
        admin = op.administrator(node)
        control = node.children()[0]
        os.kill(control, signal.SIGSTOP)
        admin.push(account.token)
        client = account.log_in(node)
        admin.push(account.revoke())
        lab.expect(client.ending(), REVOKED)
        with contextlib.suppress(ProcessLookupError):  # the server replaces a silent control
            node.kill_child(control)
        server.wait_for('the new control', lambda: account.public in node.text_of('/accountz'))


if __name__ == '__main__':
    server.main(globals())
