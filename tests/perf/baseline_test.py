"""The verdicts of perf/instructions and perf/nic_instructions, on given counts."""

import pathlib
import tempfile
import unittest

from counts import baseline


class BaselineTest(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / 'counts.csv'
        self.file.write_text('row,instructions,toolchain\nticks,100,GCC 12\njobs,200,GCC 12\n')

    def passes(self, toolchain='GCC 12', saves=False, **counts):
        return baseline.judge(counts.items(), self.file, toolchain, saves) == 0

    def test_growth_of_three_percent_fails(self):
        self.assertTrue(self.passes(ticks=102.9, jobs=100))
        self.assertFalse(self.passes(ticks=103.1, jobs=100))

    def test_another_compiler_is_not_judged(self):
        self.assertTrue(self.passes('GCC 14', ticks=150))

    def test_a_row_needs_a_baseline(self):
        self.assertFalse(self.passes(replies=1))

    def test_saving_one_row_keeps_the_others(self):
        self.assertTrue(self.passes(saves=True, ticks=150))
        self.assertTrue(self.passes(ticks=150, jobs=200))
        self.assertFalse(self.passes(jobs=210))


if __name__ == '__main__':
    unittest.main()
