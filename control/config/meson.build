# The tables of options share names with the readers of files and flags: they have groups of their
# own.
config_rows = files('rows/accounts.cc', 'rows/address.cc',
  'rows/authorization.cc', 'rows/users.cc', 'rows/cluster.cc', 'rows/commands.cc',
  'rows/control.cc', 'rows/dataplane.cc', 'rows/discovery.cc', 'rows/limits.cc',
  'rows/logging.cc', 'rows/logins.cc', 'rows/missing.cc', 'rows/proxy_protocol.cc',
  'rows/gateway.cc', 'rows/leaf_remotes.cc', 'rows/leafnodes.cc', 'rows/link_fields.cc',
  'rows/flow_rules.cc',
  'rows/option.cc', 'rows/permissions.cc', 'rows/reading.cc', 'rows/server.cc', 'rows/types.cc',
  'rows/services.cc', 'rows/tls.cc', 'rows/tls_fields.cc', 'rows/websocket.cc',
  'accounts/account_block.cc', 'accounts/exports.cc',
  'accounts/fields.cc', 'accounts/import_cycles.cc', 'accounts/imports.cc', 'accounts/linking.cc',
  'accounts/mappings.cc', 'rows/operators.cc',
  'rows/callout.cc',
  'rows/jetstream.cc', 'engine/fields.cc', 'rows/mqtt.cc',
  'rows/compression.cc', 'rows/leaf_proxy.cc', 'rows/ocsp.cc', 'rows/trusted_proxies.cc',
  'rows/unix_socket.cc', 'rows/monitor_logins.cc', 'rows/meanings.cc', 'rows/allow_networks.cc')
# wirebird-bench links only this part.
config_value_sources = files('duration.cc', 'file/value.cc')
config_sources = files('command_line.cc', 'cpu_list.cc', 'effective.cc',
  'openness.cc', 'option_list.cc', 'reload.cc', 'resolve.cc',
  'file/expansion.cc', 'file/file_reader.cc', 'file/scalar_reader.cc', 'file/text_cursor.cc',
  'flags/go_flags.cc', 'flags/usage.cc', 'certificates.cc', 'operators.cc',
  'engine/derivation.cc', 'engine/domains.cc', 'engine/version.cc', 'access/warnings.cc',
  'flags/client_commands.cc', 'nics.cc', 'file/system_sources.cc', 'file/url_list.cc',
  'source_lists.cc', 'access/protection.cc', 'access/refusals.cc')
version_args = ['-DWIREBIRD_VERSION="@0@"'.format(meson.project_version())]
config_args = control_args + version_args
config_values_lib = static_library('config_values', config_value_sources,
  include_directories: root_include, cpp_args: config_args, override_options: control_groups)
config_rows_lib = static_library('config_rows', config_rows,
  include_directories: root_include, cpp_args: config_args,
  dependencies: [accounts_dep, auth_dep, base_dep, protocol_dep],
  override_options: control_groups)
config_lib = static_library('config', config_sources,
  include_directories: root_include, cpp_args: config_args,
  dependencies: [accounts_dep, auth_dep, base_dep, protocol_dep],
  link_with: config_rows_lib, override_options: control_groups)
config_dep = declare_dependency(
  link_with: [config_lib, config_rows_lib, config_values_lib, common_text_lib, password_hash_lib],
  include_directories: root_include, compile_args: version_args,
  dependencies: [accounts_dep, auth_dep, jwt_dep, protocol_dep, tls_crypto_dep])
