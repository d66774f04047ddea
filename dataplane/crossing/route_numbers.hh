#pragma once

#include "dataplane/crossing/recent_requests.hh"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::crossing {

/// Assigns each route a small number that has the same meaning on all workers. A number becomes
/// free only after every worker has released it, so no subject table can still hold the interest
/// of an earlier route under that number. Any worker.
///
/// Memory order: release() and take() are sequentially consistent read-modify-write operations on
/// one counter, so every worker's release happens before the next take, on arm64 too.
class route_numbers {
 public:
  static constexpr std::size_t count = 4096;

  /// returns: nothing if all numbers are in use.
  [[nodiscard]] std::optional<unsigned> take(std::size_t workers) noexcept {
    for (unsigned number = 0; number < count; ++number) {
      std::uint8_t unused = 0;
      if (holders_[number].compare_exchange_strong(unused, static_cast<std::uint8_t>(workers)))
        return number;
    }
    return std::nullopt;
  }
  /// Each worker calls this once for each number that was taken.
  void release(unsigned number) noexcept { --holders_[number]; }

  /// The route's worker counts each line of interest before it acknowledges the change behind it.
  void count_announcement(unsigned number) noexcept {
    announcements_[number].fetch_add(1, std::memory_order_release);
  }
  [[nodiscard]] std::uint64_t announcements(unsigned number) const noexcept {
    return announcements_[number].load(std::memory_order_acquire);
  }

  [[nodiscard]] recent_requests& requests_on(unsigned number) noexcept { return requests_[number]; }
  /// A gateway has one connection for each direction, and they do not know each other.
  [[nodiscard]] recent_requests& requests_on_gateways() noexcept { return gateway_requests_; }

  /// returns: true for one caller, which logs that a peer does not support sticky queue groups.
  [[nodiscard]] bool claim_affinity_warning() noexcept {
    return !has_warned_.load(std::memory_order_relaxed) && !has_warned_.exchange(true);
  }

 private:
  std::array<std::atomic<std::uint8_t>, count> holders_{};
  std::array<std::atomic<std::uint64_t>, count> announcements_{};
  std::array<recent_requests, count> requests_{};
  recent_requests gateway_requests_;
  std::atomic<bool> has_warned_{false};
};

}  // namespace wirebird::crossing
