#pragma once

#include "control/jwt/account_claims.hh"
#include "dataplane/accounts/account_table.hh"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// The accounts that are in use. It finds the accounts that must be rebuilt when a token changes or
/// when a token or an activation expires. One thread at a time.
class loaded_accounts {
 public:
  using claims_pointer = std::shared_ptr<const jwt::account_claims>;

  /// returns: null if the account is not loaded.
  [[nodiscard]] const jwt::account_claims* find(std::string_view key) const;
  void set(claims_pointer);
  void remove(const std::string& key);
  /// Whether a loaded account imports from this one.
  [[nodiscard]] bool is_imported(std::string_view key) const { return importers_.contains(key); }
  /// Whether `matches` holds for an account from which this one imports, directly or through
  /// others.
  [[nodiscard]] bool depends_on(std::string_view key,
                                const std::function<bool(std::string_view)>& matches) const;

  /// returns: the accounts that have changed since the last call, also by the passing of time.
  [[nodiscard]] std::vector<accounts::account_change> take_changes(
      auth::unix_seconds now, std::vector<std::string>& warnings);
  /// When time next changes an account; 0 for never.
  [[nodiscard]] auth::unix_seconds next_change() const noexcept {
    return timers_.empty() ? 0 : timers_.begin()->first;
  }

 private:
  struct entry {
    claims_pointer claims;
    std::vector<bool> activated{};  ///< by import, as the workers have it
    bool is_expired = false;
    bool is_replaced = true;  ///< the workers have other claims
    auth::unix_seconds due = 0;
  };

  void unlink(const std::string& key, const entry&);
  void touch_importers(const std::string& key);
  /// returns: whether the account differs from what the workers have.
  bool evaluate(const std::string& key, entry&, auth::unix_seconds now);

  std::map<std::string, entry, std::less<>> entries_;
  std::map<std::string, std::set<std::string>, std::less<>> importers_;  ///< by exporter
  std::set<std::pair<auth::unix_seconds, std::string>> timers_;
  std::set<std::string> touched_;
};

}  // namespace wirebird::agent
