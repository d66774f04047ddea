"""A silent storage engine does not make the server keep traces without bound."""

import os
import signal

from tests.engine import engines
from tests.engine.engines import add_stream, store_when_heard
from tests.engine.traffic_test import ONLY, freeze_engine, take_steps
from tests.harness import main, newest, retry


def test_traces_that_wait_for_the_engine_have_a_memory_limit():
    long = ONLY | {'Long': '<' * 60_000}  # six times as long in JSON

    def reaches_limit():
        """On a slow machine, the first traces expire before the last one arrives."""
        node = engines.Node(engine=newest(), workers=1)
        client = node.client().subscribe('events')
        add_stream(client, 'S')
        store_when_heard(client, 'S')
        # A single publisher would be paused by back-pressure before it reaches the limit.
        publishers = [node.client() for _ in range(50)]
        engine = freeze_engine(node)
        try:
            for each in publishers:
                each.publish('S', headers=long)
            error = take_steps(client)[0]['error']
        finally:
            os.kill(engine, signal.SIGCONT)
        return error == 'Not delivered because too many traces wait for the storage engine'

    retry('filling the memory for traces', reaches_limit, most=5)


if __name__ == '__main__':
    main(globals())
