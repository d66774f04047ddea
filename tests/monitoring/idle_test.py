#!/usr/bin/env python3
"""An idle server: its workers sleep, and it still reports that they are alive."""

import pathlib
import re
import time

from tests.harness import Server, expect, main, wait_for

WORKERS = 8


def sleeps_of(server):
    """Counts how often the workers have gone to sleep, which a busy machine does not raise."""
    texts = [path.read_text()
             for path in pathlib.Path(f'/proc/{server.child.pid}/task').glob('*/status')]
    counts = [int(re.search(r'^voluntary_ctxt_switches:\s*(\d+)', text, re.M)[1])
              for text in texts if text.startswith('Name:\tworker ')]
    expect(len(counts), WORKERS)
    return sum(counts)


def test_idle_workers_sleep_and_stay_healthy():
    with Server(config='dataplane { cores: any }', workers=WORKERS) as server:
        clients = [server.client().subscribe('news') for _ in range(WORKERS)]

        def is_resting():
            before = sleeps_of(server)
            time.sleep(1)
            return sleeps_of(server) - before <= 15 * WORKERS
        wait_for('fewer than 15 wake-ups a second for each worker', is_resting)
        server.wait_for_status('/healthz')
        clients[0].publish('news', 'awake')
        expect([each.take().body for each in clients], ['awake'] * WORKERS)


if __name__ == '__main__':
    main(globals())
