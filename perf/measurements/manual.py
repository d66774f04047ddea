"""Regenerates every table and plot of docs/performance.md, perf/CHECKS.md and the README.

The pages name their own measurements. Each block between these comments is replaced with the tables
of that command:

    <!-- perf/run jetstream bulk -->
    <!-- end -->

Several commands, on consecutive lines, share one table. Blocks with the same commands share one
run, even on different pages. Rules on the lines below the commands select from its tables, so that
each load has one figure. They name a row by its first cell, and may use wildcards:

    <!-- rows: NAME; NAME = TITLE -->       only these rows, in this order, perhaps with new titles
    <!-- columns: NAME; NAME = TITLE -->    the same for the columns behind the first
    <!-- omit: NAME; NAME -->               all rows but these

The block that begins with <!-- setup --> has the versions and the hardware of the whole page. A
table that was measured with others names its own. A page without that block only quotes figures,
and gets no captions.

Plots go into plots/ beside the first page that names the command. If a measurement fails, its
blocks stay as they are, and the exit code is 1. ROW selects blocks by their commands. Figures get
two significant digits, and a median needs three rounds.

A measurement fails too if its baseline shows a disturbed run in each of its --attempts. The core
round trip before and after it is a baseline for all of them. It may change, because a virtual
machine moves between near and far cores, but more than 2 µs means that the cores were busy.

A brief run writes to copies in build/results/perf/, unless --page names another copy.
"""

import pathlib
import shlex
import shutil
import sys
import textwrap
import time
import traceback
from collections.abc import Iterable
from typing import NamedTuple

from common import blocks, cli, machine, processes
from common.options import NATS_SERVER, ROOT, Options, Parser
from common.plots import Picture, Plot
from common.processes import Failure
from common.tables import Output, Table, lines_of, two_digits

PAGE, CHECKS, README = ROOT / 'docs/performance.md', ROOT / 'perf/CHECKS.md', ROOT / 'README.md'
PAGES = (PAGE, CHECKS, README)
BRIEF_FOLDER = ROOT / 'build/results/perf'
PAGE_COLUMNS = 120
ROUNDS_MIN = 3
CORE_ROUND_TRIP_MAX_US = 2

Places = list[tuple[pathlib.Path, blocks.Block]]  # that show the results of the same commands


class Result(NamedTuple):
    tables: list[Table]
    plots: list[Plot | Picture]
    round_trips_us: list[float]  # between the cores, before and after the run
    disturbances: list[str]


def add_options(parser: Parser) -> None:
    parser.servers(before=False)
    parser.program('--core-round-trip', 'perf/core_round_trip')
    parser.add_argument('--page', type=pathlib.Path, help='only this page, or a copy of one')
    parser.number('--attempts', 2, about='of a measurement whose run is disturbed')
    parser.rows()
    parser.epilog = 'rows, one for each block:\n' + '\n'.join(
        textwrap.fill(name, 100, initial_indent='  ', subsequent_indent='      ',
                      break_on_hyphens=False) for name in places_in(PAGES))


def places_in(pages: Iterable[pathlib.Path]) -> dict[str, Places]:
    """Returns the blocks of these pages, by their commands."""
    places: dict[str, Places] = {}
    for page in pages:
        for block in blocks.blocks_of(page.read_text('utf-8')):
            places.setdefault(', '.join(block.commands), []).append((page, block))
    return places


def run(options: Options, command: str) -> Result:
    print(f'manual: {command}, at {time.strftime("%T")}', file=sys.stderr)
    name, *arguments = shlex.split(command)
    own = cli.inherit(options, name, arguments)
    if getattr(own, 'rounds', ROUNDS_MIN) < ROUNDS_MIN and not own.brief:
        raise Failure(f'"{command}" has fewer than {ROUNDS_MIN} rounds, which give no median')
    tables, plots, round_trip = [], [], machine.core_round_trip_us(options)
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
    round_trips = [round_trip, machine.core_round_trip_us(options)]
    if max(round_trips) > CORE_ROUND_TRIP_MAX_US:
        own.report_disturbance(f'the core round trip took {max(round_trips):.2f} µs')
    for cause in own.disturbances:
        print(f'DISTURBED: {cause}', file=sys.stderr)
    return Result(tables, plots, round_trips, own.disturbances)


def run_undisturbed(options: Options, command: str) -> Result:
    for _ in range(options.attempts):
        if not (result := run(options, command)).disturbances:
            return result
    raise Failure(f'"{command}" was disturbed: ' + '; '.join(result.disturbances))


def join(tables: list[Table]) -> Table:
    """Joins the tables of several commands. Some of them may lack the last columns."""
    header = max((table.header for table in tables), key=len)
    if any(table.header != header[:len(table.header)] for table in tables):
        raise Failure('the tables of these commands have different columns')
    return Table(header, [row for table in tables for row in table.rows])


def setup_of(options: Options) -> str:
    versions = f'Wirebird {machine.version_of(options.path_of("binary"))}'
    if options.nats_server:
        versions += f' and {NATS_SERVER} {machine.version_of(options.peer())}'
    return textwrap.fill(f'{blocks.SETUP_START}{versions} on {machine.hardware()}.*',
                         PAGE_COLUMNS, break_on_hyphens=False)


def caption(options: Options, commands: list[str], round_trips: list[float]) -> str:
    start = ', '.join([f'`perf/run {commands[0]}`', *(f'`{each}`' for each in commands[1:])])
    times = ' to '.join(dict.fromkeys(f'{each:.2f}' for each in sorted(round_trips)))
    warning = ' This was a brief run, whose figures mean nothing.' if options.brief else ''
    return textwrap.fill(f'*{start}; core round trip {times} µs.{warning}*', PAGE_COLUMNS,
                         break_on_hyphens=False)


def regenerate(options: Options, places: Places) -> str:
    """Changes files only after all measurements, plots and rules of the blocks have succeeded."""
    commands, setup = places[0][1].commands, setup_of(options)
    results = [run_undisturbed(options, command) for command in commands]
    below = caption(options, commands,
                    [results[0].round_trips_us[0], results[-1].round_trips_us[1]])
    found = [table for each in results for table in each.tables]
    tables = [join(found)] if len(commands) > 1 else found
    plots = [plot for each in results for plot in each.plots]
    images = {plot.name: plot.svg() for plot in plots}
    links = [f'![{plot.description}](plots/{plot.name}.svg)\n' for plot in plots
             if plot.description]
    first_page = places[0][0]
    texts = {page: blocks.with_setup(page.read_text('utf-8'), setup) for page, _ in places}
    for page, block in places:
        # A brief run lacks some rows.
        lines = lines_of(block.excerpt(table, is_strict=not options.brief) for table in tables)
        body = '\n'.join([*(links if page == first_page else []), *lines,
                          below if blocks.SETUP_BLOCK.search(texts[page]) else ''])
        texts[page] = blocks.with_body(texts[page], block, body.rstrip())
    for name, image in images.items():
        (first_page.parent / 'plots').mkdir(exist_ok=True)
        (first_page.parent / f'plots/{name}.svg').write_bytes(image)
    for page, text in texts.items():
        page.write_text(text, 'utf-8')
    return '\n'.join([*lines_of(tables), below])


def target_of(options: Options, page: pathlib.Path) -> pathlib.Path:
    """A brief run must change neither a published page nor the plots beside it."""
    if not options.brief or page.resolve().parent not in [each.parent for each in PAGES]:
        return page
    BRIEF_FOLDER.mkdir(parents=True, exist_ok=True)
    return shutil.copyfile(page, BRIEF_FOLDER / page.name)


def measure(options: Options) -> Output:
    pages = [target_of(options, page) for page in ([options.page] if options.page else PAGES)]
    places = places_in(pages)
    if not places:
        raise Failure(f'{pages[0]} names no measurement')
    failed = []
    for name in options.select(places):
        try:
            yield regenerate(options, places[name])
        except Exception as error:  # The test helpers also report faults through assertions.
            if not isinstance(error, processes.ERRORS):
                traceback.print_exc()
            print(f'FAULT: {error}', file=sys.stderr)
            failed.append(name)
    if failed:
        raise Failure('these blocks keep their earlier figures: ' + '; '.join(failed))
    yield (f'Regenerated: {", ".join(map(str, pages))}. Check the text around the tables, the '
           "list of cases in which nats-server is ahead, and the README's claim and limits.")
