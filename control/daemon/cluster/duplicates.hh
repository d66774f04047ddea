#pragma once

#include "control/registry/cluster_types.hh"

#include <string_view>

namespace wirebird::control {

/// Two connections lead to the same server. Both servers must keep the same one.
enum class duplicate_verdict {
  keep_old,
  wait  ///< the peer closes one of them, or has only the new one
};

/// A route that is younger than this may be one of two that were dialled at the same time.
inline constexpr duration same_time = std::chrono::seconds(5);

/// What is known about the second connection and the first.
struct duplicate_facts {
  std::string_view own_id;
  std::string_view peer_id;
  bool is_wirebird = false;  ///< the peer follows these rules
  bool is_own_dial = false;  ///< this server opened the second connection
  duration age{};            ///< of the first one
};

/// Both servers have dialled at the same time: the one with the smaller id closes the new
/// connection, so that never both close one. nats-server always closes one by itself, so towards it
/// this server waits.
///
/// The old connection has been there for long: the server that dialled again closes the new one,
/// unless it has lost the old one. So the other server waits.
[[nodiscard]] inline duplicate_verdict judge_duplicate(const duplicate_facts& facts) noexcept {
  const bool is_old = facts.age > same_time;
  const bool decides = facts.is_wirebird && facts.own_id < facts.peer_id;
  return (is_old ? facts.is_own_dial : decides) ? duplicate_verdict::keep_old
                                                : duplicate_verdict::wait;
}

/// If the peer closes neither within this time, it has only the new one, unless both are young:
/// then this server closes the new one.
inline constexpr duration duplicate_wait = std::chrono::seconds(1);

}  // namespace wirebird::control
