"""How `perf/run features` turns the costs of turns into figures, ratios and tables."""

import contextlib
import io
import math
import os
import unittest
from unittest import mock

from common import cli, tables
from common.processes import Failure
from features import bursts, turns
from features.trial import EQUAL, SMALL, Contender, Cost, Row, Trial
from measurements import features


def options_of(*arguments):
    return cli.parser_of('features').read(
        ['--binary', __file__, '--nats-server', __file__, '--seed', '1', *arguments])


def with_prices(trial, by_workers, by_go_threads):
    """A load without processes, whose operation costs so many seconds and bytes."""
    price = (by_workers[trial.workers] if trial.is_ours
             else by_go_threads[int(os.environ['GOMAXPROCS'])])
    return lambda count: Cost(price * count, count, price)


def priced(name, one, many, goal=0.5):
    return Row(name, with_prices, ({1: one, 15: many}, {1: 20, 2: 10}), 8, goal)


def tables_of(rows, *arguments):
    """Returns the rows of each table, the missed targets and the log."""
    options = options_of(*arguments)
    with (mock.patch.object(features, 'ROWS', {row.name: row for row in rows}),
          contextlib.redirect_stderr(io.StringIO()) as log):
        found = [list(each.rows) for each in features.measure(options)
                 if isinstance(each, tables.Table)]
    return found, options.missed_targets, log.getvalue()


class TableTest(unittest.TestCase):
    ROWS = [priced('a: good', 1, 2), priced('a: bad with many', 4, 8),
            priced('b: engine', 9, 9, EQUAL), priced('b: lost', 12, 30, EQUAL)]

    def test_rows_have_ratios_to_the_better_peer_and_the_farthest_from_its_goal_is_first(self):
        (rows, _), missed, log = tables_of(self.ROWS)
        self.assertEqual([row[:4] for row in rows], [
            ('b: lost', '1.2', '3', '1: MISSED'), ('a: bad with many', '0.4', '0.8', '0.5: MISSED'),
            ('b: engine', '0.9', '0.9', '1: met'), ('a: good', '0.1', '0.2', '0.5: met')])
        self.assertEqual(missed, ['the goal, in 2 of 4 rows'])
        self.assertIn('| a: good | 0.1 | 0.2 |', log)

    def test_the_summary_counts_by_area_and_lists_only_the_losses(self):
        (summary, losses), _, _ = tables_of(self.ROWS, '--summary')
        self.assertEqual([row[:4] for row in summary], [
            ('a', 2, '2 / 2', '2 / 1'), ('b', 2, '1 / 1', '1 / 1'), ('all', 4, '3 / 3', '3 / 2')])
        self.assertEqual([row[0] for row in losses], ['b: lost'])

    def test_a_row_without_a_figure_misses_its_goal(self):
        (rows, _), missed, _ = tables_of([priced('a: free', 0, 1)])
        self.assertEqual(rows[0][1:4], ('n/a', '0.1', '0.5: MISSED'))
        self.assertTrue(missed)

    def test_a_failed_row_fails_the_run_after_the_others_have_run(self):
        def broken(_trial):
            raise Failure('no effect')

        later = mock.Mock(return_value=lambda count: Cost(1, count))
        self.assertRaisesRegex(Failure, 'failed: a: broken$', tables_of,
                               [Row('a: broken', broken, (), 1), Row('a: later', later, (), 1)])
        self.assertEqual(later.call_count, 4)

    def test_growth_reports_what_grows_faster_than_its_job(self):
        def load(trial, price):
            return lambda count: Cost(count * price(trial, count), count)

        (rows,), missed, _ = tables_of([
            Row('linear', load, (lambda trial, count: 1,), 8),
            Row('quadratic', load, (lambda trial, count: count,), 8),
            Row('scans', load, (lambda trial, count: trial.population / 2,), 8, population=100),
            Row('broadcasts', load, (lambda trial, count: trial.workers,), 8)], '--growth')
        self.assertEqual({row[0]: (*row[1:3], row[-1]) for row in rows}, {
            'linear': ('1', '1', 'met'), 'quadratic': ('10', '1', 'MISSED'),
            'scans': ('10', '1', 'MISSED'), 'broadcasts': ('1', '10', 'MISSED')})
        self.assertTrue(missed)


class TurnTest(unittest.TestCase):
    def test_the_overhead_does_not_count_and_extends_a_short_turn(self):
        def load(trial):
            trial.has_overhead = True
            return lambda count: counts.append(count) or Cost(100 + 3 * count, count)

        counts = []
        found = turns.measure(options_of(), Row('a', load, (), 16), {0: Contender('', 1)})[0]
        self.assertEqual((found.cpu_seconds, counts[-1]), (3, 256))
        self.assertTrue(math.isnan(found.memory_bytes))

    def test_the_seed_alone_decides_sizes_and_subjects(self):
        def draws(seed, contender):
            trial = Trial(options_of('--seed', seed), Row('a', None, (), 1, population=1000),
                          contender)
            return trial.population, trial.subject(), trial.payloads(3, SMALL)

        ours = draws('1', Contender('', workers=15))
        self.assertEqual(ours, draws('1', Contender('', go_threads=2)))
        for own, other in zip(ours, draws('2', Contender('', workers=15))):
            self.assertNotEqual(own, other)

    def test_a_burst_fails_if_a_message_is_missing(self):
        def turn(lost):
            sent = []
            reader = mock.Mock(read_through=lambda _: b''.join(
                b'MSG s 1 ' + each for each in sent[-1].split(b'PUB s ')[1 + lost:]))
            trial = Trial(options_of(), Row('a', None, (), 1), Contender('', 1))
            return bursts.deliveries(trial, sent.append, [reader], 's', SMALL, False)(5)

        self.assertEqual(turn(lost=0).operations, 5)
        self.assertRaisesRegex(Failure, 'other messages', turn, lost=1)

    def test_each_row_has_a_name_of_its_own_with_an_area(self):
        names = [row.name for area in features.AREAS for row in area.ROWS]
        self.assertEqual(names, list(features.ROWS))
        self.assertEqual([name for name in names if ': ' not in name], [])


if __name__ == '__main__':
    unittest.main()
