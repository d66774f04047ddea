"""Shows that the harness reports each test and each retry, and fails if it runs no test."""

import pathlib
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TESTS = '''
def test_raises():
    raise KeyError('missing')

def test_passes():
    assert harness.PATIENCE > 0

def test_skips():
    raise harness.Skipped('important: no tool')
'''


def run_script(tests, *names):
    # The tests open no socket, so they need no network namespace.
    script = ('from tests import harness\nharness.runner.enter_own_network = lambda: None\n' +
              tests + 'harness.main(globals())\n')
    return subprocess.run([sys.executable, '-c', script, *names], cwd=ROOT, check=False,
                          capture_output=True, text=True)


class HarnessTest(unittest.TestCase):
    def test_each_test_has_a_result_also_after_an_unexpected_exception(self):
        done = run_script(TESTS)
        results = [line for line in done.stdout.splitlines() if not line.startswith(' ')]
        self.assertEqual(results, ['FAILED test_raises', 'ok     test_passes',
                                   'skip   test_skips: important: no tool'])
        self.assertIn("KeyError: 'missing'", done.stdout)
        self.assertEqual(done.returncode, 1)

    def test_name_selects_its_test(self):
        done = run_script(TESTS, 'test_passes')
        self.assertEqual((done.returncode, done.stdout), (0, 'ok     test_passes\n'))

    def test_unknown_name_fails_even_beside_a_known_one(self):
        done = run_script(TESTS, 'test_passes', 'test_pases')
        self.assertEqual((done.returncode, done.stdout), (2, ''))
        self.assertIn('no such test: test_pases', done.stderr)

    def test_retries_are_printed_and_bounded(self):
        test = 'def test_a(): harness.retry("a login", [1, 0, 0].pop, most=%d)\n'
        self.assertEqual(run_script(test % 3).stdout,
                         'retry  a login: 3 attempts of at most 3\nok     test_a\n')
        self.assertIn('a login: all 2 attempts failed', run_script(test % 2).stdout)

    def test_script_without_tests_fails(self):
        self.assertEqual(run_script('').returncode, 2)


if __name__ == '__main__':
    unittest.main()
