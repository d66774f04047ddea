#pragma once

#include "dataplane/stream/scheduler.hh"

#include <chrono>

namespace wirebird::bench {

/// A worker's clock for instruction counts, which have to repeat exactly. Each reading takes 1 µs.
class stepping_clock final : public stream::work_clock {
 public:
  instant read() noexcept override { return time_ += std::chrono::microseconds(1); }

 private:
  instant time_{};
};

}  // namespace wirebird::bench
