#!/usr/bin/env python3
"""How the command line guides its user: help, suggestions, warnings and the text of errors."""

import os
import re
import subprocess

from tests.control.commands.invoking import FAILED, USAGE, file_with, finish, run, start
from tests.harness import PATIENCE, Server, expect, folder, main
from tests.harness.programs import ROOT

LATENCY = 'accounts { A { exports: [{ service: a, latency { %s } }] } }'


def test_help_begins_with_usage_and_the_commands():
    head = run('--help').partition('Server Options:')[0]
    assert head.startswith('\nUsage: wirebird [options]\n'), head
    assert '  pub       publish a message' in head and '\n  host ' in head, head


def test_help_with_a_command_is_the_help_of_that_command():
    commands = re.findall(r'^  (\w+) ', run('--help').partition('Server Options:')[0], re.M)
    assert {'pub', 'bench', 'host'} <= set(commands), commands
    for words in *([each] for each in commands), ['publish'], ['bench', 'compare']:
        expect(run('help', *words), run(*words, '--help'))
    for words in ['--help', 'pub'], ['HELP', 'pub', 'a', 'b'], ['help', 'pub', '--nonsense']:
        expect(run(*words), run('pub', '--help'))
    for command in 'bench', 'host', 'lb':
        expect(run('help', command, 'nonsense'), run(command, '--help'))
    expect(run('help', 'nonsense'), run('--help'))


def test_an_error_about_a_flag_is_the_last_output():
    for words, error in ((['-p', 'abc'], 'invalid value "abc" for flag -p: parse error\n'),
                         (['-p'], 'flag needs an argument: -p\n'),
                         (['-nonsense'], 'flag provided but not defined: -nonsense\n')):
        expect(finish(start(*words), 2), (run('--help'), error))
        expect(finish(start(*words, stderr=subprocess.STDOUT), 2)[0], run('--help') + error)
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, 'wb') as without_reader:
        expect(finish(start(*words, stdout=without_reader), 2)[1], error)


def test_a_word_for_the_start_or_a_file_gets_a_hint():
    for words, hint in ((['start'], 'starts without a command: wirebird [-c FILE]'),
                        (['serve', '-c', 'a.conf'], 'starts without a command'),
                        (['stop'], 'wirebird --signal quit'),
                        (['my.conf'], 'wirebird -c "my.conf"'),
                        (['-t', file_with('without_suffix', '')], 'needs the flag -c')):
        assert hint in run(*words, code=FAILED), words


def test_the_log_has_the_url_of_the_dashboard():
    for config in 'http: "0.0.0.0:-1"', 'http: "127.0.0.2:-1", http_base_path: "/a/b/"':
        server = Server(config=f'listen: "127.0.0.1:-1", {config}', listen=False, wait='ready')
        host, port, path = re.search(r'The dashboard is at http://([\d.]+):(\d+)(/.*)',
                                     server.log).groups()
        expect(host, '127.0.0.2' if 'base_path' in config else '127.0.0.1')
        server.host, server.http_port = host, int(port)
        assert '<html' in server.text_of(path)


def test_a_misspelt_command_gets_a_suggestion():
    for words, meant in ((['pbu'], 'pub'), (['SUB'], 'sub'), (['subscirb'], 'subscribe'),
                         (['verison'], 'version'), (['relaod'], 'reload'),
                         (['-s', '127.0.0.1', 'tracee'], 'trace'),
                         (['--server=127.0.0.1', 'rep1y'], 'reply')):
        expect(run(*words, 'a', code=FAILED),
               f'wirebird: unrecognized command: "{words[-1]}"\nDid you mean "{meant}"?\n')
    for word in 'nonsense', '':
        expect(run(word, code=FAILED), f'wirebird: unrecognized command: "{word}"\n')
    for words, meant in ((['host', 'chek'], 'check'), (['lb', 'rendr', 'nginx'], 'render'),
                         (['lb', 'render', 'haprox'], 'haproxy'), (['bench', 'tiks'], 'ticks')):
        assert f'hint: did you mean "{meant}"?' in run(*words, code=USAGE), words
    for words in ['lb', 'render'], ['host', 'nonsense']:
        assert 'did you mean' not in run(*words, code=USAGE), words
    assert 'Only connection options may precede' in run('-D', 'pub', 'a', code=FAILED)
    assert '-s means --syslog' in run('-s', '127.0.0.1', code=FAILED)


def test_a_misspelt_option_gets_a_suggestion():
    for wrong, meant in ('--confg', 'config'), ('-http-port=1', 'http_port'):
        assert f'\nDid you mean "--{meant}"?' in finish(start(wrong), 2)[1]
    for words, meant in ((['pub', 'a', '--sevrer=x'], 'server'), (['top', '--jsno'], 'json'),
                         (['lb', 'render', '--min-servers', '1'], 'min_servers'),
                         (['bench', 'throughput', '--subjcet', 'a'], 'subject')):
        assert f'hint: did you mean "--{meant}"?' in run(*words, code=USAGE), words
    assert 'did you mean' not in run('top', '--nonsense', code=USAGE)
    for text, meant in (('max_paylaod: 1', 'max_payload'), ('clutser {}', 'cluster'),
                        ('jetstream_engin: x', 'jetstream_engine'), ('leafnods {}', 'leafnodes'),
                        ('cluster { prot: 1 }', 'port'), ('tls { certfile: x }', 'cert_file'),
                        ('accounts { A { usres: [] } }', 'users'),
                        ('authorization { users: [{user: a, pasword: b}] }', 'password'),
                        ('authorization { default_permissions { publsh: a } }', 'publish'),
                        ('resolver { typ: full }', 'type'),
                        ('resolver { type: full, dri: a }', 'dir'),
                        (LATENCY % 'subjcet: b', 'subject'),
                        ('nonsense: 1', None), ('x' * 10_000 + ': 1', None)):
        error = run('-t', '-c', file_with('misspelt.conf', text), code=FAILED)
        assert f'hint: did you mean "{meant}"?' in error if meant else 'mean' not in error, error


def test_a_misspelt_option_that_releases_accept_gets_a_warning():
    def warnings(text):
        return finish(start('-t', '-c', file_with('accepted.conf', text)))[1]

    for block, wrong, meant in (('mqtt', 'prot', 'port'), ('gateway', 'lisen', 'listen'),
                                ('leafnodes', 'prot', 'port'), ('leafnodes', 'remtes', 'remotes')):
        assert (f'{block} is off: unknown field "{wrong}"; hint: did you mean "{meant}"?'
                in warnings(f'{block} {{ {wrong}: 1 }}'))
        assert 'unknown' not in warnings(f'{block} {{ none: 0, port: $none }}')
    assert 'did you mean "sampling"?' in warnings(LATENCY % 'subject: b, samplng: 5')


def test_connection_options_may_precede_the_command():
    server = Server(config='authorization { user: top, password: top, timeout: 30 }')
    client = server.client('top').subscribe('a')
    url = f'127.0.0.1:{server.port}'
    for words in (['-s', f'top:top@{url}'],
                  ['--user', 'top', '--no-context', f'--server={url}', '--password', 'top']):
        run(*words, 'pub', 'a', '--', '-b')
        expect(client.take().body, '-b')
    run('-s', f'top:top@{url}', 'bench', 'throughput', '--count', 10)


def test_without_a_command_s_is_syslog():
    printed = run('-s', '-n', 'top', '--effective')
    assert '\nsyslog: true' in printed and 'server_name: "top"' in printed, printed


def test_errors_quote_the_wrong_value():
    for words in (['req', 'a', 'b', '--timeout', 'soon'], ['top', '--by', 'size'],
                  ['top', '--limit', '300'], ['trace', 'a.*'], ['services', '--prefix', 'a.>'],
                  ['pub', 'a', 'b', '--inbox-prefix', '*'], ['host', 'check', '--cores', 'x'],
                  ['host', 'chekc']):
        assert f', not "{words[-1]}"' in run(*words, code=USAGE), words


def test_an_absent_interface_is_named_as_the_cause():
    for more in [], ['--ip', '192.0.2.1/24']:
        error = run('--nic', 'af_xdp:absent9', *more, code=FAILED)
        assert 'there is no interface "absent9"' in error or 'has no DPDK' in error, error


def test_the_check_prints_the_warnings_of_the_start():
    for text, warning in (('accounts { A {} }', 'the server is open'),
                          ('authorization { timeout: 2 }', 'the server is open'),
                          ('authorization { users: [{user: a, password: a}] }, no_auth_user: a\n'
                           'cluster { name: c, port: 6222 }',
                           'The cluster port is less protected')):
        error = finish(start('-t', '-c', file_with('warned.conf', text)))[1]
        assert warning in error and error.endswith(' is valid\n'), error


def test_a_refused_reload_does_not_log_websocket_headers():
    server = Server(config='websocket { listen: "127.0.0.1:-1", no_tls: true\n'
                           'headers { X-Key: canary1 } }')
    assert not server.reload_with('canary1', 'canary2')
    assert 'canary' not in server.log


def test_the_console_of_the_appliance_shows_version_and_dashboard():
    programs = folder()
    (programs / 'log').write_text(
        '[7] [INF]   Wirebird: 1.2.3\n[7] [INF] Starting http monitor on 0.0.0.0:8222\n'
        '[7] [INF] Listening for client connections on 192.0.2.11:4222\n'
        '[7] [INF] Server is ready\n')
    (programs / 'journalctl').write_text(f'#!/bin/sh\ncat {programs}/log\n')
    (programs / 'journalctl').chmod(0o755)
    shown = subprocess.check_output(
        ROOT / 'tools/packaging/appliance_files/root/usr/lib/wirebird/show-status', text=True,
        env={'PATH': f'{programs}:{os.environ["PATH"]}'}, timeout=PATIENCE)
    expect(shown.splitlines()[-2:], ['Wirebird 1.2.3, dashboard http://192.0.2.11:8222/',
                                     'Wirebird appliance: address 192.0.2.11:4222, state ready'])


if __name__ == '__main__':
    main(globals())
