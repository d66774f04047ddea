#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/back_pressure/wait_rule.hh"
#include "dataplane/stream/scheduler.hh"

#include <array>
#include <cstdint>
#include <vector>

namespace wirebird::broker {

class admission_gates;
class publisher;
struct stopped_tag;

/// A place in the line of those that wait for one subscriber.
class subscriber_wait : public timer, public list_hook<stopped_tag> {
 public:
  /// The subscriber has caught up, or the time is over. This may destroy the object.
  virtual void resume(instant now) = 0;

  laggard waits_for;  ///< the last one

 private:
  void on_timer(instant now) final { resume(now); }
};

/// The wait of a publisher on this worker.
class publisher_wait final : public subscriber_wait {
 public:
  publisher_wait(publisher& owner, wait_rule& rule) noexcept : owner_(owner), rule_(rule) {}

  [[nodiscard]] bool is_stopped() const noexcept { return list_hook<stopped_tag>::is_linked(); }
  void resume(instant now) override;
  /// The rule has learnt of another subscriber, which may shorten or end the wait.
  void reconsider(timer_wheel&, instant now);
  /// The publisher is closed.
  void forget() noexcept {
    list_hook<stopped_tag>::unlink();
    disarm();
  }

  instant since{};
  instant ended_at{};  ///< of the last wait

 private:
  publisher& owner_;
  wait_rule& rule_;
};

/// Made when a publisher has to wait for the first time. A peer's request to wait usually finds the
/// publisher waiting for that peer's window, so the waits are independent.
struct paced_publisher {
  explicit paced_publisher(publisher& owner) noexcept
      : for_subscriber(owner, rule), for_window(owner, rule), for_turn(owner, rule) {}

  wait_rule rule;
  publisher_wait for_subscriber;
  publisher_wait for_window;
  publisher_wait for_turn;  ///< in the queue of an admission_gate, and without a deadline
  /// The value of publisher::published_bytes() when a gate last resumed it.
  std::uint64_t turn_position = UINT64_MAX;
  std::uint32_t tried_bytes = 0;  ///< of its last trial at a gate; 0 if a wait has followed
  instant tried_at{};
};

/// Publishers of this worker that read nothing, each because one of its subscribers lags, on any
/// worker. When that subscriber has caught up they read again, a few per iteration and only until
/// it lags again, so a thousand publishers do not overrun it at once. One worker.
class waiting_publishers final : private stream::task {
 public:
  waiting_publishers(stream::scheduler& tasks, admission_gates& gates) noexcept
      : tasks_(tasks), gates_(gates) {}

  [[nodiscard]] admission_gates& gates() const noexcept { return gates_; }

  /// The publisher reads nothing until its subscriber has caught up, at most until `until`.
  /// requires: it is not stopped.
  void add(subscriber_wait&, instant until, timer_wheel&) noexcept;
  /// The subscriber lags: publishers that wait for it go on waiting.
  void on_lag(std::uint64_t subscriber) noexcept;
  /// The subscriber lags no more, or is gone.
  void on_caught_up(std::uint64_t subscriber);
  /// Whether one of them waits for this subscriber.
  [[nodiscard]] bool has_any_for(std::uint64_t subscriber) noexcept;

 private:
  void resume_soon(std::uint64_t subscriber);
  void step(instant now) override;
  using line = intrusive_list<subscriber_wait, stopped_tag>;
  [[nodiscard]] line& line_of(std::uint64_t subscriber) noexcept {
    return lines_[subscriber % lines_.size()];
  }
  /// returns: whether no publisher is left that waits for it.
  [[nodiscard]] bool resume_some(std::uint64_t subscriber, instant now);

  stream::scheduler& tasks_;
  admission_gates& gates_;
  std::array<line, 64> lines_;            ///< by subscriber
  std::vector<std::uint64_t> caught_up_;  ///< subscribers whose publishers go on
  std::vector<std::uint64_t> going_;      ///< for reuse
};

}  // namespace wirebird::broker
