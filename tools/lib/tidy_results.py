"""Remembers the translation units in which clang-tidy has found nothing, for tools/lint.

The key of a unit covers everything that clang-tidy reads: the program, its options and rules, the
compiler flags, and the name and content of each included file, those of libraries too. The key does
not depend on the place of the work tree, so clones share their results as they share ccache.
"""

import functools
import hashlib
import os
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

FOLDER = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'wirebird/clang-tidy')


@functools.cache
def digest_of(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def key_of(program: Path, words: Sequence[str], flags: Sequence[str], unit: str, build: Path,
           root: Path) -> str | None:
    """`words`: the options of clang-tidy. Returns None if the included files cannot be listed."""
    compiler = program.with_name('clang++')
    if not compiler.exists():
        return None
    listed = subprocess.run([compiler, *flags, '-w', '-M', '-MT', 'unit', '-x', 'c++', '-'],
                            input=unit, cwd=build, check=False, capture_output=True, text=True)
    if listed.returncode != 0:
        return None
    names = shlex.split(listed.stdout.replace('\\\n', ' '))[1:]
    read = [program, root / '.clang-tidy', root / 'tools/lint', *(build / each for each in names)]
    text = '\n'.join([*words, *flags, unit, *(f'{each} {digest_of(each)}' for each in read)])
    return hashlib.sha256(text.replace(f'{root}/', '').encode()).hexdigest()


def has_passed(key: str | None) -> bool:
    return key is not None and (FOLDER / key).exists()


def note_passed(key: str | None) -> None:
    """A home directory that cannot be written only makes the next run slower."""
    if key is None:
        return
    try:
        FOLDER.mkdir(parents=True, exist_ok=True)
        (FOLDER / key).touch()
    except OSError:
        pass
