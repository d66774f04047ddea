#pragma once

#include "dataplane/stream/work_budget.hh"

namespace wirebird::sim {

/// A deterministic clock for a work budget. It advances with each reading and with spend().
class work_clock final : public stream::work_clock {
 public:
  explicit work_clock(duration step = {}) noexcept : step_(step) {}

  instant read() noexcept override { return time_ += step_; }
  void spend(duration time) noexcept { time_ += time; }

 private:
  duration step_;
  instant time_{};
};

}  // namespace wirebird::sim
