#pragma once

#include "control/keeper/keeper_messages.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <functional>
#include <string_view>

#include <sys/types.h>

namespace wirebird::agent {

/// Decides whether an engine that has left a request unanswered hangs. It hangs if, for several
/// rounds in a row, it neither answers on its own port, nor computes, nor waits for a CPU or a
/// disk. Rounds count instead of time, so a pause of the whole machine costs one round.
class engine_watchdog {
 public:
  using logger = void (*)(keeper_report, std::string_view);

  engine_watchdog(pid_t engine, logger log) noexcept : pid_(engine), log_(log) {}

  /// Begins the rounds, which go on until the engine answers.
  void suspect(instant now);
  /// The keeper asks at least once a second.
  [[nodiscard]] bool is_due(instant now) const noexcept { return now >= next_round_at_; }
  /// One round. `probe` sends a request, blocks until the reply or a timeout, and returns whether
  /// there was a reply. An engine that is not ready is recovering its streams, and gets no request.
  [[nodiscard]] bool finds_hang(bool is_ready, const std::function<bool()>& probe);

 private:
  /// Since the last call.
  [[nodiscard]] bool has_worked(instant now);

  pid_t pid_;
  logger log_;
  instant next_round_at_ = never;
  instant measured_at_{};
  std::uint64_t cpu_ticks_ = 0;
  unsigned unanswered_rounds_ = 0;
  unsigned idle_rounds_ = 0;
};

}  // namespace wirebird::agent
