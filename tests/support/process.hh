#pragma once

#include "tests/support/deadline.hh"
#include "tests/support/process_faults.hh"

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::support {

/// How a process ended.
struct exit_status {
  int code = -1;   ///< exit code, or -1 if a signal killed it
  int signal = 0;  ///< the signal that killed it, or 0

  friend bool operator==(const exit_status&, const exit_status&) = default;
};

void PrintTo(const exit_status& status, std::ostream* out);

/// What a child may have; nothing said: as much as we.
struct process_limits {
  std::size_t open_files = 0;  ///< 0: ours
  std::string cgroup{};        ///< folder of the one that it runs in; empty: ours
};

/// A child process. Its output goes into memory and can be read at any time. The destructor calls
/// finish(). The child is killed when the test program dies. Only for the main thread.
class process {
 public:
  /// Starts `command[0]` with `extra_environment` ("NAME=value") on top of ours.
  explicit process(const std::vector<std::string>& command,
                   const std::vector<std::string>& extra_environment = {},
                   const process_limits& limits = {});
  ~process();
  process(const process&) = delete;
  process& operator=(const process&) = delete;

  [[nodiscard]] pid_t pid() const { return pid_; }
  /// SIGKILL counts as intended, but a signal such as SIGSEGV is a crash.
  void signal(int number);
  /// Declares a SIGKILL that another program sends.
  void expect_kill() { is_killed_ = true; }
  /// Signals a descendant on purpose, and declares that it may end.
  void kill_child(pid_t descendant, int number = SIGKILL);

  /// Stops Wirebird cleanly and kills any other program. Then passes each crash, sanitizer report
  /// and leftover of the process and its descendants to on_process_fault. Later calls do nothing.
  void finish(milliseconds limit = patience);

  /// returns: how it ended, or nothing if it still runs after `limit`.
  [[nodiscard]] std::optional<exit_status> wait(milliseconds limit = patience);
  [[nodiscard]] bool is_running() { return !wait(milliseconds(0)); }

  /// All that it has written so far, standard output and standard error together.
  [[nodiscard]] std::string output() const;

  /// Resident memory, bytes.
  [[nodiscard]] std::size_t resident_bytes() const;
  [[nodiscard]] std::size_t open_descriptors() const;

 private:
  /// returns: the fault in how it has ended, or an empty string.
  [[nodiscard]] std::string stop(milliseconds limit);

  std::string program_;
  process_faults faults_;
  bool is_killed_ = false;
  bool is_paused_ = false;
  bool is_finished_ = false;
  int output_fd_;
  pid_t pid_ = -1;
  std::optional<exit_status> ended_;
};

}  // namespace wirebird::support
