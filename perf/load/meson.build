# Readers and figures, for other programs that judge a server.
load_engine = files('figures/histogram.cc', 'messages/message_reader.cc',
  'messages/sequence_check.cc', 'wire/open_files.cc')

mixed_traffic_lib = static_library('mixed_traffic', 'mixed/traffic.cc', 'mixed/ledger.cc',
  include_directories: root_include, cpp_args: off_path_args, override_options: as_one_unit,
  gnu_symbol_visibility: 'hidden')

load_lib = static_library('load',
  'options.cc', 'option_rules.cc', 'usage.cc',
  'run/load_thread.cc', 'run/nodes.cc', 'run/tally.cc', 'run/validity.cc',
  'figures/histogram.cc', 'figures/report.cc', 'figures/server_usage.cc',
  'messages/batch.cc', 'messages/message_reader.cc', 'messages/sequence_check.cc',
  'modes/churn.cc', 'modes/idle.cc', 'modes/jitter.cc', 'modes/latency.cc', 'modes/pubsub.cc',
  'modes/request.cc', 'modes/throughput.cc',
  'wire/open_files.cc', 'wire/wire.cc',
  'wire/client_set.cc', 'modes/mixed.cc', 'modes/quiet.cc', 'modes/verify.cc', 'verify/sizes.cc',
  'verify/sweep.cc', 'quantity.cc', 'modes/arrivals.cc', 'option_reader.cc', 'figures/csv.cc',
  'run/schedule.cc', 'run/conditions.cc', 'messages/marks.cc', 'modes/subscribers.cc',
  include_directories: root_include, cpp_args: off_path_args,
  link_with: [mixed_traffic_lib, base_lib],
  dependencies: [config_dep, program_options_dep, protocol_dep, threads_dep],
  override_options: as_one_unit)
jetstream_load_lib = static_library('load_jetstream',
  'jetstream/api.cc', 'jetstream/api_response.cc', 'jetstream/call_loop.cc', 'jetstream/calls.cc',
  'jetstream/client_connection.cc', 'jetstream/consume_load.cc', 'jetstream/kv_load.cc',
  'jetstream/message_ledger.cc', 'jetstream/own_stream.cc', 'jetstream/placement.cc',
  'jetstream/stream_size.cc', 'jetstream/workload.cc', 'modes/jetstream.cc',
  'jetstream/object_calls.cc', 'jetstream/object_load.cc',
  include_directories: root_include, cpp_args: off_path_args,
  link_with: [load_lib, client_lib, base_lib],
  dependencies: [protocol_dep, threads_dep], override_options: as_one_unit)
compare_lib = static_library('load_compare', 'run/run.cc',
  'comparison/charts.cc', 'comparison/circumstances.cc', 'comparison/compare.cc',
  'comparison/data_files.cc', 'comparison/output.cc', 'comparison/page.cc', 'comparison/plan.cc',
  'comparison/results.cc', 'comparison/rows.cc', 'comparison/table.cc', 'comparison/texts.cc',
  'comparison/contender.cc', 'comparison/ranking.cc', 'comparison/summary.cc',
  'comparison/saved_run.cc', 'comparison/merging.cc', 'comparison/output_directory.cc',
  meson.project_source_root() / 'control/server/placement/cgroups.cc',
  include_directories: root_include, cpp_args: off_path_args,
  link_with: jetstream_load_lib, dependencies: [protocol_dep, threads_dep],
  override_options: as_one_unit)
load_dep = declare_dependency(link_with: [compare_lib, load_lib, client_lib],
  include_directories: root_include,
  dependencies: [signing_dep, openssl_dep, program_options_dep, threads_dep])

wirebird_bench = executable('wirebird-bench', 'main.cc', 'wire/tls_client.cc', 'access.cc',
  link_with: [connect_lib, os_lib, own_stack_lib], link_args: program_link_args,
  dependencies: [load_dep, registry_dep, tls_crypto_dep, cpu_check_dep],
  cpp_args: off_path_args, override_options: as_one_unit, install: true)
