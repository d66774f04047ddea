#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/time.hh"
#include "protocol/slow_consumer_policy.hh"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::auth {

/// A token bucket that all workers share. It stores only the time up to which its rate is used up
/// (the generic cell rate algorithm), so one atomic word is enough. Any thread.
class rate_bucket {
 public:
  /// Unused rate is saved for this long, so that late timers and short stalls cost a client
  /// nothing.
  static constexpr duration burst_time = std::chrono::milliseconds(100);

  /// requires: per_second > 0.
  explicit rate_bucket(std::uint64_t per_second) noexcept : per_second_(per_second) {
    WIREBIRD_ASSERT(per_second > 0);
  }

  [[nodiscard]] std::uint64_t per_second() const noexcept { return per_second_; }
  /// Nothing more may be taken before this.
  [[nodiscard]] instant used_until() const noexcept {
    return used_until_.load(std::memory_order_relaxed);
  }
  /// Uses up the rate of this time. It always succeeds: what is missing delays the next taker.
  void take(duration cost, instant now) noexcept {
    const instant latest = never - cost - burst_time;
    instant seen = used_until();
    while (!used_until_.compare_exchange_weak(
        seen, std::min(std::max(seen, now - burst_time), latest) + cost,
        std::memory_order_relaxed)) {
    }
  }
  /// Returns a part of what take() has taken.
  void give_back(duration unused) noexcept {
    instant seen = used_until();
    while (!used_until_.compare_exchange_weak(seen, seen - unused, std::memory_order_relaxed)) {
    }
  }

 private:
  std::uint64_t per_second_;
  std::atomic<instant> used_until_{instant::min()};
};

/// What all clients of a user or an account may publish together on this server. Copies share the
/// buckets.
struct rate_limit {
  std::shared_ptr<rate_bucket> messages{};  ///< null: no limit
  std::shared_ptr<rate_bucket> bytes{};     ///< of headers and payloads; null: no limit

  /// returns: 0 for no limit.
  [[nodiscard]] std::uint64_t messages_per_second() const noexcept {
    return messages == nullptr ? 0 : messages->per_second();
  }
  [[nodiscard]] std::uint64_t bytes_per_second() const noexcept {
    return bytes == nullptr ? 0 : bytes->per_second();
  }
  [[nodiscard]] bool is_set() const noexcept { return messages != nullptr || bytes != nullptr; }
  [[nodiscard]] bool operator==(const rate_limit& other) const noexcept {
    return messages_per_second() == other.messages_per_second() &&
           bytes_per_second() == other.bytes_per_second();
  }
};

struct slow_consumer_rule {
  protocol::slow_consumer_policy policy = protocol::slow_consumer_policy::disconnect;
  std::uint64_t max_pending = 0;        ///< bytes that wait before any is dropped; 0: the server's
  bool has_write_deadline = false;      ///< also with a policy that drops
  duration interval{};                  ///< between two values of a subject; 0: none
  std::vector<std::string> subjects{};  ///< the patterns to which `interval` applies
  std::uint64_t max_unsent = 0;         ///< bytes that the policy cannot drop; 0: the default
  bool report_loss = false;             ///< the first message after a gap names its size
  [[nodiscard]] bool operator==(const slow_consumer_rule&) const = default;
};

/// The flow control of a user or an account. Both rate limits apply to a client, but a user's
/// slow-consumer rule and limit of waits replace those of its account.
struct flow_rules {
  rate_limit rate{};
  std::optional<slow_consumer_rule> slow_consumer{};
  std::optional<duration> max_publisher_wait{};  ///< 0: no limit
  [[nodiscard]] bool operator==(const flow_rules&) const = default;
};

}  // namespace wirebird::auth
