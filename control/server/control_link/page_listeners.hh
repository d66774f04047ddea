#pragma once

#include "control/config/options.hh"
#include "control/server/control_link/unix_listener.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <string>
#include <vector>

namespace wirebird::agent {

/// The listeners at which wirebird-control serves HTTP besides the monitoring port:
/// `control_socket`, `control_listen` and the gateway. The agent opens them, since control has no
/// rights, and every control gets them. Connections wait while no control runs. Main thread.
class page_listeners {
 public:
  page_listeners() = default;
  page_listeners(const page_listeners&) = delete;
  page_listeners& operator=(const page_listeners&) = delete;

  /// Opens the configured listeners. returns: one sentence on why one failed, or an empty text.
  [[nodiscard]] std::string open(const config::options&);
  /// The open listeners for pages.
  [[nodiscard]] std::vector<int> descriptors() const;
  /// Sends the gateway's listener, if there is one, through that seqpacket socket.
  void pass_gateway(int handover) const;

 private:
  unix_listener operators_;
  owned_descriptor network_;
  owned_descriptor gateway_;
};

}  // namespace wirebird::agent
