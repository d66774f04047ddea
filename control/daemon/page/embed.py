#!/usr/bin/env python3
"""Writes a C++ source that holds files, each as one string constant, which a header declares.

Usage: embed.py [--table=NAME] HEADER NAMESPACE OUTPUT FILE...

With --table, the header declares only NAME, a span of each file's name and content."""

import pathlib
import sys


def main():
    table = sys.argv.pop(1).partition('=')[2] if sys.argv[1].startswith('--table=') else ''
    header, namespace = sys.argv[1:3]
    output, *files = (pathlib.Path(argument) for argument in sys.argv[3:])
    parts = [f'#include "{header}"\n\nnamespace {namespace} {{\n\n']
    for file in files:
        name = file.name.replace('.', '_')
        octets = ','.join(str(octet) for octet in file.read_bytes())
        parts.append(f'static constexpr unsigned char {name}_octets[] = {{{octets}}};\n'
                     f'const std::string_view {name}(reinterpret_cast<const char*>({name}_octets), '
                     f'sizeof {name}_octets);\n')
    if table:
        rows = ''.join(f'{{"{file.name}", {file.name.replace(".", "_")}}},' for file in files)
        pair = 'std::pair<std::string_view, std::string_view>'
        parts.append(f'static const {pair} {table}_rows[] = {{{rows}}};\n'
                     f'const std::span<const {pair}> {table}({table}_rows);\n')
    output.write_text(''.join(parts) + f'\n}}  // namespace {namespace}\n', encoding='ascii')


if __name__ == '__main__':
    main()
