#pragma once

#include <cstdint>
#include <vector>

namespace wirebird::broker {

/// Finds the publishers that add so little to one full queue that they need not wait for it.
///
/// Each publisher may add a burst and 5 % of what leaves the queue. All of them together may add a
/// reserve and half of what leaves, so the queue stays bounded. The burst shrinks with the rest of
/// the reserve, so the lightest publishers are the last to wait.
class light_publishers {
 public:
  struct queue_state {
    std::uint64_t taken = 0;  ///< all bytes that have left the queue
    std::uint64_t burst = 0;
    std::uint64_t reserve = 0;
  };

  /// The publisher has added these bytes. returns: whether it may continue.
  [[nodiscard]] bool admits(std::uint64_t publisher, std::uint64_t bytes, const queue_state&);

 private:
  /// A leaky bucket is stored as the value of `taken` at which it is empty.
  struct bucket {
    std::uint64_t publisher = 0;
    std::uint64_t empty_at = 0;
  };

  std::vector<bucket> buckets_;  ///< by hash; a collision only grants another burst
  std::uint64_t all_empty_at_ = 0;
};

}  // namespace wirebird::broker
