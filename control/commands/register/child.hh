#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::commands {

/// A program in a process group of its own, so that Ctrl-C reaches it only through this process. It
/// gets SIGTERM if this process is killed. For the main thread.
class child {
 public:
  /// `words`: the program, looked up in $PATH, and its arguments. A program that cannot be run ends
  /// with code 127. requires: this process has one thread.
  explicit child(std::vector<std::string> words);
  /// Kills what is left of the group.
  ~child();
  child(const child&) = delete;
  child& operator=(const child&) = delete;

  /// Sends a signal to the program, or to its whole group.
  void tell(int signal_number) const;
  void tell_group(int signal_number) const;
  /// returns: the exit code, 128 + N after signal N, or nothing while it runs.
  [[nodiscard]] std::optional<int> result() const;

 private:
  pid_t id_ = 0;  ///< stays ours until the destructor reaps the process
};

}  // namespace wirebird::commands
