#pragma once

#include "control/config/options.hh"
#include "control/server/network/transport.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/broker/engine/engine_gate.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/worker/worker.hh"

#include <cstdint>
#include <span>
#include <string>

namespace wirebird::agent {

/// The private listener on the loopback interface that the storage engine dials. So the engine
/// needs no address of its own, whatever owns the NIC. Main thread; outlives the workers.
class engine_listeners {
 public:
  /// Before the workers run, also without an engine: a reload may add one.
  void attach(const transport&, std::span<worker::worker* const>);
  /// returns: errno, or the port for the engine.
  [[nodiscard]] sockets::listen_result open_link();
  /// returns: the socket of open_link() for worker::order, once; otherwise -1.
  [[nodiscard]] int take_link() noexcept { return link_.release(); }

  broker::engine_gate gate;

 private:
  sockets::kernel_buffers buffers_;
  owned_descriptor link_;
};

}  // namespace wirebird::agent
