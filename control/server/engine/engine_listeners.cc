#include "control/server/engine/engine_listeners.hh"

#include "control/server/process/listen_address.hh"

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

}  // namespace wirebird::agent
