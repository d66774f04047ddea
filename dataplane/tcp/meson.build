tcp_sources = files(
  'connection.cc', 'connection_statistics.cc', 'connection_timers.cc', 'demux.cc', 'dialer.cc',
  'emitter.cc',
  'segment_arrives.cc', 'stack.cc', 'transmit.cc', 'congestion/cubic.cc', 'handshake/handshake.cc',
  'handshake/isn.cc', 'handshake/listener.cc', 'handshake/syn_cookies.cc',
  'handshake/time_wait.cc', 'segments/reassembly.cc', 'segments/receive_buffer.cc',
  'segments/receiver.cc', 'segments/segment.cc', 'segments/segment_checksum.cc',
  'sending/black_hole.cc', 'sending/flight.cc', 'sending/loss_recovery.cc',
  'sending/path_mtu.cc', 'sending/sender.cc', 'sending/short_path.cc',
  'congestion/receive_credit.cc', 'congestion/window_pacer.cc', 'paced_windows.cc', 'burst.cc',
  'path_measurement.cc')
# One group, so that the compiler can inline the whole path of a segment.
tcp_lib = static_library('tcp', tcp_sources,
  include_directories: root_include,
  # GCC would assemble a header's big-endian fields in a vector register, byte by byte.
  cpp_args: packet_path_args + '-fno-tree-slp-vectorize',
  dependencies: [base_dep, stream_dep],
  override_options: in_groups.length() == 0 ? [] : ['unity=on', 'unity_size=64'])
tcp_dep = declare_dependency(link_with: tcp_lib, dependencies: [base_dep, stream_dep])
