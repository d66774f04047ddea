"""tools/lib/digests, on two builds whose simulations are shell scripts."""

import json
import pathlib
import subprocess
import tempfile
import unittest

TOOL = pathlib.Path(__file__).resolve().parents[2] / 'tools/lib/digests'
SCRIPT = '''#!/bin/sh
echo "[ RUN      ] corpus.plays"
for each in "$WIREBIRD_CORPUS"/*; do
  echo "\\"${each##*/}\\""
  events=$(cat "$each"; [ "${each##*/}" != second ] || printf '%s')
  [ -z "$WIREBIRD_TRACE" ] || echo "$events"
  [ -z "$WIREBIRD_DIGESTS" ] || echo "digest of seed 1: $(echo "$events" | cksum | tr -d ' ')"
done
echo "[       OK ] corpus.plays ($$ ms)"
exit %d
'''


class Digests(unittest.TestCase):
    def build(self, name, last_events='', exit_code=0, inputs=('first', 'second')):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), name)
        for each in 'meson-info', 'corpus':
            (folder / each).mkdir(parents=True)
        for each in inputs:
            (folder / 'corpus' / each).write_text(f'0.1 {each} begins\n')
        (program := folder / 'program').write_text(SCRIPT % (last_events, exit_code))
        program.chmod(0o755)
        (folder / 'meson-info/intro-tests.json').write_text(json.dumps([
            {'name': 'simulated', 'cmd': [str(program)], 'suite': ['wirebird:simulator'],
             'env': {'WIREBIRD_CORPUS': str(folder / 'corpus')}},
            {'name': 'no_digests', 'cmd': ['true'], 'suite': ['wirebird:simulator'], 'env': {}},
            {'name': 'other', 'cmd': ['false'], 'suite': ['wirebird:unit'], 'env': {}}]))
        return folder

    def compare(self, *arguments):
        done = subprocess.run([TOOL, *arguments], capture_output=True, text=True, check=False)
        return done.returncode, [line.strip() for line in done.stdout.splitlines()]

    def test_equal_builds_pass_with_the_corpus_of_the_new_one(self):
        self.assertEqual(self.compare(self.build('old', inputs=['gone']), self.build('new')),
                         (0, ['simulated: 0 of 2 runs differ', '2 passed, 0 failed']))

    def test_the_first_event_that_differs_is_named(self):
        self.assertEqual(
            self.compare(self.build('old', r'0.2 PING\n0.3 end'), self.build('new', '0.2 PONG')),
            (1, ['simulated: 1 of 2 runs differ', 'the first is corpus.plays, input second, run 1:',
                 '"second"', '0.1 second begins', '- 0.2 PING', '+ 0.2 PONG',
                 '1 passed, 1 failed']))

    def test_a_failed_test_fails_although_its_digests_are_equal(self):
        code, lines = self.compare(self.build('old'), self.build('new', exit_code=3))
        self.assertEqual((code, lines[1:]), (1, ['the new test fails', '2 passed, 1 failed']))

    def test_an_unknown_name_fails(self):
        code, lines = self.compare(self.build('old'), self.build('new'), 'simulated', 'misspelt')
        self.assertEqual((code, lines[-1]), (1, '2 passed, 1 failed'))


if __name__ == '__main__':
    unittest.main()
