#pragma once

#include "control/server/log/log_target.hh"

#include <string>

namespace wirebird::agent {

/// Writes whole lines to a descriptor that other processes may share. It waits while the pipe is
/// full.
class line_stream {
 public:
  /// returns: 0, or the errno for which the line is lost. If part of a line was written, the next
  /// line begins after a line end.
  [[nodiscard]] int write(int file, std::string line);

 private:
  bool is_torn_ = false;
};

/// Standard error, with coloured levels on a terminal.
class stderr_target final : public log_target {
 public:
  stderr_target();
  [[nodiscard]] int write(const log_record&) override;

 private:
  bool is_terminal_;
  line_stream lines_;
};

}  // namespace wirebird::agent
