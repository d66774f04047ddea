"""Shows that each linter of tools/lint fails on a new file and ignores exempt files."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
LINTER = 'tools/lint', 'tools/lib/tidy_results.py'
UNTYPED = 'def twice(value):\n    return 2 * value\n'
NULL_AS_ZERO = 'inline int* nothing() { return 0; }\n'


class LintTest(unittest.TestCase):
    def setUp(self):
        self.cache = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(unittest.mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.cache)))

    def lint(self, linter, files, exempt=()):
        """Returns the exit code and the output for a repository without history."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder).resolve()
            commands = [{'file': '../../a/main.cc',
                         'command': 'clang++ -I../.. -std=gnu++23 -c ../../a/main.cc'}]
            for path, text in {'tools/lib/unlinted.txt': '\n'.join([*LINTER, *exempt]),
                               'build/test/compile_commands.json': json.dumps(commands),
                               **files}.items():
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
            for path in (*LINTER, '.clang-tidy'):
                if path not in files:
                    shutil.copy(ROOT / path, root / path)
            (root / 'tests/system').mkdir(parents=True)
            (root / 'tests/system/node').symlink_to(ROOT / 'tests/system/node')
            subprocess.run(['git', 'init', '-q', folder], check=True)
            done = subprocess.run([root / 'tools/lint', linter], check=False, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            return done.returncode, done.stdout

    def assert_reported(self, code, output):
        """CI has the reference versions. The findings of other versions count as a skip."""
        self.assertIn(code, [1] if os.environ.get('CI') == 'true' else [1, 77], output)

    def test_findings_of_another_version_are_a_skip(self):
        program = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), 'flake8')
        program.touch(0o755)
        with unittest.mock.patch.dict(os.environ, PATH=f'{program.parent}:{os.environ["PATH"]}'):
            for version, code in ('5.0.4', 1), ('7.1.1', 77):
                program.write_text(f'#!/bin/sh\n[ "$1" = --version ] && echo {version}\n')
                self.assertEqual(self.lint('flake8', {'a.py': ''})[0], code)

    def test_each_linter_reports_a_new_file(self):
        for linter, path, text, finding in (
                ('flake8', 'tests/a.py', 'import os\n', 'F401'),
                ('mypy', 'tools/a', '#!/usr/bin/env python3\n' + UNTYPED, 'no-untyped-def'),
                ('shellcheck', 'tools/a', '#!/usr/bin/env bash\nrm $1\n', 'SC2086'),
                ('eslint', 'a.js', 'export const a = missing?.b;\n', 'no-undef'),
                ('eslint', 'a.js', 'export const a = process.pid;\n', 'no-undef'),
                ('eslint', 'b/a.mjs', 'export const a = process.pid == 1;\n', 'eqeqeq'),
                ('eslint', 'b/a.mjs', 'export var a = 1;\n', 'no-var'),
                ('clang-tidy', 'a/main.cc', NULL_AS_ZERO, 'modernize-use-nullptr'),
                ('clang-tidy', 'a/new.hh', 'inline int CamelCase;\n', 'identifier-naming')):
            with self.subTest(linter=linter, path=path):
                code, output = self.lint(linter, {path: text})
                self.assert_reported(code, output)
                self.assertIn(finding, output)

    def test_scope_plugin_keeps_findings_that_involve_library_types(self):
        plugin = 'tools/lib/tidy_scope.cc'
        source = ('#include <string>\n'
                  'auto size(std::string a) { auto b = std::move(a); return a.size(); }\n')
        code, output = self.lint(
            'clang-tidy', {plugin: (ROOT / plugin).read_text(), 'a/main.cc': source}, [plugin])
        self.assert_reported(code, output)
        self.assertIn('bugprone-use-after-move', output)

    def test_exempt_file_is_not_linted(self):
        self.assertEqual(self.lint('flake8', {'a/old.py': 'import os\n'}, ['a/old.py']),
                         (0, 'flake8: 0 files, clean\n'))

    def test_exemption_of_a_file_that_is_gone_is_an_error(self):
        code, output = self.lint('flake8', {'b/moved.py': ''}, ['a/moved.py'])
        self.assertEqual(code, 1)
        self.assertIn('do not exist: a/moved.py', output)

    def test_new_file_with_the_name_of_an_exempt_one_is_linted(self):
        code, output = self.lint('flake8', {'a/x.py': '', 'b/x.py': 'import os\n'}, ['a/x.py'])
        self.assert_reported(code, output)
        self.assertIn('b/x.py:1', output)

    def test_exempt_header_of_a_new_file_is_not_reported(self):
        files = {'a/old.hh': NULL_AS_ZERO, 'a/main.cc': '#include "a/old.hh"\n'}
        self.assertEqual(self.lint('clang-tidy', files, ['a/old.hh']),
                         (0, 'clang-tidy: 1 files, clean\n'))

    def test_clang_tidy_repeats_a_target_only_after_a_change_of_what_it_reads(self):
        """Each run has a work tree of its own. An exempt header decides the finding."""
        files = {'a/old.hh': 'using result = int;\n',
                 'a/main.cc': '#include "a/old.hh"\nresult nothing() { return 0; }\n'}

        def passed():
            return {each: each.stat().st_mtime_ns for each in self.cache.glob('*/*/*')}

        self.assertEqual(self.lint('clang-tidy', files, ['a/old.hh'])[0], 0)
        [first] = passed()
        os.utime(first, ns=(0, 0))
        self.assertEqual(self.lint('clang-tidy', files, ['a/old.hh'])[0], 0)
        self.assertEqual(passed(), {first: 0})
        stricter = "Checks: '-*,modernize-use-trailing-return-type'\nWarningsAsErrors: '*'\n"
        for change in 2 * [{'a/old.hh': 'using result = int*;\n'}, {'.clang-tidy': stricter}]:
            self.assert_reported(*self.lint('clang-tidy', files | change, ['a/old.hh']))

    def test_file_that_does_not_compile_fails(self):
        code, output = self.lint('clang-tidy', {'a/main.cc': '#include "a/missing.hh"\n'})
        self.assert_reported(code, output)
        self.assertIn('file not found', output)

    def test_application_outside_the_build_finds_the_public_headers(self) -> None:
        files = {'client/include/wirebird.h': '', 'b/application.cc': '#include <wirebird.h>\n'}
        self.assertEqual(self.lint('clang-tidy', files), (0, 'clang-tidy: 1 files, clean\n'))

    def test_mypy_leaves_out_tests(self):
        self.assertEqual(self.lint('mypy', {'tests/a.py': UNTYPED}), (0, 'mypy: 0 files, clean\n'))

    def test_unknown_linter_is_an_error(self):
        code, output = self.lint('flake', {})
        self.assertEqual(code, 2)
        self.assertIn('unknown linter flake', output)


if __name__ == '__main__':
    unittest.main()
