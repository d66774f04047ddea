#!/usr/bin/env python3
"""Every name that a release offered is still offered.

Each line of names.txt has the release that added a name, and that name: a flag, a command or its
flag, a file option, a metric, a label value, or a JSON key of an endpoint. Lines are never removed.
The keys below `drops` in /workerz appear only after a drop; the labels of wirebird_drops_total come
from the same table and stand for them. The keys of rows that show only recent traffic or events are
not listed."""

import contextlib
import os
import pathlib
import re
import sys

from tests import harness as server
from tests.released import metric_list, surface
from tests.released.names import releases_by_name

HERE = pathlib.Path(__file__).resolve().parent
METRIC_LIST = HERE.parents[1] / 'docs/metrics.md'


def released(*kinds):
    names = {name for name in releases_by_name() if name.startswith(kinds)}
    assert names, f'the list has no names of the kinds {kinds}'
    return names


def samples(text, name):
    return re.findall(rf'^wirebird_{name}((?:_bucket|_sum|_count)?[{{ ].*)$', text, re.M)


def test_flags_and_commands_remain():
    missing = released('flag ', 'command ') - surface.command_line_names()
    assert not missing, sorted(missing)


def test_file_options_remain():
    paths = sorted(name.split()[1] for name in released('option '))
    for block in {path[:path.rfind('.') + 1] for path in paths}:
        assert not surface.knows_option(block + 'misspelt'), f'{block} accepts any field'
    missing = [path for path in paths if not surface.knows_option(path)]
    assert not missing, missing


def test_metrics_labels_and_json_keys_remain():
    with contextlib.ExitStack() as cleanup:
        nodes = surface.start_nodes(cleanup)
        missing = released('metric ', 'label ', '/')

        def all_are_seen():
            for node in nodes:
                missing.difference_update(node.names())
            return not missing

        with contextlib.suppress(server.Failure):
            server.wait_for('every name', all_are_seen)
        assert not missing, sorted(missing)


def test_the_manual_lists_every_metric():
    with contextlib.ExitStack() as cleanup:
        *others, streams = surface.start_nodes(cleanup)
        # A response lacks most metrics of an engine that needs more than 2 s.
        of_engine = server.wait_for('the storage engine', lambda: (
            'wirebird_engine_up 1' in (found := streams.metrics())
            and 'consumer="C"' in found and found))
        text = metric_list.render([of_engine, *(node.metrics() for node in others)])
    if os.environ.get('WIREBIRD_UPDATE'):
        METRIC_LIST.write_text(text)
    difference = set(text.splitlines()) ^ set(METRIC_LIST.read_text().splitlines())
    assert not difference, f'set WIREBIRD_UPDATE=1 to renew {METRIC_LIST}: {sorted(difference)}'


def test_deprecated_names_have_the_values_of_their_successors():
    with contextlib.ExitStack() as cleanup:
        node = surface.Node(cleanup, '127.0.0.1', 'write_deadline: "100ms"\n', '-a', '127.0.0.1')
        node.connect_clients()
        stopped, publisher = (server.connect(node.port) for _ in range(2))
        stopped.command('SUB flood 1\r\n')
        for _ in range(32):  # more than the socket buffers hold, and less than max_pending
            publisher.command('PUB flood 1000000\r\n' + 'x' * 1000000 + '\r\n')

        def slow_consumers():
            values = samples(node.metrics(), 'broker_slow_write_deadlines_total')
            return sum(int(value.split()[1]) for value in values)

        assert server.wait_for('the slow consumer', slow_consumers) >= 1
        text = node.metrics()
        aliases = re.findall(r'^# HELP wirebird_(\w+) Deprecated alias of wirebird_(\w+)\.$', text,
                             re.M)
        assert ('latency_seconds', 'message_latency_seconds') in aliases
        for alias, successor in aliases:
            assert samples(text, alias) == samples(text, successor) != [], alias
        assert float(samples(text, 'uptime_seconds')[0]) > 0
        assert max(float(each.split()[1]) for each in samples(text, 'match_cache_hit_ratio')) > 0
        for worker in node.json_of('/workerz')['workers']:
            assert worker['crossings'] == worker['worker_messages']


if __name__ == '__main__':
    if not server.is_privileged() or not os.path.exists('/dev/net/tun'):
        print('important: a TAP device needs root')
        sys.exit(77)
    sys.exit(server.run(globals(), sys.argv[1:]))
