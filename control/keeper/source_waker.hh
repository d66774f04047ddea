#pragma once

#include "control/keeper/account_requests.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"

#include <cstddef>

namespace wirebird::agent {

/// Makes a clustered engine retry its mirrors and sources after a leaf connection has returned.
///
/// nats-server does that when a hub greets it, but this engine has only a route. So one reload
/// gives it a remote for each account that waits, and the next removes them. The handshakes never
/// finish, so they carry no message and count against no limit.
class source_waker {
 public:
  void on_leaf(instant now) noexcept;
  [[nodiscard]] instant next_time() const noexcept { return due_; }
  /// returns: the remotes for the engine's file; empty if no stream waits.
  [[nodiscard]] config::plain_remotes open(const engine_access&, instant now);
  /// Greets the remotes of open(), if any. It blocks for a few seconds at most.
  void greet();
  /// Frees the port. The remotes have no login, so the engine must not have them any more.
  void close() noexcept { listener_ = owned_descriptor(); }

 private:
  instant due_ = never;
  instant earliest_{};
  owned_descriptor listener_;
  std::size_t remotes_ = 0;
};

}  // namespace wirebird::agent
