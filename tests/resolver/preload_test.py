"""A reload that reports success has applied `resolver_preload`. No check here waits after it."""

from tests.harness import Server, expect, folder, main, minting, wait_for
from tests.resolver.operators import (REFUSED, REVOKED, UPDATE, Account, Operator, delivers, now,
                                      stores)


def resolvers():
    return ['MEMORY', *(f'{{type: {kind}, dir: "{folder()}"}}' for kind in ('full', 'cache'))]


def start(op, resolver, accounts, more=''):
    return Server(config=op.configuration(resolver, accounts, more), workers=2)


def push_error(op, server, account, token):
    answer = op.system.log_in(server).result(f'$SYS.REQ.ACCOUNT.{account.public}.CLAIMS.UPDATE',
                                             token)
    return answer.get('error', {}).get('description', '')


def test_an_earlier_token_ends_a_mistaken_export():
    op = Operator()
    for resolver in resolvers():
        payroll = op.account()
        other = op.account(imports=[{'subject': 's', 'type': 'stream', 'account': payroll.public}])
        server = start(op, resolver, [payroll, other])
        writer, reader = payroll.log_in(server), other.log_in(server).subscribe('s')
        earlier = payroll.token
        mistake = payroll.issue(exports=[{'subject': 's', 'type': 'stream'}])
        assert server.reload_with(earlier, mistake)
        wait_for('the export', lambda: delivers(writer, 's', reader))
        assert server.reload_with(mistake, earlier)
        assert not delivers(writer, 's', reader), resolver


def test_any_token_of_the_file_replaces_the_one_before():
    op = Operator()
    for resolver in resolvers():
        account = op.account()
        earlier, revoking = account.token, account.revoke()
        same_second = account.issue(top={'iat': account.issued})
        account.token = revoking
        server = start(op, resolver, [account])
        # The account is not loaded at first, and a push of the same token changes nothing.
        for token in earlier, revoking, same_second, revoking, earlier:
            assert server.reload_with(account.token, token)
            account.token = token
            expect(account.attempt(server).outcome, REFUSED if token == revoking else 'PONG')
            expect(push_error(op, server, account, token), '')
        account.token = revoking
        assert server.reload(op.configuration(resolver, [account]))
        assert server.reload(op.configuration(resolver))
        account.token = earlier
        assert server.reload(op.configuration(resolver, [account]))
        account.log_in(server)


def test_a_restart_does_not_forget_which_token_the_file_gave():
    op, directory = Operator(), folder()
    account, resolver = op.account(), f'{{type: full, dir: "{directory}"}}'
    earlier, revoking = account.token, account.revoke()
    expect(start(op, resolver, [account]).stop(), 0)
    server = start(op, resolver, [account])
    assert server.reload_with(revoking, earlier)
    account.log_in(server)
    expect((directory / f'{account.public}.jwt').read_text(), earlier)


def test_pushed_tokens_keep_their_protection_against_replay():
    op = Operator()
    for resolver in resolvers():
        account = op.account()
        first, second = account.token, account.issue()
        account.token = first
        server = start(op, resolver, [account])
        client = account.log_in(server)
        expect(push_error(op, server, account, account.revoke()), '')
        expect(client.ending(), REVOKED)
        config = server.file.read_text()
        for _ in range(2):
            assert not server.reload(config.replace(first, second))
        assert 'is older than the stored one' in server.log.splitlines()[-1]
        assert server.reload(config)
        expect(account.attempt(server).outcome, REFUSED)
        # Nor does a rollback in the file admit what the push has superseded.
        assert server.reload(config.replace(first, account.issue())) and server.reload(config)
        assert 'is older' in push_error(op, server, account, second)


def test_a_token_that_cannot_be_applied_fails_the_reload():
    op = Operator()
    account = op.account()
    server = start(op, 'MEMORY', [account])
    config = server.file.read_text()
    for token, reason in ((minting.account(account.key, minting.Key('O')), 'is not trusted'),
                          (Account(op.signer).token, 'subject does not match')):
        assert not server.reload(config.replace(account.token, token))
        assert reason in server.log.splitlines()[-1]
    assert server.reload(config)


def test_a_peer_does_not_bring_a_withdrawn_token_back():
    op = Operator()
    account = op.account()
    earlier, mistake = account.token, account.revoke()
    servers = []
    for directory in folder(), folder():
        resolver = f'{{type: full, dir: "{directory}", interval: "100ms"}}'
        servers.append(start(op, resolver, [account], op.cluster()))
        servers[-1].directory = directory
    assert servers[0].reload_with(mistake, earlier)
    servers[0].wait_for_line('a reload of resolver_preload has replaced this token')
    account.log_in(servers[0])
    assert servers[1].reload_with(mistake, earlier)
    account.log_in(servers[1])
    assert 'data' in op.system.log_in(servers[0]).result(UPDATE, account.issue(top={'iat': now()}))
    wait_for('a new token on both', lambda: all(stores(each, account) for each in servers))


def test_default_js_domain_applies_to_a_loaded_account():
    op = Operator()
    account = op.account()
    server = start(op, 'MEMORY', [account])
    client, config = account.log_in(server).subscribe('$JS.>'), server.file.read_text()
    for domain, subject in ('hub', '$JS.hub.API.INFO'), ('', '$JS.API.INFO'):
        assert server.reload(config + f'default_js_domain {{ {account.public}: "{domain}" }}')
        client.publish('$JS.API.INFO')
        expect(client.take().subject, subject)


if __name__ == '__main__':
    main(globals())
