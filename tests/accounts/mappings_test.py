#!/usr/bin/env python3
"""Subject mappings in running servers, beside the newest nats-server."""

import collections
import itertools
import pathlib
import signal

from tests.accounts.named_client import Client
from tests.harness import expect, newest, nodes
from tests.harness.nodes import BINARY, Node

USERS = '''authorization {users: [{user: a, password: p}
  {user: limited, password: p, permissions: {publish: {deny: [denied, secret]}}}]}
'''
FUNCTIONS = ['$2.$1', '{{partition(7,1,2)}}', '{{partition(1000,2)}}', '{{partition(1000)}}',
             '{{split(1,-)}}', '{{split(1,ab)}}', '{{split(1,)}}',
             *(f'{{{{{name}(1,{size})}}}}' for size in (0, 1, 2, 3) for name in (
                 'left', 'right', 'splitFromLeft', 'splitFromRight', 'sliceFromLeft',
                 'sliceFromRight'))]


def arrivals(sender, reader, subjects):
    """Publishes in one write, and returns the subject that each message arrives with, or None."""
    sender.execute(''.join(f'PUB {subject} 5\r\n{n:05}\r\n' for n, subject in enumerate(subjects))
                   + 'PUB end 0\r\n\r\n')
    found = {}
    while (message := reader.take()).subject != 'end':
        assert not found or int(message.body) > next(reversed(found)), 'out of order'
        found[int(message.body)] = message.subject
    return [found.get(n) for n in range(len(subjects))]


def mapped(binary, mappings, subjects, user='a', cluster=None):
    node = Node(binary, 'n', f'{USERS}mappings {{\n{mappings}\n}}', cluster=cluster)
    return arrivals(Client(node, user, 'sender'), Client(node, 'a', 'reader', '>'), subjects)


def test_every_function_gives_the_subject_of_nats_server():
    mappings = '\n'.join(f'"f{n}.*.*.>": "to.{each}.>"' for n, each in enumerate(FUNCTIONS))
    tokens = [''.join(each) for size in range(1, 5)
              for each in itertools.product('ab-', repeat=size)]
    subjects = [f'f{n}.{token}.k{len(token)}.x.y' for n in range(len(FUNCTIONS))
                for token in tokens]
    subjects += ['f0', 'f0.a', 'f0.a.b']  # too short for the source
    theirs = mapped(newest(), mappings, subjects)
    for subject, one, other in zip(subjects, mapped(BINARY, mappings, subjects), theirs):
        expect((subject, one), (subject, other))


def test_a_mapping_applies_once_in_its_cluster_and_before_permissions():
    mappings = '''c1: c2, c2: c3, denied: open, source: secret
        here: [{dest: east, weight: 100, cluster: east}, {dest: other, weight: 100}]
        there: [{dest: west, weight: 100, cluster: west}]'''
    subjects = 'c1 c2 denied source here there'.split()
    for binary in newest(), BINARY:
        expect(mapped(binary, mappings, subjects, 'limited', 'east'),
               ['c2', 'c3', 'open', None, 'east', 'there'])


def test_weights_and_random_tokens_divide_messages_that_arrive_together():
    mappings = '''w: [{dest: a, weight: 20}, {dest: b, weight: 50}]
        lossy: [{dest: lossy, weight: 30}], r: "r.{{random(2)}}"'''
    subjects = ['w'] * 4000 + ['lossy'] * 4000 + ['r'] * 4000
    shares = {'a': 800, 'b': 2000, 'w': 1200, 'lossy': 1200, None: 2800, 'r.0': 2000, 'r.1': 2000}
    for binary in newest(), BINARY:
        counts = collections.Counter(mapped(binary, mappings, subjects))
        expect(set(counts), set(shares))
        # More than seven standard deviations.
        assert all(abs(counts[key] - shares[key]) < 240 for key in shares), counts


def test_the_most_specific_mapping_wins():
    mappings = '">": "all.>", "ov.*": star, "ov.a": literal, end: end'
    expect(mapped(BINARY, mappings, ['ov.a', 'ov.b', 'ov.a.b']), ['literal', 'star', 'all.ov.a.b'])


def test_a_reload_changes_adds_and_removes_mappings_for_connected_clients():
    node = Node(BINARY, 'n', USERS + 'mappings {a: one, b: one}', cluster=None)
    sender, reader = Client(node, 'a', 'sender'), Client(node, 'a', 'reader', '>')
    expect(arrivals(sender, reader, 'abc'), ['one', 'one', 'c'])
    file = pathlib.Path(node.child.args[node.child.args.index('-c') + 1])
    file.write_text(file.read_text().replace('a: one, b: one', 'a: two, c: two'))
    node.child.send_signal(signal.SIGHUP)
    node.wait_for_line('Reloaded server configuration')
    expect(arrivals(sender, reader, 'abc'), ['two', 'b', 'two'])


def test_a_message_from_a_route_is_not_mapped_again():
    text = USERS + 'mappings {c1: c2, c2: c3}'
    near = Node(newest(), 'near', text)
    far = Node(BINARY, 'far', text, [near.route_port])
    for one, other in (near, far), (far, near):
        subjects = 'c2', 'c3', 'end'
        reader = Client(other, 'a', 'reader', *subjects)
        for subject in subjects:  # a new route gets them in any order
            one.wait_for_interest(subject)
        expect(arrivals(Client(one, 'a', 'sender'), reader, ['c1']), ['c2'])


if __name__ == '__main__':
    nodes.main(dict(globals()))
