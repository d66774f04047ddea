"""`ocsp_peer` and `ocsp_cache`, beside nats-server."""

import json
import ssl

from tests.harness import (WIREBIRD, Client, Connection, Failure, Server, expect, folder, free_port,
                           main, newest, on_both, settle, wait_for)
from tests.links.pairs import jetstream
from tests.tls.authority import Authority

UNCACHED = 'ocsp_cache: false\n'
LENIENT = 'allow_when_ca_unreachable: true'
EXPIRED = 'cache_ttl_when_next_update_unset: 0, allowed_clockskew: 0'


def checking(own, options=''):
    return own.block(f'verify: true, ocsp_peer {{ verify: true, ca_timeout: 60\n{options}\n}}')


def start(binary, config, **how):
    return Server(binary, config=config, workers=2, **{'cwd': folder()} | how)


def admits(server, peer, *version):
    try:
        return Client(server, tls=peer.context(*version)).outcome == 'PONG'
    except (ssl.SSLError, ConnectionError):
        return False


@on_both
def test_status_and_options_decide(binary):
    ca = Authority()
    own, nowhere = ca.issue(), f'authorityInfoAccess=OCSP;URI:http://127.0.0.1:{free_port()}'
    peers = {status: ca.issue(status=status) for status in ('good', 'revoked', 'unknown')}
    peers['exempt'] = ca.issue(status='revoked', names_responder=False)
    peers['unreachable'] = ca.issue(nowhere, names_responder=False)
    peers['second'] = ca.issue(f'{nowhere},OCSP;URI:{ca.url}', names_responder=False)
    server = start(binary, own.block('verify: true'))
    for options, refused in (('', 'revoked unknown unreachable'), ('warn_only: true', ''),
                             ('unknown_is_good: true', 'revoked unreachable'),
                             (LENIENT, 'revoked unknown')):
        assert server.reload(checking(own, options))
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            expect([name for name, each in peers.items() if not admits(server, each, version)],
                   refused.split())
    assert server.json_of('/varz')['tls_ocsp_peer_verify']
    expect(server.reload(own.block('verify: true')), not server.is_ours)
    assert server.reload(own.block('verify: true, ocsp_peer: false'))
    assert admits(server, peers['revoked'])


def test_a_revoked_intermediate_causes_the_events_of_nats_server():
    ca = Authority()
    middle, own, found = Authority(ca), ca.issue(), []
    peer = middle.issue()
    for binary in newest(), WIREBIRD:
        middle.status = 'good'
        server = start(binary, UNCACHED + checking(own) + '''system_account: S, no_auth_user: s
            accounts { S { users: [{user: s, password: s}] } }''')
        watcher = server.client(tls=peer.context()).subscribe('$SYS.SERVER.*.OCSP.>')
        middle.status = 'revoked'
        assert not admits(server, peer)
        for message in watcher.take(), watcher.take():
            event = message.json
            expect(event.pop('server')['id'], message.subject.split('.')[2])
            del event['id'], event['timestamp']
            found.append((message.subject.split('.')[3:], event))
    expect(found[2:], found[:2])
    server.wait_for_line(f'revoked for [CN={middle.name}]')


@on_both
def test_only_a_sound_response_counts(binary):
    ca = Authority()
    own, peer, signs = ca.issue(), ca.issue(), 'extendedKeyUsage=OCSPSigning'
    server = start(binary, UNCACHED + checking(own, LENIENT))
    for ca.signer in peer, Authority().issue(signs), ca.issue('extendedKeyUsage=clientAuth'):
        assert not admits(server, peer)
    ca.methods = ['GET']
    for ca.signer in ca.issue(signs), ca:
        assert admits(server, peer)
    good = ca.last
    for ca.forged in (b'<html>', good[:-9], good[:-1] + bytes([good[-1] ^ 1]), bytes(100_000),
                      b'\x30\3\n\1\3'):  # the last one says tryLater
        assert not admits(server, peer)
    ca.forged = good
    assert admits(server, peer)
    expect(admits(server, own), not server.is_ours)  # nats-server ignores the serial number
    ca.forged, ca.validity = None, []
    assert server.reload_with(LENIENT, EXPIRED)
    assert not admits(server, peer)


@on_both
def test_the_cache_outlasts_a_restart_and_preserves_revocations(binary):
    ca, directory = Authority(), folder()
    ca.validity = []
    own, revoked = ca.issue(), ca.issue(status='revoked')
    with start(binary, checking(own), cwd=directory) as server:
        expect([admits(server, each) for each in (own, revoked, own)], [True, False, True])
        expect(ca.requests, 2)
        wait_for('statistics', lambda: server.json_of('/varz').get('ocsp_peer_cache') == {
            'cache_type': 'local', 'cache_hits': 1, 'cache_misses': 2, 'cached_responses': 2,
            'cached_good_responses': 1, 'cached_revoked_responses': 1})
    ca.methods = []
    cache = f'ocsp_cache {{ local_store: "{directory}/_rc_", preserve_revoked: true }}\n'
    server = start(binary, cache + checking(own))
    expect((admits(server, own), ca.requests), (True, 2))
    assert server.reload(cache + checking(own, f'{LENIENT}, {EXPIRED}'))
    expect([admits(server, each) for each in (own, revoked, revoked)], [True, False, False])
    assert server.reload_with('preserve_revoked: true', 'preserve_revoked: false')
    expect([admits(server, revoked) for _ in range(2)], [False, True])


def test_either_http_method_reveals_a_revocation():
    def sends(data):
        return lambda handler: handler.wfile.write(data)

    ca = Authority()
    own, revoked = ca.issue(), ca.issue(status='revoked')
    server = start(WIREBIRD, UNCACHED + checking(own, LENIENT))
    for ca.methods in ['GET'], ['POST']:
        for ca.refuse in (sends(b''), sends(b'\0\0'), sends(b'HTTP/1.0 405 No\r\n\r\n'),
                          sends(b'HTTP/1.0 200 OK\r\nContent-Length: 99\r\n\r\ncut'),
                          sends(b'HTTP/1.0 200 OK\r\n\r\n' + bytes(100_000))):
            expect([admits(server, each) for each in (own, revoked)], [True, False])
        start(WIREBIRD, own.block() + 'ocsp { mode: always }')  # it needs a staple to start
    assert server.reload_with('ca_timeout: 60', 'ca_timeout: 16')
    ca.refuse = lambda handler: handler.rfile.read()  # never answers
    for ca.methods in ['GET'], ['POST']:
        assert not admits(server, revoked)
    assert not server.has_logged('allowed by')


def test_an_http_cache_hides_no_revocation():
    ca = Authority()
    own, peer = ca.issue(), ca.issue()
    server = start(WIREBIRD, UNCACHED + checking(own))
    assert admits(server, peer)
    peer.status, ca.methods, cached = 'revoked', ['POST'], ca.last
    ca.refuse = lambda handler: handler.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n' + cached)
    assert not admits(server, peer)


def test_revocations_in_the_cache_of_nats_server_count_until_a_responder_answers():
    ca, path = Authority(), folder() / 'cache.json'
    own, known, new = peers = [ca.issue() for _ in range(3)]
    config = checking(own, LENIENT) + f'ocsp_cache {{ type: local, local_store: "{path.parent}" }}'

    def verdicts(binary, *asked):
        with start(binary, config) as server:
            return [admits(server, each) for each in asked]

    expect(verdicts(WIREBIRD, known), [True])
    known.status = new.status = 'revoked'
    expect(verdicts(newest(), *peers), [True, False, False])
    ca.methods, written = [], path.read_text()
    expect(verdicts(WIREBIRD, *peers, *peers), 2 * [True, False, False])
    expect(path.read_text(), written)
    for damaged, warning in ((written[:-9], 'is not a JSON object'), ('[' * 999, 'too deep'),
                             ('{"a": 1, "b": {"resp_status": "revoked"}}', '2 damaged entries')):
        path.write_text(damaged)
        with start(WIREBIRD, config) as server:
            server.wait_for_line(warning)
            assert not admits(server, new)
    path.write_text(json.dumps({key: each | {'cached_at': '2020-01-01T00:00:00Z'}
                                for key, each in json.loads(written).items()}))
    new.status = 'good'
    for ca.methods in ['GET'], []:
        expect(verdicts(WIREBIRD, *peers), [True, False, True])


def test_an_edited_cache_file_admits_no_revoked_peer():
    ca, path = Authority(), folder() / 'responses.txt'
    own, revoked = ca.issue(), ca.issue(status='revoked')
    config = checking(own) + f'ocsp_cache {{ local_store: "{path.parent}", save_interval: 1 }}'
    with start(WIREBIRD, config) as server:
        assert not admits(server, revoked)
        wait_for('the file', path.exists)
    path.write_bytes(b'\xff\0 a\n' + path.read_bytes().replace(b' revoked ', b' good '))
    with start(WIREBIRD, config) as server:
        server.wait_for_line('Ignored 1 damaged lines')
        expect((admits(server, revoked), ca.requests), (False, 1))


def test_neither_a_session_nor_the_name_of_the_issuer_avoids_the_check():
    ca = Authority()
    own = ca.issue()
    server = start(WIREBIRD, UNCACHED + checking(own))
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        context, session, before = own.context(version), None, ca.requests
        for _ in range(2):
            client = Connection(server).greeted().secured(context, session=session).logged_in()
            session = client.socket.session
        expect(ca.requests, before + 2)
    namesake = ca.issue('authorityKeyIdentifier=none', name=ca.name)
    assert admits(server, namesake)
    namesake.status = 'revoked'
    assert not admits(server, namesake)


def test_a_slow_responder_delays_only_its_own_peers():
    ca = Authority()
    slow, own = Authority(ca), ca.issue()
    late, later = slow.issue().context(), slow.issue()
    slow.is_running.clear()
    with Server(config=checking(own), workers=1, cwd=folder()) as server:
        # These are more than the queue of the helpers holds.
        leaving, *waiting = (Client(server, tls=late, wait=False) for _ in range(70))
        subscriber = server.client(tls=own.context()).subscribe('news')
        waiting.pop().close()
        leaving.publish('news', 'early')
        assert server.reload_with('ca_timeout: 60', 'ca_timeout: 61')
        expect(subscriber.flush().messages, [])
        slow.is_running.set()
        expect({each.finish() for each in waiting}, {'PONG'})
        expect(subscriber.take().body, 'early')
        assert slow.requests <= 2  # one POST for all, and on a slow machine one GET
        slow.is_running.clear()
        Client(server, tls=later.context(), wait=False)  # it still waits when the server stops
        assert server.reload_with('ca_timeout: 61', 'ca_timeout: 0.05')
        assert not admits(server, later)
        server.wait_for_line('Timeout was reached')


def test_hub_and_leaf_node_check_each_other():
    ca = Authority()
    good, revoked = ca.issue(), ca.issue(status='revoked')
    for binaries in (WIREBIRD, newest()), (newest(), WIREBIRD):
        address = f'127.0.0.1:{free_port()}'
        of_hub, of_spoke = (good if each == WIREBIRD else revoked for each in binaries)
        revoked.status = 'revoked'
        hub = start(binaries[0],
                    UNCACHED + f'leafnodes {{ listen: "{address}", {checking(of_hub)} }}')
        spoke = start(binaries[1], UNCACHED + f'''connect_error_reports: 1
            leafnodes {{ remotes: [{{url: "tls://{address}", {checking(of_spoke)} }}] }}''')
        ours, role = (hub, 'client') if hub.is_ours else (spoke, 'server')
        ours.wait_for_line(f'{role} not OCSP valid')
        expect(ours.json_of('/leafz')['leafnodes'], 0)
        revoked.status = 'good'
        settle([hub.client()], [spoke.client()])
        assert hub.json_of('/varz')['leaf']['tls_ocsp_peer_verify']


@on_both
def test_websocket_and_mqtt_clients_are_checked(binary):
    def answers(port, peer, request, answer):
        try:
            client = Connection(port).secured(peer.context())
            client.send(request)
            return bool(client.read_through(answer))
        except (ssl.SSLError, ConnectionError, Failure):
            return False

    ca, web, mqtt = Authority(), free_port(), free_port()
    own, revoked = ca.issue(), ca.issue(status='revoked')
    for each in ca.path, own.path, own.key:  # for the user of the storage engine
        each.chmod(0o644)
        each.parent.chmod(0o755)
    # nats-server takes the ocsp_peer of MQTT from the block of clients.
    top = jetstream() if binary == WIREBIRD else jetstream(False) + checking(own)
    start(binary, UNCACHED + top + f'''server_name: a, ocsp {{ mode: always }}
        websocket {{ listen: "127.0.0.1:{web}", {checking(own)} }}
        mqtt {{ listen: "127.0.0.1:{mqtt}", {checking(own)} }}''')
    for port, *talk in ((web, 'GET / HTTP/1.1\r\nHost: a\r\n\r\n', b'HTTP/1.1'),
                        (mqtt, b'\x10\x0d\0\4MQTT\4\2\0\0\0\1a', b'\x20\2\0\0')):
        expect([answers(port, each, *talk) for each in (own, revoked)], [True, False])


def test_bad_options_are_refused_with_their_cause():
    own = Authority().issue()
    for config, cause in ((own.block('ocsp_peer: true'), 'requires TLS verify (mTLS)'),
                          (own.block('ocsp_peer: ""'), 'must be a boolean or a block'),
                          (checking(own, 'allowed_clockskew: soon'), 'allowed_clockskew'),
                          ('ocsp { mode: often }', 'unsupported ocsp mode "often"'),
                          ('ocsp { url: "localhost" }', 'must begin with http://'),
                          ('ocsp_cache { type: remote }', 'use local or none')):
        server = start(WIREBIRD, config, wait=None)
        assert server.wait_for_end() == 1 and cause in server.log, server.log


if __name__ == '__main__':
    main(globals())
