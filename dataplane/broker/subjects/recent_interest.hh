#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/crossing/interest_directory.hh"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>

namespace wirebird::broker {

/// The subjects that this server began to want so recently that other clusters may not know yet.
/// It keeps one time for each hash of an account and the first literal tokens of a subject. So its
/// size is fixed, and it errs only by calling a subject recent. All workers share the times.
class recent_interest {
 public:
  /// As in nats-server.
  static constexpr duration lifetime = std::chrono::seconds(2);

  /// `shared` is null for a single worker.
  explicit recent_interest(crossing::interest_directory* shared) noexcept
      : until_(shared == nullptr ? own_times_ : shared->recent) {}

  /// Once per iteration.
  void set_time(instant now) noexcept { now_ = now; }
  /// `subject`: as the table has it.
  void note(std::string_view subject) noexcept {
    extend(until_.by_hash[slot_of(account_of(subject), plain_subject(subject), tokens_max)]);
    extend(until_.last);
  }
  /// A gateway has connected, whose cluster may know of no interest yet.
  void note_all() noexcept {
    for (std::atomic<instant>& each : until_.by_hash) extend(each);
    extend(until_.last);
  }

  [[nodiscard]] bool empty() const noexcept { return now_ >= until_.last.load(); }
  [[nodiscard]] bool covers(account_id account, std::string_view subject) const noexcept {
    for (std::size_t tokens = 0; tokens <= tokens_max && !empty(); ++tokens)
      if (now_ < until_.by_hash[slot_of(account, subject, tokens)].load()) return true;
    return false;
  }

 private:
  static constexpr std::size_t tokens_max = 2;  ///< `_INBOX` and the name of the client

  /// Another worker's iteration may have begun later.
  void extend(std::atomic<instant>& until) const noexcept {
    const instant wanted = now_ + lifetime;
    for (instant seen = until; seen < wanted && !until.compare_exchange_weak(seen, wanted);)
      continue;
  }
  /// Hashes up to so many tokens, but none from the first wildcard on.
  [[nodiscard]] std::size_t slot_of(account_id account, std::string_view subject,
                                    std::size_t tokens) const noexcept {
    std::size_t hash = account;
    for (; tokens > 0 && !subject.empty(); --tokens) {
      const std::string_view token = subject.substr(0, subject.find('.'));
      if (token == "*" || token == ">") break;
      hash = hash * 31 + std::hash<std::string_view>()(token);
      subject.remove_prefix(std::min(token.size() + 1, subject.size()));
    }
    return hash % until_.by_hash.size();
  }

  crossing::recent_times own_times_;
  crossing::recent_times& until_;
  instant now_{};
};

}  // namespace wirebird::broker
