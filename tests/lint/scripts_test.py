"""Runs .ci/run and tools/test on a small Meson project, and shows that no failure gets lost."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = ('.ci/run', 'tools/test', 'tools/summary', 'tools/lib/steps.sh', 'tools/lib/schedule',
          'tools/lib/test_programs', 'tools/lib/measure', 'tools/lib/timings',
          'tools/lib/toolchain.sh', 'meson_options.txt')
PROJECT = '''project('small')
made = custom_target('made', output: 'made',
  command: get_option('fuzzers') ? ['false'] : ['touch', '@OUTPUT@'])
foreach name : ['server', 'load_tool', 'peer', 'everywhere']
  test(name, find_program('test'), args: ['-f', made], suite: ['tsan', 'fuzz'])
endforeach
test('only_good_in_release',
  find_program(get_option('buildtype') == 'release' ? 'true' : 'false'))
'''
SCHEDULE = '''peer sanitised
everywhere test sanitised release
only_good_in_release sanitised release
* test release
'''
# As on a busy machine, the build of `late` stalls at a lowered priority, and its test fails if such
# a build has reached its end. The script runs until the first build has begun.
STARVED = f'''
late = custom_target('late', output: 'late', command: ['sh', '-c',
  'touch begun; [ $(nice) = {os.nice(0)} ] || {{ sleep 100; touch starved; }}; touch late'])
test('late', find_program('sh'), args: ['-c', '[ -e late ] && [ ! -e starved ]'], depends: late,
  is_parallel: false)
test('script', find_program('sh'), args: ['-c', 'until [ -e begun ]; do sleep 0.1; done'])
'''


def run_script(script, schedule, failing=(), arguments=(), project=PROJECT):
    """Returns the exit code and the lines of output; the tools named in `failing` fail."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for path in COPIED:
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / path, root / path)
        (root / 'meson.build').write_text(project)
        (root / 'tools/lib/schedule.txt').write_text(schedule)
        (root / 'bin').mkdir()
        # chrt fails so that nothing is built at idle priority, which a busy machine would starve.
        for path, body in {'tools/setup': '[ "$1" = "${1%peers}" ]' if 'peers' in failing
                           else 'true',
                           'tools/lint': 'false' if 'lint' in failing else 'true',
                           'bin/npm': 'true', 'bin/chrt': 'false'}.items():
            (root / path).write_text(f'#!/bin/sh\n{body}\n')
            (root / path).chmod(0o755)
        done = subprocess.run([root / script, *arguments], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env={**os.environ, 'CI': '',
                                   'PATH': f'{root}/bin:{os.environ["PATH"]}'})
        return done.returncode, done.stdout.splitlines()


class ScriptsTest(unittest.TestCase):
    def test_tools_test_runs_its_stage(self):
        code, lines = run_script('tools/test', SCHEDULE)
        self.assertEqual((code, lines[-1]), (0, '3 passed, 0 failed'), lines)
        self.assertRegex(lines[-4], r'\d+ s \(CPU: +\d+ s\)  test-scripts: \w+')
        self.assertRegex(lines[-3], 'left out: .*tools/test --all')

    def test_tools_test_builds_for_release_and_its_option_adds_tests(self):
        schedule = 'only_good_in_release test release\npeer all sanitised\n* test release\n'
        self.assertEqual(run_script('tools/test', schedule)[1][-1], '4 passed, 0 failed')
        code, lines = run_script('tools/test', schedule, arguments=['--all'])
        self.assertEqual((code, lines[-1]), (1, '4 passed, 1 failed'), lines)

    def test_a_test_build_that_starves_beside_the_scripts_goes_on_after_them(self):
        code, lines = run_script('tools/test', SCHEDULE, project=PROJECT + STARVED)
        self.assertEqual((code, lines[-1]), (0, '5 passed, 0 failed'), lines)

    def test_failed_download_is_named_but_fails_only_in_ci(self):
        code, lines = run_script('tools/test', SCHEDULE, failing=('peers',))
        self.assertEqual((code, lines[-1]), (0, '3 passed, 0 failed, 1 skipped'), lines)
        self.assertIn('skipped step download peers', lines[-2])

    def test_row_that_matches_no_test_fails(self):
        code, lines = run_script('tools/test', 'renamed test release\n' + SCHEDULE)
        self.assertEqual(code, 1, lines)
        self.assertIn('FAILED  step test server build', lines)
        self.assertIn('schedule.txt: renamed matches no test of build/release', lines)

    def test_row_that_ci_would_not_run_fails(self):
        code, lines = run_script('tools/test', 'server test\n' + SCHEDULE)
        self.assertEqual(code, 1, lines)
        self.assertIn('schedule.txt: server needs a stage that CI runs', lines)

    def test_ci_goes_on_after_failures_and_has_one_sum(self):
        code, lines = run_script('.ci/run', SCHEDULE, failing=('peers', 'lint'))
        self.assertEqual([line for line in lines if line.startswith('FAILED  ')],
                         ['FAILED  step download peers', 'FAILED  step fuzz build',
                          'FAILED  step clang-tidy',
                          'FAILED  sanitised-scripts: small / only_good_in_release (fail)'], lines)
        # The stages sanitised and release, then tsan and no-dpdk.
        passed = 2 + 4 + 4 + 2
        self.assertEqual([line for line in lines if re.match(r'\d+ passed', line)], lines[-1:])
        self.assertEqual((code, lines[-1]), (1, f'{passed} passed, 4 failed'))

    def test_filling_the_cache_makes_each_build_and_runs_no_test(self):
        code, lines = run_script('.ci/run', SCHEDULE, arguments=['--fill-cache'])
        self.assertEqual(re.findall(r'^== (.*): (ok|FAILED),', '\n'.join(lines), re.M),
                         [('sanitised build', 'ok'), ('release build', 'ok'), ('tsan build', 'ok'),
                          ('fuzz build', 'FAILED'), ('no-dpdk build', 'ok'), ('clang-tidy', 'ok')])
        self.assertEqual(code, 1)

    def test_a_test_that_outgrows_its_timeout_is_named(self):
        with tempfile.TemporaryDirectory() as folder:
            (run := pathlib.Path(folder, 'run')).mkdir()
            (run / 'declared.json').write_text(
                '[{"name": "quick", "timeout": 30}, {"name": "slow", "timeout": 30}]')
            (run / 'testlog.json').write_text('{"name": "a:b / quick", "duration": 29}\n'
                                              '{"name": "a:b / slow", "duration": 31}\n')
            output = subprocess.check_output([ROOT / 'tools/lib/timings', folder], text=True)
        self.assertEqual(re.findall(r'run: (\w+) took 31 s, but declares 30', output), ['slow'])
        self.assertNotIn('quick took', output)


if __name__ == '__main__':
    unittest.main()
