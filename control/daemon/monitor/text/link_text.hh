#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

namespace wirebird::control {

/// Adds an array with the state of each route, gateway and leaf remote that the server dials.
inline void add_link_states(json_text& out, std::string_view key, const snapshot& from) {
  using enum link_state::condition;
  constexpr std::array<std::string_view, 4> names{"up", "connecting", "down", "self"};
  out.begin_array(key);
  for (const link_state& each : from.cluster.dialled) {
    out.begin_object();
    out.add("kind", each.kind);
    out.add("name", each.name);
    out.add_unless_empty("account", each.account);
    out.add("state", names[static_cast<std::size_t>(each.state)]);
    out.add("configured", each.is_configured);
    out.add("was_connected", each.was_connected);
    if (each.state == connecting || each.state == down) {
      const std::chrono::nanoseconds since = each.down_since.time_since_epoch();
      const auto since_ns =
          std::max(since.count(), static_cast<std::int64_t>(from.server.start_ns));
      out.add("down_ms", std::max<std::int64_t>(from.monotonic_now_ns - since_ns, 0) / 1'000'000);
      out.add_unless_empty("error", each.error);
    }
    out.add_unless_empty("peer_id", each.peer_id);
    out.end_object();
  }
  out.end_array();
}

}  // namespace wirebird::control
