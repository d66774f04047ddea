#pragma once

#include <cstdint>

namespace wirebird::engine {

/// The state of group commit, on the worker's thread. It travels to wirebird-control with the
/// worker's counters, and control/daemon/monitor/durability.cc shows it.
struct commit_statistics {
  std::uint64_t is_on = 0;
  std::uint64_t has_barrier = 0;
  std::uint64_t syncs = 0;
  std::uint64_t sync_ns = 0;
  std::uint64_t failed_syncs = 0;
  std::uint64_t messages = 0;           ///< that have waited for the disk
  std::uint64_t unsynced_messages = 0;  ///< that have passed early because too much was held
  std::uint64_t dropped_messages = 0;
  std::uint64_t held_bytes = 0;
  /// The monotonic time of the oldest open request to the keeper; 0 if there is none.
  std::uint64_t waiting_since_ns = 0;

  /// Calls `visit(name, value)` for each.
  template <typename Visitor>
  void for_each(Visitor&& visit) const {
    visit("is_on", is_on);
    visit("has_barrier", has_barrier);
    visit("syncs", syncs);
    visit("sync_ns", sync_ns);
    visit("failed_syncs", failed_syncs);
    visit("messages", messages);
    visit("unsynced_messages", unsynced_messages);
    visit("dropped_messages", dropped_messages);
    visit("held_bytes", held_bytes);
    visit("waiting_since_ns", waiting_since_ns);
  }
};

}  // namespace wirebird::engine
