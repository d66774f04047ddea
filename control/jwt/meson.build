cctz_dep = cpp.find_library('cctz')
jwt_sources = files('account_claims.cc', 'callout.cc', 'claims.cc', 'keys.cc',
  'permissions.cc', 'sharing.cc', 'time_windows.cc', 'user_login.cc', 'user_restrictions.cc')
jwt_lib = static_library('jwt', jwt_sources,
  include_directories: root_include, cpp_args: control_args,
  dependencies: [login_dep, cctz_dep], override_options: control_groups)
jwt_dep = declare_dependency(link_with: jwt_lib, dependencies: [login_dep, cctz_dep])
