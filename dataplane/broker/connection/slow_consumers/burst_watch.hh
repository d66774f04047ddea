#pragma once

#include "dataplane/base/time.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::broker {

/// Tells a burst from a slow reader. With `max_unsent`, every burst passes through the backlog, and
/// `keep_last` must replace nothing for a reader that keeps up. Lives in a client_backlog.
class burst_watch {
 public:
  /// A reader is behind when its backlog has not moved for this long, plus two round trips...
  static constexpr duration pause_max = std::chrono::milliseconds(25);
  /// ...or when a message has waited for this long.
  static constexpr duration age_max = std::chrono::milliseconds(250);

  [[nodiscard]] bool is_behind() const noexcept { return is_behind_; }
  void fall_behind() noexcept { is_behind_ = true; }
  /// A message is about to be held. A reader stays behind until it has needed no backlog for a
  /// while, because a short backlog empties with each write.
  void on_held(bool is_first, instant now) noexcept {
    if (is_first && (!is_behind_ || now >= held_at_ + age_max)) {
      is_behind_ = false;
      written_at_ = sampled_at_ = now;
      sampled_entries_ = 1;
    }
    held_at_ = now;
  }
  /// So many entries have been written, and `left` remain.
  void on_written(std::size_t entries, std::size_t left, instant now) noexcept {
    written_at_ = now;
    if (entries < sampled_entries_) {
      sampled_entries_ -= entries;
      return;
    }
    sampled_entries_ = left;
    sampled_at_ = now;
  }
  /// `round_trip()` may cost a system call. requires: a backlog.
  [[nodiscard]] bool has_waited_too_long(instant now, const auto& round_trip) noexcept {
    if (now - sampled_at_ > age_max) return true;
    if (now - written_at_ <= pause_max + 2 * round_trip_) return false;
    round_trip_ = round_trip();
    return now - written_at_ > pause_max + 2 * round_trip_;
  }

 private:
  instant held_at_ = instant::min();
  instant written_at_{};
  instant sampled_at_{};  ///< the first `sampled_entries_` entries have waited at least since then
  std::size_t sampled_entries_ = 0;
  duration round_trip_{};
  bool is_behind_ = true;  ///< a backlog from before a reload is no burst
};

}  // namespace wirebird::broker
