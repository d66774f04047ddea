#include "control/keeper/engine_watchdog.hh"

#include <chrono>

namespace wirebird::agent {

namespace {

constexpr duration watchdog_pause = std::chrono::seconds(1);
/// A probe that fails sooner was refused, as at `max_connections`, or the engine has ended.
constexpr duration refusal_time_max = std::chrono::seconds(2);
/// About 20 s, with the timeouts of the probes.
constexpr unsigned idle_rounds_max = 5;
/// About five minutes. A recovery may wait for an account resolver.
constexpr unsigned idle_recovery_rounds_max = 300;
/// About three minutes. A long search in a stream also computes without writing.
constexpr unsigned stalled_rounds_max = 45;

}  // namespace

bool engine_watchdog::suspect(instant now) noexcept {
  if (next_round_at_ != never) return false;
  next_round_at_ = now;
  return true;
}

bool engine_watchdog::finds_hang(const observation& seen, instant now) {
  if (seen.is_ready && (seen.has_answered || seen.waited < refusal_time_max)) {
    if (seen.has_answered && unanswered_rounds_ > 0)
      log_(keeper_report::info, "The storage engine answers again");
    unanswered_rounds_ = 0;
    next_round_at_ = never;
    return false;
  }
  if (seen.is_ready && unanswered_rounds_++ == 0) {
    idle_rounds_ = stalled_rounds_ = 0;
    log_(keeper_report::warning, "The storage engine does not answer");
  }
  idle_rounds_ = seen.activity == process_activity::idle ? idle_rounds_ + 1 : 0;
  if (seen.activity != process_activity::starved)
    stalled_rounds_ = seen.activity == process_activity::working ? 0 : stalled_rounds_ + 1;
  const bool hangs = seen.is_ready
                         ? idle_rounds_ >= idle_rounds_max || stalled_rounds_ >= stalled_rounds_max
                         : idle_rounds_ >= idle_recovery_rounds_max;
  next_round_at_ = hangs ? never : now + watchdog_pause;
  if (hangs)
    log_(keeper_report::error, "The storage engine hangs, and is killed");
  else if (unanswered_rounds_ == idle_rounds_max)
    log_(keeper_report::warning,
         "The storage engine is not restarted yet: it computes, or waits for a CPU or a disk");
  return hangs;
}

}  // namespace wirebird::agent
