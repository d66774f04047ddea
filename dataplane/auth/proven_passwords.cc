#include "dataplane/auth/proven_passwords.hh"

#include "dataplane/base/check.hh"

#include <string_view>

#include <sodium.h>

namespace wirebird::auth {

proven_passwords::proven_passwords() {
  check(sodium_init() >= 0, "libsodium cannot start");
  crypto_auth_hmacsha256_keygen(key_.data());
}

proven_passwords::~proven_passwords() {
  sodium_memzero(key_.data(), key_.size());
}

proven_passwords::digest proven_passwords::digest_of(const secret& said) const {
  const std::string_view text = said.reveal();
  digest made{};
  crypto_auth_hmacsha256(made.data(), reinterpret_cast<const unsigned char*>(text.data()),
                         text.size(), key_.data());
  return made;
}

void proven_passwords::add(const user& one, const secret& said) {
  const digest proof = digest_of(said);
  const std::lock_guard guard(reading_);
  known_.insert_or_assign(&one, proof);
}

bool proven_passwords::has(const user& one, const secret& said) const {
  const digest proof = digest_of(said);
  const std::lock_guard guard(reading_);
  const auto found = known_.find(&one);
  return found != known_.end() &&
         sodium_memcmp(found->second.data(), proof.data(), proof.size()) == 0;
}

}  // namespace wirebird::auth
