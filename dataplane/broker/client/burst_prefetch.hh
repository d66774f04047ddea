#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

class subscriptions;

/// Prefetches the way from the subject to the subscriber's transport for the first messages of many
/// clients, as scan_window does for many messages of one client. It keeps only hashes, so clients
/// and subscriptions may end at any time. One worker.
class burst_prefetch {
 public:
  static constexpr std::size_t messages_max = 32;

  /// A message whose subject has this hash is about to be published.
  void add(std::uint64_t hash) noexcept {
    if (count_ < hashes_.size()) hashes_[count_++] = hash;
  }
  /// Prefetches for the messages that were added, and forgets them.
  void run(subscriptions&) noexcept;

 private:
  std::array<std::uint64_t, messages_max> hashes_{};
  std::size_t count_ = 0;
};

}  // namespace wirebird::broker
