lame_duck_lib = static_library('lame_duck', 'lame_duck.cc', 'queue_handover.cc',
  'request_ledger.cc',
  include_directories: root_include, cpp_args: packet_path_args + fuzzer_guide_args,
  dependencies: [base_dep, stream_dep], override_options: in_groups)
lame_duck_dep = declare_dependency(link_with: lame_duck_lib, dependencies: [base_dep, stream_dep])
