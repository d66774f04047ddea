"""Shows that tests/control/server.py reports each test and fails if it runs none."""

import pathlib
import subprocess
import sys
import unittest

HARNESS = pathlib.Path(__file__).resolve().parents[1] / 'control'
TESTS = '''
def test_raises():
    raise KeyError('missing')

def test_passes():
    assert server.PATIENCE > 0

def test_skips():
    raise server.Skipped('important: no tool')
'''


def run_script(tests, *names):
    # The tests open no socket, so they need no network namespace.
    script = ('import sys, server\nserver.enter_own_network = lambda: None\n' + tests +
              'sys.exit(server.run(globals(), sys.argv[1:]))\n')
    return subprocess.run([sys.executable, '-c', script, *names], cwd=HARNESS, check=False,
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

    def test_script_without_tests_fails(self):
        self.assertEqual(run_script('').returncode, 2)


if __name__ == '__main__':
    unittest.main()
