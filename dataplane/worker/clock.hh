#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/stream/scheduler.hh"

#include <chrono>

namespace wirebird::worker {

/// The monotonic clock as an instant. A worker reads it once per iteration. That takes about 20 ns
/// through the vDSO, which reads the TSC or arm64's generic timer; a direct read is no faster.
[[nodiscard]] inline instant read_clock() noexcept {
  return instant(std::chrono::steady_clock::now().time_since_epoch());
}

struct real_work_clock final : stream::work_clock {
  instant read() noexcept override { return read_clock(); }
};

}  // namespace wirebird::worker
