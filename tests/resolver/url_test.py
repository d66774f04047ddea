#!/usr/bin/env python3
"""The URL resolver against an account server on the loopback."""

import http.server
import os
import signal
import ssl
import subprocess
import threading
import time
import unittest.mock

from tests import harness as server
from tests.auth.token_lab import despite_timeouts
from tests.harness import minting, on_both
from tests.resolver import operators
from tests.resolver.operators import REFUSED, REVOKED, Operator, now, success
from tests.tls import lab


class AccountServer(http.server.ThreadingHTTPServer):
    """Serves `tokens` by key. The response for a key in `held` waits for its event."""

    def __init__(self, op, *accounts, context=None, address=('127.0.0.1', 0)):
        super().__init__(address, Handler)
        self.tokens = {each.public: each.token for each in (op.system, *accounts)} | {'': 'ok'}
        self.held, self.paths = {}, []
        if context:
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f'{"https" if context else "http"}://127.0.0.1:{self.server_port}/jwt/accounts'
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        op.callback(self.end)

    def end(self):
        for each in self.held.values():
            each.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        pass  # the server under test closes connections that are too slow or too long


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        key = self.path.removeprefix('/jwt/accounts/')
        if key in self.server.held:
            self.server.held[key].wait(server.PATIENCE)
        body = self.server.tokens.get(key, '').encode()
        self.send_response(200 if body else 404)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def start(op, binary, url, more=''):
    return despite_timeouts(
        lambda: op.start(binary, f'URL({url})', preload=None, more=more))


def failed_start(op, binary, url, more=''):
    """Returns the log."""
    file = lab.path_of('failing.conf')
    file.write_text(op.configuration(f'URL({url})', None, more))
    done = subprocess.run([binary, '-a', '127.0.0.1', '-p', str(server.free_port()), '-c', file],
                          capture_output=True, text=True, timeout=server.PATIENCE, check=False)
    lab.expect(done.returncode, 1)
    return done.stderr


@on_both
def test_accounts_are_fetched_at_their_first_use(binary):
    with Operator() as op:
        account, unknown = op.account(), op.account()
        source = AccountServer(op, account)
        node = start(op, binary, source.url)
        lab.expect(source.paths[0], '/jwt/accounts/')
        path = '/jwt/accounts/' + account.public
        assert path not in source.paths
        client = account.log_in_soon(node)
        fetched = source.paths.count(path)
        account.log_in(node)
        assert source.paths.count(path) == fetched > 0
        lab.expect(unknown.attempt(node).outcome, REFUSED)
        source.tokens[unknown.public] = unknown.token
        unknown.log_in_soon(node)
        lab.expect(op.administrator(node).result(f'$SYS.ACCOUNT.{account.public}.CLAIMS.UPDATE',
                                                 account.revoke()),
                   success('jwt updated', account.public))
        lab.expect(client.ending(), REVOKED)


@on_both
def test_operator_token_names_the_account_server(binary):
    with Operator() as op:
        account = op.account()
        source = AccountServer(op, account)
        token = minting.operator(op.key, account_server_url=source.url.removesuffix('/accounts'))
        with despite_timeouts(lambda: lab.Server(binary, f'operator: "{token}"')) as node:
            account.log_in_soon(node)


@on_both
def test_start_needs_the_account_server(binary):
    with Operator() as op:
        assert 'could not fetch' in failed_start(op, binary,
                                                 f'http://127.0.0.1:{server.free_port()}/')


def test_account_server_may_be_out_of_reach_until_the_nic_is_up():
    if not server.is_privileged() or not os.path.exists('/dev/net/tun'):
        raise server.Skipped('important: a TAP device needs root')
    with Operator() as op:
        account = op.account()
        host, port = '10.222.0.1', server.free_port()  # the kernel's end of the TAP device
        node = op.start(lab.ours(), f'URL(http://{host}:{port}/jwt/accounts)', None, tap=True)
        node.logs('The first request to the account resolver has failed')
        lab.expect(account.attempt(node).outcome, REFUSED)
        AccountServer(op, account, address=(host, port))
        client = account.log_in_soon(node)
        op.administrator(node).result(f'$SYS.ACCOUNT.{account.public}.CLAIMS.UPDATE',
                                      account.revoke())
        lab.expect(client.ending(), REVOKED)


@on_both
def test_https_with_a_client_certificate(binary):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*lab.pair('server'))
    context.load_verify_locations(lab.pair('ca')[0])
    context.verify_mode = ssl.CERT_REQUIRED
    with Operator() as op:
        account = op.account()
        source = AccountServer(op, account, context=context)

        def trusting(name):
            return f'resolver_tls {{{lab.files("ann")}, ca_file: "{lab.pair(name)[0]}"}}'
        assert 'certificate' in failed_start(op, binary, source.url, trusting('other_ca'))
        account.log_in_soon(start(op, binary, source.url, trusting('ca')))


def test_the_key_of_the_account_server_must_match_a_pin():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*lab.pair('server'))
    with Operator() as op:
        account = op.account()
        source = AccountServer(op, account, context=context)

        def pinning(*names):
            pins = ', '.join(map(server.certificates.pin, names))
            return f'resolver_tls {{ca_file: "{lab.pair("ca")[0]}", pinned_certs: [{pins}]}}'
        assert 'pinned' in failed_start(op, server.WIREBIRD, source.url, pinning('renewed', 'ca'))
        assert not source.paths
        node = start(op, server.WIREBIRD, source.url, pinning('renewed', 'server'))
        account.log_in_soon(node)
        assert not node.reload_with(pinning('renewed', 'server'),
                                    f'resolver_tls {{ca_file: "{lab.pair("ca")[0]}"}}')


def test_the_key_for_the_account_server_may_be_mislabelled_but_not_encrypted():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*lab.pair('server'))
    context.load_verify_locations(lab.pair('ca')[0])
    context.verify_mode = ssl.CERT_REQUIRED
    (certificate, key), edited = lab.pair('ann'), lab.path_of('edited.key')
    more = (f'resolver_tls {{cert_file: "{certificate}", key_file: "{edited}", '
            f'ca_file: "{lab.pair("ca")[0]}"}}')
    with Operator() as op:
        account = op.account()
        source = AccountServer(op, account, context=context)
        edited.write_bytes(lab.openssl('pkey', '-in', key, '-aes128', '-passout', 'pass:word'))
        assert 'holds an encrypted key' in failed_start(op, lab.ours(), source.url, more)
        edited.write_bytes(lab.openssl('pkey', '-in', key).replace(b' PRIVATE', b' RSA PRIVATE'))
        account.log_in_soon(start(op, lab.ours(), source.url, more))


@on_both
def test_a_reload_changes_the_url_and_tls(binary):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*lab.pair('server'))
    with Operator() as op:
        old, new, untrusted = (op.account() for _ in range(3))
        first, second = AccountServer(op, old), AccountServer(op, new, untrusted, context=context)
        node = start(op, binary, first.url)
        client = old.log_in_soon(node)

        def reload(ca_file):
            more = f'resolver_tls {{ca_file: "{ca_file}"}}' if ca_file else ''
            return node.reload(op.configuration(f'URL({second.url})', None, more))
        assert reload(lab.pair('other_ca')[0])
        lab.expect(untrusted.attempt(node).outcome, REFUSED)
        assert not reload(lab.path_of('missing.pem'))
        assert reload(lab.pair('ca')[0])
        new.log_in_soon(node)
        assert not client.flush().is_closed
        lab.expect(reload(None), binary != lab.ours())


def test_a_shutdown_finishes_a_login_that_waits_for_its_account():
    def attempt():
        with Operator() as op:
            slow = op.account()
            source = AccountServer(op, slow)
            source.held[slow.public] = threading.Event()
            node = start(op, lab.ours(), source.url)
            waiting = server.Client(node, key=slow.user, jwt=slow.user_token, wait=False)
            node.signal(signal.SIGINT)
            node.wait_for_line('Initiating Shutdown')
            source.held[slow.public].set()
            outcome = waiting.finish()
            node.wait_for_end()
            return outcome == 'PONG'
    server.retry('a login within the 2 s of a shutdown', attempt)


def test_slow_or_wrong_responses_affect_only_their_logins():
    with Operator() as op:
        slow, quick, swapped, huge, garbage = (op.account() for _ in range(5))
        foreign = operators.Account(minting.Key('O'))
        source = AccountServer(op, slow, quick, foreign)
        source.tokens |= {swapped.public: quick.token, huge.public: 'a' * (2 << 20),
                          garbage.public: '\x1b[2J\r\n'}
        source.held[slow.public] = threading.Event()
        unused_proxy = f'http://127.0.0.1:{server.free_port()}'
        with unittest.mock.patch.dict(os.environ, http_proxy=unused_proxy, no_proxy=''):
            node = start(op, lab.ours(), source.url.replace('//', '//user:secret@'))
        waiting = server.Client(node, key=slow.user, jwt=slow.user_token, wait=False)
        client = quick.log_in_soon(node)
        for account, reason in ((swapped, 'subject does not match'), (huge, 'larger than 1 MiB'),
                                (garbage, 'expected 3 chunks'), (foreign, 'is not trusted')):
            server.wait_for(reason, lambda: account.attempt(node).outcome == REFUSED and
                            reason in node.read_log())
        lab.expect(waiting.finish(), REFUSED)
        del source.tokens[slow.public]  # end() releases the request, which may outlive its login
        source.end()
        lab.expect(slow.attempt(node).outcome, REFUSED)
        quick.log_in(node)
        client.flush()
        assert 'secret' not in node.read_log()


def test_expired_account_is_fetched_again():
    with Operator() as op:
        account = op.account()
        source = AccountServer(op, account)
        node = start(op, lab.ours(), source.url)
        client = account.log_in_soon(node)
        source.tokens[account.public] = account.issue(top={'exp': now() - 1})
        op.administrator(node).result(f'$SYS.ACCOUNT.{account.public}.CLAIMS.UPDATE', account.token)
        lab.expect(client.ending(), operators.EXPIRED)
        lab.expect(account.attempt(node).outcome, REFUSED)
        source.tokens[account.public] = account.issue()
        account.log_in_soon(node)


def test_early_token_with_jetstream_is_fetched_with_pauses():
    with Operator() as op:
        early = op.account(top={'nbf': now() + 3600}, limits={'disk_storage': 1 << 20})
        others = [op.account() for _ in range(20)]
        source = AccountServer(op, early, *others)
        node = start(op, lab.ours(), source.url)
        began = time.monotonic()
        server.wait_for('a refusal', lambda: early.attempt(node).outcome == REFUSED and
                        'not yet valid' in node.read_log())
        before = source.paths.count(f'/jwt/accounts/{early.public}')
        for each in others:  # a loop has the time of 20 other lookups
            each.log_in_soon(node)
        again = source.paths.count(f'/jwt/accounts/{early.public}') - before
        assert again <= 3 + 2 * (time.monotonic() - began), again  # each pause is 0.5 s or more


if __name__ == '__main__':
    server.main(globals())
