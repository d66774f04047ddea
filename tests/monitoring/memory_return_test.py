#!/usr/bin/env python3
"""The memory of a burst returns to the system. This needs a build without sanitizers."""

import os
import pathlib
import re

from tests.harness import WIREBIRD, Server, expect, main, wait_for

MIB = 1 << 20
SUBJECTS = 200_000
MESSAGES, BODY = 500, 'x' * 100_000
SWEEP = 'Returning unused heap'


def resident(server):
    status = pathlib.Path(f'/proc/{server.child.pid}/status').read_text()
    return 1024 * int(re.search(r'RssAnon:\s+(\d+)', status)[1])


def burst(server):
    """Fills arena and heap with 50 MB each, and frees them. Returns the growth of the process."""
    reader, writer = server.client().subscribe('feed'), server.client()
    before = resident(server)
    for first in range(0, SUBJECTS, 1000):
        reader.command(''.join(f'SUB idle.{i} s{i}\r\n' for i in range(first, first + 1000)))
    for _ in range(MESSAGES):
        writer.publish('feed', BODY)
    writer.flush()
    growth = resident(server) - before
    for _ in range(MESSAGES):
        expect(len(reader.take().body), len(BODY))
    reader.close()
    return growth


def start(setting, workers=1):
    return Server(WIREBIRD, '-D', workers=workers,
                  config=f'write_deadline: "10m"\ndataplane {{ cores: any, {setting} }}')


def test_memory_returns_unless_it_is_prefaulted_or_the_workers_spin():
    keeping = [start('prefault: 1MB'), start('idle: spin')]
    # Several workers share a table of subjects, whose branches stay.
    returning = start('idle: sleep', workers=2)
    peaks = [(resident(each), burst(each)) for each in keeping]
    before = resident(returning)
    growth = burst(returning)
    assert growth > 70 * MIB, growth
    wait_for('the sweep, which is due after 30 s', lambda: returning.has_logged(SWEEP), 120, 0.2)
    wait_for('the memory to return', lambda: resident(returning) < before + growth / 6, 60, 0.2)
    for each, (at_first, its_growth) in zip(keeping, peaks):
        assert not each.has_logged(SWEEP)
        assert resident(each) > at_first + its_growth / 3
    burst(returning)


if __name__ == '__main__':
    os.environ.pop('MALLOC_PERTURB_', None)  # With Meson's setting, free() writes to each page.
    main(globals())
