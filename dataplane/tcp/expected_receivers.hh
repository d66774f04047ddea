#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/packet_queue.hh"

#include <array>
#include <cstddef>

namespace wirebird::tcp {

class connection;

/// The connections that the messages of the last burst are likely to go to, in the order of those
/// messages. Hundreds of prefetches in a row do not all take effect, so the step of each sender
/// repeats those of a later receiver. One per stack; it has no effect but on the cache.
///
/// Invariant: every listed connection exists, because the end of any connection clears the list.
class expected_receivers {
 public:
  /// A burst begins. Unless it `is_wanted`, the list stays empty.
  void begin(bool is_wanted) noexcept {
    clear();
    end_max_ = is_wanted ? places_.size() : 0;
  }
  void clear() noexcept { next_ = end_ = 0; }
  void add(const connection& receiver) noexcept {
    if (end_ < end_max_) places_[end_++] = &receiver;
  }

  [[nodiscard]] bool empty() const noexcept { return next_ == end_; }
  /// returns: the receiver of the message that is so many steps away, or null.
  [[nodiscard]] const connection* ahead(std::size_t steps) const noexcept {
    return next_ + steps < end_ ? places_[next_ + steps] : nullptr;
  }
  /// requires: !empty().
  void pop() noexcept {
    WIREBIRD_ASSERT(next_ < end_ && end_ <= end_max_);
    ++next_;
  }

 private:
  std::size_t next_ = 0;
  std::size_t end_ = 0;
  std::size_t end_max_ = 0;
  std::array<const connection*, burst_frames> places_{};
};

}  // namespace wirebird::tcp
