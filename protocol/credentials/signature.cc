#include "protocol/credentials/signature.hh"

#include "protocol/base64.hh"

#include <cstddef>
#include <optional>
#include <string>

#include <sodium/crypto_sign.h>

namespace wirebird::auth {

namespace {

constexpr std::size_t letters = 86;  // 64 bytes in six bits each, rounded up
constexpr std::size_t padded_letters = 88;

std::optional<std::string> decode(std::string_view text) {
  const bool padded = text.size() == padded_letters && text.ends_with("==");
  if (padded) text.remove_suffix(2);
  if (text.size() != letters) return std::nullopt;
  using protocol::base64_alphabet;
  return from_base64(text, padded ? base64_alphabet::standard : base64_alphabet::url);
}

}  // namespace

bool is_signed(std::string_view text, std::string_view signature, const public_key& by) {
  const auto bytes = decode(signature);
  if (!bytes || bytes->size() != crypto_sign_BYTES) return false;
  return crypto_sign_verify_detached(reinterpret_cast<const unsigned char*>(bytes->data()),
                                     reinterpret_cast<const unsigned char*>(text.data()),
                                     text.size(), by.data()) == 0;
}

}  // namespace wirebird::auth
