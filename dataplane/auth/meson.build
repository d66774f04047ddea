auth_sources = files('permission.cc', 'distinguished_name.cc', 'account_logins.cc',
  'rule_index.cc', 'rule_list.cc')
auth_lib = static_library('auth', auth_sources,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [base_dep, protocol_dep],
  override_options: in_groups)
auth_dep = declare_dependency(link_with: auth_lib, include_directories: root_include,
  dependencies: [base_dep, protocol_dep])

# Checking passwords and signatures needs cryptography, which the other files do not.
login_lib = static_library('login', 'authenticator.cc', 'password.cc', 'proven_passwords.cc',
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [auth_dep, openssl_dep, signing_dep], link_with: password_hash_lib,
  override_options: in_groups)
login_dep = declare_dependency(link_with: login_lib,
  dependencies: [auth_dep, openssl_dep, signing_dep])
