differential_judges = files('answers.cc', 'case_file.cc', 'dialogue.cc', 'generator.cc',
  'intended.cc', '../../protocol/subject.cc')
differential_parts_test = executable('differential_parts_test', 'parts_test.cc',
  differential_judges,
  dependencies: gtest_dep, include_directories: root_include, cpp_args: test_args,
  override_options: in_test_groups)
test('differential_parts', differential_parts_test, suite: 'unit')

# Two brokers, the same bytes, the same answers: ours against the server that it replaces.
if system_oracle.found() and system_binary
  differential_test = executable('differential_test',
    differential_judges,
    'broker_pair.cc', 'differential_test.cc', 'judge.cc', 'main.cc', 'player.cc',
    broker_support,
    dependencies: [process_faults_dep, threads_dep],
    include_directories: root_include,
    cpp_args: test_args,
    override_options: ['b_sanitize=none'] + in_test_groups)

  differential_environment = environment()
  differential_environment.set('WIREBIRD_DIFFERENTIAL', meson.current_source_dir())
  differential_environment.set('WIREBIRD_ORACLE', oracle_path)
  differential_environment.set('WIREBIRD_BINARY', wirebird_exe.full_path())
  # What DPDK's driver for AF_XDP leaks is not ours.
  differential_environment.set('LSAN_OPTIONS', 'print_suppressions=0:suppressions='
    + meson.project_source_root() / 'tests/system/leaks.supp')
  # The random ones ask the broker more than its transport: most of them where they are cheap.
  foreach transport : ['kernel', 'tap', 'af_xdp', 'oracle']
    test('differential_' + transport, differential_test,
      args: ['--gtest_filter=*/' + transport,
             '--conversations=' + (transport == 'kernel' ? '1000' : '250')],
      env: differential_environment,
      depends: wirebird_exe,
      suite: ['system', 'differential', transport],
      timeout: 600)
  endforeach
  foreach workers : get_option('b_sanitize') == 'none' ? ['2', '4'] : ['2']
    several_workers_environment = differential_environment  # a copy
    several_workers_environment.set('WIREBIRD_WORKERS', workers)
    several_workers_environment.set('WIREBIRD_IPV6', workers == '4' ? 'yes' : '')
    foreach transport : ['kernel', 'tap']
      test('differential_' + transport + '_' + workers + '_workers', differential_test,
        args: ['--gtest_filter=*/' + transport, '--conversations=250'],
        env: several_workers_environment,
        depends: wirebird_exe,
        suite: ['system', 'differential', 'workers', transport],
        timeout: 600)
    endforeach
  endforeach
endif
