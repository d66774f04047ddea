# One event loop for wirebird and HTTP clients, pages in an arena of threads. No DPDK.
daemon_deps = [common_async_dep, registry_dep, dependency('tbb', include_type: 'system')]
chart_library = '/usr/share/javascript/chart.js/chart.min.js'
if not import('fs').is_file(chart_library)
  error('The dashboard needs ' + chart_library + ': install libjs-chart.js, or run tools/setup.')
endif
page_files = custom_target('page_files', output: 'page_files.cc',
  input: [chart_library, 'page/root.html', 'page/live.css', 'page/live.js', 'page/accounts.js',
    'page/charts.js', 'page/connections.js', 'page/console.js', 'page/dom.js', 'page/events.js',
    'page/findings.js', 'page/format.js', 'page/node.js', 'page/nodes.js', 'page/overview.js',
    'page/services.js', 'page/session.js', 'page/subjects.js', 'page/table.js', 'page/tier.js',
    'page/topology.js', 'page/trace.js', 'page/traffic_tables.js', 'page/tree.js',
    'page/storage.js', 'page/stream.js', 'page/streams.js',
    'page/internal.js', 'page/latency.js', 'page/network.js', 'page/names.js',
    'page/connection.js', 'page/coverage.js', 'page/link_table.js', 'page/location.js',
    'page/mqtt.js', 'page/requests.js', 'page/served.js', 'page/service_list.js',
    'page/subject.js'],
  command: [find_program('page/embed.py'), '--table=page_files', 'control/daemon/page/files.hh',
    'wirebird::control', '@OUTPUT@', '@INPUT@'])
# In a library of its own, a change to the dashboard compiles no other source.
page_lib = static_library('page', page_files, include_directories: root_include,
  cpp_args: control_args)
# The comment beside each counter of the dataplane is the help text of its metric.
counter_help = custom_target('counter_help', output: 'counter_help.cc',
  input: files('../../dataplane/broker/counters.hh', '../../dataplane/net/counters.hh',
    '../../dataplane/websocket/counters.hh',
    '../../dataplane/port/counters.hh', '../../dataplane/proxy/counters.hh',
    '../../dataplane/relay/counters.hh', '../../dataplane/sockets/counters.hh',
    '../../dataplane/steering/counters.hh', '../../dataplane/tcp/counters.hh',
    '../../dataplane/tls/counters.hh', '../../dataplane/worker/counters.hh'),
  command: [find_program('monitor/counter_help.py'), '@OUTPUT@', '@INPUT@'])
# Beast's serializer uses std::aligned_storage, which C++23 deprecates. clang reports that although
# it is in a system header. GCC still reports any deprecated name in our own code.
beast_args = cpp.get_id() == 'clang' ? ['-Wno-deprecated-declarations'] : []
# Everything that serves HTTP, including the child process with the catalogue and the gateway.
monitor_lib = static_library('monitor',
  'monitor/accounts.cc', 'monitor/admission.cc', 'monitor/connz.cc',
  'monitor/engine.cc', 'monitor/eventz.cc', 'monitor/gatewayz.cc',
  'monitor/http/http_connection.cc', 'monitor/http/http_server.cc', 'monitor/http/router.cc',
  'monitor/leafz.cc', 'monitor/metrics.cc', 'monitor/others.cc', 'monitor/root.cc',
  'monitor/routez.cc', 'monitor/servicez.cc', 'monitor/subsz.cc', 'monitor/text/account_metrics.cc',
  'monitor/text/account_text.cc', 'monitor/text/connection_text.cc', 'monitor/text/metrics_text.cc',
  'monitor/text/nic_metrics.cc', 'monitor/text/path_metrics.cc', 'monitor/text/rules_text.cc',
  'monitor/text/server_fields.cc', 'monitor/text/subscription_text.cc',
  'monitor/text/times_text.cc', 'monitor/text/token_text.cc', 'monitor/varz.cc',
  'monitor/workerz.cc', 'monitor/text/certificate_expiry.cc',
  counter_help,
  'monitor/nodez.cc', 'monitor/traffic/history.cc', 'monitor/traffic/summary.cc',
  'monitor/traffic/traffic_metrics.cc', 'monitor/traffic/trafficz.cc', 'tier/node_request.cc',
  'tier/observer.cc', 'tier/reports.cc', 'tier/roster.cc', 'tier/tierz.cc',
  'gateway/backend.cc', 'gateway/client.cc', 'gateway/cors.cc', 'gateway/http_call.cc',
  'gateway/message.cc', 'gateway/nats_headers.cc', 'gateway/outer_paths.cc', 'gateway/routing.cc',
  'gateway/server.cc', 'gateway/subject_call.cc', 'services/catalogue.cc',
  'services_process/process.cc', 'services/requester.cc', 'services_process/services_link.cc',
  'services/settings.cc',
  'monitor/lists/connection_search.cc', 'monitor/lists/json_selection.cc',
  'monitor/lists/list_query.cc', 'monitor/lists/list_shapes.cc', 'tier/peer_search.cc',
  'tier/stream_census.cc',
  'monitor/streams/sample.cc', 'monitor/streams/stream_metrics.cc', 'monitor/streams/streamz.cc',
  'monitor/text/user_limits.cc', 'tier/peer_secrets.cc',
  'monitor/guess_limit.cc', 'monitor/logins.cc', 'monitor/netz.cc', 'monitor/durability.cc',
  'services/account_catalogues.cc', 'monitor/responders.cc', 'monitor/service_table.cc',
  include_directories: root_include, link_with: [password_hash_lib, page_lib],
  cpp_args: control_args + beast_args, dependencies: daemon_deps, override_options: control_groups)
control_lib = static_library('control',
  'orders/operator_orders.cc', 'orders/order_request.cc', 'orders/order_sender.cc',
  'system/account_events.cc', 'system/active_servers.cc', 'system/client_events.cc',
  'system/connection_limits.cc', 'system/engine_requests.cc', 'system/message_context.cc',
  'system/remote_clients.cc', 'system/request_options.cc', 'system/request_queue.cc',
  'system/requests.cc', 'system/server_commands.cc', 'system/server_text.cc',
  'system/subscriber_count.cc', 'system/system_service.cc',
  'service.cc',
  'plane/account_directory.cc', 'plane/events.cc', 'plane/gateway_view.cc', 'plane/latency.cc',
  'plane/leaf_settings.cc', 'plane/link.cc', 'plane/memory_view.cc',
  'plane/network_view.cc', 'plane/refresher.cc', 'plane/snapshot.cc', 'plane/usage.cc',
  'cluster/client_urls.cc', 'cluster/cluster.cc', 'cluster/cluster_link.cc',
  'cluster/cluster_routes.cc', 'cluster/dial_plan.cc', 'cluster/gateways.cc',
  'cluster/leaf_nodes.cc', 'cluster/link_table.cc', 'cluster/remote_dialer.cc',
  'cluster/route_decider.cc', 'discovery/finder.cc', 'discovery/name_watch.cc',
  'discovery/search.cc', 'system/stream_watch.cc',
  'system/engine_reports.cc', 'system/neighbour_entries.cc', 'plane/latency_history.cc',
  'service_catalogue.cc', 'list_queue.cc', 'plane/subscription_list.cc',
  'plane/subscription_lister.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: daemon_deps, override_options: control_groups)
findings_lib = static_library('findings',
  'findings/book.cc', 'findings/finding.cc', 'findings/findingz.cc', 'findings/link_rules.cc',
  'findings/node_rules.cc', 'findings/own_watch.cc', 'findings/service_rules.cc',
  'findings/storage_rules.cc', 'findings/tier_watch.cc', 'findings/traffic_rules.cc',
  'findings/node_pages.cc', 'plane/abnormal_closes.cc', 'tier/down_links.cc', 'tier/leaf_roll.cc',
  'service_watches.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: daemon_deps, override_options: control_groups)
control_dep = declare_dependency(dependencies: daemon_deps,
  link_with: [control_lib, findings_lib, monitor_lib])
