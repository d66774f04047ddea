"""Reads breaks.txt. As a program, it prints the tests of that file as corrections."""

import fnmatch
import pathlib
import re
from collections.abc import Iterable
from typing import NamedTuple

LIST = pathlib.Path(__file__).with_name('breaks.txt')
PAGE = pathlib.Path(__file__).resolve().parents[2] / 'docs/upgrading.md'


class Break(NamedTuple):
    anchor: str
    patterns: list[str]  # of the names that are gone
    tests: list[str]


def upgrade_steps(page: str) -> dict[str, str]:
    """Returns the text of each step in the page's newest section, by its anchor."""
    newest = next(each for each in re.split(r'^## ', page, flags=re.M) if each.startswith('From '))
    steps = (each.partition('\n') for each in re.split(r'^### ', newest, flags=re.M)[1:])
    return {re.sub(r'[^\w -]', '', heading).lower().replace(' ', '-'): text
            for heading, _, text in steps}


def parse(entries: str, page: str) -> list[Break]:
    """Raises ValueError for an entry that has no upgrade step or no item."""
    steps, found = upgrade_steps(page), []
    for entry in re.findall(r'^[^#\s].*(?:\n +\S.*)*', entries, re.M):
        anchor, _, items = ' '.join(entry.split()).partition(':')
        if anchor not in steps:
            raise ValueError(f'the newest section of {PAGE.name} has no step #{anchor}')
        table = re.findall(r'^\| `([^`]+)`', steps[anchor], re.M)
        patterns, tests = [], []
        for item in filter(None, map(str.strip, items.split(';'))):
            if item.startswith('test '):
                tests.append(item.removeprefix('test '))
            elif '{table}' in item and table:
                patterns += [item.replace('{table}', name) for name in table]
            else:
                patterns.append(item)
        if not patterns and not tests:
            raise ValueError(f'the entry {anchor} names nothing that breaks')
        found.append(Break(anchor, patterns, tests))
    return found


def ordered() -> list[Break]:
    return parse(LIST.read_text(), PAGE.read_text())


def matching(pattern: str, names: Iterable[str]) -> set[str]:
    return set(fnmatch.filter(names, re.sub(r'[?\[]', r'[\g<0>]', pattern)))


if __name__ == '__main__':
    for each in ordered():
        for test in each.tests:
            print(f'{test}  # docs/{PAGE.name}#{each.anchor}')
