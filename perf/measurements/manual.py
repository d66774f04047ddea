"""Regenerates every table and plot of docs/performance.md.

The page names its own measurements. Each block between these comments is replaced with the tables
of that command, followed by the versions and the hardware:

    <!-- perf/run jetstream bulk -->
    <!-- end -->

Several commands, on consecutive lines, share one table. Plots go into plots/ beside the page. If a
measurement fails, its block stays as it is, and the exit code is 1. ROW selects blocks by their
commands. Figures get two significant digits, and a median needs three rounds.

A brief run writes to a copy in build/results/perf/, unless --page names another copy.
"""

import pathlib
import re
import shlex
import shutil
import sys
import textwrap
import time
import traceback

from common import cli, machine, processes
from common.options import NATS_SERVER, ROOT, Options, Parser
from common.plots import Picture, Plot
from common.processes import Failure
from common.tables import Output, Table, lines_of, two_digits

PAGE = ROOT / 'docs/performance.md'
BRIEF_PAGE = ROOT / 'build/results/perf/performance.md'
COMMAND = re.compile(r'<!-- perf/run (.+) -->\n')
BLOCK = re.compile(rf'(?P<head>(?:{COMMAND.pattern})+)(?:(?!<!--).*\n)*<!-- end -->')
PAGE_COLUMNS = 120
ROUNDS_MIN = 3


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.program('--core-round-trip', 'perf/core_round_trip')
    parser.add_argument('--page', type=pathlib.Path, default=PAGE, help='a copy of the page')
    parser.rows()
    parser.epilog = 'rows, one for each block:\n' + '\n'.join(
        textwrap.fill(', '.join(commands), 100, initial_indent='  ', subsequent_indent='      ',
                      break_on_hyphens=False) for commands in blocks_of(PAGE.read_text('utf-8')))


def blocks_of(text: str) -> list[list[str]]:
    """Returns the commands of each block."""
    if stray := COMMAND.search(BLOCK.sub('', text)):
        raise Failure(f'the block of "{stray[1]}" has no <!-- end -->')
    return [COMMAND.findall(block['head']) for block in BLOCK.finditer(text)]


def replace_block(text: str, commands: list[str], body: str) -> str:
    return BLOCK.sub(lambda block: f'{block["head"]}\n{body}\n\n<!-- end -->'
                     if COMMAND.findall(block['head']) == commands else block[0], text)


def run(options: Options, command: str) -> tuple[list[Table], list[Plot | Picture]]:
    print(f'manual: {command}, at {time.strftime("%T")}', file=sys.stderr)
    name, *arguments = shlex.split(command)
    own = cli.inherit(options, name, arguments)
    if getattr(own, 'rounds', ROUNDS_MIN) < ROUNDS_MIN and not own.brief:
        raise Failure(f'"{command}" has fewer than {ROUNDS_MIN} rounds, which give no median')
    tables, plots = [], []
    with two_digits():
        for item in cli.output_of(name, own):
            if isinstance(item, Table):
                tables.append(Table(item.header, list(item.rows)))
            elif not isinstance(item, str):
                plots.append(item)
    # These figures remain in the log if a later command fails the block.
    print(*lines_of(tables), sep='\n', file=sys.stderr)
    for target in own.missed_targets:
        print(f'MISSED: {target}', file=sys.stderr)
    return tables, plots


def join(tables: list[tuple[str, Table]]) -> Table:
    """Joins the tables of several commands. Some of them may lack the last columns."""
    header = max((table.header for _, table in tables), key=len)
    if any(table.header != header[:len(table.header)] for _, table in tables):
        raise Failure('the tables of these commands have different columns')
    return Table(('`perf/run`', *header),
                 [('' if index else f'`{command}`', *row)
                  for command, table in tables for index, row in enumerate(table.rows)])


def caption(options: Options, commands: list[str], round_trips: list[float]) -> str:
    versions = f'Wirebird {machine.version_of(options.path_of("binary"))}'
    if any(cli.parser_of(each.split()[0]).get_default('nats_server') for each in commands):
        versions += f', {NATS_SERVER} {machine.version_of(options.peer())}'
    command = f'`perf/run {commands[0]}`: ' if len(commands) == 1 else ''
    times = ' to '.join(dict.fromkeys(f'{each:.2f}' for each in sorted(round_trips)))
    warning = ' This was a brief run, whose figures mean nothing.' if options.brief else ''
    return textwrap.fill(
        f'*{command}{versions}; {machine.hardware()}; core round trip {times} µs.{warning}*',
        PAGE_COLUMNS, break_on_hyphens=False)


def regenerate(options: Options, page: pathlib.Path, commands: list[str]) -> str:
    """Changes files only after all measurements and plots of the block have succeeded."""
    round_trip = machine.core_round_trip_us(options)
    outputs = {command: run(options, command) for command in commands}
    tables = [(command, table) for command, (found, _) in outputs.items() for table in found]
    images = {plot.name: plot.svg() for _, plots in outputs.values() for plot in plots}
    lines = lines_of([join(tables)] if len(commands) > 1 else [table for _, table in tables])
    links = [f'![{plot.description}](plots/{plot.name}.svg)\n' for _, plots in outputs.values()
             for plot in plots if isinstance(plot, Picture)]
    body = '\n'.join([*links, *lines, caption(options, commands,
                                              [round_trip, machine.core_round_trip_us(options)])])
    for name, image in images.items():
        (page.parent / 'plots').mkdir(exist_ok=True)
        (page.parent / f'plots/{name}.svg').write_bytes(image)
    page.write_text(replace_block(page.read_text('utf-8'), commands, body), 'utf-8')
    return body


def measure(options: Options) -> Output:
    page = options.page
    if options.brief and page.resolve().parent == PAGE.parent:  # whose plots are published too
        BRIEF_PAGE.parent.mkdir(parents=True, exist_ok=True)
        page = shutil.copyfile(page, BRIEF_PAGE)
    blocks = {', '.join(commands): commands for commands in blocks_of(page.read_text('utf-8'))}
    if not blocks:
        raise Failure(f'{page} names no measurement')
    failed = []
    for name in options.select(blocks):
        try:
            yield regenerate(options, page, blocks[name])
        except Exception as error:  # The test helpers also report faults through assertions.
            if not isinstance(error, processes.ERRORS):
                traceback.print_exc()
            print(f'FAULT: {error}', file=sys.stderr)
            failed.append(name)
    if failed:
        raise Failure('these blocks keep their earlier figures: ' + '; '.join(failed))
    yield f'{page} is regenerated. Check the text around its tables, and the figures of the README.'
