"""Markdown tables of a comparison: a row for each workload, a column for each server and path."""

import statistics

from comparison import memory_nic, residence, servers, threads, workloads

# Where only our own stack runs, it is held against the kernel's.
BASELINE_PATH = {'TAP': 'veth, offloads on', 'dataplane only': 'loopback',
                 'virtio-user': 'loopback', memory_nic.PATH: 'loopback'}


def short(number):
    for factor, unit in ((1e6, ' M'), (1e3, ' k')):
        if number >= factor:
            return f'{number / factor:.3g}{unit}'
    return f'{number:.3g}'


def median_and_spread(reports, key):
    """The median of the runs without a fault, and half the distance from least to most as a part
    of it."""
    values = [report.get(key, 0) for report in reports if not report['faults']] or [0]
    middle = statistics.median(values)
    return middle, (max(values) - min(values)) / 2 / middle if middle else 0


def best_nats_server(results, path, workload, key):
    """The reports of the nats-server with the best median of `key`, or None if none has run."""
    runs = [reports for (at, server, each), reports in results.items()
            if (at, each.name) == (path, workload) and server.startswith(servers.NATS_SERVER)
            and not all(report['faults'] for report in reports)]
    best = max if key.endswith('_per_second') else min
    return best(runs, key=lambda reports: median_and_spread(reports, key)[0], default=None)


def figures_cell(reports, keys, _baseline):
    faults = sum(1 for report in reports if report['faults'])
    if faults:
        return 'FAULT' if faults == len(reports) else f'{faults} FAULT of {len(reports)}'
    values = [median_and_spread(reports, key) for key in keys]
    if keys[0].endswith('_us'):
        return ' / '.join(f'{middle:,.0f}' for middle, _ in values) + ' µs'
    if keys[0].endswith('_percent'):
        return f'{values[0][0]:.2g} %'
    return ', '.join(f'{short(middle)} ±{spread:.0%}' for middle, spread in values)


def ratio_cell(reports, keys, baseline):
    if None in baseline.values():
        return ''
    pairs = [(median_and_spread(reports, key)[0], median_and_spread(baseline[key], key)[0])
             for key in keys]
    return ' / '.join(f'{own / other:.2f}' if other else '?' for own, other in pairs)


def cpu_cell(reports, _keys, _baseline):
    middle, spread = median_and_spread(reports, 'server_cpu_ns_per_message')
    percent, _ = median_and_spread(reports, 'server_cpu_percent')
    busy, _ = median_and_spread(reports, residence.BUSY)
    return (f'{short(middle)} ±{spread:.0%} ({percent:.0f} %)'
            + (f', busy {short(busy)}' if busy else ''))


def busiest_thread_cell(reports, _keys, _baseline):
    middle, spread = median_and_spread(reports, threads.KEY)
    share, _ = median_and_spread(reports, threads.SHARE)
    return f'{short(middle)} ±{spread:.0%} ({share * 100:.0f} %)' if middle else '–'


def table(results, path, title, cell):
    """results: {(path, server, workload): [report, ...]}; one path's table as lines."""
    names = list(dict.fromkeys(server for at, server, _ in results if at == path))
    measured = {workload for at, _, workload in results if at == path}
    yield f'\n{title}, {path}\n\n| workload | ' + ' | '.join(names) + ' |'
    yield '|---' * (len(names) + 1) + '|'
    baseline_path = BASELINE_PATH.get(path, path)
    for workload in sorted(measured, key=workloads.WORKLOADS.index):
        peer_row = workload.peer_row or workload.name
        baseline = {key: best_nats_server(results, baseline_path, peer_row, key)
                    for key in workload.keys}
        cells = [cell(results[path, name, workload], workload.keys, baseline)
                 if (path, name, workload) in results else '–' for name in names]
        yield f'| {workload.name} | ' + ' | '.join(cells) + ' |'


def tables(results):
    for path in dict.fromkeys(path for path, _, _ in results):
        yield from table(results, path, 'Medians and spread', figures_cell)
        other = BASELINE_PATH.get(path, path)
        if any(at == other and name.startswith(servers.NATS_SERVER) for at, name, _ in results):
            where = f' on {other}' if other != path else ''
            yield from table(
                results, path, f'Ratio to the best nats-server{where} (latency: less is better)',
                ratio_cell)
        yield from table(results, path,
                         'Server CPU time per delivered message in ns (and its CPU use)', cpu_cell)
        yield from table(results, path,
                         'CPU time of the busiest thread per delivered message in ns (and its '
                         'share of all threads)', busiest_thread_cell)
