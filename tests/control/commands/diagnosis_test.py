#!/usr/bin/env python3
"""`wirebird top`, `trace` and `bundle`."""

import json
import os
import signal
import subprocess
import tarfile

from tests import harness as server
from tests.accounts.named_client import Client
from tests.control.commands.invoking import (FAILED, NO_RESPONDERS, TIMEOUT, USAGE, file_with,
                                             finish, run, single, start, url_of)
from tests.harness import newest, nodes
from tests.tls import lab

ACCOUNTS = '''accounts { A {
  users: [{user: a, password: p}
          {user: limited, password: p, permissions: {publish: "_INBOX.>"}}]
  mappings: {"old.*": "t.{{wildcard(1)}}"}
} }'''
SEED = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY'
HASH = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW'
JWT = 'eyJ0eXAiOiJKV1QiLCJhbGciOiJlZDI1NTE5LW5rZXkifQ.eyJzdWIiOiJjYW5hcnkifQ.c2lnbmF0dXJl'


def test_top_hides_internal_subjects_on_request():
    node = single()
    client = node.client()
    burst = ''.join(f'PUB {subject} 0\r\n\r\n' * count for subject, count in (
        ('$JS.ACK.x', 90), ('_INBOX.x', 30), ('$SYS.x', 30), ('$KV.bucket.key', 10)))

    def busiest(*more):
        child = start('top', '-s', f'127.0.0.1:{node.http_port}', '--json', '--count', 1, '-n', 1,
                      *more)
        server.wait_for('top', lambda: client.errors_of(burst) or child.poll() is not None)
        row = json.loads(finish(child)[0])
        return [each['subject'][:4] for each in row['subjects'] + row['no_subscriber']]
    server.wait_for('all subjects', lambda: busiest() == ['$JS.'] * 2)
    server.wait_for('the bucket', lambda: busiest('--no-internal') == ['$KV.'] * 2)


def test_no_responders_of_the_jetstream_api_are_explained():
    url = url_of(single())
    for command in 'req', 'trace':
        for subject, cause in (('$JS.API.INFO', 'JetStream is not enabled'),
                               ('$JS.hub.API.INFO', 'that domain'),
                               ('$JS.API.CONSUMER.MSG.NEXT.S.C', 'pull consumer'),
                               ('$JS.API.DIRECT.GET.S', 'allow_direct')):
            assert cause in run(command, '-s', url, subject, '', code=NO_RESPONDERS)
    for subject in 'orders.API.new', '$JS.ACK.S.API.1':
        assert 'JetStream' not in run('req', '-s', url, subject, '', code=NO_RESPONDERS)


def test_top_names_the_busiest_clients_and_subjects_of_all_servers():
    near = nodes.Node(nodes.BINARY, 'near')
    far = nodes.Node(nodes.BINARY, 'far', routes=[near.route_port])
    other = nodes.Node(nodes.OLDEST, 'other', routes=[near.route_port])
    flooder, old = far.client(name='flood\x1b[2Jer'), other.client(name='old')
    reader = far.client(name='reader')
    reader.command('SUB orders.new 1\r\n')
    words = 'top', '-s', f'127.0.0.1:{near.http_port}'

    def screens(*more):
        """Keeps the traffic going while top prints two screens."""
        with open(lab.path_of('top'), 'w+', encoding='utf-8') as out:
            child = start(*words, '--count', '2', *more, stdout=out)

            def has_ended():
                flooder.command('PUB orders.new 1\r\nx\r\n' * 20 + 'PUB ordres 1\r\nx\r\n')
                old.command('PUB legacy 1\r\nx\r\n')
                reader.command('')
                return child.poll() is not None
            server.wait_for('top', has_ended)
            finish(child)
            out.seek(0)
            return out.read()

    wanted = ['"flood?[2Jer" on orders.new', '"reader"', '"old"', 'WITHOUT SUBSCRIBER', 'ordres']

    def shows_all():
        text = screens()
        assert '\x1b' not in text
        return all(each in text for each in wanted)
    server.wait_for('all lists', shows_all)

    def json_has_the_busiest_subject():
        rows = {row['server']: row
                for row in map(json.loads, screens('--json', '-n', 1).splitlines())}
        return set(rows) == {'near', 'far', 'other'} and rows['far']['connections'] == 2 and [
            each['subject'] for each in rows['far']['subjects']] == ['orders.new']
    server.wait_for('the lists in JSON', json_has_the_busiest_subject)
    for hiding in ('--limit', '0'), ('--account', 'a&b'):
        assert 'orders.new' not in run(*words, '--count', '1', *hiding)
    run(*words, '--by', 'size', code=USAGE)


def trace(node, *words, user='a', **how):
    return start('trace', *words, '-s', f'{user}:p@{url_of(node)}', **how)


def test_trace_follows_a_message_across_servers_without_delivering_it():
    for first, second in (nodes.BINARY, newest()), (newest(), nodes.BINARY):
        near = nodes.Node(first, 'near', ACCOUNTS)
        far = nodes.Node(second, 'far', ACCOUNTS, [near.route_port])
        here, there = Client(near, 'a', 'he\x1bre', 't.*'), Client(far, 'a', 'there', 't.a q')
        near.wait_for_interest('t.a')
        lines = finish(trace(near, 'old.a'))[0].splitlines()
        assert lines[0] == 'near' and lines[1].startswith('  received old.a from client'), lines
        assert lines[2] == '  mapped to t.a', lines
        assert any(each.endswith('"he?re", subscription t.*') for each in lines), lines
        route = lines.index('  to route far')
        assert lines[route + 1] == '    far', lines
        assert lines[route + 3].endswith('"there", subscription t.a, queue group q'), lines
        events = finish(trace(near, 't.a', 'real', '--deliver', '--json'))[0].splitlines()
        assert {json.loads(each)['server']['name'] for each in events} == {'near', 'far'}
        assert (here.take().body, there.take().body) == ('real', 'real')
        assert 'reaches no subscriber' in finish(trace(near, 'misspelt'), NO_RESPONDERS)[1]
        assert 'Permissions Violation' in finish(trace(near, 't.a', user='limited'), FAILED)[1]
    finish(trace(near, 't.*'), USAGE)
    finish(trace(near, 't.a', '-H', 'Nats-Trace-Only: false'), USAGE)


def test_trace_sends_nothing_to_a_server_that_would_deliver_it():
    node = single(ACCOUNTS, nodes.OLDEST)
    reader = Client(node, 'a', 'reader', 't.a')
    assert 'cannot trace' in finish(trace(node, 't.a', 'traced'), FAILED)[1]
    reader.publish_with('t.a', {}, 'first')
    assert reader.take().body == 'first'


def test_trace_shows_a_server_that_does_not_report():
    near = nodes.Node(nodes.BINARY, 'near', ACCOUNTS)
    far = nodes.Node(newest(), 'far', ACCOUNTS, [near.route_port])
    Client(far, 'a', 'there', 't.a')
    near.wait_for_interest('t.a')
    far.child.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, far.child.pid, os.WSTOPPED | os.WNOWAIT)
    assert '  to route far\n    (no report)' in finish(trace(near, 't.a', '-t', '3s'), TIMEOUT)[0]


def bundle(*words, **how):
    """Returns the members by their names, and the error output."""
    folder = lab.path_of(f'bundle-{server.free_port()}')
    folder.mkdir()
    out, error = finish(start('bundle', *words, cwd=folder, **how))
    path = folder / out.strip()
    assert path.stat().st_mode & 0o777 == 0o600
    subprocess.run(['tar', '-tzf', path], check=True, stdout=subprocess.DEVNULL)
    with tarfile.open(path) as archive:
        return {each.name.split('/', 1)[1]: archive.extractfile(each).read().decode()
                for each in archive}, error


def test_a_bundle_has_every_part_and_no_secret():
    for log_format in 'text', 'json':
        log, port = lab.path_of(log_format + '.log'), server.free_port()
        included = file_with('users.conf', 'users: [{user: ann, password: $FROM_ENVIRONMENT}\n'
                             f'{{user: bob, password: "{HASH}"}}\n'
                             '{user: cy, password: "canary\\"quoted"}]')
        text = f'''http: "127.0.0.1:{port}", http_base_path: /base, log_file: "{log}"
            log_format: {log_format}, debug: true, trace: true, server_name: bundled
            listen: "127.0.0.1:{(client_port := server.free_port())}"
            authorization {{ include "{os.path.basename(included)}" }}
            cluster {{ listen: "127.0.0.1:{server.free_port()}", name: c
              authorization {{ user: route, password: canary-cluster }}
              routes: ["nats://route:canary-route@127.0.0.1:1"] }}\n'''
        path, env = file_with('bundled.conf', text), {'FROM_ENVIRONMENT': 'canary-environment'}
        node = start('-c', path, env=env)

        def logged(words, log=log):
            server.wait_for(words, lambda: log.exists() and words in log.read_text())
        logged('Server is ready')
        name = f'careless canary-route canary"quoted {SEED} tls://u:canary-url@host'
        client = server.connect(client_port, user='ann', name=name,
                                **{'pass': 'canary-environment'})
        client.command(f'SUB {JWT} 1\r\nSUB canary-cluster.* 2\r\nPUB a 14\r\ncanary-payload\r\n')
        file_with('bundled.conf', text + 'routes: $canary-broken\n')
        node.send_signal(signal.SIGHUP)
        for words in 'canary-payload', 'canary-broken':
            logged(words)
        file_with('bundled.conf', text)

        def complete_bundle(path=path, env=env):
            found, error = bundle('-c', path, env=env)
            return not error and 'careless' in found['endpoints/connz.json'] and found
        members = server.wait_for('a bundle with every part', complete_bundle)
        for member, content in members.items():
            for secret in 'canary', SEED, HASH, JWT[:30]:
                assert secret not in content, (member, content[content.find(secret) - 99:][:200])
        documents = {name: json.loads(content) for name, content in members.items()
                     if name.endswith('.json')}
        assert documents['endpoints/varz.json']['server_name'] == 'bundled'
        assert 'endpoints/streamz.json' in documents
        assert documents['endpoints/connz.json']['connections'][0]['name'].startswith('careless')
        assert 'wirebird_' in members['endpoints/metrics.txt']
        assert 'user: "ann"' in members['wirebird.conf']
        assert 'huge_pages' in members['host-check.txt']
        assert 'Server is ready' in members['wirebird.log']
        assert 'Failed to reload' in members['wirebird.log']
        client.close()


def test_a_bundle_of_a_dead_server_says_what_is_missing():
    journal = file_with('bin/journalctl', '''#!/bin/sh
        echo "$*: the last line, canary"
        echo "wirebird: variable reference for 'canary2' on line 1 can not be found"
        echo "/etc/a.conf:3:7: unknown field canary3"
        echo "wirebird: base/arena.cc:12: take: a failed check"''')
    os.chmod(journal, 0o755)
    broken = file_with('broken.conf', 'authorization { token: canary }\nport: $UNSET_VARIABLE')
    words = '-c', broken, '-s', '127.0.0.1:1'
    members, error = bundle(*words, env={'PATH': os.path.dirname(journal)})
    assert 'UNSET_VARIABLE' in error and set(members) == {'host-check.txt', 'wirebird.log',
                                                          'summary.txt'}
    assert '-u wirebird' in members['wirebird.log'] and 'canary' not in members['wirebird.log']
    assert 'a.conf:3:7' in members['wirebird.log'] and 'a failed check' in members['wirebird.log']
    assert 'without configuration' in members['summary.txt']
    assert 'without endpoints: 127.0.0.1:1: Connection refused' in members['summary.txt']

    long_log = file_with('long.log', ''.join(f'{n:07} {"x" * 991}\n' for n in range(9000)))
    lines = bundle(*words, '--log', long_log)[0]['wirebird.log'].splitlines()
    assert 8000 < len(lines) < 9000 and len(lines[0]) == 999 and lines[-1].startswith('0008999')
    assert 'not a regular file' in bundle(*words, '--log', '/dev/zero')[0]['summary.txt']
    kept = file_with('kept', 'precious')
    assert 'File exists' in run('bundle', *words, '--log', kept, '-o', kept, code=FAILED)
    assert lab.path_of('kept').read_text() == 'precious'


if __name__ == '__main__':
    nodes.main(globals())
