#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::broker {

class heap_rules;
class subscriptions;
struct account_state;

/// What a loop_detector tells its connection.
class loop_listener {
 public:
  virtual void on_loop(instant now) = 0;
  /// The peer's interest in this subject, which was held back, applies now.
  virtual void on_loop_subject_released(std::string_view subject, instant now) = 0;

 protected:
  ~loop_listener() = default;
};

/// Finds out whether one leaf connection is part of a loop. Each server announces a subject of its
/// own (loop_detection_prefix), which travels like any interest and returns to it only in a loop.
///
/// Every server of a loop could notice it, but only the newest connection should close. So a new
/// connection closes at once, and meanwhile holds back the subjects that this server knows by
/// another path, which would return to their owners. An older connection closes only if the subject
/// is not withdrawn in time. On the worker's thread.
class loop_detector final : private timer {
 public:
  /// How long a connection counts as new, and how long an older one waits.
  static constexpr duration grace = std::chrono::seconds(2);

  loop_detector(subscriptions& interest, heap_rules& heap, timer_wheel& timers,
                loop_listener& listener) noexcept
      : interest_(interest), heap_(heap), timers_(timers), listener_(listener) {}
  ~loop_detector() override = default;

  /// The connection has joined the account.
  void start(std::string_view server_id, const account_state&, instant now);
  void stop() noexcept { disarm(); }
  [[nodiscard]] const std::string& own_subject() const noexcept { return own_subject_; }

  /// The peer announces plain interest. returns: whether that applies now.
  [[nodiscard]] bool on_subscribe(std::string_view subject, instant now);
  void on_unsubscribe(std::string_view subject);

 private:
  void on_timer(instant now) override;
  [[nodiscard]] bool is_known(std::string_view subject) const;

  subscriptions& interest_;
  heap_rules& heap_;
  timer_wheel& timers_;
  loop_listener& listener_;
  const account_state* account_ = nullptr;
  std::string own_subject_;
  instant new_until_{};
  instant closes_at_ = never;                ///< while the own subject is back
  std::set<std::string, std::less<>> held_;  ///< copies of subjects in the table
};

}  // namespace wirebird::broker
