#pragma once

#include <string>
#include <string_view>

namespace wirebird::control {

/// What the name of a peer's cluster means for this server.
enum class name_verdict {
  same,
  adopt,  ///< this server takes the peer's name; its other routes end
  reject  ///< the peer belongs to another cluster, or takes our name and comes back
};

/// nats-server's rules: a configured name beats a drawn one, of two drawn names the greater one
/// wins.
[[nodiscard]] inline name_verdict compare_names(std::string_view own, bool is_own_drawn,
                                                std::string_view peers,
                                                bool is_peers_drawn) noexcept {
  if (own == peers) return name_verdict::same;
  if (!is_own_drawn || peers.empty()) return name_verdict::reject;
  return !is_peers_drawn || peers > own ? name_verdict::adopt : name_verdict::reject;
}

}  // namespace wirebird::control
