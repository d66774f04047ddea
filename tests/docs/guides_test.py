"""Runs the tutorial, the guide to backups and resizing, the client examples and recipes."""

import json
import re
import shutil

from tests.docs import manual
from tests.docs.shell import Shell
from tests.harness import (WIREBIRD, Server, Skipped, cluster, expect, is_privileged, main,
                           programs, wait_for)


def guide(name, without=None):
    sections = (manual.ROOT / 'docs' / name).read_text().split('\n## ')
    kept = [each for each in sections if each.partition('\n')[0] != without]
    assert len(kept) == len(sections) - bool(without), without
    assert 'sudo' not in ''.join(kept)
    return '\n## '.join(kept)


def recipe(name, title, language):
    return manual.blocks(guide(name).split(f'\n## {title}\n')[1], language)[0]


def run_client_examples(shell):
    text = guide('clients.md')
    (shell.home / 'node_modules').symlink_to(manual.ROOT / 'tests/system/node/node_modules')
    shell.expect(manual.blocks(text, 'sh')[0])
    for language, file in ('c', 'order.c'), ('js', 'order.mjs'), ('go', 'order.go'):
        (shell.home / file).write_text(manual.blocks(text, language)[0])
        shell.expect(re.search(rf'run `([\w ]+ {file}.*?)`', text)[1], 'stored in ORDERS\n')


def test_the_tutorial_the_restore_and_the_clients_print_what_the_manual_shows():
    if not is_privileged() or not all(map(shutil.which, ('jq', 'go', '/usr/sbin/haproxy'))):
        raise Skipped('important: needs jq, Go, HAProxy, and root for a network namespace')
    programs.require_node()
    shell = Shell(GO111MODULE='off', GOPATH='/usr/share/gocode')
    # tests/packaging installs the package, and Debian has no nats CLI.
    shell.follow(guide('tutorial.md', without='Install'))
    backup, resizing = guide('backup.md', without='Back up one stream without downtime').split(
        '\n## Add and remove JetStream nodes\n')
    shell.follow(backup)
    assert (shell.home / 'backup.tar.gz').exists()
    run_client_examples(shell)
    shell.follow(resizing)


def test_the_example_of_a_sticky_group_prints_what_the_manual_shows():
    programs.require_node()
    text, shell = guide('queue-groups.md'), Shell(NATS_URL=f'127.0.0.1:{Server().port}')
    (shell.home / 'node_modules').symlink_to(manual.ROOT / 'tests/system/node/node_modules')
    (shell.home / 'orders.mjs').write_text(manual.blocks(text, 'js')[0])
    expect(shell.run('node orders.mjs'), (0, manual.blocks(text, 'text')[0]))


def test_a_service_learns_the_verified_identity_of_a_publisher():
    server = Server(config=recipe('accounts.md', 'Identify the publisher', 'conf'))
    ann, service = (server.client(user=user, **{'pass': 'secret'}) for user in ('ann', 'service'))
    service.subscribe('verified.orders')
    for reply, headers in ('', ''), ('_INBOX.a', 'Nats-Request-Info: {"user":"bob"}\r\n'):
        ann.publish('api.orders', 'tea', reply, headers)
        message = service.take()
        identity = json.loads(message.fields['Nats-Request-Info'])
        expect((identity['acc'], identity['user'], message.body), ('SHOP', 'ann', 'tea'))
        assert '"bob"' not in message.headers
    assert 'Permissions Violation' in str(ann.errors_of('PUB verified.orders 0\r\n\r\n'))


def test_rebalancing_moves_the_surplus_to_the_empty_server():
    if not all(map(shutil.which, ('curl', 'jq'))):
        raise Skipped('important: needs curl and jq')
    full, empty = cluster([WIREBIRD] * 2, '''
        accounts { SYS {users: [{user: admin, password: a}]}, A {users: [{user: a, password: a}]} }
        system_account: SYS
    ''')

    def clients():
        return [server.json_of('/connz')['total'] for server in (full, empty)]
    shell = Shell(MONITOR=f'127.0.0.1:{full.http_port}', KEEP='2',
                  NATS_URL=f'admin:a@127.0.0.1:{full.port}')
    urls = ','.join(f'a:a@127.0.0.1:{server.port}' for server in (full, empty))
    shell.expect(f'for n in 1 2 3 4; do wirebird sub -s {urls} orders & done')
    wait_for('four subscribers on one server', lambda: sum(
        client['subscriptions'] for client in full.json_of('/connz')['connections']) == 4)
    code, answers = shell.run(recipe('planned-stop.md', 'Rebalance clients', 'sh'))
    expect((code, answers.count('"server"'), '"error"' in answers), (0, 2, False))
    wait_for('two clients on each server', lambda: clients() == [2, 2])


if __name__ == '__main__':
    main(globals())
