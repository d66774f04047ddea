#!/usr/bin/env python3
"""monitor_authorization: endpoints, guesses, reloads, peers, the dashboard and the commands."""

import base64
import http.client
import itertools
import json
import os
import re
import subprocess
import tarfile

from tests import harness
from tests.control.insight.browser import Browser
from tests.control.insight.stage import by
from tests.harness import WIREBIRD, Server, expect, nodes, wait_for

HASH = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW'  # of U*U
PASSWORD, TOKEN = 'sé:cret w@rd', 'token-for-prometheus'
LOGINS = f'''monitor_authorization {{
  users: [{{user: bob, password: "{HASH}"}}, {{user: ann, password: "{PASSWORD}"}}]
  token: "{TOKEN}"
}}
'''


def basic(text):
    return 'Basic ' + base64.b64encode(text.encode()).decode()


ANN = basic('ann:' + PASSWORD)


def get(server, target, login=None, source='127.0.0.1', port=None):
    connection = http.client.HTTPConnection('127.0.0.1', port or server.http_port,
                                            harness.PATIENCE, (source, 0))
    connection.request('GET', target, headers={'Authorization': login} if login else {})
    response = connection.getresponse()
    response.text = response.read().decode()
    connection.close()
    return response


def refusals(server):
    found = re.findall(r'^wirebird_monitor_login_refusals_total{reason="(\w+)"} (\d+)$',
                       get(server, '/metrics', ANN).text, re.M)
    return {reason: int(count) for reason, count in found}


def test_everything_but_the_health_check_needs_a_login():
    port = harness.free_port()
    server = Server(config=LOGINS + f'control_listen: "127.0.0.1:{port}"')
    for target in '/', '/varz', '/metrics', '/tierz', '/live.js', '/%76arz?/healthz':
        refused = get(server, target)
        expect((refused.status, get(server, target, port=port).status), (401, 401))
        assert refused.getheader('WWW-Authenticate').startswith('Basic realm=')
        for login in ANN, basic('bob:U*U'), 'bearer  ' + TOKEN, basic(':' + TOKEN):
            expect(get(server, target, login).status, 200)
    for login in (basic('ann:'), basic('ann:U*U'), basic('bob:' + HASH), basic('eve:U*U'), 'Basic',
                  basic('ann:' + TOKEN), basic('bob:U*U\0x'), 'Bearer U*U', 'Bearer', 'Basic !',
                  TOKEN):
        expect(get(server, '/varz', login).status, 401)
    expect(get(server, '/healthz/../varz').status, 301)
    expect(get(server, '/healthz').text, '{"status":"ok"}')
    expect(get(server, '/healthz?stream=s').text, '{"status":"unavailable"}')
    expect(get(server, '/healthz?account=A&stream=s').status, 401)
    assert 'must not be empty' in get(server, '/healthz?stream=s', ANN).text


def test_other_sites_cannot_use_the_login_of_a_browser():
    server = Server(config=LOGINS)
    embedded = get(server, '/varz?callback=steal', ANN)
    assert 'server_id' in json.loads(embedded.text)
    expect(embedded.getheader('Cross-Origin-Resource-Policy'), 'same-origin')
    expect(get(server, '/varz', ANN).getheader('Access-Control-Allow-Origin'), None)


def test_guesses_lock_out_only_their_own_address():
    server = Server(config=LOGINS + 'monitor_allow: ["127.0.0.0/30"]')
    for _ in range(30):  # A browser asks without a login first, which is no guess.
        expect(get(server, '/varz', source='127.0.0.2').status, 401)
    numbers = itertools.count()

    def is_right_password_refused():
        get(server, '/healthz', basic(f'ann:wrong{next(numbers)}'), '127.0.0.2')
        return get(server, '/varz', ANN, '127.0.0.2').status == 429
    assert not is_right_password_refused()
    wait_for('the limit', is_right_password_refused)
    server.wait_for_line('too many failed monitoring logins from 127.0.0.2')
    expect(get(server, '/healthz', ANN, '127.0.0.2').status, 200)
    expect(get(server, '/varz', ANN).status, 200)
    expect(get(server, '/varz', ANN, '127.0.0.9').status, 403)
    assert refusals(server)['throttled'] > 0


def test_an_old_password_is_one_guess_and_its_refusals_are_counted_and_logged():
    server = Server(config=LOGINS)
    for _ in range(15):
        for login in basic('ann:old'), basic('bob:old'), 'Bearer old', None:
            expect(get(server, '/varz', login).status, 401)
    expect(refusals(server), {'missing': 15, 'throttled': 0, 'wrong': 45})
    server.wait_for_line('wrong token')
    expect(re.findall(r'\[WRN\] Monitoring login from 127.0.0.1 refused: (.*)', server.log),
           ['wrong password of user "ann"', 'wrong password of user "bob"', 'wrong token'])
    server.kill_child('wirebird-control')
    server.wait_for_line('it is started again')
    server.wait_for_status('/healthz')
    expect(refusals(server)['wrong'], 45)
    assert server.reload_with(PASSWORD, 'old')
    expect(get(server, '/varz', basic('ann:old')).status, 200)


def test_a_hash_that_cannot_be_verified_admits_nobody():
    hashed = '$apr1$Zl1Fh2xU$0123456789abcdefghijk.'
    server = Server(config=f'monitor_authorization {{ user: ann, password: "{hashed}" }}')
    for login in None, basic('ann:' + hashed), basic('ann:!'):
        expect(get(server, '/varz', login).status, 401)
    checked = subprocess.run([WIREBIRD, '-t', '-c', server.file], capture_output=True, text=True)
    for text in checked.stderr, server.read_log():
        assert 'the password of "ann" is a hash that the server cannot' in text, text
        assert hashed not in text
    assert server.reload_with('user: ann, password', 'token')
    server.wait_for_line('the token is a hash that the server cannot verify')
    expect(get(server, '/varz', 'Bearer ' + hashed).status, 401)


def test_a_reload_adds_and_changes_logins_but_does_not_remove_them_all():
    server = Server(config='')
    assert server.reload(LOGINS)
    expect([get(server, '/varz', each).status for each in (None, basic('bob:U*U'))], [401, 200])
    assert server.reload('monitor_authorization { user: bob, password: another }')
    assert not server.reload('')
    logins = None, ANN, basic('bob:U*U'), basic('bob:another')
    expect([get(server, '/varz', each).status for each in logins], [401, 401, 401, 200])
    assert not any(secret in server.read_log() for secret in (PASSWORD, TOKEN, HASH, 'another'))


def test_incomplete_logins_are_refused():
    file = harness.folder() / 'server.conf'
    for block in ('{}', 'true', '{users: []}', '{user: a}', '{password: p}', '{token: ""}',
                  '{user: "a:b", password: p}', '{users: [{password: p}]}',
                  '{user: a, password: p, users: [{user: a, password: q}]}'):
        file.write_text('monitor_authorization: ' + block)
        done = subprocess.run([WIREBIRD, '-t', '-c', file], capture_output=True, text=True)
        assert done.returncode == 1 and 'monitor_authorization' in done.stderr, (block, done)


def test_peers_show_the_node_only_to_viewers_who_have_logged_in():
    system = 'accounts { SYS { users: [{user: sys, password: sys}] } }\nsystem_account: SYS\n'
    opened = nodes.Node(WIREBIRD, 'open', system, workers=1)
    first, _ = (nodes.Node(WIREBIRD, name, system + LOGINS, [opened.route_port], workers=1)
                for name in ('first', 'second'))

    def second_at(node):
        return by('name', json.loads(get(node, '/tierz', ANN).text)['nodes']).get('second', {})
    wait_for('the details', lambda: 'traffic' in second_at(first))
    wait_for('the refusal', lambda: second_at(opened).get('needs_login'))
    second = second_at(opened)
    assert not {'traffic', 'rates', 'status', 'version'} & set(second)
    target = f'/tierz?node={second["id"]}&endpoint=connz'
    expect([get(node, target, ANN).status for node in (opened, first)], [403, 200])
    # A reader that knows only this list must find no viewer in it.
    nodez = opened.client('sys').request(f'$SYS.REQ.SERVER.{second["id"]}.NODEZ').body
    expect(json.loads(nodez)['data']['monitor_allow'], ['none'])
    assert HASH not in nodez

    browser = Browser()
    try:
        browser.visit(f'http://bob:U*U@127.0.0.1:{first.http_port}/')
        browser.wait_for_text('#state', '3 nodes up')
        browser.visit(f'http://127.0.0.1:{opened.http_port}/')
        browser.wait_for_text('body', 'whose monitoring needs a login')
    finally:
        browser.close()


def test_the_commands_log_in():
    server = Server(config=LOGINS + 'server_name: locked')
    address = f'127.0.0.1:{server.http_port}'

    def run(*words, **environment):
        return subprocess.run([WIREBIRD, *words], capture_output=True, text=True,
                              env=os.environ | environment, timeout=120)
    render = 'lb', 'render', 'haproxy', '-s'
    assert 'locked' in run(*render, address, '--login', 'ann:' + PASSWORD).stdout
    assert 'locked' in run(*render, address, WIREBIRD_MONITOR_LOGIN=TOKEN).stdout
    assert 'locked' in run('top', '--count', '1', '-s', f'http://bob:U%2AU@{address}').stdout
    assert 'status 401' not in run('services', '-m', address, '--token', TOKEN).stderr
    assert 'status 401' in run('services', '-m', address, NATS_TOKEN=TOKEN).stderr
    expect(run('services', '-m', address, '--login', TOKEN).returncode, 3)  # there are none
    assert 'locked' in run('--login', TOKEN, 'status', '-s', 'http://' + address).stdout
    refused = run(*render, f'ann:mistyped@{address}').stderr
    assert 'WIREBIRD_MONITOR_LOGIN' in refused and 'mistyped' not in refused, refused

    file, bundle = harness.folder() / 'server.conf', harness.folder() / 'bundle.tar.gz'
    file.write_text(LOGINS + f'http: "{address}"')
    expect(run('bundle', '-c', file, '-o', bundle, '-l', os.devnull).returncode, 0)
    with tarfile.open(bundle) as archive:
        text = ''.join(archive.extractfile(one).read().decode() for one in archive if one.isfile())
    assert '"locked"' in text and not any(secret in text for secret in (PASSWORD, TOKEN, HASH))


if __name__ == '__main__':
    harness.main(globals())
