"""The tables of a comparison: a row for each workload, a column for each server."""

from collections.abc import Callable

from common import rounds
from common.processes import Report
from common.tables import Output, Table, number, series
from comparison import residence, threads
from comparison.workloads import Results, Workload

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
    cells: dict[str, Cell] = {
        'medians and spread': figures_cell,
        'CPU time per delivery in ns, and the use of the CPU': cpu_cell,
        'the same for the busiest thread, and its share of all threads': busiest_thread_cell}
    for title, cell in cells.items():
        yield f'{path}: {title}'
        yield table(results, path, cell)
