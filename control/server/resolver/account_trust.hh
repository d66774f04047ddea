#pragma once

#include "control/config/operator_options.hh"
#include "control/jwt/account_claims.hh"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// The keys that may sign accounts. Immutable; any thread.
class account_trust {
 public:
  explicit account_trust(const config::operator_options&);

  /// returns: why this key may not sign an account, or an empty text.
  [[nodiscard]] std::string refusal_of(std::string_view issuer) const;
  /// Decodes an account token and checks its issuer, but not its times. `key`: the account that it
  /// must describe; empty: any. `subject`, if not null, gets the account of a token that decodes.
  jwt::result<jwt::account_claims> verify(std::string_view token, std::string_view key,
                                          std::string* subject = nullptr) const;
  [[nodiscard]] bool has_strict_operator() const noexcept { return !strict_operators_.empty(); }

 private:
  std::map<std::string, bool, std::less<>> signers_;  ///< whether its operator is strict
  std::set<std::string, std::less<>> strict_operators_;
};

}  // namespace wirebird::agent
