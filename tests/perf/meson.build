test('load', executable('load_test',
  'histogram_test.cc', 'message_reader_test.cc', 'options_test.cc', 'sequence_check_test.cc',
  'mixed_ledger_test.cc', 'boundary_sizes_test.cc', 'comparison_test.cc', 'validity_test.cc',
  'ranking_test.cc', 'jetstream_test.cc', 'frame_test.cc', 'saved_run_test.cc',
  cpp_args: test_args, dependencies: [load_dep, gtest_dep],
  override_options: in_test_groups))

foreach name : ['baseline', 'regressions', 'program', 'manual', 'disturbance', 'library_turns',
                'features']
  test('perf_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: {'PYTHONPATH': meson.project_source_root() / 'perf'}, suite: 'lint')
endforeach

# perf/ice declares this test, after the programs that it runs.
ice_test_script = files('ice_test.py')
