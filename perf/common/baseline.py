"""Judges instruction counts by the saved baseline and by the last release.

--save changes only the baseline, so small steps cannot add up unnoticed between two releases.
"""

import csv
import json
import os
import pathlib
from collections.abc import Iterable, Iterator, Mapping

from common import callgrind
from common.options import ROOT, Options, Parser
from common.processes import Failure
from common.tables import Row, Table

RESULTS = ROOT / 'perf/results'
GROWTH_PERCENT_MAX = 3
BASELINE_COLUMNS = ('row', 'instructions', 'toolchain')
RELEASE_COLUMNS = (*BASELINE_COLUMNS, 'release', 'allowed_percent', 'reason')

Record = dict[str, str]


def add_options(parser: Parser) -> None:
    parser.add_argument('--save', action='store_true', help='make the counts the new baseline')
    parser.add_argument('--save-release', metavar='COMMIT',
                        help='record the counts as those of this release')


def read(path: pathlib.Path) -> dict[str, Record]:
    with open(path, newline='', encoding='utf-8') as file:
        return {record['row']: record for record in csv.DictReader(file)}


def update(path: pathlib.Path, columns: tuple[str, ...], record: Record) -> None:
    records = read(path) | {record['row']: record}
    with open(path, 'w', newline='', encoding='utf-8') as file:
        writer = csv.DictWriter(file, columns, lineterminator='\n')
        writer.writeheader()
        writer.writerows(records.values())


def compare(count: float, toolchain: str, record: Record | None) -> tuple[Row, bool]:
    """Returns two cells, and whether the count has grown too much."""
    if not record:
        return ('none', ''), False
    if record.get('allowed_percent') and not record.get('reason'):
        raise Failure(f'"{record["row"]}" has an allowed_percent without a reason')
    earlier = float(record['instructions'])
    percent = 100 * (count - earlier) / earlier
    note = '' if record['toolchain'] == toolchain else f', not judged: needs {record["toolchain"]}'
    limit = float(record.get('allowed_percent') or GROWTH_PERCENT_MAX)
    return (f'{earlier:,.1f}', f'{percent:+.1f}%{note}'), percent >= limit and not note


def is_comparable(toolchain: str, record: Record | None) -> bool:
    """A record of another compiler fails in CI. Elsewhere, it only leaves the count unjudged."""
    return os.environ.get('CI') != 'true' or not record or record['toolchain'] == toolchain


def judge(options: Options, counts: Iterable[tuple[str, float]], baseline: pathlib.Path,
          toolchain: str) -> Table:
    release = baseline.parent / 'release' / baseline.name
    saved, released = read(baseline), read(release)

    def rows() -> Iterator[Row]:
        for name, count in counts:
            record = {'row': name, 'instructions': f'{count:.1f}', 'toolchain': toolchain}
            baseline_cells, has_grown = compare(count, toolchain, saved.get(name))
            release_cells, has_drifted = compare(count, toolchain, released.get(name))
            if options.save:
                update(baseline, BASELINE_COLUMNS, record)
            else:
                options.check(name in saved and not has_grown,
                              f'"{name}" has grown by {GROWTH_PERCENT_MAX} % or has no baseline. '
                              'If that is intended, use --save and say why in the commit.')
                options.check(is_comparable(toolchain, saved.get(name)),
                              f'"{name}" has no baseline for {toolchain}. Record it with --save.')
            if options.save_release:
                update(release, RELEASE_COLUMNS, record | {'release': options.save_release})
            else:
                options.check(not has_drifted, f'"{name}" has grown too much since the last '
                              f'release. An exception needs a limit and a reason in {release}.')
                options.check(is_comparable(toolchain, released.get(name)),
                              f'"{name}" has no count of the last release for {toolchain}. Build '
                              'that release with this compiler, and use --save-release.')
            yield name, f'{count:,.1f}', *baseline_cells, *release_cells

    return Table(('Row', 'Instructions', 'Baseline', 'Change', 'Last release', 'Change'), rows())


def judge_program(options: Options, rows: Mapping[str, str], brief: str, file_name: str) -> Table:
    """Counts and judges --program with the arguments of each row. The program prints the number of
    its measured items as JSON."""
    def count(name: str) -> tuple[str, float]:
        total, output = callgrind.count(program, *rows[name].split(), profile=options.profile)
        return name, total / json.loads(output)['items']

    names = options.select(rows, brief=[brief])
    program = options.path_of('program', rebuild=True)
    return judge(options, map(count, names), RESULTS / file_name, callgrind.toolchain_of(program))
