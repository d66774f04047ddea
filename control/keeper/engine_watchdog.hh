#pragma once

#include "control/keeper/keeper_messages.hh"
#include "control/keeper/process_activity.hh"
#include "dataplane/base/time.hh"

#include <string_view>

namespace wirebird::agent {

/// Decides whether an engine that has left a request unanswered hangs. It hangs if, for several
/// rounds in a row, it neither answers on its own port nor works. Rounds count instead of time, so
/// a pause of the whole machine costs one round.
class engine_watchdog {
 public:
  using logger = void (*)(keeper_report, std::string_view);
  struct observation {
    bool is_ready = true;  ///< otherwise it is recovering its streams, and gets no request
    bool has_answered = false;
    duration waited{};  ///< for the answer
    process_activity activity = process_activity::idle;
  };

  explicit engine_watchdog(logger log) noexcept : log_(log) {}

  /// Begins the rounds, which go on until the engine answers. returns: false if they are under way.
  [[nodiscard]] bool suspect(instant now) noexcept;
  /// The keeper asks at least once a second.
  [[nodiscard]] bool is_due(instant now) const noexcept { return now >= next_round_at_; }
  /// Ends one round.
  [[nodiscard]] bool finds_hang(const observation&, instant now);

 private:
  logger log_;
  instant next_round_at_ = never;
  unsigned unanswered_rounds_ = 0;
  unsigned idle_rounds_ = 0;
  unsigned stalled_rounds_ = 0;  ///< idle or spinning
};

}  // namespace wirebird::agent
