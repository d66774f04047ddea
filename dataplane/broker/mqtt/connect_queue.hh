#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// The MQTT connections that have sent CONNECT and do not own their session yet. Those with the
/// same key take the session in the order of their arrival, whichever login or worker is faster. If
/// the table has no free slot for a connection, later ones do not wait for it. Any thread.
class connect_queue {
 public:
  /// The key in the upper half, and a serial number in the lower half. Never 0.
  using ticket = std::uint64_t;

  [[nodiscard]] ticket enter(std::uint32_t key) noexcept {
    const ticket own = ticket{key} << 32U | serial_.fetch_add(2);
    replace(own, 0, own);
    return own;
  }
  void leave(ticket own) noexcept { replace(own, own, 0); }
  [[nodiscard]] unsigned count_ahead_of(ticket own) noexcept {
    unsigned count = 0;
    for (std::size_t i = 0; i < slots_per_key; ++i)
      if (const ticket other = slot(own, i).load();
          other != 0 && other >> 32U == own >> 32U && static_cast<std::int32_t>(own - other) > 0)
        ++count;
    return count;
  }

 private:
  static constexpr std::size_t slots_per_key = 256;

  std::atomic<ticket>& slot(ticket own, std::size_t index) noexcept {
    return slots_[((own >> 32U) + index) % slots_.size()];
  }
  void replace(ticket own, ticket before, ticket after) noexcept {
    for (std::size_t i = 0; i < slots_per_key; ++i)
      if (ticket found = slot(own, i).load();
          found == before && slot(own, i).compare_exchange_strong(found, after))
        return;
  }

  std::array<std::atomic<ticket>, 8192> slots_{};
  std::atomic<std::uint32_t> serial_{1};
};

}  // namespace wirebird::broker
