"""Every difference that the differential tests permit stands in docs/compatibility.md,
unless the newest nats-server behaves as Wirebird does."""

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
        page = ' '.join(PAGE.read_text().split())
        current = [title for title in titles if not title.endswith('(as in 2.15.1)')]
        self.assertEqual([title for title in current if title not in page], [])


if __name__ == '__main__':
    unittest.main()
