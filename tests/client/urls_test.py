#!/usr/bin/env python3
"""The URLs of the library, the commands and the benchmark: their forms, TLS, and secrets."""

import json
import os
import pathlib
import random
import shutil
import ssl
import subprocess

from tests.client.driving import LONG, Library, with_hosts
from tests.client.mocks import Mock, NameServer
from tests.control.commands.invoking import FAILED, USAGE, file_with, run
from tests.harness import (Server, Skipped, certificates, cleanup, expect, folder, free_port, main,
                           retry, wait_for)
from tests.tls.certificates_test import showing


def server_context():
    return showing(certificates.pair('server'), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER))


def trusting():
    """A prefix that makes the authority one of the machine, which does not demand TLS."""
    return 'env', 'SSL_CERT_FILE=' + certificates.pair('ca')[0]


def take_logins(mocks):
    found = [(mock.url, *map(login.get, ('user', 'pass', 'auth_token', 'is_secure')))
             for mock in mocks for login in mock.logins]
    for mock in mocks:
        mock.logins.clear()
    return found


def test_generated_urls_and_lists_mean_what_they_do_in_nats_go():
    if not shutil.which('go'):
        raise Skipped('important: Go is missing; run tools/setup')
    prefix, program = with_hosts(''), folder() / 'connect'
    subprocess.run(['go', 'build', '-o', program, pathlib.Path(__file__).with_name('connect.go')],
                   env=os.environ | {'GO111MODULE': 'off', 'GOPATH': '/usr/share/gocode'},
                   check=True)
    theirs = cleanup.enter_context(subprocess.Popen(
        [*prefix, program, certificates.pair('ca')[0]], stdin=subprocess.PIPE,
        stdout=subprocess.PIPE, text=True))
    ours = Library(prefix=prefix + trusting())
    mocks = Mock(port=4222, tls=server_context()), Mock(tls=server_context()), Mock(), Mock('::1')
    closed, choose = free_port(), random.Random(1).choice

    def url():
        place = choose([mocks[1].url, mocks[2].url, f'localhost:0{mocks[1].port}',
                        f'[::1]:{mocks[3].port}', *3 * [f'127.0.0.1:{closed}']])
        place += choose(['', '', '/', '/path', '?a=b', '#part'])
        return ''.join(map(choose, (
            ['', '', ' ', '\t'], ['', '', 'nats://', 'nats://', 'tcp://', 'NATS://', 'Tls://'],
            ['', '', 'ann:secret@', 'token@', 'a%40b:c%2F%2Cd@', 'ann:a:b@', 'ann:a@b@', 'ann:@'],
            [*12 * [place], '127.0.0.1', 'localhost:'],
            ['', '', ' ', '\n', '\r\n', ','])))

    def outcome(urls):
        take_logins(mocks)
        ours('connect', urls, gives='ok failed invalid')
        return ours.status == 'ok', take_logins(mocks)

    lists = [','.join(url() for _ in range(choose([1, 2, 3]))) for _ in range(400)]
    connected = 0
    for urls in f':{mocks[2].port}', f'nats://t@:{mocks[2].port}', *lists:
        print(json.dumps(urls), file=theirs.stdin, flush=True)
        wanted = json.loads(theirs.stdout.readline()), take_logins(mocks)
        # A machine that pauses can use up the head start of a URL.
        retry(f'{urls!r} giving {wanted}', lambda: outcome(urls) == wanted, 2, pause=0.1)
        connected += wanted[0]
        for mock in mocks:
            mock.drop_clients()
    assert 200 < connected < 380, connected


def test_forms_that_go_refuses_or_reads_differently():
    nats = Library(prefix=with_hosts(''))
    NameServer('broker')
    mock, six = Mock(port=4222), Mock('::1')
    for urls, *login in (
            ('ann:a?#% b@broker', 'ann', 'a?#% b', None), ('[broker]/', None, None, None),
            ('ann:@:!$^{ä}@broker', 'ann', '@:!$^{ä}', None), ('t@broker,t@b', None, None, 't'),
            ('broker,nats://ann:a@other,third', None, None, None),
            ('\ufeff t@broker\u00a0,\r\nother\r\n', None, None, 't')):
        nats('connect', urls)
        expect(take_logins([mock]), [(mock.url, *login, False)])
    nats('connect', f'::1:{six.port}')
    context = file_with('unused.json', json.dumps({'url': 'nats://a:PORT'}))
    run('pub', 'a', 'b', '--context', context, '-s', 'absent', '-s', f't@{mock.url}')


def test_other_forms_are_refused_with_the_position_and_the_reason():
    nats = Library(prefix=with_hosts(''))
    for reason, *texts in (
            ('unix://', '/run/nats.sock', 'ws://a', 'ssl://a', '://a'), ('absolute', './a.sock'),
            ('needs a host', 'nats://', 'nats://u:p@'), ('slashes', 'shm:/a.sock', 'nats:/a'),
            ('65535', 'a:0', 'a:65536', 'a:-1', 'a:1x'), ('@ behind', 'a/b@c', '127.0.0.1:1/@'),
            ('invalid host', 'a b', 'a:1;b:1', 'a\nb', '[::1', 'nats:a:4222', '"a"')):
        for text in texts:
            for position, urls in (1, text), (2, f'localhost,,{text},localhost'):
                error, = nats('connect', urls, gives='invalid')
                assert error.startswith(f'server URL {position} ') and reason in error, urls
    assert 'URL 2 has a login but no' in nats('connect', 'nats://a,b@c', gives='invalid')[0]
    assert 'empty' in nats('connect', ' ,\n', gives='invalid')[0]
    assert 'server URL 3 ' in run('pub', 'a', 'b', '-s', 'a,b', '-s', 'c:x', code=USAGE)


def test_no_error_and_no_lookup_has_a_part_of_a_secret():
    nats, questions = Library(prefix=with_hosts('')), NameServer().questions
    logins = [f'{start}{sign}XYZ' for start in ('ann:XYZ', 'ann:9876', 'ann:', 'XYZ')
              for sign in (*'/,?#@: %[]\n', '://', '@/', ',XYZ/', '/XYZ,')]
    for login in *logins, 'xyz,xyz', 'ann:xyz,xyz,xyz', 'ann:xyz@xyz/xyz', 'ann:xyz@xyz,xyz':
        for form in ('nats://{}@absent', '{}@absent:1', 'tls://{0}@absent,tls://{0}@absent',
                     'nats://{}@absent,', 'shm://{}@/absent', 'nats:/{}@absent', 'ws://{}@absent'):
            error, = nats('connect', form.format(login), gives='failed invalid')
            shown = (error + str(questions)).upper()
            assert 'XYZ' not in shown and '9876' not in shown, (form.format(login), error)
    assert b'absent' in b''.join(questions)
    for code, *words in ((USAGE, 'pub', 'a', 'b', '-s'), (USAGE, 'bench', 'idle', '-s'),
                         (FAILED, 'top', '-s'), (USAGE, 'lb', 'render', '--json', '--etcd')):
        assert 'XYZ' not in run(*words, 'nats://ann:XYZ/XYZ@127.0.0.1', code=code)


def test_one_tls_url_demands_tls_of_every_server():
    down, plain, secure = f'tls://127.0.0.1:{free_port()}', Mock(), Mock(tls=server_context())
    nats = Library(prefix=trusting(), user='ann', password='secret')
    for urls in f'{down},{plain.url}', f'nats://{plain.url},{down}':
        assert 'does not offer TLS' in nats('connect', urls, gives='failed')[0]
        context = file_with('list.json', json.dumps({'url': urls}))
        for words in ('-s', urls), ('--context', context), ('-s', down, '-s', plain.url), ():
            assert 'does not offer TLS' in run('pub', 'a', 'b', *words, code=FAILED,
                                               env={} if words else {'NATS_URL': urls})
    path = folder() / 'nats.sock'
    Server(config=f'unix_socket {{ path: "{path}" }}')
    nats('connect', f'{down},shm://{path}')
    for words in (f'{plain.url},{down}',), (f'unix://{path},{down}', '--publish-to', plain.url):
        assert 'does not offer TLS' in run('bench', 'throughput', '-s', *words, code=USAGE)

    announced = Mock()
    secure.info['connect_urls'] = [announced.url]
    nats('connect', f'{down},{secure.url},{plain.url}')
    plain.drop_clients()
    secure.kill()
    nats('next', LONG, gives='disconnected')
    nats.start('next', LONG)
    wait_for('both attempts', lambda: plain.peers and announced.peers)
    again = Mock(port=secure.port, tls=server_context())
    nats.finish('reconnected')
    expect(plain.lines + announced.lines, [])
    expect([each['is_secure'] for each in secure.logins + again.logins], [True, True])


if __name__ == '__main__':
    main(globals())
