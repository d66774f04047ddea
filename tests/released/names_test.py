#!/usr/bin/env python3
"""Every name that the last release shows to its users is still offered, except for ordered breaks.

Each line of names.txt is a flag, a command or its flag, a file option, a metric, a label value, or
a JSON key of an endpoint. The keys below `drops` in /workerz appear only after a drop; the labels
of wirebird_drops_total come from the same table and stand for them. The keys of rows that show only
recent traffic or events are not listed."""

import contextlib
import os
import pathlib
import sys

from tests import harness as server
from tests.released import breaks, metric_list, names, surface

HERE = pathlib.Path(__file__).resolve().parent


def released(*kinds):
    """Returns the names of these kinds that must remain, and those that a break has removed."""
    listed = {name for name in names.released() if name.startswith(kinds)}
    assert listed, f'the list has no names of the kinds {kinds}'
    gone = {name for each in breaks.ordered() for pattern in each.patterns
            for name in breaks.matching(pattern, listed)}
    return listed - gone, gone


def expect_offered(offered, kept, gone):
    assert kept <= offered, f'no entry of breaks.txt removes {sorted(kept - offered)}'
    assert not gone & offered, f'breaks.txt is stale: {sorted(gone & offered)} are still offered'


def test_each_break_has_a_step_and_removes_only_released_names():
    listed = names.released()
    server.expect([(each.anchor, pattern) for each in breaks.ordered() for pattern in each.patterns
                   if not breaks.matching(pattern, listed)], [])


def test_a_break_needs_an_item_and_a_step_of_the_newest_section():
    page = ('## From 2 to 3\n### The `a` metrics\n| `a` | `b` |\n| `c` | |\n'
            '## From 1 to 2\n### Old\n')
    server.expect(breaks.parse('# why\nthe-a-metrics: metric {table};\n  test t: test_a\n', page),
                  [('the-a-metrics', ['metric a', 'metric c'], ['t: test_a'])])
    for entry in 'absent: flag a', 'old: flag a', 'the-a-metrics:':
        with contextlib.suppress(ValueError):
            raise server.Failure(f'accepted as {breaks.parse(entry, page)}')


def test_flags_and_commands_remain():
    expect_offered(surface.command_line_names(), *released('flag ', 'command '))


def test_file_options_remain():
    kept, gone = released('option ')
    expect_offered(surface.known_options(kept | gone), kept, gone)


def test_metrics_labels_and_json_keys_remain():
    kept, gone = released('metric ', 'label ', '/')
    offered = set()
    with contextlib.ExitStack() as cleanup:
        nodes = surface.start_nodes(cleanup)

        def all_are_seen():
            offered.update(*(node.names() for node in nodes))
            return kept <= offered

        with contextlib.suppress(server.Failure):
            server.wait_for('every name', all_are_seen)
    expect_offered(offered, kept, gone)


def test_the_manual_lists_every_metric():
    with contextlib.ExitStack() as cleanup:
        *others, streams = surface.start_nodes(cleanup)
        # A response lacks most metrics of an engine that needs more than 2 s.
        of_engine = server.wait_for('the storage engine', lambda: (
            'wirebird_engine_up 1' in (found := streams.metrics())
            and 'consumer="C"' in found and found))
        pages = metric_list.render([of_engine, *(node.metrics() for node in others)])
    for path, text in pages.items():
        page = HERE.parents[1] / path
        if os.environ.get('WIREBIRD_UPDATE'):
            page.write_text(text)
        difference = set(text.splitlines()) ^ set(page.read_text().splitlines())
        assert not difference, f'set WIREBIRD_UPDATE=1 to renew {page}: {sorted(difference)}'


if __name__ == '__main__':
    if not server.is_privileged() or not os.path.exists('/dev/net/tun'):
        print('important: a TAP device needs root')
        sys.exit(77)
    sys.exit(server.run(globals(), sys.argv[1:]))
