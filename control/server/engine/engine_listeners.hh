#pragma once

#include "control/config/options.hh"
#include "control/server/network/transport.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/broker/engine/engine_gate.hh"
#include "dataplane/relay/relay.hh"
#include "dataplane/worker/worker.hh"

#include <atomic>
#include <cstdint>
#include <list>
#include <span>
#include <string>

namespace wirebird::agent {

/// The workers' two listeners for the storage engine: a private one on the loopback interface that
/// the engine dials, and the MQTT port, whose connections are passed through to the engine. So the
/// engine needs no address of its own, whatever owns the NIC. Main thread; outlives the workers.
class engine_listeners {
 public:
  /// Before the workers run, also without an engine: a reload may add one.
  void attach(const transport&, std::span<worker::worker* const>);
  /// returns: errno, or the port for the engine.
  [[nodiscard]] sockets::listen_result open_link();
  /// returns: the socket of open_link() for worker::order, once; otherwise -1.
  [[nodiscard]] int take_link() noexcept { return link_.release(); }
  /// returns: errno, or the MQTT port.
  [[nodiscard]] sockets::listen_result open_mqtt(const config::mqtt_options&, transport&,
                                                 std::span<worker::worker* const>);
  /// New MQTT clients go to this loopback port from now on; 0: they are refused.
  void pass_mqtt_to(std::uint16_t port) noexcept { mqtt_target_.store(port); }

  broker::engine_gate gate;

 private:
  struct mqtt_dialer final : relay::control_dialer {
    mqtt_dialer(const std::atomic<std::uint16_t>& to, worker::worker& of) : port(to), own(of) {}
    [[nodiscard]] stream::connection* open(stream::handler&, instant) override;
    const std::atomic<std::uint16_t>& port;
    worker::worker& own;
    std::uint32_t opened = 0;
  };

  std::atomic<std::uint16_t> mqtt_target_{0};
  std::list<mqtt_dialer> dialers_;
  sockets::kernel_buffers buffers_;
  owned_descriptor link_;
};

}  // namespace wirebird::agent
