"""Ordinary configurations, keys and launchers that work with nats-server."""

import json
import pathlib
import re
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Client, Server, certificates, cluster, expect,
                           folder, free_port, main, newest, on_both, wait_for)


@on_both
def test_blocks_without_credentials_leave_the_server_open(binary):
    for config in 'accounts: {}', 'accounts: [A]', 'authorization { timeout: 2 }':
        server = Server(binary, config=config)
        server.client()
        assert server.has_logged('the server is open') or not server.is_ours


def test_empty_credentials_and_emptied_blocks_open_nothing():
    server = Server(config='authorization { timeout: 60, token: t }')
    for config in 'accounts: {}', 'authorization { timeout: 60 }':
        assert not server.reload(config)
    expect(Client(server).outcome, 'Authorization Violation')
    for config in ('authorization { users: [] }', 'authorization { token: "" }',
                   'accounts { A { users: [] } }',
                   'authorization { timeout: 2 }, accounts { A { users: [] } }\n'
                   'leafnodes { listen: "127.0.0.1:-1" }'):
        refused = Server(config=config, wait=None)
        expect(refused.wait_for_end(), 1)
        assert 'to admit every client' in refused.log


@on_both
def test_max_connections_below_zero(binary):
    server = Server(binary, config='max_connections: -1')
    expect(Client(server).outcome == 'PONG', server.is_ours)
    expect(server.has_logged('admits no client'), server.is_ours)


def test_invalid_link_timeouts_that_a_release_ignored_only_warn():
    server = Server(config='cluster { name: c, listen: "127.0.0.1:-1"\n'
                           'write_deadline: -1, ping_max: "2", ping_interval: soon }')
    expect(server.log.count('; using the default'), 3)


@on_both
def test_a_no_break_space_does_not_disable_a_deny_rule(binary):
    for rule in '\u00a0secret', '[other,\u00a0secret]':
        server = Server(binary, config='authorization { timeout: 60, users: [{user: a, password: a,'
                        f' permissions {{ publish {{ deny:{rule} }} }} }}] }}')
        client = server.client('a')
        client.publish('secret')
        client.wait(lambda: client.errors)
        assert 'Permissions Violation' in client.errors[0]


def test_a_reload_warns_of_a_listener_that_falls_behind():
    leaf = f'ignore_unsupported: true\nleafnodes {{ listen: "127.0.0.1:{free_port()}" }}\n'
    warning = 'The leafnodes port is less protected than the client port: it requires no TLS'
    server = Server(config=leaf + certificates.block())
    assert server.has_logged(warning + '\n')
    assert server.reload(leaf + certificates.block('verify: true'))
    assert server.has_logged(warning + ', no certificate\n')


@on_both
def test_the_label_of_a_private_key_does_not_count(binary):
    for name, form, label in (('server', ['-traditional'], ''), ('rsa', ['-traditional'], ''),
                              ('rsa', ['-traditional'], 'EC '), ('server', [], 'RSA ')):
        certificate, original = certificates.pair(name)
        text = certificates.openssl('pkey', '-in', original, *form).decode()
        key = folder() / 'key.pem'
        key.write_text(re.sub('(EC |RSA )?PRIVATE ', label + 'PRIVATE ', text), newline='\r\n')
        server = Server(binary, config=certificates.block(
            f'cert_file: "{certificate}", key_file: "{key}", verify: true', name=None))
        subprocess.run([WIREBIRD, 'pub', '-s', f'tls://127.0.0.1:{server.port}', '--tlsca',
                        certificates.pair('ca')[0], '--tlscert', certificate, '--tlskey', key,
                        'a', 'b'], check=True, timeout=PATIENCE, stdout=subprocess.DEVNULL)


@on_both
def test_ports_file_of_a_server_behind_a_symbolic_link(binary):
    link = folder() / 'nats-server'
    link.symlink_to(pathlib.Path(binary).resolve())
    for scheme, tls in ('nats', ''), ('tls', certificates.block()):
        server = Server(str(link), '--ports_file_dir', str(link.parent),
                        config=f'cluster {{ name: c, listen: "127.0.0.1:-1"\n{tls} }}')
        server.wait_for_line('Listening for route connections')
        address = re.search(r'route connections on (\S+)', server.log)[1]
        path = link.with_name(f'nats-server_{server.child.pid}.ports')
        expect(json.loads(wait_for('the ports file', lambda: path.exists() and path.read_text())),
               {'nats': [f'nats://127.0.0.1:{server.port}'], 'cluster': [f'{scheme}://{address}'],
                'monitoring': [f'http://127.0.0.1:{server.http_port}']})


def test_monitor_allow_takes_ipv4_networks_in_ipv6_notation():
    server = Server(config='monitor_allow: ["::ffff:127.0.0.0/104"]')
    server.json_of('/varz')
    assert server.reload_with('127.', '126.')
    server.wait_for_status('/varz', 403)


ACCOUNTS = '''authorization { timeout: 60 }
accounts { A { jetstream: enabled, users: [{user: a, password: a}] }
           SYS { users: [{user: s, password: s}] } }
system_account: SYS
'''
WITHOUT_STORE = 'jetstream { enabled: false, domain: hub }\n'


def with_store():
    return f'jetstream {{ domain: hub, store_dir: "{folder()}" }}\n'


def expect_the_domain(client):
    expect(client.info.get('domain'), 'hub')
    client.subscribe('answers.*')
    for number, subject in enumerate(('$JS.API.INFO', '$JS.hub.API.INFO')):
        def is_answered():
            """A request gets no answer until interest has spread and there is a leader."""
            client.publish(subject, reply=f'answers.{number}')
            return any(each.subject == f'answers.{number}' and '"domain":"hub"' in each.body
                       for each in client.flush().messages)
        wait_for(subject, is_answered)


@on_both
def test_cluster_member_without_jetstream_serves_the_domain(binary):
    for accounts, login in (ACCOUNTS, 'a'), ('', None):
        servers = cluster([binary, newest(), newest()],
                          lambda index: accounts + (with_store() if index else WITHOUT_STORE))
        expect_the_domain(servers[0].client(login))


@on_both
def test_spoke_without_jetstream_serves_the_domain(binary):
    address = f'127.0.0.1:{free_port()}'
    Server(newest(), config=ACCOUNTS + with_store() + f'leafnodes {{ listen: "{address}" }}')
    accounts = ACCOUNTS.replace('{ A {', '{ A { users: [{user: b, password: b}] }, LOCAL {')
    spoke = Server(binary, workers=2, config=accounts + WITHOUT_STORE + f'''leafnodes {{ remotes: [
        {{url: "nats://a:a@{address}", account: LOCAL}}
        {{url: "nats://s:s@{address}", account: SYS}}] }}''')
    wait_for('both connections', lambda: spoke.json_of('/leafz')['leafnodes'] == 2)
    client = spoke.client('a')
    expect_the_domain(client)
    stranger = spoke.client('b')  # its account has no remote, and only shares a name with the hub's
    stranger.publish('$JS.API.STREAM.CREATE.T', '{"name": "T"}', 'answer')
    stranger.flush()
    assert client.request('$JS.API.STREAM.CREATE.S', '{"name": "S"}').json['did_create']
    expect(client.request('$JS.API.STREAM.NAMES').json['streams'], ['S'])


if __name__ == '__main__':
    main(globals())
