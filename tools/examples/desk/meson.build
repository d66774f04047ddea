# The example has the standard of the public headers, so its build shows that they keep to it.
desk_example = executable('desk', 'desk.cc', cpp_args: [off_path_args, '-std=c++17'],
  dependencies: libwirebird_dep, build_by_default: false)
install_data('desk.cc', install_dir: get_option('datadir') / 'doc/libwirebird-dev/examples')
