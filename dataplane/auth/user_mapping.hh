#pragma once

#include "dataplane/auth/account_logins.hh"
#include "dataplane/auth/rules.hh"

#include <algorithm>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace wirebird::auth {

class authenticator;

/// Maps the users of earlier configurations to those of the next one, for clients that have logged
/// in. Immutable once it is filled; any thread.
class user_mapping : public std::enable_shared_from_this<user_mapping> {
 public:
  struct successor {
    std::shared_ptr<const auth::user> user;  ///< null: the new configuration has no such user
    bool same_rights = false;                ///< its permissions are the same
  };

  /// Clients of `before` become clients of `now` without another login. lifetime: `before` outlives
  /// this object.
  void add(const user& before, std::shared_ptr<const user> now) {
    const bool same_rights = before.may == now->may;
    successors_.insert_or_assign(&before, successor{std::move(now), same_rights});
  }
  /// The new configuration has no such user. lifetime: as for add().
  void add_gone(const user& before) { successors_.insert_or_assign(&before, successor{}); }
  /// Keeps the users given to add() alive.
  void keep(std::shared_ptr<const void> alive) { kept_.push_back(std::move(alive)); }

  /// returns: null when the client has to log in again.
  [[nodiscard]] const successor* find_successor(const user& before) const noexcept {
    const auto found = successors_.find(&before);
    return found == successors_.end() ? nullptr : &found->second;
  }

  void trust(std::vector<proxy_pointer> proxies, bool are_required) {
    proxies_ = std::move(proxies);
    requires_proxy_ = are_required;
  }
  /// Whether a connection that this proxy has signed must end. `proxy` may be null. `has_token`: a
  /// token or a callout has decided the login, so no successor expresses the requirement.
  [[nodiscard]] bool distrusts(const proxy_pointer& proxy, bool has_token) const noexcept {
    if (proxy == nullptr) return has_token && requires_proxy_;
    return std::ranges::none_of(
        proxies_, [&proxy](const proxy_pointer& one) { return one->key == proxy->key; });
  }

  /// `accounts`: the sorted keys of the accounts whose users may stay connected; empty: all.
  void pin(std::vector<std::string> accounts) { pinned_ = std::move(accounts); }
  /// Whether the login of this user depends on an account that is not pinned. `one` may be null.
  [[nodiscard]] bool is_unpinned(const user* one) const noexcept {
    if (pinned_.empty() || one == nullptr || one->token == nullptr) return false;
    const std::string& issuer = one->token->callout_account;
    return !std::ranges::binary_search(pinned_, one->account) ||
           (!issuer.empty() && !std::ranges::binary_search(pinned_, issuer));
  }

  std::shared_ptr<const authenticator> judge;  ///< of the new configuration; may be null

 private:
  std::vector<std::string> pinned_;
  std::vector<proxy_pointer> proxies_;
  bool requires_proxy_ = false;
  std::unordered_map<const user*, successor> successors_;
  std::vector<std::shared_ptr<const void>> kept_;
};

}  // namespace wirebird::auth
