#pragma once

#include "control/server/control_link/unix_listener.hh"

#include <string>

namespace wirebird::agent {

/// The socket to which a wirebird-control connects that a service manager has started: a seqpacket
/// socket in the file system, for processes of our own user and of root. Main thread.
class control_listener {
 public:
  /// returns: one sentence on why not, or an empty text.
  [[nodiscard]] std::string open(const std::string& path);
  /// For poll(); -1 while it is not open.
  [[nodiscard]] int descriptor() const noexcept { return listener_.descriptor(); }
  /// returns: a connection that now belongs to the caller, or -1 when no permitted one waits.
  [[nodiscard]] int accept() noexcept;

 private:
  unix_listener listener_;
};

}  // namespace wirebird::agent
