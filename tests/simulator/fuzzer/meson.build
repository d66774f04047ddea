# The workers ask modelled_heap.cc for the size of the heap.
fuzzed_run_dep = declare_dependency(
  link_whole: static_library('fuzzed_run', 'fuzzed_run.cc', 'modelled_heap.cc', 'setup.cc',
    'nats_operations.cc', 'special_operations.cc', 'mqtt_operations.cc', 'server_operations.cc',
    'audit.cc', 'server_view.cc', 'waivers.cc', 'close_causes.cc',
    cpp_args: simulator_args, dependencies: simulator_deps),
  link_args: ['-Wl,--wrap=_ZN8wirebird10heap_bytesEv',
    '-Wl,--wrap=_ZN8wirebird20committed_heap_bytesEv'],
  link_with: simulator_libs, dependencies: simulator_deps)

test('simulated_fuzzer_corpus', executable('corpus_test', 'corpus_test.cc', cpp_args: test_args,
  dependencies: [fuzzed_run_dep, gtest_dep]), suite: simulator_suites, timeout: 120,
  env: {'WIREBIRD_CORPUS': meson.project_source_root() / 'tests/fuzz/corpus/workers'})
