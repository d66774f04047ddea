#!/usr/bin/env python3
"""`wirebird pub`, `sub`, `req`, `reply`, `services`, `top` and `bench`: what they print, and the
exit codes that scripts rely on."""

import json
import os
import socket
import subprocess
import sys

from tests import harness as server

BINARY = os.environ['WIREBIRD_BINARY']
DONE, FAILED, USAGE, NO_RESPONDERS, TIMEOUT = range(5)


def command(*words, at=None, **how):
    """Starts a command, for a server if it is given."""
    where = {'NATS_URL': f'nats://127.0.0.1:{at.port}'} if at else {}
    return subprocess.Popen([BINARY, *words], text=True, stdin=subprocess.PIPE,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            env=os.environ | where, **how)


def run(*words, at=None, text=None):
    """Exit code and output."""
    with command(*words, at=at) as child:
        out, error = child.communicate(text, timeout=server.PATIENCE)
    assert child.returncode in (DONE, NO_RESPONDERS) or error, words
    return child.returncode, out


def subscriptions(one):
    return one.get('/subsz').json['num_subscriptions']


def with_server(test):
    def play():
        one = server.Server(BINARY)
        test(one)
    return play


@with_server
def test_messages_go_from_pub_to_sub(one):
    before = subscriptions(one)
    with command('sub', 'a.*', '--count', '3', '--json', at=one) as reader:
        server.wait_for('the subscription', lambda: subscriptions(one) == before + 1)
        assert run('pub', 'a.b', 'text', '-H', 'Name: value', '--reply', 'r', at=one)[0] == DONE
        assert run('pub', 'a.c', '--count', '2', at=one, text='a\nb')[0] == DONE
        out, _ = reader.communicate(timeout=server.PATIENCE)
    lines = [json.loads(line) for line in out.splitlines()]
    more = {'subject': 'a.c', 'data': 'a\nb'}
    assert lines == [{'subject': 'a.b', 'reply': 'r', 'headers': ['Name: value'], 'data': 'text'},
                     more, more], lines
    assert run('sub', 'a', '--timeout', '0.1', at=one)[0] == TIMEOUT


@with_server
def test_sub_ends_when_its_output_is_closed(one):
    before = subscriptions(one)
    with command('sub', 'a', '--timeout', '30', at=one) as reader:
        reader.stdout.close()
        server.wait_for('the subscription', lambda: subscriptions(one) == before + 1)
        assert run('pub', 'a', 'x', '--json', at=one) == (DONE, '{"subject":"a","data":"x"}\n')
        assert reader.wait() == FAILED


@with_server
def test_requests_get_answers(one):
    before = subscriptions(one)
    assert run('req', 'hello', 'hi', at=one)[0] == NO_RESPONDERS
    with command('reply', 'hello', 'world', '--count', '2', '--json', at=one) as responder:
        server.wait_for('the responder', lambda: subscriptions(one) == before + 1)
        assert run('req', 'hello', at=one, text='') == (DONE, 'world\n')
        assert run('req', 'hello', 'hi', '--replies', '2', '-t', '4', at=one) == (
            TIMEOUT, 'world\n')
        assert responder.wait(server.PATIENCE) == DONE
        assert [json.loads(line)['data'] for line in responder.stdout] == ['', 'hi']
    script = 'echo "$NATS_SUBJECT: $(cat)"; [ $NATS_SUBJECT = cfg.a ]'
    with command('reply', 'cfg.*', '--exec', script, '--reconnect', '0', at=one):
        server.wait_for('the responder', lambda: subscriptions(one) == before + 1)
        assert run('req', 'cfg.a', 'hi', at=one) == (DONE, 'cfg.a: hi\n')
        code, out = run('req', 'cfg.b', 'hi', '--json', at=one)
        assert code == FAILED
        assert 'Nats-Service-Error-Code: 500' in json.loads(out)['headers'], out
        one.kill()


@with_server
def test_services_are_those_that_answer_discovery(one):
    assert run('services', '--json', at=one) == (NO_RESPONDERS, '')
    client = one.client()
    client.command('SUB $SRV.STATS 1\r\n')
    stats = json.dumps({'name': 'hello', 'id': 'X', 'version': '1.2.3', 'endpoints': [
        {'name': 'a', 'num_requests': 5, 'num_errors': 1}, {'name': 'b', 'num_requests': 2}]})
    with command('services', '--json', at=one) as lister:
        line = client.read_through(b' 0\r\n\r\n').decode().split()
        client.command(f'PUB {line[-2]} {len(stats)}\r\n{stats}\r\n')
        out, _ = lister.communicate(timeout=server.PATIENCE)
    found = json.loads(out)
    assert found.pop('rtt_ms') > 0
    assert found == {'name': 'hello', 'version': '1.2.3', 'id': 'X', 'requests': 7, 'errors': 1}


@with_server
def test_top_shows_each_server(one):
    code, out = run('top', '--json', '--count', '2', '--server', f'127.0.0.1:{one.http_port}')
    rows = [json.loads(line) for line in out.splitlines()]
    assert code == DONE and len(rows) == 2 and rows[0]['connections'] == 0, out


def test_a_login_comes_from_the_url():
    one = server.Server(BINARY, '--user', 'a b', '--pass', 'c@d')
    url = f'127.0.0.1:{one.port}'
    assert run('pub', 'x', 'y', '-s', 'nats://a%20b:c%40d@' + url)[0] == DONE
    assert run('pub', 'x', 'y', '-s', url)[0] == FAILED


def test_a_server_that_requires_tls_gets_no_password_in_clear():
    with socket.create_server(('127.0.0.1', 0)) as listener:
        listener.settimeout(server.PATIENCE)
        url = f'user:sesame@127.0.0.1:{listener.getsockname()[1]}'
        with command('pub', '-s', url, 'a', 'b') as child, listener.accept()[0] as peer:
            peer.settimeout(server.PATIENCE)
            peer.sendall(b'INFO {"tls_required":true}\r\n')
            assert peer.recv(1) == b'\x16'  # a TLS handshake record
            peer.shutdown(socket.SHUT_WR)
            assert 'TLS handshake' in child.communicate(timeout=server.PATIENCE)[1]
    assert child.returncode == FAILED


def test_wrong_words_and_help():
    for name in ('pub', 'sub', 'req', 'reply', 'register', 'services', 'top', 'trace', 'bundle',
                 'lb', 'reload', 'status', 'check'):
        code, out = run(name, '--help')
        assert code == DONE and out.startswith(f'Usage: wirebird {name}'), out
        assert run(name, '--nonsense')[0] == USAGE
    assert run('pub', 'a b', 'text', '-s', '127.0.0.1:1')[0] == FAILED  # nothing listens there
    assert run('bench', '--help')[0] == DONE


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
