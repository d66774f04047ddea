"""Runs the cases of docs/compatibility.md and README.md on the newest nats-server and on Wirebird.

A row has words of the page, the result of nats-server, the result of Wirebird, and the input."""

from tests.compatibility import probes
from tests.harness import WIREBIRD, Connection, Server, cleanup, expect, main, newest
from tests.harness.programs import ROOT, oldest

PAGE = (ROOT / 'docs/compatibility.md').read_text(encoding='utf-8')
MINOR = (ROOT / 'tests/compatibility/README.md').read_text(encoding='utf-8')
REFUSED, UNKNOWN = 'Authorization Violation', 'Unknown Protocol Operation'
TOO_LARGE = 'Maximum Payload Violation'
CONNECT, AS_A = 'CONNECT {}\r\n', 'CONNECT {"user":"a","pass":"a"}\r\n'
A = 'user: a, password: a'


def logins(fields):
    return f'authorization {{ timeout: 60, {fields} }}'


MIGRATION = [
    ('max_connections', True, False, probes.is_valid, 'max_connections: 0'),
    ('max_connections', False, True, probes.admits_a_client, 'max_connections: -1'),
    ('routes or gateways', True, False, probes.is_valid, logins(A) + '\ncluster { port: 6222 }'),
    ('empty `allow`', 'PONG', 'Permissions Violation for Publish to "b"', probes.dialogue,
     logins(f'users: [{{{A}, permissions: {{publish: []}}}}]'), AS_A + 'PUB b 0\r\n\r\n'),
    ('`ca_file`', True, False, probes.verifies_without_an_authority),
    ('login cookie', True, False, probes.is_valid,
     'websocket { port: 8080, no_tls: true, token_cookie: t }'),
    ('monitor_cors_origins', '*', None, probes.grant_to_a_foreign_page),
    ('copies of MQTT', 'PONG',
     'Permissions Violation for Publish to "$JS.API.DIRECT.GET.$MQTT_msgs"',
     probes.dialogue, logins(f'users: [{{{A}, permissions: {{subscribe: {{deny: b}}}}}}]'),
     AS_A + 'PUB $JS.API.DIRECT.GET.$MQTT_msgs 0\r\n\r\n'),
    ('storage engine', False, True, probes.needs_an_engine),
    ('`allow` rule', 'PONG', 'Permissions Violation for Subscription to "foo.>"', probes.dialogue,
     logins(f'users: [{{{A}, permissions: {{subscribe: "foo.*"}}}}]'), AS_A + 'SUB foo.> 1\r\n'),
    ('without a password', 'PONG', REFUSED, probes.dialogue,
     logins('users: [{user: a}]'), 'CONNECT {"user":"a"}\r\n'),
    ('enforced', 'PONG', 'Permissions Violation for Publish to "b"', probes.dialogue,
     logins(A + ', permissions: {publish: a}'), AS_A + 'PUB b 0\r\n\r\n'),
    ('no_auth_user', 'PONG', REFUSED, probes.anonymous_leaf),
    ('unencrypted', 'PONG', REFUSED, probes.unencrypted_callout),
    ('2048', True, False, probes.accepts_certificate, 'rsa:1024'),
    ('SHA-1', True, False, probes.accepts_certificate,
     'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-sha1'),
    ('ML-KEM', True, False, probes.accepts_tls_option, 'curve_preferences: [X25519MLKEM768]'),
    ('Nats-Request-Info', ['Nats-Request-Info', 'Other'], ['Other'], probes.delivered_headers),
    ('31 KiB', 'PONG', 'maximum control line exceeded', probes.dialogue,
     'max_control_line: 64KB', f'{CONNECT}SUB {"a" * 31 * 1024} 1\r\n'),
    ('16 KiB', True, False, probes.upgrades_with_cookie, 16 * 1024),
    ('2.9.0', True, False, probes.keeps_an_old_gateway),
    ('uncompressed', True, False, probes.spoke_compresses, ''),
    ('each remote', True, False, probes.spoke_compresses, 'compression: s2_fast'),
    ('wirebird -t', True, False, probes.is_valid, logins('users: []')),
    ('proxy_protocol_trusted', True, False, probes.admits_a_direct_client, 'proxy_protocol: true'),
]
# The first row depends on timing, and the last is no difference from 2.15.1.
WITHOUT_A_CASE = ['max_pending', 'reported_version']

OTHERS = [
    ('UNSUB', 2, 1, probes.deliveries_of_two_imports_after_unsub_1),
    ('proxy_required', 'PONG', REFUSED, probes.dialogue,
     logins(f'proxy_required: true, users: [{{{A}}}]'), AS_A),
    ('second login', 'PONG', REFUSED, probes.dialogue,
     logins(f'users: [{{{A}}}, {{user: b, password: b}}]'),
     AS_A + 'SUB a 1\r\nCONNECT {"user":"b","pass":"b"}\r\n'),
    ('`src`', 'PONG', REFUSED, probes.restricted_callout, {'src': ['10.0.0.0/8']}),
    ('ocsp_peer', True, False, probes.greets_a_revoked_route),
    ('another operator', [200, 200], [500, 500], probes.codes_of_older_and_foreign_pushes),
    ('omits a protection', True, False, probes.reloads_without_logins),
    ('--tls', False, True, probes.verifies_despite_flags),
    ('invalid flag', 0, 2, probes.exit_code_of_a_mistyped_flag),
]

FILES = [
    ('`token`', True, False, logins('token: ""')),
    ('`trusted_keys`', True, False, 'trusted_keys: []'),
    ('`tls`', True, False, 'tls {}'),
    ('without a user', True, False, logins('password: a')),
    ('`resolver`', True, False, 'resolver: MEMORY'),
    ('`$0`', True, False, 'mappings { "a.*": "b.$0" }'),
    ('prefix', True, False, '''accounts { A { exports: [{stream: a}] }
        B { imports: [{stream: {account: A, subject: a}, prefix: "x y"}] } }'''),
    ('listed twice', True, False, '''gateway { name: a, port: 7222, gateways: [
        {name: b, url: "nats://127.0.0.1:1"}, {name: b, url: "nats://127.0.0.1:2"}] }'''),
    ('import cycles', True, False, 'accounts { %s }' % '\n'.join(
        f'{own} {{ exports: [{{service: ">"}}], '
        f'imports: [{{service: {{account: {other}, subject: {other}}}, to: {own}}}] }}'
        for own, other in ('ab', 'bc', 'ca'))),
    ('allowed_connection_types', True, False,
     logins(f'users: [{{{A}, allowed_connection_types: []}}]')),
    ('list of `accounts`', True, False, 'accounts { A { exports: [{stream: a, accounts: []}] } }'),
    ('for a user', False, True, logins(f'users: [{{{A}, max_connections: 1}}]')),
    ('12-34', False, True, 'server_name: 12-34'),
    ('listen: []', False, True, 'mqtt { listen: [] }'),
]

CLIENT_INPUT = [
    ('a CR', 'PONG', 'closed', CONNECT + 'PUB a\rb 0\r\n\r\n'),
    ('an LF', 'PONG', 'closed', CONNECT + 'PUB \na 0\r\n\r\n'),
    ('HMSG', 'PONG', UNKNOWN, CONNECT + 'HMSG a 1 0 0\r\n\r\n'),
    ('4096', 'PONG', TOO_LARGE, f'PUB a 4097\r\n{"x" * 4097}\r\n'),
    ('surrogate', 'PONG', 'closed', 'CONNECT {"name":"\\ud83d"}\r\n'),
    ('32 levels', 'PONG', 'closed', f'CONNECT {{"x":{"[" * 32}{"]" * 32}}}\r\n'),
    ('`import`', 'closed', 'PONG', 'CONNECT {"import":{"allow":1}}\r\n'),
    ('INFO keys', 'closed', 'PONG', CONNECT + 'INFO {"gateway":1}\r\n'),
    ('U+017F', 'closed', 'PONG', 'CONNECT {"verbo\u017fe":1}\r\n'),
    ('HPUB', 'closed', TOO_LARGE, CONNECT + 'HPUB a 12 1048577\r\n'),
]

MONITORING = [
    ('`go`', False, True, lambda server: server.client().info['go'].startswith('wirebird-')),
    ('lacks `xkey`', True, False, lambda server: 'xkey' in server.client().infos[0]),
    ('/stacksz', 200, 404, lambda server: server.get('/stacksz').status),
    ('/debug/vars', 200, 404, lambda server: server.get('/debug/vars').status),
    ('/ipqueuesz', True, False, lambda server: bool(server.json_of('/ipqueuesz?all=1'))),
    ('feature_flags', True, False, lambda server: 'feature_flags' in server.json_of('/varz')),
]


def compare(rows, observe, prepare=str, page=PAGE):
    """Calls observe(prepare(program), *input) for each row and both programs."""
    both, text, wrong = [prepare(newest()), prepare(WIREBIRD)], ' '.join(page.split()), []
    with cleanup.pop_all():  # what prepare() has started serves all rows
        for words, theirs, ours, *given in rows:
            assert words in text, f'the page no longer mentions {words}'
            with cleanup:
                found = [observe(each, *given) for each in both]
            if found != [theirs, ours]:
                wrong.append((words, found))
    expect(wrong, [])


def run_probe(target, probe, *arguments):
    return probe(target, *arguments)


def test_each_row_of_the_first_table_has_a_case():
    rows = PAGE.split('|---|---|\n')[1].split('\n\n')[0].splitlines()
    known = [words for words, *_ in MIGRATION] + WITHOUT_A_CASE
    expect([row for row in rows if not any(words in row for words in known)], [])
    expect([words for words in known if not any(words in row for row in rows)], [])


def test_what_can_stop_a_migration():
    compare(MIGRATION, run_probe)


def test_other_differences():
    compare(OTHERS, run_probe)


def test_configuration_files():
    compare(FILES, probes.is_valid, page=MINOR)


def test_client_protocol():
    compare(CLIENT_INPUT, lambda server, text: probes.answer(Connection(server).greeted(), text),
            Server, MINOR)


def test_monitoring():
    compare(MONITORING, run_probe, Server)


def test_info_has_only_keys_of_nats_server():
    ours, theirs = (Server(each).client().info for each in (WIREBIRD, newest()))
    expect(ours.keys() - theirs.keys(), set())


def test_only_an_older_nats_server_has_jsonp():
    assert 'JSONP' in PAGE
    expect([Server(each).get('/varz?callback=f').body[0]
            for each in (oldest(), newest(), WIREBIRD)], ['f', '{', '{'])


if __name__ == '__main__':
    main(globals())
