#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstdint>

namespace wirebird::agent {

/// Decides whether the clustered engine of a node without a route or gateway may start Raft.
///
/// An engine that campaigns alone deposes the cluster's leaders when its node joins. But without
/// Raft it does not serve its streams with one replica either, which no other node can serve. So
/// the engine waits for a peer, unless it has such a stream and the node has a user.
class peer_wait {
 public:
  /// The node has had a client or a leaf node. returns: whether to ask the engine for its streams.
  [[nodiscard]] bool on_user() noexcept {
    if (state_ != state::unused) return false;
    state_ = state::asking;
    return true;
  }
  void on_streams(bool has_single_replicas, instant now) noexcept {
    if (state_ != state::asking) return;
    state_ = has_single_replicas ? state::serving_alone : state::waiting;
    ready_at_ = has_single_replicas ? now + raft_start_time : now;
  }

  [[nodiscard]] bool is_unused() const noexcept { return state_ == state::unused; }
  [[nodiscard]] bool serves_alone() const noexcept { return state_ == state::serving_alone; }
  /// Whether a new client could miss a stream that it would find a moment later.
  [[nodiscard]] bool delays_clients(instant now) const noexcept { return now < ready_at_; }

 private:
  enum class state : std::uint8_t { unused, asking, waiting, serving_alone };

  /// The engine looks for a route every 100 ms, and does not report when its streams are open.
  /// Client libraries give up a connection after 2 s.
  static constexpr duration raft_start_time = std::chrono::milliseconds(750);

  state state_ = state::unused;
  instant ready_at_ = never;
};

}  // namespace wirebird::agent
