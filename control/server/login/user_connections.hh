#pragma once

#include "dataplane/auth/login.hh"
#include "dataplane/base/time.hh"

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace wirebird::auth {
struct user_count;
}

namespace wirebird::agent {

/// Counts the connections of each user of the configuration, and applies its `max_connections`.
/// The login helper's threads give out slots under one lock. Workers only destroy them.
///
/// Invariants:
/// - The count of a user is the number of its slots that exist.
/// - A user is known by its name, so its count outlasts a reload. Users without a limit are counted
///   too, so that a limit which a reload adds includes their open connections.
/// - Only a review can take a count above the limit.
/// - Connections of one user with the same MQTT client ID share a slot, because the newest of them
///   ends the others.
class user_connections {
 public:
  /// Gives an accepted login its slot, or sets `exceeds_limit`. `rules`: those that have judged it.
  void admit(const auth::rules& rules, const auth::login_question&, auth::login_answer&,
             instant now);

 private:
  [[nodiscard]] std::shared_ptr<auth::user_count> count_of(const std::string& identity);

  std::mutex lock_;
  std::map<std::string, std::shared_ptr<auth::user_count>> users_;
  std::size_t users_after_sweep_ = 0;
};

}  // namespace wirebird::agent
