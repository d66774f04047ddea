#pragma once

#include "control/jwt/claims.hh"
#include "dataplane/auth/nkey.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Private keys: signing, and the encryption of auth callout. libsodium does all cryptography.
/// Immutable; any thread but a worker's.
namespace wirebird::jwt {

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

/// The content of a `.creds` file.
struct credentials {
  std::string token;
  key_pair key;
};
/// Checks that the token is a user token for the key. An error never quotes the text.
result<credentials> read_credentials(std::string_view file_text);

}  // namespace wirebird::jwt
