"""The verdicts of perf/run instructions and perf/run nic_instructions, on given counts."""

import os
import pathlib
import tempfile
import unittest
from unittest import mock

from common import baseline, cli
from common.processes import Failure


class BaselineTest(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / 'counts.csv'
        self.file.write_text('row,instructions,toolchain\nticks,100,GCC 16\njobs,200,GCC 16\n')
        (self.file.parent / 'release').mkdir()
        self.write_release('')

    def write_release(self, rows):
        (self.file.parent / 'release/counts.csv').write_text(
            ','.join(baseline.RELEASE_COLUMNS) + '\n' + rows)

    def passes(self, toolchain='GCC 16', flags='', **counts):
        options = cli.parser_of('instructions').read(flags.split())
        list(baseline.judge(options, counts.items(), self.file, toolchain).lines())
        return not options.missed_targets

    def test_growth_of_three_percent_fails(self):
        self.assertTrue(self.passes(ticks=102.9, jobs=100))
        self.assertFalse(self.passes(ticks=103.1, jobs=100))

    @mock.patch.dict(os.environ, CI='')
    def test_another_compiler_is_not_judged(self):
        self.assertTrue(self.passes('GCC 17', ticks=150))

    @mock.patch.dict(os.environ, CI='true')
    def test_in_ci_both_records_must_be_those_of_the_compiler(self):
        self.assertFalse(self.passes('GCC 17', ticks=100))
        self.write_release('ticks,100,GCC 16,abc,,\n')
        self.assertFalse(self.passes('GCC 17', '--save', ticks=100))
        self.assertTrue(self.passes('GCC 17', '--save-release abc', ticks=100))
        self.assertTrue(self.passes('GCC 17', ticks=100))

    def test_a_row_needs_a_baseline(self):
        self.assertFalse(self.passes(replies=1))

    def test_saving_one_row_keeps_the_others(self):
        self.assertTrue(self.passes(flags='--save', ticks=150))
        self.assertTrue(self.passes(ticks=150, jobs=200))
        self.assertFalse(self.passes(jobs=210))

    def test_saving_does_not_restart_the_three_percent(self):
        self.write_release('ticks,100,GCC 16,abc,,\n')
        self.assertTrue(self.passes(flags='--save', ticks=102))
        self.assertFalse(self.passes(ticks=104))
        self.assertFalse(self.passes(flags='--save', ticks=104))
        self.assertFalse(self.passes(ticks=104))

    def test_an_exception_has_a_limit_and_a_reason(self):
        self.write_release('ticks,95,GCC 16,abc,6,a new check\njobs,190,GCC 16,abc,6,\n')
        self.assertTrue(self.passes(ticks=100))
        self.assertFalse(self.passes(ticks=101))
        self.assertRaises(Failure, self.passes, jobs=200)

    def test_a_new_release_ends_an_exception(self):
        self.write_release('ticks,50,GCC 16,abc,150,a new check\n')
        self.assertTrue(self.passes(flags='--save-release def', ticks=98))
        self.assertTrue(self.passes(ticks=100))
        self.assertFalse(self.passes(ticks=102))

    def test_no_released_row_escapes_by_a_new_name(self):
        files = list(baseline.RESULTS.glob('*.csv'))
        self.assertTrue(files)
        for file in files:
            released = baseline.read(file.parent / 'release' / file.name)
            self.assertTrue(released)
            self.assertLessEqual(set(released), set(baseline.read(file)))


if __name__ == '__main__':
    unittest.main()
