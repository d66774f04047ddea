// Counts of durations in buckets whose width grows with the value: 128 buckets for each power of
// two, so any figure read back is at most 1/128 (0.8 %) above the recorded one. Covers 0 ns to 292
// years in 58 KB; nothing is clipped. One thread; recording costs one increment and no branch that
// depends on the data beyond "small or not".
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::load {

class histogram {
 public:
  // Negative durations (a clock that runs backwards) are recorded as 0.
  void record(std::int64_t value_ns);
  // As `count` calls of the above.
  void record(std::int64_t value_ns, std::uint64_t count);
  void clear() { *this = histogram(); }
  // Afterwards, it is as if the other's values had been recorded here too.
  void merge(const histogram& other);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::int64_t max_ns() const { return max_ns_; }
  [[nodiscard]] double mean_ns() const;
  // The standard deviation, from the edges of the buckets.
  [[nodiscard]] double deviation_ns() const;
  // The smallest bucket edge that at least `percent` (0 to 100) of the values do not exceed, never
  // more than the maximum; 0 when nothing was recorded.
  [[nodiscard]] std::int64_t percentile_ns(double percent) const;
  // How many values lie in buckets wholly above `value_ns`.
  [[nodiscard]] std::uint64_t count_above(std::int64_t value_ns) const;
  // "EDGE:COUNT" for each bucket that has values, in ascending order and separated by spaces.
  [[nodiscard]] std::string buckets_text() const;

 private:
  static constexpr unsigned sub_bucket_bits = 7;
  static constexpr std::size_t sub_buckets = std::size_t{1} << sub_bucket_bits;
  static constexpr std::size_t bucket_count = (64 - sub_bucket_bits) * sub_buckets;

  static std::size_t bucket_of(std::int64_t value_ns);
  // The largest value that falls into the bucket.
  static std::int64_t upper_edge(std::size_t bucket);

  std::array<std::uint64_t, bucket_count> buckets_{};
  std::uint64_t count_ = 0;
  std::int64_t max_ns_ = 0;
  double sum_ns_ = 0;  // a long saturated run exceeds 64 bits
};

}  // namespace wirebird::load
