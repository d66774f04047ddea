# mypy: allow-untyped-calls
"""What Wirebird's workers count themselves: their busy time, and how long messages stay."""

import collections
import json
import os
import time

from common import percentiles
from common.processes import Report
from common.rounds import ratio
from tests import harness

BUSY = 'server_busy_ns_per_message'  # without idle polling
UPDATE_SECONDS = 0.25  # A worker publishes its counters ten times a second.


class Counters:
    """Uses the control socket, because the kernel cannot reach a server on memif."""

    def __init__(self, socket: str) -> None:
        self.socket = socket
        harness.wait_for(socket, lambda: os.path.exists(socket))
        self.busy_ns = 0
        self.messages: collections.Counter[float] = collections.Counter()  # by residence in µs
        for worker in harness.wait_for('/workerz', self.workers):
            self.busy_ns += worker['busy_ns']
            self.messages.update({int(ns) / 1000: count
                                  for ns, count in worker['latency']['buckets'].items()})

    def workers(self) -> list[Report]:
        status, text = harness.ask(harness.UnixConnection(self.socket), 'GET', '/workerz?buckets=1')
        return list(json.loads(text)['workers']) if status == 200 else []

    def figures_since(self) -> Report:
        time.sleep(UPDATE_SECONDS)
        now = Counters(self.socket)
        messages = now.messages - self.messages
        return {BUSY: ratio(now.busy_ns - self.busy_ns, messages.total()),
                'residence_p50_us': percentiles.of_histogram(messages, 0.5),
                'residence_p999_us': percentiles.of_histogram(messages, 0.999)}
