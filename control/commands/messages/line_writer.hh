#pragma once

#include <string>
#include <string_view>

namespace wirebird::commands {

/// Gathers lines for standard output. Each write has whole lines, and several only within PIPE_BUF,
/// so the lines of programs that share a pipe or append to one file do not mix.
class line_writer {
 public:
  /// While `interruption` is readable, output that would block fails instead; -1: never.
  explicit line_writer(int interruption) : interruption_(interruption) {}

  /// These throw a failure if the output is closed or full.
  void add(std::string_view line);
  void flush();

 private:
  int interruption_;
  std::string lines_;
};

}  // namespace wirebird::commands
