#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace wirebird::crossing {

/// The links of all workers that have ended or were replaced, but still deliver their last
/// messages. A newer link of the same peer waits for them, which keeps the order. Any worker.
class ending_links {
 public:
  /// `peer` is a hash other than zero. `link` is a connection ID, modulo 2^32.
  /// returns: the slot for remove(); nothing if the table is full.
  [[nodiscard]] std::optional<std::size_t> add(std::uint32_t peer, std::uint32_t link) noexcept {
    for (std::size_t slot = 0; slot < slots_.size(); ++slot) {
      std::uint64_t unused = 0;
      if (!slots_[slot].compare_exchange_strong(unused, std::uint64_t{peer} << 32U | link))
        continue;
      ++used_;
      return slot;
    }
    return std::nullopt;
  }
  void remove(std::size_t slot) noexcept {
    slots_[slot] = 0;
    --used_;
  }
  [[nodiscard]] bool has_older(std::uint32_t peer, std::uint32_t link) const noexcept {
    return used_ > 0 && std::ranges::any_of(slots_, [=](std::uint64_t entry) {
             const auto age = static_cast<std::int32_t>(link - static_cast<std::uint32_t>(entry));
             return entry >> 32U == peer && age > 0;
           });
  }

 private:
  std::atomic<std::size_t> used_{0};
  std::array<std::atomic<std::uint64_t>, 1024> slots_{};
};

}  // namespace wirebird::crossing
