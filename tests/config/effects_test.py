"""What options and their reloads change, beside nats-server."""

import re
import signal
import socket
import subprocess
import time

from tests.harness import (WIREBIRD, Connection, Server, certificates, cleanup, expect, folder,
                           free_port, main, minting, newest, on_both, settle, wait_for)

SLOW = 'Slow Consumer Detected: WriteDeadline'


def start(binary, config, **how):
    return Server(binary, config=config, workers=2, **{'wait': 'monitoring'} | how)


def test_version_and_commit():
    line = subprocess.run([WIREBIRD, '-v'], check=True, capture_output=True, text=True).stdout
    version, commit = re.fullmatch(r'wirebird: v(\S+) .* commit (\w+)\n', line).groups()
    server = start(WIREBIRD, '')
    assert f'Git:      [{commit.replace("unknown", "not set")}]' in server.log
    assert server.reload('server_tags: [new]')
    varz = wait_for('the tag', lambda: 'tags' in (now := server.json_of('/varz')) and now)
    expect((varz['wirebird']['version'], varz.get('git_commit', 'unknown')), (version, commit))


def test_only_our_own_library_gets_an_own_key_in_info():
    def own_keys(client):
        return {key for info in client.infos for key in info if key.startswith('wirebird')}

    server = start(WIREBIRD, 'plain_info: true', wait='healthy')
    version = server.json_of('/varz')['wirebird']['version']
    assert version and f'Wirebird: {version}' in server.read_log()
    assert server.reload_with('true', 'false')
    expect(server.client().info['go'], 'wirebird-' + version)
    clients = [server.client(lang=each, protocol=1) for each in ('php', 'wirebird')]
    server.signal(signal.SIGUSR2)
    for each in clients:
        each.wait(lambda: each.info.get('ldm'))
    expect([own_keys(each) for each in clients], [set(), {'wirebird_handover'}])


@on_both
def test_reloadable_options(binary):
    """One change for each kind that nats-server applies, besides those with a test of their own."""
    here, tls = folder(), certificates.block()
    route, gateway, leaf, web = (f'listen: "127.0.0.1:{free_port()}"' for _ in range(4))
    server = start(binary, f'''cluster {{ name: c, {route} #cluster\n}}
        system_account: S, accounts {{ S {{}} #accounts\n}}
        gateway {{ name: c, {gateway}, {certificates.block('timeout: 51')} }}
        leafnodes {{ {leaf}, {certificates.block('handshake_first: false')} #leaf\n}}
        websocket {{ {web}, allowed_origins: ["http://a", "http://b"], {tls} }} #top\n''')
    changes = {
        '#top': ['debug: true', 'trace: true', 'trace_verbose: true', 'trace_headers: true',
                 'logtime_utc: true', 'logtime: false', 'max_traced_msg_len: 5', 'server_tags: [a]',
                 'server_metadata {a: b}', 'max_connections: 9', f'pid_file: "{here}/pid"',
                 f'ports_file_dir: "{here}"', 'max_control_line: 999', 'max_payload: 9999',
                 'ping_interval: "9s"', 'ping_max: 9', 'write_deadline: "9s"', 'mappings {a: b}',
                 'client_advertise: "127.0.0.1:9"', 'connect_error_reports: 9',
                 'reconnect_error_reports: 9', 'prof_block_rate: 9', 'no_fast_producer_stall: true',
                 f'authorization {{timeout: 9, users: [{{nkey: {minting.Key("U").public}}}]}}',
                 tls, 'ocsp: true', 'ocsp_cache: false'],
        '#accounts': ['A {users: [{user: a, password: a}]}'],
        '#cluster': ['no_advertise: true', 'advertise: "127.0.0.1:9"', 'connect_retries: 9',
                     'authorization {user: a, password: a}', 'permissions {import: a}',
                     'compression: s2_fast', 'pool_size: 5', 'accounts: [A]', 'ping_max: 9',
                     'write_timeout: close', tls],
        '#leaf': ['compression: s2_best']}
    for place, lines in changes.items():
        for line in lines:
            assert server.reload_with(place, f'\n{line}\n{place}'), line
    assert server.reload_with('handshake_first: false', 'handshake_first: true')
    assert server.reload_with(certificates.files('server'), certificates.files('named'))
    assert server.reload_with('"http://a", "http://b"', '"http://b", "http://a"')


@on_both
def test_a_reload_adds_the_first_remote(binary):
    port, web, tls = free_port(), free_port(), certificates.block()
    hub = start(newest(), f'''leafnodes {{ listen: "127.0.0.1:{port}" }}
        websocket {{ listen: "127.0.0.1:{web}", {tls} }}''')
    plain = f'url: "nats://127.0.0.1:{port}"'
    for more, remote in (('', f'url: "wss://127.0.0.1:{web}", {tls}'),
                         ('http: "127.0.0.1:-1"', plain),
                         ('cluster { name: c, listen: "127.0.0.1:-1" }', plain)):
        own = free_port()
        config = f'listen: "127.0.0.1:{own}"\n{more}\n'.replace('-1', str(free_port()))
        with start(binary, config, listen=False, port=own, wait='ready') as spoke:
            early, far = spoke.client().subscribe('early'), hub.client()
            assert spoke.reload(config + f'leafnodes {{ remotes: [{{ {remote} }}] }}')
            wait_for('the earlier subscription', lambda: any(
                'early' in each.get('subscriptions_list', [])
                for each in hub.json_of('/leafz?subs=1')['leafs']))
            settle([early, far], [early, far])
            assert spoke.reload(config)
            wait_for('the end of the link', lambda: not hub.json_of('/leafz')['leafs'])


@on_both
def test_dial_timeout(binary):
    """A listener with a full backlog answers no SYN. Only the lower bound of the time is judged."""
    full = cleanup.enter_context(socket.create_server(('127.0.0.1', 0), backlog=0))
    cleanup.enter_context(socket.create_connection(full.getsockname()))
    url, begin = f'url: "nats://127.0.0.1:{full.getsockname()[1]}"', time.monotonic()
    patient, brief = (
        start(binary, f'leafnodes {{ dial_timeout: "60s", remotes: [{{ {url}\n{own} }}] }}')
        for own in ('', 'dial_timeout: "1500ms"'))
    brief.wait_for_line('(attempt 1)')
    assert time.monotonic() - begin >= 1.5 and not patient.has_logged('(attempt 1)')


@on_both
def test_max_closed_clients(binary):
    server, ids = start(binary, 'max_closed_clients: 3'), []
    for _ in range(5):
        client = server.client()
        ids.append(client.cid)
        client.close()
        wait_for('the newest three', lambda: sorted(ids[-3:]) == [
            each['cid'] for each in server.json_of('/connz?state=closed')['connections']])
    assert not server.reload('max_closed_clients: 4')


@on_both
def test_trace_headers(binary):
    server = start(binary, 'trace_headers: true')
    client = server.client()
    client.publish('a', 'secret')
    client.publish('a', 'secret', headers={'Key': 'value'})
    server.wait_for_line(r'<<- MSG_PAYLOAD: ["NATS/1.0\r\nKey: value"]')
    assert 'secret' not in server.log


def lagging_reader(server):
    reader = Connection(server).greeted().logged_in()
    reader.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
    reader.lines_after('SUB data 1\r\n')
    return reader


def flood(server, megabytes):
    publisher = server.client()
    for _ in range(16 * megabytes):
        publisher.publish('data', bytes(1 << 16))
    assert not publisher.flush().is_closed


@on_both
def test_no_fast_producer_stall_drops_messages_and_keeps_the_deadline(binary):
    config = 'max_pending: 2MB, write_deadline: "1h"\n'
    server = start(binary, config)
    reader = lagging_reader(server)
    assert server.reload(config + 'no_fast_producer_stall: true')
    flood(server, 16)
    reader.send('PING\r\n')
    assert 0 < reader.read_through(b'PONG\r\n').count(b'MSG data') < 256
    assert server.reload_with('1h', '200ms')
    lagging_reader(server)
    flood(server, 16)
    server.wait_for_line(SLOW)


@on_both
def test_write_timeout_close_ends_a_reader_that_makes_progress(binary):
    server = start(binary, 'write_deadline: "400ms", write_timeout: close, max_pending: 256MB')
    expect(server.json_of('/varz')['write_timeout'], 'close')
    reader, publisher = lagging_reader(server), server.client()

    def falls_behind():
        publisher.publish('data', bytes(1 << 18))
        try:
            reader.socket.recv(1 << 16)
        except ConnectionError:
            pass
        return server.has_logged('Slow Consumer Detected')
    wait_for('the end of the reader', falls_behind)
    assert SLOW in server.log


def test_values_that_earlier_releases_ignored_only_cause_warnings():
    server = start(WIREBIRD, '''write_timeout: soon, trace_headers: 5, no_fast_producer_stall: []
        max_closed_clients: 1G, prof_port: 6060''')
    for text, times in (('must be default, close or retry', 1), ('using the default', 2),
                        ('lowered to 100000', 1), ('prof_port has no effect', 1)):
        server.wait_for_line(text, times)


if __name__ == '__main__':
    main(globals())
