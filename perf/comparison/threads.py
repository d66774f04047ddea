"""The CPU time of a server's busiest thread.

All threads of a comparison share one core, so a rate shows only the sum of their work. With a core
for each thread, the busiest one would limit the rate.
"""

import statistics
from collections.abc import Iterator

from common.processes import Report
from common.tables import Table
from common.usage import ThreadTimes
from comparison.workloads import Results

KEY = 'busiest_thread_ns_per_message'
SHARE = 'busiest_thread_share'  # of the CPU time of all threads
TOTAL = 'server_cpu_ns_per_message'


def add_figures(report: Report, watched: int, before: ThreadTimes, after: ThreadTimes) -> Report:
    """Scales the figures of the process that the load tool has watched to all processes, and adds
    those of the busiest thread."""
    used = {thread: time - before.get(thread, 0) for thread, time in after.items()}
    of_watched = sum(time for (process, _), time in used.items() if process == watched)
    if TOTAL not in report or of_watched == 0:
        return report
    total = sum(used.values())
    scaled = report | {key: value * total / of_watched for key, value in report.items()
                       if key.startswith('server_') and isinstance(value, float)}
    share = max(used.values()) / total
    return scaled | {SHARE: share, KEY: scaled[TOTAL] * share}


def ratios(results: Results) -> Iterator[tuple[str, list[float]]]:
    """Yields the name of each row that both builds have run, and the ratio of each round."""
    for (path, server, workload), earlier in results.items():
        if not server.startswith('before'):
            continue
        ours = server.replace('before', 'wirebird', 1)
        rounds = zip(earlier, results.get((path, ours, workload), []))
        found = [now[KEY] / before[KEY] for before, now in rounds
                 if before.get(KEY) and KEY in now and not before['faults'] + now['faults']]
        if found:
            yield f'{workload.name}; {ours}; {path}', found


def is_within(results: Results, ratio_max: float) -> bool:
    medians = [statistics.median(each) for _, each in ratios(results)]
    return bool(medians) and max(medians) <= ratio_max


def table(results: Results) -> Table:
    return Table(('Workload', 'Busiest thread, relative to before', 'Range of the rounds'),
                 [(name, f'{statistics.median(each):.2f}', f'{min(each):.2f} to {max(each):.2f}')
                  for name, each in ratios(results)])
