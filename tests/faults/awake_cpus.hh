#pragma once

#include "perf/load/wire/open_files.hh"

#include <cstdint>

#include <fcntl.h>
#include <unistd.h>

namespace wirebird::faults {

/// Asks the kernel to let idle CPUs poll while this object lives. A hypervisor may take
/// milliseconds to wake a halted CPU, which would hide the latency of the server. Needs root.
class awake_cpus {
 public:
  awake_cpus() : request_(::open("/dev/cpu_dma_latency", O_WRONLY | O_CLOEXEC)) {
    const std::int32_t latency_us = 0;
    is_granted_ =
        request_.is_open() && ::write(request_.number(), &latency_us, sizeof latency_us) > 0;
  }

  [[nodiscard]] bool is_granted() const noexcept { return is_granted_; }

 private:
  load::descriptor request_;
  bool is_granted_ = false;
};

}  // namespace wirebird::faults
