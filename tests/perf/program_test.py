"""What perf/run does for all measurements: options, usage, percentiles and rounds."""

import contextlib
import io
import math
import os
import sys
import tempfile
import unittest

from common import cli, go_threads, percentiles, plots, processes, rounds, tables, usage
from common.options import ROOT, matching
from common.processes import Failure


class CommandLineTest(unittest.TestCase):
    def test_every_measurement_has_help_and_a_brief_mode(self):
        for name in cli.names():
            self.assertIn('--build', cli.parser_of(name).format_help())
            self.assertTrue(cli.parser_of(name).read(['--brief']).brief)

    def test_the_first_argument_selects_a_measurement(self):
        self.assertIn('usage: perf/run routes',
                      processes.run(ROOT / 'perf/run', 'routes', '--help'))

    def test_a_bad_number_is_refused(self):
        for value in '0', '-1', 'nan', 'inf', 'many':
            with contextlib.redirect_stderr(io.StringIO()), self.assertRaises(SystemExit):
                cli.parser_of('routes').read(['--seconds', value])

    def test_rows_are_selected_by_name_wildcard_or_part(self):
        names = ['to 1', 'to 1000', 'ticks']
        self.assertEqual(matching(names, ['to 1']), ['to 1'])
        self.assertEqual(matching(names, ['ti*', '000']), ['to 1000', 'ticks'])
        self.assertRaisesRegex(Failure, 'jobs', matching, names, ['ticks', 'jobs'])

    def test_a_given_build_directory_is_not_built(self):
        with tempfile.TemporaryDirectory() as folder:
            options = cli.parser_of('instructions').read(['--build', folder])
            self.assertRaisesRegex(Failure, 'is missing', options.path_of, 'program', rebuild=True)
            self.assertEqual(os.listdir(folder), [])


class UsageTest(unittest.TestCase):
    WORK = ('import time\ndata = b"x" * (32 << 20)\nwhile time.process_time() < 0.2: pass\n'
            'print("busy", flush=True); input()')

    @processes.scope()
    def test_a_child_counts_and_its_time_remains_after_its_end(self):
        parent = processes.Background('sh', '-c', '"$0" -c "$1"; echo reaped; read line',
                                      sys.executable, self.WORK)
        parent.read_line('busy')
        self.assertGreaterEqual(usage.cpu_seconds(parent), 0.2)
        self.assertGreaterEqual(usage.data_bytes(parent), 32 * usage.MIB)
        print(file=parent.child.stdin, flush=True)
        parent.read_line('reaped')
        self.assertGreaterEqual(usage.cpu_seconds(parent), 0.17)  # rounded down to ticks, twice
        self.assertLess(usage.data_bytes(parent), 32 * usage.MIB)


class PercentileTest(unittest.TestCase):
    def test_each_percentile_has_its_least_number_of_samples(self):
        for fraction, count, value in (0.5, 20, 10), (0.99, 300, 297), (0.999, 3000, 2997):
            self.assertEqual(percentiles.of(range(1, count + 1), fraction), value)
            self.assertTrue(math.isnan(percentiles.of(range(1, count), fraction)))

    def test_a_table_shows_no_percentile_of_too_few_samples(self):
        report = {'round_trip_p50_us': 641_535, 'round_trip_p99_us': 700_000}
        for samples, text in ((1, 'too few samples'), (25, '641,535 / too few samples'),
                              (300, '641,535 / 700,000')):
            screened = percentiles.screen(report, samples)
            self.assertEqual(tables.series(screened[key] for key in report), text)

    def test_one_refused_round_refuses_the_median(self):
        self.assertEqual(tables.number(rounds.median([1, 2, math.nan]), 'ms'), 'too few samples')

    def test_a_plot_leaves_the_point_out(self):
        lines = list(plots.panel('', '', '', [plots.Curve('p99', [(1, math.nan), (2, 5)], 1)]))
        self.assertEqual(lines[2:-2], ['2 5'])


class RoundsTest(unittest.TestCase):
    def test_each_server_goes_first_in_turn(self):
        order = []
        rounds.alternate(3, {1: 'a', 2: 'b'}, order.append)
        self.assertEqual(''.join(order), 'abbaab')

    def test_nats_server_runs_with_one_and_two_threads_and_the_better_figure_counts(self):
        def part(_options, _program):
            threads = int(os.environ.get(go_threads.VARIABLE, 5))
            return {rounds.Metric('cost'): threads,
                    rounds.Metric('rate', more_is_better=True): threads,
                    rounds.Metric('tail'): math.nan if threads == 1 else threads}

        options = cli.parser_of('links').read(['--binary', __file__, '--nats-server', __file__])
        self.assertEqual(list(rounds.side_by_side(options, [part]).rows),
                         [('cost', '5', '1'), ('rate', '5', '2'), ('tail', '5', '2')])

    def test_targets_are_judged_unless_the_run_is_brief(self):
        metrics = [rounds.Metric('cost', peer_target=1), rounds.Metric('size', limit=1),
                   rounds.Metric('rate', peer_target=1, more_is_better=True)]
        results = {'Wirebird': [dict.fromkeys(metrics, 2)],
                   'nats-server': [dict.fromkeys(metrics, 1)]}
        for flags, missed in ([], ['cost', 'size']), (['--brief'], []):
            options = cli.parser_of('links').read(flags)
            self.assertEqual(list(rounds.rows_of(options, results))[0], ('cost', '2', '1'))
            self.assertEqual([text[:4] for text in options.missed_targets], missed)


if __name__ == '__main__':
    unittest.main()
