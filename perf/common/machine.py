"""Describes the hardware and the programs that a figure comes from."""

import os
import platform
import re

from common import processes, usage
from common.options import Options


def hardware() -> str:
    cpu = usage.read('cpuinfo')
    model = re.search(r'model name\s*: (.*)', cpu)
    kind = 'virtual cores' if ' hypervisor' in cpu else 'cores'
    return (f'{os.cpu_count()} {kind} of {model[1] if model else platform.machine()}, '
            f'Linux {platform.release().partition("-")[0]}')


def version_of(program: str) -> str:
    found = re.search(r'\d+\.\d+\.\d+', processes.run(program, '--version'))
    return found[0] if found else 'of an unknown version'


def core_round_trip_us(options: Options) -> float:
    """Returns the time in which a cache line moves to the other CPU and back."""
    return float(processes.run(options.path_of('core_round_trip'), processes.SERVER_CPU,
                               processes.GENERATOR_CPU))
