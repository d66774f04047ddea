#include "dataplane/auth/password.hh"

#include "protocol/credentials/password_hash.hh"

#include <string_view>

#include <openssl/crypto.h>

namespace wirebird::auth {

namespace {

/// Equal sizes are no secret, how far two texts agree is.
bool are_equal(std::string_view one, std::string_view other) noexcept {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace

bool is_bcrypt(const secret& kept) noexcept {
  return protocol::is_bcrypt_hash(kept.reveal());
}

unsigned cost_of_bcrypt(const secret& kept) noexcept {
  const std::string_view text = kept.reveal();
  return static_cast<unsigned>(text[4] - '0') * 10 + static_cast<unsigned>(text[5] - '0');
}

bool is_clear_password(std::string_view kept, std::string_view said) noexcept {
  return !kept.empty() && are_equal(kept, said);
}

bool is_password(const secret& kept, const secret& said) {
  if (kept.empty() || said.empty()) return false;
  if (!is_bcrypt(kept)) return is_clear_password(kept.reveal(), said.reveal());
  return protocol::matches_bcrypt(kept.reveal(), said.reveal());
}

}  // namespace wirebird::auth
