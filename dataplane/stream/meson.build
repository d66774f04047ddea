stream_sources = files(
  'connection.cc', 'send_queue.cc', 'timed_dialer.cc', 'pack.cc', 'translating_filter.cc',
  'scheduler.cc')
stream_lib = static_library('stream', stream_sources,
  include_directories: root_include, cpp_args: packet_path_args + fuzzer_check_args,
  dependencies: base_dep, override_options: in_groups)
stream_dep = declare_dependency(link_with: stream_lib, dependencies: base_dep)
