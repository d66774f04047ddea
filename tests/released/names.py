"""The names that the last release shows to its users. To replace them with those of a new one:

    WIREBIRD_BINARY=BINARY python3 -m tests.released.names SOURCE

SOURCE is the tree of that release. Review the changed lines, and add keys that a server shows only
now and then to TRANSIENT."""

import contextlib
import pathlib
import re
import sys
from collections.abc import Iterator

from tests.config.generator import KEYS, read_manual
from tests.harness import enter_own_network
from tests.released import surface

LIST = pathlib.Path(__file__).with_name('names.txt')
# These keys appear only after a drop, an event or recent traffic, or until a service has answered.
TRANSIENT = r'\.drops\.|^/tierz \.events\[|(traffic|^/trafficz )\.\w+\[|\.counts_unknown$'
# These responses mainly serve our own programs, so only the keys that the manual names count.
PARTLY_SHOWN = r'/(historyz|netz|streamz|tierz|trafficz) |/routez .*\.wirebird\.'


def released() -> set[str]:
    return set(LIST.read_text().splitlines())


def option_names(manual: pathlib.Path) -> set[str]:
    """The fields of a block are listed below its first name, and not below its aliases."""
    rows, blocks = read_manual(manual / 'options.md')

    def names_in(section: str, prefix: str) -> Iterator[str]:
        for row in rows[section]:
            yield from (f'option {prefix}{name}' for name in row.names)
            if row.inner:
                block = row.names[0] + ('[]' if row.type.startswith('list of') else '')
                key = f'{KEYS[row.inner]}.' if row.inner in KEYS else ''
                yield from names_in(row.inner, f'{prefix}{block}.{key}')

    return {name for section, block in blocks.items()
            for name in names_in(section, block and block + '.')}


def is_shown(name: str, pages: list[str]) -> bool:
    """A page must have a metric, a label value or a key as code. For a key, it must also mention
    the endpoint and the enclosing keys."""
    if name.startswith('/') and not re.match(PARTLY_SHOWN, name):
        return True
    *context, last = re.findall(r'\w+', name)
    if not name.startswith('/'):
        context = []
    return any(re.search(rf'[`".]{last}[`".[{{]', page) and all(each in page for each in context)
               for page in pages)


def record(source: pathlib.Path) -> None:
    # Each row of the table of endpoints counts as a page, because its keys are no other endpoint's.
    pages = [part for path in source.glob('docs/*.md')
             for part in re.split(r'^(\| `/.*)', path.read_text(), flags=re.M)]
    with contextlib.ExitStack() as cleanup:
        served = set().union(*(node.names() for node in surface.start_nodes(cleanup)))
    names = surface.command_line_names() | surface.known_options(option_names(source / 'docs')) | {
        name for name in served if is_shown(name, pages) and not re.search(TRANSIENT, name)}
    LIST.write_text(''.join(f'{name}\n' for name in sorted(names)))


if __name__ == '__main__':
    enter_own_network()
    record(*map(pathlib.Path, sys.argv[1:]))
