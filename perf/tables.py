"""Markdown tables of a comparison: a row for each workload, a column for each server and path."""

import statistics

import servers

# Where only our own stack runs, it is held against the kernel's.
BASELINE_PATH = {'TAP': 'veth, offloads on', 'dataplane only': 'loopback'}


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
    if not baseline:
        return ''
    pairs = [(median_and_spread(reports, key)[0], median_and_spread(baseline, key)[0])
             for key in keys]
    return ' / '.join(f'{own / other:.2f}' if other else '?' for own, other in pairs)


def cpu_cell(reports, _keys, _baseline):
    middle, spread = median_and_spread(reports, 'server_cpu_ns_per_message')
    percent, _ = median_and_spread(reports, 'server_cpu_percent')
    return f'{short(middle)} ±{spread:.0%} ({percent:.0f} %)'


def table(results, path, title, cell):
    """results: {(path, server, workload): [report, ...]}; one path's table as lines."""
    names = list(dict.fromkeys(server for at, server, _ in results if at == path))
    workloads = list(dict.fromkeys(workload for at, _, workload in results if at == path))
    yield f'\n{title}, {path}\n\n| workload | ' + ' | '.join(names) + ' |'
    yield '|---' * (len(names) + 1) + '|'
    for workload in workloads:
        baseline = results.get((BASELINE_PATH.get(path, path), servers.BASELINE, workload))
        cells = [cell(results[path, name, workload], workload.keys, baseline)
                 if (path, name, workload) in results else '–' for name in names]
        yield f'| {workload.name} | ' + ' | '.join(cells) + ' |'


def tables(results):
    for path in dict.fromkeys(path for path, _, _ in results):
        yield from table(results, path, 'Medians and spread', figures_cell)
        other = BASELINE_PATH.get(path, path)
        if any((at, server) == (other, servers.BASELINE) for at, server, _ in results):
            where = f' on {other}' if other != path else ''
            yield from table(
                results, path, f'Ratio to {servers.BASELINE}{where} (latency: less is better)',
                ratio_cell)
        yield from table(results, path,
                         'Server CPU time per delivered message in ns (and its CPU use)', cpu_cell)
