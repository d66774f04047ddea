#include "control/server/cluster/link_listener.hh"

#include "control/config/host_port.hh"
#include "control/server/process/files.hh"
#include "control/server/process/listen_address.hh"

#include <array>

namespace wirebird::agent {

/// Go's words, which tools and people look for.
std::string link_listener::error(const std::string& cause) const {
  constexpr std::array names{"router", "leafnode", "gateway"};
  return std::string("Error listening on ") + names[index_of(kind_)] + " port: " + address_ +
         " - listen tcp " + address_ + ": bind: " + cause;
}

std::string link_listener::bind(transport& connections, const std::string& host,
                                std::uint16_t port) {
  address_ = config::join_host_port(host, port);
  const auto address = listen_address(host);
  if (!address) return error("no such host");
  const auto bound = connections.bind(worker::listener_of(kind_), {*address, port});
  if (bound.error != 0) return error(cause_of(bound.error));
  port_ = bound.port;
  address_ = config::join_host_port(host, port_);
  return "";
}

std::string link_listener::listen(transport& connections) const {
  const int failure = port_ == 0 ? 0 : connections.listen(worker::listener_of(kind_));
  return failure == 0 ? "" : error(cause_of(failure));
}

}  // namespace wirebird::agent
