# The rules of the house as tests, and tests that the lints catch what they are meant to catch.
needs_linters = ['lint', 'linters']
test('format', find_program('../../tools/format'), suite: needs_linters, timeout: 180)
foreach lint : ['rooms', 'tidy']
  test(lint, find_program('../../tools' / lint), suite: 'lint', timeout: 180)
endforeach
foreach linter : ['flake8', 'mypy', 'shellcheck', 'eslint']
  test(linter, find_program('../../tools/lint'), args: linter, suite: needs_linters, timeout: 180,
    workdir: meson.project_source_root())  # tools/check adds relative paths
endforeach
foreach slow : ['format', 'lint', 'scripts']
  test(slow + '_judges', find_program('python3'), args: files(slow + '_test.py'),
    suite: slow == 'scripts' ? 'lint' : needs_linters, timeout: 120)
endforeach
foreach judge : ['rooms', 'tidy', 'summary', 'passed', 'harness',
  'advisories', 'digests', 'compatibility']
  test(judge + '_judges', find_program('python3'), args: files(judge + '_test.py'), suite: 'lint',
    timeout: 90,
    env: {'PYTHONPATH': meson.project_source_root() / 'tools'})  # they load the tools as modules
endforeach
