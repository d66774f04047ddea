#!/usr/bin/env python3
"""A very large configuration file. Sanitizers would need several minutes for it."""

import sys
from unittest import mock

from tests import harness as server
from tests.tls import lab
from tests.tls.lab import Client, Server, is_refused


def test_100_000_users_with_hashes_and_permissions():
    hashed = '$2a$11$' + 'a' * 53
    users = ''.join(
        f'{{user: user{n}, password: "{hashed}", permissions: {{publish: ["to.{n}.>", "all.a", '
        f'"all.b", "all.c"], subscribe: {{allow: ["from.{n}.>", "_INBOX.>"], deny: "all.d"}}}}}}\n'
        for n in range(100_000))
    text = f'accounts {{A {{users: [{users} {{user: last, password: p}}]}}}}'
    assert len(text) > 16 << 20
    with mock.patch.object(server.wait_for, '__defaults__', (900, 0.01)):
        with Server(lab.ours(), text, pages=None) as one:
            login = {'user': 'last', 'pass': 'p'}
            assert not is_refused(Client(one).greeted().logged_in, **login)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
