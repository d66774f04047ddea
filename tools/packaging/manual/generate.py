#!/usr/bin/env python3
"""Generates the man pages and the shell completion.

Usage: generate.py VERSION OPTIONS_MD WIREBIRD CLIENT BENCH OUTPUT_DIRECTORY [EMULATOR...]
"""

import os
import shutil
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
import completion  # noqa: E402
import help_text  # noqa: E402
import man_pages  # noqa: E402


def main(version: str, options: str, program: str, client: str, bench: str, output: str,
         *emulator: str) -> None:
    server = help_text.read_server([*emulator, program])
    commands = help_text.read_commands([*emulator, client], [*emulator, bench])
    seconds = int(os.environ.get('SOURCE_DATE_EPOCH', time.time()))
    release = version, time.strftime('%Y-%m-%d', time.gmtime(seconds))
    files = {
        'man1/wirebird.1': man_pages.server_page(server, commands, release),
        'man1/wirebird-client.1': ['.so man1/wirebird.1'],
        'man1/wirebird-control.1': ['.so man1/wirebird.1'],
        **{f'man1/wirebird-{each.name}.1': man_pages.command_page(each, release)
           for each in commands},
        **{f'man1/wirebird-{alias}.1': [f'.so man1/wirebird-{each.name}.1']
           for each in commands for alias in each.names()[1:]},
        'wirebird.conf.5': man_pages.configuration_page(Path(options).read_text('utf-8'), release),
        'wirebird': completion.bash(server, commands),
        '_wirebird': completion.zsh(server, commands),
    }
    shutil.rmtree(Path(output, 'man1'), ignore_errors=True)
    Path(output, 'man1').mkdir()
    for name, lines in files.items():
        Path(output, name).write_text('\n'.join(lines) + '\n', 'utf-8')


if __name__ == '__main__':
    if len(sys.argv) < 7:
        sys.exit(__doc__)
    main(*sys.argv[1:])
