#include "control/daemon/monitor/text/user_limits.hh"

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

void add_limited_users(json_text& out, const snapshot& from,
                       std::span<const protocol::plane::connection_row* const> connections,
                       std::size_t count_max) {
  struct usage {
    std::int64_t open = 0;
    std::int64_t limit = 0;
  };
  using identity = std::pair<std::string_view, std::string>;
  std::map<identity, usage> by_user;
  for (const protocol::plane::connection_row* const each : connections) {
    if (each->stop_ns != 0) continue;
    usage& used = by_user[{from.account_of(*each), from.names_of(*each).user}];
    ++used.open;
    used.limit = static_cast<std::int64_t>(each->user_max_connections);
  }
  std::vector<std::pair<identity, usage>> users(by_user.begin(), by_user.end());
  std::ranges::stable_sort(users, {},
                           [](const auto& one) { return one.second.limit - one.second.open; });
  out.begin_array("users");
  for (const auto& [who, used] : users | std::views::take(count_max)) {
    out.begin_object();
    out.add("user", who.second);
    out.add("account", who.first);
    out.add("connections", used.open);
    out.add("max_connections", used.limit);
    out.end_object();
  }
  out.end_array();
}

}  // namespace wirebird::control
