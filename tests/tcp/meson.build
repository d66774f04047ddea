dialogue_lib = static_library('tcp_dialogue', 'dialogue.cc', include_directories: root_include,
  cpp_args: test_args, dependencies: [tcp_dep, sim_dep, gtest_dep])
tcp_test = executable('tcp_test',
  'acknowledgement_test.cc', 'attack_test.cc', 'close_test.cc', 'close_time_test.cc',
  'congestion_test.cc', 'connect_test.cc', 'crowd_test.cc', 'data_test.cc', 'dialer_test.cc',
  'flight_test.cc', 'handshake_test.cc', 'keepalive_test.cc', 'large_test.cc', 'parts_test.cc',
  'pacing_test.cc', 'path_error_test.cc', 'port_reuse_test.cc', 'rack_test.cc', 'receive_test.cc',
  'recovery_test.cc', 'retransmission_test.cc', 'sack_test.cc', 'states_test.cc',
  'syn_cookies_test.cc', 'time_wait_test.cc', 'window_growth_test.cc', 'backlog_test.cc',
  'receive_credit_test.cc', 'changing_path_test.cc', 'stray_segments_test.cc',
  'window_pacer_test.cc', 'disallowed_peers_test.cc', 'short_path_test.cc',
  include_directories: root_include, cpp_args: test_args,
  link_with: dialogue_lib, dependencies: [tcp_dep, sim_dep, gtest_dep],
  override_options: in_test_groups)
test('tcp_test', tcp_test, protocol: 'gtest', timeout: 180)

tcp_script_test = executable('tcp_script_test',
  'runner/script_line.cc', 'runner/script_run.cc', 'runner/script_test.cc',
  include_directories: root_include, cpp_args: test_args,
  link_with: dialogue_lib, dependencies: [tcp_dep, sim_dep, gtest_dep],
  override_options: in_test_groups)
test('tcp_script_test', tcp_script_test, protocol: 'gtest', timeout: 120,
  env: {'WIREBIRD_TCP_SCRIPTS': meson.current_source_dir() / 'scripts'})

path_trials = files('simulation/aged_pair.cc', 'simulation/path_trials.cc')
tcp_aged_test = executable('tcp_aged_test', 'simulation/aged_pair.cc', 'simulation/aged_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [tcp_dep, sim_dep, gtest_dep],
  override_options: in_test_groups)
test('tcp_aged_test', tcp_aged_test, protocol: 'gtest', suite: 'simulator', timeout: 180)
tcp_wan_sim_test = executable('tcp_wan_sim_test', path_trials, 'simulation/wan_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [tcp_dep, sim_dep, gtest_dep],
  override_options: in_test_groups)
test('tcp_wan_sim_test', tcp_wan_sim_test, protocol: 'gtest', timeout: 180)
# Prints the goodput and latency of the stack on simulated paths.
executable('tcp_path_table', path_trials, 'simulation/path_table.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [tcp_dep, sim_dep, gtest_without_main_dep], build_by_default: false,
  override_options: in_test_groups)

tcp_sim_test = executable('tcp_sim_test', 'simulation/attacker.cc', 'simulation/routers.cc',
  'simulation/saboteur.cc', 'simulation/simulation.cc', 'simulation/simulation_test.cc',
  'simulation/offloads.cc', 'simulation/talker.cc', 'simulation/world.cc',
  # It runs for longer than it compiles, so it is optimised in every build.
  include_directories: root_include, cpp_args: test_args + '-O1',
  dependencies: [tcp_dep, sim_tcp_dep, gtest_dep],
  override_options: in_test_groups)
test('tcp_sim_test', tcp_sim_test, protocol: 'gtest', timeout: 300)
