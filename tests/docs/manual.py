"""Reads the Markdown files of the repository: their code blocks, links and anchors."""

import collections
import os
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
README = ROOT / 'README.md'
FENCE = re.compile(r'^```(\w*)\n(.*?)^```$', re.MULTILINE | re.DOTALL)


def pages():
    """Every Markdown file outside build and hidden directories."""
    found = []
    for folder, folders, files in os.walk(ROOT):
        folders[:] = [name for name in folders
                      if not name.startswith(('build', '.')) and name != 'node_modules']
        found += [pathlib.Path(folder, name) for name in files if name.endswith('.md')]
    return sorted(found)


def blocks(text, language):
    """The contents of the fenced code blocks that are marked with this language."""
    return [body for marked, body in FENCE.findall(text) if marked == language]


def links(text):
    """The (path, anchor) of every relative link and image; either part may be empty."""
    prose = re.sub(r'`[^`\n]*`', '', FENCE.sub('', text))
    targets = re.findall(r'\]\(([^)\s]+)\)', prose)
    return [target.partition('#')[::2] for target in targets if not re.match(r'\w+:', target)]


def anchors(text):
    """The anchors that GitHub derives from the headings."""
    seen = collections.Counter()
    found = set()
    for heading in re.findall(r'^#+ (.+)$', FENCE.sub('', text), re.MULTILINE):
        name = re.sub(r'[^\w\- ]', '', heading.lower()).replace(' ', '-')
        found.add(f'{name}-{seen[name]}' if seen[name] else name)
        seen[name] += 1
    return found
