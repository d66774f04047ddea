#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::control {

/// Limits the failed logins of each address. An IPv6 host can use any address of its /64, so that
/// network has a limit too, which is too high for a single address to reach.
class guess_limit {
 public:
  using clock = std::chrono::steady_clock;

  /// An address may fail `burst` times at once, and then once in each `interval`.
  static constexpr int burst = 10;
  static constexpr std::chrono::seconds interval{6};
  static constexpr int network_factor = 10;
  /// Beyond this number, the source with the fewest recent failures is forgotten.
  static constexpr std::size_t sources_max = 4096;

  [[nodiscard]] bool allows(std::string_view address, clock::time_point now) const;
  void charge(std::string_view address, clock::time_point now);
  /// Takes back the charge for a login that has turned out to be correct.
  void refund(std::string_view address);

 private:
  /// For each source, the time at which all its failures have expired.
  std::map<std::string, clock::time_point> clear_at_;
};

}  // namespace wirebird::control
