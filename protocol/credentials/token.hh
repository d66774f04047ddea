#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

/// What all JSON Web Tokens of NATS have in common. control/jwt decodes each type of token.
namespace wirebird::jwt {

using unix_seconds = std::int64_t;

inline constexpr std::size_t token_bytes_max = std::size_t{1024} * 1024;

/// The claims that all tokens have.
struct claims {
  std::string issuer;  ///< `iss`: the key that signed the token
  std::string subject;
  std::string audience;
  std::string name;
  std::string id;  ///< `jti`; never verified
  unix_seconds issued_at = 0;
  unix_seconds expires = 0;
  unix_seconds not_before = 0;
  std::vector<std::string> tags;
  int version = 0;

  /// returns: "claim is expired", "claim is not yet valid", or an empty text.
  [[nodiscard]] std::string_view time_error(unix_seconds now) const noexcept {
    if (expires > 0 && now > expires) return "claim is expired";
    return not_before > now ? "claim is not yet valid" : "";
  }
};

struct invalid_token : std::runtime_error {
  using runtime_error::runtime_error;
};

/// returns: the token in the text of a file: between the first pair of `-----BEGIN ...-----` and
/// `------END ...------` lines, or else the whole text, without surrounding white space.
[[nodiscard]] std::string_view token_in(std::string_view text) noexcept;

/// returns: the text in quotes, shortened to 64 bytes, with unprintable bytes escaped.
[[nodiscard]] std::string excerpt(std::string_view);

}  // namespace wirebird::jwt
