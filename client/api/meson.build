# The libraries. They consist of the objects that the programs also use.
library_version = '1.1.0'
# What a program must link beside the static library.
static_needs = ['ssl', 'crypto', 'sodium', 'stdc++', 'm', 'pthread']

private_json_lib = static_library('private_json', 'boost_json.cc', cpp_args: march_args,
  gnu_symbol_visibility: 'hidden', build_by_default: false)
# The script explains which part of libstdc++ is private, and which is the application's.
private_runtime = []
if is_for_users
  private_runtime += static_library('call_terminate', 'call_terminate.cc', cpp_args: march_args,
    build_by_default: false)
  private_runtime += custom_target('private_runtime', output: 'libprivate_runtime.a',
    command: [find_program('private_runtime'), '@OUTPUT@', cpp.cmd_array()])
endif

libraries = {
  'wirebird': {
    'about': 'NATS client for shared memory, Unix sockets, TCP and TLS',
    'sources': files('calls.cc', 'client.cc', 'headers.cc', 'info.cc', 'options.cc'),
    'exports': 'exports.map',
    'archives': [client_lib, certificates_lib, secret_file_lib, signing_lib, auth_lib,
      protocol_lib, base_lib, private_json_lib] + private_runtime,
    'needs': [openssl_dep, sodium_dep],
    'requires': [],
    'private': '-l' + ' -l'.join(static_needs),
  },
}
if have_port
  libraries += {
    'wirebird-nic': {
      'about': 'TCP/IP stack on AF_XDP and DPDK for libwirebird',
      'sources': files('nic.cc'),
      'exports': 'nic_exports.map',
      'archives': [own_stack_lib, port_lib, tcp_lib, net_lib, stream_lib, base_lib,
        netlink_lib] + private_runtime,
      'needs': [dpdk_dep.partial_dependency(link_args: true, links: true), bond_dep, mnl_dep],
      'requires': ['wirebird'],
      'private': '',
    },
  }
endif

client_libraries = []
foreach name, library : libraries
  # link_with would add the server's operator new, which must not get into an application.
  archive_paths = []
  foreach archive : library['archives']
    archive_paths += archive.full_path()
  endforeach
  exports = meson.current_source_dir() / library['exports']
  client_libraries += shared_library(name, library['sources'], version: library_version,
    include_directories: client_include, cpp_args: march_args, override_options: in_groups,
    # A name lookup can outlive its client, so dlclose() must leave the code in place.
    link_args: ['-Wl,--version-script=' + exports, '-Wl,--gc-sections,-z,nodelete',
      # The shared libstdc++ provides only what remains undefined after the whole group.
      '-Wl,--start-group,@0@,--end-group,-lstdc++'.format(','.join(archive_paths))],
    link_depends: [library['archives'], exports], dependencies: library['needs'], install: true)
  configure_file(input: 'library.pc.in', output: name + '.pc',
    configuration: {'name': name, 'about': library['about'], 'version': meson.project_version(),
      'requires': ' '.join(library['requires']), 'prefix': get_option('prefix'),
      'private': library['private'], 'libdir': '${prefix}' / get_option('libdir'),
      'includedir': '${prefix}' / get_option('includedir')},
    install_dir: get_option('libdir') / 'pkgconfig')
endforeach
libwirebird_dep = declare_dependency(link_with: client_libraries,
  include_directories: client_include, compile_args: have_port ? '-DWIREBIRD_HAVE_PORT=1' : [])

# An application could not link a static library that needs the runtime of a sanitizer.
static_client_libraries = []
if get_option('b_sanitize') == 'none'
  static_client_libraries += custom_target('static_library', output: 'libwirebird.a',
    input: [client_libraries[0].extract_all_objects(recursive: false),
      libraries['wirebird']['archives']],
    command: [find_program('make_archive'), '@OUTPUT@', cpp.cmd_array(), '--', '@INPUT@'],
    install: true, install_dir: get_option('libdir'))
endif

foreach name : ['wirebird-config.cmake', 'wirebird-config-version.cmake']
  configure_file(input: name + '.in', output: name,
    configuration: {'version': meson.project_version(), 'abi': library_version.split('.')[0],
      'static_needs': ';'.join(static_needs),
      'libdir': get_option('prefix') / get_option('libdir'),
      'includedir': get_option('prefix') / get_option('includedir')},
    install_dir: get_option('libdir') / 'cmake/wirebird')
endforeach
