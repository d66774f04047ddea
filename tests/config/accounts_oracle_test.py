#!/usr/bin/env python3
"""What `-t` says about accounts and mappings, beside the newest nats-server."""

import re
import subprocess
import sys

from tests import harness as server
from tests.tls import lab

LOGIN = 'authorization {users: [{user: u, password: p}]}\n'
EXPORTS = ('{stream: "s.>"}, {stream: private, accounts: [B]}, {service: "q.>"}, '
           '{service: "who.*.>", account_token_position: 2}')


def exporting(entry):
    return f'accounts {{ B {{}}\nS {{exports: [{entry}]}} }}'


def importing(*entries):
    return (f'accounts {{ B {{}}, S {{exports: [{EXPORTS}]}}\n'
            f'A {{imports: [{", ".join(entries)}]}} }}')


def stream(subject, more='', account='S'):
    return f'{{stream: {{account: {account}, subject: "{subject}"}}, {more}}}'


def service(subject, more='', account='S'):
    return stream(subject, more, account).replace('stream', 'service', 1)


def mutual(kind, mine, theirs):
    """A and B import from each other. `mine`, `theirs`: subject and local subject."""
    def account(name, other, names):
        entry = kind(names[0], f'to: "{names[1]}"', other)
        return f'{name} {{exports: [{{{kind.__name__}: ">"}}], imports: [{entry}]}}'
    return f'accounts {{\n{account("A", "B", mine)}, {account("B", "A", theirs)} }}'


def in_account(field):
    return f'accounts {{\nA {{ {field} }} }}'


def mapping(entry):
    return f'\nmappings {{ {entry} }}'


VALID = [
    exporting('{service: a, response_type: Stream, threshold: "1s", allow_trace: true}'),
    exporting('{service: a, latency: {sampling: "50%", subject: r}}, {service: b, latency: r}'),
    exporting('{service: a, latency: {sampling: headers, subject: r}}'),
    exporting('{stream: a}, {stream: a, accounts: [B]}, {}'),
    importing(stream('s.>', 'prefix: "p."'), stream('s.*.*', 'to: "$2.{{wildcard(1)}}"')),
    importing(stream('s.a', 'to: b, allow_trace: true'), service('q.a', 'to: "m.>", share: true')),
    importing(service('who.A.>', 'to: "who.>"'), service('q.a', 'to: x'), service('q.a', 'to: y')),
    mutual(service, 'aa', 'bb'),
    mutual(stream, 'ax', 'by'),
    in_account('exports: [{service: a}], imports: [{service: {account: A, subject: a}}]'),
    in_account('limits {max_conn: -1, max_subs: 0, max_payload: 1k, max_leafs: 2}'),
    in_account('msg_trace: t, jetstream: enabled'),
    in_account('trace_dest: {dest: t, sampling: "5%"}'),
    in_account('nkey: ADMB22B4NQU27GI3KP6XUEFM5RSMOJY4O75NCP2P5JPQC2NGQNG6NJX2'),
    mapping('"a.*.*": "b.{{partition(3,1,2)}}.{{left(1,2)}}", c: {dest: d, weight: 5}, e: []'),
    mapping('a: [{dest: b, weight: 100%}, {destination: c, weight: 100, cluster: east}]'),
]

# Each has its error on line 2.
INVALID = [
    *map(exporting, (
        'a', '{stream: 5}', '{stream: a, misspelt: 1}', '{stream: a, accounts: [Z]}',
        '{stream: a, accounts: B}', '{stream: a, response_type: stream}',
        '{stream: a, latency: r}', '{stream: a, allow_trace: true}', '{stream: a, service: b}',
        '{service: a, response: many}', '{service: a, response: 1}',
        '{service: a, response: stream, response_type: stream}', '{service: a, threshold: 5}',
        '{service: a, threshold: soon}', '{service: "a.b", account_token_position: 2}',
        '{stream: "a.*", account_token_position: 3}', '{service: a, latency: 5}',
        '{service: a, latency: {sampling: 0, subject: r}}', '{service: a, latency: {sampling: 5}}',
        '{service: a, latency: {sampling: few, subject: r}}', '{service: a, latency: "r.*"}',
        '{service: "a.*", latency: a.r}', '{service: a, latency: r, response: stream}')),
    *map(importing, (
        'a', '{stream: a}', '{service: {account: S}}', stream('s.a', 'misspelt: 1'),
        stream('other'), stream('>'), stream('private'), stream('q.a'), stream('s.a', '', 'Z'),
        stream('s.a', 'prefix: "p.*"'), stream('s.a', 'prefix: p, to: t'), stream('s.*', 'to: x'),
        stream('s.>', 'to: x'), stream('s.*', 'to: "$2"'), stream('s.*', 'to: "{{left(1,1)}}"'),
        service('s.a'), service('who.B.>'), service('who.*.>'), service('q.*', 'to: x'),
        service('q..a'), service('q.a', 'allow_trace: true'), service('q.a', 'share: 1'))),
    importing(stream('s.a'), stream('s.a', 'to: b')),
    importing(service('q.a', 'to: x'), service('q.b', 'to: x')),
    mutual(service, 'aa', 'aa'), mutual(stream, 'aa', 'aa'), mutual(service, 'xa', 'ax'),
    mutual(service, ('a.*', 'a.*'), ('*.b', '*.b')),
    *map(in_account, (
        'exports: {}', 'imports: a', 'limits: 5', 'limits {max_con: 1}', 'limits {max_conn: a}',
        'nkey: A', 'msg_trace: "a.*"', 'msg_trace: 5', 'msg_trace {dest: t, sampling: few}',
        'msg_trace {to: t}', 'msg_trace {sampling: 5}', 'mappings: 5')),
    *map(mapping, (
        '"a..b": c', 'a: 5', 'a: "b.>"', '"a.*": "b.*"', '"a.*": "b.$2"', 'a: "b.$1"',
        '"a.*": "{{unknown(1)}}"', '"a.*": "{{split(1)}}"', '"a.*": "{{wildcard(x)}}"', 'a: "b c"',
        'a: [{dest: b}]', 'a: [{dest: b, weight: 101}]', 'a: [{dest: b, weight: few}]',
        'a: [{dest: b, weight: 1, misspelt: 1}]',
        'a: [{dest: b, weight: 60}, {dest: c, weight: 60}]',
        'a: [{dest: b, weight: 1}, {dest: b, weight: 1}]')),
]


def check(binary, text):
    """Returns the exit code of `-t`, and the reasons with their line numbers."""
    path = lab.path_of('accounts.conf')
    path.write_text(text + '\n' + LOGIN)
    ended = subprocess.run([binary, '-t', '-c', path], capture_output=True, text=True,
                           timeout=server.PATIENCE, check=False)
    found = re.findall(r'accounts\.conf:(\d+):\d+: (.*)', ended.stderr + ended.stdout)
    return ended.returncode, {reason: int(line) for line, reason in found}


def newest():
    if not lab.newest_oracle():
        raise server.Skipped('important: there is no nats-server from 2.12 on')
    return lab.newest_oracle()


def test_valid_files_pass_both_checks():
    for text in VALID:
        lab.expect((text, check(newest(), text)), (text, (0, {})))
        lab.expect((text, check(lab.ours(), text)), (text, (0, {})))


def test_invalid_files_are_refused_with_the_line_and_the_reason_of_nats_server():
    for text in INVALID:
        code, reasons = check(lab.ours(), text)
        assert code == 1 and set(reasons.values()) == {2}, (text, reasons)
        # nats-server reads the fields of a block in random order, so its reasons vary.
        first = next(iter(reasons)).split('; hint: ')[0]
        assert any(first in check(newest(), text)[1] for _ in range(200)), (
            text, first, check(newest(), text))


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
