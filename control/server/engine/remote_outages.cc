#include "control/server/engine/remote_outages.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::agent {

std::set<std::string> remote_outages::update(const config::leaf_options& leaf,
                                             const std::set<std::string_view>& connected,
                                             instant now) {
  // A remote that returns at its first attempt moves no leader.
  constexpr duration attempt_time = std::chrono::seconds(1);
  const auto before = std::exchange(down_since_, {});
  std::set<std::string> accounts;
  for (const config::remote_hub& each : leaf.remotes) {
    if (!each.migrate_delay || each.is_disabled || connected.contains(each.key)) continue;
    const auto known = before.find(each.key);
    const instant since = known == before.end() ? now : known->second;
    down_since_.emplace(each.key, since);
    if (now - since - leaf.reconnect >= std::max(*each.migrate_delay, attempt_time))
      accounts.insert(each.account);
  }
  return accounts;
}

}  // namespace wirebird::agent
