#!/usr/bin/env python3
"""The memory of a burst returns to the system. This needs a build without sanitizers."""

import pathlib
import re

from tests.harness import WIREBIRD, Server, expect, main, wait_for

MIB = 1 << 20
SUBJECTS = 200_000
MESSAGES, BODY = 500, 'x' * 100_000
TRIMMED = 'Returned unused heap'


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


def test_memory_returns_unless_it_is_prefaulted():
    keeping, returning = (
        Server(WIREBIRD, '-D', workers=1, config=f'write_deadline: "10m"\ndataplane {{ {more} }}')
        for more in ('prefault: 1MB', 'idle: sleep'))
    burst(keeping)
    kept, before = resident(keeping), resident(returning)
    growth = burst(returning)
    assert growth > 70 * MIB, growth
    wait_for('the trim, which is due after 30 s', lambda: returning.has_logged(TRIMMED), 120, 0.2)
    wait_for('the memory to return', lambda: resident(returning) < before + growth / 4)
    assert not keeping.has_logged(TRIMMED)
    assert resident(keeping) > kept - 10 * MIB
    burst(returning)


if __name__ == '__main__':
    main(globals())
