#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/base/result.hh"
#include "protocol/credentials/token.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The JSON Web Tokens of NATS, versions 1 and 2. Any thread but a worker's: decoding allocates and
/// verifies a signature, which takes about 0.1 ms.
namespace wirebird::jwt {

/// The errors of this module quote at most 64 bytes of any input, with control characters escaped,
/// so they are safe to log.
using wirebird::result;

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
  auth::user_restrictions restrictions;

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

}  // namespace wirebird::jwt
