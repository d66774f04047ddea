"""OCSP stapling for clients, routes and gateways, beside nats-server."""

import re
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Connection, Server, cleanup, expect, folder,
                           free_port, main, newest, on_both, settle, wait_for)
from tests.tls.authority import Authority

ALWAYS = 'ocsp { mode: always }\nocsp_cache: false\n'
MUST_STAPLE = 'tlsfeature=status_request'
FIRST = 'handshake_first: true'


def begin_handshake(port, *options):
    child = cleanup.enter_context(subprocess.Popen(
        ['openssl', 's_client', '-connect', f'127.0.0.1:{port}', '-status', '-no-CAfile', *options],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        errors='replace'))
    cleanup.callback(child.kill)
    return child


def staple_in(handshake):
    """Returns the serial number and the status, or None."""
    text = handshake.communicate(timeout=PATIENCE)[0]
    assert 'BEGIN CERTIFICATE' in text, text
    found = re.search(r'Serial Number: (\w+)\s+Cert Status: (\w+)', text)
    return found and (int(found[1], 16), found[2])


def staple_at(port, *options):
    return staple_in(begin_handshake(port, *options))


@on_both
def test_mode_and_certificate_decide(binary):
    ca = Authority()
    plain, must = ca.issue(), Authority(ca).issue(MUST_STAPLE)
    revoked, nameless = ca.issue(MUST_STAPLE, status='revoked'), ca.issue(names_responder=False)
    server = Server(binary, config=must.block(FIRST), workers=1)
    expect(staple_at(server.port, '-tls1_2'), (must.serial, 'good'))
    for option, own, has_staple in (
            ('true', plain, False), ('true', revoked, True), ('false', must, False),
            ('{mode: must}', plain, False), ('{mode: must}', must, True),
            ('{mode: always}', plain, True), ('{mode: never}', plain, False),
            (f'{{mode: always, url: "{ca.url}"}}', nameless, True)):
        assert server.reload(f'ocsp: {option}\n' + own.block(FIRST))
        expect(staple_at(server.port), (own.serial, own.status) if has_staple else None)


@on_both
def test_the_start_needs_a_good_status(binary):
    ca = Authority()
    for config, cause in (
            (ca.issue(status='revoked').block(), "': revoked"),
            (ca.issue(status='unknown').block(), "': unknown"),
            (ca.issue(names_responder=False).block(), 'no available ocsp servers'),
            (f'tls {{ {ca.issue().files()} }}', 'no issuers found')):
        server = Server(binary, config=ALWAYS + config, workers=1, wait=None)
        assert server.wait_for_end() == 1 and cause in server.log, server.log


def test_each_server_starts_from_the_stored_staple_of_the_other():
    for first, second in (WIREBIRD, newest()), (newest(), WIREBIRD):
        ca, web, https = Authority(), free_port(), free_port()
        own = ca.issue()
        config = ALWAYS + own.block(FIRST) + f'store_dir: "{folder()}"\n'
        with Server(first, config=config, workers=1):
            pass
        ca.methods = []
        with Server(second, workers=1, listen=False, wait='ready', config=config + f'''
                listen: "127.0.0.1:-1", https: "127.0.0.1:{https}"
                websocket {{ listen: "127.0.0.1:{web}", {own.block()} }}'''):
            expect([staple_at(web), staple_at(https)], [(own.serial, 'good')] * 2)


def test_a_reload_does_not_wait_and_a_revocation_ends_the_server():
    ca = Authority()
    old, new = ca.issue(), ca.issue()
    server = Server(config=ALWAYS + old.block(FIRST), workers=1)
    assert server.reload(ALWAYS + ca.issue(status='unknown').block(FIRST))
    server.wait_for_line('unknown, checking again')
    ca.is_running.clear()
    assert server.reload(ALWAYS + new.block(FIRST))
    waiting = begin_handshake(server.port, '-state')
    while 'write client hello' not in (line := waiting.stdout.readline()):
        assert line
    Connection(server).secured(old.context()).greeted().logged_in()  # it asks for no staple
    ca.is_running.set()
    expect(staple_in(waiting), (new.serial, 'good'))
    assert not server.reload(ALWAYS + f'tls {{ {new.files()} }}')
    ca.methods = []
    assert server.reload(ALWAYS + new.block(FIRST))
    server.wait_for_line('Bad OCSP status update')
    expect(staple_at(server.port), (new.serial, 'good'))
    new.status, ca.methods = 'revoked', ['POST']
    assert server.wait_for_end() == 1 and "': revoked\n" in server.log, server.log


def test_each_certificate_has_its_staple_and_none_is_required_without_the_option():
    ca = Authority()
    down = Authority(ca)
    down.methods = []
    first = down.issue(MUST_STAPLE)
    second = ca.issue(MUST_STAPLE, hosts='DNS:second')
    with Server(workers=1, config=f'''tls {{ ca_file: "{ca.path}", timeout: 60, {FIRST}
            certs: [{{{first.files()}}}, {{{second.files()}}}] }}''') as server:
        expect(staple_at(server.port), None)
        expect(staple_at(server.port, '-servername', 'second'), (second.serial, 'good'))


def node(binary, kind, own, port, other=None):
    """Its check of an accepted peer has the time that a busy machine needs."""
    tls = own.block('ocsp_peer { verify: false, ca_timeout: 60 }')
    url = f'"nats://127.0.0.1:{other}"'
    fields = {'cluster': f'name: c, pool_size: -1, routes: [{url if other else ""}]',
              'gateway': f'name: g{port}, gateways: [{{name: g{other}, url: {url}}}]'}[kind]
    return Server(binary, workers=1, wait='monitoring', config=f'''ocsp: true, ocsp_cache: false
        connect_error_reports: 1\n{kind} {{ listen: "127.0.0.1:{port}", {fields}\n{tls} }}''')


def test_routes_and_gateways_refuse_a_revoked_server_until_its_reload():
    ca = Authority()
    good, revoked = ca.issue(MUST_STAPLE), ca.issue(MUST_STAPLE, status='revoked')
    for kind in 'cluster', 'gateway':
        here, there = free_port(), free_port()
        with (node(WIREBIRD, kind, good, here, there) as one,
              node(WIREBIRD, kind, revoked, there, here) as other):
            for role in 'client', 'server':
                one.wait_for_line(f'{role} not OCSP valid: Invalid OCSP response status: revoked')
            assert not one.reload_with('ocsp: true,', '')
            assert other.reload_with(revoked.files(), good.files())
            clients = [one.client(), other.client()]
            settle(clients, clients)


def test_nats_server_dials_us_and_we_read_its_staple():
    ca = Authority()
    good, revoked = ca.issue(MUST_STAPLE), ca.issue(MUST_STAPLE, status='revoked')
    here, there = free_port(), free_port()
    ours = node(WIREBIRD, 'cluster', good, here, there)
    theirs = node(newest(), 'cluster', good, there, here)
    settle([ours.client()], [theirs.client()])

    lost, there = Authority(ca), free_port()
    node(newest(), 'cluster', lost.issue(MUST_STAPLE, status='revoked'), there)
    lost.methods = []
    here = free_port()
    node(WIREBIRD, 'cluster', revoked, here, there).wait_for_line('response status: revoked')
    dialling = node(newest(), 'gateway', good, there := free_port(), here := free_port())
    node(WIREBIRD, 'gateway', revoked, here, there).wait_for_line('dials carry no OCSP staple')
    wait_for('the refusal', lambda: dialling.has_logged('Staple from Gateway peer: revoked'))


if __name__ == '__main__':
    main(globals())
