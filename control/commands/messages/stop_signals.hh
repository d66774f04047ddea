#pragma once

namespace wirebird::commands {

/// Catches the first SIGINT or SIGTERM, so that a command can finish the messages that it has. The
/// second one ends the process. A signal that the process was started to ignore stays ignored.
///
/// Invariant: a process makes at most one.
class stop_signals {
 public:
  /// `resumes_calls`: a write that is blocked goes on after the signal, instead of failing.
  explicit stop_signals(bool resumes_calls);

  [[nodiscard]] bool has_arrived() const noexcept;
  /// Readable from the signal on.
  [[nodiscard]] int descriptor() const noexcept;
  /// Ends the process as the signal would have, if one has arrived.
  void repeat() const noexcept;
};

}  // namespace wirebird::commands
