#pragma once

#include "control/jwt/keys.hh"
#include "dataplane/base/random.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::agent {

struct issued_token {
  std::string text;
  auth::unix_seconds issued_at = 0;
};

/// An operator whose keys and tokens follow from a seed. The versions of an account count from 1,
/// and each revokes one more user.
class token_issuer {
 public:
  static constexpr std::size_t account_count = 5;  ///< the first is the system account
  /// Every token that expires or is not yet valid changes its state within this many seconds.
  static constexpr std::uint64_t seconds_ahead = 4;

  explicit token_issuer(random&);

  /// Issues the next version, which may import from another account. Unless it `is_lasting`, it may
  /// expire or become valid later.
  std::string issue(std::size_t account, auth::unix_seconds now, bool is_lasting);
  /// A token of the account that another operator has signed.
  [[nodiscard]] std::string foreign(std::size_t account, auth::unix_seconds now) const;
  [[nodiscard]] std::string deletion(std::size_t account) const;

  /// returns: 0 if the operator has not issued this token for the account.
  [[nodiscard]] std::size_t version_of(std::size_t account, const std::string& token) const;
  [[nodiscard]] std::size_t account_of(const std::string& key) const;
  [[nodiscard]] const std::string& operator_key() const { return operator_.public_text(); }

  std::vector<std::string> keys;                  ///< by account, as the next
  std::vector<std::vector<issued_token>> tokens;  ///< oldest first

 private:
  random& choices_;
  jwt::key_pair operator_;
  jwt::key_pair other_operator_;
};

}  // namespace wirebird::agent
