#pragma once

#include "dataplane/stream/scheduler.hh"

namespace wirebird::sim {

/// A deterministic clock for a scheduler. It advances with each reading and with spend().
class work_clock final : public stream::work_clock {
 public:
  explicit work_clock(duration step = {}) noexcept : step_(step) {}

  instant read() noexcept override { return time_ += step_; }
  void spend(duration time) noexcept { time_ += time; }

 private:
  duration step_;
  instant time_{};
};

struct with_clock {
  work_clock clock;
};

/// A scheduler with its own clock, for the parts of a worker that run without the others.
struct scheduler : with_clock, stream::scheduler {
  explicit scheduler(duration step = std::chrono::nanoseconds(25)) noexcept
      : with_clock{work_clock(step)}, stream::scheduler(clock) {}

  void iterate(instant at) {
    begin(at);
    run([] {});
  }
};

}  // namespace wirebird::sim
