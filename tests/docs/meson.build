# The manual: its links, and its examples against the built programs.
test('docs_links', find_program('python3'), args: files('links_test.py'), env: python_path,
  suite: ['lint', 'docs'])
test('docs_examples', find_program('python3'), args: files('examples_test.py'),
  env: python_path + {
    'WIREBIRD_BINARY': wirebird_exe.full_path(), 'WIREBIRD_CONTROL': control_exe.full_path(),
    'WIREBIRD_CLIENT': client_exe.full_path()},
  depends: [wirebird_exe, control_exe, client_exe], suite: ['system', 'docs'], timeout: 300)
test('docs_guides', find_program('python3'), args: files('guides_test.py'), env: pages_environment,
  depends: [wirebird_exe, control_exe, client_exe], suite: ['system', 'docs'], timeout: 600)
test('docs_samples', find_program('python3'), args: files('samples_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
  suite: ['system', 'docs'], timeout: 120)
test('docs_migration', find_program('python3'), args: files('migration_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
  suite: ['system', 'docs'], timeout: 600)
test('docs_engine_update', find_program('python3'), args: files('engine_update_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
  suite: ['system', 'docs'], timeout: 600)
market_data_environment = pages_environment
market_data_environment.set('WIREBIRD_LIBRARY', client_libraries[0].full_path())
test('docs_market_data', find_program('python3'), args: files('market_data_test.py'),
  env: market_data_environment, depends: [wirebird_exe, control_exe, client_exe, client_libraries],
  suite: ['system', 'docs'], timeout: 120)
