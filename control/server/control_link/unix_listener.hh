#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <string>

namespace wirebird::agent {

/// A listening unix socket in the file system, for processes of our own user and of root only.
/// Main thread.
class unix_listener {
 public:
  unix_listener() = default;
  /// Removes the file.
  ~unix_listener();
  unix_listener(const unix_listener&) = delete;
  unix_listener& operator=(const unix_listener&) = delete;

  /// Listens at `path`, in place of a socket that an earlier server left there. `type`:
  /// SOCK_STREAM or SOCK_SEQPACKET; `waiting_max`: connections that may wait.
  /// returns: one sentence on why not, or an empty text.
  [[nodiscard]] std::string open(const std::string& path, int type, int waiting_max);
  /// Non-blocking; -1 while it is not open.
  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }
  /// returns: a connection that now belongs to the caller, or -1 when no permitted one waits.
  [[nodiscard]] int accept() noexcept;

 private:
  std::string path_;
  owned_descriptor descriptor_;
};

}  // namespace wirebird::agent
