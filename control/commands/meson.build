# What people type behind `wirebird`: a program of its own, so that the server links none of it.
program_options_dep = cpp.find_library('boost_program_options')
balancer_templates = custom_target('balancer_templates', output: 'templates.cc',
  input: ['balancer/haproxy.template', 'balancer/nginx.template'],
  command: [find_program('../daemon/page/embed.py'), 'control/commands/balancer/templates.hh',
    'wirebird::commands', '@OUTPUT@', '@INPUT@'])
commands_deps = [config_dep, jwt_dep, openssl_dep, os_dep, program_options_dep, zlib_dep]
# wirebird-bench links only this part.
connect_lib = static_library('connect', 'command_line.cc',
  'connect/connection.cc', 'connect/context.cc', 'connect/options.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: commands_deps, override_options: control_groups)
commands_lib = static_library('commands', 'balancer/balance.cc', 'balancer/render.cc',
  'balancer/settings.cc',
  'balancer/template.cc', 'balancer/tier.cc', 'bench.cc',
  'messages/publish.cc', 'messages/request.cc', 'messages/services.cc', 'messages/text.cc',
  'messages/trace.cc', 'top/sampler.cc', 'top/top.cc',
  'registry_options.cc', 'register/announcer.cc',
  'register/child.cc', 'register/options.cc', 'register/presence.cc', 'register/register.cc',
  balancer_templates,
  'bundle/archive.cc', 'bundle/bundle.cc', 'bundle/configuration.cc', 'bundle/redactor.cc',
  'balancer/node_addresses.cc', 'server/local_server.cc', 'server/reload_and_status.cc',
  'server/remote_server.cc', 'messages/shell_command.cc', 'messages/stop_signals.cc',
  'messages/line_writer.cc', 'messages/tier_services.cc',
  'top/check.cc', 'top/findings_text.cc',
  include_directories: root_include, cpp_args: control_args,
  link_with: connect_lib, dependencies: commands_deps, override_options: control_groups)
ena_polls = have_port and dpdk_dep.version().version_compare('>=24.03')
# DPDK needs libarchive for compressed firmware. Zstandard came with 24.07 and two stable releases.
reads_xz = have_port and cpp.get_define('RTE_HAS_LIBARCHIVE', prefix: '#include <rte_config.h>',
  dependencies: dpdk_dep) != ''
reads_zstd = reads_xz and (dpdk_dep.version().version_compare('>=24.07') or
  (dpdk_dep.version().startswith('23.11.') and dpdk_dep.version().version_compare('>=23.11.2')) or
  (dpdk_dep.version().startswith('22.11.') and dpdk_dep.version().version_compare('>=22.11.6')))
host_command_lib = static_library('host_command', 'host/change.cc', 'host/cpu_set.cc',
  'host/host.cc', 'host/interface/ethtool.cc',
  'host/interface/routes.cc', 'host/interface/state.cc', 'host/interface/traffic_control.cc',
  'host/inventory.cc', 'host/journal.cc',
  'host/machine_checks.cc', 'host/nic_checks.cc', 'host/system_files.cc', 'host/users.cc',
  'host/driver_choice.cc', 'host/stall_checks.cc', 'host/family_checks.cc', 'host/port_checks.cc',
  include_directories: root_include, link_with: [netlink_lib, os_lib],
  cpp_args: [control_args, '-DWIREBIRD_ENA_POLLS=' + ena_polls.to_string(),
    '-DWIREBIRD_DPDK_READS_XZ=' + reads_xz.to_string(),
    '-DWIREBIRD_DPDK_READS_ZSTD=' + reads_zstd.to_string()],
  dependencies: [protocol_dep, program_options_dep], override_options: control_groups)
commands_dep = declare_dependency(
  link_with: [host_command_lib, commands_lib, client_lib],
  dependencies: [config_dep, jwt_dep, registry_dep, program_options_dep, threads_dep, zlib_dep])
