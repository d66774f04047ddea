#pragma once

#include "dataplane/auth/rules.hh"

#include <algorithm>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

namespace wirebird::auth {

/// Maps the users of earlier configurations to those of the next one, for clients that have logged
/// in. Immutable once it is filled; any thread.
class user_mapping {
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

  void trust(std::vector<proxy_pointer> proxies) { proxies_ = std::move(proxies); }
  /// Whether a connection that this proxy has signed must end. `proxy` may be null.
  [[nodiscard]] bool distrusts(const proxy_pointer& proxy) const noexcept {
    return proxy != nullptr && std::ranges::none_of(proxies_, [&proxy](const proxy_pointer& one) {
             return one->key == proxy->key;
           });
  }

 private:
  std::vector<proxy_pointer> proxies_;
  std::unordered_map<const user*, successor> successors_;
  std::vector<std::shared_ptr<const void>> kept_;
};

}  // namespace wirebird::auth
