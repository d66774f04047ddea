#pragma once

#include "control/server/log/log_record.hh"

#include <string>

namespace wirebird::agent {

/// A destination of the log: stderr, a file or a syslog. Created on the main thread, then used only
/// by the thread of one log_writer, so open() and write() may wait.
class log_target {
 public:
  log_target() = default;
  virtual ~log_target() = default;
  log_target(const log_target&) = delete;
  log_target& operator=(const log_target&) = delete;

  /// Called once, before the first line. returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] virtual std::string open() { return ""; }
  /// returns: 0, or the errno for which the line is lost.
  [[nodiscard]] virtual int write(const log_record&) = 0;
};

}  // namespace wirebird::agent
