"""The Unix socket listener: its file, logins, limits and monitoring, with and without rings."""

import os
import re
import signal
import stat

from tests.harness import (Client, Connection, Skipped, certificates, expect, folder, main, minting,
                           wait_for)
from tests.harness.client import connect
from tests.harness.local import Rings, unix
from tests.local.lab import LocalServer

REFUSED = 'Authorization Violation'
USERS = 'authorization { timeout: 60, users: [{user: a, password: a}, {user: b}, {user: c}] }\n'


def outcomes(server, login=None, **options):
    return {Client(way(server.path), login, **options).outcome for way in (unix, Rings)}


def error_at_start(block='', **how):
    server = LocalServer(block, wait=None, **how)
    expect(server.wait_for_end(), 1)
    return server.log


def answer_to(server, request):
    peer = Connection(unix(server.path)).greeted()
    peer.send(request)
    return peer.line()


def test_messages_cross_all_transports_and_connz_names_them():
    with LocalServer('ring_size: 64KB', certificates.block()) as server:
        clients = [server.client(tls=certificates.context()), connect(unix(server.path)),
                   connect(Rings(server.path))]
        expect([each.info.get('tls_required') for each in clients], [True, None, None])
        for each in clients:
            each.subscribe('all')
        for publisher in clients:
            body = os.urandom(200_001)
            publisher.publish('all', body)
            assert all(each.take().data == body for each in clients)

        def listed(state):
            return [(each.get('transport'), each.get('pid'), each['in_msgs'])
                    for each in server.json_of(f'/connz?state={state}')['connections']]

        wanted = [(None, None, 1), ('unix', os.getpid(), 1), ('shm', os.getpid(), 1)]
        wait_for('the clients', lambda: listed('open') == wanted)
        for each in clients:
            each.close()
        wait_for('the closed clients', lambda: listed('closed') == wanted)
    assert not server.path.exists()


def test_mode_group_and_owner():
    expect(stat.S_IMODE(LocalServer().path.stat().st_mode), 0o660)
    if os.geteuid() != 0:
        raise Skipped('important: only root can change its user')
    found = LocalServer('mode: 0620, group: 4711', 'user: "4712"', wait='ready').path.stat()
    expect((stat.S_IMODE(found.st_mode), found.st_gid, found.st_uid), (0o620, 4711, 4712))


def test_a_mode_that_yaml_has_converted_to_decimal_is_refused():
    for mode in 0o600, 0o620, 0o640, 0o660, 0o666, 0o700, 0o770, 0o777:
        assert f'write mode: "0{mode:o}"' in error_at_start(f'mode: {mode}'), mode
    for digits in '0', '0060', '260', '566':
        assert 'octal digits in quotes' in error_at_start('mode: ' + digits), digits
    expect(stat.S_IMODE(LocalServer('mode: "460"', wait='ready').path.stat().st_mode), 0o460)


def test_errors_name_their_cause():
    for block, cause in (('mode: 0690', 'not an octal mode'), ('ring_size: 100000', 'power of two'),
                         ('group: "no such"', 'no group no such'), ('user: x', 'is not a user')):
        assert cause in error_at_start(block), block
    assert 'at most 107 bytes' in error_at_start(path=folder() / ('x' * 108))
    assert 'no such file or directory' in error_at_start(path=folder() / 'missing/socket')


def test_only_a_stale_socket_is_replaced():
    first = LocalServer()
    assert 'address already in use' in error_at_start(path=first.path)
    client = connect(Rings(first.path))
    first.kill()
    client.ending()
    assert first.path.exists()
    expect(outcomes(LocalServer(path=first.path)), {'PONG'})
    assert 'is not a socket' in error_at_start(path=first.file)
    assert first.file.is_file()


def test_a_lame_duck_leaves_the_path_to_its_successor():
    old = LocalServer('', 'lame_duck_duration: "10m", lame_duck_grace_period: "9m"')
    client = connect(Rings(old.path))
    old.signal(signal.SIGUSR2)
    assert client.wait(lambda: client.info.get('ldm'))
    new = LocalServer(path=old.path)
    assert not client.flush().is_closed
    client.close()
    expect(old.wait_for_end(), 0)
    expect(outcomes(new), {'PONG'})


def test_a_required_certificate_cannot_be_avoided():
    verify = certificates.block('verify: true')
    expect(outcomes(LocalServer('', verify)), {REFUSED})
    server = LocalServer('', verify + USERS + 'no_auth_user: b, allow_users_without_password: true')
    for options in ({}, {'user': 'c'}, {'nkey': 'U'}):
        expect(outcomes(server, **options), {REFUSED})
    server.wait_for_line('has no certificate; see unix_socket { user }')
    expect(outcomes(server, 'a'), {'PONG'})


def test_a_callout_is_not_asked_about_a_client_without_the_certificate():
    callout = f'auth_callout {{ issuer: {minting.Key("A").public}, auth_users: [a] }}'
    server = LocalServer('', certificates.block('verify: true') + f'''
        authorization {{ timeout: 60, users: [{{user: a, password: a}}], {callout} }}''')
    service = connect(unix(server.path), 'a').subscribe('$SYS.REQ.USER.AUTH')
    expect(outcomes(server), {REFUSED})
    expect(service.flush().messages, [])


def test_a_reload_that_requires_certificates_ends_local_clients():
    server = LocalServer('', certificates.block('verify: false'))
    client = connect(Rings(server.path))
    assert server.reload_with('verify: false', 'verify: true')
    expect(client.ending(), REFUSED)


def test_the_user_option_follows_reloads():
    server = LocalServer('mode: 600', certificates.block('verify_and_map: true') + USERS)
    expect(outcomes(server) | outcomes(server, 'a') | outcomes(server, user='b'), {REFUSED})
    assert not server.reload_with('mode: 600', 'mode: 666')
    assert server.reload_with('mode: 666', 'mode: 600, user: "b"')
    client = connect(Rings(server.path)).subscribe('kept')
    expect(outcomes(server, user='c'), {REFUSED})
    assert server.reload_with('{user: b}', '{user: b, permissions: {publish: kept}}')
    wait_for('the new permissions', lambda: client.errors_of('PUB other 0\r\n\r\n'))
    client.publish('kept', 'still here')
    expect(client.take().body, 'still here')
    assert server.reload_with(', user: "b"', '')
    expect(client.ending(), REFUSED)


def test_user_tokens():
    operator, account, user = minting.Key('O'), minting.Key('A'), minting.Key('U')
    config = f"""operator: "{minting.operator(operator)}", resolver: MEMORY
        authorization {{ timeout: 60 }}
        resolver_preload {{ {account.public}: "{minting.account(account, operator)}" }}
        default_sentinel: "{minting.user(user, account, bearer_token=True)}"\n"""
    server = LocalServer('', config)
    anywhere = minting.user(user, account, src=['0.0.0.0/0', '::/0'])
    server.client(key=user, jwt=anywhere)
    expect(outcomes(server, key=user, jwt=anywhere), {REFUSED})
    expect(outcomes(server), {'PONG'})
    server = LocalServer('', config + certificates.block('verify: true'))
    expect(outcomes(server) | outcomes(server, jwt='invalid'), {REFUSED})
    expect(outcomes(server, key=user, jwt=minting.user(user, account)), {'PONG'})


def test_a_client_may_publish_and_leave_during_its_login():
    server = LocalServer('', USERS)
    subscriber = server.client('a').subscribe('last')
    for way in (unix, Rings):
        peer = Connection(way(server.path)).greeted()
        peer.send('CONNECT {"user":"a","pass":"a","verbose":false}\r\nPUB last 3\r\nbye\r\n')
        peer.close()
        expect(subscriber.take().body, 'bye')


def test_rings_have_a_budget():
    server = LocalServer('ring_size: 16MB', 'dataplane { memory_limit: 1GB }')
    expect(re.findall(r'with shared memory for (\d+)', server.log), ['3'])
    clients = [connect(Rings(server.path)) for _ in range(3)]
    expect(answer_to(server, 'SHM 1\r\n'), "-ERR 'Shared Memory Budget Exceeded'")
    connect(unix(server.path))
    assert server.has_rings()
    for each in clients:
        each.close()
    wait_for('the memory to return', lambda: not server.has_rings())
    connect(Rings(server.path))
    expect(answer_to(server, 'SHM 2\r\n'), "-ERR 'Unsupported Shared Memory Version'")
    expect(answer_to(LocalServer('shared_memory: false'), 'SHM 1\r\n'),
           "-ERR 'Shared Memory Is Disabled'")


if __name__ == '__main__':
    main(globals())
