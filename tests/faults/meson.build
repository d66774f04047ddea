# The real binary under faults, watched by a probe. Each scenario is a test of its own on each
# transport; tools/soak plays them in full size. Like the system tests never sanitised itself.
if system_binary
  faults = executable('faults',
    'control_plane.cc', 'health.cc', 'load.cc', 'main.cc', 'memory_group.cc', 'own_cpu.cc',
    'residence.cc', 'scenarios.cc', 'stage.cc', 'verdict.cc',
    'clients/client.cc', 'clients/crowd.cc', 'clients/fan.cc', 'clients/load_churn.cc',
    'clients/load_pump.cc', 'clients/slow_reader.cc', 'clients/trickle.cc',
    'probe/logins.cc', 'probe/probe.cc', 'probe/requests.cc', 'probe/stream.cc',
    'scenarios/s01_control_killed.cc',
    'scenarios/s02_control_stopped.cc', 'scenarios/s03_broker_killed.cc',
    'scenarios/s06_hostile_link.cc', 'scenarios/s07_slow_subscribers.cc',
    'scenarios/s08_zero_window_army.cc', 'scenarios/s09_half_logins.cc',
    'scenarios/s10_cut_anywhere.cc', 'scenarios/s12_many_subjects.cc',
    'scenarios/s13_wide_fanout.cc', 'scenarios/s14_login_storm.cc',
    'scenarios/s17_hostile_route.cc', 'scenarios/s25_slow_http.cc',
    'scenarios/s26_memory_abuse.cc', 'scenarios/s27_few_open_files.cc',
    'scenarios/s28_stopped_log_reader.cc', 'scenarios/s29_guesses.cc',
    load_engine,
    broker_support,
    'clients/echoes.cc', 'wire/far_network.cc', 'wire/forger.cc', 'wire/raw_peers.cc',
    'wire/station.cc', 'scenarios/s18_syn_flood.cc', 'scenarios/s19_forged_segments.cc',
    'scenarios/s20_worst_segments.cc', 'scenarios/s21_path_chaos.cc',
    'scenarios/s22_link_trouble.cc',
    # As sources, because their libraries may be sanitised.
    '../sim/transit.cc', '../../dataplane/base/address.cc',
    '../../dataplane/base/check.cc', '../../dataplane/tcp/segments/segment.cc',
    dependencies: [process_faults_dep, threads_dep],
    include_directories: root_include,
    cpp_args: test_args + (is_release ? ['-O1'] : []),  # it has to outrun the server
    override_options: ['b_sanitize=none'] + in_small_groups)

  faults_environment = environment()
  faults_environment.set('WIREBIRD_BINARY', wirebird_exe.full_path())
  faults_environment.set('WIREBIRD_SANITISED',
    get_option('b_sanitize') == 'none' ? 'no' : 'yes')
  faults_environment.set('LSAN_OPTIONS', 'print_suppressions=0:suppressions='
    + meson.project_source_root() / 'tests/system/leaks.supp')
  # AF_XDP differs from TAP in how frames come and go, so the two that press hardest there.
  fault_transports = {
    # On a port of our own the 503 of a control that is down leaves TIME_WAIT behind, a timer.
    'S1': ['kernel'],
    'S2': ['kernel', 'tap'],
    'S3': ['kernel'],
    'S6': ['kernel', 'tap'],
    'S7': ['kernel', 'tap', 'af_xdp'],
    'S8': ['kernel', 'tap'],
    'S9': ['kernel', 'tap'],
    'S10': ['kernel', 'tap', 'af_xdp'],
    'S12': ['kernel', 'tap'],
    'S13': ['kernel', 'tap'],
    'S14': ['kernel', 'tap'],
    'S17': ['kernel', 'tap'],
    'S18': ['af_xdp'],
    'S19': ['af_xdp'],
    'S20': ['af_xdp'],
    'S21': ['af_xdp'],
    'S22': ['af_xdp'],
    'S25': ['kernel', 'tap'],
    'S26': ['kernel', 'tap'],
    # Clients of a port of our own take no descriptor.
    'S27': ['kernel'],
    'S28': ['kernel'],
    'S29': ['kernel', 'tap'],
  }
  # CI plays the same packets each time; tools/soak draws others.
  packet_scenarios = ['S18', 'S19', 'S20', 'S21', 'S22']
  foreach scenario, transports : fault_transports
    foreach transport : transports
      test('fault_' + scenario + '_' + transport, faults,
        args: ['--transport', transport, scenario]
          + (scenario in packet_scenarios ? ['--seed', '1'] : []),
        env: faults_environment,
        depends: [wirebird_exe, control_exe],
        suite: ['system', 'faults'],
        timeout: 120)
    endforeach
  endforeach
endif
