"""Shows that tools/format judges new and changed lines, and leaves the listed places alone."""

import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
OLD = 'struct stat about {};\n'
GOOD, BAD = '\nint good = 1;\n', '\nint  good=1;\n'


@unittest.skipUnless(shutil.which('clang-format-22') or os.environ.get('CI') == 'true',
                     'clang-format-22 is missing')
class FormatTest(unittest.TestCase):
    def setUp(self) -> None:
        """Makes a repository without history, in which one line of old.cc is exempt."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / 'tools/lib').mkdir(parents=True)
        for path in 'tools/format', '.clang-format':
            shutil.copy(ROOT / path, self.root / path)
        digest = hashlib.sha256(OLD.encode()).hexdigest()[:8]
        (self.root / 'tools/lib/unformatted.txt').write_text(f'old.cc {digest}\n')
        self.old = self.root / 'old.cc'
        self.old.write_text(OLD)
        for command in ['init', '-q'], ['add', 'old.cc']:
            subprocess.run(['git', *command], cwd=self.root, check=True)

    def format(self, *arguments: str) -> tuple[int, str]:
        done = subprocess.run([self.root / 'tools/format', *arguments], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    def test_listed_place_passes_wherever_it_is_in_its_file(self) -> None:
        self.old.write_text('int first;\n' + OLD + GOOD)
        self.assertEqual(self.format(), (0, ''))
        self.assertEqual(self.format('--only=./old.cc', '--only=gone.cc'), (0, ''))

    def test_new_line_in_an_old_file_fails_and_is_fixed_alone(self) -> None:
        self.old.write_text(OLD + BAD)
        self.assertEqual(self.format(), (1, 'old.cc:3: not formatted (tools/format fix)\n'))
        self.assertEqual(self.format('fix'), (0, ''))
        self.assertEqual(self.old.read_text(), OLD + GOOD)

    def test_changed_place_fails(self) -> None:
        self.old.write_text(OLD.replace('about', 'other'))
        self.assertEqual(self.format('check')[0], 1)

    def test_same_text_in_a_new_file_fails(self) -> None:
        (self.root / 'new.hh').write_text(OLD)
        self.assertEqual(self.format('--only=new.hh')[0], 1)
        self.assertEqual(self.format('fix'), (0, ''))
        self.assertEqual((self.root / 'new.hh').read_text(), 'struct stat about{};\n')

    def test_tree_without_git_is_checked_but_for_its_builds(self) -> None:
        shutil.rmtree(self.root / '.git')
        (self.root / 'build').mkdir()
        for path in 'build/made.cc', 'tools/new.cc':
            (self.root / path).write_text(BAD)
        self.assertEqual(self.format(), (1, 'tools/new.cc:2: not formatted (tools/format fix)\n'))

    def test_faulty_options_fail(self) -> None:
        (self.root / '.clang-format').write_text('NoSuchOption: true\n')
        code, output = self.format()
        self.assertEqual(code, 1)
        self.assertIn('NoSuchOption', output)

    def test_findings_of_another_version_are_a_skip(self) -> None:
        program = self.root / 'clang-format-22'
        program.write_text('#!/bin/sh\n[ "$1" = --version ] && echo version 23.1 && exit\n'
                           f'exec {shutil.which(program.name)} "$@"\n')
        program.chmod(0o755)
        self.old.write_text(OLD + BAD)
        with unittest.mock.patch.dict(os.environ, PATH=f'{self.root}:{os.environ["PATH"]}'):
            self.assertEqual(self.format()[0], 77)

    def test_unknown_argument_is_an_error(self) -> None:
        self.assertEqual(self.format('mend')[0], 2)


if __name__ == '__main__':
    unittest.main()
