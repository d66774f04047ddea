"""Shows that tools/summary counts cases, and that nothing that broke is left out of the sum."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
CASES = '''<?xml version="1.0"?><testsuites><testsuite name="s">
<testcase name="a" status="run" result="completed"/>
{extra}
<testcase name="d" status="notrun" result="suppressed"/>
</testsuite></testsuites>'''
FAILED = '<testcase name="b" status="run"><failure message="no"/></testcase>'
SKIPPED = '''<testcase name="c" status="run" result="skipped">
<skipped message="f.cc:3&#x0A;{reason}"/></testcase>'''


class SummaryTest(unittest.TestCase):
    def sum_up(self, tests, reports=None, steps=None, ci='false', stdout='why', stderr='',
               corrections=None):
        """(last line, exit code, whole output) for one run with the tests {name: result}."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            run = root / 'run'
            run.mkdir()
            if tests is not None:
                (run / 'testlog.json').write_text('\n'.join(
                    json.dumps({'name': name, 'result': result, 'stdout': stdout,
                                'stderr': stderr,
                                'command': ['/b/' + name.replace('unit / ', 'program_of_')]})
                    for name, result in tests))
            for name, text in (reports or {}).items():
                (run / name).write_text(text)
            if steps:
                (root / 'steps').write_text(steps)
            more = [root / 'corrections'] if corrections else []
            for path in more:
                path.write_text(corrections)
            done = subprocess.run(
                [sys.executable, str(ROOT / 'tools/summary'), folder, *more], text=True,
                capture_output=True, env={**os.environ, 'CI': ci}, check=False)
            return done.stdout.splitlines()[-1], done.returncode, done.stdout

    def test_cases_and_plain_tests_are_added(self):
        self.assertEqual(self.sum_up([('t', 'OK'), ('lint', 'OK')],
                                     {'t.xml': CASES.format(extra='')})[:2],
                         ('2 passed, 0 failed', 0))

    def test_retries_are_counted(self):
        stdout = ('retry  a login: 3 attempts of at most 9\nok     test_a\n'
                  'retry  a fetch: 2 attempts of at most 9\n'
                  'retry  a login: 5 attempts of at most 9\nok     test_b\n')
        self.assertEqual(self.sum_up([('t', 'OK')], stdout=stdout)[2].splitlines(), [
            'retried run: t: a login: 6 times', 'retried run: t: a fetch: 1 times',
            '7 retries of 3 calls', '2 passed, 0 failed'])

    def test_a_correction_excuses_only_its_own_case(self):
        last, code, output = self.sum_up([('t', 'FAIL')], corrections='t: test_a  # was wrong',
                                         stdout='FAILED test_a\nFAILED test_ab\nok     test_c\n')
        self.assertEqual((last, code), ('1 passed, 1 failed', 1))
        self.assertIn('corrected t: test_a: was wrong\nFAILED  run: t: test_ab', output)

    def test_an_ordered_break_is_stale_if_its_case_passes(self):
        for case, wanted in ('test_a', 0), ('test_b', 1), ('test_not_run', 0):
            lines = f't: {case}  # docs/upgrading.md#step\nt: test_a  # wrong\nt: test_b  # varies'
            code = self.sum_up([('t', 'FAIL')], stdout='FAILED test_a\nok     test_b\n',
                               corrections=lines)[1]
            self.assertEqual(code, wanted, case)

    def test_a_failed_case_fails(self):
        self.assertEqual(self.sum_up([('t', 'FAIL')], {'t.xml': CASES.format(extra=FAILED)})[:2],
                         ('1 passed, 1 failed', 1))

    def test_a_crash_after_passing_cases_fails(self):
        self.assertEqual(self.sum_up([('t', 'FAIL')], {'t.xml': CASES.format(extra='')})[:2],
                         ('1 passed, 1 failed', 1))

    def test_a_crash_without_a_report_fails(self):
        self.assertEqual(self.sum_up([('t', 'TIMEOUT'), ('u', 'OK')])[:2],
                         ('1 passed, 1 failed', 1))

    def test_a_program_that_runs_twice_is_counted_twice(self):
        last, code, _ = self.sum_up([('t', 'OK'), ('t', 'FAIL')], {
            't.xml': CASES.format(extra=''), 't_1.xml': CASES.format(extra=FAILED)})
        self.assertEqual((last, code), ('2 passed, 1 failed', 1))

    def test_a_report_named_after_the_test_is_found(self):
        self.assertEqual(self.sum_up([('unit / t', 'FAIL')],
                                     {'t.xml': CASES.format(extra=FAILED)})[:2],
                         ('1 passed, 1 failed', 1))

    def test_skips_show_their_reason(self):
        skipped = {'t.xml': CASES.format(extra=SKIPPED.format(reason='important: no rights'))}
        last, code, output = self.sum_up([('t', 'OK')], skipped)
        self.assertEqual((last, code), ('1 passed, 0 failed, 1 skipped', 0))
        self.assertIn('skipped run: s.c: important: no rights', output)

    def test_an_important_skip_fails_in_ci(self):
        for reason, expected in (('important: no rights', ('1 passed, 1 failed', 1)),
                                 ('optional', ('1 passed, 0 failed, 1 skipped', 0))):
            skipped = {'t.xml': CASES.format(extra=SKIPPED.format(reason=reason))}
            self.assertEqual(self.sum_up([('t', 'OK')], skipped, ci='true')[:2], expected)

    def test_failed_steps_and_missing_runs_fail(self):
        self.assertEqual(self.sum_up([('t', 'OK')], steps='a build\tok\nb build\tfailed\n')[:2],
                         ('1 passed, 1 failed', 1))
        self.assertEqual(self.sum_up(None)[:2], ('0 passed, 1 failed', 1))

    def test_a_report_without_cases_fails(self):
        self.assertEqual(self.sum_up([('t', 'OK'), ('u', 'OK')], {'t.xml': '<testsuites/>'})[:2],
                         ('1 passed, 1 failed', 1))

    def test_each_test_of_a_script_counts(self):
        passed = 'ok     test_a\nok     test_b\n'
        for result, stdout, expected in (
                ('OK', passed, '2 passed, 0 failed'),
                ('FAIL', passed + 'FAILED test_c\n    why\n', '2 passed, 1 failed'),
                ('FAIL', passed, '2 passed, 1 failed'),
                ('TIMEOUT', passed + 'FAILED test_c\n', '2 passed, 2 failed'),
                ('OK', passed + 'skip   test_c: optional\n', '2 passed, 0 failed, 1 skipped'),
                ('OK', passed + 'skip   test_c: important: no tool\n', '2 passed, 1 failed')):
            self.assertEqual(self.sum_up([('t', result)], stdout=stdout, ci='true')[0], expected)

    def test_each_test_of_unittest_counts_and_none_is_a_failure(self):
        skipped = "test_a (A.test_a) ... skipped 'important: no tool'\n"
        for stderr, expected in (('Ran 3 tests in 0.1s\n', '3 passed, 0 failed'),
                                 (skipped + 'Ran 3 tests in 0.1s\n', '2 passed, 1 failed'),
                                 ('Ran 0 tests in 0.0s\n', '0 passed, 1 failed')):
            self.assertEqual(self.sum_up([('t', 'OK')], stderr=stderr, ci='true')[0], expected)

    def test_failures_show_their_cause(self):
        traceback = ('Traceback (most recent call last):\n'
                     '  File "/a/b_test.py", line 7, in test_c\n    wait()\n'
                     '  File "/a/server.py", line 9, in wait\n    raise Failure\n'
                     'Failure: no\nanswer\n\nDuring handling of the above exception:\n\n'
                     'Traceback (most recent call last):\n  File "/a/stage.py", line 3, in end\n'
                     'AssertionError\n')
        stdout = ('FAILED test_b\nFAILED test_c\n' + textwrap.indent(traceback, '    ') +
                  '       logged: text\nok     test_d\n')
        self.assertEqual(self.sum_up([('t', 'FAIL')], stdout=stdout)[2].splitlines(), [
            'FAILED  run: t: test_b', 'FAILED  run: t: test_c',
            '        b_test.py:7: Failure: no answer', '1 passed, 2 failed'])
        self.assertIn('t (fail)\n        b_test.py:7: Failure: no answer\n',
                      self.sum_up([('t', 'FAIL')], stderr=traceback)[2])
        self.assertIn('s.b\n        no\n',
                      self.sum_up([('t', 'FAIL')], {'t.xml': CASES.format(extra=FAILED)})[2])

    def test_nothing_at_all_is_no_success(self):
        self.assertEqual(self.sum_up([])[:2], ('0 passed, 0 failed', 1))


if __name__ == '__main__':
    unittest.main()
