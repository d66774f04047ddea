#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"

namespace wirebird {

/// Learns which 4-tuples a worker's TCP has state for, so that their segments keep reaching that
/// worker. The state may be a connection, a half-open one or TIME_WAIT.
class flow_observer {
 public:
  virtual void on_flow_added(const endpoint& remote, const endpoint& local) noexcept = 0;
  virtual void on_flow_removed(const endpoint& remote, const endpoint& local) noexcept = 0;
  /// TCP has sent a SYN cookie, which no other worker can verify.
  virtual void on_cookie_sent(const endpoint& remote, const endpoint& local,
                              instant valid_until) noexcept = 0;

 protected:
  ~flow_observer() = default;
};

}  // namespace wirebird
