asio_dep = dependency('boost', version: '>=1.81', include_type: 'system')
cap_ng_dep = dependency('libcap-ng')

# No worker runs this code, and it is most of a first build. A release build therefore compiles each
# library as one unit at -O1, which parses the headers and instantiates their templates only once.
# Other builds keep small groups, so that a change compiles quickly.
control_args = off_path_args
control_groups = in_groups
if get_option('optimization') in ['2', '3'] and not is_checking
  control_args += '-O1'
  if get_option('group_size') > 1
    control_groups = ['unity=on', 'unity_size=1000']
    # It would report the names of unrelated files. The other builds keep the warning.
    control_args += '-Wno-shadow'
  endif
endif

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
  cpp_args: control_args, dependencies: [server_dep, cpu_check_dep], install: true)
control_exe = executable('wirebird-control', 'daemon/main.cc',
  cpp_args: control_args, dependencies: [control_dep, cpu_check_dep], install: true)
client_exe = executable('wirebird-client', 'commands/main.cc',
  cpp_args: control_args, dependencies: [commands_dep, cpu_check_dep], install: true)
