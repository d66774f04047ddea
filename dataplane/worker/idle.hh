#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/worker/cpu_contention.hh"
#include "dataplane/worker/gap_forecast.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace wirebird::worker {

enum class idle_policy : std::uint8_t {
  spin,      ///< never sleeps
  adaptive,  ///< spends CPU time on being awake when a message is likely
  sleep,     ///< polls only when that takes less CPU time than a wake-up, and never wakes early
};

/// Decides whether a worker without work may sleep, and for how long. On the worker's thread; one
/// decision per iteration without work.
///
/// An event may leave work that no wake-up announces, such as a block that another worker or a NIC
/// has finished reading. So the first sleep after any event is short, and only a sleep that nothing
/// has ended early is followed by a long one.
class idle {
 public:
  /// Longest sleep after a message, a timer or a wake-up.
  static constexpr duration first_sleep_max = std::chrono::milliseconds(10);
  /// Longest sleep of all. The heartbeat of a worker may be 0.2 s old.
  static constexpr duration sleep_time_max = std::chrono::milliseconds(180);
  /// A shorter sleep is not worth the system call.
  static constexpr duration sleep_time_min = std::chrono::microseconds(10);
  /// A worker ends its sleep at most this long before its deadline. A busy machine wakes it late,
  /// but must not make it poll all the time.
  static constexpr duration lead_max = std::chrono::microseconds(200);

  explicit idle(idle_policy policy) noexcept
      : policy_(policy),
        forecast_(policy == idle_policy::sleep ? gap_forecast::wake_up_cost
                                               : gap_forecast::wake_up_worth) {}

  /// The iteration that began at `now` received messages.
  void on_messages(instant now) noexcept {
    forecast_.on_gap(now - last_message_);
    last_message_ = now;
    keep_next_sleep_short();
  }

  /// The iteration that began at `now` had work, so rest() is not called.
  void on_busy(instant now) noexcept { learn_lateness(now); }

  /// returns: how long to sleep now; zero: poll again at once.
  [[nodiscard]] duration rest(instant now, instant next_deadline) noexcept {
    if (!may_sleep()) return duration::zero();
    learn_lateness(now);
    if (contention_.is_contended(now)) return sleep(now, next_deadline);
    const duration quiet = std::max(now - last_message_, duration::zero());
    const duration until_likely = forecast_.sleep(quiet);
    if (policy_ == idle_policy::sleep)
      return sleep(now, until_likely == duration::zero() ? now : next_deadline);
    return sleep(now, until_likely == duration::max()
                          ? next_deadline
                          : std::min(next_deadline, now + until_likely - lead_));
  }

  [[nodiscard]] bool may_sleep() const noexcept { return policy_ != idle_policy::spin; }
  /// The same as rest() where polling takes the CPU from another worker. requires: may_sleep().
  [[nodiscard]] duration sleep(instant now, instant end) noexcept {
    const bool is_undisturbed = now < std::exchange(undisturbed_until_, end);
    const duration time = std::min(is_undisturbed ? sleep_time_max : first_sleep_max, end - now);
    if (time < sleep_time_min) {
      keep_next_sleep_short();
      polled_at_ = now;
      return duration::zero();
    }
    polled_at_ = never;
    wake_at_ = now + time;
    return time;
  }

 private:
  void keep_next_sleep_short() noexcept { undisturbed_until_ = instant::min(); }
  /// How late the kernel woke this thread. Only the iteration right after the sleep measures it: a
  /// later one may follow much work. A late wake-up counts more, so that three of four are in time.
  void learn_lateness(instant now) noexcept {
    if (wake_at_ != never && now < wake_at_) keep_next_sleep_short();
    const duration late = now - std::exchange(wake_at_, never);
    contention_.on_delay(std::max(late, now - std::exchange(polled_at_, never)), now);
    if (late < duration::zero()) return;
    const duration missing = std::min(late, lead_max) - lead_;
    lead_ += missing > duration::zero() ? missing / 4 : missing / 16;
  }

  idle_policy policy_;
  gap_forecast forecast_;
  instant last_message_{};
  instant wake_at_ = never;    ///< end of the last sleep
  instant polled_at_ = never;  ///< start of the previous iteration, if it neither worked nor slept
  instant undisturbed_until_ = instant::min();  ///< the deadline that the last sleep had
  cpu_contention contention_;
  duration lead_ = std::chrono::microseconds(50);
};

}  // namespace wirebird::worker
