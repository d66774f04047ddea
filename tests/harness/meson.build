foreach name, script : {'harness': 'harness_test.py', 'harness_faults': 'faults_test.py'}
  test(name, find_program('python3'), args: files(script), env: pages_environment,
    depends: [wirebird_exe, control_exe, client_exe], suite: 'system', timeout: 120)
endforeach

# The same faults, for the harness of the C++ tests.
test('harness_processes', executable('process_test', process_tests,
    dependencies: [process_faults_dep, gtest_dep],
    include_directories: root_include, cpp_args: test_args,
    override_options: ['b_sanitize=none'] + in_test_groups),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 120)
