#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/result.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The JSON Web Tokens of NATS, versions 1 and 2. Any thread but a worker's: decoding allocates and
/// verifies a signature, which takes about 0.1 ms.
namespace wirebird::jwt {

using auth::unix_seconds;

inline constexpr std::size_t token_bytes_max = std::size_t{1024} * 1024;

/// The errors of this module quote at most 64 bytes of any input, with control characters escaped,
/// so they are safe to log.
using wirebird::result;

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

struct operator_claims : claims {
  std::vector<std::string> signing_keys;
  bool strict_signing_key_usage = false;  ///< the operator's own key may sign no account
  std::string system_account;
  std::string assert_server_version;  ///< `MAJOR.MINOR.PATCH` or empty
  std::string account_server_url;
  std::vector<std::string> operator_service_urls;
};

struct user_claims : claims {
  std::string issuer_account;  ///< set if a signing key issued the token
  auth::user_terms terms;

  [[nodiscard]] const std::string& account() const noexcept {
    return issuer_account.empty() ? issuer : issuer_account;
  }
};

/// A token of any type. The only use of one is a request to delete accounts.
struct generic_claims : claims {
  std::string type;
  std::vector<std::string> accounts;
};

/// The response of an auth callout service.
struct response_claims : claims {
  std::string user_token;  ///< either this or `error` is set
  std::string error;
  std::string issuer_account;
};

// Each function checks the size, the form, the signature, the kinds of the keys and the content.
// The caller checks the times (claims::time_error) and whether it trusts the issuer.
result<operator_claims> decode_operator(std::string_view token);
result<user_claims> decode_user(std::string_view token);
result<generic_claims> decode_generic(std::string_view token);
result<response_claims> decode_response(std::string_view token);

/// returns: the token in the text of a file: between the first pair of `-----BEGIN ...-----` and
/// `------END ...------` lines, or else the whole text, without surrounding white space.
[[nodiscard]] std::string_view token_in(std::string_view text) noexcept;

/// returns: the text in quotes, shortened to 64 bytes, with unprintable bytes escaped.
[[nodiscard]] std::string excerpt(std::string_view);

}  // namespace wirebird::jwt
