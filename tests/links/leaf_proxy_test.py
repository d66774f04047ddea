#!/usr/bin/env python3
"""Leaf connections through an HTTP proxy."""

import base64
import subprocess

from tests.control.commands.balancer_options_test import FRONT, running
from tests.harness import (WIREBIRD, certificates, cleanup, expect, folder, free_port, main, newest,
                           wait_for)
from tests.links.compression_test import LOGIN, MESSAGES, send_across, start
from tests.links.relay import TUNNEL_IS_OPEN, Relay

CREDENTIALS = 'username: ann, password: "open sesame"'


def check_login(request):
    wanted = f'\r\nProxy-Authorization: Basic {base64.b64encode(b"ann:open sesame").decode()}\r\n'
    return TUNNEL_IS_OPEN if wanted in request else b'HTTP/1.1 407 Login\r\n\r\n'


def remote(url, proxy, more='', of_proxy=CREDENTIALS + ', timeout: "60s"'):
    return (f'{{ url: {url}, first_info_timeout: "60s"\n{more}\n'
            f'proxy {{ url: "http://127.0.0.1:{proxy.port}", {of_proxy} }} }}')


def spoke_of(*remotes):
    return f'connect_error_reports: 1\nleafnodes {{ remotes: [{", ".join(remotes)}] }}'


def test_each_scheme_with_compression():
    """Only the proxy knows the hub's port."""
    tls = certificates.block(name='named')
    for scheme, binaries in (*((each, (newest(), WIREBIRD)) for each in 'nats tls ws wss'.split()),
                             ('wss', (WIREBIRD, newest()))):
        port, target = free_port(), f'localhost:{free_port()}'
        secure = tls if scheme in ('tls', 'wss') else ''
        listen = f'listen: "127.0.0.1:{port}"\n{secure}'
        hub = start(binaries[0], f'leafnodes {{ {LOGIN}, compression: s2_fast, ' + (
            f'listen: "127.0.0.1:-1" }}\nwebsocket {{ no_tls: {not secure}, {listen} }}'
            if scheme.startswith('ws') else listen + '}'))
        proxy = Relay(port, check_login)
        with start(binaries[1], spoke_of(remote(
                f'"{scheme}://u:p@{target}"', proxy, secure + 'compression: s2_fast'))) as spoke:
            send_across(hub, spoke, MESSAGES)
            send_across(spoke, hub, MESSAGES)
        expect(proxy.requests[0].split('\r\n')[:2],
               [f'CONNECT {target} HTTP/1.1', f'Host: {target}'])


def secured(proxy, name):
    """Returns the port of an nginx that ends TLS in front of the proxy."""
    port, (certificate, key) = free_port(), certificates.pair(name)
    cleanup.enter_context(running('nginx', f'''include /etc/nginx/modules-enabled/*.conf;
        events {{}}
        stream {{ server {{ listen {FRONT}:{port}; listen 127.0.0.1:{port} ssl;
            ssl_certificate {certificate}; ssl_certificate_key {key};
            proxy_pass 127.0.0.1:{proxy.port}; }} }}''', port))
    return port


def through_tls(url, port, trust, more=''):
    return spoke_of(f'{{ url: {url}, first_info_timeout: "60s"\n{more}\nproxy {{ {CREDENTIALS}\n'
                    f'url: "https://localhost:{port}", timeout: "60s"\n{trust} }} }}')


def test_each_scheme_through_an_https_proxy():
    for scheme in 'nats', 'tls', 'ws', 'wss':
        port, secure = free_port(), certificates.block() if scheme in ('tls', 'wss') else ''
        listen = f'listen: "127.0.0.1:{port}"\n{secure}'
        hub = start(newest(), f'leafnodes {{ {LOGIN}, ' + (
            f'listen: "127.0.0.1:-1" }}\nwebsocket {{ no_tls: {not secure}, {listen} }}'
            if scheme.startswith('ws') else listen + '}'))
        front = secured(Relay(port, check_login), 'named')
        with start(WIREBIRD, through_tls(f'"{scheme}://u:p@127.0.0.1:{port}"', front,
                                         certificates.block(name=None), secure)) as spoke:
            send_across(hub, spoke, MESSAGES)
            send_across(spoke, hub, MESSAGES)


def test_an_https_proxy_that_is_not_trusted_gets_no_password():
    proxy, trust = Relay(free_port(), check_login), certificates.block(name=None)
    for name, block in ('named', ''), ('stranger', trust), ('elsewhere', trust):
        with start(WIREBIRD, through_tls('"nats://hub.invalid"', secured(proxy, name),
                                         block)) as spoke:
            spoke.wait_for_line('certificate')
    expect(proxy.requests, [])


def test_the_certificate_must_name_the_hub_and_not_the_proxy():
    port = free_port()
    hub = start(newest(), f'leafnodes {{ listen: "127.0.0.1:{port}"\n{certificates.block()} }}')
    proxy = Relay(port, check_login)
    for host in 'hub.invalid', '127.0.0.2':
        config = spoke_of(remote(f'"tls://{host}:{port}"', proxy, certificates.block()))
        with start(WIREBIRD, config) as spoke:
            spoke.wait_for_line('hostname mismatch')
            expect(hub.json_of('/leafz')['leafnodes'], 0)


def test_reloads_and_the_urls_in_turn():
    port = free_port()
    hub = start(newest(), f'leafnodes {{ listen: "127.0.0.1:{port}", advertise: "c.invalid:3" }}')
    first = Relay(port, check_login)
    second = Relay(port, lambda _: b'HTTP/1.1 100 Continue\r\n\r\n' + TUNNEL_IS_OPEN)
    config = spoke_of(remote('["nats://a.invalid", "nats://[::1]:2"]', first, 'no_randomize: true'))
    with start(WIREBIRD, config.replace('remotes', 'reconnect: "50ms", remotes')) as spoke:
        send_across(hub, spoke, ['one'])
        assert spoke.reload_with('sesame', 'barley')
        spoke.wait_for_line('status 407, check username and password')
        wait_for('all targets', lambda: {each.split()[1] for each in list(first.requests)} == {
            'a.invalid:7422', '[::1]:2', 'c.invalid:3'})
        assert first.requests[0].startswith('CONNECT a.invalid:7422 ')
        assert spoke.reload_with(f'127.0.0.1:{first.port}', f'localhost:{second.port}')
        send_across(spoke, hub, ['two'])
        assert 'barley' not in spoke.read_log() + spoke.text_of('/varz') + spoke.text_of('/leafz')


def test_faults_of_the_proxy_are_logged():
    cases = {'status 403': b'HTTP/1.0 403 Forbidden\r\n\r\n', 'closed without a response': None,
             'malformed response': b'HTTP/1.1 2\r\n\r\n', 'response too long': b'x' * 20_000,
             # What follows the response belongs to the hub.
             'it does not begin with INFO': TUNNEL_IS_OPEN + b'220 mail\r\n'}
    url, port = '"nats://hub.invalid"', free_port()
    remotes = [remote(url, Relay(port, lambda _, own=each: own)) for each in cases.values()]
    impatient, patient = Relay(port, lambda _: b''), Relay(port, lambda _: b'')
    with start(WIREBIRD, spoke_of(*remotes, remote(url, impatient, of_proxy='timeout: "200ms"'),
                                  remote(url, patient))) as spoke:
        for error in *cases, 'proxy CONNECT to hub.invalid:7422 failed: no response in time':
            spoke.wait_for_line(error)
        wait_for('a request that is still open at the end', lambda: patient.requests)
        assert 'Authorization' not in wait_for('the request', lambda: impatient.requests)[0]


def test_the_block_is_checked_and_its_password_is_never_shown():
    file = folder() / 'proxy.conf'
    for block, flag, code, text in (
            ('{ url: "socks5://a:sesame@p:1" }', '-t', 1, 'invalid proxy URL'),
            ('{ url: "http://" }', '-t', 1, 'invalid proxy URL'),
            ('{ url: "http://p:70000" }', '-t', 1, 'invalid port'),
            ('{ url: "http://p", password: sesame }', '-t', 1, 'must both be specified'),
            ('{ url: "http://p", timeout: "-1s" }', '-t', 1, 'timeout needs to be positive'),
            ('{ url: "http://p", tls { insecure: true } }', '-t', 1, 'requires an https proxy'),
            ('"http://p"', '-t', 1, 'proxy must be a block'),
            ('{ url: "http://a:sesame@p" }', '--effective', 0, '$LEAF_PROXY_PASSWORD_1')):
        file.write_text(spoke_of(f'{{ url: "ws://hub.invalid", proxy: {block} }}'))
        done = subprocess.run([WIREBIRD, flag, '-c', file], text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == code and text in done.stdout, done
        assert 'sesame' not in done.stdout


if __name__ == '__main__':
    main(globals())
