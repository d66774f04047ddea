zlib_dep = dependency('zlib')
isal_dep = dependency('libisal', version: '>=2.30')
websocket_sources = files('compression.cc', 'connection.cc', 'deflater.cc', 'dial_stage.cc',
  'frames.cc', 'stage.cc')
websocket_lib = static_library('websocket', websocket_sources,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [stream_dep, upgrade_dep, zlib_dep, isal_dep],
  override_options: in_groups)
websocket_dep = declare_dependency(link_with: websocket_lib,
  dependencies: [stream_dep, upgrade_dep, zlib_dep, isal_dep])
