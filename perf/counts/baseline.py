"""Counts instructions with Callgrind, and judges the counts by those in perf/results/."""

import argparse
import csv
import os
import pathlib
import platform
import re
import subprocess
import sys
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / 'build/release'
GROWTH_MAX = 0.03
# The programs give this prefix to the functions that do the server's work.
MEASURED = '--toggle-collect=wirebird::*::measured_*'


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument('--program', type=pathlib.Path, help='the program of a release build')
    parser.add_argument('--profile', default='/dev/null', help="Callgrind's file of the last run")
    parser.add_argument('--save', action='store_true', help='make the counts the new baseline')
    parser.add_argument('rows', nargs='*')


def build(target: str) -> pathlib.Path:
    if not (BUILD / 'build.ninja').exists():
        subprocess.run(['meson', 'setup', BUILD, '-Dbuildtype=release'], cwd=ROOT, check=True,
                       stdout=subprocess.DEVNULL)
    subprocess.run(['ninja', '-C', BUILD, target], check=True, stdout=subprocess.DEVNULL)
    return BUILD / target


def count(program: pathlib.Path, profile: str, *arguments: str) -> tuple[int, str]:
    """Returns the instructions of the measured functions, and the program's output."""
    # `meson test` sets this variable, which makes the allocator fill every block.
    environment = {name: value for name, value in os.environ.items() if name != 'MALLOC_PERTURB_'}
    done = subprocess.run(['valgrind', '--tool=callgrind', f'--callgrind-out-file={profile}',
                           MEASURED, program.resolve(), *arguments],
                          capture_output=True, text=True, check=False, env=environment)
    collected = re.search(r'Collected : ([1-9]\d*)', done.stderr)
    if done.returncode != 0 or collected is None:
        sys.exit(f'{program.name} {" ".join(arguments)} failed:\n{done.stderr}')
    return int(collected[1]), done.stdout


def toolchain_of(program: pathlib.Path) -> str:
    """Names what a count depends on besides the source: the compiler and the instruction set."""
    notes = subprocess.check_output(['readelf', '-p', '.comment', program], text=True)
    compilers = re.findall(r'(GCC|clang)(?:: \(.*\)| version) ([\d.]+)', notes)
    has_avx2 = ' avx2' in pathlib.Path('/proc/cpuinfo').read_text(encoding='utf-8')
    return ' '.join([*sorted({' '.join(each) for each in compilers}), platform.machine(),
                     *['AVX2'] * has_avx2])


def judge(counts: Iterable[tuple[str, float]], baseline: pathlib.Path, toolchain: str,
          saves: bool) -> int:
    """Prints each count beside its baseline. Returns 1 if a count has grown or has no baseline."""
    with open(baseline, newline='', encoding='utf-8') as file:
        saved = {row[0]: (float(row[1]), row[2]) for row in list(csv.reader(file))[1:]}
    print('| row | instructions | baseline | change |\n|---|---|---|---|', flush=True)
    failed = []
    for name, counted in counts:
        if name in saved:
            before, saved_with = saved[name]
            growth = counted / before - 1
            note = '' if saved_with == toolchain else f', not judged: needs {saved_with}'
            print(f'| {name} | {counted:,.1f} | {before:,.1f} | {growth:+.1%}{note} |', flush=True)
            if growth >= GROWTH_MAX and not note:
                failed.append(name)
        else:
            print(f'| {name} | {counted:,.1f} | none | |', flush=True)
            failed.append(name)
        saved[name] = (round(counted, 1), toolchain)
    if saves:
        with open(baseline, 'w', newline='', encoding='utf-8') as file:
            csv.writer(file, lineterminator='\n').writerows(
                [('row', 'instructions', 'toolchain'), *((name, *saved[name]) for name in saved)])
    elif failed:
        print(f'\nThese rows have grown by {GROWTH_MAX:.0%} or have no baseline: '
              f'{"; ".join(failed)}.\nIf that is intended, use --save and say why in the commit.')
        return 1
    return 0
