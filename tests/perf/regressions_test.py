"""The verdicts of perf/run compare --before, on given figures."""

import math
import unittest

from comparison import placement, regressions, threads, workloads


def report(key, run):
    """`run` is a figure, or a figure and the round trips between the cores around its run."""
    figure, *round_trips = run if isinstance(run, tuple) else (run,)
    return {key: figure, placement.KEY: round_trips, 'faults': []}


def passes(key, before, after):
    workload = workloads.Workload('row', '', (key,))
    results = {('TAP', f'{name}, own stack', workload): [report(key, each) for each in runs]
               for name, runs in (('before', before), ('wirebird', after)) if runs}
    assert list(regressions.table(results).lines())
    return regressions.has_passed(results)


class BusiestThreadTest(unittest.TestCase):
    def test_it_may_be_in_another_process_than_the_watched_one(self):
        before = {(1, 1): 500, (2, 2): 500}
        after = {(1, 1): 600, (2, 2): 600, (2, 3): 300}
        figures = threads.add_figures({threads.TOTAL: 10.0}, 1, before, after)
        self.assertEqual((figures[threads.TOTAL], figures[threads.KEY]), (50, 30))

    def test_the_median_of_the_ratios_of_the_rounds_is_judged(self):
        workload = workloads.Workload('row', '', ())
        results = {('loopback', name, workload): [report(threads.KEY, each) for each in runs]
                   for name, runs in (('before', [100, 200, 400]), ('wirebird', [200, 140, 200]))}
        self.assertTrue(threads.is_within(results, 0.7))
        self.assertFalse(threads.is_within(results, 0.6))
        self.assertFalse(threads.is_within({}, 1))


class RegressionsTest(unittest.TestCase):
    def test_a_rate_must_not_fall_and_a_latency_must_not_rise(self):
        low, high = [89, 90, 91], [99, 100, 101]
        self.assertFalse(passes('delivered_per_second', high, low))
        self.assertTrue(passes('delivered_per_second', low, high))
        self.assertFalse(passes('latency_p50_us', low, high))
        self.assertTrue(passes('latency_p50_us', high, low))

    def test_noise_is_no_regression(self):
        self.assertTrue(passes('delivered_per_second', [95, 100, 105], [89, 90, 91]))
        self.assertTrue(passes('latency_p50_us', [100] * 3, [101] * 3))
        self.assertTrue(passes('server_cpu_percent', [0] * 3, [0.5] * 3))
        self.assertTrue(passes('delivered_per_second', [100], [90]))

    def test_only_runs_with_the_same_placement_of_the_cores_are_compared(self):
        near, far, moved = (0.07, 0.08), (0.45, 0.47), (0.07, 0.45)
        before = [(100, *near)] * 3 + [(50, *far), (70, *moved)]
        self.assertFalse(passes('delivered_per_second', before, [(80, *near)] * 3 + [(40, *far)]))
        self.assertTrue(passes('delivered_per_second', before, [(100, *near)] * 3))
        self.assertTrue(passes('delivered_per_second', before, [(50, *far)] * 3))

    def test_a_build_that_has_become_too_slow_for_a_percentile_fails(self):
        self.assertFalse(passes('round_trip_p99_us', [1] * 3, [1, 1, math.nan]))
        self.assertTrue(passes('round_trip_p99_us', [math.nan] * 3, [1] * 3))

    def test_a_build_that_did_not_run_fails(self):
        self.assertFalse(passes('latency_p50_us', [1] * 3, []))
        self.assertFalse(passes('latency_p50_us', [], [1] * 3))


if __name__ == '__main__':
    unittest.main()
