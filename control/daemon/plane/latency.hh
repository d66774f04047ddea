#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace wirebird::control {

/// A histogram of times out of the plane memory. Any thread.
class times {
 public:
  times() = default;
  /// `counts`: per bucket of protocol/plane/histogram.hh; superfluous ones are ignored.
  explicit times(std::vector<std::uint64_t> counts);
  times& operator+=(const times&);
  /// returns: the times that were added after the reading `earlier` of the same histogram.
  [[nodiscard]] times without(const times& earlier) const;

  [[nodiscard]] std::uint64_t total() const noexcept { return total_; }
  /// returns: the percentile in ns, at most 6 % too high; 0 without any times. `share`: 0 to 1.
  [[nodiscard]] std::uint64_t at(double share) const noexcept;
  /// returns: how many times are `ns` or less, and others in the same bucket.
  [[nodiscard]] std::uint64_t up_to(std::uint64_t ns) const noexcept;
  /// returns: the approximate sum in ns.
  [[nodiscard]] double sum() const noexcept;
  /// returns: upper bound in ns and count of each bucket that is not empty.
  [[nodiscard]] std::vector<std::pair<std::uint64_t, std::uint64_t>> buckets() const;

 private:
  std::vector<std::uint64_t> counts_;
  std::uint64_t total_ = 0;
};

/// The percentiles that pages show.
inline constexpr std::pair<const char*, double> percentiles[] = {
    {"p50", 0.5}, {"p99", 0.99}, {"p999", 0.999}, {"p9999", 0.9999}};

}  // namespace wirebird::control
