# libFuzzer targets; each also runs shortly as a test, from its seeds. clang only.
fuzz_args = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize=vptr',
  '-fno-sanitize-recover=all']

fuzz_seeds = {
  'parser_fuzz': ['session', 'headers', 'long_line', 'server', 'wrong', 'messages'],
  'batch_fuzz': ['client', 'route', 'leaf'],
  'connect_fuzz': ['usual', 'odd'],
  'info_fuzz': ['usual'],
  'headers_fuzz': ['pairs', 'status'],
  'config_fuzz': ['options', 'users', 'variables'],
  'control_link_fuzz': ['usual', 'odd', 'events'],
  'plane_link_fuzz': ['usual', 'odd', 'orders'],
  'plane_memory_fuzz': ['usual', 'wide'],
  'proxy_fuzz': ['line', 'binary'],
  'mqtt_fuzz': ['session', 'record'],
  'route_fuzz': ['handshake', 'messages', 'queues', 'odd'],
  'token_fuzz': ['user', 'scopes', 'sharing', 'operator', 'activation', 'response', 'credentials'],
  'tls_fuzz': ['upgrade', 'first', 'plain'],
  'tls_records_fuzz': ['conversation'],
}
# What the targets read, with the fuzzer's eyes in it: text, and all between a frame and a stream.
fuzz_lib_args = ['-fsanitize=fuzzer-no-link,address,undefined', '-fno-sanitize=vptr',
  '-fno-sanitize-recover=all']
fuzz_rows_lib = static_library('fuzz_rows', config_rows,
  include_directories: root_include, cpp_args: test_args + fuzz_lib_args + version_args,
  override_options: in_groups)
fuzz_text_lib = static_library('fuzz_text',
  protocol_sources, auth_sources, signing_sources, jwt_sources, config_sources,
  config_value_sources, secret_file_sources,
  files('../../control/daemon/plane/events.cc', '../../control/daemon/plane/latency.cc',
    '../../control/daemon/plane/link.cc', '../../control/daemon/plane/memory_view.cc',
    '../../control/process/packet.cc', '../../control/daemon/plane/snapshot.cc',
    '../../control/daemon/plane/account_directory.cc', '../../control/daemon/plane/network_view.cc',
    '../../control/daemon/plane/subscription_list.cc',
    '../../control/common/go_text.cc', '../../dataplane/accounts/exports.cc',
    '../../protocol/credentials/password_hash.cc',
    '../../control/server/control_link/control_connection.cc', '../../client/operation.cc',
    '../../dataplane/sockets/listening/descriptor_message.cc', '../../control/common/host_port.cc'),
  include_directories: root_include, cpp_args: test_args + fuzz_lib_args + version_args,
  override_options: in_groups)
fuzz_path_lib = static_library('fuzz_path', base_sources, stream_sources, net_sources, tcp_sources,
  include_directories: root_include, cpp_args: packet_path_args + fuzz_lib_args,
  override_options: in_groups)
fuzz_tap_lib = static_library('fuzz_tap', tap_queue_sources,
  include_directories: root_include, cpp_args: packet_path_args + fuzz_lib_args,
  override_options: in_groups)
fuzz_tls_lib = static_library('fuzz_tls', certificates_sources, tls_crypto_sources,
  tls_sources, tls_world,
  files('../../dataplane/base/heap.cc'),
  include_directories: root_include, cpp_args: test_args + ['-fno-rtti'] + fuzz_lib_args,
  override_options: in_groups)

fuzz_websocket_lib = static_library('fuzz_websocket', websocket_sources, upgrade_sources,
  include_directories: root_include, cpp_args: test_args + ['-fno-rtti'] + fuzz_lib_args,
  override_options: in_groups)

fuzz_s2_lib = static_library('fuzz_s2', s2_sources,
  include_directories: root_include, cpp_args: packet_path_args + fuzz_lib_args,
  dependencies: snappy_dep, override_options: in_groups)

fuzz_path_seeds = {
  'tcp_options_fuzz': ['syn', 'sack'],
  'tcp_segments_fuzz': ['passive', 'active', 'blocked_open', 'close',
    'late_syn', 'unsent_syn'],
  'frames_fuzz': ['arp', 'handshake', 'icmp', 'ipv6', 'fragments'],
  'dhcp_fuzz': ['lease', 'overload'],
  'tap_fuzz': ['ipv4', 'tagged_ipv6'],
  'websocket_fuzz': ['request', 'frames', 'compressed'],
  's2_fuzz': ['block', 'frames'],
}

foreach name, seeds : fuzz_seeds + fuzz_path_seeds
  target = executable(name, name + '.cc',
    include_directories: root_include, cpp_args: test_args + fuzz_args + version_args,
    link_args: fuzz_args, link_with: [fuzz_text_lib, fuzz_rows_lib, fuzz_tls_lib,
      fuzz_websocket_lib, fuzz_s2_lib, fuzz_tap_lib, fuzz_path_lib],
    dependencies: [boost_json_dep, openssl_dep, ipsec_mb_dep, zlib_dep, sodium_dep, cctz_dep,
      isal_dep, dependency('libcrypt')])
  paths = []
  foreach seed : seeds
    paths += meson.current_source_dir() / 'corpus' / name.replace('_fuzz', '') / seed
  endforeach
  # Seeds by name, since a folder of them would receive what the run finds.
  test(name, target, suite: 'fuzz',
    timeout: 90,
    args: ['-runs=20000', '-max_total_time=10', '-seed=1',
           '-max_len=' + (name == 'plane_memory_fuzz' ? '2048' : '512'),
           '-seed_inputs=' + ','.join(paths),
           '-artifact_prefix=' + meson.current_build_dir() + '/'])
endforeach

# Only `tools/soak fuzz` builds this target, which saves CI another compilation of the broker. The
# test simulated_fuzzer_corpus replays its corpus in the sanitised build.
executable('workers_fuzz', 'workers_fuzz.cc', cpp_args: test_args, link_args: '-fsanitize=fuzzer',
  dependencies: fuzzed_run_dep)
