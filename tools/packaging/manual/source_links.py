#!/usr/bin/env python3
"""Rewrites a copy of the manual, so that it has no link to a file that the package lacks.

Usage: source_links.py ROOT PATH...

The PATHs are the files and directories that the package has. They are relative to ROOT, as they
are to the repository. A link to anything else becomes its text and its path in the source tree.
"""

import os
import re
import sys
from pathlib import Path

# The first two alternatives consume code, in which brackets are no link.
CODE_OR_LINK = re.compile(r'^```.*?^```|`[^`]*`|'
                          r'!?\[(?P<text>(?:[^][]|\[[^][]*\])*)\]\((?P<target>[^)\s]+)\)',
                          re.MULTILINE | re.DOTALL)


def rewritten(markdown: str, page: Path, packaged: list[str]) -> str:
    def replacement(found: re.Match[str]) -> str:
        file = (found['target'] or '').partition('#')[0]
        if not file or re.match(r'\w+:', file):
            return found[0]
        path = Path(os.path.normpath(page.parent / file))
        if any(path.is_relative_to(each) for each in packaged):
            return found[0]
        text = found['text']
        return text if text in (f'`{path}`', f'`{path}/`') else f'{text} (source: `{path}`)'
    return CODE_OR_LINK.sub(replacement, markdown)


def main(root: str, *packaged: str) -> None:
    for each in packaged:
        for page in Path(root, each), *Path(root, each).rglob('*'):
            if page.suffix == '.md':
                text = rewritten(page.read_text('utf-8'), page.relative_to(root), list(packaged))
                page.write_text(text, 'utf-8')


if __name__ == '__main__':
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
