"""The comparison's rows on the NIC in memory (perf/nic). Only the worker's time counts."""

from common import processes, rounds
from common.options import Options
from common.processes import Report
from comparison import paths, threads
from comparison.workloads import Results, Workload

VARIANTS = {'warm frames': '', 'cold frames': 'cold=1', 'no offloads': 'offloads=0'}
ARGUMENTS = {
    '1→1 16 B': 'size=16 count=10000000',
    '1→1 128 B': 'size=128 count=4000000',
    '1→1 1 KiB': 'size=1024 count=600000',
    '1→1 8 KiB': 'size=8192 count=80000',
    '1→1 64 KiB': 'size=65536 count=10000',
    '1→1 1 MiB': 'size=1048576 count=600',
    '1→1000 128 B': 'subs=1000 count=6000000',
    '10×(1→10) 128 B': 'pubs=10 subs=100 count=6000000',
    '1000 req / 4 resp': 'requests=1000 count=200000',
}


def run(options: Options, workload: Workload) -> Results:
    @processes.scope()
    def run_once(variant: str) -> Report:
        with processes.on_server_cpu():
            result = processes.run_json(options.path_of('nic_path'),
                                        *f'{ARGUMENTS[workload.name]} {variant}'.split())
        return {workload.keys[0]: result['items_per_second'], 'server_cpu_percent': 100,
                threads.TOTAL: result['ns_per_item'], 'faults': []}

    variants = {(paths.MEMORY_NIC, name, workload): variant for name, variant in VARIANTS.items()}
    return rounds.alternate(options.rounds, variants if workload.name in ARGUMENTS else {},
                            run_once)
