#pragma once

#include "dataplane/base/time.hh"

#include <array>
#include <cstdint>

namespace wirebird::broker {

/// Suppresses reports that repeat one within `interval`, for the publishers behind a lane or route.
/// Without it, every message would cause a report. `send()` returns false if it had no room.
class report_filter {
 public:
  template <typename Send>
  void stop(std::uint64_t publisher, instant now, duration interval, const Send& send) {
    last_reports& last = reports_to(publisher);
    if (now - last.stopped_at < interval || !send()) return;
    last.stopped_at = now;
    last.shown_at = {};  // the publisher decides again when it hears of a subscriber that keeps up
  }

  template <typename Send>
  void show_pace(std::uint64_t publisher, std::uint64_t subscriber, std::uint64_t rate, instant now,
                 duration interval, const Send& send) {
    last_reports& last = reports_to(publisher);
    if (rate == 0 && last.prompt_subscriber != subscriber) return;
    if (rate != 0 && now - last.shown_at < interval && rate <= last.prompt_rate) return;
    if (!send()) return;
    last.prompt_subscriber = rate == 0 ? 0 : subscriber;
    last.prompt_rate = rate;
    last.shown_at = now;
  }

  /// Publishers have been released, so the next request to wait is not a repetition.
  void on_released() noexcept {
    for (last_reports& each : reports_) each.stopped_at = {};
  }

 private:
  struct last_reports {
    std::uint64_t publisher = 0;
    instant stopped_at{};
    std::uint64_t prompt_subscriber = 0;  ///< 0 if no subscriber is known to keep up
    std::uint64_t prompt_rate = 0;
    instant shown_at{};
  };

  [[nodiscard]] last_reports& reports_to(std::uint64_t publisher) noexcept {
    last_reports& last = reports_[publisher % reports_.size()];
    if (last.publisher != publisher) last = {.publisher = publisher};
    return last;
  }

  /// The size is prime because the ids on one worker advance by the number of workers.
  std::array<last_reports, 17> reports_{};
};

}  // namespace wirebird::broker
