#include "dataplane/tls/crypto/records/aead.hh"

namespace wirebird::tls {

std::unique_ptr<aead> ipsec_mb_aead(byte_view, bool) {
  return nullptr;
}

}  // namespace wirebird::tls
