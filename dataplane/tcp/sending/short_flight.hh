#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/time.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::tcp {

/// When the bytes between SND.UNA and SND.NXT were sent, while a connection is on its short path.
/// It stands in for `flight`, without heap memory and without a state for loss. One per connection.
///
/// Invariants:
/// - The runs are exactly the records that `flight` would have. Segments that leave within a grain
///   of a run's first segment belong to that run.
/// - The first run begins at SND.UNA and the last one ends at SND.NXT. No run is empty, and each
///   has left later than its predecessor.
class short_flight {
 public:
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  [[nodiscard]] bool is_full() const noexcept { return count_ == runs_max; }
  /// As flight::is_lone().
  [[nodiscard]] bool is_lone() const noexcept { return count_ <= 1; }
  /// When data was last sent or acknowledged. requires: !empty().
  [[nodiscard]] instant active_at() const noexcept { return active_at_; }

  /// requires: empty().
  void on_first_sent(instant now) noexcept {
    WIREBIRD_ASSERT(empty());
    count_ = 1;
    sent_at_[0] = active_at_ = now;
  }
  /// A further segment has left, from `begin` on. requires: neither empty() nor is_full().
  void on_sent(sequence begin, instant now, duration grain) noexcept {
    WIREBIRD_ASSERT(!empty() && !is_full() && now >= active_at_);
    active_at_ = now;
    if (now - sent_at_[count_ - 1] <= grain) return;
    WIREBIRD_ASSERT(count_ == 1 || ends_[count_ - 2] < begin);
    ends_[count_ - 1] = begin;
    sent_at_[count_++] = now;
  }
  /// SND.UNA has moved to `una`, which lies in front of SND.NXT.
  void acknowledge_part(sequence una, instant now) noexcept {
    WIREBIRD_ASSERT(!empty());
    active_at_ = now;
    for (; count_ > 1 && ends_[0] <= una; --count_) {
      std::shift_left(ends_.begin(), ends_.end(), 1);
      std::shift_left(sent_at_.begin(), sent_at_.end(), 1);
    }
  }
  void clear() noexcept { count_ = 0; }

  /// Calls `visit(begin, end, sent_at)` for each run, the oldest first.
  void for_each(sequence una, sequence nxt, const auto& visit) const {
    WIREBIRD_ASSERT(empty() == (una == nxt));
    for (std::uint32_t i = 0; i < count_; ++i) {
      const sequence begin = i == 0 ? una : ends_[i - 1];
      const sequence end = i + 1 == count_ ? nxt : ends_[i];
      WIREBIRD_ASSERT(begin < end);
      visit(begin, end, sent_at_[i]);
    }
  }
  /// The bytes at the front of this object to which a single run is confined.
  [[nodiscard]] static constexpr std::size_t hot_bytes() noexcept {
    return offsetof(short_flight, sent_at_) + sizeof(instant);
  }

 private:
  /// A peer acknowledges every second segment, and two more may leave while that ACK travels.
  static constexpr std::uint32_t runs_max = 4;

  instant active_at_{};
  std::uint32_t count_ = 0;
  std::array<instant, runs_max> sent_at_{};
  std::array<sequence, runs_max - 1> ends_{};  ///< of all runs but the last
};

}  // namespace wirebird::tcp
