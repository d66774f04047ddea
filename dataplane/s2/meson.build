snappy_dep = cpp.find_library('snappy', has_headers: 'snappy-c.h')
s2_sources = files('block_decoder.cc', 'block_encoder.cc', 'checksum.cc', 'connection.cc',
  'frames.cc')
s2_lib = static_library('s2', s2_sources,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [stream_dep, snappy_dep], override_options: in_groups)
s2_dep = declare_dependency(link_with: s2_lib, dependencies: [stream_dep, snappy_dep])
