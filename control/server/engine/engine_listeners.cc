#include "control/server/engine/engine_listeners.hh"

#include "control/server/process/listen_address.hh"
#include "dataplane/relay/passthrough.hh"

#include <cerrno>
#include <memory>
#include <utility>

#include <netinet/in.h>

namespace wirebird::agent {

namespace {

endpoint on_loopback(std::uint16_t port) noexcept {
  return {ip_address::from_v4(INADDR_LOOPBACK), port};
}

}  // namespace

void engine_listeners::attach(const transport& connections,
                              std::span<worker::worker* const> workers) {
  for (worker::worker* const each : workers)
    each->listeners.open(worker::listener_kind::engine, each->broker.engine().admit_by(gate));
  buffers_ = connections.buffers();
}

sockets::listen_result engine_listeners::open_link() {
  const sockets::open_result bound = sockets::bind_listener(on_loopback(0), buffers_);
  if (bound.error != 0) return {0, bound.error};
  link_.reset(bound.descriptor);
  return {bound.port, sockets::start_listening(link_.get())};
}

sockets::listen_result engine_listeners::open_mqtt(const config::mqtt_options& wanted,
                                                   transport& connections,
                                                   std::span<worker::worker* const> workers) {
  constexpr worker::listener_kind kind = worker::listener_kind::mqtt;
  const auto address = listen_address(wanted.host);
  if (!address) return {0, EADDRNOTAVAIL};
  for (worker::worker* const each : workers) {
    auto stage = std::make_unique<relay::passthrough>(dialers_.emplace_back(mqtt_target_, *each),
                                                      each->timers, wanted.has_tls);
    each->mqtt = stage.get();
    each->listeners.put_in_front(kind, std::move(stage));
  }
  sockets::listen_result bound = connections.bind(kind, {*address, wanted.port.value_or(0)});
  if (bound.error == 0) bound.error = connections.listen(kind);
  return bound;
}

stream::connection* engine_listeners::mqtt_dialer::open(stream::handler& user, instant) {
  const std::uint16_t number = port.load(std::memory_order_relaxed);
  if (number == 0 || !own.sockets) return nullptr;
  // One source address has ports for only about 28,000 connections to the engine.
  constexpr std::uint32_t sources = 254;
  const ip_address source = ip_address::from_v4(INADDR_LOOPBACK + opened++ % sources);
  return own.sockets->connect(on_loopback(number), user, source);
}

}  // namespace wirebird::agent
