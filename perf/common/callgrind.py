"""Counts instructions with Callgrind."""

import pathlib
import platform
import re
import tempfile

from common import processes, usage
from common.processes import Failure

# `meson test` sets this variable, which makes the allocator fill every block.
COMMAND = ('env', '-u', 'MALLOC_PERTURB_', 'valgrind', '-q', '--tool=callgrind')
CACHES = ('--cache-sim=yes', '--I1=32768,8,64', '--D1=32768,8,64', '--LL=1048576,16,64')
# The programs give this prefix to the functions that do the server's work.
MEASURED = '--toggle-collect=wirebird::*::measured_*'


def total_of(profile: pathlib.Path) -> int:
    found = re.search(r'^totals: ([1-9]\d*)', profile.read_text(errors='replace'), re.MULTILINE)
    if not found:
        raise Failure('Callgrind has counted nothing; was a measured function renamed?')
    return int(found[1])


def misses_of(profile: pathlib.Path) -> int:
    """Returns the misses of the last of the CACHES: by instructions, reads and writes."""
    totals = profile.read_text(errors='replace').rpartition('totals:')[2].split()
    return sum(map(int, totals[6:9]))


def count(*command: object, profile: pathlib.Path | None = None) -> tuple[int, str]:
    """Returns the instructions of the measured functions, and the program's output."""
    with tempfile.TemporaryDirectory() as folder:
        profile = profile or pathlib.Path(folder, 'profile')
        output = processes.run(*COMMAND, MEASURED, f'--callgrind-out-file={profile}', *command)
        return total_of(profile), output


def toolchain_of(program: str) -> str:
    """Names what a count depends on besides the source: the compiler and the instruction set."""
    notes = processes.run('readelf', '-p', '.comment', program)
    compilers = re.findall(r'(GCC|clang)(?:: \(.*\)| version) ([\d.]+)', notes)
    return ' '.join([*sorted({' '.join(each) for each in compilers}), platform.machine(),
                     *(['AVX2'] if ' avx2' in usage.read('cpuinfo') else [])])
