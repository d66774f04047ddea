#!/usr/bin/env python3
"""The options of operator mode."""

import subprocess

from tests import harness as server
from tests.harness import minting, on_both
from tests.resolver import operators
from tests.resolver.operators import REFUSED, Operator
from tests.tls import lab


def run(binary, text, *flags):
    file = lab.path_of('options.conf')
    file.write_text(text)
    return subprocess.run([binary, '-a', '127.0.0.1', '-p', str(server.free_port()), '-c', file,
                           *flags], capture_output=True, text=True, timeout=server.PATIENCE,
                          check=False)


def refuses(binary, text, reason):
    done = run(binary, text)
    assert done.returncode == 1 and reason in done.stderr, (text, done.stderr)


@on_both
def test_conflicts_end_the_start(binary):
    op = Operator()
    head, directory = f'operator: "{op.token}"\n', f'dir: "{operators.new_directory()}"'
    memory = op.configuration('MEMORY').replace('authorization', '#')
    bare = f'operator: "{minting.operator(op.key)}"\n'
    demanding = minting.operator(op.key, assert_server_version='9.0.0')
    for text, reason in (
            ('operator: missing.jwt', 'error parsing operator JWT: open missing.jwt'),
            (f'operator: "{op.system.token}"', 'error parsing operator JWT'),
            (f'operator: "{demanding}"\nresolver: MEMORY', 'version'),
            (head + 'resolver: disk', 'should be MEM or'),
            (head + 'resolver: MEMORY', 'error resolving system account'),
            (head + 'resolver: {type: full}', 'dir has no value'),
            (head + f'resolver: {{type: full, {directory}, ttl: "1m"}}', 'not accept ttl'),
            (head + f'resolver: {{type: full, {directory}, hard_delete: true}}', 'has no effect'),
            (head + f'resolver: {{type: cache, {directory}, interval: "2m"}}', 'CACHE does not'),
            (head + f'resolver: {{type: full, {directory}, timeout: "x"}}', 'invalid duration'),
            (bare + f'resolver: {{type: full, {directory}}}', 'system account needs to be'),
            (head + 'resolver: MEMORY\nresolver_preload {A: "a.b.c"}', 'invalid account JWT'),
            (memory + f'system_account: {minting.Key("A").public}', 'must be identical'),
            (memory + 'accounts {A {}}', 'do not allow Accounts'),
            (memory + 'authorization {users: [{user: a, password: b}]}', 'do not allow users'),
            (memory + f'trusted: {op.key.public}', 'conflicting options'),
            (memory + 'resolver_pinned_accounts: [A]', 'not a valid public account nkey')):
        refuses(binary, text, reason)


def test_options_that_would_leave_the_server_open_are_refused():
    op = Operator()
    for text, reason in (('resolver: MEMORY', 'need an operator'), ('operator: ""', 'is empty'),
                         ('account_resolver: MEMORY\nignore_unsupported: true', 'need an operator'),
                         ('root_operator: a\nignore_unsupported: true', 'operator JWT'),
                         (f'operator: "{op.token}"', 'operators require an account resolver'),
                         ('operator: []\nignore_unsupported: true', 'is empty'),
                         (op.configuration('URL(file:///etc/)', None), 'needs http://'),
                         (op.configuration('{type: full, dir: "/dev/null/a"}'), '/dev/null/a')):
        refuses(lab.ours(), text, reason)


@on_both
def test_operators_come_from_files_and_lists(binary):
    with Operator() as op:
        second = Operator()
        file = lab.path_of('operator.jwt')
        file.write_text(f'-----BEGIN NATS OPERATOR JWT-----\r\n{op.token}\r\n'
                        '------END NATS OPERATOR JWT------\r\n')
        accounts = [op.account(), second.account(), operators.Account(minting.Key('O'))]
        text = op.configuration('MEM', accounts, f'system_account: {op.system.public}')
        for line in (f'operators: ["{file}", "{second.token}"]',
                     f'trusted: [{op.key.public}, {second.key.public}]'):
            with lab.Server(binary, text.replace(f'operator: "{op.token}"', line)) as node:
                lab.expect([each.attempt(node).outcome for each in accounts],
                           ['PONG', 'PONG', REFUSED])


def test_operator_file_may_come_from_any_editor():
    op, file = Operator(), lab.path_of('edited.jwt')
    text = op.configuration('MEMORY').replace(op.token, str(file))
    decorated = f'-----BEGIN NATS OPERATOR JWT-----\r{op.token}\r------END NATS OPERATOR JWT------'
    for content, error in ((f'\ufeff {op.token}\r\n\r\n'.encode(), ''), (decorated.encode(), ''),
                           (b'\n', 'the file is empty'), (op.token.encode('utf-16'), 'UTF-16')):
        file.write_bytes(content)
        done = run(lab.ours(), text, '-t')
        assert done.returncode == bool(error) and error in done.stderr, done


def test_protections_that_resolver_tls_cannot_apply_are_refused():
    op, pins = Operator(), f'pinned_certs: [{"ab" * 32}]'
    for url, option, code in ('http', pins, 1), ('https', pins, 0), ('https', 'ocsp_peer: true', 1):
        text = op.configuration(f'URL({url}://127.0.0.1:1/)', None, f'resolver_tls {{{option}}}')
        done = run(lab.ours(), text, '-t')
        lab.expect((done.returncode, 'resolver_tls' in done.stderr), (code, bool(code)))


def test_effective_options_can_be_read_again():
    op = Operator()
    directory = operators.new_directory()
    text = op.configuration(f'{{type: full, dir: "{directory}", allow_delete: true, limit: 7}}',
                            more=f'resolver_pinned_accounts: {op.system.public}')
    first = run(lab.ours(), text, '--effective').stdout
    assert 'limit: 7' in first and op.system.token in first, first
    again = run(lab.ours(), first, '--effective')
    lab.expect(again.stderr, '')
    lab.expect([line for line in again.stdout.splitlines() if 'port' not in line],
               [line for line in first.splitlines() if 'port' not in line])
    assert run(lab.ours(), text, '-t').returncode == 0 and not directory.exists()


def test_reload_changes_pins_but_neither_operator_nor_resolver():
    with Operator() as op:
        account, other = op.account(), op.account()
        node = op.start(lab.ours(), preload=[account, other])
        client = account.log_in(node)
        text = node.file.read_text()
        renamed = minting.operator(op.key, name='renamed', system_account=op.system.public)
        for changed in (text.replace(op.token, renamed), '',
                        text.replace('MEMORY', '{type: cache, dir: "/tmp/unused"}')):
            assert not node.reload(changed)
        assert node.reload(text + f'resolver_pinned_accounts: {account.public}')
        lab.expect(other.attempt(node).outcome, REFUSED)
        client.flush()


def test_reload_accepts_the_same_operators_in_another_order_and_form():
    with Operator() as op:
        other, path = minting.operator(minting.Key('O')), lab.path_of('same-operator.jwt')
        path.write_text(op.token)
        text = op.configuration('MEMORY', more=f'system_account: {op.system.public}')
        both = text.replace(f'"{op.token}"', f'[{op.token}, {other}]')
        with lab.Server(lab.ours(), both) as node:
            assert node.reload(text.replace(f'"{op.token}"', f'[{other}, "{path}", {op.token}]'))
            assert not node.reload(text)


def test_reload_gives_a_cache_a_time_to_live():
    with Operator() as op:
        account = op.account()
        node = op.start_with(lab.ours(), 'cache', 'limit: 50', preload=[account])
        file = node.directory / f'{account.public}.jwt'
        assert file.exists()
        assert node.reload(node.file.read_text().replace('limit: 50', 'ttl: "1s"'))
        server.wait_for('the token to be dropped', lambda: not file.exists())


if __name__ == '__main__':
    server.main(globals())
