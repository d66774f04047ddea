#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>

namespace wirebird::broker {

/// How long a leaf node waits for a hub to confirm its login. A handshake that hangs looks like a
/// login that waits for a resolver or a callout. So the first attempt is short, and each later
/// one gets twice the time that the last one took. All workers share one instance.
class leaf_login_times {
 public:
  [[nodiscard]] duration limit_for(std::string_view remote) const noexcept {
    return std::max(shortest, limits_[slot_of(remote)].load());
  }
  /// An attempt has taken this long, whether it has succeeded or timed out.
  void on_attempt(std::string_view remote, duration taken) noexcept {
    limits_[slot_of(remote)] = std::min(2 * taken, longest);
  }

 private:
  static constexpr duration shortest = std::chrono::seconds(2);  ///< a hub's default for logins
  static constexpr duration longest = std::chrono::seconds(20);
  static constexpr std::size_t slots = 1024;  ///< as many as there may be remotes

  [[nodiscard]] static std::size_t slot_of(std::string_view remote) noexcept {
    return std::hash<std::string_view>()(remote) % slots;
  }

  std::array<std::atomic<duration>, slots> limits_{};
};

}  // namespace wirebird::broker
