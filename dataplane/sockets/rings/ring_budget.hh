#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace wirebird::sockets {

/// Limits the shared memory of all workers together. Any thread may use it.
class ring_budget {
 public:
  /// Each connection takes up to five of the 65,530 mappings that Linux allows a process.
  static constexpr std::size_t connections_max = 8192;

  ring_budget(std::size_t ring_bytes, std::size_t total_bytes) noexcept
      : ring_bytes_(ring_bytes),
        free_(std::min(connections_max, total_bytes / (2 * ring_bytes + index_page_bytes))) {}

  [[nodiscard]] std::size_t ring_bytes() const noexcept { return ring_bytes_; }
  /// The number of connections that can still get rings.
  [[nodiscard]] std::size_t available() const noexcept { return free_.load(); }
  [[nodiscard]] bool take() noexcept {
    std::size_t seen = free_.load();
    while (seen > 0)
      if (free_.compare_exchange_weak(seen, seen - 1)) return true;
    return false;
  }
  void give_back() noexcept { ++free_; }

 private:
  static constexpr std::size_t index_page_bytes = 4096;

  std::size_t ring_bytes_;
  std::atomic<std::size_t> free_;
};

}  // namespace wirebird::sockets
