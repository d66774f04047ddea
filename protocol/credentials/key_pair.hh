#pragma once

#include "protocol/credentials/nkey.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Signing keys, on libsodium. Immutable; any thread but a worker's.
namespace wirebird::jwt {

[[nodiscard]] auth::key_seed random_seed();

/// An Ed25519 key pair with the role of its nkey.
class key_pair {
 public:
  key_pair(auth::key_role, const auth::key_seed& seed);
  [[nodiscard]] static key_pair generate(auth::key_role);
  /// `seed`: as `nk` and `nsc` write it, such as `SU...`. returns: nothing if it is invalid or has
  /// another role.
  [[nodiscard]] static std::optional<key_pair> from_seed(auth::key_role, std::string_view seed);

  [[nodiscard]] const std::string& public_text() const noexcept { return public_text_; }
  /// returns: the signature in base64url, as CONNECT and tokens carry it.
  [[nodiscard]] std::string sign(std::string_view text) const;
  /// returns: a token of version 2. `claims_json`: the whole object; its `iss` is public_text().
  [[nodiscard]] std::string encode(std::string_view claims_json) const;

 private:
  std::array<std::uint8_t, 64> secret_{};
  std::string public_text_;
};

/// The content of a `.creds` file.
struct credentials {
  std::string token;
  key_pair key;
};
/// Throws invalid_token unless the file holds a signed user token and the seed of that user. The
/// error never quotes the text.
[[nodiscard]] credentials parse_credentials(std::string_view file_text);

}  // namespace wirebird::jwt
