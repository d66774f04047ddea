"""Every difference that the differential tests permit stands in docs/compatibility.md or in its
list of minor differences, unless the newest nats-server behaves as Wirebird does."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
INTENDED = ROOT / 'tests/differential/intended.txt'
PAGES = ROOT / 'docs/compatibility.md', ROOT / 'tests/compatibility/README.md'


class CompatibilityTest(unittest.TestCase):
    def test_each_intended_difference_is_documented(self):
        titles = re.findall(r'^difference (.+)$', INTENDED.read_text(), re.MULTILINE)
        self.assertGreater(len(titles), 10)
        page = ' '.join(word for each in PAGES for word in each.read_text().split())
        current = [title for title in titles if not title.endswith('(as in 2.15.1)')]
        self.assertEqual([title for title in current if title not in page], [])


if __name__ == '__main__':
    unittest.main()
