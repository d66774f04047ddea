#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/lanes/worker_link.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// Merges the records of all incoming lanes by their stamps. It visits only lanes with records.
class lane_merge {
 public:
  explicit lane_merge(link_table& lanes) noexcept : lanes_(lanes) {}

  /// Starts again, with the records that have been released by now.
  void start() noexcept {
    // The clock is read first, so each lane shows all records that precede one below the horizon.
    const std::uint64_t horizon = lanes_.clock->now();
    lanes_.unread.add(lanes_.senders->take());
    count_ = 0;
    if (lanes_.unread.size() >= prefetched_lanes_min) prefetch_lanes();
    for (const unsigned worker : lanes_.unread) {
      head& next = heads_[worker];
      next.lane = &lanes_[worker];
      next.limit = std::min(horizon, lanes_.clock->released(worker));
      insert(next);
    }
  }

  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  /// Whether no record below this stamp is left. requires: the stamp was taken before start().
  [[nodiscard]] bool has_reached(std::uint64_t stamp) const noexcept {
    return empty() || sorted_[count_ - 1]->stamp >= stamp;
  }

  // These require a record.
  [[nodiscard]] worker_link& oldest_lane() const noexcept {
    WIREBIRD_ASSERT(!empty());
    return *sorted_[count_ - 1]->lane;
  }
  [[nodiscard]] byte_view oldest_record() const noexcept {
    WIREBIRD_ASSERT(!empty());
    return sorted_[count_ - 1]->record;
  }
  void pop() noexcept {
    WIREBIRD_ASSERT(!empty());
    head& oldest = *sorted_[--count_];
    oldest.lane->to.in->ring.pop();
    insert(oldest);
  }

 private:
  /// With fewer lanes, each one holds more records, and prefetching gains nothing.
  static constexpr int prefetched_lanes_min = 16;

  /// The first record of a lane.
  struct head {
    worker_link* lane = nullptr;
    std::uint64_t limit = 0;  ///< records from this stamp on wait for the next start()
    std::uint64_t stamp = 0;
    byte_view record;
  };

  /// Each lane's lines come from another core, and so they can all move at the same time.
  [[gnu::always_inline]] void prefetch_lanes() const noexcept {
    constexpr std::size_t bytes_per_lane = 1024;
    for (const unsigned worker : lanes_.unread) {
      lanes_[worker].to.in->ring.prefetch_position();
      lanes_.clock->prefetch_released(worker);
    }
    for (const unsigned worker : lanes_.unread)
      lanes_[worker].to.in->ring.prefetch_arrived(bytes_per_lane);
  }

  void insert(head& next) noexcept {
    WIREBIRD_ASSERT(count_ < sorted_.size());
    const byte_view entry = next.lane->to.in->ring.front();
    if (entry.empty()) {
      if (!next.lane->is_stalled) lanes_.unread.remove(next.lane->to.worker);
      return;
    }
    const std::uint64_t stamp = next.stamp = crossing::lane::stamp_of(entry);
    if (stamp >= next.limit) return;
    next.record = crossing::lane::record_of(entry);
    std::size_t place = count_++;
    for (; place > 0 && sorted_[place - 1]->stamp < stamp; --place)
      sorted_[place] = sorted_[place - 1];
    sorted_[place] = &next;
  }

  link_table& lanes_;
  std::array<head, crossing::mesh::workers_max> heads_{};    ///< by worker
  std::array<head*, crossing::mesh::workers_max> sorted_{};  ///< the oldest is last
  std::size_t count_ = 0;
};

}  // namespace wirebird::broker
