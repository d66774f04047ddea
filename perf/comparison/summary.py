"""The tables and plots of a comparison: a row for each workload, a column for each server."""

from collections.abc import Callable, Iterator

from common import rounds
from common.options import NATS_SERVER
from common.plots import Curve, Plot, panel
from common.processes import Report
from common.tables import Output, Table, number, series
from comparison import paths, residence, threads
from comparison.workloads import PAYLOADS, RATES, Results, Workload

# Where only Wirebird's own stack runs, it is compared with nats-server on another path.
PEER_PATHS = {paths.TAP: paths.VETH_ON, paths.MEMIF: paths.LOOPBACK, paths.VIRTIO: paths.LOOPBACK}
PLOTS = {  # the title and the axes, the place of each workload, and the figures
    'payload': (('One publisher to one subscriber', 'payload (bytes)', 'messages per second'),
                PAYLOADS, {'delivered_per_second': ''}),
    'latency': (('Open loop, 128 B', 'messages per second', 'latency (µs)'),
                RATES, {'latency_p50_us': ', median', 'latency_p99_us': ', p99'}),
}

Cell = Callable[[Workload, list[Report]], str]


def median(reports: list[Report], key: str) -> float:
    return rounds.median(report[key] for report in reports if key in report)


def with_spread(reports: list[Report], key: str) -> str:
    """The spread is half the range of the rounds."""
    middle, values = median(reports, key), [report.get(key, 0) for report in reports]
    spread = f' ±{(max(values) - min(values)) / 2 / middle:.0%}' if middle > 0 else ''
    return number(middle) + spread


def figures_cell(workload: Workload, reports: list[Report]) -> str:
    if workload.keys[0].endswith('_us'):
        return series(median(reports, key) for key in workload.keys)
    return with_spread(reports, workload.keys[0])


def cpu_cell(_workload: Workload, reports: list[Report]) -> str:
    busy = median(reports, residence.BUSY)
    return (f'{with_spread(reports, threads.TOTAL)} ({median(reports, "server_cpu_percent"):.0f} %)'
            + (f', busy {number(busy)}' if busy > 0 else ''))


def busiest_thread_cell(_workload: Workload, reports: list[Report]) -> str:
    share = median(reports, threads.SHARE)
    return f'{with_spread(reports, threads.KEY)} ({100 * share:.0f} %)' if share > 0 else '–'


def ratio_cell(peers: list[tuple[str, list[Report]]]) -> Cell:
    """`peers` has the reports of every nats-server, each with the name of its workload."""
    def cell(workload: Workload, reports: list[Report]) -> str:
        rivals = [runs for name, runs in peers if name == (workload.peer_row or workload.name)]
        ratios = []
        for key in workload.keys if rivals else ():
            known = [value for runs in rivals if (value := median(runs, key)) > 0] or [0]
            best = max(known) if key.endswith('_per_second') else min(known)
            ratios.append(rounds.ratio(median(reports, key), best))
        return series(ratios)

    return cell


def table(results: Results, path: str, cell: Cell) -> Table:
    def text(server: str, workload: Workload) -> str:
        reports = results.get((path, server, workload), [])
        if faults := sum(bool(report['faults']) for report in reports):
            return f'FAULT in {faults} of {len(reports)}'
        return cell(workload, reports) if reports else '–'

    names = dict.fromkeys(server for at, server, _ in results if at == path)
    workloads = dict.fromkeys(workload for at, _, workload in results if at == path)
    return Table(('Workload', *names), [(workload.name, *(text(name, workload) for name in names))
                                        for workload in workloads])


def tables(results: Results, path: str) -> Output:
    peer_path = PEER_PATHS.get(path, path)
    peers = [(workload.name, reports) for (at, server, workload), reports in results.items()
             if at == peer_path and server.startswith(NATS_SERVER)]
    cells: dict[str, Cell] = {'medians and spread': figures_cell}
    if peers:
        cells[f'ratio to the best nats-server on {peer_path}'] = ratio_cell(peers)
    cells['CPU time per delivery in ns, and the use of the CPU'] = cpu_cell
    cells['the same for the busiest thread, and its share of all threads'] = busiest_thread_cell
    for title, cell in cells.items():
        yield f'{path}: {title}'
        yield table(results, path, cell)


def plots(results: Results, path: str) -> Iterator[Plot]:
    names = dict.fromkeys(server for at, server, _ in results if at == path)
    for plot, ((title, x_label, y_label), places, figures) in PLOTS.items():
        curves = [Curve(name + suffix, sorted(
                      (places[workload.name], median(reports, key))
                      for (at, server, workload), reports in results.items()
                      if (at, server) == (path, name) and workload.name in places), colour, dash)
                  for colour, name in enumerate(names, 1)
                  for dash, (key, suffix) in enumerate(figures.items(), 1)]
        if any(len(curve.points) > 1 for curve in curves):
            yield Plot(plot, ['set key outside right top', 'set logscale xy',
                              *panel(f'{title}, {path}', x_label, y_label, curves)])
