"""The generated blocks of a Markdown page, whose format `perf/run manual --help` describes."""

import dataclasses
import fnmatch
import re
from collections.abc import Sequence

from common.processes import Failure
from common.tables import Table

COMMAND = re.compile(r'<!-- perf/run (.+) -->\n')
RULE = re.compile(r'<!-- (rows|columns|omit): (.+) -->\n')
END = '<!-- end -->'
BLOCK = re.compile(
    rf'(?P<head>(?:{COMMAND.pattern})+(?:{RULE.pattern})*)(?P<body>(?:(?!<!--).*\n)*){END}')
SETUP_START = '*Measured with '
SETUP = re.compile(rf'{re.escape(SETUP_START)}[^*]+\*\n\n')
SETUP_BLOCK = re.compile(rf'(?<=<!-- setup -->\n\n){SETUP.pattern}(?={END})')


def matches(names: Sequence[str], patterns: str, is_strict: bool) -> dict[int, str]:
    """Returns the index and the title of each name that a pattern selects, in their order."""
    titles: dict[int, str] = {}
    for entry in patterns.split('; '):
        pattern, _, title = entry.partition(' = ')
        found = {index: title or name for index, name in enumerate(names)
                 if fnmatch.fnmatchcase(name, pattern)}
        if is_strict and not found:
            raise Failure(f'"{pattern}" matches none of: {"; ".join(names)}')
        titles |= found
    return titles


@dataclasses.dataclass(frozen=True)
class Block:
    head: str  # the comments in front of its tables

    @property
    def commands(self) -> list[str]:
        return COMMAND.findall(self.head)

    def patterns(self, rule: str) -> list[str]:
        return [patterns for name, patterns in RULE.findall(self.head) if name == rule]

    def excerpt(self, table: Table, is_strict: bool = True) -> Table:
        """Applies the block's rules. With `is_strict`, each pattern must match, so that a renamed
        row neither vanishes from a page nor returns to it unnoticed."""
        def chosen(rule: str, among: Sequence[str]) -> dict[int, str]:
            return matches(among, '; '.join(self.patterns(rule)) or '*', is_strict)

        rows = [[*map(str, row), *[''] * (len(table.header) - len(row))] for row in table.rows]
        names = [row[0] for row in rows]
        omitted = chosen('omit', names) if self.patterns('omit') else {}
        columns = chosen('columns', table.header[1:])
        return Table((table.header[0], *columns.values()),
                     [(title, *(rows[row][1 + column] for column in columns))
                      for row, title in chosen('rows', names).items() if row not in omitted])


def blocks_of(text: str) -> list[Block]:
    if stray := COMMAND.search(BLOCK.sub('', text)):
        raise Failure(f'the block of "{stray[1]}" has an unknown rule, or no {END}')
    return [Block(found['head']) for found in BLOCK.finditer(text)]


def with_body(text: str, block: Block, body: str) -> str:
    return BLOCK.sub(lambda found: f'{block.head}\n{body}\n\n{END}'
                     if found['head'] == block.head else found[0], text)


def with_setup(text: str, setup: str) -> str:
    """Makes `setup` the page's sentence about versions and hardware. Each block that was measured
    with another one names its own, until it is measured again."""
    def mark(block: re.Match[str]) -> str:
        own = (SETUP.findall(block['body']) or former)[0]
        body = SETUP.sub('', block['body'])
        return f'{block["head"]}{body}{"" if own.split() == setup.split() else own}{END}'

    former = SETUP_BLOCK.findall(text)
    return SETUP_BLOCK.sub(lambda _: f'{setup}\n\n', BLOCK.sub(mark, text)) if former else text
