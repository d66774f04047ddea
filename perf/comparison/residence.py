"""How long messages stay in a Wirebird, by the histograms of its workers."""

import json
import os
import time

from tests import harness as server

SHOWN_AFTER = 0.25  # seconds: a worker writes its figures ten times a second
PAGE = '/workerz?buckets=1'
BUSY = 'server_busy_ns_per_message'
QUANTILES = {'residence_p50_us': 0.5, 'residence_p999_us': 0.999}


def read(socket: str) -> dict:
    """The workers' figures since the start. socket: the server's control_socket."""
    def answer() -> dict | None:
        status, text = server.ask(server.UnixConnection(str(socket)), 'GET', PAGE)
        return json.loads(text) if status == 200 else None

    server.wait_for(socket, lambda: os.path.exists(socket))
    return server.wait_for(PAGE, answer)


def since(before: dict, socket: str) -> dict[str, float]:
    """The residence times, and the busy time for each delivery, which leaves out idle polling."""
    time.sleep(SHOWN_AFTER)
    after = read(socket)
    early, late = sums_of(before), sums_of(after)
    delivered = sum(late.values()) - sum(early.values())
    busy = sum(new['busy_ns'] - old['busy_ns']
               for old, new in zip(before['workers'], after['workers']))
    return between(early, late) | {BUSY: busy / delivered if delivered else 0}


def sums_of(page):
    """{longest time in ns: messages} in a server's answer for PAGE."""
    sums = {}
    for worker in page['workers']:
        for ns, count in worker['latency']['buckets'].items():
            sums[int(ns)] = sums.get(int(ns), 0) + count
    return sums


def between(before, after):
    """Figures for the tables: what the messages between two histograms have seen."""
    counts = sorted((ns, count - before.get(ns, 0)) for ns, count in after.items())
    total = sum(count for _, count in counts)
    figures, seen = {}, 0
    for ns, count in counts:
        seen += count
        for key, quantile in QUANTILES.items():
            if key not in figures and total and seen >= quantile * total:
                figures[key] = ns / 1000
    return figures
