# Only for x86-64, where Debian's DPDK brings it along.
ipsec_mb_dep = meson.get_compiler('cpp').find_library('IPSec_MB',
  has_headers: 'intel-ipsec-mb.h', required: false)
# Reads and verifies certificates. The client library links only this part.
certificates_sources = files('host_name.cc', 'crypto/certificates.cc', 'crypto/chain_rules.cc',
  'crypto/library.cc')
certificates_lib = static_library('certificates', certificates_sources, link_with: secret_file_lib,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: openssl_dep, override_options: as_one_unit)
tls_crypto_sources = files('names.cc', 'crypto/context.cc',
  'crypto/engine.cc', 'crypto/ticket_keys.cc',
  'crypto/records/aead_openssl.cc', 'crypto/records/record_layer.cc',
  'crypto/records/record_reader.cc', 'crypto/records/traffic_key.cc',
  (ipsec_mb_dep.found() ? 'crypto/records/aead_ipsec_mb.cc'
    : 'crypto/records/aead_ipsec_mb_missing.cc'))
tls_sources = files('admission.cc', 'handshake.cc', 'records.cc', 'tls_connection.cc',
  'tls_stage.cc')
# What includes OpenSSL; the configuration needs only this.
tls_crypto_lib = static_library('tls_crypto', tls_crypto_sources, link_with: certificates_lib,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [base_dep, openssl_dep, ipsec_mb_dep], override_options: as_one_unit)
tls_crypto_dep = declare_dependency(link_with: tls_crypto_lib,
  dependencies: [base_dep, openssl_dep, ipsec_mb_dep])
tls_lib = static_library('tls', tls_sources,
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [tls_crypto_dep, auth_dep, stream_dep], override_options: as_one_unit)
tls_dep = declare_dependency(link_with: tls_lib,
  dependencies: [tls_crypto_dep, auth_dep, stream_dep])
