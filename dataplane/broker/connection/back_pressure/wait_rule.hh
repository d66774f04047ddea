#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>

namespace wirebird::broker {

/// Limits of the unacknowledged output of one subscriber, in bytes; see marks_for().
struct backlog_marks {
  std::uint64_t backlog = 0;  ///< above: it does not keep up
  std::uint64_t lag = 0;      ///< above: its publishers wait for it
};

enum class wait_cause : std::uint8_t {
  subscriber,
  window,          ///< the window of a route is full; wait_rule does not apply
  slow_window,     ///< the same, but the peer counts as a subscriber
  overdue_window,  ///< the same, and the peer has stopped answering
};

/// A subscriber that lags, as its publishers need it. Rates in bytes a second.
struct laggard {
  std::uint64_t subscriber = 0;  ///< see wait_ids.hh
  std::uint64_t rate = 0;        ///< what it takes; 0: not known yet
  std::uint64_t offered = 0;     ///< what publishers sent before any of them waited
  duration wait_max{};           ///< the publisher decides again after this time at the latest
  wait_cause cause = wait_cause::subscriber;
  bool is_here = false;  ///< it is a client of the publisher's worker
};

/// Decides whether one publisher waits for a subscriber that lags. It waits as long as the
/// subscriber takes bytes, unless subscribers that keep up would lose more than 5 % of their rate.
///
/// While the publisher waits, all its subscribers get as much as the slow one. Without the wait
/// they would get what the publisher sent before, or what they can take if that is less. A
/// subscriber that had a backlog has shown what it can take; any other counts as unlimited.
///
/// A new subscriber may be slow as well. Then it has a backlog soon, and the publisher waits again
/// before the first one has reached its limit.
///
/// Time and rates are handed in. One for each publisher, on its worker.
class wait_rule {
 public:
  /// A subscriber has got a message from this publisher and lags. returns: the time at which to ask
  /// again; `now`: the publisher does not wait.
  [[nodiscard]] instant wait_for(const laggard&, instant now) noexcept;
  /// returns: how long a wait for this subscriber lasts, by what is known of the others now.
  [[nodiscard]] duration length_of_wait(const laggard&, instant now) const noexcept;
  /// The publisher has waited since `since` and reads again.
  void on_resumed(instant since, instant now) noexcept;

  /// A subscriber has got a message from this publisher. `rate`: what it can take; 0: it does not
  /// keep up.
  void on_delivered(std::uint64_t subscriber, std::uint64_t rate, instant now) noexcept;
  /// Whether on_delivered() must be called: a subscriber has lagged recently.
  [[nodiscard]] bool is_watching(instant now) const noexcept;
  /// Whether the publisher must read again although the subscriber still lags, because others lose
  /// too much.
  [[nodiscard]] bool gives_up(const laggard&, instant now) noexcept;
  /// The publisher refused to wait for a subscriber a moment ago.
  [[nodiscard]] bool is_refusing(instant now) const noexcept;

 private:
  /// Whether subscribers that keep up would lose too much if the publisher waited for this one.
  [[nodiscard]] bool others_lose(const laggard&, instant now) const noexcept;
  [[nodiscard]] bool knows_prompt_one(instant now) const noexcept;
  [[nodiscard]] bool has_others(std::uint64_t than, instant now) const noexcept;

  // The fastest subscriber that keeps up.
  std::uint64_t prompt_one_ = 0;
  std::uint64_t prompt_rate_ = 0;
  instant prompt_at_{};  ///< when it got its last message
  // The last two subscribers that got messages: at least one of them is not the one that lags.
  std::uint64_t latest_ = 0;
  std::uint64_t earlier_ = 0;
  instant latest_at_{};
  instant earlier_at_{};
  instant lagged_at_{};   ///< the last time that a subscriber lagged
  instant refused_at_{};  ///< the last time that the publisher did not wait
};

}  // namespace wirebird::broker
