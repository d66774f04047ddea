"""Settings that would admit somebody by accident: each is refused, and its message has the cure."""

import re
import subprocess

from tests.harness import (WIREBIRD, Client, Server, certificates, expect, folder, foreign_address,
                           free_port, main, newest, wait_for)

USERS = 'authorization { timeout: 60, users: [{user: a, password: a}] }\n'
FILES = certificates.files('server')
PIN = certificates.pin('ann')


def user(fields):
    return f'authorization {{ timeout: 60, users: [{{user: a, password: a, {fields}}}] }}\n'


def check(text, *flags, binary=WIREBIRD):
    """Returns the messages of `-t` if it refuses the file, or else an empty text."""
    path = folder() / 'server.conf'
    path.write_text(text + '\n')
    done = subprocess.run([binary, '-t', '-c', path, *flags], capture_output=True, text=True,
                          check=False)
    assert done.returncode in (0, 1), done
    return done.stderr if done.returncode else ''


def first_cure(message):
    return re.search(r'(^    .*\n?)+', message, re.MULTILINE)[0]


# Each has words of the danger, a file in which CURE marks the place of the cure, and the text that
# stands there until then.
CURABLE = [
    ('cluster port', USERS + 'cluster { name: c, port: 6222\nCURE }', ''),
    ('gateway port', USERS + 'gateway { name: c, port: 7222\nCURE }', ''),
    ('cluster port', 'authorization { token: t }\ncluster { port: 6222\nCURE }',
     'authorization { user: route }'),
    ('leafnodes port', certificates.block('verify: true') + 'leafnodes { port: 7422\nCURE }', ''),
    ('public authority', f'tls {{ {FILES}, verify: true\nCURE }}', ''),
    ('public authority', f'cluster {{ port: 6222, tls {{ {FILES}\nCURE }} }}', ''),
    ('public authority', f'gateway {{ name: c, port: 7222, tls {{ {FILES}\nCURE }} }}', ''),
    ('login cookie', 'websocket { port: 8080, no_tls: true, pass_cookie: p\nCURE }', ''),
    ('ambiguous', 'CURE', 'max_connections: 0'),
    ('ambiguous', user('permissions { publish { deny: b\nCURE } }'), 'allow: []'),
    ('every account', 'accounts { SHOP {}, A { exports: [{stream: a\nCURE }] } }', 'accounts: []'),
    ('plain text', user('permissions { subscribe { deny: [\nCURE ] } }'), '"a.{literal}"'),
    ('reserved', 'cluster { port: 6222\nCURE }', 'name: "_"'),
    ('allow_insecure_cipher_suites',
     f'tls {{ {FILES}, cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA]\nCURE }}', ''),
]


def test_a_refusal_names_its_place_and_lines_that_both_servers_accept():
    for danger, text, fault in CURABLE:
        message = check(text.replace('CURE', fault))
        assert re.search(rf'server\.conf:\d+:\d+: .*{danger}', message), (text, message)
        cure = first_cure(message).replace('ca.pem', certificates.pair('ca')[0])
        for binary in WIREBIRD, newest():
            expect((text, check(text.replace('CURE', cure), binary=binary)), (text, ''))


def test_one_check_reports_all_refusals():
    message = check(user('permissions { publish { allow: [], deny: b } }') + f'''max_connections: 0
        tls {{ {FILES} }}
        cluster {{ name: c, port: 6222 }}
        gateway {{ name: c, port: 7222 }}
        leafnodes {{ port: 7422, tls {{ {FILES}, cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA] }} }}
        websocket {{ port: 8080, no_tls: true, user_cookie: u }}''')
    expect(sorted(re.findall(r'server\.conf:(\d+):\d+: ', message)), list('124567'))


def test_ordinary_files_are_accepted():
    everywhere = '0.0.0.0/0,::/0'
    for text, *flags in (
            ['cluster { port: 6222 }\nleafnodes { port: 7422 }'],
            ['accounts { $SYS { users: [{user: s, password: s}] } }\ncluster { port: 6222 }'],
            [USERS + 'no_auth_user: a\ncluster { port: 6222 }'],
            [USERS + 'cluster { listen: "127.0.0.1:6222" }\nleafnodes { port: 7422 }'],
            [USERS + 'cluster { listen: "localhost:6222" }'],
            [USERS + 'cluster { port: 6222, allow_networks: ["10.0.0.0/8"] }'],
            [USERS + 'cluster { port: 6222 }', '--cluster_allow_networks', everywhere],
            [USERS + 'gateway { name: c, port: 7222 }', '--gateway_allow_networks', everywhere],
            [USERS, '--cluster', 'nats://route:secret@0.0.0.0:6222'],
            [USERS + f'cluster {{ port: 6222\n{certificates.block()} }}'],
            [USERS + f'tls {{ {FILES}, verify: true }}'],
            [USERS + f'tls {{ {FILES}, verify_and_map: true }}'],
            [f'tls {{ {FILES}, verify: true, pinned_certs: [{PIN}] }}'],
            [f'leafnodes {{ remotes: [{{url: "tls://hub.invalid", tls {{ {FILES} }} }}] }}'],
            ['websocket { port: 8080, no_tls: true, token_cookie: t, same_origin: true }']):
        expect((text, check(text, *flags)), (text, ''))


def test_a_start_is_refused_too_and_flags_are_cured_by_flags():
    flags = '--user', 'a', '--pass', 'a', '--cluster', f'nats://{foreign_address()}:{free_port()}'
    server = Server(WIREBIRD, *flags, wait=None)
    expect(server.wait_for_end(), 1)
    assert '--cluster nats://route:SECRET@' in first_cure(server.log), server.log
    Server(WIREBIRD, *flags, '--cluster_allow_networks', '10.0.0.0/8', workers=1)


def test_a_reload_may_add_the_first_login_but_may_not_open_the_port():
    cluster = f'cluster {{ name: c, listen: "{foreign_address()}:{free_port()}"\n%s }}\n'
    server = Server(config=cluster % '', workers=1)
    assert server.reload(USERS + cluster % '')
    assert re.search(r'\[ERR\] The next start will fail: .*cluster port', server.read_log())
    expect(Client(server).outcome, 'Authorization Violation')
    assert server.reload(USERS + cluster % 'authorization { user: r, password: r }')
    assert not server.reload(USERS + cluster % '')
    assert not server.reload_with('name: c', 'name: c, authorization { user: r }')


def test_a_reload_refuses_zero_connections():
    server = Server(config='max_connections: 5', workers=1)
    assert not server.reload('max_connections: 0')
    assert 'ambiguous' in server.log and server.json_of('/varz')['max_connections'] == 5


def test_an_empty_list_permits_nothing_but_replies():
    server = Server(workers=2, config='''authorization { timeout: 60, users: [
        {user: all, password: all}
        {user: deaf, password: deaf, permissions { subscribe { allow: [] } }}
        {user: mute, password: mute, permissions { publish: [] }}
        {user: worker, password: worker, permissions { publish: [], allow_responses: true }}] }''')
    assert server.client('deaf').errors_of('SUB a 1\r\n')
    asker, mute, worker = (server.client(name).subscribe(name) for name in ('all', 'mute', 'worker'))
    for each in mute, worker:
        assert each.errors_of('PUB all 0\r\n\r\n')
    inbox = asker.send_request('worker')
    worker.publish(worker.take().reply, 'answer')
    expect(asker.take()[::4], (inbox, 'answer'))


def test_the_effective_file_means_the_same():
    path = folder() / 'server.conf'
    path.write_text(user('permissions { publish: [], subscribe { deny: b } }'))
    printed = subprocess.check_output([WIREBIRD, '--effective', '-c', path], text=True)
    block = re.search(r'^authorization: .*?^}\n', printed, re.MULTILINE | re.DOTALL)[0]
    path.write_text(block.replace('$PASSWORD_1', 'a'))
    for binary in WIREBIRD, newest():
        client = Server(binary, '-c', str(path)).client('a')
        expect([bool(client.errors_of(each)) for each in (
            'PUB a 0\r\n\r\n', 'SUB a 1\r\n', 'SUB b 2\r\n')], [True, False, True])


def test_a_leaf_node_needs_the_login_of_the_websocket_port():
    port = free_port()
    hub = Server(workers=1, config=f'''leafnodes {{ listen: "127.0.0.1:{free_port()}" }}
        websocket {{ listen: "127.0.0.1:{port}", no_tls: true, handshake_timeout: "60s"
                     authorization {{ user: web, password: web, timeout: 60 }} }}''')
    remote = 'leafnodes { remotes: [{url: "ws://%s127.0.0.1:%d"}] }'
    Server(config=remote % ('', port), workers=1).wait_for_line('Authorization Violation')
    expect(hub.json_of('/leafz')['leafnodes'], 0)
    Server(config=remote % ('web:web@', port), workers=1)
    wait_for('the leaf node', lambda: hub.json_of('/leafz')['leafnodes'] == 1)


if __name__ == '__main__':
    main(globals())
