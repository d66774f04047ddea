#pragma once

#include "control/config/engine/version.hh"
#include "control/keeper/account_requests.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/keeper/stream_queues.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <optional>
#include <string_view>

namespace wirebird::agent {

class engine_process;

/// Ends an engine without losing what it has read.
///
///     its streams store their queues --> SIGINT --> SIGKILL, if it makes no progress for 20 s
///
/// On SIGINT the engine answers waiting pulls and hands its leaderships over. In lame duck mode it
/// would close its consumers without an answer. It then stops its consumers one after another,
/// which takes about 10 ms for each.
class engine_stop {
 public:
  using reporter = void (*)(keeper_report, std::string_view);

  /// `ready`: nothing if the engine has yet to recover its streams.
  engine_stop(std::optional<engine_access> ready, const config::engine_version&, reporter,
              instant now);

  [[nodiscard]] instant next_time() const noexcept { return next_time_; }
  /// Takes one step, which may block for a few seconds.
  void advance(const engine_process&);

 private:
  /// returns: whether the engine may get its signal.
  [[nodiscard]] bool await_queues();
  void await_exit(const engine_process&, instant now);
  void on_progress(instant now);

  std::optional<engine_access> access_;
  stream_queues queues_;
  reporter report_;
  instant signal_by_;
  instant kill_by_ = never;  ///< whatever the progress; `never` before the signal
  instant next_time_;
  instant progressed_at_;
  instant reported_at_;
  std::uint64_t written_bytes_ = 0;  ///< of the engine, at its last progress
};

}  // namespace wirebird::agent
