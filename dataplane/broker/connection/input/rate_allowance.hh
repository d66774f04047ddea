#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <map>
#include <memory>

namespace wirebird::auth {
class rate_bucket;
}

namespace wirebird::broker {

/// One worker's access to a rate bucket. While the bucket has rate saved, the worker takes a
/// portion in advance, and its clients spend that without touching the bucket's cache line. A
/// bucket that is used up is charged exactly. The clients' rate limiters own the allowance
/// together.
class rate_allowance {
 public:
  /// The allowances of one worker. It outlives them.
  using table = std::map<const auth::rate_bucket*, std::weak_ptr<rate_allowance>>;

  /// All workers together take at most 100,000 portions a second, whatever the rate. The portions
  /// of 64 workers are less than 1 % of the burst that a bucket saves.
  static constexpr duration portion = std::chrono::microseconds(10);
  /// A portion admits messages for this long. Later the bucket decides again, because a client of
  /// another worker may have overdrawn it.
  static constexpr duration trust_time = std::chrono::milliseconds(1);

  /// returns: the worker's allowance for the bucket, or null if the bucket is null.
  [[nodiscard]] static std::shared_ptr<rate_allowance> of(const std::shared_ptr<auth::rate_bucket>&,
                                                          table&);

  rate_allowance(std::shared_ptr<auth::rate_bucket>, table&) noexcept;
  rate_allowance(const rate_allowance&) = delete;
  rate_allowance& operator=(const rate_allowance&) = delete;
  ~rate_allowance();

  [[nodiscard]] std::uint64_t per_second() const noexcept { return per_second_; }
  /// Nothing more may be taken before this.
  [[nodiscard]] instant used_until(instant now) const noexcept;
  /// Always succeeds: what is missing delays the next taker. requires: amount < 2^32.
  void take(std::uint64_t amount, instant now) noexcept;

 private:
  std::shared_ptr<auth::rate_bucket> bucket_;
  table& table_;
  std::uint64_t per_second_;  ///< a copy, because the original lies in the shared line
  duration prepaid_{};
  instant trusted_until_{};
};

}  // namespace wirebird::broker
