#!/usr/bin/env python3
"""Makes the help texts of /metrics out of the comments beside the dataplane's counters.

counter_help.py OUTPUT ROOM/counters.hh...

A counter is a line `counter NAME;  ///< what it counts`, perhaps with more `///<` lines below."""

import pathlib
import re
import sys

HEAD = '''// Made by counter_help.py.
#include "control/daemon/monitor/counter_help.hh"

namespace wirebird::control {

static constexpr counter_help counter_help_rows[] = {
'''
TAIL = '''};
const std::span<const counter_help> counter_helps = counter_help_rows;

}  // namespace wirebird::control
'''
COUNTER = re.compile(r'^ *counter (\w+);((?: *///<[^\n]*\n)+)', re.M)


def main():
    output, *headers = map(pathlib.Path, sys.argv[1:])
    texts = {}
    for header in headers:
        source = header.read_text(encoding='utf-8')
        for name, comment in COUNTER.findall(source):
            words = comment.replace('///<', ' ').split()
            texts[f'{header.parent.name}.{name}'] = ' '.join(words)
        for name in re.findall(r'^ *counter (\w+);', source, re.M):
            if f'{header.parent.name}.{name}' not in texts:
                sys.exit(f'{header}: counter {name} has no comment, which /metrics shows')
    rows = []
    for name, text in sorted(texts.items()):
        escaped = text.replace('\\', '\\\\').replace('"', '\\"')
        rows.append(f'    {{"{name}", "{escaped}"}},\n')
    output.write_text(HEAD + ''.join(rows) + TAIL, encoding='utf-8')


main()
