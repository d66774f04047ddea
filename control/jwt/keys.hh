#pragma once

#include "control/jwt/claims.hh"
#include "protocol/credentials/key_pair.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The keys and the encryption of auth callout. libsodium does all cryptography.
/// Immutable; any thread but a worker's.
namespace wirebird::jwt {

/// An X25519 key pair, which NATS calls an xkey.
class curve_pair {
 public:
  [[nodiscard]] static curve_pair generate();
  explicit curve_pair(const auth::key_seed& secret);

  [[nodiscard]] const std::string& public_text() const noexcept { return public_text_; }
  /// returns: `xkv1`, a random nonce and a NaCl box; nothing if the recipient's key is weak.
  [[nodiscard]] std::optional<std::string> seal(std::string_view text,
                                                const auth::public_key& recipient) const;
  /// returns: nothing unless `sender` sealed it for this key.
  [[nodiscard]] std::optional<std::string> open(std::string_view sealed,
                                                const auth::public_key& sender) const;

 private:
  auth::key_seed secret_;
  std::string public_text_;
};

/// returns: the public half of a new user key.
[[nodiscard]] std::string random_user_key();

/// As parse_credentials(), and also checks the user's permissions and limits.
result<credentials> read_credentials(std::string_view file_text);

}  // namespace wirebird::jwt
