# One event loop for wirebird and HTTP clients, pages in an arena of threads. No DPDK.
tbb_dep = dependency('tbb', include_type: 'system')
seccomp_dep = dependency('libseccomp')
cares_dep = dependency('libcares')
asio_dep = dependency('boost', version: '>=1.81', include_type: 'system')
page_files = custom_target('page_files', output: 'page_files.cc',
  input: ['page/root.html', 'page/live.css', 'page/live.js', 'page/services.js',
    'page/console.html', 'page/console.js'],
  command: [find_program('page/embed.py'), 'control/page/files.hh', 'wirebird::control',
    '@OUTPUT@', '@INPUT@'])
# The comment beside each counter of the dataplane is the help text of its metric.
counter_help = custom_target('counter_help', output: 'counter_help.cc',
  input: files('../dataplane/broker/counters.hh', '../dataplane/net/counters.hh',
    '../dataplane/websocket/counters.hh',
    '../dataplane/port/counters.hh', '../dataplane/proxy/counters.hh',
    '../dataplane/relay/counters.hh', '../dataplane/sockets/counters.hh',
    '../dataplane/steering/counters.hh', '../dataplane/tcp/counters.hh',
    '../dataplane/tls/counters.hh'),
  command: [find_program('monitor/counter_help.py'), '@OUTPUT@', '@INPUT@'])
# Servers in etcd and Consul, and what services say of themselves: for control and for commands.
registry_lib = static_library('registry', 'cluster/types.cc', 'discovery/base64.cc',
  'discovery/consul.cc', 'discovery/etcd.cc', 'discovery/http_client.cc', 'discovery/registry.cc',
  'discovery/types.cc', 'services/instance.cc',
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [protocol_dep, asio_dep, threads_dep], override_options: in_groups)
control_lib = static_library('control',
  'cluster/client_urls.cc', 'cluster/cluster.cc', 'cluster/cluster_link.cc',
  'cluster/cluster_routes.cc', 'cluster/dial_plan.cc', 'cluster/resolver.cc',
  'discovery/dns.cc', 'discovery/finder.cc', 'discovery/search.cc', 'helper_process.cc',
  'monitor/accounts.cc', 'monitor/admission.cc', 'monitor/connz.cc', 'monitor/eventz.cc',
  'monitor/http/connection_source.cc', 'monitor/http/http_connection.cc',
  'monitor/http/http_server.cc', 'monitor/http/networks.cc', 'monitor/http/query.cc',
  'monitor/http/router.cc', 'monitor/metrics.cc', 'monitor/others.cc', 'monitor/root.cc',
  'monitor/routez.cc', 'monitor/subsz.cc', 'monitor/text/account_text.cc',
  'monitor/text/connection_text.cc', 'monitor/text/go_text.cc',
  'monitor/text/json_text.cc', 'monitor/text/metrics_text.cc', 'monitor/text/rules_text.cc',
  'monitor/text/subscription_text.cc', 'monitor/text/times_text.cc', 'monitor/varz.cc',
  'monitor/workerz.cc', 'orders/operator_orders.cc', 'orders/order_request.cc',
  'orders/order_sender.cc', 'own_log.cc', 'plane/events.cc', 'plane/latency.cc', 'plane/link.cc',
  'plane/memory_view.cc', 'plane/packet.cc', 'plane/refresher.cc', 'plane/snapshot.cc',
  'plane/usage.cc', 'sandbox.cc', 'service.cc', 'shortage.cc',
  'system/active_servers.cc', 'system/broker_client.cc', 'system/client_events.cc',
  'system/message_context.cc', 'system/request_options.cc', 'system/requests.cc',
  'system/server_text.cc', 'system/system_service.cc', 'monitor/servicez.cc',
  'plane/websocket_settings.cc', 'monitor/text/path_metrics.cc', counter_help, page_files,
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [protocol_dep, asio_dep, tbb_dep, seccomp_dep, cap_ng_dep, cares_dep, threads_dep],
  override_options: in_groups)
# The child process with the catalogue of services and the HTTP gateway.
services_lib = static_library('services', 'gateway/backend.cc', 'gateway/client.cc',
  'gateway/http_call.cc', 'gateway/message.cc', 'gateway/routing.cc', 'gateway/server.cc',
  'gateway/subject_call.cc', 'services/catalogue.cc', 'services/process.cc',
  'services/requester.cc', 'services/services_link.cc', 'services/settings.cc',
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [protocol_dep, asio_dep, threads_dep], override_options: in_groups)
control_dep = declare_dependency(link_with: [control_lib, services_lib, registry_lib],
  dependencies: [protocol_dep, asio_dep, tbb_dep, seccomp_dep, cap_ng_dep, cares_dep, threads_dep])

control_exe = executable('wirebird-control', 'main.cc',
  cpp_args: off_path_args, dependencies: control_dep, install: true)

subdir('commands')
client_exe = executable('wirebird-client', 'commands/main.cc',
  cpp_args: off_path_args, dependencies: commands_dep, install: true)
