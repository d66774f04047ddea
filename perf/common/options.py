"""The command line of a measurement, and the programs that it names."""

import argparse
import fnmatch
import math
import os
import pathlib
import shutil
from collections.abc import Iterable
from typing import TypeVar

from common import processes
from common.processes import Failure
from tests import harness

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEFAULT_BUILD = ROOT / 'build/release'
WIREBIRD, NATS_SERVER, BEFORE = 'Wirebird', 'nats-server', 'before'

Item = TypeVar('Item')


class Options(argparse.Namespace):
    """The parsed options of one run, which also collect its missed targets and disturbances."""

    def __init__(self, targets: dict[str, str]) -> None:
        super().__init__()
        self.targets = targets
        self.missed_targets: list[str] = []
        self.disturbances: list[str] = []

    def path_of(self, option: str, rebuild: bool = False) -> str:
        """Returns a program that Parser.program() has declared. With `rebuild`, it is brought up
        to date first, unless the command line has named the program or a build directory."""
        if given := getattr(self, option):
            return str(given)
        build, target = self.build or DEFAULT_BUILD, self.targets[option]
        if rebuild and not self.build:
            if not (build / 'build.ninja').exists():
                processes.run('meson', 'setup', build, ROOT, '-Dbuildtype=release')
            processes.run('ninja', '-C', build, target)
        if not (build / target).is_file():
            raise Failure(f'{target} is missing; build it with `ninja -C {build} {target}`')
        return os.path.abspath(build / target)

    def peer(self) -> str:
        if not self.nats_server:
            raise Failure('there is no nats-server; `tools/setup peers` fetches one')
        return str(self.nats_server)

    def servers(self, with_peer: bool = True) -> dict[str, str]:
        """Returns the programs to compare, by the titles of their columns."""
        peer = {NATS_SERVER: self.peer()} if with_peer and 'nats_server' in self else {}
        before = {BEFORE: self.before} if getattr(self, 'before', None) else {}
        return {WIREBIRD: self.path_of('binary')} | peer | before

    def select(self, names: Iterable[str], brief: Iterable[str] = ()) -> list[str]:
        """Returns the rows that the command line names. The default is all of them, or those in
        `brief` for a brief run."""
        known = list(names)
        return matching(known, self.rows or list(brief if self.brief else ()))

    def sample(self, items: Iterable[Item]) -> list[Item]:
        """Returns all items, but only the first and the last for a brief run."""
        every = list(items)
        return every[:1] + every[1:][-1:] if self.brief else every

    def check(self, is_met: bool, target: str) -> str:
        """Records a missed target for the exit code, and returns the text for a table cell."""
        if self.brief:
            return 'not judged'
        if not is_met:
            self.missed_targets.append(target)
        return 'met' if is_met else 'MISSED'

    def report_disturbance(self, cause: str) -> None:
        """Records that the figures describe something else than the servers, so that `manual` does
        not publish them."""
        if not self.brief:
            self.disturbances.append(cause)


def matching(names: list[str], patterns: list[str]) -> list[str]:
    """A pattern is a whole name, which may have wildcards, or else a part of names."""
    chosen: set[str] = set()
    for pattern in patterns or ['*']:
        found = fnmatch.filter(names, pattern) or [name for name in names if pattern in name]
        if not found:
            raise Failure(f'"{pattern}" matches none of: {"; ".join(names)}')
        chosen.update(found)
    return [name for name in names if name in chosen]


def existing_file(text: str) -> str:
    if not os.path.isfile(text):
        raise argparse.ArgumentTypeError(f'there is no file {text}')
    return os.path.abspath(text)


class Parser(argparse.ArgumentParser):
    def __init__(self, name: str, description: str | None) -> None:
        super().__init__(f'perf/run {name}', description=description,
                         formatter_class=argparse.RawDescriptionHelpFormatter)
        self.targets: dict[str, str] = {}  # of the build, by the option that replaces each
        self.brief_values: dict[str, object] = {}
        self.add_argument('--build', type=pathlib.Path, metavar='DIRECTORY',
                          help='a release build, which is used as it is; default build/release')
        self.add_argument('--brief', action='store_true',
                          help='only check that it runs: replaces all sizes, and judges no target')

    def program(self, flag: str, target: str) -> None:
        action = self.add_argument(flag, type=existing_file, metavar='PATH',
                                   help=f'default: {target} of the build')
        self.targets[action.dest] = target

    def servers(self, peer: bool = True, before: bool = True) -> None:
        self.program('--binary', 'control/wirebird')
        if peer:
            self.add_argument('--nats-server', type=existing_file, metavar='PATH',
                              default=[shutil.which('nats-server'), *harness.NEWER][-1],
                              help='default: %(default)s')
        if before:
            self.add_argument('--before', type=existing_file, metavar='PATH',
                              help='an earlier wirebird, which takes turns with this one')

    def load_tool(self) -> None:
        self.program('--load', 'perf/load/wirebird-bench')

    def number(self, flag: str, default: float | list[int], brief: float | list[int] | None = None,
               about: str = '', allows_zero: bool = False) -> None:
        """Declares an option that has the type of its default, and its value in a brief run."""
        def number(text: str) -> float:
            value = float(text) if isinstance(default, float) else int(text)
            if not (0 < value < math.inf or value == 0 and allows_zero):
                raise argparse.ArgumentTypeError(f'{text} is not a positive number')
            return value

        action = self.add_argument(flag, type=number, default=default, metavar='N',
                                   help=f'{about} (default %(default)s)')
        action.nargs = '+' if isinstance(default, list) else None
        if brief is not None:
            self.brief_values[action.dest] = brief

    def rounds(self, default: int = 3) -> None:
        self.number('--rounds', default, 1, 'of which the median counts')

    def seconds(self, default: float) -> None:
        self.number('--seconds', float(default), 0.1, 'of each run')

    def rows(self, names: Iterable[str] = ()) -> None:
        """Declares the arguments of Options.select()."""
        listed = '; '.join(names).replace('%', '%%') or 'the rows'
        self.add_argument('rows', nargs='*', metavar='ROW',
                          help=f'names, parts of names or wildcards that select from: {listed}')

    def read(self, arguments: list[str]) -> Options:
        options = Options(self.targets)
        self.parse_intermixed_args(arguments, options)
        if options.brief:
            vars(options).update(self.brief_values)
        return options
