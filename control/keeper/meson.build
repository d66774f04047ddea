# wirebird-keeper is the program wirebird, started under another name.
keeper_deps = [os_dep, config_dep, worker_dep, s2_dep, cap_ng_dep]
keeper_lib = static_library('keeper',
  'engine_log.cc', 'engine_process.cc', 'engine_program.cc', 'foreign_engine.cc', 'keeper.cc',
  'engine_report.cc', 'spare_keeper.cc', 'store_access.cc', 'store_directory.cc',
  'store_format.cc', 'engine_request.cc', 'engine_watchdog.cc', 'disk_monitor.cc', 'tier_survey.cc',
  'account_requests.cc', 'engine_setup.cc', 'engine_updater.cc',
  'process_activity.cc', 'server_channel.cc', 'source_waker.cc', 'stream_directories.cc',
  'engine_identity.cc', 'store_trial.cc',
  'engine_departure.cc', 'engine_name.cc', 'single_replica_report.cc',
  'disk_space.cc', 'engine_stop.cc', 'keeper_arguments.cc', 'store_choice.cc', 'stream_queues.cc',
  'commit/call_filter.cc', 'commit/description_files.cc', 'commit/disk_threads.cc',
  'commit/group_commit.cc', 'commit/store_changes.cc', 'commit/store_files.cc',
  'commit/store_place.cc', 'commit/sync_rounds.cc', 'commit/write_barrier.cc',
  'commit/consumer_states.cc', 'will_secret.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: keeper_deps, override_options: control_groups)
keeper_dep = declare_dependency(link_with: [keeper_lib, client_lib], dependencies: keeper_deps)
