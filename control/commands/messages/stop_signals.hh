#pragma once

#include <sys/types.h>

namespace wirebird::commands {

/// Catches the first SIGINT or SIGTERM, so that a command can finish the messages that it has. A
/// later one ends the process, and so do SIGHUP and SIGQUIT. A signal that the process was started
/// to ignore stays ignored.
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
  /// A signal that ends the process also goes to this process group; 0: to none.
  static void share_end_with(pid_t group) noexcept;
};

}  // namespace wirebird::commands
