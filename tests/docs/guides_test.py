"""Runs the tutorial, the backup guide, the client examples and the guide to resizing."""

import re
import shutil

from tests.docs import manual
from tests.docs.shell import Shell
from tests.harness import Server, Skipped, expect, is_privileged, main, programs


def guide(name, without=None):
    sections = (manual.ROOT / 'docs' / name).read_text().split('\n## ')
    kept = [each for each in sections if each.partition('\n')[0] != without]
    assert len(kept) == len(sections) - bool(without), without
    assert 'sudo' not in ''.join(kept)
    return '\n## '.join(kept)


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
    shell.follow(guide('backup.md', without='Back up one stream without downtime'))
    assert (shell.home / 'backup.tar.gz').exists()
    run_client_examples(shell)
    shell.follow(guide('resizing.md'))


def test_the_example_of_a_sticky_group_prints_what_the_manual_shows():
    programs.require_node()
    text, shell = guide('queue-groups.md'), Shell(NATS_URL=f'127.0.0.1:{Server().port}')
    (shell.home / 'node_modules').symlink_to(manual.ROOT / 'tests/system/node/node_modules')
    (shell.home / 'orders.mjs').write_text(manual.blocks(text, 'js')[0])
    expect(shell.run('node orders.mjs'), (0, manual.blocks(text, 'text')[0]))


if __name__ == '__main__':
    main(globals())
