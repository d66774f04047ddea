server_deps = [os_dep, keeper_dep, config_dep, jwt_dep, login_dep, worker_dep, port_dep,
  steering_dep, websocket_dep, sodium_dep, cap_ng_dep, dependency('hwloc', version: '>=2.9'),
  dependency('libsystemd'), event_loop_dep]
# These layers do not include the headers of a worker, so they compile quickly and rarely.
server_base_lib = static_library('server_base',
  'process/files.cc', 'process/inherited_state.cc', 'process/listen_address.cc',
  'process/other_programs.cc', 'process/privileges.cc', 'process/send_signal.cc',
  'process/signals.cc', 'process/standard_files.cc',
  'placement/budget.cc', 'placement/cgroups.cc', 'placement/free_memory.cc', 'placement/machine.cc',
  'placement/memory_budget.cc', 'placement/open_files.cc', 'placement/placement.cc',
  'log/line_limit.cc', 'log/log.cc', 'log/log_file.cc', 'log/log_record.cc', 'log/log_stream.cc',
  'log/log_syslog.cc', 'log/log_writer.cc', 'log/shorten.cc', 'process/thread_privileges.cc',
  'network/socket_file.cc', 'process/state_file.cc', 'process/io_uring_probe.cc',
  'placement/real_time.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: server_deps, override_options: control_groups)
server_lib = static_library('server',
  'network/dhcp_session.cc', 'network/identity.cc', 'network/nic_news.cc', 'network/port_news.cc',
  'network/transport.cc', 'network/websocket_listener.cc', 'network/mqtt_listener.cc',
  'workers/client_event_queue.cc',
  'workers/event_feed.cc', 'workers/event_log.cc', 'workers/internal_client.cc',
  'workers/tls_service.cc', 'workers/worker_pool.cc',
  'capture/capture_run.cc', 'capture/pcapng.cc',
  'login/auth_queue.cc', 'login/auth_service.cc', 'login/callout_event.cc', 'login/callout_link.cc',
  'login/login_helper.cc', 'login/login_turns.cc', 'login/refusal_pace.cc', 'login/token_logins.cc',
  'login/user_connections.cc',
  'cluster/client_urls.cc', 'cluster/cluster.cc', 'cluster/gateway_policy.cc',
  'cluster/leaf_policy.cc', 'cluster/link_policy.cc',
  'cluster/route_logins.cc', 'cluster/route_policy.cc', 'cluster/route_registry.cc',
  'cluster/data_connections.cc', 'cluster/route_registry_data.cc',
  'engine/storage_engine_steps.cc', 'engine/keeper_link.cc', 'engine/storage_engine.cc',
  'control_link/control_connection.cc', 'control_link/control_link.cc',
  'control_link/control_orders.cc',
  'control_link/control_supervisor.cc', 'control_link/directory_text.cc',
  'control_link/page_listeners.cc', 'control_link/settings_text.cc',
  'control_link/status_memory.cc', 'control_link/unix_listener.cc',
  'access_summary.cc', 'account_service.cc', 'broker_rules.cc', 'check_options.cc', 'server.cc',
  'server_running.cc', 'service_manager.cc', 'topology.cc',
  have_port ? ['network/transport_port.cc', 'network/port_addresses.cc']
    : 'network/transport_no_port.cc',
  'resolver/account_resolver.cc', 'resolver/account_trust.cc', 'resolver/claims_service.cc',
  'resolver/loaded_accounts.cc', 'resolver/resolver_thread.cc', 'resolver/token_account.cc',
  'resolver/token_directory.cc', 'resolver/token_store.cc', 'resolver/url_fetcher.cc',
  'engine/engine_check.cc', 'engine/change_tracker.cc', 'engine/engine_plan.cc',
  'engine/private_operator.cc', 'engine/reservations.cc', 'engine/token_server.cc',
  'engine/remote_outages.cc', 'engine/extra_tiers.cc',
  'engine/mqtt_replicas.cc', 'server_reload.cc', 'network/nic_group.cc', 'workers/prefault.cc',
  'engine/account_loads.cc', 'engine/engine_memory.cc', 'engine/single_replicas.cc',
  'network/kernel_routes.cc', 'network/allowed_sources.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: server_deps, override_options: control_groups)
server_ocsp_lib = static_library('server_ocsp',
  'ocsp/events.cc', 'ocsp/messages.cc', 'ocsp/ocsp_service.cc', 'ocsp/ocsp_thread.cc',
  'ocsp/peer_checker.cc', 'ocsp/responder_client.cc', 'ocsp/response_cache.cc', 'ocsp/setup.cc',
  'ocsp/staples.cc', 'ocsp/stored_file.cc', 'ocsp/nats_cache.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: server_deps, override_options: control_groups)
# This needs only the header. Without the library, it does nothing.
jemalloc_dep = dependency('jemalloc', version: '>=5.3', include_type: 'system')
allocator_lib = static_library('allocator', 'workers/allocator.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: jemalloc_dep.partial_dependency(compile_args: true))
server_dep = declare_dependency(
  link_with: [server_lib, server_ocsp_lib, server_base_lib, allocator_lib, secret_file_lib],
  dependencies: server_deps)
# The loader calls this code. It is linked behind cpu_check_dep, so that the check runs first.
command_dispatch_dep = declare_dependency(link_whole: static_library('command_dispatch',
  'command_dispatch.cc', include_directories: root_include, cpp_args: control_args))

# `git archive` replaces this placeholder. --git-dir keeps Git out of an enclosing repository.
archived_commit = '$Format:%h$'
commit_source = vcs_tag(input: 'commit.cc.in', output: 'commit.cc',
  command: ['git', '--git-dir=' + meson.project_source_root() / '.git', 'rev-parse', '--short',
    'HEAD'],
  fallback: archived_commit.startswith('$') ? 'unknown' : archived_commit)
