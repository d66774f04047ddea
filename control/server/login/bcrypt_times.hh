#pragma once

#include "dataplane/base/time.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::agent {

/// Recent computing times of bcrypt hashes by cost, so that a hash that would finish too late is
/// not started. A measurement expires after `lifetime`; the next hash then measures again. Not
/// thread-safe.
class bcrypt_times {
 public:
  static constexpr duration lifetime = std::chrono::seconds(10);

  void on_computed(unsigned cost, duration took, instant now) noexcept {
    if (cost < times_.size()) times_[cost] = {took, now + lifetime};
  }
  /// The time that a login must have left: 1.25 times the last hash of that cost, and at most half
  /// of `whole`, the login timeout. So a login that arrives early is always checked.
  [[nodiscard]] duration needed(unsigned cost, duration whole, instant now) const noexcept {
    if (cost >= times_.size()) return duration::zero();  // no hash, which takes no time
    if (round_min * (std::int64_t{1} << cost) > whole) return duration::max();
    if (now >= times_[cost].ends) return duration::zero();
    const duration took = times_[cost].took;
    return took + took / 4 < whole / 2 ? took + took / 4 : whole / 2;
  }
  /// Forgets all times: another configuration has other hashes.
  void forget() noexcept { times_ = {}; }

 private:
  struct measured {
    duration took{};
    instant ends{};  ///< when the measurement expires
  };
  /// Half the time of one bcrypt round on a fast processor of 2024.
  static constexpr duration round_min = std::chrono::microseconds(20);
  static constexpr std::size_t costs = 32;  ///< bcrypt costs are 4 to 31
  std::array<measured, costs> times_{};
};

}  // namespace wirebird::agent
