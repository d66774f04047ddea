"""How long messages stay in a Wirebird, by the histograms of its workers."""

import json
import time

from tests import harness as server

SHOWN_AFTER = 0.25  # seconds: a worker writes its figures ten times a second
PAGE = '/workerz?buckets=1'
QUANTILES = {'residence_p50_us': 0.5, 'residence_p999_us': 0.999}


def histogram(socket):
    """{longest time in ns: messages} since the start. socket: the server's control_socket."""
    time.sleep(SHOWN_AFTER)
    _, text = server.ask(server.UnixConnection(str(socket)), 'GET', PAGE)
    return sums_of(json.loads(text))


def sums_of(page):
    """The same out of a server's answer for PAGE."""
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
