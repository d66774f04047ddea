#!/usr/bin/env python3
"""Configuration files as people write and save them, beside nats-server."""

import datetime
import os
import re
import subprocess
import sys
from unittest import mock

from tests import harness as server
from tests.harness import expect
from tests.tls import lab
from tests.tls.lab import Client, Server, is_refused

LOGIN = '# the login\nauthorization { // one user\n  user: u\n  password: p\n}\n'
# The options that nats-server has gained since 2.9.10, or that have no effect here.
WITHOUT_EFFECT = {
    'prof_port': '6060', 'prof_block_rate': '1',
    'feature_flags': '{}', 'disable_sublist_cache': 'true', 'store_dir': 'folder'}
GUARDS = {
    'proxy_required': 'authorization {proxy_required: true}'}


def newest():
    return lab.newest_oracle() or lab.newer_oracle()


def run(content, *flags):
    """The exit code and output of a wirebird that ends by itself."""
    path = lab.path_of('checked.conf')
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    ended = subprocess.run([lab.ours(), '-c', path, *flags], stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, text=True, timeout=server.PATIENCE)
    return ended.returncode, ended.stdout


def logs_in(one, **options):
    return not is_refused(Client(one).greeted().logged_in, **options)


def test_a_login_is_required_with_any_line_ends_and_indentation():
    for text in ('# x\rauthorization { user: u, password: p }\r', LOGIN.replace('\n', '\r'),
                 LOGIN.replace('\n', '\r\n'), '\f' + LOGIN.replace('  ', '\u00a0\u2003')):
        for binary in (lab.oracle(), lab.ours()):
            with Server(binary, text, pages=None) as one:
                assert not logs_in(one), text
                assert logs_in(one, **{'user': 'u', 'pass': 'p'}), text


def test_encodings_are_read_or_named():
    clean = run(LOGIN, '--effective')
    assert 'user: "u"' in clean[1]
    expect(run(LOGIN.encode('utf-8-sig'), '--effective'), clean)
    lab.path_of('part.conf').write_bytes(LOGIN.replace('\n', '\r').encode('utf-8-sig'))
    expect(run('# main\rinclude part.conf\r', '--effective'), clean)
    assert 'no-break space' in run('port:\u00a04222', '-t')[1]
    for text, code in ('listen:\u00a0"127.0.0.1:1"', 1), ('server_name:\u00a0a', 0):
        found = run(text, '-t')
        assert found[0] == code and 'begins with a no-break space' in found[1], found
    assert 'UTF-16' in run(LOGIN.encode('utf-16'), '-t')[1]
    assert 'checked.conf:3:' in run('# a\rport: 1\rmisspelt: 1\r', '-t')[1]


def test_a_file_that_is_cut_short_gives_a_warning():
    with Server(lab.ours(), 'debug: true\nauthoriz', pages=None) as one:
        one.logs('.conf:2:1: the last word has no value')
    with Server(lab.ours(), '{\n"debug": true,\n}\n', pages=None) as one:
        assert 'last word' not in one.log


def test_an_empty_host_means_every_address():
    for binary in (lab.oracle(), lab.ours()):
        routes, web = server.free_port(), server.free_port()
        for text, flags in ((f'cluster {{listen: ":{routes}"}}', []),
                            ('', ['--cluster', f'nats://:{routes}'])):
            text += f'\nwebsocket {{host: "", port: {web}, no_tls: true}}'
            with Server(binary, text, *flags, pages=None) as one:
                one.logs(f'route connections on 0.0.0.0:{routes}')
                one.logs(f'ws://0.0.0.0:{web}')


def test_an_empty_host_means_every_address_for_the_listeners_of_control():
    path = lab.path_of('hosts.conf')
    path.write_text('control_listen: ":8223"\nservices { gateway: ":8080" }\n')
    effective = subprocess.run([lab.ours(), '-c', path, '-m', '8222', '--effective'],
                               check=True, capture_output=True, text=True).stdout
    assert '"0.0.0.0:8223"' in effective and '"0.0.0.0:8080"' in effective, effective


def test_options_without_effect_are_logged():
    text = ''.join(f'{name}: {value}\n' for name, value in WITHOUT_EFFECT.items())
    if lab.newest_oracle():
        lab.path_of('newest.conf').write_text(text)
        subprocess.run([lab.newest_oracle(), '-t', '-c', lab.path_of('newest.conf')], check=True,
                       capture_output=True)
    with Server(lab.ours(), text, pages=None) as one:
        expect(set(re.findall(r'(\w+) has no effect', one.log)), set(WITHOUT_EFFECT))


def test_the_check_warns_of_missing_leaf_credentials():
    missing = lab.path_of('missing.creds')
    text = f'leaf {{ remotes: [{{url: "nats://127.0.0.1:1", creds: "{missing}"}}] }}'
    code, said = run(text, '-t')
    assert code == 0 and said.endswith(' is valid\n'), said
    assert f'warning: cannot read the leafnode credentials {missing}' in said, said


def test_unsupported_options_are_refused_by_name():
    for name, text in GUARDS.items():
        code, said = run(text, '-t', '--ignore_unsupported')
        assert code == 1 and f'{name} is not supported' in said, said
    assert 'invalid proxy key' in run('proxies {trusted: [{key: a}]}', '-t')[1]
    expect(run('proxies {trusted: [{key: a}]}', '-t', '--ignore_unsupported')[0], 0)


def test_names_of_newer_options_still_serve_as_variables():
    for name in ('proxies', 'logtime_utc', 'log_format', 'write_timeout', 'root_operator'):
        code, said = run(f'{name}: word\nserver_name: ${name}', '--effective')
        assert code == 0 and 'server_name: "word"' in said, said


def test_logtime_utc():
    utc = datetime.timezone.utc
    for binary in (lab.newer_oracle(), lab.ours()):
        with mock.patch.dict(os.environ, TZ='Asia/Tokyo' if binary != lab.ours() else 'JST-9'):
            before = datetime.datetime.now(utc).replace(microsecond=0)
            with Server(binary, 'logtime_utc: true', pages=None) as one:
                stamp = re.search(r'\] (\S+ [\d:]+)', one.log)[1]
        logged = datetime.datetime.strptime(stamp, '%Y/%m/%d %H:%M:%S').replace(tzinfo=utc)
        assert before <= logged <= datetime.datetime.now(utc), stamp


def test_a_refusal_names_the_limit():
    with lab.path_of('huge.conf').open('wb') as file:
        file.truncate(257 << 20)
    assert 'the limit is 256 MiB' in run('include huge.conf', '-t')[1]
    assert '16 levels' in run('include checked.conf', '-t')[1]


def test_the_check_refuses_what_the_start_refuses():
    port = server.free_port()
    nic = ['--no-huge', '--nic', 'tap:wbcheck', '--ip']
    for text, flags, cause in (
            ('', ['--nic', 'bogus:x', '--ip', '10.1.0.2/24'], '--nic'),
            ('', ['--nic', 'tap:wbcheck'], '--ip'),
            ('', [*nic, '224.0.0.1/24'], ''),
            ('host: 10.9.0.1', [*nic, '10.1.0.2/24'], ''),
            ('max_pending: 1000', [], 'max_pending'),
            ('no_auth_user: bob', [], 'no_auth_user'),
            ('websocket {port: -1}', [], 'TLS'),
            ('websocket {port: -1, no_tls: true, advertise: "a:b"}', [], 'advertise'),
            ('client_advertise: "a:b"', [], 'client_advertise'),
            ('remote_syslog: "localhost"', [], 'syslog'),
            ('dataplane {workers: 65}', [], 'at most 64'),
            ('dataplane {cores: "0,0"}', [], 'twice'),
            (f'http_port: {port}', [], 'clients and monitoring'),
            (f'cluster {{port: {port}}}', [], 'clients and routes')):
        text += f'\nport: {port}'
        code, said = run(text, '-t', *flags)
        assert code == 1 and cause in said, (text, flags, said)
        expect((text, run(text, *flags)[0]), (text, 1))


def test_info_asks_for_a_login_if_only_the_system_account_has_a_user():
    system = 'accounts {$SYS {users: [{user: admin, password: p}]}}\n'
    guest = 'authorization {users: [{user: guest}]}\nno_auth_user: guest'
    for binary in (newest(), lab.ours()):
        for text, is_asked in ((system, True), (system + guest, False)):
            with Server(binary, text, pages=None) as one:
                expect(Client(one).greeted().logged_in().info.get('auth_required', False), is_asked)
                assert logs_in(one, **{'user': 'admin', 'pass': 'p'})


def test_a_pid_file_may_end_with_a_line_end():
    with Server(lab.ours(), '', pages=None) as one:
        lab.path_of('pid').write_text(f'{one.child.pid}\n')
        expect(run('', '--signal', f'reload={lab.path_of("pid")}'), (0, ''))
        one.logs('Reloaded server configuration')


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
