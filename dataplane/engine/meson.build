engine_lib = static_library('engine',
  'engine_api.cc', 'engine_links.cc', 'engine_session.cc', 'engine_trace_event.cc',
  'engine_traces.cc', 'leaving_statsz.cc', 'server_table.cc', 'source_requests.cc',
  'unannounced_interest.cc', 'provisional_interest.cc', 'single_replica_watch.cc',
  'push_inboxes.cc', 'call_order.cc', 'deleted_subjects.cc', 'stream_subjects.cc',
  'stop_confirmation.cc',
  'commit/held_queue.cc', 'commit/output_hold.cc', 'commit/storage_claim.cc',
  'commit/sync_waits.cc',
  include_directories: root_include, cpp_args: packet_path_args + fuzzer_guide_args,
  dependencies: [broker_dep, zlib_dep], override_options: in_groups)
engine_dep = declare_dependency(link_with: engine_lib, dependencies: broker_dep)
