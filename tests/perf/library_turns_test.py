"""The verdicts of perf/run client_library --before, on given figures."""

import unittest
from unittest import mock

from common import cli, processes
from common.processes import Failure
from comparison import client_path, library_turns, placement
from comparison.library_turns import TARGETS, Round

MEDIAN, TAIL, RATE, QUIET, *_ = TARGETS
NEAR, FAR = 0.16, 0.55


def round_of(title: str, before: float, now: float, floors: tuple[float, float]) -> Round:
    """`floors` has the bare rings' median during each of the two turns."""
    return Round(*({TARGETS[title].key: figure, placement.KEY: [floor, floor]}
                   for figure, floor in zip((before, now), floors)))


def missed(title: str, results: list[Round]) -> list[str]:
    options = cli.parser_of('client_library').read([])
    list(library_turns.rows_of(options, title, results))
    return options.missed_targets


def passes(title: str, before: float, now: float) -> bool:
    return not missed(title, [round_of(title, before, now, (FAR, FAR))] * 3)


class VerdictTest(unittest.TestCase):
    def test_only_the_median_counts_from_the_bare_rings(self) -> None:
        self.assertTrue(passes(MEDIAN, FAR + 1, FAR + 1.09))
        self.assertFalse(passes(MEDIAN, FAR + 1, FAR + 1.11))
        self.assertTrue(passes(QUIET, FAR + 1, FAR + 1.11))

    def test_the_earlier_build_may_be_a_tenth_faster(self) -> None:
        for title, before, allowed, refused in (TAIL, 10, 10.9, 11.1), (RATE, 11, 10.1, 9.9):
            self.assertTrue(passes(title, before, allowed))
            self.assertFalse(passes(title, before, refused))

    def test_a_round_in_which_the_cores_moved_is_left_out(self) -> None:
        moved = [round_of(TAIL, 1, 3, (NEAR, FAR))] * 4
        steady = [round_of(TAIL, 1, 0.9, (NEAR, NEAR))]
        self.assertEqual(missed(TAIL, moved + steady * 3), [])
        self.assertEqual(missed(TAIL, moved + steady * 2),
                         [f'{TAIL}: no placement of the cores has 3 rounds'])

    def test_each_placement_is_judged_alone(self) -> None:
        results = ([round_of(TAIL, 2, 3, (FAR, FAR))] * 3
                   + [round_of(TAIL, 1, 0.5, (NEAR, NEAR))] * 4)
        self.assertEqual(missed(TAIL, results), [f'{TAIL}, with bare rings at 0.55'])


class LibraryTest(unittest.TestCase):
    def test_a_library_that_is_not_loaded_is_refused(self) -> None:
        options = cli.parser_of('client_library').read(['--program', __file__])
        with mock.patch.object(processes, 'run', return_value='/new/libwirebird.so.1\n'):
            client_path.require_library(options, '/new/libwirebird.so.1')
            self.assertRaisesRegex(Failure, 'instead of /old', client_path.require_library,
                                   options, '/old/libwirebird.so.1')


if __name__ == '__main__':
    unittest.main()
