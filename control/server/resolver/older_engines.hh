#pragma once

#include "control/server/workers/message_sender.hh"
#include "dataplane/base/time.hh"

#include <map>
#include <string>

namespace wirebird::agent {

/// Finds the storage engines of older Wirebird releases in this JetStream domain. They ignore the
/// claim `cluster_traffic`, so no other engine may follow it while one of them runs. All servers
/// see the same events, and so switch together. The resolver's thread.
class older_engines {
 public:
  /// Subscribes to the events of servers. The client is in the system account.
  older_engines(message_sender& client, std::string domain);

  void on_message(const protocol::message_view&, instant now);
  /// Forgets those that have been silent for too long. returns: whether one is left.
  [[nodiscard]] bool any(instant now);
  [[nodiscard]] instant next_time() const noexcept;

 private:
  std::string domain_;
  std::map<std::string, instant> expiry_;  ///< by server name, which an upgrade keeps
};

}  // namespace wirebird::agent
