"""The comparison's rows on the NIC in memory (perf/nic). Only the worker's time counts."""

import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator

from comparison import servers, workloads

PATH = 'NIC in memory'
WARM, COLD, NO_OFFLOADS = 'warm frames', 'cold frames', 'no offloads'
VARIANTS = {WARM: '', COLD: 'cold=1', NO_OFFLOADS: 'offloads=0'}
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

Report = dict[str, float | list[str]]


def run(program: pathlib.Path, arguments: str, rate_key: str) -> Report:
    done = subprocess.run(['taskset', '-c', str(servers.SERVER_CPU), program, *arguments.split()],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        print(f'FAULT: {PATH}, {arguments}: {done.stderr.strip()}', file=sys.stderr)
        return {'faults': [done.stderr.strip()]}
    result = json.loads(done.stdout)
    return {rate_key: result['items_per_second'], 'server_cpu_percent': 100,
            'server_cpu_ns_per_message': result['ns_per_item'], 'faults': []}


def measure(build: pathlib.Path, chosen: list[workloads.Workload]
            ) -> Iterator[tuple[str, workloads.Workload, Report]]:
    """Yields a report for each variant of the NIC and each chosen workload that it can run."""
    program = build / 'perf/nic/nic_path'
    if not program.exists():
        raise RuntimeError(f'{program} is missing; it needs a build with DPDK')
    for variant, more in VARIANTS.items():
        for workload in chosen:
            if arguments := ARGUMENTS.get(workload.name):
                yield variant, workload, run(program, f'{arguments} {more}', workload.keys[0])
