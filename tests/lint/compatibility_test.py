"""Every difference that the differential tests permit stands in docs/compatibility.md."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
INTENDED = ROOT / 'tests/differential/intended.txt'
PAGE = ROOT / 'docs/compatibility.md'


class CompatibilityTest(unittest.TestCase):
    def test_each_intended_difference_is_told_to_operators(self):
        titles = re.findall(r'^difference (.+)$', INTENDED.read_text(), re.MULTILINE)
        self.assertGreater(len(titles), 10)
        page = PAGE.read_text()
        self.assertEqual([title for title in titles if f'| {title} |' not in page], [])


if __name__ == '__main__':
    unittest.main()
