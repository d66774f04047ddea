#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::control {

/// A route, gateway or leaf remote that this server dials, whether or not it has ever connected.
struct link_state {
  enum class condition : std::uint8_t {
    up,
    connecting,  ///< the first attempt has no result yet
    down,
    self,  ///< a route that leads to this server
  };

  std::string_view kind{};  ///< route, gateway or leaf
  std::string name{};       ///< the cluster of a gateway, and otherwise the configured addresses
  std::string account{};    ///< of a leaf remote
  condition state = condition::connecting;
  bool is_configured = true;  ///< otherwise other servers have announced it
  bool was_connected = false;
  std::chrono::steady_clock::time_point down_since{};  ///< unless it is up or `self`
  std::string error{};                                 ///< of the last attempt, or why it ended
  std::string peer_id{};  ///< of a route: the server that answered last
};

}  // namespace wirebird::control
