"""`perf/run manual` writes the results of measurements into the pages that name them."""

import contextlib
import io
import pathlib
import re
import shlex
import tempfile
import unittest
from collections.abc import Iterator
from unittest import mock

from common import blocks, cli, machine, plots, tables
from common.options import Options
from common.processes import Failure
from measurements import bench_compare, dpdk_table, manual

TABLE = tables.Table(('Load', 'A', 'B'), [('one', 1, 2), ('two, small', 3, 4), ('two, large', 5)])
MIXED_LOADS = 3  # the first ones of the README's chart
OLD_SETUP = '*Measured with Wirebird 1.0.0 on another CPU.*\n\n'
NEW_SETUP = '*Measured with Wirebird 1.2.3 and nats-server 1.2.3 on a CPU.*\n\n'


def block(*comments: str, body: str = '\nold\n\n') -> str:
    return ''.join(f'<!-- {comment} -->\n' for comment in comments) + f'{body}<!-- end -->\n'


def excerpt(*rules: str) -> list[str]:
    found, = blocks.blocks_of(block('perf/run tls', *rules))
    header, _, *rows = found.excerpt(TABLE).lines()
    return [header, *rows]


def published_table(commands: list[str]) -> tables.Table:
    source, = (each for each in blocks.BLOCK.finditer(manual.PAGE.read_text('utf-8'))
               if blocks.Block(each['head']).commands == commands)
    header, *rows = ([cell.strip() for cell in line[1:-1].split('|')]
                     for line in source['body'].splitlines() if line.startswith('| '))
    return tables.Table(header, rows)


class PublishedPagesTest(unittest.TestCase):
    def test_every_table_has_a_valid_command(self) -> None:
        for page in manual.PAGE, manual.CHECKS:
            text = blocks.BLOCK.sub('', page.read_text('utf-8'))
            self.assertEqual(re.findall(r'^\|.*', text, re.MULTILINE), [])
        for (_, first), *_ in manual.places_in(manual.PAGES).values():
            for command in first.commands:
                name, *arguments = shlex.split(command)
                options = cli.parser_of(name).read(arguments)
                self.assertGreaterEqual(getattr(options, 'rounds', 3), 3, command)

    def test_each_table_of_the_manual_is_complete(self) -> None:
        self.assertEqual(re.findall(r'^.*\| \|.*', manual.PAGE.read_text('utf-8'), re.M), [])

    def test_each_page_of_figures_names_its_setup(self) -> None:
        for page in manual.PAGE, manual.CHECKS:
            self.assertEqual(len(blocks.SETUP_BLOCK.findall(page.read_text('utf-8'))), 1, page)

    def test_each_table_of_the_readme_quotes_the_manual(self) -> None:
        quotes = list(blocks.BLOCK.finditer(manual.README.read_text('utf-8')))
        self.assertTrue(quotes)
        for quote in quotes:
            rules = blocks.Block(quote['head'])
            self.assertEqual(quote['body'].strip().splitlines(),
                             list(rules.excerpt(published_table(rules.commands)).lines()))

    def test_the_claim_of_the_readme_links_to_the_table_of_its_chart_and_has_its_ratios(
            self) -> None:
        ratios = [round(bench_compare.bars_of(str(own), str(peer))[0].length)
                  for title, own, peer in published_table(['bench_compare']).rows
                  if title in list(bench_compare.README_LOADS)[:MIXED_LOADS]]
        self.assertEqual(len(ratios), MIXED_LOADS)
        above = manual.PAGE.read_text('utf-8').partition('<!-- perf/run bench_compare -->')[0]
        anchor = re.findall(r'^## (.+)', above, re.MULTILINE)[-1].lower().replace(' ', '-')
        claim = ' '.join(manual.README.read_text('utf-8').split('**')[1].split())
        self.assertIn(f' {min(ratios)} to {max(ratios)} times as much '
                      f'[mixed traffic](docs/performance.md#{anchor})', claim)

    def test_the_chart_of_the_readme_has_the_figures_of_the_manual(self) -> None:
        chart = bench_compare.readme_chart(published_table(['bench_compare']))
        path = f'docs/plots/{chart.name}.svg'
        self.assertIn(f'src="{path}"', manual.README.read_text('utf-8'))
        drawn = re.findall(r'>([^<>]+/s\)?)<', (manual.README.parent / path).read_text('utf-8'))
        self.assertEqual(len(drawn), 2 * len(bench_compare.README_LOADS))
        self.assertEqual(drawn, re.findall(r'"([^"]+/s\)?)"', '\n'.join(chart.commands)))

    def test_a_bar_shows_a_ratio_only_if_the_cells_give_one(self) -> None:
        self.assertEqual(bench_compare.bars_of('at least 1.2 M', '3,000'),
                         (plots.Bar(400, 'at least 400 × (1.2 M/s)'), plots.Bar(1, '3,000/s')))
        for own, peer in ('2 M', 'at least 1 M'), ('2 M', 'failed'), ('skipped', '1 M'):
            self.assertEqual(bench_compare.bars_of(own, peer),
                             (plots.Bar(0, own), plots.Bar(0, peer)))

    def test_the_rules_for_the_dpdk_path_name_rows_that_it_measures(self) -> None:
        self.enterContext(mock.patch.object(dpdk_table, 'times', lambda _, title, __: (title,)))
        options = cli.parser_of('dpdk_table').read(['--parts', 'times'])
        for _, rules in manual.places_in(manual.PAGES)['dpdk_table --parts times']:
            table, = dpdk_table.measure(options)
            self.assertTrue(rules.excerpt(table).rows)

    def test_published_figures_have_two_significant_digits(self) -> None:
        with tables.two_digits():
            self.assertEqual([tables.number(each) for each in (3_210_000, 996_000, 7594, 1.96)],
                             ['3.2 M', '1 M', '7,600', '2'])


class RulesTest(unittest.TestCase):
    def test_rows_and_columns_are_selected_ordered_and_renamed(self) -> None:
        self.assertEqual(excerpt('rows: two, small = 2', 'rows: one', 'columns: B = second; A'),
                         ['| Load | second | A |', '| 2 | 4 | 3 |', '| one | 2 | 1 |'])

    def test_rows_are_omitted_by_a_wildcard(self) -> None:
        self.assertEqual(excerpt('omit: two*'), ['| Load | A | B |', '| one | 1 | 2 |'])

    def test_a_pattern_without_a_match_is_refused(self) -> None:
        for rule in 'rows: one; C', 'columns: C', 'omit: C':
            self.assertRaisesRegex(Failure, '"C" matches none', excerpt, rule)

    def test_a_block_without_an_end_or_with_an_unknown_rule_is_refused(self) -> None:
        for text in ('<!-- perf/run tls -->\ntext\n' + block('perf/run wan'),
                     block('perf/run tls', 'row: one')):
            self.assertRaisesRegex(Failure, 'tls', blocks.blocks_of, text)


class RegenerationTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.page, self.readme = self.folder / 'page.md', self.folder / 'README.md'
        self.readme.touch()
        self.runs: list[str] = []
        self.disturbed_runs = 0
        self.log = self.enterContext(contextlib.redirect_stderr(io.StringIO()))
        self.enterContext(mock.patch.object(cli, 'output_of', self.output_of))
        self.enterContext(mock.patch.multiple(manual, PAGES=(self.page, self.readme),
                                              BRIEF_FOLDER=self.folder / 'brief'))
        self.enterContext(mock.patch.multiple(
            machine, hardware=lambda: 'a CPU', version_of=lambda _: '1.2.3',
            core_round_trip_us=lambda _: 0.1))

    def output_of(self, name: str, options: Options) -> Iterator[tables.Table | plots.Picture]:
        self.runs.append(name)
        yield tables.Table(('Measurement', 'Wirebird'), [(name, 1)])
        if len(self.runs) <= self.disturbed_runs:
            options.report_disturbance('the baseline has doubled')
        if name == 'tls':
            raise AssertionError('a message was lost')
        if name == 'bench_compare':
            yield plots.Picture('chart', 'A chart.', '<svg/>')

    def regenerate(self, *arguments: str) -> None:
        list(manual.measure(cli.parser_of('manual').read(
            [*arguments, '--binary', __file__, '--nats-server', __file__])))

    def write_page(self, *parts: str) -> None:
        self.page.write_text(block('setup', body=f'\n{OLD_SETUP}') + ''.join(parts), 'utf-8')

    def test_only_the_blocks_that_succeed_change_and_the_others_keep_their_setup(self) -> None:
        commands = 'perf/run spread', 'perf/run gateway'
        self.write_page(block('perf/run tls'), 'text\n', block(*commands))
        self.assertRaisesRegex(Failure, 'earlier figures: tls$', self.regenerate,
                               '--page', str(self.page))
        self.assertEqual(self.page.read_text('utf-8'), ''.join([
            block('setup', body=f'\n{NEW_SETUP}'),
            block('perf/run tls', body=f'\nold\n\n{OLD_SETUP}'), 'text\n', block(*commands, body='''
| Measurement | Wirebird |
|---|---|
| spread | 1 |
| gateway | 1 |

*`perf/run spread`, `gateway`; core round trip 0.10 µs.*

''')]))

    def test_one_run_renews_the_page_its_chart_and_the_readme(self) -> None:
        self.write_page(block('perf/run bench_compare'), block('perf/run wan'))
        comments = 'perf/run wan', 'rows: wan = far away'
        self.readme.write_text(block(*comments))
        self.regenerate()
        self.assertEqual(self.runs, ['bench_compare', 'wan'])
        self.assertEqual(self.readme.read_text(), block(
            *comments, body='\n| Measurement | Wirebird |\n|---|---|\n| far away | 1 |\n\n'))
        self.assertEqual((self.folder / 'plots/chart.svg').read_text(), '<svg/>')
        text = self.page.read_text('utf-8')
        self.assertIn('| wan | 1 |\n\n*`perf/run wan`; core round trip 0.10 µs.*', text)
        self.assertEqual(blocks.SETUP.findall(text), [NEW_SETUP])

    def test_only_the_first_page_gets_the_plot(self) -> None:
        self.write_page(block('perf/run bench_compare'))
        self.readme.write_text(block('perf/run bench_compare'))
        self.regenerate()
        self.assertIn('![A chart.](plots/chart.svg)', self.page.read_text('utf-8'))
        self.assertNotIn('chart', self.readme.read_text())

    def test_a_rule_that_fails_changes_no_page(self) -> None:
        self.write_page(block('perf/run wan'))
        self.readme.write_text(block('perf/run wan', 'rows: renamed'))
        before = self.page.read_text()
        self.assertRaisesRegex(Failure, 'earlier figures: wan$', self.regenerate)
        self.assertEqual(self.page.read_text(), before)

    def test_a_disturbed_run_is_repeated(self) -> None:
        self.write_page(block('perf/run wan'))
        self.disturbed_runs = 1
        self.regenerate()
        self.assertEqual(self.runs, ['wan', 'wan'])
        self.assertIn('| wan | 1 |', self.page.read_text('utf-8'))

    def test_a_block_whose_attempts_are_all_disturbed_keeps_its_figures(self) -> None:
        self.write_page(block('perf/run bench_compare'))
        before, self.disturbed_runs = self.page.read_text(), 3
        self.assertRaisesRegex(Failure, 'earlier figures: bench_compare$', self.regenerate)
        self.assertEqual(len(self.runs), 2)
        self.assertIn('was disturbed: the baseline has doubled', self.log.getvalue())
        self.assertEqual(self.page.read_text(), before)
        self.assertFalse((self.folder / 'plots').exists())

    def test_the_cores_may_move_but_must_not_be_busy(self) -> None:
        self.write_page(block('perf/run wan'))
        with mock.patch.object(machine, 'core_round_trip_us', side_effect=[0.4, 3.57, 0.05, 0.45]):
            self.regenerate()
        self.assertIn('DISTURBED: the core round trip took 3.57 µs', self.log.getvalue())
        self.assertIn('core round trip 0.05 to 0.45 µs', self.page.read_text('utf-8'))

    def test_a_brief_run_changes_only_copies_and_may_lack_rows(self) -> None:
        self.write_page(block('perf/run bench_compare', 'omit: absent'))
        before = self.page.read_text()
        self.regenerate('--brief')
        self.assertEqual(self.page.read_text(), before)
        self.assertFalse((self.folder / 'plots').exists())
        self.assertIn('figures mean nothing', (self.folder / 'brief/page.md').read_text('utf-8'))


if __name__ == '__main__':
    unittest.main()
