#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <optional>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

enum class process_activity : std::uint8_t {
  idle,
  spinning,  ///< it computes, but writes next to nothing
  starved,   ///< it waits for a CPU
  working,   ///< it computes and writes, or it waits for a disk
};

/// Reads from /proc what some processes do together.
class activity_meter {
 public:
  /// returns: their activity since the last call.
  process_activity measure(const std::vector<pid_t>&, instant now);

 private:
  instant measured_at_{};
  std::uint64_t cpu_ticks_ = 0;
  std::uint64_t written_bytes_ = 0;
};

/// To files and sockets. A kernel may lack this statistic.
[[nodiscard]] std::optional<std::uint64_t> bytes_written_by(pid_t);
/// Whether the main thread of the process runs or waits for a CPU.
[[nodiscard]] bool is_runnable(pid_t);
[[nodiscard]] bool is_descendant(pid_t process, pid_t ancestor);

}  // namespace wirebird::agent
