"""Renders the two lists of metrics from the help texts and samples that servers report."""

import re

HEAD = """# Metrics

`/metrics` serves these metrics in Prometheus' text format. A metric appears only when its transport
or feature is in use; those of single connections need `/metrics?tcp=N`. The series of a histogram
add `_bucket`, `_sum` and `_count` to its name. Most names that end in `_total` are
[counters of each worker](#counters-of-each-worker).

## The ten that matter

Sum a metric over its label `worker` to get the server's figure, but watch the busy ratio and the
arena of each worker. The package also has [alerts](alerts.md) and a Grafana dashboard.

| Metric | What it tells you |
|---|---|
"""
FOREMOST = {
    'wirebird_drops_total':
        'What the server has lost, refused or closed. The label `reason` says why.',
    'wirebird_message_latency_seconds': 'How long messages stay in the server.',
    'wirebird_worker_busy_ratio': 'Whether a worker is saturated. Add workers if it stays near 1.',
    'wirebird_arena_used_bytes':
        'How much memory the backlogs take. Compare it with `wirebird_arena_limit_bytes`.',
    'wirebird_subscriber_stall_seconds':
        'Whether a slow subscriber [holds up publishers](back-pressure.md) now.',
    'wirebird_connections': 'How many clients are connected.',
    'wirebird_broker_in_msgs_total':
        'How many messages arrive, including those from other servers and the storage engine.',
    'wirebird_broker_no_subscriber_msgs_total':
        'Whether messages reach no subscriber, as with a misspelt subject or an absent service.',
    'wirebird_routes': 'Whether the cluster is complete. Expect one route for each other server.',
    'wirebird_engine_up': 'Whether the storage engine of JetStream and MQTT answers.'}
OTHERS = """
## Gauges, histograms and other counters
"""
TRANSPORTS = """
## Counters of the transports

The counters of single packets and sockets serve to debug a transport. Their names begin with
`wirebird_` and `net_`, `port_`, `sockets_`, `steering_` or `tcp_`. `/metrics` has a help text for
each, and the source tree [lists them](../dataplane/METRICS.md).
"""
TRANSPORT_PREFIXES = tuple(
    f'wirebird_{module}_' for module in ('net', 'port', 'sockets', 'steering', 'tcp'))
TRANSPORT_HEAD = """# Metrics of the transports

These metrics describe the TCP/IP stack, the NIC's queues and the kernel's sockets.
[The manual](../docs/metrics.md) lists all others. `tests/released/metric_list.py` writes both
pages from the help texts.
"""
OF_WORKERS = 'counter | `worker` | '
COUNTERS = """
## Counters of each worker

These metrics are counters with the label `worker`.

| Metric | Meaning |
|---|---|
"""
COLUMNS = """
| Metric | Type | Labels | Meaning |
|---|---|---|---|
"""


def table(rows: dict[str, str]) -> str:
    return ''.join(f'| `{name}` | {cells} |\n' for name, cells in rows.items())


def render(texts: list[str]) -> dict[str, str]:
    """Returns each page by its path in the repository. `texts` are responses of /metrics."""
    current = {}
    for text in texts:
        for name, meaning, kind, sample in re.findall(
                r'^# HELP (wirebird_\S+) (.*)\n# TYPE \S+ (\w+)\n(wirebird_.*)?', text, re.M):
            labels = ', '.join(f'`{key}`' for key in re.findall(r'(\w+)="', sample) if key != 'le')
            meaning = re.sub(r'([|<*])', r'\\\1', meaning)
            current[name] = f'{kind} | {labels} | {meaning}'
    assert FOREMOST.keys() <= current.keys(), FOREMOST.keys() - current.keys()
    rows = sorted(current.items())
    of_transports = {name: cells for name, cells in rows if name.startswith(TRANSPORT_PREFIXES)}
    counters = {name: cells.removeprefix(OF_WORKERS) for name, cells in rows
                if cells.startswith(OF_WORKERS) and name not in of_transports}
    others = {name: cells for name, cells in rows if name not in of_transports | counters}
    manual = HEAD + table(FOREMOST) + OTHERS + COLUMNS + table(others) + COUNTERS + table(counters)
    return {'docs/metrics.md': manual + TRANSPORTS,
            'dataplane/METRICS.md': TRANSPORT_HEAD + COLUMNS + table(of_transports)}
