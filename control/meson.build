asio_dep = dependency('boost', version: '>=1.81', include_type: 'system')
cap_ng_dep = dependency('libcap-ng')

# No worker runs this code, and it is much of a first build, so a release build compiles it at -O1.
control_args = off_path_args + (is_release ? cold_args : [])
control_groups = as_one_unit

# Modules in the order in which they may include each other.
subdir('os')
subdir('process')
subdir('common')
subdir('registry')
subdir('jwt')
subdir('config')
subdir('keeper')
subdir('server')
subdir('daemon')
subdir('commands')

# The programs are built side by side, as they are installed, because each one looks for the others
# in its own directory.
wirebird_exe = executable('wirebird', 'server/main.cc', commit_source,
  cpp_args: control_args, link_args: program_link_args, install: true,
  dependencies: [server_dep, cpu_check_dep, command_dispatch_dep,
    # A sanitizer has an allocator of its own.
    get_option('b_sanitize') == 'none' ? jemalloc_dep : []])
control_exe = executable('wirebird-control', 'daemon/main.cc',
  cpp_args: control_args, link_args: program_link_args, install: true,
  dependencies: [control_dep, cpu_check_dep])
client_exe = executable('wirebird-client', 'commands/main.cc',
  cpp_args: control_args, link_args: program_link_args, install: true,
  dependencies: [commands_dep, cpu_check_dep])
